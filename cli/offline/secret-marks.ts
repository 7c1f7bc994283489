/** Marks, unwraps and redacts secrets in Pulumi's wire format. */

import type { PropertyMap, PropertyValue } from "../../model/state";
import { REDACTED_SECRET, SECRET_SIGNATURE, SIGNATURE_KEY } from "./deployment";

/** Returns `outputs` with those in `secretNames` marked as secrets, as the resource's schema requires. */
export function marked(outputs: PropertyMap, secret: readonly string[]): PropertyMap {
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [
      name,
      secret.includes(name) ? { [SIGNATURE_KEY]: SECRET_SIGNATURE, value } : value,
    ]),
  );
}

/** Returns a value as a provider gets it, with each marked secret replaced by its plain value. */
export function inClear(value: PropertyValue): PropertyValue {
  if (value === null || typeof value !== "object" || !holdsSecret(value)) return value;
  if (Array.isArray(value)) return value.map(inClear);
  if (isSecret(value)) return inClear(value["value"] ?? null);
  return Object.fromEntries(Object.entries(value as PropertyMap).map(([key, child]) => [key, inClear(child)]));
}

/**
 * The secret properties that aren't redacted. Pulumi treats user data as a secret, but anyone who may describe an
 * instance can read it, so policies must see it in the written file too. The only tokens in a recording's user data
 * were created for that run.
 */
const SHOWN: ReadonlySet<string> = new Set(["userData", "userDataBase64"]);

/** Replaces the value of every secret except user data with a placeholder, which is still marked as a secret. */
export function redacted(properties: PropertyMap): PropertyMap {
  if (!holdsSecret(properties)) return properties;
  return Object.fromEntries(
    Object.entries(properties).map(([name, value]) => [
      name,
      SHOWN.has(name) && isSecret(value) ? shown(value) : redactedValue(value),
    ]),
  );
}

type Secret = PropertyMap & { readonly [SIGNATURE_KEY]: typeof SECRET_SIGNATURE };

function isSecret(value: PropertyValue): value is Secret {
  return typeof value === "object" && value !== null && (value as PropertyMap)[SIGNATURE_KEY] === SECRET_SIGNATURE;
}

/** Converts a secret from the wire format to the format of `pulumi stack export --show-secrets`. */
function shown(value: PropertyMap): PropertyMap {
  return { [SIGNATURE_KEY]: SECRET_SIGNATURE, plaintext: JSON.stringify(inClear(value)) };
}

function redactedValue(value: PropertyValue): PropertyValue {
  if (value === null || typeof value !== "object" || !holdsSecret(value)) return value;
  if (Array.isArray(value)) return value.map(redactedValue);
  if (isSecret(value)) return REDACTED_SECRET;
  return Object.fromEntries(Object.entries(value as PropertyMap).map(([key, child]) => [key, redactedValue(child)]));
}

/**
 * Returns whether a value is or contains a secret. Callers skip the other values, which are the majority, because
 * copying them all would take as much memory as the state.
 */
function holdsSecret(value: PropertyMap | readonly PropertyValue[]): boolean {
  if (isSecret(value)) return true;
  return Object.values(value).some((child) => typeof child === "object" && child !== null && holdsSecret(child));
}
