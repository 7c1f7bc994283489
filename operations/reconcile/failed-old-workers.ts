/** Replaces the old workers that have failed, ahead of the instance refresh that would reach them later. */
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { isRefreshRunning } from "../instance-refreshes";
import { readHealingJournal } from "./healing-journal";
import { findActivePause } from "./healing-pause";
import type { Rollout } from "./rollout";
import { hasSteadySuccessor, isBeingReverted, isOutdated, type RolloutWorker } from "./rollout-decision";
import type { ReconcileDependencies } from "./session";
import type { WorkerGroupsClient } from "./worker-groups";
import { isCordoned, isInService } from "./worker-nodes";

/**
 * Marks the dead old workers of a running refresh as unhealthy. It might otherwise reach them last, and be blocked before
 * by a PodDisruptionBudget that misses their pods. A stalled refresh gets its successor in the same way.
 */
export async function replaceFailedOldWorkers(
  target: ClusterTarget,
  { cloud }: ReconcileDependencies,
  client: WorkerGroupsClient,
  { workers, dead, stop }: Rollout,
  report: (error: unknown) => void,
): Promise<void> {
  const candidates = workers.filter((worker) => isReplaceable(worker, target));
  const failed = candidates.filter(({ instance }) => stop.failed.includes(instance.id));
  const lost = candidates.filter(({ instance }) => dead.has(instance.id));
  const chosen = [
    ...stop.stalled.flatMap((stalled) => [...failed, ...lost].find(({ group }) => group === stalled) ?? []),
    ...lost.filter(({ group }) => hasSteadySuccessor(group, workers)),
  ];
  const replace = async (some: readonly RolloutWorker[]): Promise<void> => {
    for (const { instance } of some) await client.markUnhealthy(instance.id).catch(report);
  };
  // People cordon the workers that a change has broken, and pause healing, which must not block its revert.
  const reverted = chosen.filter((worker) => failed.includes(worker) || isBeingReverted(worker, workers));
  await replace(reverted);
  const others = chosen.filter((worker) => !reverted.includes(worker) && !isCordoned(worker));
  if (others.length === 0) return;
  const { records } = await readHealingJournal({ target, cloud });
  if (findActivePause(records, new Date()) === undefined) await replace(others);
}

function isReplaceable(worker: RolloutWorker, { autoHealPools = [] }: ClusterTarget): boolean {
  const { instance, group, notReadySince } = worker;
  return (
    notReadySince !== undefined &&
    isOutdated(worker) &&
    isInService(worker) &&
    isRefreshRunning(group.refresh) &&
    // A cancellation would wait for each further replacement, and Pulumi for the cancellation.
    group.refresh?.status !== "Cancelling" &&
    autoHealPools.includes(group.pool) &&
    instance.isIsolated !== true &&
    !group.isSuspended &&
    group.skipped?.includes(instance.id) !== true
  );
}
