/**
 * Defines the results of `doctor` checks. The message of a failure or a warning should also say how to fix the problem.
 */

import type { StackConfig } from "../../../config/schema/schema";
import { AwsError } from "../../../operations/aws-error";
import { StateExportError } from "../../../operations/state";
import { formatErrorMessage } from "../../../operations/step-error";
import { ExpectedError } from "../../lib/exit";

export interface DoctorResult {
  /** The outcome of the check. With "warn", `up` can still succeed. "unknown" means that the check could not run. */
  readonly status: "pass" | "warn" | "fail" | "unknown";
  readonly message: string;
  /** True for a failure with which Pulumi may still finish, so that the first `up` only warns of it. */
  readonly mayDeploy?: true;
}

export type DoctorResults = readonly DoctorResult[];

/** Returns a list with one result, so that callers can return it or spread it into a longer list. */
export function toDoctorResults(status: DoctorResult["status"], message: string): DoctorResults {
  return [{ status, message }];
}

/** Marks the failures among the results as ones that don't stop `up`, if `mayDeploy` is true. */
export function allowDeployment(results: DoctorResults, mayDeploy = true): DoctorResults {
  return results.map((result) => (mayDeploy && result.status === "fail" ? { ...result, mayDeploy } : result));
}

/**
 * Waits for concurrent checks, and returns their results without duplicate messages. A check that throws becomes a
 * "fail" or "unknown" result, so that it doesn't hide the results of the others.
 *
 * @param passMessage The message of the passing result to return if the checks have no results.
 */
export async function collectDoctorResults(
  parts: readonly Promise<DoctorResults>[],
  passMessage?: string,
): Promise<DoctorResults> {
  const all = (await Promise.all(parts.map((part) => part.catch(toErrorResults)))).flat();
  if (all.length === 0 && passMessage !== undefined) return toDoctorResults("pass", passMessage);
  return [...new Map(all.map((result) => [result.message, result])).values()];
}

/** Converts an error to a result. It is "fail" for an `ExpectedError` that isn't from AWS or Pulumi, else "unknown". */
function toErrorResults(error: unknown): DoctorResults {
  const isFailedCheck =
    error instanceof ExpectedError && !(error instanceof AwsError || error instanceof StateExportError);
  return toDoctorResults(isFailedCheck ? "fail" : "unknown", formatErrorMessage(error));
}

/** The inputs that several `doctor` checks share. */
export interface DoctorContext {
  readonly config: StackConfig;
  /**
   * Returns the IDs and names of the resources in the stack's state. It is a function so that the state is read only if
   * a check needs it.
   */
  readonly getManaged: () => Promise<ReadonlySet<unknown>>;
}

/**
 * A `doctor` check that looks up one value of the stack file in AWS, and throws if the lookup is impossible. `key` is
 * the value's path in the stack file, and `parent` is the map or list that contains the value.
 */
export type ReferencedAwsResourceCheck = (
  value: string,
  context: DoctorContext & { readonly key: string; readonly parent: unknown },
) => Promise<DoctorResults>;
