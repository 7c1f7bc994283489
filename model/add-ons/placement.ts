/** Where add-on pods run, and how they reach the API before there is a pod network. */
import type { StackConfig } from "../../config/schema/schema";
import { KUBE_PRISM_PORT } from "../machine/network";

export const CONTROL_PLANE = "node-role.kubernetes.io/control-plane";
export const CILIUM_NOT_READY = "node.cilium.io/agent-not-ready";

/** Rights over nodes and certificates stay on control planes: somebody who takes over a worker finds no token with such rights. */
export const ON_CONTROL_PLANES = { [CONTROL_PLANE]: "" } as const;

/** What pods on the pod network need: the network, nodes without their first taints, and certificates of kubelets. */
export const WORKING_NODES = ["kubelet-csr-approver", "cilium", "aws-cloud-controller-manager"] as const;

/** For pods that start when the nodes are ready. */
export const TOLERATES_CONTROL_PLANES = [{ key: CONTROL_PLANE, operator: "Exists", effect: "NoSchedule" }] as const;

/**
 * Taints of a control plane that has just joined. The cloud controller removes the second, and Cilium the last two.
 * Pods that tolerate them don't have to wait for either.
 */
export const FROM_THE_START = [
  { key: CONTROL_PLANE, operator: "Exists", effect: "NoSchedule" },
  { key: "node.cloudprovider.kubernetes.io/uninitialized", operator: "Exists", effect: "NoSchedule" },
  { key: "node.kubernetes.io/not-ready", operator: "Exists", effect: "NoSchedule" },
  { key: CILIUM_NOT_READY, operator: "Exists", effect: "NoSchedule" },
] as const;

/** What the restricted Pod Security Standard asks of a pod, and of each of its containers. */
export const RESTRICTED_POD = {
  runAsNonRoot: true,
  runAsUser: 65532,
  runAsGroup: 65532,
  seccompProfile: { type: "RuntimeDefault" },
} as const;
export const RESTRICTED_CONTAINER = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
} as const;

/** KubePrism on the node's loopback, for pods on the host network: the API's address inside the cluster only works once Cilium runs. */
export const API_ON_LOOPBACK = [
  { name: "KUBERNETES_SERVICE_HOST", value: "127.0.0.1" },
  { name: "KUBERNETES_SERVICE_PORT", value: String(KUBE_PRISM_PORT) },
] as const;

/** Two replicas, each on its own control plane, or one if there is only one control plane. */
export function replicasOf({ controlPlane }: StackConfig): number {
  return Math.min(2, controlPlane.count);
}

/** With every pool at its `max`. */
export function countMostNodes({ controlPlane, workers }: StackConfig): number {
  return workers.reduce<number>((sum, { max }) => sum + max, controlPlane.count);
}

export const CONTROLLER_PLACEMENT = { nodeSelector: ON_CONTROL_PLANES, tolerations: TOLERATES_CONTROL_PLANES } as const;
