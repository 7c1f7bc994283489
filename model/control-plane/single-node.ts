/** Defines what the `reconcile` Lambda function reports about a cluster's only control plane node. */
import { type Document, parseAllDocuments } from "yaml";
import { z } from "zod";

/**
 * The settings that can't change on a single control plane node, because its disk or the objects in etcd depend on
 * them. They are named by their stack file keys.
 */
const immutableSettingsSchema = z.object({
  "encryption.diskKey": z.string().optional(),
  "network.podCidr": z.string().optional(),
  "network.serviceCidr": z.string().optional(),
});

/** The schema of the `reconcile` Lambda function's response to a `single-node` request. */
export const soleControlPlaneNodeStatusSchema = z.object({
  /**
   * Whether the node's machine configuration equals the stored one. The value is `unknown` if the node doesn't respond.
   */
  configuration: z.enum(["current", "outdated", "unknown"]),
  apiReady: z.boolean(),
  fixed: immutableSettingsSchema,
});
export type SoleControlPlaneNodeStatus = z.infer<typeof soleControlPlaneNodeStatusSchema>;

/**
 * Reads the settings that can't change in place (the disk key, and the pod and service CIDRs) from the YAML text of a
 * machine configuration.
 */
export function readImmutableNodeSettings(text: string): SoleControlPlaneNodeStatus["fixed"] {
  const documents = parseAllDocuments(text) as Document[];
  // Talos 1.14 keeps the subnets in a separate document, and Talos 1.13 keeps them in `cluster.network`.
  const readSubnet = (name: string): string | undefined =>
    documents
      .map((document) => document.getIn([name, 0]) ?? document.getIn(["cluster", "network", name, 0]))
      .find((value) => typeof value === "string");
  const volume = documents.find((document) => document.get("kind") === "VolumeConfig");
  return {
    "encryption.diskKey": volume && (volume.hasIn(["encryption", "keys", 0, "tpm"]) ? "tpm" : "node-id"),
    "network.podCidr": readSubnet("podSubnets"),
    "network.serviceCidr": readSubnet("serviceSubnets"),
  };
}
