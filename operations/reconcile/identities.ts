/**
 * Keeps Kubernetes' bootstrap tokens and CA bundles in line with the stored machine configuration, and approves the
 * CSRs of new nodes.
 */
import { ask, type KubernetesApi, list, remove } from "../kubernetes/api";
import { applyChange, type BootstrapTokens, planCredentials } from "../kubernetes/credentials";
import { planTrust } from "../kubernetes/trust";
import { messageOf, StepError } from "../step-error";
import { CLIENT_SIGNER, type Csr, decideCsr, type RegisteredNode, SERVING_SIGNER } from "./csr-decision";
import type { Session } from "./session";

const CSRS = "/apis/certificates.k8s.io/v1/certificatesigningrequests";

/**
 * Updates the bootstrap tokens, approves or denies pending kubelet CSRs, and publishes the trusted CAs. The function is
 * idempotent, and may run in two invocations at once. Rejects with a `StepError`.
 */
export async function reconcileIdentities(session: Session, api: KubernetesApi): Promise<void> {
  const tokens = session.bootstrapTokens;
  if (tokens === undefined) return;
  try {
    const changes = await planCredentials(api, tokens);
    if (changes.length > 0 && (await session.isOutdated())) return;
    for (const change of changes) {
      await applyChange(api, change);
      session.log({ step: "admit", what: "applied", path: change.path });
    }
    await answerCsrs(session, api, tokens);
    await publishTrust(session, api);
  } catch (error) {
    if (error instanceof StepError) throw error;
    throw new StepError(
      "admit",
      undefined,
      messageOf(error),
      "new workers cannot join while this continues; check etcd and your admission webhooks",
    );
  }
}

async function publishTrust(session: Session, api: KubernetesApi): Promise<void> {
  const { trusted, rotation } = session.keys;
  const { changes, obsolete } = await planTrust(api, trusted, rotation !== undefined);
  if (changes.length + obsolete.length === 0 || (await session.isOutdated())) return;
  for (const change of changes) await applyChange(api, change);
  for (const path of obsolete) await remove(api, path);
  session.log({ step: "admit", what: "published the CAs", objects: changes.length });
}

async function answerCsrs(session: Session, api: KubernetesApi, tokens: BootstrapTokens): Promise<void> {
  const pending = (await list<Csr>(api, CSRS)).filter(
    ({ spec, status }) => [CLIENT_SIGNER, SERVING_SIGNER].includes(spec.signerName) && !status?.conditions?.length,
  );
  if (pending.length === 0) return;
  const [workers, nodes] = await Promise.all([session.cloud.workers(), list<RegisteredNode>(api, "/api/v1/nodes")]);
  const { region, controlPlanes } = session.target;
  for (const csr of pending) {
    const type = decideCsr(csr, { tokens, region, controlPlanes, workers, nodes, now: new Date() });
    if (type === undefined) continue;
    const { name } = csr.metadata;
    // The update includes the CSR's resourceVersion, so that the decision applies only to the CSR that was read.
    const content = { ...csr, status: { conditions: [{ type, status: "True", reason: "PalisadeReconcile" }] } };
    const { status } = await ask(api, "PUT", `${CSRS}/${encodeURIComponent(name)}/approval`, {
      type: "application/json",
      content,
    });
    if (status === 200) session.log({ step: "admit", what: type.toLowerCase(), csr: name });
    else if (status !== 404 && status !== 409) throw new Error(`answering a CSR failed with status ${status}`);
  }
}
