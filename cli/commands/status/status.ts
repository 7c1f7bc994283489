/** `npm run status`. It asks the reconcile function, so it needs no connection to the VPC. */

import { visible } from "../../../config/read/visible-text";
import { requireCaller } from "../../../operations/aws-identity";
import { openCatalog, storeOf } from "../../../operations/backup/source";
import { isAccepted, reviewBackups } from "../../../operations/backup/trust";
import type { Health } from "../../../operations/reconcile/health";
import { listAlarms, listRefreshes, readStatus } from "../../../operations/status";
import { loadForOperation } from "../../lib/environment";
import { ExitCode } from "../../lib/exit";
import { selectionOf } from "../../lib/options";
import { formatJson, table, withProgress } from "../../lib/terminal";
import { invoke } from "../access/deployed";
import type { RoleOptions } from "../access/role-options";
import { callIssuer, signInForKubernetes } from "../access/sign-in";

export interface StatusOptions extends RoleOptions {
  readonly json?: true;
}

const COLUMNS = [
  { title: "CHECK", width: 15 },
  { title: "STATE", width: 9 },
  { title: "DETAIL", width: 56, grows: true },
] as const;

export async function showStatus(environment: string, options: StatusOptions): Promise<number> {
  const loaded = loadForOperation(selectionOf(environment, options));
  const { config, plan } = loaded;
  const { role } = options;
  // Another account may have a healthy environment of the same name.
  await (role ? signInForKubernetes(loaded, role, options) : withProgress(requireCaller(plan.account)));
  const request = { request: "health" };
  const checks = await withProgress(
    readStatus(plan, {
      health: async () =>
        (await (role ? callIssuer(loaded, request) : invoke(plan, plan.reconcile.name, request))) as Partial<Health>,
      backups: async () => {
        const { store, all, trust } = await openCatalog(config, {});
        return (await reviewBackups(store, all, trust, 4)).filter(isAccepted);
      },
      restoreTest: () => storeOf(config, {}).readTestRecord(),
      alarms: () => listAlarms(plan),
      refreshes: () => listRefreshes(plan),
    }),
  );
  const state = (["failed", "unknown"] as const).find((one) => checks.some((row) => row.state === one)) ?? "ok";
  const rows = checks.map((row) => [row.name, row.state, visible(row.detail.replaceAll(/\s*\n\s*/g, " "))]);
  process.stdout.write(
    options.json
      ? formatJson({ environment: plan.environment, state, checks })
      : `${plan.environment}: ${state}\n\n${table(COLUMNS, rows)}\n`,
  );
  return { ok: ExitCode.passed, failed: ExitCode.failed, unknown: ExitCode.notJudged }[state];
}
