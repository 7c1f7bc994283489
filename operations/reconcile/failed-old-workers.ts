/** Replaces the old workers that have failed, ahead of the instance refresh that would reach them later. */
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { isRefreshRunning } from "../instance-refreshes";
import type { Rollout } from "./rollout";
import { hasSteadySuccessor, isOutdated, type RolloutWorker } from "./rollout-decision";
import type { WorkerGroupsClient } from "./worker-groups";
import { isInService } from "./worker-nodes";

/**
 * Marks the dead old workers of a running refresh as unhealthy. It might otherwise reach them last, and be blocked before
 * by a PodDisruptionBudget that misses their pods. A stalled trial gets its successor in the same way.
 */
export async function replaceFailedOldWorkers(
  target: ClusterTarget,
  client: WorkerGroupsClient,
  { workers, dead, stop }: Rollout,
  report: (error: unknown) => void,
): Promise<void> {
  const candidates = workers.filter((worker) => isReplaceable(worker, target));
  const failed = candidates.filter(({ instance }) => stop.failed.includes(instance.id));
  const chosen = [
    ...stop.stalled.flatMap((stalled) => failed.find(({ group }) => group === stalled) ?? []),
    ...candidates.filter(({ instance, group }) => dead.has(instance.id) && hasSteadySuccessor(group, workers)),
  ];
  for (const { instance } of chosen) await client.markUnhealthy(instance.id).catch(report);
}

function isReplaceable(worker: RolloutWorker, { autoHealPools = [] }: ClusterTarget): boolean {
  const { instance, group, notReadySince } = worker;
  return (
    notReadySince !== undefined &&
    isOutdated(worker) &&
    isInService(worker) &&
    isRefreshRunning(group.refresh) &&
    autoHealPools.includes(group.pool) &&
    instance.isIsolated !== true
  );
}
