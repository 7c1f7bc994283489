/**
 * Answers the requests about key rotation that the `up`, `status` and `rotate` commands send to the reconcile Lambda
 * function. No response contains a secret key or the data of a Secret.
 */

import type { ClusterStatus, ClusterTarget } from "../../model/control-plane/cluster-target";
import {
  NEVER_ROTATED_KEYS_STAGE,
  parseKeyRotation,
  ROTATION_STAGE_ANNOTATION,
  UNKNOWN_ROTATION_STAGE,
} from "../../model/control-plane/key-rotation";
import { groupByKey } from "../../model/grouping";
import { omitUndefined } from "../../model/optional-properties";
import { deriveBackupSignerPublicKey } from "../../pki/backup-signature";
import { toPublicJsonWebKey } from "../../pki/json-web-keys";
import { abbreviateList } from "../health-readings";
import {
  getNodeInternalIp,
  type KubernetesApiConnection,
  listKubernetesNodes,
  listKubernetesObjectPages,
  listKubernetesObjects,
  sendKubernetesRequest,
} from "../kubernetes/api";
import { listUnfinishedPods, mountsServiceAccountToken } from "../kubernetes/pods";
import { planCaTrustChanges } from "../kubernetes/trust";
import { ClusterSession, type ReconcileDependencies } from "./session";

/** The addresses of the nodes, grouped by the key rotation stage that each node has reached, such as "2-issue". */
type NodesByKeys = Readonly<Record<string, readonly string[]>>;

/** The progress of a key rotation, as the reconcile Lambda function reports it to the `rotate` command. */
export interface KeyRotationReport {
  /** The key rotation stage of the machine configuration in Secrets Manager, such as "2-issue" or "original". */
  readonly stored: string;
  readonly nodes: NodesByKeys;
  /**
   * The public keys with which backups are or were signed. Each is derived from one etcd encryption key, and they are
   * in the order of those keys:
   *
   * - the key that currently encrypts
   * - the other key of the rotation
   * - former keys
   */
  readonly signers: readonly string[];
  /** Messages about what the next stage of the key rotation would break. Each message includes the fix. */
  readonly obstacles: readonly string[];
  /**
   * The launch time of the newest control plane instance, in milliseconds since the epoch. Until this time, an old API
   * server may have signed service account tokens with the old key. The `rotate` command therefore waits until the
   * lifetime of a token has passed since this time.
   */
  readonly rolled: number;
}

/** The result of one request to re-encrypt Kubernetes Secrets with the current etcd encryption key. */
export interface SecretReencryptionResult {
  readonly count: number;
  readonly failed: readonly string[];
  /** The Kubernetes list continue token from which the next request resumes. It is empty after the last Secret. */
  readonly next: string;
}

interface Secret {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly data?: { readonly token?: string };
}

/** The number of Secrets in each page of the list. It is small, because one Secret can be as large as 1 MiB. */
const SECRETS_AT_ONCE = "10";
const REWRITE_MILLISECONDS = 20_000;

/** Returns the fields of the cluster's status that contain the digests of its keys and the state of a key rotation. */
export function buildKeyRotationStatus(
  { keyDigests: keys, keys: { rotation: stored } }: ClusterSession,
  nodes?: NodesByKeys,
): Pick<ClusterStatus, "keys" | "rotation"> {
  return { keys, ...(stored !== undefined && { rotation: { stored, ...omitUndefined({ nodes }) } }) };
}

/**
 * Returns the digests of the cluster's keys and the stage of its key rotation, for the cluster's status. If the keys
 * were ever rotated and the Kubernetes API responds, the result also shows which stage each node has reached.
 */
export async function readKeyRotationStatus(
  session: ClusterSession,
): Promise<Pick<ClusterStatus, "keys" | "rotation">> {
  const api = session.keys.rotation === undefined ? undefined : await session.readyKubernetes();
  return buildKeyRotationStatus(session, api && (await groupNodesByKeys(session, api).catch(() => undefined)));
}

/**
 * Groups the nodes' addresses by the key rotation stage in their Node annotations. The addresses come from the plan and
 * EC2 instead of the Node objects, because a terminated instance may have left its Node behind, and a new one may not
 * have a Node yet.
 */
async function groupNodesByKeys({ cloud, target }: ClusterSession, api: KubernetesApiConnection): Promise<NodesByKeys> {
  const [nodes, workers] = await Promise.all([listKubernetesNodes(api), cloud.workers()]);
  const annotated = new Map(
    nodes.map((node) => [
      getNodeInternalIp(node),
      node.metadata.annotations?.[ROTATION_STAGE_ANNOTATION] ?? NEVER_ROTATED_KEYS_STAGE,
    ]),
  );
  const byKeys = groupByKey(
    [...target.controlPlanes, ...workers].map(({ address }) => address),
    (address) => annotated.get(address) ?? UNKNOWN_ROTATION_STAGE,
  );
  return Object.fromEntries(byKeys);
}

/** Reports the progress of a key rotation, and what blocks its next stage. It changes nothing. */
export async function inspectKeyRotation(
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
): Promise<KeyRotationReport> {
  const session = await ClusterSession.open(target, dependencies);
  const api = await requireApi(session);
  const { rotation: stored = NEVER_ROTATED_KEYS_STAGE, secretboxKeys } = session.keys;
  const { stage } = parseKeyRotation(stored);
  const nodes = await groupNodesByKeys(session, api);
  return {
    stored,
    nodes,
    signers: secretboxKeys.map((secretboxEncryptionSecret) =>
      deriveBackupSignerPublicKey({ secretboxEncryptionSecret }),
    ),
    obstacles: await listObstacles(stage, session, api, nodes),
    rolled: Math.max(0, ...(await session.cloud.instances()).map(({ launched }) => launched.getTime())),
  };
}

/** Returns what would break if the key rotation moved on from `stage` to the next stage. */
async function listObstacles(
  stage: ReturnType<typeof parseKeyRotation>["stage"],
  session: ClusterSession,
  api: KubernetesApiConnection,
  nodes: NodesByKeys,
): Promise<readonly string[]> {
  if (stage === "drop") return [];
  if (stage === "accept") return await listUntrustingPods(session, api, nodes);
  return await listOldTokens(session, api);
}

/**
 * Returns a message if a namespace's kube-root-ca.crt ConfigMap lacks the new CA, or if pods started before the new CA
 * was added to it. Those pods block the rotation, because most programs read their trusted CAs only when they start.
 */
async function listUntrustingPods(
  { keys }: ClusterSession,
  api: KubernetesApiConnection,
  nodes: NodesByKeys,
): Promise<readonly string[]> {
  const { changes, published } = await planCaTrustChanges(api, keys.trusted, true);
  if (changes.length > 0 || published === undefined)
    return ["not every namespace has the new CA yet; wait a minute, or read the log of the reconcile function"];
  const pods: string[] = [];
  const hosts = new Set(Object.values(nodes).flat());
  for await (const { metadata, spec, status } of listUnfinishedPods(api)) {
    if (!mountsServiceAccountToken(spec) || !hosts.has(status?.hostIP ?? "")) continue;
    // The containers' start times are checked instead of the pod's. When a control plane node is replaced, the Node
    // keeps its name, so its pods keep their old start time although their containers have restarted.
    const starts = (status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? []);
    if (starts.some((start) => Date.parse(start) < Date.parse(published)))
      pods.push(`${metadata.namespace}/${metadata.name}`);
  }
  return pods.length === 0
    ? []
    : [`pods started before they could read the new CA: ${abbreviateList(pods)}; restart them`];
}

/**
 * Returns a message if Secrets contain service account tokens that were signed with an old key. Kubernetes never renews
 * the token in a Secret.
 */
async function listOldTokens({ keys }: ClusterSession, api: KubernetesApiConnection): Promise<readonly string[]> {
  const { kid = "" } = toPublicJsonWebKey(keys.serviceAccountKey);
  const readHeader = (token: string): string => String(Buffer.from(atob(token).split(".")[0] ?? "", "base64url"));
  const names = (
    await listKubernetesObjects<Secret>(api, "/api/v1/secrets?fieldSelector=type%3Dkubernetes.io/service-account-token")
  )
    .filter(({ data }) => data?.token && !readHeader(data.token).includes(kid))
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  return names.length === 0
    ? []
    : [
        `Secrets have a service account token of the old key: ${abbreviateList(names)}; give their users a token that expires (kubectl create token), and delete these Secrets`,
      ];
}

/**
 * Stores Secrets again with the current encryption key, for about 20 seconds, starting at the continue token `from`.
 * Each Secret gets an empty patch, which changes nothing, but causes the API server to store the Secret again if
 * another key has encrypted it.
 */
export async function reencryptSecrets(
  from: string,
  target: ClusterTarget,
  dependencies: ReconcileDependencies,
): Promise<SecretReencryptionResult> {
  const api = await requireApi(await ClusterSession.open(target, dependencies));
  const end = Date.now() + REWRITE_MILLISECONDS;
  const failed: string[] = [];
  const rewrite = async ({ metadata: { namespace, name } }: Secret): Promise<void> => {
    const patch = { type: "application/merge-patch+json", content: {} };
    const { status } = await sendKubernetesRequest(
      api,
      "PATCH",
      `/api/v1/namespaces/${namespace}/secrets/${name}`,
      patch,
    );
    if (status !== 200 && status !== 404) failed.push(`${namespace}/${name} (status ${status})`);
  };
  let count = 0;
  for await (const { items, next } of listKubernetesObjectPages<Secret>(api, "secrets", {
    limit: SECRETS_AT_ONCE,
    continue: from,
  })) {
    await Promise.all(items.map(rewrite));
    count += items.length;
    if (Date.now() > end) return { count, failed, next };
  }
  return { count, failed, next: "" };
}

async function requireApi(session: ClusterSession): Promise<KubernetesApiConnection> {
  const api = await session.readyKubernetes();
  if (api === undefined)
    throw new Error("the key rotation cannot proceed, because no API server is ready; try again when one is");
  return api;
}
