/**
 * Describes what a stack provides beyond its Kubernetes objects. The facts are plain data, because `admission-rules`
 * exports them. A fact that is added later must be optional, so that older files stay readable.
 */
import { z } from "zod";
import { HELM_RELEASE_TYPE, isKind, isNamespace, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { isFromStackFile } from "../stack/origin";
import type { ResourceView, StackView } from "../stack/stack";
import { readServicesWithoutEndpoint } from "./aws-endpoints";
import { provisionsSchema, readProvisions } from "./references/provisions";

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

const APPLICATION_NAMESPACE_TYPE = "palisade:kubernetes:ApplicationNamespace";

/** Reads the facts from a stack, whose Kubernetes objects are `objects`. */
export function readClusterFacts(stack: StackView, objects: readonly KubernetesObject[]): ClusterFacts {
  return {
    namespaces: Object.fromEntries(objects.flatMap(readNamespaceForm)),
    provisions: readProvisions(stack, objects),
    unnamedReleases: stack.ofType(HELM_RELEASE_TYPE).flatMap((release) => (isUnnamed(release) ? release.urn : [])),
    servicesWithoutEndpoint: readServicesWithoutEndpoint(stack),
  };
}

/** Returns where a namespace's settings are declared, or undefined if it has none. */
export function findNamespaceForm({ namespaces }: ClusterFacts, namespace: unknown): NamespaceForm | undefined {
  return typeof namespace === "string" && Object.hasOwn(namespaces, namespace) ? namespaces[namespace] : undefined;
}

function isUnnamed({ name, props }: ResourceView): boolean {
  const release = props["name"];
  return typeof release !== "string" || (release !== name && release.replace(/-[0-9a-f]{8}$/, "") === name);
}

function readNamespaceForm(object: KubernetesObject): readonly (readonly [string, NamespaceForm])[] {
  const { urn } = object.resource;
  if (isNamespace(object) && urn.includes(`${APPLICATION_NAMESPACE_TYPE}$`)) return [[String(object.name), "program"]];
  const isRepository = isKind(object, "kustomize.toolkit.fluxcd.io/Kustomization") && isFromStackFile(urn);
  return isRepository ? [[String(object.namespace), "stack-file"]] : [];
}
