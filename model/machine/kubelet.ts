/**
 * Kubelet settings that both contracts share. Talos enforces the rest (no anonymous access, webhook authorization,
 * rotated client certificate).
 */
import type { ClusterPlan, MachineNodePlan } from "./plan";

/** CIS asks for a limit. The kernel's own pid_max leaves room for a hundred pods that reach this one. */
const MOST_PROCESSES_OF_A_POD = 4096;

/** KubeletConfiguration (kubelet.config.k8s.io/v1beta1), as far as Talos allows it to be set. */
export function kubeletConfiguration(node: MachineNodePlan): Readonly<Record<string, unknown>> {
  return {
    podPidsLimit: MOST_PROCESSES_OF_A_POD,
    // Certificates from the cluster's CA instead of the kubelet's own self-signed ones. They need an approver.
    serverTLSBootstrap: true,
    ...registeredTaints(node),
  };
}

/** A worker may not change its own taints once it's registered (NodeRestriction), so it registers with them. */
function registeredTaints(node: MachineNodePlan): Readonly<Record<string, unknown>> {
  if (node.role !== "worker" || node.taints.length === 0) return {};
  return {
    registerWithTaints: node.taints.map(({ key, value, effect }) => ({
      key,
      ...(value === "" ? {} : { value }),
      effect,
    })),
  };
}

/** Networks that the node's own address is chosen from, never one of the overlay. */
export function nodeIpSubnets(cluster: ClusterPlan, node: MachineNodePlan): readonly string[] {
  return [node.role === "control-plane" ? `${node.address}/32` : cluster.vpcCidr];
}

export function kubeletImage({ kubernetes }: Pick<ClusterPlan, "kubernetes">): string {
  return `ghcr.io/siderolabs/kubelet:v${kubernetes}`;
}

/** Labels of the node. Load balancers that the cluster creates leave out control planes, as in Talos' own configurations. */
export function nodeLabels(node: MachineNodePlan): Readonly<Record<string, string>> {
  return node.role === "control-plane"
    ? { "node.kubernetes.io/exclude-from-external-load-balancers": "" }
    : node.labels;
}

/**
 * CredentialProviderConfig for the program of the extension siderolabs/ecr-credential-provider. It runs in the host's
 * network namespace, so a hop limit of 1 lets it reach IMDS, and it asks ECR in the region of the image's name.
 */
const ECR_CREDENTIALS = {
  apiVersion: "kubelet.config.k8s.io/v1",
  kind: "CredentialProviderConfig",
  providers: [
    {
      name: "ecr-credential-provider",
      apiVersion: "credentialprovider.kubelet.k8s.io/v1",
      // All registries, so that another source replaces no worker. The IAM role limits what they pull.
      matchImages: [
        "*.dkr.ecr.*.amazonaws.com",
        "*.dkr.ecr-fips.*.amazonaws.com",
        "*.dkr-ecr.*.on.aws",
        "*.dkr-ecr-fips.*.on.aws",
      ],
      // Required, but the provider sends its own: half of the token's 12 hours.
      defaultCacheDuration: "6h",
    },
  ],
} as const;

/** Undefined without an ECR source, and on control plane nodes, which run no applications. */
export function selectCredentialProviders({ hasEcr }: ClusterPlan, node: MachineNodePlan): object | undefined {
  return hasEcr && node.role === "worker" ? ECR_CREDENTIALS : undefined;
}
