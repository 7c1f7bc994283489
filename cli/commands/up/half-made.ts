/** Prepares the repetition of the AWS calls that failed in an earlier run. */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import {
  buildRefreshTargets,
  describeHalfMadeResources,
  formatResourceLabel,
  listHalfMadeResources,
  warnOfOldFunctionCode,
} from "../../../model/change/accidents";
import type { StateResource } from "../../../model/state";
import { readAcceptedKeys } from "../../../operations/skipped-checks";
import { ExpectedError } from "../../lib/exit";
import { printNotice } from "../../lib/terminal";
import { type DeployRoleProcessOptions, runAsDeployRole } from "../../session/role-process";

/**
 * Refreshes the half-made resources, so that the update finds what they lack. That needs a command of its own, because
 * the program sees the state from before `--refresh`. If the refresh fails, the program rejects the run.
 */
export async function refreshHalfMadeResources(
  stack: string,
  state: readonly StateResource[],
  options: Pick<DeployRoleProcessOptions, "session" | "region" | "variables">,
): Promise<void> {
  const urns = listHalfMadeResources(state).refresh;
  if (urns.length === 0 || readAcceptedKeys().includes("failed-calls")) return;
  printNotice(`${urns.map(formatResourceLabel).join(", ")}, because a call failed in an earlier run`, "Refresh: ");
  for (const warning of warnOfOldFunctionCode(urns)) printNotice(warning, "Warning: ");
  const flags = ["--yes", "--skip-preview", "--non-interactive", "--suppress-outputs"];
  let isInterrupted = false;
  await runAsDeployRole({
    ...options,
    command: ["pulumi", "refresh", "--stack", stack, ...flags, ...buildRefreshTargets(urns)],
    printsToStderr: true,
    onSignal: () => {
      isInterrupted = true;
    },
  });
  if (isInterrupted) throw new ExpectedError("up was interrupted");
}

/** Prints the commands that delete the half-made resources which no refresh repairs. The next run would stop at them. */
export function reportUnfinishedCreations(environment: string, state: readonly StateResource[]): void {
  for (const line of describeHalfMadeResources(environment, { ...listHalfMadeResources(state), refresh: [] })) {
    // An indented line is a command, which must not be wrapped.
    if (line.startsWith(" ")) process.stderr.write(`${escapeControlCharacters(line)}\n`);
    else printNotice(line);
  }
}
