/** Cordons a node and evicts its pods, as `kubectl drain` does. */
import {
  deleteKubernetesObject,
  getNodeApiPath,
  type KubernetesApiConnection,
  type KubernetesNode,
  listNodesWithAddress,
  sendKubernetesRequest,
} from "./api";
import { withConnectionPool } from "./connection-pool";
import type { Pod } from "./pods";

const PAUSE_MILLISECONDS = 1_000;
/** Keeps the queue for a pool's connections short, so that the nodes of a batch share them and stop on time. */
const PARALLEL_EVICTIONS_PER_NODE = 4;
/** The status with which the API rejects an eviction that a PodDisruptionBudget doesn't allow at the moment. */
const TOO_MANY_REQUESTS = 429;
/** The statuses of an eviction whose pod is gone, or has been replaced by one with the same name. */
const POD_GONE = [404, 409];
/** Only the message tells this refusal from other errors (Kubernetes' pkg/registry/core/pod/storage/eviction.go). */
const SEVERAL_BUDGETS_MESSAGE = "more than one PodDisruptionBudget";

/** How long a worker must be NotReady to count as dead. By default, Kubernetes evicts its pods after as long. */
export const DEAD_NODE_MINUTES = 5;

/** The annotation that records on a Node when Palisade began to drain it. */
export const DRAINING_SINCE_ANNOTATION = "palisade/draining-since";

/** The annotation that records on a Node when it was first seen in the terminating lifecycle hook. */
export const WAITING_SINCE_ANNOTATION = "palisade/waiting-since";

/** The drain status of a node that is leaving the cluster. Its times are in milliseconds since the epoch. */
export interface NodeDrainStatus {
  readonly name: string;
  /** The pods that still have to be evicted, as "namespace/name". */
  readonly pods: readonly string[];
  readonly waitingSince: number | undefined;
  readonly drainingSince: number | undefined;
}

/** Cordons a terminating worker, given the Nodes at its address, and returns its drain status if it has a Node. */
export async function cordonAndReadDrainStatus(
  api: KubernetesApiConnection,
  nodes: readonly KubernetesNode[],
): Promise<NodeDrainStatus | undefined> {
  const node = selectNewestNode(nodes);
  if (node === undefined) return undefined;
  const waitingSince = readWaitingSince(nodes);
  if (waitingSince === undefined || nodes.some(({ spec }) => spec?.unschedulable !== true))
    await cordon(
      api,
      node.name,
      {},
      { [WAITING_SINCE_ANNOTATION]: new Date(waitingSince ?? Date.now()).toISOString() },
    );
  return {
    ...node,
    waitingSince,
    pods: (await listPodsToEvict(api, node.name, node.drainingSince)).map(({ metadata }) => formatPodName(metadata)),
  };
}

/** Returns when a worker was first seen in the terminating lifecycle hook, given the Nodes at its address. */
export function readWaitingSince(nodes: readonly KubernetesNode[]): number | undefined {
  return parseOptionalTime(findNewestNode(nodes)?.metadata.annotations?.[WAITING_SINCE_ANNOTATION]);
}

/** Cordons a node, and records the start of its drain in an annotation. It evicts no pods. */
export async function beginDrain(api: KubernetesApiConnection, name: string): Promise<void> {
  await cordon(api, name, {}, { [DRAINING_SINCE_ANNOTATION]: new Date().toISOString() });
}

/**
 * Cordons the Nodes that have this IP address, and annotates them so that `cancelDrain` can uncordon them later. Nodes
 * that are already cordoned are left as they are. Returns whether any Node has the address.
 */
export async function beginCancelableDrain(api: KubernetesApiConnection, address: string): Promise<boolean> {
  const nodes = await listNodesWithAddress(api, address);
  for (const { metadata, spec } of nodes) if (spec?.unschedulable !== true) await beginDrain(api, metadata.name);
  return nodes.length > 0;
}

/**
 * Uncordons the Nodes with this IP address that have Palisade's drain annotation, even if an earlier, interrupted run
 * set it. A Node that only the user has cordoned stays cordoned.
 */
export async function cancelDrain(api: KubernetesApiConnection, address: string): Promise<void> {
  for (const { metadata } of await listNodesWithAddress(api, address)) {
    if (metadata.annotations?.[DRAINING_SINCE_ANNOTATION] !== undefined)
      await cordon(api, metadata.name, { unschedulable: false }, { [DRAINING_SINCE_ANNOTATION]: null });
  }
}

/** Finds the newest of the Nodes at one address, because the Node of a former instance can have the same address. */
function findNewestNode(nodes: readonly KubernetesNode[]): KubernetesNode | undefined {
  return nodes.toSorted((a, b) => b.metadata.creationTimestamp.localeCompare(a.metadata.creationTimestamp))[0];
}

function selectNewestNode(
  nodes: readonly KubernetesNode[],
): Pick<NodeDrainStatus, "name" | "drainingSince"> | undefined {
  const node = findNewestNode(nodes);
  if (node === undefined) return undefined;
  return {
    name: node.metadata.name,
    drainingSince: parseOptionalTime(node.metadata.annotations?.[DRAINING_SINCE_ANNOTATION]),
  };
}

/** Converts a timestamp to milliseconds since the epoch. Returns undefined if it is missing or invalid. */
function parseOptionalTime(timestamp: string | undefined): number | undefined {
  return Date.parse(timestamp ?? "") || undefined;
}

/**
 * Cordons the node at an address, and evicts the pods that `isSelected` accepts until none is left or the time `end` is
 * reached. Returns the names of the remaining pods, or an empty list if Kubernetes has no such node. Rejects if the API
 * returns an error.
 */
export async function drainNodeAtAddress(
  api: KubernetesApiConnection,
  address: string,
  end: number,
  isSelected?: (pod: Pod) => boolean,
): Promise<readonly string[]> {
  const node = selectNewestNode(await listNodesWithAddress(api, address));
  if (node === undefined) return [];
  await cordon(api, node.name);
  return await withConnectionPool((pool) => evictPods({ ...api, pool }, node, end, isSelected));
}

/** Evicts the pods of a cordoned node in the same way. */
export async function evictPods(
  api: KubernetesApiConnection,
  node: Pick<NodeDrainStatus, "name" | "drainingSince">,
  end: number,
  isSelected: (pod: Pod) => boolean = () => true,
): Promise<readonly string[]> {
  for (;;) {
    const pods = (await listPodsToEvict(api, node.name, node.drainingSince)).filter(isSelected);
    if (pods.length === 0 || Date.now() >= end) return pods.map(({ metadata }) => formatPodName(metadata));
    const waiting = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined).values();
    const errors: unknown[] = [];
    const evictWaitingPods = async (): Promise<void> => {
      for (const pod of waiting) if (Date.now() < end) await evict(api, pod).catch((error) => errors.push(error));
    };
    await Promise.all(Array.from({ length: PARALLEL_EVICTIONS_PER_NODE }, evictWaitingPods));
    if (errors.length > 0) throw errors[0];
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLISECONDS));
  }
}

/** The taint that makes Kubernetes detach a node's volumes without waiting for its kubelet. */
export const OUT_OF_SERVICE_TAINT = {
  key: "node.kubernetes.io/out-of-service",
  value: "isolated",
  effect: "NoExecute",
};

/**
 * Marks an isolated node as out of service, deletes its CiliumNode, and force-deletes its pods regardless of their
 * disruption budgets. Evictions would not work, because the kubelet of an isolated node never confirms them.
 */
export async function forceDrainIsolatedNode(api: KubernetesApiConnection, address: string): Promise<void> {
  for (const node of await listNodesWithAddress(api, address)) {
    const { name } = node.metadata;
    const others = (node.spec?.taints ?? []).filter(({ key }) => key !== OUT_OF_SERVICE_TAINT.key);
    await cordon(api, name, { taints: [...others, OUT_OF_SERVICE_TAINT] });
    // A WireGuard tunnel is one long UDP flow, which security groups keep tracking. Without the CiliumNode, the other
    // nodes drop the node's key.
    await deleteKubernetesObject(api, `/apis/cilium.io/v2/ciliumnodes/${name}`);
    for (const { metadata } of await listPodsToEvict(api, name)) {
      await deleteKubernetesObject(
        api,
        `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}?gracePeriodSeconds=0`,
      );
    }
  }
}

/**
 * Patches a Node to be unschedulable. `specOverrides` is merged into its spec and can also uncordon it, and
 * `annotations` is merged into its annotations.
 */
async function cordon(
  api: KubernetesApiConnection,
  name: string,
  specOverrides: object = {},
  annotations: object = {},
): Promise<void> {
  const { status } = await sendKubernetesRequest(api, "PATCH", getNodeApiPath(name), {
    type: "application/merge-patch+json",
    content: { metadata: { annotations }, spec: { unschedulable: true, ...specOverrides } },
  });
  if (status !== 200) throw new Error(`cordoning ${name} failed with status ${status}`);
}

/**
 * Returns the pods that a drain must remove from a node. It omits finished pods, the pods of DaemonSets, static pods,
 * and pods that tolerate the cordon and were created after the drain began.
 */
async function listPodsToEvict(
  api: KubernetesApiConnection,
  node: string,
  drainingSince = Number.POSITIVE_INFINITY,
): Promise<readonly Pod[]> {
  const { status, text } = await sendKubernetesRequest(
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

async function evict(api: KubernetesApiConnection, { metadata }: Pod): Promise<void> {
  const { name, namespace, uid } = metadata;
  // Without the UID, a late request could evict the successor of a StatefulSet's pod from another node.
  const deleteOptions = { preconditions: { uid } };
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/eviction`;
  const { status, text } = await sendKubernetesRequest(api, "POST", path, {
    type: "application/json",
    content: { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace }, deleteOptions },
  });
  if (status === 500 && text.includes(SEVERAL_BUDGETS_MESSAGE)) {
    throw new Error(
      `cannot evict ${formatPodName(metadata)}, because more than one PodDisruptionBudget selects it; delete all but one, or change their selectors`,
    );
  }
  if (status >= 400 && !POD_GONE.includes(status) && status !== TOO_MANY_REQUESTS) {
    throw new Error(`evicting ${formatPodName(metadata)} failed with status ${status}`);
  }
}

function formatPodName({ name, namespace }: Pod["metadata"]): string {
  return `${namespace}/${name}`;
}
