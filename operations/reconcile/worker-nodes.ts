/** Pairs the workers' instances with their Auto Scaling groups and their Nodes, for healing and for rollouts. */
import { groupByKey } from "../../model/grouping";
import { getNodeInternalIp, hasReadyCondition, type KubernetesNode } from "../kubernetes/api";
import type { WorkerInstance } from "./cloud";
import type { WorkerGroup } from "./worker-groups";

export interface PairedWorker<Group extends WorkerGroup = WorkerGroup> {
  readonly instance: WorkerInstance;
  readonly group: Group;
  /** The Nodes that have the instance's address. There can be none, or several, for example after a restore. */
  readonly nodes: readonly KubernetesNode[];
}

export function pairWorkers<Group extends WorkerGroup>(
  groups: readonly Group[],
  instances: readonly WorkerInstance[],
  nodes: readonly KubernetesNode[],
): readonly PairedWorker<Group>[] {
  const byAddress = groupByKey(nodes, getNodeInternalIp);
  return instances.flatMap((instance) => {
    const group = groups.find(({ name }) => name === instance.group);
    return group === undefined ? [] : { instance, group, nodes: byAddress.get(instance.address) ?? [] };
  });
}

export function isInService({ instance, group }: PairedWorker): boolean {
  return group.inService.includes(instance.id);
}

export function isCordoned({ nodes }: PairedWorker): boolean {
  return nodes.some(({ spec }) => spec?.unschedulable === true);
}

/**
 * Returns when a worker was last Ready, or else when it was launched, in milliseconds since the epoch. Returns undefined
 * if it is Ready. One Ready Node is enough, because a kubelet can claim the address of another worker, and must not get
 * that worker replaced.
 */
export function readNotReadySince({ instance, nodes }: PairedWorker): number | undefined {
  if (nodes.some(hasReadyCondition)) return undefined;
  return Math.max(instance.launched.getTime(), ...nodes.map(readLastTransition));
}

/** Returns when a Node's condition Ready last changed, in milliseconds since the epoch. */
export function readLastTransition({ metadata, status }: KubernetesNode): number {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return Date.parse(ready?.lastTransitionTime ?? metadata.creationTimestamp) || 0;
}
