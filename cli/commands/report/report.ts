/**
 * The `report` command evaluates the policies for an environment or an exported state, and writes a compliance report
 * as a web page or as OSCAL.
 */
import { visible } from "../../../config/read/visible-text";
import { defined } from "../../../model/defined";
import { RULES } from "../../../policy/catalogue";
import { judge } from "../../evaluate/judge";
import { acceptedFindings } from "../../evaluate/policy-settings";
import { ExitCode } from "../../lib/exit";
import type { StackSource } from "../../lib/options";
import { writeOutputFile } from "../../lib/output-files";
import { palisadeVersion } from "../../lib/project";
import { verdictLine } from "../../lib/render/verdict";
import { interruptible } from "../../lib/run-command";
import { formatJson, progressDone } from "../../lib/terminal";
import { withEmptiness } from "../gate/empty-stack";
import { subjectOf } from "../gate/gate";
import { gateReport } from "../gate/report";
import type { ReportSubject } from "./section";

export type ReportFormat = "html" | "oscal";

/**
 * Writes the compliance report, and returns the exit code: 0 if the gate passed, and 1 if it failed. The report is
 * written in both cases. Throws `ExpectedError` or `ConfigError` if the stack can't be evaluated.
 */
export async function report(source: StackSource, format: ReportFormat, out: string): Promise<number> {
  const made = new Date();
  const { stack, from, state, reported, levels, disposable, plan } = await subjectOf(source).finally(progressDone);
  const found = interruptible(() => judge(state, RULES, acceptedFindings(made), levels));
  const verdict = withEmptiness(found, stack, state.deployment.resources);
  const subject = {
    report: gateReport(stack, from, reported, verdict),
    made,
    ...defined({ plan }),
  };
  writeOutputFile("--out", out, renderInFormat(subject, format));
  process.stdout.write(`${verdictLine(stack, verdict, disposable)}\nReport: ${visible(out)}\n`);
  return verdict.passed ? ExitCode.passed : ExitCode.failed;
}

function renderInFormat(subject: ReportSubject, format: ReportFormat): string {
  if (format === "oscal") {
    const { assessmentResults } = require("./oscal") as typeof import("./oscal");
    return formatJson(assessmentResults(subject, palisadeVersion()));
  }
  const { reportPage } = require("./page") as typeof import("./page");
  return reportPage(subject);
}
