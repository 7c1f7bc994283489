/** Makes sure that the API answers at its local port, and starts the process that listens there if there is none. */
import type { Plan } from "../../model/plan";
import { ExpectedError } from "../expected-error";
import type { AwsLookups } from "./aws-lookups";
import { answerOf } from "./handshake";
import { tellCaller, tellEnd } from "./relay";
import { findRoute, type Route } from "./routes";

const LONGEST_MILLISECONDS = 18_000;

/** The background process that listens on the local port. */
export interface Listener {
  /** Id of the process for which it stays open. */
  readonly caller: number;
  start(port: number, route: Route): Promise<void>;
  log(text: string): void;
}

export interface LocalPortArgs {
  readonly plan: Plan;
  readonly aws: AwsLookups;
  /** PEM certificate of the cluster's CA. */
  readonly authority: string;
  readonly listener: Listener;
}

/** Rejects with ExpectedError if the API can't be reached. */
export async function openLocalPort({ plan, aws, authority, listener }: LocalPortArgs): Promise<void> {
  const { localPort: port, serverName } = plan.access.kubernetes;
  const end = Date.now() + LONGEST_MILLISECONDS;
  for (;;) {
    const left = end - Date.now();
    const answer = left > 0 ? await answerOf({ host: "127.0.0.1", port, serverName, authority }, left) : "silent";
    if (typeof answer === "object") {
      throw new ExpectedError(
        `the server on port ${port} of this machine could not be verified as the cluster's API (${answer.other}); if it is another program, stop it (lsof -i :${port})`,
      );
    }
    switch (answer) {
      case "api":
        return await tellCaller(port, listener.caller);
      case "closed":
        await listener.start(port, await findRoute(plan, aws, authority));
        break;
      case "broken":
        // It could not reconnect. A new process looks for another route, or says why there is none.
        listener.log("the listening process has lost the API; starting another");
        await tellEnd(port);
        break;
      case "silent":
        throw new ExpectedError(
          `the Kubernetes API did not answer within ${LONGEST_MILLISECONDS / 1000} s; check that the control plane nodes are running, and try again`,
        );
    }
  }
}
