/** The few requests that the function makes to the Kubernetes API, to one control plane at a time. */
import { request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import type { CertificateAndKey } from "../../pki/bundle";
import type { HostAndPort } from "../reach";

export interface KubernetesApi {
  readonly server: HostAndPort;
  /** The name in the API server's certificate. */
  readonly name: string;
  /** Certificate of the cluster's CA. */
  readonly authority: string;
  readonly client: CertificateAndKey;
}

const SECONDS = 5;
const BUSY_RETRIES = 3;

class NoAnswerError extends Error {}

export interface Metadata {
  readonly name: string;
  readonly creationTimestamp: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

export interface Conditioned {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export interface KubernetesNode {
  readonly metadata: Metadata;
  readonly spec?: {
    readonly providerID?: string;
    readonly unschedulable?: boolean;
    readonly taints?: readonly { readonly key: string }[];
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly nodeInfo?: { readonly systemUUID: string };
    readonly addresses?: readonly { readonly type: string; readonly address: string }[];
  };
}

/** The release of an API server, such as "v1.36.2"; undefined if the server isn't ready. */
export async function readyRelease(api: KubernetesApi): Promise<string | undefined> {
  const [ready, version] = await Promise.all([ask(api, "GET", "/readyz"), ask(api, "GET", "/version")]);
  if (ready.status !== 200 || version.status !== 200) return undefined;
  return (JSON.parse(version.text) as { readonly gitVersion: string }).gitVersion;
}

/**
 * Deletes the nodes that had this address before its current instance was launched, and returns their names. Rejects if
 * the API refuses.
 */
export async function deleteFormerNodes(
  api: KubernetesApi,
  address: string,
  launched: Date,
): Promise<readonly string[]> {
  const names = (await nodesAt(api, address))
    .filter(({ metadata }) => Date.parse(metadata.creationTimestamp) < launched.getTime())
    .map(({ metadata }) => metadata.name);
  for (const name of names) await remove(api, nodePath(name));
  return names;
}

export function nodePath(name: string): string {
  return `/api/v1/nodes/${encodeURIComponent(name)}`;
}

/** Succeeds if the object is gone already. */
export async function remove(api: KubernetesApi, path: string): Promise<void> {
  const { status } = await ask(api, "DELETE", path);
  if (status >= 300 && status !== 404) throw new Error(`deleting ${path} failed with status ${status}`);
}

/** Rejects if the API refuses. */
export async function list<T>(api: KubernetesApi, path: string): Promise<readonly T[]> {
  const { status, text } = await read(api, path);
  if (status !== 200) throw new Error(`listing ${path} failed with status ${status}`);
  return (JSON.parse(text) as { readonly items: readonly T[] }).items;
}

/** Lists in chunks to avoid timeouts. `query` may set `limit`, and `continue` to resume from a chunk's `next`. */
export async function* listPages<T>(
  api: KubernetesApi,
  resource: string,
  query: Readonly<Record<string, string>>,
): AsyncIterable<{ readonly items: readonly T[]; readonly next: string }> {
  let next = query["continue"] ?? "";
  do {
    const { status, text } = await read(
      api,
      `/api/v1/${resource}?${new URLSearchParams({ limit: "100", ...query, continue: next })}`,
    );
    // If the continue token has expired, the 410 response includes a new one that resumes at the latest resourceVersion.
    if (status !== 200 && !(status === 410 && text.includes('"continue"')))
      throw new Error(`listing ${resource} failed with status ${status}`);
    const page = JSON.parse(text) as {
      readonly items?: readonly T[];
      readonly metadata: { readonly continue?: string };
    };
    next = page.metadata.continue ?? "";
    yield { items: page.items ?? [], next };
  } while (next !== "");
}

/** Undefined if the object doesn't exist. Rejects if the API refuses. */
export async function find<T>(api: KubernetesApi, path: string): Promise<T | undefined> {
  const { status, text } = await read(api, path);
  if (status === 404) return undefined;
  if (status !== 200) throw new Error(`reading ${path} failed with status ${status}`);
  return JSON.parse(text) as T;
}

/**
 * The first request for a custom resource starts its watch cache, and gets status 429 until that is filled. After a
 * restore every client lists everything again, so a ready API server can miss the time limit.
 */
export async function read(api: KubernetesApi, path: string, retries = BUSY_RETRIES): ReturnType<typeof ask> {
  const answer = await ask(api, "GET", path).catch((error: unknown) => {
    if (error instanceof NoAnswerError) return ask(api, "GET", path);
    throw error;
  });
  if (answer.status !== 429 || retries === 0) return answer;
  await sleep(1000);
  return await read(api, path, retries - 1);
}

export function allNodes(api: KubernetesApi): Promise<readonly KubernetesNode[]> {
  return list(api, "/api/v1/nodes");
}

export async function nodesAt(api: KubernetesApi, address: string): Promise<readonly KubernetesNode[]> {
  return (await allNodes(api)).filter((node) => addressOfNode(node) === address);
}

export function addressOfNode({ status }: KubernetesNode): string | undefined {
  return status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
}

export function isReady({ status }: Conditioned): boolean {
  return status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
}

export async function ask(
  { server, name, authority, client }: KubernetesApi,
  method: string,
  path: string,
  body?: { readonly type: string; readonly content: object },
): Promise<{ readonly status: number; readonly text: string }> {
  const payload = body && (Buffer.isBuffer(body.content) ? body.content : Buffer.from(JSON.stringify(body.content)));
  return await new Promise((resolve, reject) => {
    const options = {
      ...server,
      method,
      path,
      ca: authority,
      cert: client.crt,
      key: client.key,
      servername: name,
      agent: false,
      // Node sets no length for DELETE, and the API server would then ignore the body and its preconditions.
      ...(body === undefined ? {} : { headers: { "content-type": body.type, "content-length": payload?.length } }),
      signal: AbortSignal.timeout(SECONDS * 1000),
    };
    const fail = (error: Error): void =>
      reject(
        options.signal.aborted
          ? new NoAnswerError(`${method} ${path}: the Kubernetes API did not answer within ${SECONDS} s`)
          : error,
      );
    request(options, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("error", fail);
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }));
    })
      .on("error", fail)
      .end(payload);
  });
}
