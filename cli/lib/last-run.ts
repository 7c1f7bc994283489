/**
 * Reads and stores the errors of `up`. They are read from Pulumi's event log, as the Automation API does, so that
 * Pulumi's own output can go straight to the terminal. The errors of a failed run stay in `.palisade/last-up/`, without
 * secrets, until the next run.
 */
import { createReadStream, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { z } from "zod";
import { DEFERRED_WORKERS_TEXT } from "../../model/change/accidents";
import { omitUndefined } from "../../model/optional-properties";
import type { FailedPulumiRun, PulumiRunError } from "../../operations/diagnose/run-errors";
import { tryOrUndefined } from "../../pki/attempt";
import { redactSecrets } from "./redact";
import { PROJECT_FOLDER } from "./root";
import { PRIVATE_FILE_MODE } from "./system";

/**
 * A summary of Pulumi's event log for one `up`. It covers the update, or the preview if no update followed, because
 * Pulumi overwrites the preview's log when the update starts.
 */
export interface PulumiRunSummary {
  readonly errors: readonly PulumiRunError[];
  readonly isCancelled: boolean;
  readonly violatesPolicy: boolean;
  readonly isPreview: boolean;
  /** Whether the run left the workers as they were, as it does while a control plane node is down. */
  readonly defersWorkers: boolean;
  /** The names of the Auto Scaling groups that the run created with a minimum size, or whose minimum size it raised. */
  readonly enlargedGroups: readonly string[];
  /** The URNs of the resources that the program has registered. A targeted run reports only some. */
  readonly registeredUrns: ReadonlySet<string>;
}

const groupStateSchema = z.object({ outputs: z.object({ name: z.string(), minSize: z.number() }) });

const groupStepSchema = z.object({
  type: z.literal("aws:autoscaling/group:Group"),
  op: z.enum(["create", "create-replacement", "update"]),
  old: groupStateSchema.nullish(),
  new: groupStateSchema,
});

const engineEventSchema = z.object({
  diagnosticEvent: z.object({ urn: z.string().optional(), message: z.string(), severity: z.string() }).optional(),
  stdoutEvent: z.object({ message: z.string() }).optional(),
  policyEvent: z.object({ exceptions: z.array(z.unknown()).nullish(), enforcementLevel: z.string() }).optional(),
  summaryEvent: z.object({ isPreview: z.boolean() }).optional(),
  resourcePreEvent: z.object({ metadata: z.object({ op: z.string(), urn: z.string() }) }).optional(),
  resOutputsEvent: z.object({ metadata: groupStepSchema }).optional(),
});

const failedRunSchema = z.object({
  ended: z.iso.datetime(),
  errors: z.array(z.object({ urn: z.string().exactOptional(), message: z.string() })),
  isHarmless: z.literal(true).exactOptional(),
});

/** Matches Pulumi's own markup for colors in a message. */
const COLORS = /<\{%.*?%\}>/g;
/** Matches Pulumi's closing error, which only reports the failure. A refresh is called an update there. */
const CONCLUSION = /^(?:update|preview) failed$/;

/** Reads Pulumi's event log, and returns the run's errors without secrets. A missing file counts as empty. */
export async function readPulumiEventLog(file: string): Promise<PulumiRunSummary> {
  const errors: PulumiRunError[] = [];
  const enlargedGroups: string[] = [];
  const registeredUrns = new Set<string>();
  const flags = { isCancelled: false, violatesPolicy: false, isPreview: false, defersWorkers: false };
  for await (const line of existsSync(file) ? createInterface({ input: createReadStream(file) }) : []) {
    const { diagnosticEvent, stdoutEvent, policyEvent, summaryEvent, resourcePreEvent, resOutputsEvent } =
      parseJson(engineEventSchema, line) ?? {};
    flags.isCancelled ||= stdoutEvent?.message.includes("received; cancelling") === true;
    flags.violatesPolicy ||= policyEvent?.enforcementLevel === "mandatory" && !policyEvent.exceptions?.length;
    flags.isPreview ||= summaryEvent?.isPreview === true;
    flags.defersWorkers ||= diagnosticEvent?.message.includes(DEFERRED_WORKERS_TEXT) === true;
    // A refresh also has a step for each resource that the program no longer registers.
    if (resourcePreEvent && resourcePreEvent.metadata.op !== "refresh")
      registeredUrns.add(resourcePreEvent.metadata.urn);
    if (resOutputsEvent !== undefined) enlargedGroups.push(...findEnlargedGroup(resOutputsEvent.metadata));
    if (diagnosticEvent?.severity !== "error") continue;
    const message = redactSecrets(diagnosticEvent.message.replace(COLORS, "").trim());
    if (!CONCLUSION.test(message)) errors.push({ message, ...omitUndefined({ urn: diagnosticEvent.urn }) });
  }
  return { errors, enlargedGroups, registeredUrns, ...flags };
}

function findEnlargedGroup(step: z.infer<typeof groupStepSchema>): readonly string[] {
  const before = step.op === "update" ? (step.old?.outputs.minSize ?? 0) : 0;
  return step.new.outputs.minSize > before ? [step.new.outputs.name] : [];
}

function locateRecord(environment: string): string {
  return join(PROJECT_FOLDER, ".palisade", "last-up", `${environment}.json`);
}

/** Records a failed `up` on this machine, for `diagnose`. If `run` is undefined, deletes the previous record. */
export function saveFailedRun(environment: string, run: FailedPulumiRun | undefined): void {
  const file = locateRecord(environment);
  rmSync(file, { force: true });
  if (run === undefined) return;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(run), { mode: PRIVATE_FILE_MODE });
}

/** Returns the failed `up` that this machine recorded, or undefined if there is no readable record. */
export function loadFailedRun(environment: string): FailedPulumiRun | undefined {
  const file = locateRecord(environment);
  return existsSync(file) ? parseJson(failedRunSchema, readFileSync(file, "utf8")) : undefined;
}

/**
 * Parses JSON with a schema. Invalid text yields undefined instead of an error, because a killed process can leave an
 * incomplete line.
 */
function parseJson<T>(schema: z.ZodType<T>, text: string): T | undefined {
  return tryOrUndefined(() => schema.parse(JSON.parse(text)));
}
