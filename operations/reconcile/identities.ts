/**
 * Keeps Kubernetes' bootstrap tokens and CA bundles in line with the stored machine configuration, and approves the
 * CSRs of new nodes.
 */
import {
  deleteKubernetesObject,
  findKubernetesObject,
  getNodeApiPath,
  type KubernetesApiConnection,
  listKubernetesObjects,
  sendKubernetesRequest,
} from "../kubernetes/api";
import {
  type BootstrapTokens,
  planBootstrapTokenAndRbacChanges,
  serverSideApplyObject,
} from "../kubernetes/credentials";
import { planCaTrustChanges } from "../kubernetes/trust";
import { formatErrorMessage, StepError } from "../step-error";
import type { WorkerInstance } from "./cloud";
import {
  type CertificateSigningRequest,
  type CsrDecisionContext,
  decideCsrApproval,
  getNodeName,
  KUBELET_CLIENT_SIGNER,
  KUBELET_SERVING_SIGNER,
  type NodeRegistrationAndHeartbeat,
} from "./csr-decision";
import type { ClusterSession } from "./session";

const CSRS_PATH = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
/** Kubernetes keeps an answered CSR for an hour, and has no field selector for the pending ones. */
const ANSWERED_LABEL = "palisade/answered";
const UNANSWERED_CLIENT_CSRS_PATH = `${CSRS_PATH}?${new URLSearchParams({
  fieldSelector: `spec.signerName=${KUBELET_CLIENT_SIGNER}`,
  labelSelector: `!${ANSWERED_LABEL}`,
})}`;

/**
 * Updates the bootstrap tokens and the RBAC bindings that depend on them, approves or denies pending kubelet CSRs, and
 * publishes the trusted CAs. It does nothing in a cluster whose nodes all share one bootstrap token. The function is
 * idempotent, and may run in two invocations at once. Rejects with a `StepError` if it fails.
 *
 * With `worker`, it approves only that worker's CSR, and reads nothing that grows with the number of workers.
 */
export async function reconcileTokensAndCsrs(
  session: ClusterSession,
  api: KubernetesApiConnection,
  worker?: WorkerInstance,
): Promise<void> {
  const tokens = session.bootstrapTokens;
  if (tokens === undefined) return;
  try {
    const changes = await planBootstrapTokenAndRbacChanges(api, tokens);
    if (changes.length > 0 && (await session.isOutdated())) return;
    for (const change of changes) {
      await serverSideApplyObject(api, change);
      session.log({ step: "admit", what: "applied", path: change.path });
    }
    await answerCsrs(session, api, tokens, worker);
    await publishTrustedCas(session, api);
  } catch (error) {
    if (error instanceof StepError) throw error;
    throw new StepError(
      "admit",
      undefined,
      `cannot update the credentials with which nodes join the cluster: ${formatErrorMessage(error)}`,
      "new workers cannot join while this continues; check etcd and your admission webhooks",
    );
  }
}

async function publishTrustedCas(session: ClusterSession, api: KubernetesApiConnection): Promise<void> {
  const { trusted, rotation } = session.keys;
  const { changes, obsolete } = await planCaTrustChanges(api, trusted, rotation !== undefined);
  if (changes.length + obsolete.length === 0 || (await session.isOutdated())) return;
  for (const change of changes) await serverSideApplyObject(api, change);
  for (const path of obsolete) await deleteKubernetesObject(api, path);
  session.log({ step: "admit", what: "published the CAs", objects: changes.length });
}

async function answerCsrs(
  session: ClusterSession,
  api: KubernetesApiConnection,
  tokens: BootstrapTokens,
  worker: WorkerInstance | undefined,
): Promise<void> {
  const path = worker === undefined ? CSRS_PATH : UNANSWERED_CLIENT_CSRS_PATH;
  const pending = (await listKubernetesObjects<CertificateSigningRequest>(api, path)).filter(
    ({ spec, status }) =>
      [KUBELET_CLIENT_SIGNER, KUBELET_SERVING_SIGNER].includes(spec.signerName) && !status?.conditions?.length,
  );
  if (pending.length === 0) return;
  const { workers, nodes } = await readWorkersAndNodes(session, api, worker);
  const { region, controlPlanes } = session.target;
  for (const csr of pending) {
    const type = decideCsrApproval(csr, { tokens, region, controlPlanes, workers, nodes, now: new Date() });
    if (type === undefined) continue;
    const { name } = csr.metadata;
    // The update includes the CSR's resourceVersion, so that the decision applies only to the CSR that was read.
    const metadata = { ...csr.metadata, labels: { ...csr.metadata.labels, [ANSWERED_LABEL]: "true" } };
    const content = {
      ...csr,
      metadata,
      status: { conditions: [{ type, status: "True", reason: "PalisadeReconcile" }] },
    };
    const { status } = await sendKubernetesRequest(api, "PUT", `${CSRS_PATH}/${encodeURIComponent(name)}/approval`, {
      type: "application/json",
      content,
    });
    if (status === 200) session.log({ step: "admit", what: type.toLowerCase(), csr: name });
    else if (status !== 404 && status !== 409)
      throw new Error(
        `the Kubernetes API answered HTTP ${status} when asked to approve or deny a node's CertificateSigningRequest`,
      );
  }
}

/** Without the other Nodes, the time in which `worker` may join can only be shorter, so no other CSR is approved. */
async function readWorkersAndNodes(
  { cloud, target }: ClusterSession,
  api: KubernetesApiConnection,
  worker: WorkerInstance | undefined,
): Promise<Pick<CsrDecisionContext, "workers" | "nodes">> {
  if (worker === undefined) {
    const [workers, nodes] = await Promise.all([
      cloud.workers(),
      listKubernetesObjects<NodeRegistrationAndHeartbeat>(api, "/api/v1/nodes"),
    ]);
    return { workers, nodes };
  }
  const path = getNodeApiPath(getNodeName(worker.address, target.region));
  const node = await findKubernetesObject<NodeRegistrationAndHeartbeat>(api, path);
  return { workers: [worker], nodes: node === undefined ? [] : [node] };
}
