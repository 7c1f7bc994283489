/**
 * Lets the zones take turns at draining batches of workers. A Lease names the batch that has the turn.
 *
 * Invocations of the Lambda function can overlap and crash, so the Lease belongs to the batch and not to an invocation,
 * and is written only if it is unchanged since it was read. It passes on only when the batch has no pods left, so a
 * late invocation finds nothing to evict there.
 */
import type { KubernetesApiConnection } from "../kubernetes/api";
import type { NodeDrainStatus } from "../kubernetes/drain";
import { readLease, writeLease } from "../kubernetes/leases";
import type { WorkerInstance } from "./cloud";
import type { WorkerGroup } from "./worker-groups";

/** The holder of the Lease is the batch's zone, and the Lease is renewed when a pod has left. */
const LEASE_NAME = "palisade-drain";
const INSTANCES_ANNOTATION = "palisade/instances";
const PODS_ANNOTATION = "palisade/pods";
/** Allows for the invocations' different clocks, and for an answer of Auto Scaling that is slightly out of date. */
const MARGIN_MILLISECONDS = 10_000;

/** A worker that waits in the terminating lifecycle hook, and still has pods. */
export interface TerminatingWorker {
  readonly worker: WorkerInstance;
  readonly group: WorkerGroup;
  /** The `surge` of the worker's pool. */
  readonly surge: number | undefined;
  readonly node: NodeDrainStatus;
}

/** The workers that may be drained now. */
export interface DrainTurn {
  readonly batch: readonly TerminatingWorker[];
  /** The time from which the batch counts as blocked if it lasts too long, in milliseconds since the epoch. */
  readonly since?: number | undefined;
}

/**
 * Returns the batch that has the turn, after passing the turn on if the last batch is done. The batch is empty if
 * another invocation knows better.
 *
 * @param queue The waiting workers, in the order in which each zone drains them.
 * @param observedAt When the caller began to list them, in milliseconds since the epoch.
 * @param freesBudget Whether a dead worker is leaving. The batch may have waited for its pods, so that is progress too.
 */
export async function takeDrainTurn(
  api: KubernetesApiConnection,
  queue: readonly TerminatingWorker[],
  observedAt: number,
  freesBudget: boolean,
): Promise<DrainTurn> {
  const lease = await readLease(api, LEASE_NAME);
  const { annotations = {} } = lease?.metadata ?? {};
  const { holderIdentity = "", acquireTime = "", renewTime = "" } = lease?.spec ?? {};
  // A batch that is newer than the queue may be missing from it, and would seem to be done.
  if (Date.parse(acquireTime) > observedAt - MARGIN_MILLISECONDS) return { batch: [] };
  const instances = annotations[INSTANCES_ANNOTATION]?.split(",") ?? [];
  const unfinished = queue.filter(({ worker }) => instances.includes(worker.id));
  if (unfinished.length > 0 && countPods(unfinished) >= Number(annotations[PODS_ANNOTATION]) && !freesBudget)
    return { batch: unfinished, since: Date.parse(renewTime) };

  const batch = unfinished.length > 0 ? unfinished : selectNextBatch(queue, holderIdentity);
  // The API accepts a Lease's times only with microseconds.
  const now = new Date().toISOString().replace("Z", "000Z");
  const content = {
    metadata: {
      ...lease?.metadata,
      annotations: {
        [INSTANCES_ANNOTATION]: batch.map(({ worker }) => worker.id).join(),
        [PODS_ANNOTATION]: String(countPods(batch)),
      },
    },
    spec: {
      holderIdentity: batch[0]?.group.zone,
      acquireTime: batch === unfinished ? acquireTime : now,
      renewTime: now,
    },
  };
  return { batch: (await writeLease(api, LEASE_NAME, content)) ? batch : [] };
}

/** Returns when a batch last got the turn or lost a pod, in milliseconds since the epoch, or 0 if none ever has. */
export async function readLastDrainProgress(api: KubernetesApiConnection): Promise<number> {
  return Date.parse((await readLease(api, LEASE_NAME))?.spec?.renewTime ?? "") || 0;
}

/**
 * Selects the workers of the next zone in alphabetical order, so that no zone waits for more than one batch of each
 * other zone. Each group contributes at most its `surge`, rounded up, because Auto Scaling may have put several
 * batches into the lifecycle hook. A worker of a pool without `surge` is drained alone.
 */
function selectNextBatch(queue: readonly TerminatingWorker[], lastZone: string): readonly TerminatingWorker[] {
  const zones = queue.map(({ group }) => group.zone).toSorted();
  // A drain that has already begun is finished first.
  const begun = queue.find(({ node }) => node.drainingSince !== undefined);
  const zone = begun?.group.zone ?? zones.find((name) => name > lastZone) ?? zones[0];
  const waiting = queue.filter(({ group }) => group.zone === zone);
  if (waiting[0]?.surge === undefined) return waiting.slice(0, 1);
  return waiting.filter(({ group, surge }, index) => {
    const ahead = waiting.slice(0, index).filter((other) => other.group === group).length;
    return surge !== undefined && ahead < Math.max(1, (group.desiredCapacity * surge) / 100);
  });
}

function countPods(batch: readonly TerminatingWorker[]): number {
  return batch.reduce((sum, { node }) => sum + node.pods.length, 0);
}
