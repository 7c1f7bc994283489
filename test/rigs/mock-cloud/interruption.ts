/** Kills the engine in the middle of an operation, as a crashed laptop would, to rehearse the recovery. */
import type { CloudOperation } from "./cloud";

/** The environment variable that says when to do it, as JSON of `Interruption`. */
export const INTERRUPTION = "PALISADE_REHEARSAL_INTERRUPTION";

export interface Interruption {
  /** A specific operation, or the first one that a provider's plugin gets. */
  readonly at: { readonly operation: CloudOperation; readonly urn: string } | "first";
  /** Before the cloud has performed the operation, between the calls of a creation, or before the engine gets the result. */
  readonly moment: "before" | "halfway" | "after";
}

export async function atOperation<T>(
  operation: CloudOperation,
  urn: string,
  work: (isHalfway: boolean) => T | Promise<T>,
): Promise<T> {
  const moment = momentOf(operation, urn);
  if (moment === "before") return await endEngine();
  const result = await work(moment === "halfway");
  return moment === undefined ? result : await endEngine();
}

function momentOf(operation: CloudOperation, urn: string): Interruption["moment"] | undefined {
  const text = process.env[INTERRUPTION] ?? "";
  if (text === "") return undefined;
  const { at, moment } = JSON.parse(text) as Interruption;
  return at === "first" || (at.operation === operation && at.urn === urn) ? moment : undefined;
}

/** Never resolves: the engine is gone, and this process ends too. */
function endEngine(): Promise<never> {
  process.kill(process.ppid, "SIGKILL");
  return new Promise(() => {});
}
