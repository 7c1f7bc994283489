/** Collects a stack's warnings. They appear in every result, and never fail it. */
import { visible } from "../../config/read/visible-text";
import { warnOfReservedHostnames } from "../../policy/kubernetes/reserved-hostnames";
import type { StackView } from "../../policy/stack/stack";
import { listOf } from "../../policy/stack/value";
import { type Suppressions, warnOfSuppressions } from "../../policy/suppressions";
import type { Finding } from "./verdict";

export function collectWarnings(
  stack: StackView,
  suppressions: Suppressions,
  findings: readonly Finding[],
): readonly string[] {
  const ofComponents = stack.resources
    .filter(({ type }) => type.startsWith("palisade:"))
    .flatMap(({ props }) => listOf(props["warnings"]))
    .filter((warning) => typeof warning === "string");
  const all = [
    ...ofComponents,
    ...warnOfReservedHostnames(stack),
    ...warnOfSuppressions(suppressions, stack, findings),
    ...(suppressions.expiryWarnings ?? []),
  ];
  return [...new Set(all.map(visible))];
}
