/**
 * Evaluates policies as for the environments: with the suppressions of policy/suppressions.yaml, on a day when they
 * apply.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { EvaluationFinding, PolicySummary, StackEvaluation } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { POLICIES } from "../../../policy/catalog";
import type { PolicyDefinition } from "../../../policy/definition";
import { findSuppression } from "../../../policy/suppression-matching";
import { parseSuppressions, type Suppressions } from "../../../policy/suppressions";

const FILE = readFileSync(join(__dirname, "../../../policy/suppressions.yaml"), "utf8");

/**
 * The latest day on which a suppression was created. Tests use it in place of today, so that none fails when a
 * suppression expires. The gate checks that they still apply.
 */
const LATEST_CREATION_DAY =
  [...FILE.matchAll(/^ +created: (\S+)$/gm)]
    .map(([, day = ""]) => day)
    .sort()
    .at(-1) ?? "2026-01-01";

export const PROJECT_SUPPRESSIONS: Suppressions = parseSuppressions(FILE, POLICIES, LATEST_CREATION_DAY);

/**
 * Evaluates policies on a state, and returns whether it passes, the findings that aren't suppressed, and each policy's
 * result.
 */
export function evaluateWithSuppressions(
  state: PulumiStateForPolicies,
  policies: readonly PolicyDefinition[] = POLICIES,
): Pick<StackEvaluation, "passed" | "findings" | "rules"> {
  const evaluation = evaluatePoliciesOnState(state, policies);
  const isSuppressed = (finding: EvaluationFinding) => findSuppression(PROJECT_SUPPRESSIONS, finding) !== undefined;
  const findings = evaluation.findings.filter((finding) => !isSuppressed(finding));
  const isFullySuppressed = ({ policy }: PolicySummary) =>
    evaluation.findings.some((finding) => finding.policy === policy) &&
    !findings.some((finding) => finding.policy === policy);
  return {
    passed: evaluation.rules.some(({ checked }) => checked > 0) && !findings.some(({ level }) => level === "mandatory"),
    findings,
    rules: evaluation.rules.map((summary) =>
      isFullySuppressed(summary) ? { ...summary, outcome: "suppressed" } : summary,
    ),
  };
}
