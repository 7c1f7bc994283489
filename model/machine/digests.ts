/** Digests of machine configurations. Secrets are left out, so that previews know them. */
import { createHash } from "node:crypto";
import { renderCanonical } from "../user-data";
import { machineDocuments } from "./documents";
import type { ClusterPlan, MachineNodePlan, MachinePlan } from "./plan";
import { NAMED_SECRETS } from "./redaction";

/**
 * Of each control plane node, by identity. The addresses of the others are left out, because a node only needs them to
 * join: growing a cluster replaces nobody.
 */
export function configurationDigests({ cluster, controlPlanes }: MachinePlan): Readonly<Record<string, string>> {
  return Object.fromEntries(
    controlPlanes.map((node) => [node.identity, digestNode({ ...cluster, controlPlanes: [] }, node)]),
  );
}

export function digestNode(cluster: ClusterPlan, node: MachineNodePlan): string {
  const documents = machineDocuments(cluster, node, NAMED_SECRETS);
  return createHash("sha256").update(renderCanonical(documents)).digest("hex").slice(0, 16);
}
