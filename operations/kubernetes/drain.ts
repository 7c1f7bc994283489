/** Cordons a node and evicts its pods, as `kubectl drain` does. */
import { ask, type KubernetesApi, nodePath, nodesAt, remove } from "./api";
import type { Pod } from "./pods";

const PAUSE_MILLISECONDS = 1_000;
/** The status with which the API rejects an eviction that a PodDisruptionBudget doesn't allow at the moment. */
const TOO_MANY_REQUESTS = 429;

/** The annotation that records on a Node when Palisade began to drain it. */
export const DRAINING_SINCE = "palisade/draining-since";

/** The drain status of a node that is leaving the cluster. Its times are in milliseconds since the epoch. */
export interface LeavingNode {
  readonly name: string;
  /** The pods that still have to be evicted, as "namespace/name". */
  readonly pods: readonly string[];
  readonly drainingSince: number | undefined;
  readonly notReadySince: number | undefined;
}

/** Cordons the node at an address and returns its drain status, or undefined if Kubernetes has no such node. */
export async function cordonAndInspect(api: KubernetesApi, address: string): Promise<LeavingNode | undefined> {
  const node = await findNode(api, address);
  if (node === undefined) return undefined;
  await cordon(api, node.name);
  return {
    ...node,
    pods: (await podsOf(api, node.name, node.drainingSince)).map(({ metadata }) => fullName(metadata)),
  };
}

/** Cordons a node, and records the start of its drain in an annotation. It evicts no pods. */
export async function beginDrain(api: KubernetesApi, name: string): Promise<void> {
  await cordon(api, name, {}, { [DRAINING_SINCE]: new Date().toISOString() });
}

/**
 * Begins to drain the nodes at an address in such a way that `cancelDrain` can uncordon them, and skips nodes that are
 * already cordoned. Returns whether the address has a Node.
 */
export async function beginCancelableDrain(api: KubernetesApi, address: string): Promise<boolean> {
  const nodes = await nodesAt(api, address);
  for (const { metadata, spec } of nodes) if (spec?.unschedulable !== true) await beginDrain(api, metadata.name);
  return nodes.length > 0;
}

/**
 * Uncordons the nodes at an address that Palisade began to drain, even in an earlier, interrupted run. A node that the
 * user cordoned stays cordoned.
 */
export async function cancelDrain(api: KubernetesApi, address: string): Promise<void> {
  for (const { metadata } of await nodesAt(api, address)) {
    if (metadata.annotations?.[DRAINING_SINCE] !== undefined)
      await cordon(api, metadata.name, { unschedulable: false }, { [DRAINING_SINCE]: null });
  }
}

async function findNode(api: KubernetesApi, address: string): Promise<Omit<LeavingNode, "pods"> | undefined> {
  // The newest Node is used, because the Node of a former instance can have the same address.
  const nodes = await nodesAt(api, address);
  const [node] = nodes.toSorted((one, other) =>
    other.metadata.creationTimestamp.localeCompare(one.metadata.creationTimestamp),
  );
  if (node === undefined) return undefined;
  const unready = node.status?.conditions?.find(({ type, status }) => type === "Ready" && status !== "True");
  return {
    name: node.metadata.name,
    drainingSince: parseOptionalTime(node.metadata.annotations?.[DRAINING_SINCE]),
    notReadySince: parseOptionalTime(unready?.lastTransitionTime),
  };
}

/** Converts a timestamp to milliseconds since the epoch. Returns undefined if it is missing or invalid. */
function parseOptionalTime(timestamp: string | undefined): number | undefined {
  return Date.parse(timestamp ?? "") || undefined;
}

/**
 * Cordons the node at an address, and evicts its selected pods until none is left or the time `end` is reached. Returns
 * the names of the remaining pods, or an empty list if Kubernetes has no such node. Rejects if the API returns an
 * error.
 */
export async function drain(
  api: KubernetesApi,
  address: string,
  end: number,
  isSelected: (pod: Pod) => boolean = () => true,
): Promise<readonly string[]> {
  const node = await findNode(api, address);
  if (node === undefined) return [];
  await cordon(api, node.name);
  for (;;) {
    const pods = (await podsOf(api, node.name, node.drainingSince)).filter(isSelected);
    if (pods.length === 0 || Date.now() >= end) return pods.map(({ metadata }) => fullName(metadata));
    await Promise.all(
      pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined).map((pod) => evict(api, pod)),
    );
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLISECONDS));
  }
}

/** The taint that makes Kubernetes detach a node's volumes without waiting for its kubelet. */
const OUT_OF_SERVICE = { key: "node.kubernetes.io/out-of-service", value: "isolated", effect: "NoExecute" };

/**
 * Marks an isolated node as out of service, and force-deletes its pods regardless of their disruption budgets.
 * Evictions would not work, because the kubelet of an isolated node never confirms them.
 */
export async function abandon(api: KubernetesApi, address: string): Promise<void> {
  for (const node of await nodesAt(api, address)) {
    const { name } = node.metadata;
    const others = (node.spec?.taints ?? []).filter(({ key }) => key !== OUT_OF_SERVICE.key);
    await cordon(api, name, { taints: [...others, OUT_OF_SERVICE] });
    for (const { metadata } of await podsOf(api, name)) {
      await remove(api, `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}?gracePeriodSeconds=0`);
    }
  }
}

/**
 * Marks a node as unschedulable. Further fields for the Node's spec can override that, and `annotations` are merged
 * into the Node's.
 */
async function cordon(api: KubernetesApi, name: string, more: object = {}, annotations: object = {}): Promise<void> {
  const { status } = await ask(api, "PATCH", nodePath(name), {
    type: "application/merge-patch+json",
    content: { metadata: { annotations }, spec: { unschedulable: true, ...more } },
  });
  if (status !== 200) throw new Error(`cordoning ${name} failed with status ${status}`);
}

/**
 * Returns the pods that a drain must remove from a node. It omits finished pods, the pods of DaemonSets, which every
 * node has, and static pods, which the node itself defines.
 */
async function podsOf(
  api: KubernetesApi,
  node: string,
  drainingSince = Number.POSITIVE_INFINITY,
): Promise<readonly Pod[]> {
  const { status, text } = await ask(
    api,
    "GET",
    `/api/v1/pods?fieldSelector=${encodeURIComponent(`spec.nodeName=${node}`)}`,
  );
  if (status !== 200) throw new Error(`listing the pods of ${node} failed with status ${status}`);
  const { items } = JSON.parse(text) as { readonly items: readonly Pod[] };
  return items.filter(({ metadata, spec, status: { phase } }) => {
    // A pod that tolerates the cordon and was created after the drain began is skipped, because it would come back
    // after each eviction.
    const wouldComeBack =
      Date.parse(metadata.creationTimestamp) > drainingSince && spec.tolerations?.some(toleratesCordon);
    const hasFinished = ["Succeeded", "Failed"].includes(phase);
    const isStatic = metadata.annotations?.["kubernetes.io/config.mirror"] !== undefined;
    const belongsToDaemonSet = metadata.ownerReferences?.some(({ kind }) => kind === "DaemonSet");
    return !wouldComeBack && !hasFinished && !isStatic && !belongsToDaemonSet;
  });
}

function toleratesCordon({ key }: { readonly key?: string }): boolean {
  return key === undefined || key === "node.kubernetes.io/unschedulable";
}

async function evict(api: KubernetesApi, { metadata }: Pod): Promise<void> {
  const { name, namespace } = metadata;
  const { status } = await ask(api, "POST", `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, {
    type: "application/json",
    content: { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } },
  });
  if (status >= 400 && status !== 404 && status !== TOO_MANY_REQUESTS) {
    throw new Error(`evicting ${fullName(metadata)} failed with status ${status}`);
  }
}

function fullName({ name, namespace }: Pod["metadata"]): string {
  return `${namespace}/${name}`;
}
