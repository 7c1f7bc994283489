/**
 * Applies HTTPS_PROXY, NO_PROXY and AWS_CA_BUNDLE to AWS clients and downloads. The AWS CLI and Pulumi's AWS provider
 * honor these variables, but the SDK for JavaScript doesn't, and Node.js 22.12 has no proxy support of its own.
 */
import { readFileSync } from "node:fs";
import { request as requestHttp } from "node:http";
import { Agent, type RequestOptions, request as requestHttps } from "node:https";
import { isIP, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { createSecureContext, getCACertificates, rootCertificates, type SecureContext } from "node:tls";
import { tryOrUndefined } from "../pki/attempt";
import { AwsConnectionError } from "./aws-failure";

/** The timeouts of the SDK's request handler, in milliseconds. */
export interface AwsTimeouts {
  readonly connectionTimeout: number;
  readonly socketTimeout: number;
}

/** The time that a proxy has to accept a connection and to connect to AWS, in milliseconds. */
const PROXY_TIMEOUT = 5_000;

/**
 * Returns the client settings for the proxy and the CA bundle of the environment, or undefined if it has neither.
 * Throws an `AwsConnectionError` if the bundle can't be read.
 */
export function buildConnectionSettings(timeouts: AwsTimeouts): object | undefined {
  const proxy = readVariable("HTTPS_PROXY");
  const ca = readCaBundle();
  if (proxy === undefined && ca === undefined) return undefined;
  const requestHandler = {
    ...timeouts,
    // The SDK waits longer than the agent, whose error names the proxy.
    ...(proxy !== undefined && { connectionTimeout: PROXY_TIMEOUT + 1_000 }),
    // The SDK gets an agent and not its options, because it would ignore those for a large upload to S3.
    httpsAgent: new AwsAgent(proxy, readVariable("NO_PROXY") ?? "", ca),
  };
  // The SDK passes `clientConfig` to the clients that its credential providers create, such as those of IAM Identity
  // Center.
  return { requestHandler, clientConfig: { requestHandler } };
}

/**
 * Returns an agent for hosts outside AWS, or undefined if there is neither a proxy nor a CA bundle. It trusts the usual
 * CAs too, because the bundle has to cover only AWS.
 *
 * @param onlyCa The CA certificates to trust instead of all those.
 */
export function createDownloadAgent(onlyCa?: string): Agent | undefined {
  const proxy = readVariable("HTTPS_PROXY");
  if (onlyCa !== undefined) return new AwsAgent(proxy, readVariable("NO_PROXY") ?? "", onlyCa);
  const ca = readCaBundle();
  if (proxy === undefined && ca === undefined) return undefined;
  return new AwsAgent(proxy, readVariable("NO_PROXY") ?? "", ca && [...listDefaultCas(), ca].join("\n"));
}

function listDefaultCas(): readonly string[] {
  // Node.js has this function from 22.15 on.
  if (typeof getCACertificates === "function") return getCACertificates();
  const extra = tryOrUndefined(() => readFileSync(process.env["NODE_EXTRA_CA_CERTS"] ?? "", "utf8"));
  return [...rootCertificates, extra ?? ""];
}

/** Returns a variable's value. As in Pulumi's providers, the upper-case name comes first, and empty means unset. */
function readVariable(name: string): string | undefined {
  return process.env[name] || process.env[name.toLowerCase()] || undefined;
}

/** Returns the PEM certificates in the file that AWS_CA_BUNDLE names, or undefined if the variable isn't set. */
function readCaBundle(): string | undefined {
  const path = process.env["AWS_CA_BUNDLE"];
  if (!path) return undefined;
  let problem = "has no certificate";
  try {
    const text = readFileSync(path, "utf8");
    if (text.includes("CERTIFICATE-----")) return text;
  } catch (error) {
    problem = `cannot be read (${(error as NodeJS.ErrnoException).code})`;
  }
  throw new AwsConnectionError(`AWS_CA_BUNDLE: ${problem}, got ${JSON.stringify(path)}`, {
    next: "set it to the absolute path of a PEM file with CA certificates, or unset it",
  });
}

/**
 * Returns whether a value of NO_PROXY exempts a host from the proxy. An entry is "*", or a name or an address with an
 * optional port. A name also covers the names below it, with or without "." or "*." before it.
 */
export function isExemptFromProxy(noProxy: string, host: string, port: number): boolean {
  const targets = [`.${host}`, `.${host}:${port}`].map((target) => target.toLowerCase());
  return (noProxy.toLowerCase().match(/[^\s,]+/g) ?? []).some(
    (entry) => entry === "*" || targets.some((target) => target.endsWith(entry.replace(/^(?:\*?\.)?/, "."))),
  );
}

/** The TLS contexts by their CA certificates. They are shared, because a bundle may have hundreds of certificates. */
const SECURE_CONTEXTS = new Map<string | undefined, SecureContext>();

/** An HTTPS agent that can connect through a proxy, and can trust a bundle's CAs instead of those of Node.js. */
class AwsAgent extends Agent {
  readonly #proxy: string | undefined;
  readonly #noProxy: string;
  readonly #ca: string | undefined;

  constructor(proxy: string | undefined, noProxy: string, ca: string | undefined) {
    // These are the settings of the SDK's own agent.
    super({ keepAlive: true, maxSockets: 50 });
    this.#proxy = proxy;
    this.#noProxy = noProxy;
    this.#ca = ca;
  }

  override createConnection(
    options: RequestOptions,
    callback?: (error: Error | null, stream: Duplex) => void,
  ): Duplex | null | undefined {
    const secureContext = SECURE_CONTEXTS.get(this.#ca) ?? createSecureContext({ ca: this.#ca });
    SECURE_CONTEXTS.set(this.#ca, secureContext);
    const connect = (more: object) => super.createConnection({ ...options, secureContext, ...more } as RequestOptions);
    const [host, port] = [String(options.host), Number(options.port)];
    if (this.#proxy === undefined || isExemptFromProxy(this.#noProxy, host, port)) return connect({});
    if (/^socks\w*:\/\//i.test(this.#proxy)) {
      warnOfSocksProxy();
      return connect({});
    }
    const finish = callback as (error: unknown, stream?: Duplex | null) => void;
    openTunnel(this.#proxy, `${isIP(host) === 6 ? `[${host}]` : host}:${port}`, secureContext)
      .then((socket) => connect({ socket }))
      .then((stream) => finish(null, stream), finish);
    return undefined;
  }
}

let hasWarnedOfSocksProxy = false;

/**
 * Says once that a SOCKS proxy is not used. Such a proxy is no error, because it is how kubectl reaches a private API,
 * and kubectl's credential plugin inherits the variable.
 */
function warnOfSocksProxy(): void {
  if (hasWarnedOfSocksProxy) return;
  hasWarnedOfSocksProxy = true;
  process.stderr.write("Warning: HTTPS_PROXY is a SOCKS proxy, so Palisade connects directly.\n");
}

/** Asks a proxy for a tunnel to `target`, which is "host:port". Errors never contain the proxy's user or password. */
function openTunnel(proxy: string, target: string, secureContext: SecureContext): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const { url, headers } = parseProxy(proxy);
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const options = {
      host,
      port: url.port,
      // Node.js would otherwise verify the proxy's certificate against the name in the Host header.
      servername: isIP(host) === 0 ? host : "",
      secureContext,
      method: "CONNECT",
      path: target,
      headers: { ...headers, host: target },
      agent: false,
      timeout: PROXY_TIMEOUT,
    };
    const request = url.protocol === "https:" ? requestHttps(options) : requestHttp(options);
    // The SDK decides by the error's code whether it tries again.
    const fail = (code: string): void => {
      request.destroy();
      reject(
        new AwsConnectionError(`HTTPS_PROXY: ${url.host} did not open a connection to ${target} (${code})`, {
          code,
          next: "check the proxy's address, user, password and rules, or list the host in NO_PROXY",
        }),
      );
    };
    request
      .on("error", ({ code, name }: NodeJS.ErrnoException) => fail(code ?? name))
      .on("timeout", () => fail("ETIMEDOUT"))
      .on("connect", ({ statusCode = 0 }, socket) => {
        if (statusCode >= 200 && statusCode < 300) return resolve(socket.setTimeout(0));
        socket.destroy();
        fail(`HTTP ${statusCode}`);
      })
      .end();
  });
}

/** Parses a value of HTTPS_PROXY into the proxy's URL and the headers for its login. The default scheme is http. */
function parseProxy(value: string): { readonly url: URL; readonly headers: Readonly<Record<string, string>> } {
  try {
    const url = new URL(value.includes("://") ? value : `http://${value}`);
    const login = Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString("base64");
    if (["http:", "https:"].includes(url.protocol))
      return { url, headers: url.username === "" ? {} : { "proxy-authorization": `Basic ${login}` } };
  } catch {
    // The error below doesn't quote the value, which may contain a password.
  }
  throw new AwsConnectionError("HTTPS_PROXY: must be an http or https URL", {
    next: "write it as http://USER:PASSWORD@HOST:PORT with a percent-encoded password, or list AWS' hosts in NO_PROXY",
  });
}
