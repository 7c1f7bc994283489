/**
 * Locates the files of kubectl's credential plugin, and writes its log. The log exists because Pulumi's Kubernetes
 * provider doesn't show the plugin's output. It contains no key and no certificate.
 */
import { appendFileSync, mkdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { tryOrUndefined } from "../../pki/attempt";
import { PROJECT_FOLDER } from "../lib/root";
import { PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE } from "../lib/system";

/** The folder of kubeconfigs, saved sessions and the credential plugin's logs, relative to the project's folder. */
export const CLUSTER_ACCESS_FOLDER = join(".palisade", "cluster-access");
const MAX_LOG_BYTES = 1024 * 1024;

/** Returns the path of an environment's credential plugin log, relative to the project's folder, for messages. */
export function getCredentialLogPath(environment: string): string {
  return join(CLUSTER_ACCESS_FOLDER, `${environment}.log`);
}

/**
 * Returns the absolute path of a kubeconfig, of the credential plugin's cached failure ("refusal"), or of a saved AWS
 * session. Single sign-on and each role of `access.talos` have their own files. For the deploy role, `role` is
 * undefined and the file name has no role in it.
 */
export function getClusterAccessFilePath(
  environment: string,
  role: string | undefined,
  kind: "kubeconfig" | "refusal" | "session",
): string {
  const name = role === undefined ? `${environment}.${kind}` : `${environment}.${role}.${kind}`;
  return join(PROJECT_FOLDER, CLUSTER_ACCESS_FOLDER, name);
}

/**
 * Returns a function that appends a line to the credential plugin's log. The function never throws, because a log that
 * can't be written must not block access to the API. It doesn't report the failure either: standard output belongs to
 * the caller, and few callers show standard error.
 *
 * @param writer The command that each line names, because several commands write at the same time.
 */
export function openCredentialLog(
  environment: string,
  writer: "credential" | "listen" | "spare",
): (text: string) => void {
  const file = join(PROJECT_FOLDER, getCredentialLogPath(environment));
  return (text) =>
    tryOrUndefined(() => {
      mkdirSync(join(PROJECT_FOLDER, CLUSTER_ACCESS_FOLDER), { recursive: true, mode: PRIVATE_FOLDER_MODE });
      if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) > MAX_LOG_BYTES) rmSync(file);
      const line = `${new Date().toISOString()} ${writer} (pid ${process.pid}): ${text.trim().replaceAll("\n", "\n  ")}\n`;
      appendFileSync(file, line, { mode: PRIVATE_FILE_MODE });
    });
}

/** Returns the default path of the kubeconfig for an environment and a role. */
export function locateKubeconfig(environment: string, role?: string): string {
  return getClusterAccessFilePath(environment, role, "kubeconfig");
}
