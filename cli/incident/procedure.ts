/**
 * Runs the procedure of an incident command such as `isolate`: it shows the steps, asks once for confirmation, runs the
 * steps, and records each of them in S3.
 */

import { randomBytes } from "node:crypto";
import { PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import type { StackConfig } from "../../config/schema/schema";
import { getIncidentsBucketName, INCIDENTS_S3_PREFIX } from "../../model/arns";
import { getErrorName } from "../../operations/aws-call";
import { createClient } from "../../operations/aws-client";
import { identifyCaller } from "../../operations/aws-identity";
import type { IncidentProcedure } from "../../operations/incidents/procedure";
import { formatLogLine, type OperationLogger, STARTED_LOG_MESSAGE } from "../../operations/log";
import type { RunningEnvironment } from "../../operations/running-environment";
import { formatErrorMessage } from "../../operations/step-error";
import { addPulumiLockChecks } from "../backend/lock";
import { loadEnvironmentLeniently } from "../lib/environment";
import { ExitCode } from "../lib/exit";
import { type ConfigFileOption, toEnvironmentSelection } from "../lib/options";
import { confirmByEnvironmentName } from "../lib/prompt";
import { printClosingLines, printNotice, withProgress } from "../lib/terminal";
import { withDeployedEnvironment } from "../session/deployed";

export interface IncidentOptions extends ConfigFileOption {
  readonly yes?: true;
}

const INDENT = "      ";

/**
 * Opens the deployed environment, plans a procedure with `prepare`, and runs it after the user has confirmed. Returns
 * the exit code. `prepare` must not change anything.
 */
export async function runIncidentProcedure(
  command: string,
  environment: string,
  options: IncidentOptions,
  prepare: (deployed: RunningEnvironment) => Promise<IncidentProcedure>,
): Promise<number> {
  const loaded = loadEnvironmentLeniently(toEnvironmentSelection(environment, options));
  const { id, region } = loaded.config.account;
  printNotice(`Inspecting ${environment} (account ${id}, ${region})`);
  return await withDeployedEnvironment(loaded, createDeduplicatingLog(), async (deployed) => {
    const procedure = await withProgress(
      prepare(deployed).then((planned) => addPulumiLockChecks(loaded.config, planned)),
    );
    return await confirmAndRunProcedure(command, loaded.config, procedure, options);
  });
}

/** Shows a procedure, asks once for confirmation, and runs its steps. Returns the exit code. */
export async function confirmAndRunProcedure(
  command: string,
  config: StackConfig,
  procedure: IncidentProcedure,
  options: Pick<IncidentOptions, "yes">,
): Promise<number> {
  if (procedure.steps.length === 0) {
    for (const paragraph of [...procedure.situation, "Nothing was changed."]) printNotice(paragraph);
    return ExitCode.passed;
  }
  for (const paragraph of ["", ...procedure.situation, "", "This will:"]) printNotice(paragraph);
  for (const [index, { text }] of procedure.steps.entries()) printNotice(text, `  ${index + 1}. `);
  printNotice("");
  if (!options.yes) await confirmByEnvironmentName(config.environment);
  return await runSteps(procedure, await IncidentRecord.begin(config, command, procedure));
}

/**
 * Returns a logger that prints indented lines to the terminal. It skips entries that only say that a step "begins", and
 * lines that repeat the previous one.
 */
export function createDeduplicatingLog(): OperationLogger {
  let last = "";
  return (entry) => {
    if (entry.what === STARTED_LOG_MESSAGE || formatLogLine(entry) === last) return;
    last = formatLogLine(entry);
    printNotice(entry.step === "look" || entry.step === "connect" ? entry.what : last, INDENT);
  };
}

/**
 * Runs an incident procedure's steps in order, and records each step. Returns the exit code. A step that throws stops
 * the procedure, unless the step has `isIndependent` set.
 */
async function runSteps({ steps, afterwards, notes = [] }: IncidentProcedure, record: IncidentRecord): Promise<number> {
  let hasNoFailures = true;
  let isStopped = false;
  for (const [index, { text, run, isIndependent, hasOwnOutput }] of steps.entries()) {
    const problems: string[] = [];
    printNotice(text, `[${index + 1}/${steps.length}] `);
    const start = performance.now();
    const work = run((problem) => problems.push(problem));
    await (hasOwnOutput ? work : withProgress(work)).catch((error: unknown) => {
      problems.push(formatErrorMessage(error));
      isStopped = !isIndependent;
    });
    for (const problem of problems) printNotice(`FAILED: ${problem}`, INDENT);
    printNotice(`took ${Math.round((performance.now() - start) / 1000)} s`, INDENT);
    hasNoFailures &&= problems.length === 0;
    await record.add(text, problems);
    if (isStopped) break;
  }
  printNotice("");
  await record.end();
  if (isStopped) printNotice("Not finished. When the problem is solved, run the same command again.");
  else {
    printNotice(hasNoFailures ? "Done." : "Done, except for what FAILED above.");
    printClosingLines([...notes, ...afterwards]);
  }
  return hasNoFailures ? ExitCode.passed : ExitCode.failed;
}

/**
 * The record of an incident procedure: one S3 object, which is written again after each step. The bucket keeps and
 * locks every version. If a write fails, the procedure continues.
 */
export class IncidentRecord {
  readonly #s3: S3Client;
  readonly #location: { readonly Bucket: string; readonly Key: string };
  readonly #head: object;
  readonly #finishedSteps: object[] = [];
  #failure: string | undefined;

  private constructor(config: StackConfig, command: string, head: object) {
    const begun = new Date().toISOString();
    const name = `${begun.replaceAll(/[-:]|\.\d+/g, "")}-${command}-${randomBytes(2).toString("hex")}.json`;
    this.#s3 = createClient(S3Client, config.account);
    this.#location = { Bucket: getIncidentsBucketName(config), Key: `${INCIDENTS_S3_PREFIX}${name}` };
    this.#head = { version: 1, environment: config.environment, command, begun, ...head };
  }

  static async begin(
    config: StackConfig,
    command: string,
    { situation, steps }: IncidentProcedure,
  ): Promise<IncidentRecord> {
    const caller = (await identifyCaller(config.account).catch(() => undefined))?.arn ?? "unknown";
    const record = new IncidentRecord(config, command, { caller, situation, planned: steps.map(({ text }) => text) });
    await record.#write();
    return record;
  }

  async add(step: string, problems: readonly string[]): Promise<void> {
    this.#finishedSteps.push({ step, ended: new Date().toISOString(), problems });
    // Once a write has failed, the record isn't written again until the procedure ends, because an unresponsive bucket
    // must not delay every step.
    if (this.#failure === undefined) await this.#write();
  }

  async end(): Promise<void> {
    if (this.#failure !== undefined) await this.#write();
    const { Bucket, Key } = this.#location;
    printNotice(
      this.#failure === undefined
        ? `Recorded in ${Bucket} as ${Key}`
        : `Could not record this in ${Bucket} (${this.#failure}); keep this output.`,
    );
  }

  async #write(): Promise<void> {
    const Body = JSON.stringify({ ...this.#head, taken: this.#finishedSteps }, null, 2);
    this.#failure = await this.#s3
      .send(new PutObjectCommand({ ...this.#location, Body }))
      .then(() => undefined, getErrorName);
  }
}
