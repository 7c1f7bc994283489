/**
 * Evaluates policies as for the environments: with the suppressions of policy/suppressions.yaml, on a day when they
 * apply.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { judge, type State } from "../../../cli/evaluate/judge";
import type { Finding, RuleResult, Verdict } from "../../../cli/evaluate/verdict";
import { RULES } from "../../../policy/catalogue";
import type { Rule } from "../../../policy/rule";
import { readSuppressions, type Suppressions, suppressionOf } from "../../../policy/suppressions";

const FILE = readFileSync(join(__dirname, "../../../policy/suppressions.yaml"), "utf8");

/**
 * The latest day on which a suppression was created. Tests use it in place of today, so that none fails when a
 * suppression expires. The gate checks that they still apply.
 */
const DAY =
  [...FILE.matchAll(/^ +created: (\S+)$/gm)]
    .map(([, day = ""]) => day)
    .sort()
    .at(-1) ?? "2026-01-01";

export const ACCEPTED: Suppressions = readSuppressions(FILE, RULES, DAY);

/**
 * Evaluates policies on a state, and returns whether it passes, the findings that aren't suppressed, and each policy's
 * result.
 */
export function judgeAccepted(
  state: State,
  rules: readonly Rule[] = RULES,
): Pick<Verdict, "passed" | "findings" | "rules"> {
  const verdict = judge(state, rules);
  const open = (finding: Finding) => suppressionOf(ACCEPTED, finding) !== undefined;
  const findings = verdict.findings.filter((finding) => !open(finding));
  const isOpen = ({ policy }: RuleResult) =>
    verdict.findings.some((finding) => finding.policy === policy) &&
    !findings.some((finding) => finding.policy === policy);
  return {
    passed: verdict.rules.some(({ checked }) => checked > 0) && !findings.some(({ level }) => level === "mandatory"),
    findings,
    rules: verdict.rules.map((rule) => (isOpen(rule) ? { ...rule, outcome: "suppressed" } : rule)),
  };
}
