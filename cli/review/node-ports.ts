/** Finds the node ports of `network.loadBalancers` that a change gives to another namespace. */
import { splitTargets } from "../../config/schema/load-balancer-schema";
import type { ConfigSnapshot } from "../../model/change/config-snapshot";
import type { ChangeEffect } from "../../model/change/effect";

/**
 * Rejects each port that moves to another namespace, in the same entry or another. Admission doesn't check existing
 * Services, so the old one keeps the port.
 */
export function rejectMovedNodePorts(before: ConfigSnapshot, after: ConfigSnapshot): readonly ChangeEffect[] {
  const owners = new Map(listTargets(before).map(({ port, namespace }) => [port, namespace]));
  return listTargets(after).flatMap(({ key, port, namespace }): readonly ChangeEffect[] => {
    const old = owners.get(port) ?? namespace;
    if (old === namespace) return [];
    const causes = [{ key, before: `${old}:${port}`, after: `${namespace}:${port}` }];
    const text = `leaves the requests to port ${port} with ${old} until its Service is deleted`;
    return [{ kind: "rejected", key, causes, text, fix: `give ${namespace} a new port` }];
  });
}

function listTargets({ settings }: ConfigSnapshot): readonly Readonly<Record<"key" | "namespace" | "port", string>>[] {
  return Object.entries(settings)
    .filter(([key]) => /^network\.loadBalancers\[.+\]\.targets$/.test(key))
    .flatMap(([key, targets]) =>
      splitTargets(targets).map(([namespace = "", port = ""]) => ({ key, namespace, port })),
    );
}
