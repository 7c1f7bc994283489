/**
 * The versions of Palisade's requirements. The pack cannot import `config/schema/requirements.ts`, so this file is a
 * copy.
 */

/** The versions that a stack file can pin, oldest first. A released version never gets another policy. */
export const REQUIREMENTS_VERSIONS = ["0.2.0", "0.3.0", "0.4.0", "0.5.0"] as const;
export type RequirementsVersion = (typeof REQUIREMENTS_VERSIONS)[number];

/** The requirements version of a stack that pins none. */
export const DEFAULT_REQUIREMENTS_PIN: RequirementsVersion = "0.2.0";
export const NEWEST_REQUIREMENTS_PIN: RequirementsVersion = "0.5.0";

/** Returns whether a requirement that was added in `since` is enforced under the pin. */
export function isEnforcedUnderRequirementsPin(since: RequirementsVersion, pin: RequirementsVersion): boolean {
  return REQUIREMENTS_VERSIONS.indexOf(since) <= REQUIREMENTS_VERSIONS.indexOf(pin);
}
