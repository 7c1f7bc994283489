/**
 * Renders the gate's report as JUnit XML. Each policy is a test case, and each group of the checklist is a test suite.
 */
import builder from "junit-report-builder";
import { resourceName } from "../../../model/state";
import { describeAssumptions } from "../../../policy/assumptions";
import { CHECKLIST } from "../../../policy/checklist/checklist";
import { describeNotEvaluated } from "../../evaluate/not-evaluated";
import type { RuleResult } from "../../evaluate/verdict";
import type { GateReport, ReportedFinding } from "./report";

export function junitReport(report: GateReport): string {
  const xml = builder.newBuilder().name(`Palisade: ${report.stack}`);
  for (const { id, title } of CHECKLIST) {
    const rules = report.rules.filter((rule) => rule.id.startsWith(`${id}-`));
    if (rules.length === 0) continue;
    const suite = xml.testSuite().name(title);
    for (const rule of rules) {
      const test = suite.testCase().className(`palisade.${id}`).name(`${rule.id} ${rule.policy}`);
      const about = report.findings.filter(({ policy }) => policy === rule.policy);
      switch (outcomeOf(rule)) {
        case "failed":
          test.failure(linesOf(about.filter(({ suppression }) => suppression === undefined)).join("\n"), rule.outcome);
          break;
        case "skipped":
          test.skipped();
          test.standardOutput(linesOf(about).join("\n") || WHY[rule.outcome] || explainAdvisoryLevel(rule));
          break;
        default:
          test.standardOutput([`${rule.checked} checked`, ...linesOf(about)].join("\n"));
      }
    }
  }
  const notices = [
    ["Warnings", "warnings", report.warnings],
    ["Assumed", "assumed", describeAssumptions(report.assumptions)],
    ["Not evaluated", "not-evaluated", describeNotEvaluated(report.notEvaluated)],
  ] as const;
  for (const [title, name, texts] of notices) {
    const suite = texts.length === 0 ? undefined : xml.testSuite().name(title);
    // Each notice becomes the name of a skipped test, because CI systems show those names but rarely a test's output.
    for (const text of texts) suite?.testCase().className(`palisade.${name}`).name(text).skipped();
  }
  return `${xml.build()}\n`;
}

/** The reason that is printed for a skipped policy without findings, by the policy's outcome. */
const WHY: Partial<Readonly<Record<RuleResult["outcome"], string>>> = {
  "not-applicable": "the stack has nothing that this policy applies to",
  assumed: "depends on a network that others manage",
  disabled: "disabled in this environment",
};

/**
 * Returns the test status of a policy. A policy that is lowered or assumed, or whose findings are suppressed, has not
 * passed, so it is skipped like one that applies to nothing.
 */
function outcomeOf({ outcome, level, lowered, deferred }: RuleResult): "failed" | "skipped" | "passed" {
  if (outcome === "suppressed" || outcome in WHY || lowered) return "skipped";
  if (deferred !== undefined && level === "advisory") return "skipped";
  return level === "mandatory" && outcome !== "pass" ? "failed" : "passed";
}

function explainAdvisoryLevel({ deferred }: RuleResult): string {
  return deferred ? `enforced from requirements.version ${deferred}` : "lowered to advice in this environment";
}

function linesOf(findings: readonly ReportedFinding[]): readonly string[] {
  return findings.map(({ urn, outcome, message, suppression }) => {
    const verb = outcome === "fail" ? "" : "could not be decided: ";
    const duration = suppression?.expires === undefined ? "permanently" : `until ${suppression.expires}`;
    const accepted = suppression === undefined ? "" : ` (suppressed ${duration} by ${suppression.owner})`;
    return `${resourceName(urn)}: ${verb}${message}${accepted}`;
  });
}
