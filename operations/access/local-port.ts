/**
 * Makes the Kubernetes API available at its local port on this machine, and starts the background relay process if none
 * is running.
 */
import type { Plan } from "../../model/plan";
import type { TunnelDocumentKey } from "../../model/session-documents";
import { ExpectedError } from "../expected-error";
import type { ClusterAccessLookups } from "./aws-lookups";
import { probeApiServer } from "./handshake";
import { keepRelayOpenForProcess, requestRelayStop } from "./relay";
import { type DirectOrTunnelRouteToApi, findDirectOrTunnelRouteToApi } from "./routes";

const OPEN_TIMEOUT_MILLISECONDS = 18_000;

/**
 * Starts the background relay process that forwards the local port to the Kubernetes API, and writes messages to the
 * relay's log.
 */
export interface RelayLauncher {
  /** The ID of the process that uses the API. The relay stays open for as long as this process runs. */
  readonly caller: number;
  start(port: number, route: DirectOrTunnelRouteToApi): Promise<void>;
  log(text: string): void;
}

export interface LocalApiPortArgs {
  readonly plan: Plan;
  readonly aws: ClusterAccessLookups;
  /** The PEM certificate of the cluster's CA. */
  readonly authority: string;
  readonly listener: RelayLauncher;
  /** The session document for a new relay. A running relay is used whichever it has, because both lead to the API. */
  readonly document?: TunnelDocumentKey;
}

/**
 * Makes sure that the Kubernetes API answers at its local port, and starts or replaces the relay process if necessary.
 * Rejects with `ExpectedError` if the API can't be reached.
 */
export async function openLocalApiPort({ plan, aws, authority, listener, document }: LocalApiPortArgs): Promise<void> {
  const { localPort: port, serverName } = plan.access.kubernetes;
  const end = Date.now() + OPEN_TIMEOUT_MILLISECONDS;
  for (;;) {
    const left = end - Date.now();
    const answer = left > 0 ? await probeApiServer({ host: "127.0.0.1", port, serverName, authority }, left) : "silent";
    if (typeof answer === "object") {
      throw new ExpectedError(
        `the server on port ${port} of this machine could not be verified as the cluster's API (${answer.other})`,
        {
          next: `if another program uses this port, stop that program (lsof -i :${port} shows it): Palisade forwards the port to the API`,
        },
      );
    }
    switch (answer) {
      case "api":
        return await keepRelayOpenForProcess(port, listener.caller);
      case "closed":
        await listener.start(port, await findDirectOrTunnelRouteToApi(plan, aws, authority, document));
        break;
      case "broken":
        // The relay could not reconnect to the API, so it is stopped. The next iteration looks for another route, or
        // reports why there is none.
        listener.log("the listening process has lost the API; starting another");
        await requestRelayStop(port);
        break;
      case "silent":
        throw new ExpectedError(`the Kubernetes API did not answer within ${OPEN_TIMEOUT_MILLISECONDS / 1000} s`, {
          next: "check that the control plane nodes are running, and try again",
        });
    }
  }
}
