/** Observes the workers' rollout, for the drains (worker-departure.ts) and for `up`, which waits for it. */
import { z } from "zod";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { BLOCKED_DRAIN_THRESHOLD_MINUTES } from "../../model/monitoring/health";
import { formatDocsPath } from "../../policy/spelling";
import { type KubernetesApiConnection, type KubernetesNode, listKubernetesObjectPages } from "../kubernetes/api";
import { readWaitingSince } from "../kubernetes/drain";
import { StepError } from "../step-error";
import type { WorkerInstance } from "./cloud";
import { readLastDrainProgress } from "./drain-turn";
import {
  type Diagnosis,
  diagnoseWorkers,
  hasLasted,
  isSuccessor,
  listRolloutWorkers,
  type RolloutGroup,
  type RolloutWorker,
} from "./rollout-decision";
import { assessRolloutStop, type RolloutStop } from "./rollout-stop";
import { ClusterSession, type ReconcileDependencies } from "./session";
import { createWorkerGroupsClient, type WorkerGroup, type WorkerGroupsClient } from "./worker-groups";

export interface Rollout extends Diagnosis {
  readonly groups: readonly RolloutGroup[];
  readonly workers: readonly RolloutWorker[];
  readonly stop: RolloutStop;
}

/** The answer to the request "rollout". */
export const rolloutReportSchema = z.object({
  /** The number of old workers that are terminating. Isolated ones don't count, because they are never drained. */
  departing: z.int(),
  /** When the first of them entered the terminating lifecycle hook, in milliseconds since the epoch. */
  waitingSince: z.number().optional(),
  /** Why the rollout was stopped. */
  stop: z.string().optional(),
  /** Why the old workers don't leave. */
  blockage: z.string().optional(),
  /** The new workers that are in service, but not Ready. */
  unready: z.array(z.object({ id: z.string(), group: z.string() })),
});
export type RolloutReport = z.infer<typeof rolloutReportSchema>;

export async function observeRollout(
  api: KubernetesApiConnection,
  client: WorkerGroupsClient,
  listed: readonly WorkerGroup[],
  instances: readonly WorkerInstance[],
): Promise<Rollout> {
  const groups: RolloutGroup[] = [];
  for (const group of listed)
    groups.push({ ...group, refresh: group.isRemoved ? undefined : await client.readRefresh(group.name) });
  // A rollout can double the number of Nodes, and one list of a thousand could miss a request's deadline.
  const nodes: KubernetesNode[] = [];
  for await (const { items } of listKubernetesObjectPages<KubernetesNode>(api, "nodes", {})) nodes.push(...items);
  const workers = listRolloutWorkers(groups, instances, nodes);
  const stop = await assessRolloutStop(api, groups, workers);
  return { groups, workers, stop, ...diagnoseWorkers(workers, stop.groups) };
}

/** Reports on the rollout, and changes nothing. */
export async function reportRollout(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
  client: WorkerGroupsClient = createWorkerGroupsClient(target),
): Promise<RolloutReport> {
  const api = await connectToKubernetes(target, dependencies);
  const [groups, instances] = await Promise.all([client.list(), dependencies.cloud.workers()]);
  const { workers, stop, outage } = await observeRollout(api, client, groups, instances);
  const isolated = instances.filter(({ isIsolated }) => isIsolated === true).map(({ id }) => id);
  const departing = groups.flatMap((group) =>
    group.departing.filter((id) => group.outdated.includes(id) && !isolated.includes(id)),
  );
  const waiting = workers.filter(({ instance: { id }, group }) => departing.includes(id) && group.leaving.includes(id));
  const waitingSince = Math.min(...waiting.map(({ nodes }) => readWaitingSince(nodes) ?? Infinity));
  const isBlocked = hasLasted(
    Math.max(waitingSince, await readLastDrainProgress(api)),
    BLOCKED_DRAIN_THRESHOLD_MINUTES,
  );
  const blockage = `no pod has left the old workers for ${BLOCKED_DRAIN_THRESHOLD_MINUTES} minutes`;
  const unready = workers.filter((worker) => worker.notReadySince !== undefined && isSuccessor(worker));
  return {
    departing: departing.length,
    waitingSince: Number.isFinite(waitingSince) ? waitingSince : undefined,
    stop: stop.isRecorded ? stop.reason : undefined,
    blockage: outage ?? (isBlocked ? blockage : undefined),
    unready: unready.map(({ instance: { id, group } }) => ({ id, group })),
  };
}

export async function connectToKubernetes(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
): Promise<KubernetesApiConnection> {
  const api = await (await ClusterSession.open(target, dependencies)).readyKubernetes();
  if (api !== undefined) return api;
  throw new StepError(
    "api",
    undefined,
    "no API server is ready",
    `see ${formatDocsPath("docs/runbooks/lost-quorum.md")}`,
  );
}
