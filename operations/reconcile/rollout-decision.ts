/**
 * Tells why workers are NotReady during a rollout: because they are dead, because the new configuration fails, or
 * because the kubelets have lost the control plane. The functions read nothing but the clock.
 */
import { groupByKey } from "../../model/grouping";
import { getNodeInternalIp, hasReadyCondition, type KubernetesNode } from "../kubernetes/api";
import { DEAD_NODE_MINUTES } from "../kubernetes/drain";
import type { WorkerInstance } from "./cloud";
import type { InstanceRefresh, WorkerGroup } from "./worker-groups";
import { isWideFailure } from "./worker-healing-decision";

/** How long a successor must be NotReady to have failed. A kubelet that restarts is back sooner. */
const FAILED_MINUTES = 1;
/** How long a worker that is Ready again still counts for an outage. Kubelets don't all return at the same moment. */
const RECOVERY_MINUTES = 2;
/** A Node that turns Ready later than this after its creation has recovered, instead of started. */
const STARTUP_MINUTES = 5;
/** How soon after its launch a worker must fail for its own configuration to be the likely cause. */
const EARLY_FAILURE_HOURS = 6;

/** An Auto Scaling group with its latest instance refresh. */
export interface RolloutGroup extends WorkerGroup {
  readonly refresh: InstanceRefresh | undefined;
}

/** A worker that has joined the cluster. Its times are in milliseconds since the epoch. */
export interface RolloutWorker {
  readonly instance: WorkerInstance;
  readonly group: RolloutGroup;
  readonly nodes: readonly KubernetesNode[];
  readonly notReadySince: number | undefined;
  readonly recoveredAt: number | undefined;
}

/** Pairs the instances that are in service or terminating with their Nodes, and omits those that have none. */
export function listRolloutWorkers(
  groups: readonly RolloutGroup[],
  instances: readonly WorkerInstance[],
  allNodes: readonly KubernetesNode[],
): readonly RolloutWorker[] {
  const byAddress = groupByKey(allNodes, getNodeInternalIp);
  return instances.flatMap((instance) => {
    const group = groups.find(({ name }) => name === instance.group);
    const nodes = byAddress.get(instance.address);
    if (group === undefined || nodes === undefined || group.arriving.includes(instance.id)) return [];
    // One Ready Node is enough, because a kubelet can claim the address of another worker.
    const ready = nodes.find(hasReadyCondition);
    if (ready === undefined) {
      const notReadySince = Math.max(instance.launched.getTime(), ...nodes.map(readLastTransition));
      return { instance, group, nodes, notReadySince, recoveredAt: undefined };
    }
    const readyAt = readLastTransition(ready);
    const hasRecovered = readyAt - Date.parse(ready.metadata.creationTimestamp) > STARTUP_MINUTES * 60_000;
    return { instance, group, nodes, notReadySince: undefined, recoveredAt: hasRecovered ? readyAt : undefined };
  });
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
function isBeingReverted(worker: RolloutWorker, workers: readonly RolloutWorker[]): boolean {
  const { instance, group, notReadySince = Infinity } = worker;
  return (
    isOutdated(worker) &&
    notReadySince - instance.launched.getTime() < EARLY_FAILURE_HOURS * 60 * 60_000 &&
    workers.some((other) => other.group === group && isSuccessor(other) && other.notReadySince === undefined)
  );
}

/** Returns whether a worker is up to date, in service and running. */
export function isSuccessor(worker: RolloutWorker): boolean {
  return !isOutdated(worker) && worker.group.inService.includes(worker.instance.id) && isRunning(worker);
}

function isRunning({ instance }: RolloutWorker): boolean {
  return instance.isStopped !== true && instance.isIsolated !== true;
}

function isOutdated({ instance, group }: RolloutWorker): boolean {
  return group.outdated.includes(instance.id);
}

export function hasLasted(since: number | undefined, minutes: number): boolean {
  return since !== undefined && Date.now() - since >= minutes * 60_000;
}

function isInOutage({ notReadySince, recoveredAt = 0 }: RolloutWorker): boolean {
  return notReadySince !== undefined || !hasLasted(recoveredAt, RECOVERY_MINUTES);
}

function isMost(workers: readonly RolloutWorker[], isCounted: (worker: RolloutWorker) => boolean): boolean {
  return 2 * workers.filter(isCounted).length > workers.length;
}

function readLastTransition({ metadata, status }: KubernetesNode): number {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return Date.parse(ready?.lastTransitionTime ?? metadata.creationTimestamp) || 0;
}
