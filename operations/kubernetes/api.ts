/**
 * Implements the few Kubernetes API requests that the Lambda functions and the commands need, without a client library.
 */
import { type Agent, request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import type { CertificateAndKey } from "../../pki/bundle";
import type { HostAndPort } from "../reach";

/** The endpoint of a Kubernetes API server, and the TLS credentials for calling it. */
export interface KubernetesApiConnection {
  readonly server: HostAndPort;
  /** The server name that the API server's certificate must have. */
  readonly name: string;
  /**
   * The PEM certificates of the CAs that may have signed the API server's certificate. There are two during a key
   * rotation.
   */
  readonly authority: string;
  readonly client: CertificateAndKey;
  /** The name of a Node. If it is set, requests have the identity and the permissions of that node's kubelet. */
  readonly impersonatedNode?: string;
  /** If true, a request fails after five seconds even while its response is arriving. */
  readonly hasDeadline?: boolean;
  /** Connections to reuse, for requests that are safe to send twice. Without it, each request opens a new one. */
  readonly pool?: Agent | undefined;
}

const REQUEST_TIMEOUT_SECONDS = 5;
const BUSY_RETRIES = 3;
const CLOSED_CONNECTION_CODES = ["ECONNRESET", "EPIPE"];

class NoAnswerError extends Error {}

export interface KubernetesMetadata {
  readonly name: string;
  readonly creationTimestamp: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

export interface KubernetesCondition {
  readonly type: string;
  readonly status: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

/** A Kubernetes object whose status may have conditions. */
export interface ObjectWithConditions {
  readonly status?: { readonly conditions?: readonly KubernetesCondition[] };
}

export interface KubernetesNode {
  readonly metadata: KubernetesMetadata;
  readonly spec?: {
    readonly providerID?: string;
    readonly unschedulable?: boolean;
    readonly taints?: readonly { readonly key: string }[];
  };
  readonly status?: {
    readonly conditions?: readonly KubernetesCondition[];
    readonly nodeInfo?: { readonly systemUUID: string };
    readonly addresses?: readonly { readonly type: string; readonly address: string }[];
  };
}

/** Returns the Kubernetes version of an API server, such as "v1.36.2", or undefined if the server isn't ready. */
export async function readApiServerVersionIfReady(api: KubernetesApiConnection): Promise<string | undefined> {
  const probe = { ...api, hasDeadline: true, pool: undefined };
  const [ready, version] = await Promise.all([
    sendKubernetesRequest(probe, "GET", "/readyz"),
    sendKubernetesRequest(probe, "GET", "/version"),
  ]);
  if (ready.status !== 200 || version.status !== 200) return undefined;
  return (JSON.parse(version.text) as { readonly gitVersion: string }).gitVersion;
}

/**
 * Deletes the Node objects that have this IP address and were created before `launched`, the launch time of the
 * instance that now has the address. Returns their names. Rejects if the API returns an error.
 */
export async function deleteStaleNodeObjectsAtAddress(
  api: KubernetesApiConnection,
  address: string,
  launched: Date,
): Promise<readonly string[]> {
  const names = (await listNodesWithAddress(api, address))
    .filter(({ metadata }) => Date.parse(metadata.creationTimestamp) < launched.getTime())
    .map(({ metadata }) => metadata.name);
  for (const name of names) await deleteKubernetesObject(api, getNodeApiPath(name));
  return names;
}

export function getNodeApiPath(name: string): string {
  return `/api/v1/nodes/${encodeURIComponent(name)}`;
}

/** Deletes the object at an API path. It succeeds if the object is already gone. */
export async function deleteKubernetesObject(api: KubernetesApiConnection, path: string): Promise<void> {
  const { status } = await sendKubernetesRequest(api, "DELETE", path);
  if (status >= 300 && status !== 404) throw new Error(`deleting ${path} failed with status ${status}`);
}

/** Returns the objects of the collection at an API path. Rejects if the API returns an error. */
export async function listKubernetesObjects<T>(api: KubernetesApiConnection, path: string): Promise<readonly T[]> {
  const { status, text } = await sendGetWithRetries(api, path);
  if (status !== 200) throw new Error(`listing ${path} failed with status ${status}`);
  return (JSON.parse(text) as { readonly items: readonly T[] }).items;
}

/**
 * Lists a core API resource, such as "pods", page by page to avoid timeouts. Each page has the continue token for the
 * following page in `next`. `query` may set the page size in `limit`, and a token to resume from in `continue`.
 */
export async function* listKubernetesObjectPages<T>(
  api: KubernetesApiConnection,
  resource: string,
  query: Readonly<Record<string, string>>,
): AsyncIterable<{ readonly items: readonly T[]; readonly next: string }> {
  let next = query["continue"] ?? "";
  do {
    const { status, text } = await sendGetWithRetries(
      api,
      `/api/v1/${resource}?${new URLSearchParams({ limit: "100", ...query, continue: next })}`,
    );
    // If the continue token has expired, the 410 response includes a new one that resumes at the latest resourceVersion.
    const canResume = status === 410 && text.includes('"continue"');
    if (status !== 200 && !canResume) throw new Error(`listing ${resource} failed with status ${status}`);
    const page = JSON.parse(text) as {
      readonly items?: readonly T[];
      readonly metadata: { readonly continue?: string };
    };
    next = page.metadata.continue ?? "";
    yield { items: page.items ?? [], next };
  } while (next !== "");
}

/** Returns the object at an API path, or undefined if it doesn't exist. Rejects if the API returns another error. */
export async function findKubernetesObject<T>(api: KubernetesApiConnection, path: string): Promise<T | undefined> {
  const { status, text } = await sendGetWithRetries(api, path);
  if (status === 404) return undefined;
  if (status !== 200) throw new Error(`reading ${path} failed with status ${status}`);
  return JSON.parse(text) as T;
}

/**
 * Sends a GET request, and retries after status 429 or a timeout.
 *
 * The first request for a custom resource starts its watch cache, and gets status 429 until the cache is filled. A
 * ready API server can also time out after a restore, when every client lists everything again.
 */
export async function sendGetWithRetries(
  api: KubernetesApiConnection,
  path: string,
  retries = BUSY_RETRIES,
): ReturnType<typeof sendKubernetesRequest> {
  const answer = await sendKubernetesRequest(api, "GET", path).catch((error: unknown) => {
    if (error instanceof NoAnswerError) return sendKubernetesRequest(api, "GET", path);
    throw error;
  });
  if (answer.status !== 429 || retries === 0) return answer;
  await sleep(1000);
  return await sendGetWithRetries(api, path, retries - 1);
}

export function listKubernetesNodes(api: KubernetesApiConnection): Promise<readonly KubernetesNode[]> {
  return listKubernetesObjects(api, "/api/v1/nodes");
}

/**
 * Returns the Node objects whose internal IP address is `address`. There can be several after an instance was replaced.
 */
export async function listNodesWithAddress(
  api: KubernetesApiConnection,
  address: string,
): Promise<readonly KubernetesNode[]> {
  return (await listKubernetesNodes(api)).filter((node) => getNodeInternalIp(node) === address);
}

export function getNodeInternalIp({ status }: KubernetesNode): string | undefined {
  return status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
}

export function hasReadyCondition({ status }: ObjectWithConditions): boolean {
  return status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
}

/**
 * Sends one request to the Kubernetes API, and returns the response's status and body, whatever the status is. Rejects
 * if the connection fails, or if nothing arrives for five seconds. A long response may take longer, because the
 * bastion's tunnel carries only about 1 MB a second. The wait for a free connection of the pool doesn't count.
 */
export async function sendKubernetesRequest(
  api: Omit<KubernetesApiConnection, "client"> & { readonly client: CertificateAndKey | { readonly token: string } },
  method: string,
  path: string,
  body?: { readonly type: string; readonly content: object },
): Promise<{ readonly status: number; readonly text: string }> {
  const { server, name, authority, client, impersonatedNode, hasDeadline, pool } = api;
  const payload = body && (Buffer.isBuffer(body.content) ? body.content : Buffer.from(JSON.stringify(body.content)));
  const timeout = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const answer = new Promise<{ readonly status: number; readonly text: string }>((resolve, reject) => {
    const options = {
      ...server,
      method,
      path,
      ca: authority,
      ...("crt" in client && { cert: client.crt, key: client.key }),
      servername: name,
      agent: pool ?? false,
      headers: {
        // The content length is set explicitly, because Node.js sets none for DELETE. The API server would then ignore
        // the body and its preconditions.
        ...(body && { "content-type": body.type, "content-length": payload?.length }),
        ...("token" in client && { authorization: `Bearer ${client.token}` }),
        ...(impersonatedNode && {
          "impersonate-user": `system:node:${impersonatedNode}`,
          "impersonate-group": "system:nodes",
        }),
      },
      signal: timeout.signal,
    };
    const fail = (error: Error): void =>
      reject(
        options.signal.aborted
          ? new NoAnswerError(
              `${method} ${path}: the Kubernetes API did not answer within ${REQUEST_TIMEOUT_SECONDS} s`,
            )
          : error,
      );
    request(options, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        if (!hasDeadline) timer?.refresh();
      });
      response.on("error", fail);
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }));
    })
      .on("socket", () => {
        timer = setTimeout(() => timeout.abort(), REQUEST_TIMEOUT_SECONDS * 1000);
      })
      .on("error", fail)
      .end(payload);
  }).finally(() => clearTimeout(timer));
  return await answer.catch((error: NodeJS.ErrnoException) => {
    if (pool === undefined || !CLOSED_CONNECTION_CODES.includes(error.code ?? "")) throw error;
    // The server may close a kept connection at any time, and may have closed the pool's other connections too.
    return sendKubernetesRequest({ ...api, pool: undefined }, method, path, body);
  });
}
