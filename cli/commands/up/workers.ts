/** Waits for the instance refreshes of the worker groups, which Auto Scaling runs after Pulumi has ended. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Plan } from "../../../model/plan";
import { describeRefreshes, listRefreshes } from "../../../operations/status";
import { messageOf } from "../../../operations/step-error";
import { ExitCode } from "../../lib/exit";
import { tell, withProgress } from "../../lib/terminal";
import { provideCredentials, type RoleSession } from "./role-session";

const PAUSE_MILLISECONDS = 30_000;

/**
 * Polls the workers' instance refreshes until they have ended, or only once if `waits` is false, and returns the exit
 * code. It needs no time limit, because a node that doesn't join or drain stops its refresh.
 */
export async function awaitWorkers(plan: Plan, session: RoleSession | undefined, waits: boolean): Promise<number> {
  const getCredentials = session && provideCredentials(session);
  try {
    for (let shown = ""; ; await withProgress(sleep(PAUSE_MILLISECONDS))) {
      const refreshes = await listRefreshes(plan, await getCredentials?.());
      if (refreshes.every(({ status }) => status === "Successful")) return ExitCode.passed;
      const { state, detail } = describeRefreshes(refreshes);
      if (state === "failed") {
        tell(`the stack file is not fully deployed, because an instance refresh has stopped: ${detail}`, "Failed: ");
        return ExitCode.failed;
      }
      if (detail !== shown) tell(`${detail}. This continues if the command ends.`, "Replacing workers: ");
      if (!waits) return ExitCode.passed;
      shown = detail;
    }
  } catch (error) {
    tell(`Pulumi has succeeded, but the workers' instance refreshes are unknown: ${messageOf(error)}`);
    return ExitCode.notJudged;
  }
}
