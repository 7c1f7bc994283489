/**
 * Evaluates environments of the working tree, and compares them with a base commit. A process can run a program only
 * once, so each environment gets a worker process (worker.ts), which runs beside the evaluation of its base.
 */
import { fork } from "node:child_process";
import Module from "node:module";
import { availableParallelism } from "node:os";
import { escapeControlCharacters } from "../../config/read/visible-text";
import type { EnvironmentSelection } from "../lib/environment";
import { clearProgressLine, withProgress } from "../lib/terminal";
import { BaseCheckout, listEnvironmentsInCommit, UnsupportedInstallerError } from "./base-checkout";
import type { BaseCommit } from "./base-commit";
import { waitForProcess } from "./child-process";
import { type EnvironmentOutcome, PROGRAM_FAILED_MESSAGE } from "./outcome";
import type { WorkerInputs, WorkerMessage } from "./worker";

/** The number of environments that are evaluated at once. Each needs two cores, and the maximum limits the memory. */
const CONCURRENCY = Math.min(Math.ceil(availableParallelism() / 2), 4);

/** Returns the outcome of each environment, and prints the errors of its worker and its base to standard error. */
export async function evaluateEnvironments(
  selections: readonly EnvironmentSelection[],
  base: BaseCommit | undefined,
  { checksTypes }: { readonly checksTypes: boolean },
): Promise<readonly EnvironmentOutcome[]> {
  // Node would write the compile cache only at exit, so on a first run each child process would compile Palisade again.
  Module.flushCompileCache?.();
  const inBase = base === undefined ? [] : await listEnvironmentsInCommit(base);
  const checkout = base && new BaseCheckout(base);
  const evaluateBase = async (environment: string): Promise<WorkerInputs["baseline"]> => {
    if (checkout === undefined) return {};
    if (!inBase.includes(environment)) return { base: "absent" };
    try {
      return { report: await checkout.evaluate(environment) };
    } catch (error) {
      printLog(`${environment} cannot be evaluated at the commit to compare with`, (error as Error).message);
      return { base: error instanceof UnsupportedInstallerError ? "unsupported" : "error" };
    }
  };
  const types = checksTypes ? checkTypes() : Promise.resolve({});
  // The bases don't wait for the workers, so that no core is idle while a worker compares two reports.
  const baselines = mapConcurrently(selections, ({ environment }) => evaluateBase(environment));
  const outcomes = mapConcurrently(selections, (selection, index) =>
    runWorker(selection, { types: () => types, baseline: async () => (await baselines[index]) ?? {} }),
  );
  await withProgress(Promise.all([types, ...baselines, ...outcomes]));
  return Promise.all(outcomes);
}

/** Starts `run` for each item in order, with at most `CONCURRENCY` runs at once. */
function mapConcurrently<Item, Result>(
  items: readonly Item[],
  run: (item: Item, index: number) => Promise<Result>,
): readonly Promise<Result>[] {
  const results: Promise<Result>[] = [];
  for (const [index, item] of items.entries())
    results.push(Promise.resolve(results[index - CONCURRENCY]).then(() => run(item, index)));
  return results;
}

function checkTypes(): Promise<WorkerInputs["types"]> {
  const { runAlongsideTypeCheck } = require("../evaluate/type-check") as typeof import("../evaluate/type-check");
  return runAlongsideTypeCheck(async () => undefined).catch(({ message }: Error) => ({ error: message }));
}

async function runWorker(
  { environment, file }: EnvironmentSelection,
  inputs: { readonly [Name in keyof WorkerInputs]: () => Promise<WorkerInputs[Name]> },
): Promise<EnvironmentOutcome> {
  const args = ["gate", "--worker", ...(file === undefined ? [] : [`--config=${file}`]), "--", environment];
  // The advanced serialization keeps the identity of a finding that is in several lists of the result.
  const child = fork(process.argv[1] ?? "", args, {
    serialization: "advanced",
    stdio: ["ignore", "pipe", "pipe", "ipc"],
  });
  let outcome: EnvironmentOutcome = { stack: environment, status: "error", message: PROGRAM_FAILED_MESSAGE };
  child.on("message", async (message: WorkerMessage) => {
    if ("outcome" in message) {
      outcome = message.outcome;
      return;
    }
    // The report formats are loaded while the worker waits, because a core is free then.
    if (message.needs === "baseline") setImmediate(() => require("./combined-formats"));
    child.send(await inputs[message.needs]());
  });
  printLog(environment, (await waitForProcess(child, () => child.kill())).output);
  return outcome;
}

function printLog(title: string, output: string): void {
  if (output.trim() === "") return;
  clearProgressLine();
  process.stderr.write(`${escapeControlCharacters(title)}:\n${output.trimEnd()}\n`);
}
