/**
 * Uses a TLS handshake to find out what listens at an address: the cluster's own API server, another server, or
 * nothing.
 */
import { connect } from "node:tls";
import type { KubernetesAccessPlan } from "../../model/access";

/**
 * The result of a TLS handshake with the address at which the Kubernetes API is expected:
 *
 * - `api`: the server has a certificate from the cluster's CA for the API's name
 * - `closed`: nothing listens there
 * - `broken`: the connection failed or was closed without an answer
 * - `silent`: there was no answer in time
 * - `other`: the server has another certificate or doesn't use TLS, and the value is the code of the TLS error
 */
export type HandshakeResult = "api" | "closed" | "broken" | "silent" | { readonly other: string };

/** The address to probe, with the server name and the CA that identify the cluster's API server. */
export interface ApiServerProbeTarget extends Pick<KubernetesAccessPlan, "serverName"> {
  readonly host: string;
  readonly port: number;
  /** The PEM certificate of the cluster's CA. */
  readonly authority: string;
}

const TLS_ERROR_CODES = /^(?:ERR_TLS|ERR_SSL|CERT_|DEPTH_|SELF_SIGNED|UNABLE_TO|EPROTO)/;

/**
 * Attempts a TLS handshake to find out whether the cluster's API server listens at an address. The promise never
 * rejects.
 */
export function probeApiServer(
  { host, port, serverName, authority }: ApiServerProbeTarget,
  milliseconds: number,
): Promise<HandshakeResult> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, servername: serverName, ca: authority, minVersion: "TLSv1.2" });
    const timer = setTimeout(() => end("silent"), milliseconds);
    const end = (answer: HandshakeResult) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(answer);
    };
    socket.once("secureConnect", () => end("api"));
    socket.once("close", () => end("broken"));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => {
      if (code === "ECONNREFUSED") end("closed");
      else end(TLS_ERROR_CODES.test(code) ? { other: code } : "broken");
    });
  });
}
