/** Lists the Lambda runtimes that the policies accept, with their end of support. */
import { LAMBDA_FUNCTION } from "../stack/aws-types";
import type { StackView } from "../stack/stack";
import { getAtPath } from "../stack/value";

/**
 * The runtimes that got security updates in December 2026, each with the deprecation date that AWS projects (Lambda
 * Developer Guide, "Lambda runtimes", and LmbdRuntimeLifecycle.json of cfn-lint 1.64.0). A runtime that has no date yet
 * follows its predecessor, which it outlasts.
 *
 * Keep a runtime after its date: one that is missing here stops `up`.
 */
const DEPRECATION_DATES: ReadonlyMap<string, string | undefined> = new Map([
  ["dotnet10", "2028-11-14"],
  ["java8.al2", "2027-06-30"],
  ["java8.al2023", "2029-06-30"],
  ["java11", "2027-06-30"],
  ["java11.al2023", "2029-06-30"],
  ["java17", "2027-06-30"],
  ["java17.al2023", "2029-06-30"],
  ["java21", "2029-06-30"],
  ["java25", "2029-06-30"],
  ["nodejs22.x", "2027-04-30"],
  ["nodejs24.x", "2028-04-30"],
  ["nodejs26.x", undefined],
  ["provided.al2023", "2029-06-30"],
  ["python3.11", "2027-06-30"],
  ["python3.12", "2028-10-31"],
  ["python3.13", "2029-06-30"],
  ["python3.14", "2029-06-30"],
  ["python3.15", undefined],
  ["ruby3.3", "2027-03-31"],
  ["ruby3.4", "2028-03-31"],
  ["ruby4.0", "2029-03-31"],
]);
const RUNTIMES = [...DEPRECATION_DATES.keys()];

/** Returns whether the policies accept a runtime, apart from its date. */
export function isAcceptedRuntime(runtime: string): boolean {
  return DEPRECATION_DATES.has(runtime);
}

/** Returns whether a runtime, such as "nodejs28.x", is newer than every listed runtime of its language. */
export function isNewerThanKnownRuntimes(runtime: string): boolean {
  const getLanguage = (name: string): string => name.replace(/\d.*/s, "");
  const newest = RUNTIMES.findLast((name) => getLanguage(name) === getLanguage(runtime));
  return newest !== undefined && runtime.localeCompare(newest, "en", { numeric: true }) > 0;
}

/** A Lambda function's runtime, with its last day of support. */
export interface FunctionRuntime {
  readonly urn: string;
  readonly runtime: string;
  readonly supportedUntil: string;
  /** False if the runtime has no date yet, so that `supportedUntil` is that of its predecessor. */
  readonly isExact: boolean;
}

/** Lists the stack's Lambda functions that have an accepted runtime. */
export function listFunctionRuntimes(stack: StackView): readonly FunctionRuntime[] {
  return stack.ofType(LAMBDA_FUNCTION).flatMap(({ urn, props }) => {
    const runtime = getAtPath(props, "runtime");
    if (typeof runtime !== "string" || getAtPath(props, "packageType") === "Image") return [];
    const dates = [...DEPRECATION_DATES.values()].slice(0, RUNTIMES.indexOf(runtime) + 1);
    const supportedUntil = dates.findLast((date) => date !== undefined);
    return supportedUntil === undefined ? [] : { urn, runtime, supportedUntil, isExact: dates.at(-1) !== undefined };
  });
}
