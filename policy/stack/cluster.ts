/** Determines whether a stack has a Talos cluster, and which of its resources are nodes. */
import { carriersOf } from "../machine-config/machine-config-judgement";
import { environmentOf } from "./environment";
import { oncePerStack, type ResourceView } from "./stack";

export type NodeRole = "control-plane" | "worker";

/**
 * Returns the node role of each resource that carries a machine configuration, by URN. The configuration that a node
 * boots with is more reliable than its tags.
 */
export const rolesByConfig = oncePerStack(
  (stack): ReadonlyMap<string, NodeRole> =>
    new Map(
      carriersOf(stack).flatMap(({ urn, configs }) => {
        const [role] = configs.flatMap((one) => ("config" in one ? (one.config.role ?? []) : []));
        return role === undefined ? [] : [[urn, role] as const];
      }),
    ),
);

/**
 * Returns the resource that represents the cluster, on which policies report that something is missing. This is
 * Palisade's Environment component, or else the first resource with a control plane node's machine configuration.
 * Returns undefined for a stack without a cluster, for which nothing is reported as missing.
 */
export const clusterOf = oncePerStack((stack): ResourceView | undefined => {
  const roles = rolesByConfig(stack);
  return environmentOf(stack) ?? stack.resources.find(({ urn }) => roles.get(urn) === "control-plane");
});
