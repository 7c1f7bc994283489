/**
 * The values of the stack file's `requirements.version`, which decides which policies are enforced. This file copies
 * `config/schema/requirements.ts`, because the policy pack cannot import it.
 */

/**
 * The values that a stack file's `requirements.version` can have, oldest first. Once a version is released, no policy
 * is added to it.
 */
export const REQUIREMENTS_VERSIONS = ["0.2.0", "0.3.0", "0.4.0", "0.5.0"] as const;
export type RequirementsVersion = (typeof REQUIREMENTS_VERSIONS)[number];

/** The requirements version that applies if a stack file doesn't set `requirements.version`. */
export const DEFAULT_REQUIREMENTS_PIN: RequirementsVersion = "0.2.0";
export const NEWEST_REQUIREMENTS_PIN: RequirementsVersion = "0.5.0";

/**
 * Returns whether a requirement is enforced, which is the case if the stack's `requirements.version` (`pin`) is at
 * least the version that added it (`since`).
 */
export function isEnforcedUnderRequirementsPin(since: RequirementsVersion, pin: RequirementsVersion): boolean {
  return REQUIREMENTS_VERSIONS.indexOf(since) <= REQUIREMENTS_VERSIONS.indexOf(pin);
}
