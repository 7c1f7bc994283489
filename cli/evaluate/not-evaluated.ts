/** What a result leaves out: resource types without policies of their own, and costs without a price. */
import { describeUncoveredTypes, findUncoveredTypes, type UncoveredTypes } from "../../policy/coverage";
import { AWS_PROVIDER } from "../../policy/stack/aws-types";
import type { StackView } from "../../policy/stack/stack";
import { costOf, type PricedResource } from "../lib/cost/cost";

export interface NotEvaluated extends UncoveredTypes {
  /** What may have a fixed fee that the cost estimate leaves out. */
  readonly costs: readonly string[];
  /** What the program reads from outside its stack. Resources that depend on it may be missing. Absent if empty. */
  readonly values?: readonly string[];
}

export function findNotEvaluated(
  stack: StackView,
  resources: readonly PricedResource[],
  values?: readonly string[],
): NotEvaluated {
  const region = stack.ofType(AWS_PROVIDER)[0]?.props["region"];
  const costs = costOf(resources, typeof region === "string" ? region : "").unpriced;
  return { ...findUncoveredTypes(stack), costs, ...(values && { values }) };
}

export function describeReads({ values }: NotEvaluated): readonly string[] {
  return values ? [`Not read offline, so resources may differ or be missing: ${values.join(", ")}`] : [];
}

/** Sentences without a full stop, as plain text. Empty if nothing was left out. */
export function describeNotEvaluated(notEvaluated: NotEvaluated): readonly string[] {
  const prices = notEvaluated.costs.length === 0 ? [] : [`No price for ${notEvaluated.costs.join(", ")}`];
  return [...describeReads(notEvaluated), ...describeUncoveredTypes(notEvaluated), ...prices];
}
