/**
 * The `cluster-access listen` command is the background process that keeps the connection to the Kubernetes API open.
 * `cluster-access credential` starts the process, which keeps running after that command has exited.
 */

import { ApiRelay } from "../../../operations/access/relay";
import { createRelayUpstream, type DirectOrTunnelRouteToApi } from "../../../operations/access/routes";
import { ExitCode } from "../../lib/exit";
import { cleanUpOnSignal } from "../../lib/run-command";
import { getSystemErrorCode } from "../../lib/system";
import { openCredentialLog } from "../../session/credential-log";

/**
 * The message with which the background process `cluster-access listen` tells its parent process whether it has
 * started. The state `taken` means that another process already listens on the local port.
 */
export type ApiRelayStartResult =
  { readonly state: "open" | "taken" } | { readonly state: "failed"; readonly problem: string };

const IDLE_MILLISECONDS = 60_000;
/**
 * How long a tunnel with open streams may be silent before it is checked. If the Session Manager plugin can't resume
 * its session, as with expired credentials, it keeps running and keeps its connections open (sessionhandler.go).
 * The time is above the 30 s after which client-go pings an HTTP/2 connection, so most working tunnels need no check.
 */
const SILENCE_MILLISECONDS = 35_000;

/**
 * Relays a local port to the Kubernetes API until the relay is idle or stopped, and returns the exit code. The route to
 * the API is a parameter, so that no stack file has to be read and the connection opens sooner.
 */
export async function runKubernetesApiRelay(
  environment: string,
  port: number,
  route: DirectOrTunnelRouteToApi,
): Promise<number> {
  const log = openCredentialLog(environment, "listen");
  const upstream = createRelayUpstream(route, log);
  const checks = "session" in route && { silenceMilliseconds: SILENCE_MILLISECONDS };
  let relay: ApiRelay;
  try {
    // The port is bound before the tunnel opens. If several listeners start at the same time, only the listener that
    // gets the port opens a Session Manager session.
    relay = await ApiRelay.listen({ port, upstream, idleMilliseconds: IDLE_MILLISECONDS, ...checks, log });
  } catch (error) {
    if (getSystemErrorCode(error) !== "EADDRINUSE") throw error;
    notifyParent({ state: "taken" });
    return ExitCode.passed;
  }
  cleanUpOnSignal(() => relay.end("stopped by a signal"));
  try {
    await upstream.getEndpoint();
    notifyParent({ state: "open" });
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    notifyParent({ state: "failed", problem });
    await relay.end(problem);
    return ExitCode.noResult;
  }
  await relay.ended;
  return ExitCode.passed;
}

/**
 * Tells the parent process whether the relay has started. Does nothing if the parent has exited, or if this process was
 * started by hand.
 */
function notifyParent(started: ApiRelayStartResult): void {
  if (!process.connected) return;
  process.send?.(started, () => process.connected && process.disconnect());
}
