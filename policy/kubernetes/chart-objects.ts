/** Identifies the Kubernetes objects that the add-ons' Helm charts install, which are not resources of the stack. */

import type { ResourceView } from "../stack/stack";
import { getAtPath } from "../stack/value";
import type { KubernetesObject } from "./kubernetes-objects";
import { REVIEWED_CHARTS } from "./reviewed-charts";

/**
 * Matches the names of the CRDs that Cilium's operator creates. Tetragon's CRDs are in the same API group, but their
 * names don't start with "cilium".
 */
const CILIUM_CRDS = /^cilium\w+\.cilium\.io$/;

/**
 * Matches the names of the Kubernetes objects that belong to Flux's Helm controller. These objects count as installed
 * by the Flux add-on's chart only while the Helm controller is enabled in the add-on. If it is disabled, a team may
 * install a Helm controller itself.
 */
const HELM_CONTROLLER_OBJECTS = /^helm-controller$|\.helm\.toolkit\.fluxcd\.io$/;

/**
 * Replaces a hash at the end of an object's name by "*", because the name of Flux's alias Service has a different hash
 * in each cluster.
 */
export function maskHashSuffix(name: string): string {
  return name.replace(/-[0-9a-f]{40}$/, "-*");
}

/** Returns whether a Helm release of a reviewed chart installs an object. An unknown name or namespace matches any. */
export function isInstalledByChart(
  chart: string,
  release: Pick<ResourceView, "props">,
  { kind, namespace, name }: Pick<KubernetesObject, "kind" | "namespace" | "name">,
): boolean {
  const isOptional = typeof name === "string" && HELM_CONTROLLER_OBJECTS.test(name);
  if (isOptional && getAtPath(release.props, "values", "helmController", "create") !== true) return false;
  const { objects = {}, crdGroups = [] } = REVIEWED_CHARTS[chart] ?? {};
  if (kind === "CustomResourceDefinition") {
    if (chart === "cilium") return typeof name !== "string" || CILIUM_CRDS.test(name);
    return crdGroups.some((group) => typeof name !== "string" || group === /^\w+\.(.+)$/.exec(name)?.[1]);
  }
  const names = objects[kind] ?? [];
  const namespaces = [getAtPath(release.props, "namespace"), ...(objects["Namespace"] ?? [])];
  return (
    (typeof name === "string" ? names.includes(maskHashSuffix(name)) : names.length > 0) &&
    (typeof namespace !== "string" || namespaces.includes(namespace))
  );
}
