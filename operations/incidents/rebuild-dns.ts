/**
 * Keeps cluster DNS available while a running control plane is rebuilt. While the Kubernetes API is down, nothing
 * removes a dead CoreDNS pod from its Service, and in a new cluster both CoreDNS pods can be on control plane nodes.
 */
import { addressOfNode, allNodes, type KubernetesApi } from "../kubernetes/api";
import { beginCancelableDrain, cancelDrain, drain } from "../kubernetes/drain";
import type { Pod } from "../kubernetes/pods";

/** The time limit for moving all CoreDNS pods. Their disruption budget lets only one pod move at a time. */
const MOVE_SECONDS = 60;

/**
 * Evicts CoreDNS from the nodes at these addresses, unless the cluster has no other nodes, and rejects if a pod stays
 * there. It uncordons the nodes afterwards, because the rebuild may still stop.
 */
export async function moveDnsToWorkers(api: KubernetesApi, addresses: readonly string[]): Promise<void> {
  if ((await allNodes(api)).every((node) => addresses.includes(addressOfNode(node) ?? ""))) return;
  const end = Date.now() + MOVE_SECONDS * 1000;
  const left: string[] = [];
  try {
    for (const address of addresses) await beginCancelableDrain(api, address);
    for (const address of addresses) left.push(...(await drain(api, address, end, isDns)));
  } finally {
    await Promise.all(addresses.map((address) => cancelDrain(api, address)));
  }
  if (left.length > 0) throw new Error(`${left.join(", ")} could not be evicted`);
}

function isDns({ metadata: { namespace, labels } }: Pod): boolean {
  return namespace === "kube-system" && labels?.["k8s-app"] === "kube-dns";
}
