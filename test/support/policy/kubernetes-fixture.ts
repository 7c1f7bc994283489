/** Creates Kubernetes objects as resources of a program. By default, each passes every policy. */
import type { StateResource } from "../../../cli/evaluate/state-view";
import { type Inputs, resource } from "./fixture";

type Extras = Parameters<typeof resource>[3];

const DIGEST = `sha256:${"0123456789abcdef".repeat(4)}`;
export const IMAGE = `registry.k8s.io/pause:3.10@${DIGEST}`;

/** Returns the Pulumi type of a Kubernetes object, such as "kubernetes:core/v1:Pod". */
export function typeOf(apiVersion: string, kind: string): string {
  return `kubernetes:${apiVersion.includes("/") ? "" : "core/"}${apiVersion}:${kind}`;
}

/** Creates a typed Kubernetes resource. `fields` are the object's fields other than version, kind and metadata. */
export function object(
  apiVersion: string,
  kind: string,
  name: string,
  fields: Inputs = {},
  metadata: Inputs = { namespace: "apps" },
  extras: Extras = {},
): StateResource {
  const inputs = { apiVersion, kind, metadata: { name, ...metadata }, ...fields };
  return resource(typeOf(apiVersion, kind), name, inputs, extras);
}

export function container(more: Inputs = {}, security: Inputs = {}): Inputs {
  return {
    name: "main",
    image: IMAGE,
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

export function podSpec(more: Inputs = {}): Inputs {
  return {
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    containers: [container()],
    ...more,
  };
}

export function pod(spec: Inputs = {}, name = "pod"): StateResource {
  return object("v1", "Pod", name, { spec: podSpec(spec) });
}

export function deployment(spec: Inputs = {}, name = "deployment"): StateResource {
  const labels = { app: name };
  return object("apps/v1", "Deployment", name, {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec(spec) } },
  });
}

const SECURITY = "pod-security.kubernetes.io/";
export const LABELS: Inputs = Object.fromEntries(
  ["enforce", "audit", "warn"].flatMap((mode) => [
    [`${SECURITY}${mode}`, "restricted"],
    [`${SECURITY}${mode}-version`, "v1.35"],
  ]),
);

export function namespace(name: string, metadata: Inputs = {}, extras: Extras = {}): StateResource {
  return object("v1", "Namespace", name, {}, { labels: LABELS, ...metadata }, extras);
}

export function quota(of: string): StateResource {
  return object("v1", "ResourceQuota", `quota-${of}`, { spec: { hard: { pods: "50" } } }, { namespace: of });
}

/**
 * Creates a network policy that denies all ingress and egress in a namespace, unless another network policy allows it.
 */
export function denyAll(of: string): StateResource {
  const spec = { podSelector: {}, policyTypes: ["Ingress", "Egress"] };
  return object("networking.k8s.io/v1", "NetworkPolicy", `deny-${of}`, { spec }, { namespace: of });
}

/** Returns the resource as a child of one of Palisade's Kubernetes components. */
export function inComponent(component: string, child: StateResource): StateResource {
  return { ...child, urn: child.urn.replace(child.type, () => `palisade:kubernetes:${component}$${child.type}`) };
}

export function ofAddOns(child: StateResource): StateResource {
  return inComponent("AddOns", child);
}
