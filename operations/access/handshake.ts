/** Finds out what listens at an address: the cluster's own API server, another server, or nothing. */
import { connect } from "node:tls";
import type { KubernetesAccessPlan } from "../../model/access";

/**
 * - `api`: a server with a certificate of the cluster's CA for the API's name
 * - `closed`: nothing listens there
 * - `broken`: the connection was accepted and then closed without an answer
 * - `silent`: no answer in time
 * - `other`: a server with another certificate or without TLS; the value is the code of the TLS error
 */
export type Answer = "api" | "closed" | "broken" | "silent" | { readonly other: string };

export interface Server extends Pick<KubernetesAccessPlan, "serverName"> {
  readonly host: string;
  readonly port: number;
  /** PEM certificate of the cluster's CA. */
  readonly authority: string;
}

const TLS_ERROR = /^(?:ERR_TLS|ERR_SSL|CERT_|DEPTH_|SELF_SIGNED|UNABLE_TO|EPROTO)/;

/** Never rejects. */
export function answerOf({ host, port, serverName, authority }: Server, milliseconds: number): Promise<Answer> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, servername: serverName, ca: authority, minVersion: "TLSv1.2" });
    const timer = setTimeout(() => end("silent"), milliseconds);
    const end = (answer: Answer) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(answer);
    };
    socket.once("secureConnect", () => end("api"));
    socket.once("close", () => end("broken"));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => {
      if (code === "ECONNREFUSED") end("closed");
      else end(TLS_ERROR.test(code) ? { other: code } : "broken");
    });
  });
}
