/** A node with the result of its patches, for the checks that compare it with the rest of the environment. */
import type { Problem } from "../../config/error";
import { readValue } from "../../config/read/schema-walk";
import type { PatchStep } from "../../config/talos/patch-reader";
import type { ClusterPlan, MachineNodePlan } from "./plan";
import { identifyDocument } from "./strategic-merge";

export interface PatchedNode {
  readonly cluster: ClusterPlan;
  readonly node: MachineNodePlan;
  readonly steps: readonly PatchStep[];
  readonly documents: readonly object[];
  /** Every type that the node may have. The first has the size of all. */
  readonly instanceTypes: readonly string[];
}

export interface PatchFindings {
  /** The node can't start. */
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
}

/** The value at a path such as "machine.env" in the document of this kind and name. */
export function readField({ documents }: PatchedNode, target: Pick<PatchStep, "kind" | "name">, path: string): unknown {
  const id = identifyDocument(target);
  const found = documents.find((document) => identifyDocument(document) === id);
  return readValue(found, path.split("."));
}
