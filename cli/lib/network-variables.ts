/**
 * Settles the proxy and the CA once, for a command's own clients and for every program that it starts. These read
 * different variables: Go prefers the upper-case names, the AWS CLI the lower-case ones, and grpc-js, with which
 * Pulumi's SDK calls the engine, reads only lower case. Only Go exempts loopback by itself.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";

const LOOPBACK = ["localhost", "127.0.0.1", "::1"];

/** Changes `env` so that all its variables agree. It changes nothing without a proxy or a CA bundle. */
export function settleNetworkVariables(env: NodeJS.ProcessEnv): void {
  for (const name of ["HTTPS_PROXY", "HTTP_PROXY"]) {
    const lowerCase = name.toLowerCase();
    if (env[lowerCase] === undefined) continue;
    env[name] ||= env[lowerCase];
    env[lowerCase] = env[name];
  }
  if (env["HTTPS_PROXY"] || env["HTTP_PROXY"] || env["grpc_proxy"]) {
    const exceptions = addLoopback(env["NO_PROXY"] || env["no_proxy"]);
    // Python and curl understand "*" only by itself, and grpc-js not at all.
    env["NO_PROXY"] = exceptions.includes("*") ? "*" : exceptions.join();
    env["no_proxy"] = env["NO_PROXY"];
    env["no_grpc_proxy"] = addLoopback(env["no_grpc_proxy"] || env["NO_PROXY"]).join();
  }
  // A missing file is reported by the first client that needs it, so that offline commands still work.
  const bundle = env["AWS_CA_BUNDLE"];
  if (!bundle || !existsSync(bundle)) return;
  env["AWS_CA_BUNDLE"] = resolve(bundle);
  env["NODE_EXTRA_CA_CERTS"] ||= env["AWS_CA_BUNDLE"];
  // On Linux, Go reads this file and also the system's folders of certificates (crypto/x509, root_unix.go).
  if (process.platform === "linux") env["SSL_CERT_FILE"] ||= env["AWS_CA_BUNDLE"];
}

function addLoopback(hosts = ""): readonly string[] {
  return [...new Set([...(hosts.match(/[^\s,]+/g) ?? []), ...LOOPBACK])];
}
