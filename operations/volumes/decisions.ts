/** Carries out the decisions of `comparePvcOrigins`, and checks that the PVCs are what the prompt has shown. */
import { ExpectedError } from "../expected-error";
import type { ProcedureStep } from "../incidents/procedure";
import type { KubernetesObjectClient } from "../kubernetes/objects";
import { findExistingPvcs, type PvcDecision } from "./origin";
import {
  describeDeletedPods,
  endPvcReplacement,
  findUnfinishedPvcReplacement,
  planPvcReplacement,
} from "./replacement";

/** A decision, with the ID that the PVC is marked as restored from if the restore creates it. */
export interface PvcOutcome extends PvcDecision {
  readonly source: string | undefined;
}

/** Rejects if a PVC was created, deleted or recreated since the decisions were made. */
export async function requireUnchangedPvcs(
  cluster: KubernetesObjectClient,
  environment: string,
  decisions: readonly PvcDecision[],
): Promise<void> {
  const claims = decisions.map(({ claim }) => claim);
  const now = await findExistingPvcs(cluster, environment, claims);
  rejectChangedPvcs(decisions.filter(({ claim, existing }) => now.get(claim.title)?.uid !== existing?.uid));
}

/** Rejects unless each PVC has the data that the prompt has named. A controller may have created the PVC first. */
export async function requirePromisedPvcs(
  cluster: KubernetesObjectClient,
  environment: string,
  outcomes: readonly PvcOutcome[],
): Promise<void> {
  const claims = outcomes.map(({ claim }) => claim);
  const now = await findExistingPvcs(cluster, environment, claims);
  const isAsPromised = ({ claim, existing, action, source }: PvcOutcome): boolean => {
    const live = now.get(claim.title);
    if (live === undefined || live.isBeingDeleted) return false;
    if (action === "leave" || action === "keep") return live.uid === existing?.uid;
    return live.uid !== existing?.uid && live.restoredFrom === source;
  };
  rejectChangedPvcs(outcomes.filter((outcome) => !isAsPromised(outcome)));
}

function rejectChangedPvcs(changed: readonly PvcDecision[]): void {
  if (changed.length === 0) return;
  throw new ExpectedError(
    `PVCs were created, deleted or replaced by something else while this command ran: ${changed.map(({ claim }) => claim.title).join(", ")}`,
    {
      next: "run the command again to review the current PVCs",
    },
  );
}

/** Returns the lines that tell the user what happens to the pods of the replaced PVCs. */
export async function describePvcDeletions(
  cluster: KubernetesObjectClient,
  decisions: readonly PvcDecision[],
): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const { claim, action } of decisions) {
    if (action === "replace") lines.push(...(await describeDeletedPods(cluster, claim)));
  }
  return [...new Set(lines)];
}

/** Plans the step that deletes the replaced PVCs, if there are any. `endPvcReplacements` must follow their creation. */
export function planPvcDeletions(
  cluster: KubernetesObjectClient,
  outcomes: readonly PvcOutcome[],
): readonly ProcedureStep[] {
  const replacements = outcomes.flatMap(({ claim, existing, action, source }) =>
    action === "replace" && existing && source ? planPvcReplacement(cluster, { claim, uid: existing.uid, source }) : [],
  );
  const step: ProcedureStep = {
    text: `Delete the replaced PVCs (${replacements.length}) and their pods, and keep their volumes`,
    run: async (reportFailure) => {
      for (const { run } of replacements.flatMap(({ before }) => before)) await run(reportFailure);
    },
  };
  return replacements.length === 0 ? [] : [step];
}

/** Removes the guards of the PVCs' names, including those that an interrupted run has left. */
export async function endPvcReplacements(
  cluster: KubernetesObjectClient,
  decisions: readonly PvcDecision[],
): Promise<void> {
  for (const { claim } of decisions) {
    if (await findUnfinishedPvcReplacement(cluster, claim.title)) await endPvcReplacement(cluster, claim.title);
  }
}
