/** Decides whether a first deployment may continue after an error, and reports the optional parts that failed. */

import {
  describeHowToDisablePart,
  findOptionalPartByUrn,
  listDependentParts,
  OPTIONAL_PARTS,
} from "../../../config/schema/optional-parts";
import { readDeployedEnvironment } from "../../../model/change/deployed";
import type { StateResource } from "../../../model/state";
import type { PulumiRunError } from "../../../operations/diagnose/run-errors";
import { formatCliCommand, formatDocsPath } from "../../../policy/spelling";
import { formatShellCommand, printNotice } from "../../lib/terminal";
import type { S3StateBackend } from "../bootstrap/backend";

/**
 * Returns whether `pulumi up` may run with `--continue-on-error`, which is only while there is no node to replace. If
 * the deletion before a replacement fails, Pulumi 3.259 never answers the program (executeChain in
 * pkg/resource/deploy/step_executor.go). A rolling replacement must also stop at its first failure.
 */
export function isContinueOnErrorFlagSafe(state: readonly StateResource[]): boolean {
  return (
    !readDeployedEnvironment(state).hasCluster &&
    !state.some(({ urn }) => urn.includes("ControlPlane$aws:ec2/instance:"))
  );
}

/**
 * Returns whether `up` has succeeded at least once, which the destroy guard in the state shows. The guard depends on
 * every resource, so a run that fails skips it.
 */
function hasUpSucceeded(state: readonly StateResource[]): boolean {
  return state.some(({ type }) => type === "palisade:index:DestroyGuard");
}

/**
 * Prints the optional parts that failed in this run, and how to turn each off. A part that has been in use is left out,
 * because turning it off would delete its data.
 *
 * @param before The resources in the state before this run.
 */
export async function reportFailedOptionalParts(
  environment: string,
  errors: readonly PulumiRunError[],
  before: readonly StateResource[],
  backend: Pick<S3StateBackend, "readState">,
): Promise<void> {
  const inUse = new Set(hasUpSucceeded(before) ? before.map(({ urn }) => findOptionalPartByUrn(urn)) : []);
  const failed = new Set(
    errors.flatMap(({ urn = "" }) => findOptionalPartByUrn(urn) ?? []).filter((name) => !inUse.has(name)),
  );
  if (failed.size === 0) return;
  const state = (await backend.readState().catch(() => undefined))?.resources ?? [];
  printNotice("Nodes don't need these parts. Fix the cause of each, or turn it off:");
  for (const name of failed) {
    const dependents = listDependentParts(name);
    const also = dependents.length === 0 ? "" : ` That also turns off ${dependents.join(", ")}.`;
    printNotice(
      `${name} (${OPTIONAL_PARTS[name].what}). To turn it off, ${describeHowToDisablePart(name)}.${also}`,
      "Failed: ",
    );
    const protectedResources = state.filter(({ urn, protect }) => protect && findOptionalPartByUrn(urn) === name);
    if (protectedResources.length > 0) printNotice("That deletes protected resources, with their data. To allow it:");
    for (const { urn } of protectedResources) {
      const command = formatShellCommand(["pulumi", "state", "unprotect", urn]);
      process.stderr.write(`  ${formatCliCommand("shell", environment, "--")} ${command}\n`);
    }
  }
  printNotice(
    `Then suppress the findings of ${formatCliCommand("preview", environment)} (${formatDocsPath("docs/guides/troubleshooting.md#optional-parts")}).`,
  );
  if (!isContinueOnErrorFlagSafe(state)) printNotice("Nodes exist, so the next up stops at its first error.");
  if (state.some(({ protect }) => protect) && !hasUpSucceeded(state)) {
    printNotice("Until up succeeds, nothing stops pulumi destroy from deleting the nodes.");
  }
}
