/** Computes digests of machine configurations. Secrets are left out, so that the digests are known at preview. */
import { createHash } from "node:crypto";
import { renderCanonical } from "../user-data";
import { machineDocuments } from "./documents";
import type { ClusterPlan, MachineNodePlan, MachinePlan } from "./plan";
import { NAMED_SECRETS } from "./redaction";

/**
 * Returns the digest of each control plane node's machine configuration, by identity. The addresses of the other nodes
 * are left out, because a node needs them only to join. Growing a cluster therefore replaces no node.
 */
export function configurationDigests({ cluster, controlPlanes }: MachinePlan): Readonly<Record<string, string>> {
  return Object.fromEntries(
    controlPlanes.map((node) => [node.identity, digestNode({ ...cluster, controlPlanes: [] }, node)]),
  );
}

/** Returns the first 16 hex digits of the SHA-256 of a node's machine configuration, with placeholders for secrets. */
export function digestNode(cluster: ClusterPlan, node: MachineNodePlan): string {
  const documents = machineDocuments(cluster, node, NAMED_SECRETS);
  return createHash("sha256").update(renderCanonical(documents)).digest("hex").slice(0, 16);
}
