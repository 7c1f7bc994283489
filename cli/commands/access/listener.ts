/** Starts `cluster-access listen`, the background process that relays a local port to the Kubernetes API. */
import { fork } from "node:child_process";
import type { RelayLauncher } from "../../../operations/access/local-port";
import type { DirectOrTunnelRouteToApi } from "../../../operations/access/routes";
import { ExpectedError } from "../../lib/exit";
import { openCredentialLog } from "../../session/credential-log";
import type { ApiRelayStartResult } from "./listen";

/**
 * Returns a `RelayLauncher` that starts `cluster-access listen` in the background, and that writes to the log of
 * kubectl's credential plugin.
 */
export function createBackgroundApiRelayLauncher(environment: string): RelayLauncher {
  const log = openCredentialLog(environment, "credential");
  // `caller` is the ID of the process that asked for the credential, such as kubectl. If the launcher cli/start.mjs
  // runs between that process and this one, it passes the ID on in `PALISADE_CALLER`.
  const caller = Number(process.env["PALISADE_CALLER"] ?? process.ppid);
  return { caller, log, start: (port, route) => startListener(environment, port, route, log) };
}

/** Starts `cluster-access listen`, and resolves when it is connected or finds another process on the port. */
async function startListener(
  environment: string,
  port: number,
  route: DirectOrTunnelRouteToApi,
  log: RelayLauncher["log"],
): Promise<void> {
  const args = ["cluster-access", "listen", environment, "--port", String(port), ...toRouteArguments(route)];
  log(`starts ${args.join(" ")}`);
  const child = fork(process.argv[1] ?? "", args, {
    // The listener gets its own process group, so that it survives when Pulumi's engine kills the process group of the
    // Kubernetes provider. It gets no output streams, because the programs that run the credential plugin wait until
    // those streams are closed.
    detached: true,
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  const started = await new Promise<ApiRelayStartResult>((resolve) => {
    child.once("message", (message) => resolve(message as ApiRelayStartResult));
    child.once("error", ({ message }) => resolve({ state: "failed", problem: message }));
    child.once("exit", (code) =>
      resolve({ state: "failed", problem: `cluster-access listen exited with code ${code}` }),
    );
  });
  if (child.connected) child.disconnect();
  child.unref();
  if (started.state === "failed") throw new ExpectedError(started.problem);
}

/** Converts a route to the Kubernetes API (direct, or through a bastion) to options of `cluster-access listen`. */
function toRouteArguments(route: DirectOrTunnelRouteToApi): readonly string[] {
  const { host, port } = "direct" in route ? route.direct : route.session;
  const to = ["--to", `${host}:${port}`];
  if ("direct" in route) return to;
  const { bastions, region, document, isFixed } = route.session;
  return [
    ...to,
    "--bastion",
    bastions.join(","),
    "--region",
    region,
    "--document",
    document,
    ...(isFixed ? ["--fixed"] : []),
  ];
}
