/**
 * Lists what an evaluation leaves out: resource types without policies of their own, costs without a price, and values
 * that can't be read offline.
 */
import {
  describeInapplicableChecks,
  describeTypesWithoutPolicies,
  findTypesWithoutPolicies,
  type TypesWithoutPolicies,
} from "../../policy/coverage";
import { AWS_PROVIDER } from "../../policy/stack/aws-types";
import type { StackView } from "../../policy/stack/stack";
import { estimateMonthlyCost, type PricedResource } from "../lib/cost/cost";

export interface PolicyAndCostCoverageGaps extends TypesWithoutPolicies {
  /**
   * The resource types and other billable items that the cost estimate leaves out because it has no price for them,
   * although they may have an hourly or monthly fee.
   */
  readonly costs: readonly string[];
  /**
   * The names of the values that the program reads from outside its stack, which an offline preview can't read.
   * Resources that depend on them may be missing from the evaluation. The field is absent if there are none.
   */
  readonly values?: readonly string[];
  /** A sentence that names the checks which need a Palisade environment. It is absent if the stack has one. */
  readonly notApplicable?: string;
}

export function findPolicyAndCostCoverageGaps(
  stack: StackView,
  resources: readonly PricedResource[],
  values?: readonly string[],
): PolicyAndCostCoverageGaps {
  const region = stack.ofType(AWS_PROVIDER)[0]?.props["region"];
  const costs = estimateMonthlyCost(resources, typeof region === "string" ? region : "").unpriced;
  const notApplicable = describeInapplicableChecks(stack);
  return {
    ...findTypesWithoutPolicies(stack),
    costs,
    ...(values && { values }),
    ...(notApplicable && { notApplicable }),
  };
}

/**
 * Returns a sentence that lists the values from outside the stack, such as stack references, that the offline preview
 * could not read. Returns an empty list if there are none.
 */
export function describeLookupsSkippedOffline({ values }: PolicyAndCostCoverageGaps): readonly string[] {
  return values ? [`Not read offline, so resources may differ or be missing: ${values.join(", ")}`] : [];
}

/**
 * Describes what the evaluation left out, in plain-text sentences without a full stop. Returns none if nothing was left
 * out.
 */
export function describePolicyAndCostCoverageGaps(notEvaluated: PolicyAndCostCoverageGaps): readonly string[] {
  const prices = notEvaluated.costs.length === 0 ? [] : [`No price for ${notEvaluated.costs.join(", ")}`];
  return [
    ...(notEvaluated.notApplicable === undefined ? [] : [notEvaluated.notApplicable]),
    ...describeLookupsSkippedOffline(notEvaluated),
    ...describeTypesWithoutPolicies(notEvaluated),
    ...prices,
  ];
}
