/** The credential plugin's log. It exists because Pulumi's provider doesn't show the plugin's output. It holds no key and no certificate. */
import { appendFileSync, mkdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../pki/attempt";
import { PROJECT_FOLDER } from "../../lib/root";
import { PRIVATE_FILE, PRIVATE_FOLDER } from "../../lib/system";

export const FOLDER = join(".palisade", "cluster-access");
const MOST_BYTES = 1024 * 1024;

/** Relative to the project's folder, for messages. */
export function logFile(environment: string): string {
  return join(FOLDER, `${environment}.log`);
}

/** Each role has its own files. Those of the deploy role name none. */
export function locateFile(
  environment: string,
  role: string | undefined,
  kind: "kubeconfig" | "refusal" | "session",
): string {
  return join(PROJECT_FOLDER, FOLDER, [environment, role ?? [], kind].flat().join("."));
}

/**
 * `writer`: the command that writes, because several write at the same time. The result never throws: a log that can't
 * be written must not block access to the API, standard output belongs to the caller, and few callers show standard error.
 */
export function openLog(environment: string, writer: "credential" | "listen"): (text: string) => void {
  const file = join(PROJECT_FOLDER, logFile(environment));
  return (text) =>
    attempt(() => {
      mkdirSync(join(PROJECT_FOLDER, FOLDER), { recursive: true, mode: PRIVATE_FOLDER });
      if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) > MOST_BYTES) rmSync(file);
      const line = `${new Date().toISOString()} ${writer} ${process.pid}: ${text.trim().replaceAll("\n", "\n  ")}\n`;
      appendFileSync(file, line, { mode: PRIVATE_FILE });
    });
}
