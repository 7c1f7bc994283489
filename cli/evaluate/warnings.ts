/** Collects a stack's warnings, which are part of every evaluation but never fail it. */
import { escapeControlCharacters } from "../../config/read/visible-text";
import { listEarlierChartWarnings } from "../../policy/kubernetes/reviewed-charts";
import type { StackView } from "../../policy/stack/stack";
import { toListKeepingUnknownAsElement } from "../../policy/stack/value";
import { listSuppressionWarnings } from "../../policy/suppression-matching";
import type { Suppressions } from "../../policy/suppressions";
import type { EvaluationFinding } from "./evaluation";

/** The prefix of each warning about what a standby environment would lack after a failover. */
const STANDBY_WARNING_PREFIX = "Standby: ";

/**
 * Adds the prefix "Standby: " to a warning about a standby environment, so that it can later be separated from other
 * warnings.
 */
export function formatStandbyWarning(text: string): string {
  return STANDBY_WARNING_PREFIX + text;
}

/**
 * Splits the warnings into those about a standby environment and the others, so that the standby warnings can be shown
 * as one block. Standby warnings are recognized by the prefix "Standby: ", which is removed. They have no field of
 * their own, because the JSON reports' released format has all warnings in one list of strings.
 */
export function splitStandbyFromOtherWarnings(
  warnings: readonly string[],
): Readonly<Record<"standby" | "others", readonly string[]>> {
  return {
    standby: warnings.flatMap((text) =>
      text.startsWith(STANDBY_WARNING_PREFIX) ? text.slice(STANDBY_WARNING_PREFIX.length) : [],
    ),
    others: warnings.filter((text) => !text.startsWith(STANDBY_WARNING_PREFIX)),
  };
}

/** Returns the distinct warnings of Palisade's components, charts and suppressions, as printable text. */
export function collectStackWarnings(
  stack: StackView,
  suppressions: Suppressions,
  findings: readonly EvaluationFinding[],
): readonly string[] {
  const componentWarnings = stack.resources
    .filter(({ type }) => type.startsWith("palisade:"))
    .flatMap(({ props }) => toListKeepingUnknownAsElement(props["warnings"]))
    .filter((warning) => typeof warning === "string");
  const all = [
    ...componentWarnings,
    ...listEarlierChartWarnings(stack),
    ...listSuppressionWarnings(suppressions, stack, findings),
    ...(suppressions.expiryWarnings ?? []),
  ];
  return [...new Set(all.map(escapeControlCharacters))];
}
