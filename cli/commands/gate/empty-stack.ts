/**
 * Reports a stack in which no policy found anything to check. Such a stack fails, and needs a finding that says why,
 * because some report formats show only findings.
 */
import { addFailure, type Verdict } from "../../evaluate/verdict";

/** Returns the evaluation result, with an additional finding if no policy checked anything. */
export function withEmptiness(
  verdict: Verdict,
  stack: string,
  resources: readonly { readonly urn: string }[],
): Verdict {
  // If the stack didn't pass although no policy failed or is undecided, nothing was checked.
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
