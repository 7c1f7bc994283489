/**
 * The `report` command evaluates the policies for an environment or an exported state, and writes a compliance report
 * as a web page or as OSCAL.
 */
import { escapeControlCharacters } from "../../../config/read/visible-text";
import { POLICIES } from "../../../policy/catalog";
import { listAccess } from "../../evaluate/access";
import { evaluatePoliciesOnState, getStackViewForPolicies } from "../../evaluate/evaluator";
import { addPackFindings } from "../../evaluate/packs/findings";
import { loadSuppressions } from "../../evaluate/policy-settings";
import { ExitCode } from "../../lib/exit";
import type { StateFileOrEnvironment } from "../../lib/options";
import { writeOutputFile } from "../../lib/output-files";
import { readPalisadeVersion } from "../../lib/project";
import { formatEvaluationSummary } from "../../lib/render/evaluation";
import { readProjectCommit } from "../../lib/repository";
import { PROJECT_FOLDER, toAbsolutePathFromUserCwd } from "../../lib/root";
import { runInterruptibly } from "../../lib/run-command";
import { warnOfChosenSupportDate } from "../../lib/support-date";
import { clearProgressLine, formatJson } from "../../lib/terminal";
import { nameMadeUpValues } from "../../offline/made-up-values";
import { addFindingIfNoPolicyApplied } from "../../review/empty-stack";
import { loadStackToEvaluate } from "../../review/evaluation";
import { buildGateReport } from "../../review/report";
import type { ComplianceReportInput } from "./section";

export type ReportFormat = "html" | "oscal";

/**
 * Writes the compliance report, and returns the exit code: 0 if the gate passed, and 1 if it failed. The report is
 * written in both cases. Throws `ExpectedError` or `ConfigError` if the stack can't be evaluated.
 */
export async function runReportCommand(
  source: StateFileOrEnvironment,
  format: ReportFormat,
  out: string,
): Promise<number> {
  const createdAt = new Date();
  const {
    stack,
    from,
    state,
    reported,
    levels,
    disposable,
    loaded,
    packs = [],
  } = await loadStackToEvaluate(source).finally(clearProgressLine);
  const policyEvaluation = runInterruptibly(() =>
    evaluatePoliciesOnState(state, POLICIES, loadSuppressions(createdAt), levels),
  );
  const own = addFindingIfNoPolicyApplied(policyEvaluation, stack, state.deployment.resources);
  const evaluation = addPackFindings(own, packs, state);
  const warnings = [...warnOfChosenSupportDate(), ...evaluation.warnings];
  const urns = state.deployment.resources.map(({ urn }) => urn);
  const input = {
    report: buildGateReport(stack, from, reported, { ...evaluation, warnings }),
    made: createdAt,
    ...(loaded !== undefined &&
      "environment" in source && {
        plan: loaded.plan,
        access: nameMadeUpValues(listAccess(loaded, getStackViewForPolicies(state)), urns, reported.madeUp),
        commit: await readProjectCommit(
          PROJECT_FOLDER,
          source.file === undefined ? from : toAbsolutePathFromUserCwd(source.file),
          out,
        ),
      }),
  };
  writeOutputFile("--out", out, renderInFormat(input, format));
  process.stdout.write(
    `${formatEvaluationSummary(stack, evaluation, disposable)}\nReport: ${escapeControlCharacters(out)}\n`,
  );
  return evaluation.passed ? ExitCode.passed : ExitCode.failed;
}

function renderInFormat(input: ComplianceReportInput, format: ReportFormat): string {
  if (format === "oscal") {
    const { buildOscalAssessmentResults } = require("./oscal") as typeof import("./oscal");
    return formatJson(buildOscalAssessmentResults(input, readPalisadeVersion()));
  }
  const { renderReportPage } = require("./page") as typeof import("./page");
  return renderReportPage(input);
}
