/** What a check of `doctor` has found. Anything but a pass names its fix. */

import type { StackConfig } from "../../../config/schema/schema";
import { AwsError } from "../../../operations/aws-error";
import { messageOf } from "../../../operations/step-error";
import { ExpectedError } from "../../lib/exit";

export interface Result {
  /** "warn": `up` can succeed. "unknown": the check could not run. */
  readonly status: "pass" | "warn" | "fail" | "unknown";
  readonly message: string;
}

export type Results = readonly Result[];

export function report(status: Result["status"], message: string): Results {
  return [{ status, message }];
}

/** Runs the parts concurrently. One that rejects hides nothing that the others find. */
export async function gather(parts: readonly Promise<Results>[], otherwise?: string): Promise<Results> {
  const explain = (error: unknown) =>
    report(error instanceof ExpectedError && !(error instanceof AwsError) ? "fail" : "unknown", messageOf(error));
  const all = (await Promise.all(parts.map((part) => part.catch(explain)))).flat();
  if (all.length === 0 && otherwise !== undefined) return report("pass", otherwise);
  return [...new Map(all.map((result) => [result.message, result])).values()];
}

export interface Surroundings {
  readonly config: StackConfig;
  /** Ids and names in the stack's state. It is read only if something exists. */
  readonly getManaged: () => Promise<ReadonlySet<unknown>>;
}

/** Looks up one value of the stack file. `parent` is the map or list that has it. Rejects if it could not. */
export type Lookup = (
  value: string,
  place: Surroundings & { readonly key: string; readonly parent: unknown },
) => Promise<Results>;
