/**
 * Describes what a stack provides beyond its Kubernetes objects. The facts are plain data, because `admission-rules`
 * exports them. A fact that is added later must be optional, so that older files stay readable.
 */
import { z } from "zod";
import { isKind, isNamespace, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { isFromStackFile } from "../stack/origin";
import type { StackView } from "../stack/stack";

export const clusterFactsSchema = z.object({
  /**
   * Where the project declares each of its teams' namespaces: as an `ApplicationNamespace` in the program, or as an
   * entry of `gitOps.repositories` in the stack file. Other namespaces have no settings, and aren't listed.
   */
  namespaces: z.record(z.string(), z.enum(["program", "stack-file"])),
});

export type ClusterFacts = z.infer<typeof clusterFactsSchema>;
export type NamespaceForm = ClusterFacts["namespaces"][string];

const APPLICATION_NAMESPACE_TYPE = "palisade:kubernetes:ApplicationNamespace";

/** Reads the facts from a stack, whose Kubernetes objects are `objects`. */
export function readClusterFacts(_stack: StackView, objects: readonly KubernetesObject[]): ClusterFacts {
  return { namespaces: Object.fromEntries(objects.flatMap(readNamespaceForm)) };
}

function readNamespaceForm(object: KubernetesObject): readonly (readonly [string, NamespaceForm])[] {
  const { urn } = object.resource;
  if (isNamespace(object) && urn.includes(`${APPLICATION_NAMESPACE_TYPE}$`)) return [[String(object.name), "program"]];
  const isRepository = isKind(object, "kustomize.toolkit.fluxcd.io/Kustomization") && isFromStackFile(urn);
  return isRepository ? [[String(object.namespace), "stack-file"]] : [];
}
