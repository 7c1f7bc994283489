/**
 * Finds kubelets whose certificate signing requests (CSRs) go unanswered. A kubelet requests its next certificate after
 * 70 to 90% of the lifetime, and keeps requesting it, so this check fires weeks before a certificate expires. It reads
 * CSRs because no Lambda function has a network path to the kubelets themselves.
 */
import { CLIENT_SIGNER, type Csr, SERVING_SIGNER } from "../reconcile/csr-decision";
import { allNodes, type KubernetesApi, list } from "./api";

const MINUTE = 60_000;
/** The time after which a kubelet abandons its CSR and creates another (certificateWaitTimeout in client-go). */
const WAIT = 15 * MINUTE;
/**
 * A kubelet that has created no CSR for this long is either gone or has its certificate. Abandoned CSRs remain for a
 * day, and issued ones for an hour.
 */
const SILENCE = 2 * WAIT;
const NODE = "system:node:";
const KINDS: Readonly<Record<string, string>> = { [SERVING_SIGNER]: "serving", [CLIENT_SIGNER]: "client" };

export interface KubeletCsr {
  readonly metadata: Csr["metadata"];
  readonly spec: Pick<Csr["spec"], "signerName" | "username">;
  readonly status?: { readonly certificate?: string };
}

/** Returns one message for each kubelet that has waited too long for a certificate. Rejects if the API fails. */
export async function listWaitingKubelets(api: KubernetesApi, now: Date): Promise<readonly string[]> {
  const csrs = await list<KubeletCsr>(api, "/apis/certificates.k8s.io/v1/certificatesigningrequests");
  const nodes = csrs.length === 0 ? [] : await allNodes(api);
  return describeWaits(csrs, new Set(nodes.map(({ metadata }) => metadata.name)), now);
}

/**
 * Returns one message for each kubelet that has waited more than 15 minutes for a certificate. Any CSR without a
 * certificate counts as waiting, whether it is pending, denied, or approved but never signed.
 */
export function describeWaits(csrs: readonly KubeletCsr[], nodes: ReadonlySet<string>, now: Date): readonly string[] {
  const readTime = ({ metadata }: KubeletCsr): number => Date.parse(metadata.creationTimestamp);
  const waits = new Map<string, { readonly first: number; readonly last: number; readonly spec: KubeletCsr["spec"] }>();
  for (const csr of csrs.toSorted((a, b) => readTime(a) - readTime(b))) {
    const { spec, status } = csr;
    if (KINDS[spec.signerName] === undefined) continue;
    const key = `${spec.signerName} ${spec.username}`;
    const last = readTime(csr);
    const earlier = waits.get(key);
    const first = earlier !== undefined && last - earlier.last < SILENCE ? earlier.first : last;
    if (status?.certificate !== undefined) waits.delete(key);
    else waits.set(key, { spec, last, first });
  }
  return [...waits.values()].flatMap(({ first, last, spec: { username, signerName } }) => {
    const node = username.startsWith(NODE) ? username.slice(NODE.length) : undefined;
    // A joining worker has no Node yet, so only a repeated CSR shows that its instance wasn't terminated in the
    // meantime.
    const exists = node === undefined ? last - first >= WAIT : nodes.has(node);
    const isAlive = now.getTime() - last < SILENCE && exists;
    const waited = now.getTime() - first;
    if (!isAlive || waited <= WAIT) return [];
    return `${node ?? "a joining node"} has waited ${Math.floor(waited / MINUTE)} min for a ${KINDS[signerName]} certificate`;
  });
}
