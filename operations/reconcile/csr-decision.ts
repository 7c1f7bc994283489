/**
 * Decides which pending certificate signing requests (CSRs) of kubelets are approved. The key usages and SAN types of a
 * CSR are not checked here, because Kubernetes' signers check them.
 */

import { isDeepStrictEqual } from "node:util";
import { WORKER_READY_TIMEOUT_SECONDS } from "../../model/control-plane/cluster-target";
import { getEc2PrivateDnsDomain } from "../../model/names";
import { loadX509Library } from "../../pki/x509-library";
import type { KubernetesMetadata } from "../kubernetes/api";
import { type BootstrapTokens, CSR_AUTO_APPROVED_GROUP } from "../kubernetes/credentials";
import type { WorkerInstance } from "./cloud";

export const KUBELET_CLIENT_SIGNER = "kubernetes.io/kube-apiserver-client-kubelet";
export const KUBELET_SERVING_SIGNER = "kubernetes.io/kubelet-serving";

/** The fields of a Kubernetes CertificateSigningRequest that the decision needs. */
export interface CertificateSigningRequest {
  readonly metadata: KubernetesMetadata;
  /** The request and its requester. The API server, not the requester, sets `username` and `groups`. */
  readonly spec: {
    readonly signerName: string;
    readonly request: string;
    readonly username: string;
    readonly groups?: readonly string[];
  };
  readonly status?: { readonly conditions?: readonly object[] };
}

/** The fields of a Kubernetes Node that show when a kubelet registered it and last reported its status. */
export interface NodeRegistrationAndHeartbeat {
  readonly metadata: { readonly name: string; readonly creationTimestamp: string };
  readonly status?: { readonly conditions?: readonly { readonly lastHeartbeatTime?: string }[] };
}

/** The state of the cluster against which a kubelet's CSR is checked. */
export interface CsrDecisionContext {
  readonly tokens: BootstrapTokens;
  readonly region: string;
  readonly controlPlanes: readonly { readonly address: string }[];
  readonly workers: readonly Pick<WorkerInstance, "address" | "launched">[];
  readonly nodes: readonly NodeRegistrationAndHeartbeat[];
  readonly now: Date;
}

/**
 * Decides whether a kubelet's CSR is approved or denied, or returns undefined to leave it pending. A CSR that can't be
 * matched to a joining instance is left pending instead of denied, because EC2 may not list a new instance yet, and an
 * administrator can still approve it.
 */
export function decideCsrApproval(
  { metadata, spec }: CertificateSigningRequest,
  context: CsrDecisionContext,
): "Approved" | "Denied" | undefined {
  const isFrom = (role: "controlPlane" | "worker"): boolean => isBootstrapUser(spec.username, role, context.tokens);
  const getName = (address: string): string => getNodeName(address, context.region);
  if (spec.signerName === KUBELET_SERVING_SIGNER) {
    const names = context.controlPlanes.map(({ address }) => getName(address));
    return names.some((name) => spec.username === `system:node:${name}`) ? "Approved" : undefined;
  }
  if (spec.signerName !== KUBELET_CLIENT_SIGNER || isFrom("controlPlane")) return undefined;
  // kube-controller-manager automatically approves CSRs from the group system:bootstrappers:nodes, so only the control
  // plane's bootstrap tokens may be in that group. A CSR that has the group but comes from another token is denied.
  // Taking the token out of the group is not enough, because a CSR keeps the groups that its requester had when it was
  // created.
  if (spec.groups?.includes(CSR_AUTO_APPROVED_GROUP)) return "Denied";
  if (!isFrom("worker")) return undefined;

  const name = readNodeName(spec.request) ?? "";
  const launched = context.workers.find(({ address }) => getName(address) === name)?.launched.getTime();
  if (launched === undefined || !isWithinJoinWindow(launched, context)) return undefined;
  const isSinceLaunch = (time = ""): boolean => Date.parse(time) >= launched;
  // The CSR is approved only if the worker hasn't joined yet. It counts as joined if its Node was created or reported
  // its status after the instance's launch. An older Node doesn't count, because it may be left over from an earlier
  // instance with the same address.
  const node = context.nodes.find((candidate) => candidate.metadata.name === name);
  const hasJoined =
    isSinceLaunch(node?.metadata.creationTimestamp) ||
    node?.status?.conditions?.some(({ lastHeartbeatTime }) => isSinceLaunch(lastHeartbeatTime));
  return isSinceLaunch(metadata.creationTimestamp) && !hasJoined ? "Approved" : undefined;
}

/** Returns the only name for which the kubelet at an IP address gets a certificate. */
export function getNodeName(address: string, region: string): string {
  return `ip-${address.replaceAll(".", "-")}.${getEc2PrivateDnsDomain(region)}`;
}

/**
 * Returns whether a Kubernetes user name belongs to the bootstrap token of control plane nodes or of workers, as `role`
 * selects. During a key rotation, both of the role's valid tokens count.
 */
function isBootstrapUser(username: string, role: "controlPlane" | "worker", tokens: BootstrapTokens): boolean {
  const validTokens = [tokens, tokens.accepted ?? []].flat();
  return validTokens.some((byRole) => username === `system:bootstrap:${byRole[role].split(".")[0]}`);
}

/**
 * Returns whether a worker is still within the time in which it may join the cluster. That time starts at the worker's
 * launch or at the creation of the cluster's oldest Node, whichever is later.
 *
 * The later start is for the first workers of a new cluster, which may wait hours for the control plane. If their time
 * ran out, nothing would replace them, because they can be launched before their Auto Scaling group has its launch
 * lifecycle hook.
 */
function isWithinJoinWindow(launched: number, { nodes, now }: CsrDecisionContext): boolean {
  const [oldest = 0] = nodes.map(({ metadata }) => Date.parse(metadata.creationTimestamp)).toSorted((a, b) => a - b);
  return now.getTime() - Math.max(launched, oldest) <= WORKER_READY_TIMEOUT_SECONDS * 1000;
}

/**
 * Returns the node name in a CSR's subject, or undefined unless the CSR has exactly the form that a kubelet writes.
 * With a second PEM block or common name, Kubernetes' signer could read a different name.
 */
function readNodeName(request: string): string | undefined {
  const pem = Buffer.from(request, "base64").toString();
  const body =
    /^-----BEGIN CERTIFICATE REQUEST-----\n([A-Za-z0-9+/=\n]{1,4096})-----END CERTIFICATE REQUEST-----\n?$/.exec(
      pem,
    )?.[1];
  if (body === undefined) return undefined;
  const { Pkcs10CertificateRequest } = loadX509Library();
  try {
    const { subjectName } = new Pkcs10CertificateRequest(Buffer.from(body, "base64"));
    const name = subjectName.getField("CN")[0]?.slice("system:node:".length);
    return isDeepStrictEqual(subjectName.toJSON(), [{ O: ["system:nodes"] }, { CN: [`system:node:${name}`] }])
      ? name
      : undefined;
  } catch {
    return undefined;
  }
}
