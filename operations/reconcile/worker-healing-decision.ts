/**
 * Decides whether a worker that stays NotReady is replaced (docs/guides/monitoring.md#unhealthy-workers). The functions
 * are pure.
 */
import { NEVER_ROTATED_KEYS_STAGE, ROTATION_STAGE_ANNOTATION } from "../../model/control-plane/key-rotation";
import { getNodeInternalIp, hasReadyCondition, type KubernetesNode } from "../kubernetes/api";
import type { WorkerInstance } from "./cloud";
import { findHealingObstacle, isEtcdMemberHealthy } from "./healing-decision";
import type { HealingRecord } from "./healing-record";
import type { ControlPlaneObservation } from "./observation";
import type { WorkerGroup } from "./worker-groups";
import { isCordoned, isInService, type PairedWorker, pairWorkers, readNotReadySince } from "./worker-nodes";

/** How long a worker must be NotReady before it is replaced. EKS' automatic node repair waits as long. */
export const NOT_READY_MINUTES = 30;
/**
 * How long before a replacement the function records its intention in the healing journal. A Node's own timestamp is
 * not enough, because it keeps counting during an outage of the control plane, and a backup restores an old one.
 */
export const NOTICE_MINUTES = 5;
/** The age at which a notice expires, because something has withheld the replacement since. */
const NOTICE_EXPIRY_MINUTES = 10;
/** How long a replacement blocks the next one in any case, because Auto Scaling's answers may not show it at once. */
const REPLACEMENT_MINUTES = 10;
/**
 * The share of unhealthy workers above which none is replaced, as in EKS. One unhealthy worker never exceeds it, so
 * that small pools are healed too.
 */
const MAX_UNHEALTHY_PERCENT = 20;
/** The most replacements in 24 hours. The limit ends a loop in which each new worker becomes Ready and then fails. */
const DAILY_REPLACEMENTS = 3;
/** How long a failed attempt blocks the next one. Each attempt adds records, all of which every run has to read. */
const RETRY_MINUTES = 60;

/** The kinds of record that the healing of workers adds to the journal. */
export type WorkerHealingRecordKind = "worker-notice" | "worker-replace" | "worker-replace-failed";

/** The observed state of the workers in Auto Scaling, EC2 and Kubernetes. */
export interface WorkerObservation {
  readonly groups: readonly WorkerGroup[];
  readonly instances: readonly WorkerInstance[];
  /** All Nodes of the cluster, including those of the control plane. */
  readonly nodes: readonly KubernetesNode[];
}

/** Everything on which the replacement of a worker depends. */
export interface WorkerHealingSituation extends WorkerObservation {
  /** The names of the pools whose workers may be replaced. */
  readonly pools: readonly string[];
  readonly controlPlane: ControlPlaneObservation;
  /** The names of the Auto Scaling groups that have an unfinished instance refresh. */
  readonly refreshing: readonly string[];
  /** The key rotation stage of the stored machine configurations, or undefined if the keys were never rotated. */
  readonly rotation: string | undefined;
  /** The healing records of yesterday and today, oldest first. */
  readonly history: readonly HealingRecord[];
}

/** What happens to an unhealthy worker now, and why. */
export interface WorkerHealingDecision {
  readonly do: "worker-notice" | "worker-replace" | "wait";
  readonly worker: PairedWorker;
  readonly reason: string;
}

/** Returns the workers that are in service but have no Ready Node, those that have been NotReady the longest first. */
export function listUnhealthyWorkers(observation: WorkerObservation): readonly PairedWorker[] {
  const readSince = (worker: PairedWorker): number => readNotReadySince(worker) ?? 0;
  return listServingWorkers(observation)
    .filter(isUnhealthy)
    .toSorted((a, b) => readSince(a) - readSince(b) || a.instance.id.localeCompare(b.instance.id));
}

/** Returns a decision for each unhealthy worker. At most one of them is not "wait". */
export function decideWorkerHealing(situation: WorkerHealingSituation): readonly WorkerHealingDecision[] {
  const { controlPlane, history } = situation;
  const serving = listServingWorkers(situation);
  const obstacle = findControlPlaneObstacle(situation) ?? findReplacementObstacle(situation);
  let hasChosen = false;
  return listUnhealthyWorkers(situation).map((worker): WorkerHealingDecision => {
    const reason = findExemption(worker, situation.pools) ?? obstacle ?? findWideFailure(worker, serving);
    if (reason !== undefined) return { do: "wait", worker, reason };
    if (hasChosen) return { do: "wait", worker, reason: "another worker is replaced first" };
    hasChosen = true;
    return decideByTime(worker, history, controlPlane.now);
  });
}

/** Returns the replacements of the last 24 hours, oldest first, without the attempts that failed. */
export function listRecentReplacements(history: readonly HealingRecord[], now: Date): readonly HealingRecord[] {
  return history.filter((record, index) => {
    if (record.do !== "worker-replace" || countMinutes(record.at, now) >= 24 * 60) return false;
    return (
      history.slice(index + 1).find(({ instance }) => instance === record.instance)?.do !== "worker-replace-failed"
    );
  });
}

function listServingWorkers({ groups, instances, nodes }: WorkerObservation): readonly PairedWorker[] {
  return pairWorkers(groups, instances, nodes).filter(isInService);
}

function listNodesAt(address: string, nodes: readonly KubernetesNode[]): readonly KubernetesNode[] {
  return nodes.filter((node) => getNodeInternalIp(node) === address);
}

function isUnhealthy(worker: PairedWorker): boolean {
  return readNotReadySince(worker) !== undefined;
}

/** Returns why this worker is left alone whatever the state of the cluster is. */
function findExemption(worker: PairedWorker, pools: readonly string[]): string | undefined {
  const { instance, group, nodes } = worker;
  if (instance.isIsolated === true) return "it is isolated";
  if (!pools.includes(group.pool)) return `autoHeal is off for the pool ${group.pool}`;
  if (group.isRemoved) return `${group.name} is being emptied`;
  if (group.isSuspended) return `processes of ${group.name} are suspended`;
  // Such a worker has no pods to rescue, and what kept it from joining would probably stop its successor too.
  if (nodes.length === 0) return "it has no Node";
  return isCordoned(worker) ? "it is cordoned" : undefined;
}

/** Returns the pause, fault or change of the control plane that withholds every replacement. */
function findControlPlaneObstacle(situation: WorkerHealingSituation): string | undefined {
  const { controlPlane, history, nodes, rotation = NEVER_ROTATED_KEYS_STAGE } = situation;
  const obstacle = findHealingObstacle(controlPlane, history);
  if (obstacle !== undefined) return obstacle;
  const unhealthy = controlPlane.nodes.find(
    (node) =>
      !isEtcdMemberHealthy(node, controlPlane) ||
      node.etcd?.errors.length !== 0 ||
      node.apiRelease === undefined ||
      node.unready !== undefined ||
      // `unready` omits the Node if no control plane Node is Ready, as in a cluster without a CNI.
      !listNodesAt(node.target.address, nodes).some(hasReadyCondition),
  );
  if (unhealthy !== undefined) return `control plane node ${unhealthy.target.identity} is not healthy`;
  const releases = new Set(controlPlane.nodes.map(({ apiRelease, talosRelease }) => `${apiRelease} ${talosRelease}`));
  if (releases.size > 1) return "an upgrade of the control plane is not finished";
  const rotatedFirst = isDrainingReadyWorker(situation)
    ? controlPlane.nodes.flatMap(({ target }) => listNodesAt(target.address, nodes))
    : nodes;
  const isRotating = rotatedFirst
    .filter(hasReadyCondition)
    .some(
      ({ metadata }) => (metadata.annotations?.[ROTATION_STAGE_ANNOTATION] ?? NEVER_ROTATED_KEYS_STAGE) !== rotation,
    );
  return isRotating ? `the key rotation to ${rotation} has not reached every node` : undefined;
}

/**
 * Returns whether a Ready worker waits for its drain. A PodDisruptionBudget can block that drain until a dead worker's
 * pods run elsewhere, so healing must wait neither for it nor for the replacement of workers to which it belongs.
 */
function isDrainingReadyWorker(observation: WorkerObservation): boolean {
  return observation.groups.flatMap(({ leaving }) => leaving).some((id) => hasReadyNode(id, observation));
}

function hasReadyNode(instance: string, { instances, nodes }: WorkerObservation): boolean {
  return instances.some(({ id, address }) => id === instance && listNodesAt(address, nodes).some(hasReadyCondition));
}

/** Returns the current or earlier replacement of workers that withholds the next one. */
function findReplacementObstacle(situation: WorkerHealingSituation): string | undefined {
  const { groups, instances, refreshing, history, controlPlane } = situation;
  if (refreshing.length > 0 && !isDrainingReadyWorker(situation))
    return `an instance refresh of ${refreshing[0]} is running`;
  // An isolated worker stays in the terminating lifecycle hook for up to two days.
  const isolated = instances.filter(({ isIsolated }) => isIsolated === true).map(({ id }) => id);
  const departing = groups
    .flatMap((group) => group.departing)
    .find((id) => !isolated.includes(id) && !hasReadyNode(id, situation));
  if (departing !== undefined) return `${departing} is being terminated`;
  const failure = history.findLast((record) => record.do === "worker-replace-failed");
  if (failure !== undefined && countMinutes(failure.at, controlPlane.now) < RETRY_MINUTES)
    return `an attempt to replace ${failure.instance} failed in the last ${RETRY_MINUTES} minutes: ${failure.reason}`;
  const replacements = listRecentReplacements(history, controlPlane.now);
  const recent = replacements.find(({ at }) => countMinutes(at, controlPlane.now) < REPLACEMENT_MINUTES);
  if (recent !== undefined) return `the replacement of ${recent.instance} has just begun`;
  // The launch lifecycle hook keeps a new worker out of service until it is Ready.
  const incomplete = groups.find(
    ({ name, inService, desiredCapacity }) =>
      inService.length < desiredCapacity && replacements.some(({ group }) => group === name),
  );
  if (incomplete !== undefined) return `${incomplete.name} still lacks a Ready worker after a replacement`;
  return replacements.length < DAILY_REPLACEMENTS
    ? undefined
    : `replacements are limited to ${DAILY_REPLACEMENTS} in 24 hours`;
}

/**
 * Describes the failure of many workers in the cluster, or in this worker's zone or pool. They probably share a cause,
 * such as a network partition, that new instances would have too.
 */
function findWideFailure({ group }: PairedWorker, serving: readonly PairedWorker[]): string | undefined {
  const scopes: readonly (readonly [name: string, workers: readonly PairedWorker[]])[] = [
    ["the cluster", serving],
    [group.zone, serving.filter((other) => other.group.zone === group.zone)],
    [`the pool ${group.pool}`, serving.filter((other) => other.group.pool === group.pool)],
  ];
  for (const [name, workers] of scopes) {
    const { length: count } = workers.filter(isUnhealthy);
    if (isWideFailure(count, workers.length)) return `${count} of ${workers.length} workers in ${name} are not Ready`;
  }
  return undefined;
}

/** Returns whether so many of some workers are unhealthy that they probably share a cause. */
export function isWideFailure(unhealthy: number, total: number): boolean {
  return unhealthy > 1 && 100 * unhealthy > MAX_UNHEALTHY_PERCENT * total;
}

/** Decides for a worker whose replacement nothing withholds: it gets time to recover, and then a notice. */
function decideByTime(worker: PairedWorker, history: readonly HealingRecord[], now: Date): WorkerHealingDecision {
  const since = new Date(readNotReadySince(worker) ?? now);
  const reason = `it has not been Ready since ${since.toISOString()}`;
  if (countMinutes(since, now) < NOT_READY_MINUTES - NOTICE_MINUTES)
    return { do: "wait", worker, reason: `${reason}, and gets ${NOT_READY_MINUTES} minutes to recover` };
  const notice = history.findLast((record) => record.do === "worker-notice" && record.instance === worker.instance.id);
  if (notice === undefined || countMinutes(notice.at, now) >= NOTICE_EXPIRY_MINUTES)
    return { do: "worker-notice", worker, reason };
  if (countMinutes(notice.at, now) >= NOTICE_MINUTES) return { do: "worker-replace", worker, reason };
  return { do: "wait", worker, reason: `${reason}, and is replaced within ${NOTICE_MINUTES} minutes` };
}

function countMinutes(from: Date, to: Date): number {
  return (to.getTime() - from.getTime()) / 60_000;
}
