/** A stack fails if no rule found anything to check. This adds a finding that says so, because some report formats only show findings. */
import { addFailure, type Verdict } from "../../evaluate/verdict";

/** Returns the verdict, with an extra finding if nothing was checked. */
export function withEmptiness(
  verdict: Verdict,
  stack: string,
  resources: readonly { readonly urn: string }[],
): Verdict {
  // If no rule failed, but the stack didn't pass either, nothing was checked.
  if (verdict.passed || verdict.counts.fail + verdict.counts.inconclusive > 0) return verdict;
  const failure = {
    policy: "stack-must-have-a-subject",
    statement: "The stack has resources that rules can check",
    remediation: "Use the state of a deployed stack, as pulumi stack export writes it.",
    urn: resources[0]?.urn ?? `urn:pulumi:${stack}::${stack}::pulumi:pulumi:Stack::${stack}`,
  };
  const message = `0 resources checked: no active rule applies to any of the stack's ${resources.length}`;
  return addFailure(verdict, failure, [{ message }]);
}
