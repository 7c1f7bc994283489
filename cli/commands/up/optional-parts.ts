/** Decides whether a first deployment may continue after an error, and reports the optional parts that failed. */

import { describeSwitch, findPart, listDependents, OPTIONAL_PARTS } from "../../../config/schema/optional-parts";
import { readDeployed } from "../../../model/change/deployed";
import type { StateResource } from "../../../model/state";
import type { RunError } from "../../../operations/diagnose/run-errors";
import { spellCommand, spellDocs } from "../../../policy/spelling";
import { shellLine, tell } from "../../lib/terminal";
import type { Backend } from "../bootstrap/backend";

/**
 * Returns whether `pulumi up` may run with `--continue-on-error`, which is only while there is no node to replace. If
 * the deletion before a replacement fails, Pulumi 3.259 never answers the program (executeChain in
 * pkg/resource/deploy/step_executor.go). A rolling replacement must also stop at its first failure.
 */
export function mayContinueOnError(state: readonly StateResource[]): boolean {
  return !readDeployed(state).hasCluster && !state.some(({ urn }) => urn.includes("ControlPlane$aws:ec2/instance:"));
}

/**
 * Returns whether `up` has succeeded at least once, which the destroy guard in the state shows. The guard depends on
 * every resource, so a run that fails skips it.
 */
function hasSucceeded(state: readonly StateResource[]): boolean {
  return state.some(({ type }) => type === "palisade:index:DestroyGuard");
}

/**
 * Prints the optional parts that failed in this run, and how to turn each off. A part that has been in use is left out,
 * because turning it off would delete its data.
 *
 * @param before The resources in the state before this run.
 */
export async function reportFailedParts(
  environment: string,
  errors: readonly RunError[],
  before: readonly StateResource[],
  backend: Pick<Backend, "readState">,
): Promise<void> {
  const inUse = new Set(hasSucceeded(before) ? before.map(({ urn }) => findPart(urn)) : []);
  const failed = new Set(errors.flatMap(({ urn = "" }) => findPart(urn) ?? []).filter((name) => !inUse.has(name)));
  if (failed.size === 0) return;
  const state = (await backend.readState().catch(() => undefined))?.resources ?? [];
  tell("Nodes don't need these parts. Fix the cause of each, or turn it off:");
  for (const name of failed) {
    const dependents = listDependents(name);
    const also = dependents.length === 0 ? "" : ` That also turns off ${dependents.join(", ")}.`;
    tell(`${name} (${OPTIONAL_PARTS[name].what}). To turn it off, ${describeSwitch(name)}.${also}`, "Failed: ");
    const kept = state.filter(({ urn, protect }) => protect && findPart(urn) === name);
    if (kept.length > 0) tell("That deletes protected resources, with their data. To allow it:");
    for (const { urn } of kept) {
      const command = shellLine(["pulumi", "state", "unprotect", urn]);
      process.stderr.write(`  ${spellCommand("shell", environment, "--")} ${command}\n`);
    }
  }
  tell(
    `Then suppress the findings of ${spellCommand("preview", environment)} (${spellDocs("docs/guides/troubleshooting.md#optional-parts")}).`,
  );
  if (!mayContinueOnError(state)) tell("Nodes exist, so the next up stops at its first error.");
  if (state.some(({ protect }) => protect) && !hasSucceeded(state)) {
    tell("Until up succeeds, nothing stops pulumi destroy from deleting the nodes.");
  }
}
