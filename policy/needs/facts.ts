/**
 * Describes what a stack provides beyond its Kubernetes objects. The facts are plain data, because `admission-rules`
 * exports them. A fact that is added later must be optional, so that older files stay readable.
 */
import { z } from "zod";
import { provisionsSchema } from "./references/provisions";

export const clusterFactsSchema = z.object({
  /**
   * Where the project declares each of its teams' namespaces: as an `ApplicationNamespace` in the program, or as an
   * entry of `gitOps.repositories` in the stack file. Other namespaces have no settings, and aren't listed.
   */
  namespaces: z.record(z.string(), z.enum(["program", "stack-file"])),
  provisions: provisionsSchema.optional(),
  /** The URNs of the Helm releases without a `name`, which get a random one when they are deployed. */
  unnamedReleases: z.array(z.string()).optional(),
  /** The AWS services that an isolated network can't reach, by the "namespace/account" whose role may call them. */
  servicesWithoutEndpoint: z.record(z.string(), z.array(z.string())).optional(),
});

export type ClusterFacts = z.infer<typeof clusterFactsSchema>;
export type NamespaceForm = ClusterFacts["namespaces"][string];

/** Returns where a namespace's settings are declared, or undefined if it has none. */
export function findNamespaceForm({ namespaces }: ClusterFacts, namespace: unknown): NamespaceForm | undefined {
  return typeof namespace === "string" && Object.hasOwn(namespaces, namespace) ? namespaces[namespace] : undefined;
}
