/**
 * The `verify` command tests the security controls of a running cluster, whereas the policies evaluate only what is
 * planned.
 */

import { visible } from "../../../config/read/visible-text";
import { connectToNodes } from "../../../operations/access/deployed";
import { API_PORT } from "../../../operations/access/routes";
import { readyRelease } from "../../../operations/kubernetes/api";
import type { Log } from "../../../operations/log";
import { type Row, signWithBundle, type VerifyArgs, verifyCluster } from "../../../operations/verify/verify";
import { type LoadedEnvironment, loadForOperation } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { selectionOf } from "../../lib/options";
import { cleanUpOnSignal } from "../../lib/run-command";
import { table, tell, withProgress } from "../../lib/terminal";
import { withDeployed } from "../access/deployed";
import type { RoleOptions } from "../access/role-options";
import { signInForKubernetes, type User } from "../access/sign-in";

export interface VerifyOptions extends RoleOptions {
  readonly image?: string;
  readonly seconds: number;
  readonly json?: true;
}

const COLUMNS = [
  { title: "ID", width: 8 },
  { title: "CHECK", width: 29 },
  { title: "RESULT", width: 8 },
  { title: "SEEN", width: 35, grows: true },
] as const;

const log: Log = ({ what }) => tell(what);

/** Runs the security checks on a running cluster, and prints their results. Returns the exit code. */
export async function verify(environment: string, options: VerifyOptions): Promise<number> {
  const loaded = loadForOperation(selectionOf(environment, options));
  const user = options.role && (await signInForKubernetes(loaded, options.role, options));
  tell(`Checking ${environment}, which takes about a minute`);
  const args = { ...options, tell, cleanUpOnSignal };
  const rows = await withProgress(
    user
      ? verifyAsUser(loaded, user, args)
      : withDeployed(loaded, log, async (deployed) => verifyCluster(await signWithBundle(deployed), args)),
  );
  const cells = rows.map(({ id, check, result, seen }) => [id, check, result, visible(seen)]);
  process.stdout.write(`${options.json ? JSON.stringify(rows, null, 2) : table(COLUMNS, cells)}\n`);
  if (rows.some(({ result }) => result === "FAIL")) return ExitCode.failed;
  return rows.every(({ result }) => result === "pass") ? ExitCode.passed : ExitCode.notJudged;
}

/** Runs the checks with certificates that are issued to the user, instead of those signed with the secrets bundle. */
async function verifyAsUser(
  { config, plan }: LoadedEnvironment,
  user: User,
  args: VerifyArgs,
): Promise<readonly Row[]> {
  const { authority, client } = await user.certifyForKubernetes();
  const talos = await user.certifyForTalos(1);
  const { reach, close } = connectToNodes({ config, plan }, log);
  cleanUpOnSignal(close);
  try {
    const name = plan.access.kubernetes.serverName;
    const endpoint = { server: await reach(name, API_PORT), name, authority, client };
    const release = await readyRelease(endpoint).catch(() => undefined);
    const api = release === undefined ? undefined : endpoint;
    return await verifyCluster(
      { config, controlPlanes: plan.reconcile.target.controlPlanes, talos: { ...talos, reach }, api },
      args,
    );
  } finally {
    await close();
  }
}
