/**
 * Tells why workers are NotReady during a rollout: because they are dead, because the new configuration fails, or
 * because the kubelets have lost the control plane. The functions read nothing but the clock.
 */
import { WORKER_READY_TIMEOUT_SECONDS } from "../../model/control-plane/cluster-target";
import { hasLasted } from "../elapsed";
import type { InstanceRefresh } from "../instance-refreshes";
import { hasReadyCondition } from "../kubernetes/api";
import { DEAD_NODE_MINUTES } from "../kubernetes/drain";
import type { WorkerGroup } from "./worker-groups";
import { isWideFailure } from "./worker-healing-decision";
import { isInService, type PairedWorker, readLastTransition, readNotReadySince } from "./worker-nodes";

/** How long a successor must be NotReady to have failed. A kubelet that restarts is back sooner. */
const FAILED_MINUTES = 1;
/** How long a worker that is Ready again still counts for an outage. Kubelets don't all return at the same moment. */
const RECOVERY_MINUTES = 2;
/** A Node that turns Ready later than this after its creation has recovered, instead of started. */
const STARTUP_MINUTES = 5;
/** A Node's condition that changed sooner than this after its creation is the one that it was registered with. */
const REGISTRATION_SECONDS = 30;
/** How soon after its launch a worker must fail for its own configuration to be the likely cause. */
const EARLY_FAILURE_HOURS = 6;

/** An Auto Scaling group with its latest instance refresh. */
export interface RolloutGroup extends WorkerGroup {
  readonly refresh: InstanceRefresh | undefined;
}

/** A worker that has joined the cluster. Its times are in milliseconds since the epoch. */
export interface RolloutWorker extends PairedWorker<RolloutGroup> {
  readonly joinedAt: number;
  /** Exactly one of these two is set. */
  readonly notReadySince: number | undefined;
  readonly readySince: number | undefined;
}

/** Returns the workers that are in service or terminating, and have a Node. */
export function listRolloutWorkers(paired: readonly PairedWorker<RolloutGroup>[]): readonly RolloutWorker[] {
  return paired.flatMap((worker) => {
    const { instance, group, nodes } = worker;
    if (nodes.length === 0 || group.arriving.includes(instance.id)) return [];
    const ready = nodes.find(hasReadyCondition);
    const times = { notReadySince: readNotReadySince(worker), readySince: ready && readLastTransition(ready) };
    return { ...worker, joinedAt: readJoinTime(worker), ...times };
  });
}

/** A Node can be older than its instance, if an earlier instance had the same address. */
function readJoinTime({ instance, nodes }: PairedWorker): number {
  return Math.max(instance.launched.getTime(), ...nodes.map(({ metadata }) => Date.parse(metadata.creationTimestamp)));
}

/** Returns for how long a worker has been in the cluster, or had been when it turned NotReady. */
export function countServedMinutes({ joinedAt, notReadySince = Date.now() }: RolloutWorker): number {
  return (notReadySince - joinedAt) / 60_000;
}

/** Returns whether a worker has never been Ready, and still has the time that the launch lifecycle hook would give it. */
export function isStarting(worker: PairedWorker): boolean {
  const notReadySince = readNotReadySince(worker) ?? Infinity;
  return (
    notReadySince - readJoinTime(worker) < REGISTRATION_SECONDS * 1000 &&
    !hasLasted(worker.instance.launched.getTime(), WORKER_READY_TIMEOUT_SECONDS / 60)
  );
}

/**
 * Returns the successors that have failed. One counts only while most of its group's old workers are Ready, because an
 * outage of a zone or of the control plane takes both.
 */
export function listFailedSuccessors(workers: readonly RolloutWorker[]): readonly RolloutWorker[] {
  return workers.filter(isSuccessor).filter(({ instance, group, notReadySince }) => {
    if (!hasLasted(notReadySince, FAILED_MINUTES)) return false;
    const launched = instance.launched.getTime();
    const old = workers.filter(
      (other) =>
        other.group === group && isOutdated(other) && isRunning(other) && (other.notReadySince ?? Infinity) > launched,
    );
    return isMost(old, (other) => !isInOutage(other));
  });
}

/** Returns whether too many successors of a pool or group have failed for it to be chance. */
export function isPatchFailing(failed: readonly RolloutWorker[], workers: readonly RolloutWorker[]): boolean {
  const successors = workers.filter(isSuccessor);
  const isWideIn = (isInScope: (worker: RolloutWorker) => boolean): boolean =>
    isWideFailure(failed.filter(isInScope).length, successors.filter(isInScope).length);
  return failed.some(
    ({ group }) => isWideIn((other) => other.group === group) || isWideIn((other) => other.group.pool === group.pool),
  );
}

/** What a drain may conclude from the workers that aren't Ready. */
export interface Diagnosis {
  /** The IDs of the instances whose pods serve nobody. */
  readonly dead: ReadonlySet<string>;
  /** Describes an outage that is more likely the control plane's than the workers', whose pods then still run. */
  readonly outage: string | undefined;
}

/**
 * Finds the dead workers. While most workers of several zones are NotReady, those are only the ones with a cause of
 * their own.
 *
 * @param stopped The groups whose rollout was stopped, because their successors fail.
 */
export function diagnoseWorkers(workers: readonly RolloutWorker[], stopped: readonly RolloutGroup[]): Diagnosis {
  const hasOwnCause = (worker: RolloutWorker): boolean =>
    worker.notReadySince !== undefined &&
    (worker.instance.isStopped === true ||
      (stopped.includes(worker.group) && !isOutdated(worker)) ||
      isBeingReverted(worker, workers));
  const others = workers.filter((worker) => !hasOwnCause(worker));
  const zones = [...new Set(others.map(({ group }) => group.zone))].filter((zone) =>
    isMost(
      others.filter(({ group }) => group.zone === zone),
      isInOutage,
    ),
  );
  const isOutage = zones.length > 1;
  const dead = workers.filter(
    (worker) => hasLasted(worker.notReadySince, DEAD_NODE_MINUTES) && (!isOutage || hasOwnCause(worker)),
  );
  return {
    dead: new Set(dead.map(({ instance }) => instance.id)),
    outage: isOutage ? `most workers in ${zones.toSorted().join(", ")} are NotReady, so none is drained` : undefined,
  };
}

/**
 * Returns whether an old worker failed soon after its launch, and its group now has a Ready successor. Without this
 * rule, a revert could never replace a pool that failed after its rollout had ended.
 */
export function isBeingReverted(worker: RolloutWorker, workers: readonly RolloutWorker[]): boolean {
  const { instance, group, notReadySince = Infinity } = worker;
  return (
    isOutdated(worker) &&
    notReadySince - instance.launched.getTime() < EARLY_FAILURE_HOURS * 60 * 60_000 &&
    hasSteadySuccessor(group, workers)
  );
}

/** Returns whether a successor has been Ready for so long that the group's other kubelets would have returned too. */
export function hasSteadySuccessor(group: RolloutGroup, workers: readonly RolloutWorker[]): boolean {
  return workers.some(
    (other) => other.group === group && isSuccessor(other) && hasLasted(other.readySince, RECOVERY_MINUTES),
  );
}

/** Returns whether a worker is up to date, in service and running. */
export function isSuccessor(worker: RolloutWorker): boolean {
  return !isOutdated(worker) && isInService(worker) && isRunning(worker);
}

function isRunning({ instance }: RolloutWorker): boolean {
  return instance.isStopped !== true && instance.isIsolated !== true;
}

export function isOutdated({ instance, group }: RolloutWorker): boolean {
  return group.outdated.includes(instance.id);
}

function isInOutage({ joinedAt, readySince }: RolloutWorker): boolean {
  if (readySince === undefined) return true;
  const hasRecovered = readySince - joinedAt > STARTUP_MINUTES * 60_000;
  return hasRecovered && !hasLasted(readySince, RECOVERY_MINUTES);
}

function isMost(workers: readonly RolloutWorker[], isCounted: (worker: RolloutWorker) => boolean): boolean {
  return 2 * workers.filter(isCounted).length > workers.length;
}
