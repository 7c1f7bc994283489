/** What the function `reconcile` reports about the only control plane node. */
import { type Document, parseAllDocuments } from "yaml";
import { z } from "zod";

/** Settings that the node's disk or the objects in etcd depend on, by their keys in the stack file. */
const fixedSettings = z.object({
  "encryption.diskKey": z.string().optional(),
  "network.podCidr": z.string().optional(),
  "network.serviceCidr": z.string().optional(),
});

/** The answer of the function `reconcile` to the request `single-node`. */
export const nodeReportSchema = z.object({
  /** The node's machine configuration, compared with the stored one. `unknown`: the node doesn't answer. */
  configuration: z.enum(["current", "outdated", "unknown"]),
  apiReady: z.boolean(),
  fixed: fixedSettings,
});
export type NodeReport = z.infer<typeof nodeReportSchema>;

export function readFixedSettings(text: string): NodeReport["fixed"] {
  const documents = parseAllDocuments(text) as Document[];
  // Talos 1.14 has a document for what 1.13 keeps in `cluster.network`.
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
