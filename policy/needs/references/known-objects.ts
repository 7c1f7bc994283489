/** Decides whether a namespace's objects are all known, so that a reference to a missing one is certain to fail. */
import { getApiGroup, isKind, type KubernetesObject } from "../../kubernetes/kubernetes-objects";
import { getOrCompute } from "../../stack/stack";
import type { NeedsContext } from "../need";
import { ANY_NAMESPACE } from "./provisions";

/** Matches the API groups of Kubernetes and of the add-ons, whose objects create no Service or service account. */
const PASSIVE_GROUPS = /^[^.]*$|(?:^|\.)(?:k8s\.io|cilium\.io|cert-manager\.io|source\.toolkit\.fluxcd\.io)$/;

/** Returns whether the program installs objects that can't be read into a namespace. */
export function hasUnseenSource({ facts }: NeedsContext, namespace: string): boolean {
  return facts.provisions?.unseenNamespaces.some((name) => name === namespace || name === ANY_NAMESPACE) ?? true;
}

const openNamespaces = new WeakMap<NeedsContext, ReadonlySet<unknown>>();

/**
 * Returns whether all Services and service accounts of a team's namespace are known. They are not if a chart wasn't
 * rendered, if Flux or an operator creates objects there, or if a name is unknown.
 */
export function areAllObjectsKnown(context: NeedsContext, namespace: unknown): namespace is string {
  const open = getOrCompute(openNamespaces, context, () => {
    const hides = (object: KubernetesObject): boolean =>
      isKind(object, "/Service", "/ServiceAccount")
        ? typeof object.name !== "string" || typeof object.namespace !== "string"
        : !PASSIVE_GROUPS.test(getApiGroup(object)) && object.namespace !== undefined;
    const hiding = context.objects.filter(hides);
    return new Set(hiding.map((object) => (typeof object.namespace === "string" ? object.namespace : ANY_NAMESPACE)));
  });
  return (
    typeof namespace === "string" &&
    Object.hasOwn(context.facts.namespaces, namespace) &&
    !hasUnseenSource(context, namespace) &&
    !open.has(namespace) &&
    !open.has(ANY_NAMESPACE)
  );
}
