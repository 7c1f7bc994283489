/** `cluster-access listen`: the process that keeps the connection to the API open. `credential` starts it, and it runs on after that. */

import { Relay } from "../../../operations/access/relay";
import { type Route, upstreamOf } from "../../../operations/access/routes";
import { ExitCode } from "../../lib/exit";
import { cleanUpOnSignal } from "../../lib/run-command";
import { codeOf } from "../../lib/system";
import { openLog } from "./log";

/** The one message that this process sends to its parent. `taken`: another process already listens on the port. */
export type Started = { readonly state: "open" | "taken" } | { readonly state: "failed"; readonly problem: string };

const IDLE_MILLISECONDS = 60_000;

/** `port`: local. The route comes from the caller, so no stack file has to be read and the connection is open sooner. */
export async function listen(environment: string, port: number, route: Route): Promise<number> {
  const log = openLog(environment, "listen");
  const upstream = upstreamOf(route, log);
  let relay: Relay;
  try {
    // Take the port first. If several start at the same time, one gets the port, and only that one opens a session.
    relay = await Relay.listen({ port, upstream, idleMilliseconds: IDLE_MILLISECONDS, log });
  } catch (error) {
    if (codeOf(error) !== "EADDRINUSE") throw error;
    tell({ state: "taken" });
    return ExitCode.passed;
  }
  cleanUpOnSignal(() => relay.end("stopped by a signal"));
  try {
    await upstream.place();
    tell({ state: "open" });
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    tell({ state: "failed", problem });
    await relay.end(problem);
    return ExitCode.notJudged;
  }
  await relay.ended;
  return ExitCode.passed;
}

/** The parent may have exited, or this process was started by hand. */
function tell(started: Started): void {
  if (!process.connected) return;
  process.send?.(started, () => process.connected && process.disconnect());
}
