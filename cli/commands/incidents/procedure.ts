/** Runs the procedure of an incident command: shows the steps, asks once, runs them, and records each step. */

import { randomBytes } from "node:crypto";
import { PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { visible } from "../../../config/read/visible-text";
import type { StackConfig } from "../../../config/schema/schema";
import { INCIDENTS, incidentsBucket } from "../../../model/arns";
import { nameOf } from "../../../operations/aws-call";
import { createClient } from "../../../operations/aws-client";
import { identifyCaller } from "../../../operations/aws-identity";
import type { Deployed } from "../../../operations/deployed";
import type { Procedure } from "../../../operations/incidents/procedure";
import { type Log, lineOf } from "../../../operations/log";
import { messageOf } from "../../../operations/step-error";
import { loadForOperation } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { type ConfigOption, selectionOf } from "../../lib/options";
import { confirm } from "../../lib/prompt";
import { tell, withProgress } from "../../lib/terminal";
import { withDeployed } from "../access/deployed";
import { respectLock } from "./lock";

export interface IncidentOptions extends ConfigOption {
  readonly yes?: true;
}

const INDENT = "      ";

/**
 * Opens the deployed environment, plans a procedure with `prepare`, and runs it after the user has confirmed. Returns
 * the exit code. `prepare` must not change anything.
 */
export async function runProcedure(
  command: string,
  environment: string,
  options: IncidentOptions,
  prepare: (deployed: Deployed) => Promise<Procedure>,
): Promise<number> {
  const loaded = loadForOperation(selectionOf(environment, options));
  const { id, region } = loaded.config.account;
  tell(`Looking at ${environment} (account ${id}, ${region})`);
  return await withDeployed(loaded, withoutRepeats(), async (deployed) => {
    const procedure = await withProgress(prepare(deployed).then((planned) => respectLock(loaded.config, planned)));
    return await confirmAndRun(command, loaded.config, procedure, options);
  });
}

/** Shows a procedure, asks once for confirmation, and runs its steps. Returns the exit code. */
export async function confirmAndRun(
  command: string,
  config: StackConfig,
  procedure: Procedure,
  options: Pick<IncidentOptions, "yes">,
): Promise<number> {
  if (procedure.steps.length === 0) {
    for (const paragraph of [...procedure.situation, "Nothing was changed."]) tell(paragraph);
    return ExitCode.passed;
  }
  for (const paragraph of ["", ...procedure.situation, "", "This will:"]) tell(paragraph);
  for (const [index, { text }] of procedure.steps.entries()) tell(text, `  ${index + 1}. `);
  tell("");
  if (!options.yes) await confirm(config.environment);
  return await take(procedure, await IncidentRecord.begin(config, command, procedure));
}

/** Returns a log that prints indented lines to the terminal. It skips "begins" entries and consecutive repeats. */
export function withoutRepeats(): Log {
  let last = "";
  return (entry) => {
    if (entry.what === "begins" || lineOf(entry) === last) return;
    last = lineOf(entry);
    tell(entry.step === "look" || entry.step === "connect" ? entry.what : last, INDENT);
  };
}

/**
 * Runs a procedure's steps in order, and records each step. Returns the exit code. A step that throws stops the
 * procedure, unless the step is independent.
 */
async function take({ steps, afterwards }: Procedure, record: IncidentRecord): Promise<number> {
  let isWhole = true;
  let isStopped = false;
  for (const [index, { text, run, isIndependent, hasOwnOutput }] of steps.entries()) {
    const problems: string[] = [];
    tell(text, `[${index + 1}/${steps.length}] `);
    const work = run((problem) => problems.push(problem));
    await (hasOwnOutput ? work : withProgress(work)).catch((error: unknown) => {
      problems.push(messageOf(error));
      isStopped = !isIndependent;
    });
    for (const problem of problems) tell(`FAILED: ${problem}`, INDENT);
    isWhole &&= problems.length === 0;
    await record.add(text, problems);
    if (isStopped) break;
  }
  tell("");
  await record.end();
  if (isStopped) tell("Not finished. When the problem is solved, run the same command again.");
  else {
    tell(isWhole ? "Done." : "Done, except for what FAILED above.");
    for (const line of afterwards) {
      if (line.startsWith(" ")) process.stderr.write(`${visible(line)}\n`);
      else tell(line);
    }
  }
  return isWhole ? ExitCode.passed : ExitCode.failed;
}

/**
 * The record of an incident procedure: one S3 object, which is written again after each step. The bucket keeps and
 * locks every version. If a write fails, the procedure continues.
 */
export class IncidentRecord {
  readonly #s3: S3Client;
  readonly #place: { readonly Bucket: string; readonly Key: string };
  readonly #head: object;
  readonly #taken: object[] = [];
  #failure: string | undefined;

  private constructor(config: StackConfig, command: string, head: object) {
    const begun = new Date().toISOString();
    const name = `${begun.replaceAll(/[-:]|\.\d+/g, "")}-${command}-${randomBytes(2).toString("hex")}.json`;
    this.#s3 = createClient(S3Client, config.account);
    this.#place = { Bucket: incidentsBucket(config), Key: `${INCIDENTS}${name}` };
    this.#head = { version: 1, environment: config.environment, command, begun, ...head };
  }

  static async begin(config: StackConfig, command: string, { situation, steps }: Procedure): Promise<IncidentRecord> {
    const caller = (await identifyCaller(config.account).catch(() => undefined))?.arn ?? "unknown";
    const record = new IncidentRecord(config, command, { caller, situation, planned: steps.map(({ text }) => text) });
    await record.#write();
    return record;
  }

  async add(step: string, problems: readonly string[]): Promise<void> {
    this.#taken.push({ step, ended: new Date().toISOString(), problems });
    // After a failed write, the next attempt is at the end, because an unresponsive bucket must not delay every step.
    if (this.#failure === undefined) await this.#write();
  }

  async end(): Promise<void> {
    if (this.#failure !== undefined) await this.#write();
    const { Bucket, Key } = this.#place;
    tell(
      this.#failure === undefined
        ? `Recorded in ${Bucket} as ${Key}`
        : `Could not record this in ${Bucket} (${this.#failure}); keep this output.`,
    );
  }

  async #write(): Promise<void> {
    const Body = JSON.stringify({ ...this.#head, taken: this.#taken }, null, 2);
    this.#failure = await this.#s3.send(new PutObjectCommand({ ...this.#place, Body })).then(() => undefined, nameOf);
  }
}
