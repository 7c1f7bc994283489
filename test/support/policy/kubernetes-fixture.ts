/** Creates Kubernetes objects as resources of a program. By default, each passes every policy. */
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { createResource, type FixtureProperties } from "./fixture";

type Extras = Parameters<typeof createResource>[3];

const DIGEST = `sha256:${"0123456789abcdef".repeat(4)}`;
export const PINNED_PAUSE_IMAGE = `registry.k8s.io/pause:3.10@${DIGEST}`;

/** Returns the Pulumi type of a Kubernetes object, such as "kubernetes:core/v1:Pod". */
export function toPulumiType(apiVersion: string, kind: string): string {
  return `kubernetes:${apiVersion.includes("/") ? "" : "core/"}${apiVersion}:${kind}`;
}

/** Creates a typed Kubernetes resource. `fields` are the object's fields other than version, kind and metadata. */
export function createObjectResource(
  apiVersion: string,
  kind: string,
  name: string,
  fields: FixtureProperties = {},
  metadata: FixtureProperties = { namespace: "apps" },
  extras: Extras = {},
): UntypedStateResource {
  const inputs = { apiVersion, kind, metadata: { name, ...metadata }, ...fields };
  return createResource(toPulumiType(apiVersion, kind), name, inputs, extras);
}

export function createContainerSpec(more: FixtureProperties = {}, security: FixtureProperties = {}): FixtureProperties {
  return {
    name: "main",
    image: PINNED_PAUSE_IMAGE,
    resources: { requests: { cpu: "10m", memory: "16Mi" }, limits: { cpu: "100m", memory: "32Mi" } },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ["ALL"] },
      ...security,
    },
    ...more,
  };
}

export function createPodSpec(more: FixtureProperties = {}): FixtureProperties {
  return {
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    containers: [createContainerSpec()],
    ...more,
  };
}

export function createPodResource(spec: FixtureProperties = {}, name = "pod"): UntypedStateResource {
  return createObjectResource("v1", "Pod", name, { spec: createPodSpec(spec) });
}

export function createDeploymentResource(spec: FixtureProperties = {}, name = "deployment"): UntypedStateResource {
  const labels = { app: name };
  return createObjectResource("apps/v1", "Deployment", name, {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: createPodSpec(spec) } },
  });
}

const SECURITY = "pod-security.kubernetes.io/";
export const RESTRICTED_NAMESPACE_LABELS: FixtureProperties = Object.fromEntries(
  ["enforce", "audit", "warn"].flatMap((mode) => [
    [`${SECURITY}${mode}`, "restricted"],
    [`${SECURITY}${mode}-version`, "v1.35"],
  ]),
);

export function createNamespaceResource(
  name: string,
  metadata: FixtureProperties = {},
  extras: Extras = {},
): UntypedStateResource {
  return createObjectResource(
    "v1",
    "Namespace",
    name,
    {},
    { labels: RESTRICTED_NAMESPACE_LABELS, ...metadata },
    extras,
  );
}

export function createQuotaResource(namespaceName: string): UntypedStateResource {
  return createObjectResource(
    "v1",
    "ResourceQuota",
    `quota-${namespaceName}`,
    { spec: { hard: { pods: "50" } } },
    { namespace: namespaceName },
  );
}

/**
 * Creates a network policy that denies all ingress and egress in a namespace, unless another network policy allows it.
 */
export function createDenyAllResource(namespaceName: string): UntypedStateResource {
  const spec = { podSelector: {}, policyTypes: ["Ingress", "Egress"] };
  return createObjectResource(
    "networking.k8s.io/v1",
    "NetworkPolicy",
    `deny-${namespaceName}`,
    { spec },
    { namespace: namespaceName },
  );
}

/** Returns the resource as a child of one of Palisade's Kubernetes components. */
export function placeInComponent(component: string, child: UntypedStateResource): UntypedStateResource {
  return { ...child, urn: child.urn.replace(child.type, () => `palisade:kubernetes:${component}$${child.type}`) };
}

export function placeInAddOnsComponent(child: UntypedStateResource): UntypedStateResource {
  return placeInComponent("AddOns", child);
}
