/** Returns Palisade's planned admission policies and namespaces as resources of a stack. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import type { StackConfig } from "../../../config/schema/schema";
import { planAdmissionPolicies } from "../../../model/kubernetes/admission";
import { buildNamespaceObjects, type NamespaceOptions } from "../../../model/kubernetes/namespace";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { planTeamIsolation } from "../../../model/kubernetes/team-isolation";
import { createStackConfig } from "../model/stack-config";
import { createResource } from "./fixture";
import { toPulumiType } from "./kubernetes-fixture";

export function toKubernetesResources(objects: readonly KubernetesObject[]): readonly UntypedStateResource[] {
  return objects.map((one) => {
    const name = [one.metadata.namespace, one.metadata.name].filter(Boolean).join("-");
    return createResource(toPulumiType(one.apiVersion, one.kind), name, one);
  });
}

/**
 * Returns the admission policies of a cluster with a gateway for example.com, whose applications may use the images of
 * registry.k8s.io.
 */
export function createAdmissionResources(
  applications: Partial<StackConfig["applications"]> = {},
): readonly UntypedStateResource[] {
  const base = createStackConfig();
  const settings = { ...base.applications, domain: "example.com", images: ["registry.k8s.io/"], ...applications };
  const config = { ...base, applications: settings };
  const objects = [...planAdmissionPolicies(config).objects, ...planTeamIsolation(config, {}, []).objects];
  return toKubernetesResources(objects.filter(({ kind }) => kind.startsWith("ValidatingAdmissionPolicy")));
}

export function createNamespaceResources(options: NamespaceOptions): readonly UntypedStateResource[] {
  return toKubernetesResources(buildNamespaceObjects(options, {}));
}
