/**
 * Downloads through the same proxy, and with the same CAs, as the AWS clients. The `fetch` of Node.js takes no agent,
 * and in Node.js 22.12 it knows no proxy.
 */
import type { IncomingMessage } from "node:http";
import { type Agent, request as requestHttps } from "node:https";
import { Readable } from "node:stream";
import { createDownloadAgent } from "./aws-connection";

/** The options of `fetch` that downloads need. Headers follow a redirect to any host, so they must hold no secret. */
export interface DownloadRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal?: AbortSignal;
  /** The only CA certificates to trust, as PEM. */
  readonly ca?: string;
}

// These limits and statuses are those of `fetch`.
const MAX_REDIRECTS = 20;
const IDLE_MILLISECONDS = 300_000;
const REDIRECTS_TO_GET = [301, 302, 303];
const REDIRECTS = [...REDIRECTS_TO_GET, 307, 308];
const STATUSES_WITHOUT_BODY = [204, 205, 304];

/** Works like `fetch`, and applies HTTPS_PROXY, NO_PROXY and AWS_CA_BUNDLE to an https URL. */
export async function fetchWithProxyAndCa(
  url: string,
  request: DownloadRequest = {},
  redirects = 0,
): Promise<Response> {
  const agent = new URL(url).protocol === "https:" ? createDownloadAgent(request.ca) : undefined;
  if (agent === undefined) return await fetch(url, request);
  const message = await send(url, request, agent);
  const { statusCode: status = 0, headersDistinct } = message;
  const { location } = message.headers;
  if (REDIRECTS.includes(status) && location !== undefined) {
    message.destroy();
    if (redirects === MAX_REDIRECTS) throw new Error("too many redirects");
    const { body: _, ...withoutBody } = request;
    const next = REDIRECTS_TO_GET.includes(status) ? { ...withoutBody, method: "GET" } : request;
    return await fetchWithProxyAndCa(new URL(location, url).href, next, redirects + 1);
  }
  const hasBody = !STATUSES_WITHOUT_BODY.includes(status);
  if (!hasBody) message.resume();
  const headers = Object.entries(headersDistinct).map(([name, values = []]): [string, string] => [
    name,
    values.join(", "),
  ]);
  const response = new Response(
    hasBody ? (Readable.toWeb(message, { strategy: { highWaterMark: 1 } }) as ReadableStream) : null,
    { status, headers },
  );
  return Object.defineProperty(response, "url", { value: url });
}

function send(url: string, { body, ...options }: DownloadRequest, agent: Agent): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = { "user-agent": "node", "accept-encoding": "identity", ...options.headers };
    const request = requestHttps(url, { ...options, headers, agent }, resolve);
    const giveUp = () => request.destroy(Object.assign(new Error("timed out"), { code: "ETIMEDOUT" }));
    request.setTimeout(IDLE_MILLISECONDS, giveUp).on("error", reject).end(body);
  });
}
