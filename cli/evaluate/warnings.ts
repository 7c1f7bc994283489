/** Collects a stack's warnings, which are part of every evaluation but never fail it. */
import { visible } from "../../config/read/visible-text";
import type { StackView } from "../../policy/stack/stack";
import { listOf } from "../../policy/stack/value";
import { type Suppressions, warnOfSuppressions } from "../../policy/suppressions";
import type { Finding } from "./verdict";

/** The prefix of each warning about what a failover to the standby would lack. */
export const STANDBY_PREFIX = "Standby: ";

/** Separates a standby's warnings, without their prefix, so that they can be shown as one block. */
export function splitWarnings(warnings: readonly string[]): Readonly<Record<"standby" | "others", readonly string[]>> {
  return {
    standby: warnings.flatMap((text) => (text.startsWith(STANDBY_PREFIX) ? text.slice(STANDBY_PREFIX.length) : [])),
    others: warnings.filter((text) => !text.startsWith(STANDBY_PREFIX)),
  };
}

/** Returns the distinct warnings of Palisade's components and of the suppressions, as printable text. */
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
    ...warnOfSuppressions(suppressions, stack, findings),
    ...(suppressions.expiryWarnings ?? []),
  ];
  return [...new Set(all.map(visible))];
}
