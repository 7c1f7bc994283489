/** Returns Palisade's planned admission policies and namespaces as resources of a stack. */
import type { StateResource } from "../../../cli/evaluate/state-view";
import type { StackConfig } from "../../../config/schema/schema";
import { admission } from "../../../model/kubernetes/admission";
import { type NamespaceOptions, namespaceObjects } from "../../../model/kubernetes/namespace";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { planTeamIsolation } from "../../../model/kubernetes/team-isolation";
import { NEWEST_PIN } from "../../../policy/requirements";
import { stackConfig } from "../model/stack-config";
import { resource } from "./fixture";
import { typeOf } from "./kubernetes-fixture";

export function toResources(objects: readonly KubernetesObject[]): readonly StateResource[] {
  return objects.map((one) => {
    const name = [one.metadata.namespace, one.metadata.name].filter(Boolean).join("-");
    return resource(typeOf(one.apiVersion, one.kind), name, one);
  });
}

/**
 * Returns the admission policies of a cluster with a gateway for example.com, whose applications may use the images of
 * registry.k8s.io.
 */
export function planAdmission(applications: Partial<StackConfig["applications"]> = {}): readonly StateResource[] {
  const base = stackConfig();
  const settings = { ...base.applications, domain: "example.com", images: ["registry.k8s.io/"], ...applications };
  const config = { ...base, applications: settings };
  const objects = [...admission(config).objects, ...planTeamIsolation(config, {}, []).objects];
  return toResources(objects.filter(({ kind }) => kind.startsWith("ValidatingAdmissionPolicy")));
}

export function planNamespace(options: NamespaceOptions): readonly StateResource[] {
  return toResources(namespaceObjects(options, { requirements: NEWEST_PIN }));
}
