/**
 * Plans kubelet-csr-approver, which approves the serving certificates of kubelets. Kubernetes has no approver for them,
 * and without these certificates logs, exec and metrics fail.
 */

import type { StackConfig } from "../../config/schema/schema";
import { getEc2PrivateDnsDomain } from "../names";
import { getTierPlan, type NetworkPlan } from "../network/network";
import { applyImagePin } from "../registries";
import { type AddOn, CONTROLLER_DEPLOYMENT_DEFAULTS, type ContainerRequests } from "./add-on";
import { countControllerReplicas } from "./placement";

/** The name of the approver and of its RBAC role. The policy pack finds the role by this name. */
const NAME = "kubelet-csr-approver";
export const APPROVER_RESOURCE_REQUESTS: ContainerRequests = { cpu: "20m", memory: "64Mi" };

/**
 * The add-on kubelet-csr-approver. It has no chart, because components/kubernetes/certificate-approver.ts creates its
 * objects.
 */
export const CERTIFICATE_APPROVER_ADD_ON = {
  name: NAME,
  image:
    "ghcr.io/postfinance/kubelet-csr-approver:v1.2.16@sha256:3a09df2f9e1e628863fccbe5479e63b11bbc1f411c82134ee975778e1a25b5e6",
  workloads: [
    { ...CONTROLLER_DEPLOYMENT_DEFAULTS, name: NAME, containers: [{ defaults: APPROVER_RESOURCE_REQUESTS }] },
  ],
  // This function plans nothing, because a separate Pulumi component creates the approver's Kubernetes objects, from
  // the result of `planCertificateApprover`.
  plan: () => [],
} as const satisfies AddOn;

export interface CertificateApproverPlan {
  readonly name: string;
  readonly namespace: "kube-system";
  readonly purpose: string;
  readonly image: string;
  readonly replicas: number;
  /** A regular expression for the DNS names that a certificate may contain. */
  readonly names: string;
  /**
   * The CIDR blocks to which the addresses in a certificate must belong. They cover only the workers' subnets, because
   * the approver lets any node request any of these addresses if its CSR has no DNS name (regex_ip_checks.go in
   * kubelet-csr-approver). The CSRs of control plane nodes are approved by the `reconcile` Lambda function instead.
   */
  readonly networks: readonly string[];
}

export function planCertificateApprover(config: StackConfig, network: NetworkPlan): CertificateApproverPlan {
  return {
    name: NAME,
    namespace: "kube-system",
    purpose: "certificates of kubelets",
    image: applyImagePin(config, CERTIFICATE_APPROVER_ADD_ON.image),
    replicas: countControllerReplicas(config),
    names: buildNodeNamePattern(config.account.region),
    networks: getTierPlan(network, "worker").cidrs,
  };
}

/**
 * Returns a regular expression for the DNS names that EC2 derives from an instance's address, such as
 * "ip-10-20-16-10.eu-central-1.compute.internal".
 */
function buildNodeNamePattern(region: string): string {
  const domain = getEc2PrivateDnsDomain(region);
  return `^ip(-[0-9]{1,3}){4}\\.${domain.replaceAll(".", "\\.")}$`;
}
