/** Runs the project's listed policy packs before a failover, so that none of them stops it between two steps. */
import type { StackFile } from "../../../config/read/stack-file";
import type { StandbyStage } from "../../../config/schema/standby-schema";
import { getResourceNameFromUrn } from "../../../model/state";
import { listBlockingFindings } from "../../evaluate/evaluation";
import { DOES_NOT_START } from "../../evaluate/packs/analyze";
import { PACKS_RUN_POLICY_NAME } from "../../evaluate/packs/findings";
import { type MissingPackOptions, PACK_LIST_FILE, requireInstalledPacks } from "../../evaluate/packs/list";
import { ExpectedError } from "../../lib/exit";
import { PROJECT_FOLDER } from "../../lib/root";
import { printNotice } from "../../lib/terminal";
import { previewAtStage } from "./preview";

/**
 * Throws if a pack doesn't start, or rejects the standby at `stage`. Other failures only get a warning, because `up` may
 * not have them: it gives a pack credentials, and needs no `pulumi policy analyze`.
 */
export async function requirePacksToPass(
  stackFile: StackFile,
  stage: StandbyStage,
  options: MissingPackOptions,
): Promise<void> {
  if (requireInstalledPacks(PROJECT_FOLDER, options).length === 0) return;
  printNotice(`Running the packs of ${PACK_LIST_FILE}`);
  const warn = (reason: string): void => printNotice(`A policy pack may stop the failover: ${reason}.`, "Warning: ");
  const evaluation = await previewAtStage(stackFile, stage);
  if (evaluation === undefined)
    return warn(
      `${stackFile.environment} could not be checked against the packs in ${PACK_LIST_FILE} in advance, because your Pulumi program could not be previewed without AWS access. This command continues, and its deployment runs the packs`,
    );
  const problems: string[] = [];
  for (const { pack, policy, urn, message } of listBlockingFindings(evaluation)) {
    if (pack !== undefined) problems.push(`${policy}: ${getResourceNameFromUrn(urn)}: ${message}`);
    else if (message.endsWith(DOES_NOT_START)) problems.push(message);
    else if (policy === PACKS_RUN_POLICY_NAME) warn(message);
  }
  if (problems.length === 0) return;
  const fix = `Correct these, or remove the pack from ${PACK_LIST_FILE} for the failover.`;
  const lines = problems.map((problem) => `  ${problem}`);
  throw new ExpectedError(["A policy pack would stop the failover, so nothing was changed:", ...lines, fix].join("\n"));
}
