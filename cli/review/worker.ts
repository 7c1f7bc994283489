/** Evaluates one environment in a child process of environments.ts, which provides the type check and the baseline. */
import { once } from "node:events";
import { omitUndefined } from "../../model/optional-properties";
import { loadSuppressions } from "../evaluate/policy-settings";
import { createCompileError, type TypeCheckResult } from "../evaluate/type-check";
import type { EnvironmentSelection } from "../lib/environment";
import { ExitCode, ExpectedError, isPalisadeError } from "../lib/exit";
import type { StateFileOrEnvironment } from "../lib/options";
import { printNotice } from "../lib/terminal";
import { parseBaselineReport } from "./baseline";
import { compareResultWithBaseline, evaluateStackForGate, loadStackToEvaluate } from "./evaluation";
import { describeErrorForReport, type EnvironmentOutcome, type MissingBase } from "./outcome";

/** The values that a worker requests when it needs them, so that they can be computed while it runs. */
export interface WorkerInputs {
  readonly types: { readonly types?: TypeCheckResult | undefined; readonly error?: string };
  readonly baseline: { readonly report?: string; readonly base?: MissingBase };
}
export type WorkerMessage = { readonly needs: keyof WorkerInputs } | { readonly outcome: EnvironmentOutcome };

type Source = StateFileOrEnvironment & EnvironmentSelection;

/** Sends the environment's outcome to the parent process. An error is also thrown, so that the log has all of it. */
export async function runGateWorker(source: Source): Promise<number> {
  try {
    await send({ outcome: await evaluate(source) });
    return ExitCode.passed;
  } catch (error) {
    await send({ outcome: { stack: source.environment, status: "error", message: describeErrorForReport(error) } });
    throw error;
  }
}

async function evaluate(source: Source): Promise<EnvironmentOutcome> {
  const suppressions = loadSuppressions();
  const loaded = await loadStackToEvaluate(source).catch(async (error: unknown) => {
    // Pulumi would have stopped at a type error before the program could throw.
    const errors = isPalisadeError(error) ? [] : ((await request("types")).types?.errors ?? []);
    throw errors.length === 0 ? error : createCompileError(errors);
  });
  const { types, error } = await request("types");
  if (error !== undefined) throw new ExpectedError(error);
  const target = { ...loaded, ...omitUndefined({ types }) };
  const result = evaluateStackForGate(target, suppressions, undefined);
  const alone = { stack: source.environment, status: "evaluated", result } as const;
  const { report, base } = await request("baseline");
  if (report === undefined) return { ...alone, base };
  const baseline = parseBaselineReport(report, source.environment);
  if ("wrong" in baseline) {
    printNotice(`The report of the base ${baseline.wrong}.`);
    return { ...alone, base: "error" };
  }
  return { ...alone, result: compareResultWithBaseline(result, target, baseline) };
}

async function request<Name extends keyof WorkerInputs>(needs: Name): Promise<WorkerInputs[Name]> {
  const [[answer]] = await Promise.all([once(process, "message"), send({ needs })]);
  return answer as WorkerInputs[Name];
}

function send(message: WorkerMessage): Promise<unknown> {
  return new Promise((resolve) => {
    if (process.send === undefined)
      throw new ExpectedError(
        "--worker: is an internal option, with which the gate command starts its own subprocesses",
        { next: "leave it out" },
      );
    process.send(message, resolve);
  });
}
