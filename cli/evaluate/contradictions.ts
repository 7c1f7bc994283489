/** Corrects the result of a policy whose statement another policy has found false. */
import { OVERLAPPING_POLICIES } from "../../policy/overlaps";
import type { StackView } from "../../policy/stack/stack";
import type { PolicySummary } from "./evaluation";
import type { FindingWithResult } from "./lasting-suppressions";

/**
 * Returns the result as if the findings that contradict the statement were the policy's own. It fails the stack only if
 * they do, so the verdict never changes.
 */
export function applyContradictions(
  summary: PolicySummary,
  findings: readonly FindingWithResult[],
  stack: StackView,
): PolicySummary {
  const overlaps = OVERLAPPING_POLICIES[summary.policy];
  if (overlaps === undefined || ["fail", "inconclusive", "disabled"].includes(summary.outcome)) return summary;
  const excepted = new Set(summary.exceptions?.map(({ urn }) => urn));
  const found = findings
    .filter(({ finding, result }) => result.outcome === "fail" && overlaps[finding.policy]?.(result, excepted, stack))
    .map(({ finding }) => finding);
  if (found.length === 0) return summary;
  const open = found.filter(({ suppression }) => suppression === undefined);
  const isAdvised = summary.level === "mandatory" && open.length > 0 && open.every(({ level }) => level === "advisory");
  return {
    ...summary,
    outcome: open.length === 0 ? "suppressed" : "fail",
    ...(isAdvised && { level: "advisory", advised: true }),
    contradictedBy: [...new Set(found.map(({ policy }) => policy))],
  };
}
