/** Runs a program as the deploy role, and renews the role's session until the program ends. */
import { type StdioOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { delimiter, dirname } from "node:path";
import { formatRedactedValue } from "../../config/read/redacted-text";
import { ClusterAccessLookups } from "../../operations/access/aws-lookups";
import { type DirectOrTunnelRouteToApi, findDirectOrTunnelRouteToApi } from "../../operations/access/routes";
import { startSpareRelay } from "../../operations/access/spare-relay";
import { withCredentials } from "../../operations/aws-client";
import { joinTrustedCaCertificates } from "../../pki/bundle";
import type { LoadedEnvironment } from "../lib/environment";
import { ExpectedError } from "../lib/exit";
import { getSystemErrorCode } from "../lib/system";
import { openCredentialLog } from "./credential-log";
import { startCredentialServer } from "./credential-server";
import { createRenewingCredentialProvider, type DeployRoleSession } from "./role-session";
import { exposeStoreProfile } from "./store-profile";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** The program that `runAsDeployRole` starts, with its session and environment variables. */
export interface DeployRoleProcessOptions {
  readonly command: readonly [string, ...string[]];
  /** The deploy role's session. It is undefined if the caller's own credentials are already the deploy role's. */
  readonly session: DeployRoleSession | undefined;
  /**
   * The AWS region for the program, unless an environment variable already names one. It is passed because the user's
   * AWS profile, which would provide the region, is hidden from the program.
   */
  readonly region: string;
  readonly variables: NodeJS.ProcessEnv;
  /** The environment whose Kubernetes API must stay reachable while the program runs. */
  readonly cluster?: LoadedEnvironment;
  readonly cwd?: string;
  /** Whether the program's standard output goes to standard error, because it isn't the command's result. */
  readonly printsToStderr?: boolean;
  /** The signal that the program gets when this process is told to stop. The default is SIGINT. */
  readonly stopSignal?: NodeJS.Signals;
  readonly onSignal?: () => void;
}

/**
 * Runs a program as the deploy role, and returns its exit code. On a signal, this process tells the program to stop,
 * and waits for it to end. The program must not get a signal twice, because Pulumi finishes its operations and saves
 * the state after the first signal, but abandons them after the second.
 */
export async function runAsDeployRole(options: DeployRoleProcessOptions): Promise<number> {
  const { command, session, region, variables, cwd, stopSignal = "SIGINT", onSignal } = options;
  const hasTerminal = process.stdin.isTTY === true;
  // The folder of this process's Node is put at the front of PATH if PATH lacks it, because Pulumi runs the `node` on
  // PATH. The folder is missing if cli/start.mjs switched to another Node because the one on PATH was too old.
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const ownNodeFolder = dirname(process.execPath);
  const PATH = (folders.includes(ownNodeFolder) ? folders : [ownNodeFolder, ...folders]).join(delimiter);
  const AWS_REGION = process.env["AWS_REGION"] || process.env["AWS_DEFAULT_REGION"] || region;
  const store = session && (await exposeStoreProfile(variables["PULUMI_BACKEND_URL"] ?? "", region));
  const server = session === undefined ? undefined : await startCredentialServer(session);
  const env = { ...process.env, ...(server && { ...server.variables, AWS_REGION }), ...store, ...variables, PATH };
  const stopSpareRelay = options.cluster && (await keepApiReachable(options.cluster, session, env));
  const formerListeners = SIGNALS.map((signal) => [signal, process.listeners(signal)] as const);
  let isSignalled = false;
  try {
    const stdio: StdioOptions = ["inherit", options.printsToStderr ? process.stderr.fd : "inherit", "inherit"];
    const child = spawn(command[0], command.slice(1), { cwd, env, stdio, detached: !hasTerminal });
    let lastForwardedAt = 0;
    for (const signal of SIGNALS) {
      process.removeAllListeners(signal).on(signal, () => {
        isSignalled = true;
        onSignal?.();
        // A signal isn't forwarded to the child process if the child has probably received it already. A terminal sends
        // Ctrl-C directly to the child. Also, npm and cli/start.mjs each repeat a signal to the process group, so a
        // signal within two seconds of the last forwarded one counts as a duplicate.
        if ((hasTerminal && signal === "SIGINT") || Date.now() - lastForwardedAt < 2000) return;
        lastForwardedAt = Date.now();
        child.kill(stopSignal);
      });
    }
    const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
    return code ?? 128 + constants.signals[signal];
  } catch (error) {
    throw new ExpectedError(`cannot run ${formatRedactedValue(command[0])} (${getSystemErrorCode(error)})`, {
      next: "install it, or check PATH",
    });
  } finally {
    await stopSpareRelay?.();
    server?.close();
    // The previous signal listeners are restored, so that a signal can stop whatever the caller does next. They aren't
    // restored if a signal arrived while the child process ran. A duplicate of that signal may still arrive, and the
    // previous listeners would then end this process with an exit code that differs from the child's.
    if (!isSignalled) {
      for (const [signal, listeners] of formerListeners) {
        process.removeAllListeners(signal);
        for (const listener of listeners) process.on(signal, listener);
      }
    }
  }
}

/** Starts a spare relay that has the program's renewed credentials, and returns a function that stops it. */
function keepApiReachable(
  { config, plan }: LoadedEnvironment,
  session: DeployRoleSession | undefined,
  env: NodeJS.ProcessEnv,
): Promise<() => Promise<void>> {
  const credentials = session && createRenewingCredentialProvider(session);
  const findRoute = async (): Promise<DirectOrTunnelRouteToApi> => {
    const aws = new ClusterAccessLookups(config);
    const route = await findDirectOrTunnelRouteToApi(plan, aws, joinTrustedCaCertificates(await aws.bundle(), "k8s"));
    return "session" in route ? { session: { ...route.session, env } } : route;
  };
  return startSpareRelay({
    port: plan.access.kubernetes.localPort,
    findRoute: () => withCredentials(credentials, findRoute),
    log: openCredentialLog(config.environment, "spare"),
  });
}
