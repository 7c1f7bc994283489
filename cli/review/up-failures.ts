/** Turns the warnings that `up` will or may fail into effects of the change that causes them. */
import type { ChangeEffect } from "../../model/change/effect";
import type { UpFailureWarning } from "../evaluate/evaluation";
import type { BaselineResourceComparison } from "./replacements";

/** The fields of a report that say why `up` fails. */
export interface ReportedUpFailures {
  readonly warnings?: readonly string[] | undefined;
  readonly upFailures?: readonly UpFailureWarning[] | undefined;
}

/** Rejects a change that is certain to make `up` fail, and warns of one that may. What the baseline has too is left out. */
export function findUpFailureEffects({
  now,
  before,
  resources,
}: BaselineResourceComparison & Readonly<Record<"now" | "before", ReportedUpFailures>>): readonly ChangeEffect[] {
  // Another release may have reported the same in other words.
  const isSameRelease = now.release === before.release;
  return (now.upFailures ?? []).flatMap(({ warning, isCertain, effect }): readonly ChangeEffect[] => {
    if (effect === undefined) return [];
    const { key, text, fix, urn, input = "" } = effect;
    const isDeployed = urn !== undefined && urn in before.resources;
    const isAdded = urn !== undefined && !isDeployed;
    if (!isAdded && (before.warnings?.includes(warning) || (isDeployed && !isSameRelease))) return [];
    const isCaused = isDeployed ? resources.properties[urn]?.includes(input) : isAdded || isSameRelease;
    const common = { text, fix, causes: [], ...(urn !== undefined && { urn, inputs: [] }) };
    if (!isCertain || !isCaused) return [{ ...common, kind: "in-place", isWarning: true }];
    const wayOut = urn === undefined ? "" : ". If you deploy with a role of your own that allows it, accept the change";
    return [{ ...common, kind: "rejected", key, fix: fix + wayOut }];
  });
}
