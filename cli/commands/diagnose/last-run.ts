/**
 * Reads and stores the errors of `up`. The errors come from Pulumi's event log, which its Automation API uses too, so
 * that Pulumi keeps the terminal. The errors of a failed run stay in `.palisade/last-up/`, without secrets, until the
 * next run.
 */
import { createReadStream, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { z } from "zod";
import { defined } from "../../../model/defined";
import type { FailedRun, RunError } from "../../../operations/diagnose/run-errors";
import { attempt } from "../../../pki/attempt";
import { PROJECT_FOLDER } from "../../lib/root";
import { PRIVATE_FILE } from "../../lib/system";
import { redact } from "./redact";

/**
 * What Pulumi's event log records about the update, or about the preview if no update followed. Pulumi starts the file
 * anew for each of the two.
 */
export interface RunEvents {
  readonly errors: readonly RunError[];
  readonly isCancelled: boolean;
  readonly violatesPolicy: boolean;
  readonly isPreview: boolean;
}

const engineEvent = z.object({
  diagnosticEvent: z.object({ urn: z.string().optional(), message: z.string(), severity: z.string() }).optional(),
  stdoutEvent: z.object({ message: z.string() }).optional(),
  policyEvent: z.object({ enforcementLevel: z.string() }).optional(),
  summaryEvent: z.object({ isPreview: z.boolean() }).optional(),
});

const failedRun = z.object({
  ended: z.iso.datetime(),
  errors: z.array(z.object({ urn: z.string().exactOptional(), message: z.string() })),
  isHarmless: z.literal(true).exactOptional(),
});

/** Matches Pulumi's own markup for colors in a message. */
const COLORS = /<\{%.*?%\}>/g;
/** Matches Pulumi's closing error, which only reports that the operation failed. */
const CONCLUSION = /^(?:update|preview|refresh) failed$/;

/** Reads Pulumi's event log, and returns the run's errors without secrets. A missing file counts as empty. */
export async function readEventLog(file: string): Promise<RunEvents> {
  const errors: RunError[] = [];
  const seen = { isCancelled: false, violatesPolicy: false, isPreview: false };
  for await (const line of existsSync(file) ? createInterface({ input: createReadStream(file) }) : []) {
    const { diagnosticEvent, stdoutEvent, policyEvent, summaryEvent } = parseJson(engineEvent, line) ?? {};
    seen.isCancelled ||= stdoutEvent?.message.includes("received; cancelling") === true;
    seen.violatesPolicy ||= policyEvent?.enforcementLevel === "mandatory";
    seen.isPreview ||= summaryEvent?.isPreview === true;
    if (diagnosticEvent?.severity !== "error") continue;
    const message = redact(diagnosticEvent.message.replace(COLORS, "").trim());
    if (!CONCLUSION.test(message)) errors.push({ message, ...defined({ urn: diagnosticEvent.urn }) });
  }
  return { errors, ...seen };
}

function locateRecord(environment: string): string {
  return join(PROJECT_FOLDER, ".palisade", "last-up", `${environment}.json`);
}

/** Records a failed `up` on this machine, for `diagnose`. If `run` is undefined, deletes the previous record. */
export function saveFailedRun(environment: string, run: FailedRun | undefined): void {
  const file = locateRecord(environment);
  rmSync(file, { force: true });
  if (run === undefined) return;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(run), { mode: PRIVATE_FILE });
}

/** Returns the failed `up` that this machine recorded, or undefined if there is no readable record. */
export function loadFailedRun(environment: string): FailedRun | undefined {
  const file = locateRecord(environment);
  return existsSync(file) ? parseJson(failedRun, readFileSync(file, "utf8")) : undefined;
}

/** Parses JSON with a schema. Returns undefined for invalid text, because a killed process leaves half a line. */
function parseJson<T>(schema: z.ZodType<T>, text: string): T | undefined {
  return attempt(() => schema.parse(JSON.parse(text)));
}
