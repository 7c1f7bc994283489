/**
 * Keeps DNS up while a running control plane is rebuilt. Without the API, nothing takes a dead CoreDNS pod out of its
 * Service, and in a new cluster both pods can be on control plane nodes.
 */
import { type KubernetesApi, nodesAt } from "../kubernetes/api";
import { cordon, drain, uncordon } from "../kubernetes/drain";
import type { Pod } from "../kubernetes/pods";

/** The disruption budget lets one pod move at a time. */
const MOVE_SECONDS = 60;

/** Evicts CoreDNS from the nodes at these addresses. It uncordons them again, because the rebuild may still stop. */
export async function moveDnsToWorkers(api: KubernetesApi, addresses: readonly string[]): Promise<void> {
  const nodes = (await Promise.all(addresses.map((address) => nodesAt(api, address)))).flat();
  const names = nodes.filter(({ spec }) => spec?.unschedulable !== true).map(({ metadata }) => metadata.name);
  const end = Date.now() + MOVE_SECONDS * 1000;
  try {
    for (const name of names) await cordon(api, name);
    for (const address of addresses) await drain(api, address, end, isDns);
  } finally {
    for (const name of names) await uncordon(api, name);
  }
}

function isDns({ metadata: { namespace, labels } }: Pod): boolean {
  return namespace === "kube-system" && labels?.["k8s-app"] === "kube-dns";
}
