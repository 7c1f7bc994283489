/** Implements `gate --against` and `gate --all`, which together are the whole check of a pull request. */
import { omitUndefined } from "../../../model/optional-properties";
import { formatErrorMessage } from "../../../operations/step-error";
import type { EnvironmentSelection } from "../../lib/environment";
import { PROJECT_ENVIRONMENT_NAMES } from "../../lib/environment-name";
import { ExpectedError } from "../../lib/exit";
import { describeCurrentCommit, getPathInRepository } from "../../lib/repository";
import { PROJECT_FOLDER } from "../../lib/root";
import { printNotice } from "../../lib/terminal";
import { listEnvironmentsInCommit, readStackFileInCommit } from "../../review/base-checkout";
import { type BaseCommit, editsOnlyStackFiles, resolveMergeBase } from "../../review/base-commit";
import { evaluateEnvironments } from "../../review/environments";
import {
  ALL_ENVIRONMENTS,
  combineExitCodes,
  describeErrorForReport,
  type EnvironmentOutcome,
  MISSING_BASE_NOTES,
} from "../../review/outcome";
import { type GateOutputFormat, renderGateReport } from "../../review/report-formats";
import { type GateOutputOptions, writeGateOutput, writeReportFile } from "./output";

export interface PullRequestOptions extends GateOutputOptions {
  readonly against?: string;
}

/** Runs the gate for the selected environment, or else for all, writes one report, and returns the exit code. */
export async function runGateForPullRequest(
  selection: EnvironmentSelection | undefined,
  options: PullRequestOptions,
): Promise<number> {
  const [commit, outcomes] = await Promise.all([
    describeCurrentCommit(PROJECT_FOLDER),
    // An error gets a report too, because the pull request would otherwise keep the comment of an earlier push.
    collectOutcomes(selection, options.against).catch((error: unknown): readonly EnvironmentOutcome[] => {
      process.stderr.write(`${formatErrorMessage(error)}\n`);
      const stack = selection?.environment ?? ALL_ENVIRONMENTS;
      return [{ stack, status: "error", message: describeErrorForReport(error) }];
    }),
  ]);
  // The formats are not imported, because they load every policy, which would delay the start of the evaluation.
  const { renderCombinedReport } =
    require("../../review/combined-formats") as typeof import("../../review/combined-formats");
  const project = getPathInRepository(PROJECT_FOLDER);
  const render = (format: GateOutputFormat): string => renderCombinedReport(format, { project, commit, outcomes });
  const [only] = outcomes;
  if (selection === undefined) {
    writeGateOutput(options, "all", render);
  } else if (only?.status === "evaluated") {
    if (only.base !== undefined) printNotice(MISSING_BASE_NOTES[only.base]);
    const result = { ...only.result, report: { ...only.result.report, ...omitUndefined({ commit }) } };
    writeGateOutput(options, only.stack, (format) =>
      format === "markdown" ? render(format) : renderGateReport(format, result),
    );
  } else if (options.reports !== undefined) {
    writeReportFile(options.reports, selection.environment, "markdown", render("markdown"));
  }
  return combineExitCodes(outcomes);
}

async function collectOutcomes(
  selection: EnvironmentSelection | undefined,
  against: string | undefined,
): Promise<readonly EnvironmentOutcome[]> {
  const base = against === undefined ? undefined : await resolveMergeBase(against);
  // An edit of a stack file can't add a type error.
  const checksTypes = base === undefined || !(await editsOnlyStackFiles(base));
  const evaluate = async (selected: readonly EnvironmentSelection[]): Promise<readonly EnvironmentOutcome[]> => {
    const outcomes = await evaluateEnvironments(selected, base, { checksTypes });
    return await Promise.all(outcomes.map((outcome) => checkBase(outcome, base)));
  };
  if (selection !== undefined) return await evaluate([selection]);
  const deleted = (base === undefined ? [] : await listEnvironmentsInCommit(base))
    .filter((stack) => !PROJECT_ENVIRONMENT_NAMES.includes(stack))
    .map((stack): EnvironmentOutcome => ({ stack, status: "deleted" }));
  const selections = PROJECT_ENVIRONMENT_NAMES.map((environment) => ({ environment }));
  if (selections.length > 0) return [...deleted, ...(await evaluate(selections))];
  if (deleted.length > 0) return deleted;
  throw new ExpectedError("--all: there is no Pulumi.<environment>.yaml in this folder", {
    next: "run the command in the project's folder",
  });
}

/** Returns the outcome with a finding or a warning if its base has failed, and otherwise as it is. */
async function checkBase(outcome: EnvironmentOutcome, base: BaseCommit | undefined): Promise<EnvironmentOutcome> {
  if (base === undefined || outcome.status !== "evaluated" || outcome.base !== "error") return outcome;
  const { addBaseFailure } = require("../../review/base-failure") as typeof import("../../review/base-failure");
  return { ...outcome, result: addBaseFailure(outcome.result, await readStackFileInCommit(base, outcome.stack)) };
}
