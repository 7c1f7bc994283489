/** Marks, unwraps and redacts secrets in Pulumi's wire format. */

import type { PropertyMap, PropertyValue } from "../../model/state";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY, REDACTED_SECRET } from "./deployment";

/** Returns a copy of a resource's `outputs` in which the outputs named in `secretNames` are marked as secrets. */
export function markSecretOutputs(outputs: PropertyMap, secretNames: readonly string[]): PropertyMap {
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [
      name,
      secretNames.includes(name) ? { [PULUMI_SIGNATURE_KEY]: PULUMI_SECRET_SIGNATURE, value } : value,
    ]),
  );
}

/** Returns a value as a provider gets it, with each marked secret replaced by its plain value. */
export function unwrapSecrets(value: PropertyValue): PropertyValue {
  if (value === null || typeof value !== "object" || !containsSecret(value)) return value;
  if (Array.isArray(value)) return value.map(unwrapSecrets);
  if (isSecret(value)) return unwrapSecrets(value["value"] ?? null);
  return Object.fromEntries(Object.entries(value as PropertyMap).map(([key, child]) => [key, unwrapSecrets(child)]));
}

/**
 * The secret properties that aren't redacted in the recorded state. Pulumi treats user data as a secret, but anyone who
 * may describe an instance can read it, so policies must be able to check it in the written state file too. This leaks
 * none of the cluster's tokens, because those in a recording's user data were generated only for that offline run.
 */
const UNREDACTED_PROPERTIES: ReadonlySet<string> = new Set(["userData", "userDataBase64"]);

/** Replaces the value of every secret except user data with a placeholder, which is still marked as a secret. */
export function redactSecretProperties(properties: PropertyMap): PropertyMap {
  if (!containsSecret(properties)) return properties;
  return Object.fromEntries(
    Object.entries(properties).map(([name, value]) => [
      name,
      UNREDACTED_PROPERTIES.has(name) && isSecret(value) ? toExportedSecret(value) : redactValue(value),
    ]),
  );
}

/** Returns the dotted paths of the outermost secrets in `properties`, and of the texts that contain `placeholder`. */
export function listSecretPaths(
  properties: PropertyMap | readonly PropertyValue[],
  placeholder?: string,
): readonly string[] {
  return Object.entries(properties).flatMap(([key, value]) => {
    if (isSecret(value)) return key;
    if (typeof value === "string") return placeholder !== undefined && value.includes(placeholder) ? key : [];
    if (typeof value !== "object" || value === null) return [];
    return listSecretPaths(value, placeholder).map((path) => `${key}.${path}`);
  });
}

type Secret = PropertyMap & { readonly [PULUMI_SIGNATURE_KEY]: typeof PULUMI_SECRET_SIGNATURE };

function isSecret(value: PropertyValue): value is Secret {
  return (
    typeof value === "object" &&
    value !== null &&
    (value as PropertyMap)[PULUMI_SIGNATURE_KEY] === PULUMI_SECRET_SIGNATURE
  );
}

/** Converts a secret from the wire format to the format of `pulumi stack export --show-secrets`. */
function toExportedSecret(value: PropertyMap): PropertyMap {
  return { [PULUMI_SIGNATURE_KEY]: PULUMI_SECRET_SIGNATURE, plaintext: JSON.stringify(unwrapSecrets(value)) };
}

function redactValue(value: PropertyValue): PropertyValue {
  if (value === null || typeof value !== "object" || !containsSecret(value)) return value;
  if (Array.isArray(value)) return value.map(redactValue);
  if (isSecret(value)) return REDACTED_SECRET;
  return Object.fromEntries(Object.entries(value as PropertyMap).map(([key, child]) => [key, redactValue(child)]));
}

/**
 * Returns whether a value is or contains a secret. Callers use it to avoid copying the many values without secrets,
 * because the copies would take as much memory as the state itself.
 */
function containsSecret(value: PropertyMap | readonly PropertyValue[]): boolean {
  if (isSecret(value)) return true;
  return Object.values(value).some((child) => typeof child === "object" && child !== null && containsSecret(child));
}
