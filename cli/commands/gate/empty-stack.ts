/** A stack fails if no rule found anything to check. This adds a finding that says so, because some report formats only show findings. */
import type { Finding, RuleResult, Verdict } from "../../evaluate/verdict";

const POLICY = { id: "CMP-09", policy: "stack-must-have-a-subject", level: "mandatory" } as const;

/** Returns the verdict, with an extra finding if nothing was checked. */
export function withEmptiness(
  verdict: Verdict,
  stack: string,
  resources: readonly { readonly urn: string }[],
): Verdict {
  // If no rule failed, but the stack didn't pass either, nothing was checked.
  if (verdict.passed || verdict.counts.fail + verdict.counts.inconclusive > 0) return verdict;
  const finding: Finding = {
    ...POLICY,
    severity: "high",
    outcome: "fail",
    urn: resources[0]?.urn ?? `urn:pulumi:${stack}::${stack}::pulumi:pulumi:Stack::${stack}`,
    message: `0 resources checked: no active rule applies to any of the stack's ${resources.length}`,
    remediation: "Use the state of a deployed stack, as pulumi stack export writes it.",
  };
  const rule: RuleResult = {
    ...POLICY,
    statement: "The stack has resources that rules can check",
    outcome: "fail",
    checked: 0,
    passed: 0,
    failed: 0,
    inconclusive: 0,
    suppressed: 0,
  };
  const { counts, rules, findings } = verdict;
  return {
    ...verdict,
    passed: false,
    counts: { ...counts, rules: counts.rules + 1, fail: counts.fail + 1 },
    rules: [...rules, rule],
    findings: [...findings, finding],
  };
}
