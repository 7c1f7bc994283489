/** The Talos minor version decides the form of a machine configuration. Only documents.ts asks for it. */
import type { StackConfig } from "../../config/schema/schema";

export type Contract = "1.13" | "1.14";

const CONTRACTS: readonly Contract[] = ["1.13", "1.14"];

/** Throws for a release that the configuration's schema refuses. */
export function contractOf({ talos }: Pick<StackConfig, "talos">): Contract {
  const minor = /^v(\d+\.\d+)\./.exec(talos.version)?.[1];
  const contract = CONTRACTS.find((candidate) => candidate === minor);
  if (contract === undefined) throw new Error(`Talos ${talos.version} has no contract`);
  return contract;
}

/** A configuration doesn't name its Talos version, but 1.14 has a document for what 1.13 keeps in `cluster`. */
export function readContract(configuration: string): Contract {
  return /^kind: KubeClusterConfig$/m.test(configuration) ? "1.14" : "1.13";
}
