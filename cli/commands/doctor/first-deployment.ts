/** Runs `doctor`'s checks of the account before an environment's first deployment. */

import { escapeControlCharacters } from "../../../config/read/visible-text";
import { formatSkipSetting } from "../../../model/change/skippable-checks";
import { MISSING_STATE_ADVICE } from "../../../model/state";
import { type TemporaryCredentials, withCredentials } from "../../../operations/aws-client";
import { isCheckSkipped } from "../../../operations/skipped-checks";
import type { LoadedEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { renderCheckRow } from "../../lib/render/diagnosis";
import { printNotice, showProgressLine, withProgress } from "../../lib/terminal";
import { listAccountChecks } from "./account-checks";
import { collectDoctorResults, type DoctorResults } from "./result";

/**
 * Prints the problems of the account, and throws if one is certain to fail a run with an empty state.
 *
 * @param role The deploy role's credentials, or undefined if they are the caller's own.
 */
export async function requireDeployableAccount(
  loaded: LoadedEnvironment,
  role: TemporaryCredentials | undefined,
): Promise<void> {
  if (isCheckSkipped("account")) return;
  showProgressLine("Checking the account");
  const checks = Object.entries(listAccountChecks(loaded, async () => new Set())).map(async ([check, run]) => {
    // A service control policy can exempt either identity, so only the role's access to a region counts.
    const results = await runAsRoleOrCaller(run, role, check !== "regions");
    return results
      .filter(({ status }) => status !== "pass")
      .map(({ status, message, mayDeploy }) => ({
        check,
        status: status === "fail" && !mayDeploy ? ("fail" as const) : ("warn" as const),
        summary: escapeControlCharacters(
          status === "unknown" && !message.includes("not checked") ? `not checked: ${message}` : message,
        ),
      }));
  });
  const rows = (await withProgress(Promise.all(checks))).flat();
  for (const row of rows) process.stderr.write(`${renderCheckRow(row)}\n`);
  const failed = new Set(rows.filter(({ status }) => status === "fail").map(({ check }) => check));
  if (failed.size === 0) return;
  if (failed.has("names")) {
    printNotice(
      `The stack's state is empty. If ${loaded.config.environment} is deployed already, delete nothing: ${MISSING_STATE_ADVICE}.`,
    );
  }
  throw new ExpectedError(
    `nothing was created: the deployment would fail in this account (${[...failed].join(", ")})`,
    {
      next: `fix the rows that say fail, or set ${formatSkipSetting("account")} to deploy anyway`,
    },
  );
}

/** Runs a check as the deploy role. If the role may not read everything, the caller's own credentials get a try. */
async function runAsRoleOrCaller(
  check: () => Promise<DoctorResults>,
  role: TemporaryCredentials | undefined,
  mayUseCaller: boolean,
): Promise<DoctorResults> {
  const run = (): Promise<DoctorResults> => collectDoctorResults([check()]);
  if (role === undefined) return await run();
  const asRole = await withCredentials(async () => role, run);
  if (!mayUseCaller || countUnchecked(asRole) === 0) return asRole;
  const asCaller = await run();
  return countUnchecked(asCaller) < countUnchecked(asRole) ? asCaller : asRole;
}

/** Counts what was not checked. A check without any result has not run. */
function countUnchecked(results: DoctorResults): number {
  if (results.length === 0) return 1;
  return results.filter(({ status, message }) => status === "unknown" || message.includes("not checked")).length;
}
