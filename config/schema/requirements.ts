/**
 * Defines `requirements.version`, the pin that selects which version of Palisade's requirements an environment
 * enforces. Newer requirements only cause warnings.
 */
import { z } from "zod";
import type { Condition, Setting } from "./change";
import { capacity, protection } from "./effects";
import { checked, key } from "./key";

/** The versions of Palisade's requirements, oldest first. A released version never gets another requirement. */
export const REQUIREMENTS_VERSIONS = ["0.2.0", "0.3.0", "0.4.0", "0.5.0"] as const;
export type RequirementsVersion = (typeof REQUIREMENTS_VERSIONS)[number];

/**
 * The pin of a stack file that doesn't set `requirements.version`. This version also covers the requirements of 0.1.0.
 */
export const DEFAULT_PIN: RequirementsVersion = "0.2.0";
export const NEWEST_PIN: RequirementsVersion = "0.5.0";

/**
 * The schema of a pin. It is not an enum, because an enum's error would suggest the most similar value, which may be a
 * lower pin.
 */
const version = checked(z.string(), (value) =>
  REQUIREMENTS_VERSIONS.some((one) => one === value)
    ? undefined
    : {
        wrong: `must be one of ${REQUIREMENTS_VERSIONS.join(", ")}`,
        fix: `use ${NEWEST_PIN} for the newest requirements of this release, or upgrade Palisade`,
      },
) as z.ZodType<RequirementsVersion>;

/** Returns a condition that matches if the pin is raised from below `since` to `since` or higher. */
const reaches = (since: RequirementsVersion): Condition => ({
  label: "if higher",
  holds: ({ before, after }) => comparePins(before, since) < 0 && comparePins(after, since) >= 0,
});
const LOWERED_PIN: Condition = { label: "if lower", holds: ({ before, after }) => comparePins(after, before) < 0 };

export const requirementsSchema = z.strictObject({
  version: key(version.default(DEFAULT_PIN), {
    meaning:
      "The release whose [requirements](../guides/policies.md#pin-the-requirements) are enforced by policies, admission and network rules. Newer ones only warn.",
    limits: REQUIREMENTS_VERSIONS.map((one) => `\`${one}\``).join(", "),
    example: NEWEST_PIN,
    onChange: [
      capacity("rejects new certificates from the gateway's ClusterIssuer", reaches("0.3.0")),
      capacity("rejects new pods and routes, and drops traffic, that miss the newer requirements", reaches("0.4.0")),
      capacity("evicts a new pod that writes more than 1Gi to its node, unless it sets a limit", reaches("0.4.0")),
      protection("only warns of the newer requirements", LOWERED_PIN),
    ],
  }),
});

/** Returns whether a requirement that was added in `since` is enforced under the pin. */
export function isEnforced(since: RequirementsVersion, pin: RequirementsVersion): boolean {
  return comparePins(since, pin) <= 0;
}

/**
 * Compares two pins by their version numbers. Their position in the list of known versions can't be used, because the
 * other side of a change can have the pin of a later release.
 */
function comparePins(one: Setting, other: Setting): number {
  return String(one).localeCompare(String(other), "en", { numeric: true });
}
