/**
 * Keeps DNS up while a running control plane is rebuilt. Without the API, nothing takes a dead CoreDNS pod out of its
 * Service, and in a new cluster both pods can be on control plane nodes.
 */
import { addressOfNode, allNodes, type KubernetesApi } from "../kubernetes/api";
import { beginDrain, DRAINING_SINCE, drain, uncordon } from "../kubernetes/drain";
import type { Pod } from "../kubernetes/pods";

/** The disruption budget lets one pod move at a time. */
const MOVE_SECONDS = 60;

/**
 * Evicts CoreDNS from the nodes at these addresses, and rejects if a pod stays there. It uncordons them again, because
 * the rebuild may still stop. That includes the nodes of an interrupted run, but none that the user has cordoned.
 */
export async function moveDnsToWorkers(api: KubernetesApi, addresses: readonly string[]): Promise<void> {
  const nodes = await allNodes(api);
  const controlPlanes = nodes.filter((node) => addresses.includes(addressOfNode(node) ?? ""));
  if (controlPlanes.length === nodes.length) return;
  const names = controlPlanes
    .filter(
      ({ spec, metadata }) => spec?.unschedulable !== true || metadata.annotations?.[DRAINING_SINCE] !== undefined,
    )
    .map(({ metadata }) => metadata.name);
  const end = Date.now() + MOVE_SECONDS * 1000;
  const left: string[] = [];
  try {
    for (const name of names) await beginDrain(api, name);
    for (const address of addresses) left.push(...(await drain(api, address, end, isDns)));
  } finally {
    await Promise.all(names.map((name) => uncordon(api, name)));
  }
  if (left.length > 0) throw new Error(`${left.join(", ")} could not be evicted`);
}

function isDns({ metadata: { namespace, labels } }: Pod): boolean {
  return namespace === "kube-system" && labels?.["k8s-app"] === "kube-dns";
}
