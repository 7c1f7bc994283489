/** Manages the bootstrap tokens and RBAC bindings that determine which credentials Kubernetes accepts. */
import { isDeepStrictEqual } from "node:util";
import { CERTIFICATE_GROUPS } from "../../model/kubernetes/people";
import { digestToken } from "../../pki/join-tokens";
import { ask, type KubernetesApi, list } from "./api";

/** The bootstrap tokens with which control plane nodes and workers join the cluster. */
export interface BootstrapTokens {
  readonly controlPlane: string;
  readonly worker: string;
  /**
   * The second set of tokens that exists during a rotation. Its tokens stay enabled, and its groups stay bound to their
   * roles.
   */
  readonly accepted?: Omit<BootstrapTokens, "accepted">;
}

/** Talos' group for bootstrap tokens. kube-controller-manager approves this group's CSRs for any node name. */
export const AUTO_APPROVED_GROUP = "system:bootstrappers:nodes";
/** The group of the workers' bootstrap token. It may create CSRs, which only the reconcile Lambda function approves. */
const WORKER_GROUP = "system:bootstrappers:palisade-workers";

const TOKEN_TYPE = "bootstrap.kubernetes.io/token";
const USAGE = "usage-bootstrap-authentication";
const SECRETS = "/api/v1/namespaces/kube-system/secrets";
const RBAC = "rbac.authorization.k8s.io";

interface TokenSecret {
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
}

/** A Kubernetes object to write with server-side apply, and its API path. */
interface Change {
  readonly path: string;
  readonly content: object;
}

/**
 * Returns the changes that would bring the bootstrap tokens and RBAC bindings up to date, without applying them. The
 * list is empty unless the cluster is new, upgraded or restored, or the tokens were rotated.
 */
export async function planCredentials(api: KubernetesApi, tokens: BootstrapTokens): Promise<readonly Change[]> {
  const sets = tokens.accepted === undefined ? [tokens] : [tokens, tokens.accepted];
  // The digests are sorted, so that no binding changes when a rotation swaps the two sets of tokens.
  const digests = sets.map(({ controlPlane }) => digestToken(controlPlane)).sort();
  const changes = await Promise.all([
    planTokens(api, sets),
    ...Object.values(CERTIFICATE_GROUPS).flatMap(({ prefix, bindings }) => {
      const groups = digests.map((digest) => prefix + digest);
      return Object.entries(bindings).map(([name, role]) => planBinding(api, name, role, groups));
    }),
    planBinding(api, "palisade:joining-workers", "system:node-bootstrapper", [WORKER_GROUP]),
  ]);
  return changes.flat();
}

/** Writes an object with a forced server-side apply, as the field manager palisade-reconcile. */
export async function applyChange(api: KubernetesApi, { path, content }: Change): Promise<void> {
  const body = { type: "application/apply-patch+yaml", content };
  const { status } = await ask(api, "PATCH", `${path}?fieldManager=palisade-reconcile&force=true`, body);
  if (status >= 300) throw new Error(`applying ${path} failed with status ${status}`);
}

async function planTokens(api: KubernetesApi, sets: readonly BootstrapTokens[]): Promise<readonly Change[]> {
  const existing = await list<TokenSecret>(api, `${SECRETS}?fieldSelector=type%3D${TOKEN_TYPE}`);
  const current = sets.flatMap(({ worker, controlPlane }) => [
    describeToken(worker, WORKER_GROUP),
    describeToken(controlPlane, AUTO_APPROVED_GROUP),
  ]);
  const find = (secrets: readonly TokenSecret[], { metadata }: TokenSecret): TokenSecret | undefined =>
    secrets.find((one) => one.metadata.name === metadata.name);
  // Old tokens are disabled instead of deleted, because Talos may recreate a missing token from a node whose
  // configuration still has it.
  const disabled = existing
    .filter((secret) => find(current, secret) === undefined && canJoin(secret))
    .map(({ metadata: { name }, data }) => ({ metadata: { name }, data: { ...data, [USAGE]: btoa("false") } }));
  return [...disabled, ...current]
    .filter((secret) =>
      Object.entries(secret.data ?? {}).some(([key, value]) => find(existing, secret)?.data?.[key] !== value),
    )
    .map((secret) => ({
      path: `${SECRETS}/${secret.metadata.name}`,
      content: { apiVersion: "v1", kind: "Secret", type: TOKEN_TYPE, ...secret },
    }));
}

function canJoin({ data }: TokenSecret): boolean {
  const groups = atob(data?.["auth-extra-groups"] ?? "").split(",");
  return groups.includes(AUTO_APPROVED_GROUP) || groups.includes(WORKER_GROUP);
}

function describeToken(token: string, group: string): TokenSecret {
  const [id = "", secret = ""] = token.split(".");
  return {
    metadata: { name: `bootstrap-token-${id}` },
    data: {
      "token-id": btoa(id),
      "token-secret": btoa(secret),
      [USAGE]: btoa("true"),
      "auth-extra-groups": btoa(group),
    },
  };
}

async function planBinding(
  api: KubernetesApi,
  name: string,
  role: string,
  groups: readonly string[],
): Promise<readonly Change[]> {
  const path = `/apis/${RBAC}/v1/clusterrolebindings/${name}`;
  const subjects = groups.map((group) => ({ apiGroup: RBAC, kind: "Group", name: group }));
  const { status, text } = await ask(api, "GET", path);
  if (status === 200 && isDeepStrictEqual((JSON.parse(text) as { readonly subjects?: unknown }).subjects, subjects))
    return [];
  const roleRef = { apiGroup: RBAC, kind: "ClusterRole", name: role };
  return [
    { path, content: { apiVersion: `${RBAC}/v1`, kind: "ClusterRoleBinding", metadata: { name }, roleRef, subjects } },
  ];
}
