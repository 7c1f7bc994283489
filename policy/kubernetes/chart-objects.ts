/** What the add-ons' charts install, which is not in the stack. `npm run test:charts` compares these tables with the charts. */

import type { ResourceView } from "../stack/stack";
import { at } from "../stack/value";
import type { KubernetesObject } from "./kubernetes-objects";

/** By chart and kind. Without the Jobs of Helm's hooks, which are deleted once they have run. */
const NAMES: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  "aws-cloud-controller-manager": {
    ClusterRole: ["system:cloud-controller-manager"],
    ClusterRoleBinding: ["system:cloud-controller-manager"],
    DaemonSet: ["aws-cloud-controller-manager"],
    RoleBinding: ["cloud-controller-manager:apiserver-authentication-reader"],
    ServiceAccount: ["cloud-controller-manager"],
  },
  "aws-ebs-csi-driver": {
    CSIDriver: ["ebs.csi.aws.com"],
    ClusterRole: [
      "ebs-csi-node-role",
      "ebs-external-attacher-role",
      "ebs-external-provisioner-role",
      "ebs-external-resizer-role",
      "ebs-external-snapshotter-role",
    ],
    ClusterRoleBinding: [
      "ebs-csi-attacher-binding",
      "ebs-csi-node-getter-binding",
      "ebs-csi-provisioner-binding",
      "ebs-csi-resizer-binding",
      "ebs-csi-snapshotter-binding",
    ],
    DaemonSet: ["ebs-csi-node"],
    Deployment: ["ebs-csi-controller"],
    PodDisruptionBudget: ["ebs-csi-controller"],
    Role: ["ebs-csi-leases-role"],
    RoleBinding: ["ebs-csi-leases-rolebinding"],
    ServiceAccount: ["ebs-csi-controller-sa", "ebs-csi-node-sa"],
  },
  "cert-manager": {
    ClusterRole: [
      "cert-manager-cainjector",
      "cert-manager-cluster-view",
      "cert-manager-controller-approve:cert-manager-io",
      "cert-manager-controller-certificates",
      "cert-manager-controller-certificatesigningrequests",
      "cert-manager-controller-challenges",
      "cert-manager-controller-clusterissuers",
      "cert-manager-controller-ingress-shim",
      "cert-manager-controller-issuers",
      "cert-manager-controller-orders",
      "cert-manager-edit",
      "cert-manager-view",
      "cert-manager-webhook:subjectaccessreviews",
    ],
    ClusterRoleBinding: [
      "cert-manager-cainjector",
      "cert-manager-controller-approve:cert-manager-io",
      "cert-manager-controller-certificates",
      "cert-manager-controller-certificatesigningrequests",
      "cert-manager-controller-challenges",
      "cert-manager-controller-clusterissuers",
      "cert-manager-controller-ingress-shim",
      "cert-manager-controller-issuers",
      "cert-manager-controller-orders",
      "cert-manager-webhook:subjectaccessreviews",
    ],
    Deployment: ["cert-manager", "cert-manager-cainjector", "cert-manager-webhook"],
    MutatingWebhookConfiguration: ["cert-manager-webhook"],
    Role: [
      "cert-manager-cainjector:leaderelection",
      "cert-manager-startupapicheck:create-cert",
      "cert-manager-webhook:dynamic-serving",
      "cert-manager:leaderelection",
    ],
    RoleBinding: [
      "cert-manager-cainjector:leaderelection",
      "cert-manager-startupapicheck:create-cert",
      "cert-manager-webhook:dynamic-serving",
      "cert-manager:leaderelection",
    ],
    Service: ["cert-manager-webhook"],
    ServiceAccount: ["cert-manager", "cert-manager-cainjector", "cert-manager-startupapicheck", "cert-manager-webhook"],
    ValidatingWebhookConfiguration: ["cert-manager-webhook"],
  },
  cilium: {
    ClusterRole: ["cilium", "cilium-operator"],
    ClusterRoleBinding: ["cilium", "cilium-operator"],
    ConfigMap: ["cilium-config", "cilium-envoy-config"],
    DaemonSet: ["cilium", "cilium-envoy"],
    Deployment: ["cilium-operator"],
    GatewayClass: ["cilium"],
    Namespace: ["cilium-secrets"],
    Role: [
      "cilium-config-agent",
      "cilium-gateway-secrets",
      "cilium-operator-gateway-secrets",
      "cilium-operator-ztunnel",
      "cilium-tlsinterception-secrets",
    ],
    RoleBinding: [
      "cilium-config-agent",
      "cilium-gateway-secrets",
      "cilium-operator-gateway-secrets",
      "cilium-operator-ztunnel",
      "cilium-tlsinterception-secrets",
    ],
    Service: ["hubble-peer"],
    ServiceAccount: ["cilium", "cilium-envoy", "cilium-operator"],
    ValidatingAdmissionPolicy: ["gateway.cilium.io"],
    ValidatingAdmissionPolicyBinding: ["gateway.cilium.io"],
  },
  "cluster-autoscaler": {
    ClusterRole: ["cluster-autoscaler"],
    ClusterRoleBinding: ["cluster-autoscaler"],
    Deployment: ["cluster-autoscaler"],
    PodDisruptionBudget: ["cluster-autoscaler"],
    Role: ["cluster-autoscaler"],
    RoleBinding: ["cluster-autoscaler"],
    Service: ["cluster-autoscaler"],
    ServiceAccount: ["cluster-autoscaler"],
  },
  falco: {
    ConfigMap: ["falco", "falco-rules"],
    DaemonSet: ["falco"],
    ServiceAccount: ["falco"],
  },
  flux2: {
    ClusterRole: ["cluster-reconciler-impersonator", "crd-controller"],
    ClusterRoleBinding: ["cluster-reconciler-impersonator", "crd-controller"],
    ConfigMap: ["artifact-alias"],
    Deployment: ["helm-controller", "kustomize-controller", "source-controller"],
    Service: ["artifacts-*", "source-controller"],
    ServiceAccount: ["flux-flux-check", "helm-controller", "kustomize-controller", "source-controller"],
  },
  "gateway-api": {
    ValidatingAdmissionPolicy: ["safe-upgrades.gateway.networking.k8s.io"],
    ValidatingAdmissionPolicyBinding: ["safe-upgrades.gateway.networking.k8s.io"],
  },
  "metrics-server": {
    APIService: ["v1beta1.metrics.k8s.io"],
    ClusterRole: ["system:metrics-server", "system:metrics-server-aggregated-reader"],
    ClusterRoleBinding: ["metrics-server:system:auth-delegator", "system:metrics-server"],
    Deployment: ["metrics-server"],
    RoleBinding: ["metrics-server-auth-reader"],
    Service: ["metrics-server"],
    ServiceAccount: ["metrics-server"],
  },
  "snapshot-controller": {
    ClusterRole: ["snapshot-controller"],
    ClusterRoleBinding: ["snapshot-controller"],
    Deployment: ["snapshot-controller"],
    Role: ["snapshot-controller"],
    RoleBinding: ["snapshot-controller"],
    ServiceAccount: ["snapshot-controller"],
  },
};

/** Cilium's operator creates its CRDs. Those of Tetragon are in the same group, without the prefix. */
const CRDS: Readonly<Record<string, RegExp>> = {
  "cert-manager": /^\w+\.(?:acme\.)?cert-manager\.io$/,
  cilium: /^cilium\w+\.cilium\.io$/,
  flux2: /^\w+\.(?:helm|kustomize|source)\.toolkit\.fluxcd\.io$/,
  "gateway-api": /^\w+\.gateway\.networking\.k8s\.io$/,
  "snapshot-controller": /^\w+\.(?:group)?snapshot\.storage\.k8s\.io$/,
};

/** The roles of each chart that allow privilege escalation. The add-ons need them, and run on control plane nodes. */
export const ESCALATING_ROLES: Readonly<Record<string, readonly string[]>> = {
  "aws-cloud-controller-manager": ["system:cloud-controller-manager"],
  "aws-ebs-csi-driver": ["ebs-external-attacher-role", "ebs-external-provisioner-role", "ebs-external-resizer-role"],
  "cert-manager": [
    "cert-manager-cainjector",
    "cert-manager-controller-certificates",
    "cert-manager-controller-challenges",
    "cert-manager-controller-clusterissuers",
    "cert-manager-controller-issuers",
    "cert-manager-controller-orders",
    "cert-manager-webhook:dynamic-serving",
  ],
  cilium: ["cilium-operator", "cilium-operator-ztunnel"],
  "cluster-autoscaler": ["cluster-autoscaler"],
  // The first acts as the account of each repository. The second has every right over Flux' own kinds.
  flux2: ["cluster-reconciler-impersonator", "crd-controller"],
};

/** Without Flux's Helm controller, a team may install its own. */
const OF_HELM_CONTROLLER = /^helm-controller$|\.helm\.toolkit\.fluxcd\.io$/;

/** Whether a release of one of these charts has the object. A name that is not known stands for any. */
export function isInChart(
  chart: string,
  release: Pick<ResourceView, "props">,
  { kind, namespace, name }: Pick<KubernetesObject, "kind" | "namespace" | "name">,
): boolean {
  const isOptional = typeof name === "string" && OF_HELM_CONTROLLER.test(name);
  if (isOptional && at(release.props, "values", "helmController", "create") !== true) return false;
  if (kind === "CustomResourceDefinition")
    return typeof name === "string" ? CRDS[chart]?.test(name) === true : chart in CRDS;
  const names = NAMES[chart]?.[kind] ?? [];
  const namespaces = [at(release.props, "namespace"), ...(NAMES[chart]?.["Namespace"] ?? [])];
  return (
    (typeof name === "string" ? names.includes(name.replace(/-[0-9a-f]{40}$/, "-*")) : names.length > 0) &&
    (typeof namespace !== "string" || namespaces.includes(namespace))
  );
}
