/** What a result leaves out: resource types without policies of their own, and costs without a price. */
import { describeUncoveredTypes, findUncoveredTypes, type UncoveredTypes } from "../../policy/coverage";
import { AWS_PROVIDER } from "../../policy/stack/aws-types";
import type { StackView } from "../../policy/stack/stack";
import { costOf, type PricedResource } from "../lib/cost/cost";

export interface NotEvaluated extends UncoveredTypes {
  /** What may have a fixed fee that the cost estimate leaves out. */
  readonly costs: readonly string[];
}

export function findNotEvaluated(stack: StackView, resources: readonly PricedResource[]): NotEvaluated {
  const region = stack.ofType(AWS_PROVIDER)[0]?.props["region"];
  return { ...findUncoveredTypes(stack), costs: costOf(resources, typeof region === "string" ? region : "").unpriced };
}

/** Up to three sentences without a full stop, as plain text. Empty if nothing was left out. */
export function describeNotEvaluated(notEvaluated: NotEvaluated): readonly string[] {
  const { costs } = notEvaluated;
  return [...describeUncoveredTypes(notEvaluated), ...(costs.length === 0 ? [] : [`No price for ${costs.join(", ")}`])];
}
