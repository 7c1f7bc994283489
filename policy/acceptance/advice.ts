/** The findings that `requirements.advice` turns into advice, for the team's own resources only. */
import type { PolicyMetadata, PolicyResult } from "../definition";
import { readSettingsForPolicies } from "../stack/environment";
import type { StackView } from "../stack/stack";
import { isPalisadeResource } from "./ownership";

/** Returns whether the stack file can make a result advice. */
export function mayBeAdvice({ isAdvisable, urn }: PolicyResult): boolean {
  return isAdvisable === true && !isPalisadeResource(urn);
}

/** Returns whether a result of a mandatory policy is only advice in this stack. */
export function isAdvice(policy: PolicyMetadata, result: PolicyResult, stack: StackView): boolean {
  const { advice = [] } = readSettingsForPolicies(stack);
  return mayBeAdvice(result) && advice.some((name) => name === policy.adviceName);
}
