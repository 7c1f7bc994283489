/**
 * Represents property values for policies as plain data, with a marker for an unknown value and another for a hidden
 * secret. Pulumi's policy SDK throws when a policy reads an unknown value, and then lets the resource pass. With the
 * markers, the policy can report that it is undecided instead.
 */
import { types } from "node:util";

/** The marker for a value that is not known before its resource exists. */
export const UNKNOWN: unique symbol = Symbol("unknown");
/** The marker for a secret whose value is not shown. */
export const HIDDEN_SECRET: unique symbol = Symbol("secret");

/** The value of a resource's property: JSON data, in which any part may be unknown or a hidden secret. */
export type ResourceValue =
  | null
  | boolean
  | number
  | string
  | typeof UNKNOWN
  | typeof HIDDEN_SECRET
  | readonly ResourceValue[]
  | { readonly [key: string]: ResourceValue };

export type ResourceProperties = { readonly [key: string]: ResourceValue };

/** A value of type `T`, or `UNKNOWN` if the stack doesn't show it yet. */
export type MaybeUnknown<T> = T | typeof UNKNOWN;

/** Returns true if any answer is true. Otherwise returns `UNKNOWN` if any answer is unknown, and else false. */
export function isAnyTrue(answers: readonly MaybeUnknown<boolean>[]): MaybeUnknown<boolean> {
  if (answers.includes(true)) return true;
  return answers.includes(UNKNOWN) ? UNKNOWN : false;
}

/** Returns false if any answer is false. Otherwise returns `UNKNOWN` if any answer is unknown, and else true. */
export function areAllTrue(answers: readonly MaybeUnknown<boolean>[]): MaybeUnknown<boolean> {
  if (answers.includes(false)) return false;
  return answers.includes(UNKNOWN) ? UNKNOWN : true;
}

/** The strings with which the engine marks unknown values, on the wire and in a preview's state. */
const UNKNOWN_SENTINELS: ReadonlySet<string> = new Set([
  "1c4a061d-8072-4f0a-a4cb-0ff528b18fe7",
  "3eeb2bf0-c639-47a8-9e75-3b44932eb421",
  "04da6b54-80e4-46f7-96ec-b56ff0331ba9",
  "6a19a0b0-7e62-4c92-b797-7f8e31da9cc2",
  "030794c1-ac77-496b-92df-f27374a8bd58",
  "e48ece36-62e2-4504-bad9-02848725956a",
  "dd056dcd-154b-4c76-9bd3-c8f88648b5ff",
]);

const SIGNATURE_KEY = "4dabf18193072939515e22adb298388d";
const SECRET_SIGNATURE = "1b47061264138c4ac30d75fd1eb44270";
/** The text that Pulumi's CLI writes in place of a secret that it cannot decrypt. */
export const UNDECRYPTED_PLACEHOLDER = "[secret]";

export function isObjectValue(value: ResourceValue | undefined): value is ResourceProperties {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns whether a value is hidden from policies, because it is unknown or is a secret that is not shown. */
export function isUnknownOrSecret(value: ResourceValue | undefined): value is typeof UNKNOWN | typeof HIDDEN_SECRET {
  return value === UNKNOWN || value === HIDDEN_SECRET;
}

/** Returns whether a value is or contains an unknown value or a hidden secret, at most `depth` levels down. */
export function containsUnknownOrSecret(value: ResourceValue | undefined, depth = Number.POSITIVE_INFINITY): boolean {
  if (isUnknownOrSecret(value)) return true;
  if (depth === 0 || typeof value !== "object" || value === null) return false;
  return Object.values(value).some((child: ResourceValue) => containsUnknownOrSecret(child, depth - 1));
}

/**
 * Converts a resource's properties to plain data with markers. `source` comes from a state file, or from the policy
 * SDK, whose proxies throw when an unknown value is read.
 */
export function toResourceProperties(source: unknown): ResourceProperties {
  const read = readValue(source);
  return isObjectValue(read) ? read : {};
}

function readValue(value: unknown): ResourceValue {
  if (value === undefined || value === null) return null;
  if (typeof value === "string") {
    if (UNKNOWN_SENTINELS.has(value)) return UNKNOWN;
    return value === UNDECRYPTED_PLACEHOLDER ? HIDDEN_SECRET : value;
  }
  if (typeof value === "boolean" || typeof value === "number") return value;
  if (typeof value !== "object") return null;
  // The SDK passes the contents of an asset as a promise, which a policy cannot await.
  if (value instanceof Promise) return UNKNOWN;
  const source = value as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(source, SIGNATURE_KEY) && source[SIGNATURE_KEY] === SECRET_SIGNATURE)
    return readSecretValue(source);
  return readMembers(source);
}

/**
 * Converts the members of an object or array. Returns the source itself if no member has to be replaced, because
 * copying a large state would double its memory.
 */
function readMembers(source: Readonly<Record<string, unknown>>): ResourceValue {
  let isPlain = !types.isProxy(source);
  const entries = Object.keys(source).map((key): [string, ResourceValue] => {
    const read = readMember(source, key);
    if (isPlain && read !== source[key]) isPlain = false;
    return [key, read];
  });
  if (isPlain) return source as ResourceValue;
  return Array.isArray(source) ? entries.map(([, read]) => read) : Object.fromEntries(entries);
}

function readMember(source: Readonly<Record<string, unknown>>, key: string): ResourceValue {
  try {
    return readValue(source[key]);
  } catch (error) {
    // The SDK doesn't export the class of its error for unknown values, so the error is recognized by its field.
    if (error instanceof Error && "unknownTypeSentinel" in error) return UNKNOWN;
    throw error;
  }
}

/**
 * Returns the value inside a secret, or `HIDDEN_SECRET` if it cannot be read. On the wire, a secret contains its value.
 * In an exported state, it contains the value as JSON, or only a ciphertext.
 */
function readSecretValue(source: Readonly<Record<string, unknown>>): ResourceValue {
  if ("value" in source) return readMember(source, "value");
  const { plaintext } = source;
  // A parse error is discarded, because its message would quote the secret.
  const parsed = typeof plaintext === "string" ? tryParseJson(plaintext) : undefined;
  return parsed === undefined ? HIDDEN_SECRET : readValue(parsed);
}

/**
 * Removes the unknown outputs that the program did not set. The provider computes these, and a preview reports all of
 * them as unknown. If they were kept, policies would be undecided until the first deployment.
 */
export function omitComputedOutputs(
  outputs: ResourceProperties,
  isSetByProgram: (property: string) => boolean,
): ResourceProperties {
  const entries = Object.entries(outputs);
  const kept = entries.filter(([property, value]) => value !== UNKNOWN || isSetByProgram(property));
  return kept.length === entries.length ? outputs : Object.fromEntries(kept);
}

/**
 * Returns the value at a path of keys and indexes, or undefined if it is missing or null. If a value along the path is
 * unknown or a hidden secret, returns its marker.
 */
export function getAtPath(
  value: ResourceValue | undefined,
  ...path: readonly (string | number)[]
): ResourceValue | undefined {
  let current = value;
  for (const part of path) {
    if (isUnknownOrSecret(current)) return current;
    if (typeof part === "number")
      current = Array.isArray(current) ? (current as readonly ResourceValue[])[part] : undefined;
    else current = isObjectValue(current) && Object.hasOwn(current, part) ? current[part] : undefined;
  }
  return current === null ? undefined : current;
}

/**
 * Returns the elements of a list, or the marker if the list is unknown or secret. A single value counts as a list of
 * one, because some provider versions write blocks that way.
 */
export function toListUnlessUnknownOrSecret(
  value: ResourceValue | undefined,
): readonly ResourceValue[] | typeof UNKNOWN | typeof HIDDEN_SECRET {
  if (value === undefined || value === null) return [];
  if (isUnknownOrSecret(value)) return value;
  return Array.isArray(value) ? (value as readonly ResourceValue[]) : [value];
}

/**
 * Returns the elements of a list, as `toListUnlessUnknownOrSecret` does. If the list is unknown or secret, the only
 * element is `UNKNOWN` or `HIDDEN_SECRET`.
 */
export function toListKeepingUnknownAsElement(value: ResourceValue | undefined): readonly ResourceValue[] {
  const list = toListUnlessUnknownOrSecret(value);
  return isUnknownOrSecret(list) ? [list] : list;
}

/**
 * Reads a boolean, which some properties store as a string. Returns an unknown or secret value unchanged, and undefined
 * for any other value that is not a boolean.
 */
export function parseBooleanValue(
  value: ResourceValue | undefined,
): boolean | undefined | typeof UNKNOWN | typeof HIDDEN_SECRET {
  if (isUnknownOrSecret(value)) return value;
  if (value === true || value === "true") return true;
  return value === false || value === "false" ? false : undefined;
}

/** Returns whether a list is known to be missing or empty. */
export function isEmpty(value: ResourceValue | undefined): boolean {
  return !isUnknownOrSecret(value) && toArrayOrEmpty(value).length === 0;
}

/** Returns whether a label selector is known to be missing or to have no conditions. */
export function isEmptySelector(selector: ResourceValue | undefined): boolean {
  return (
    ["matchLabels", "matchExpressions"].every((name) => Object.keys(getAtPath(selector, name) ?? {}).length === 0) &&
    !isUnknownOrSecret(selector)
  );
}

/** Returns all strings in a value, at any depth. */
export function listNestedStrings(value: ResourceValue | undefined): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(listNestedStrings) : [];
}

/** Parses JSON, and returns undefined if the text is invalid. */
export function tryParseJson(text: string): ResourceValue | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function toArrayOrEmpty(value: ResourceValue | undefined): readonly ResourceValue[] {
  return Array.isArray(value) ? (value as readonly ResourceValue[]) : [];
}

/** Returns whether a value is neither missing, null nor the empty string. An unknown value counts as set. */
export function isNonEmptyValue(value: ResourceValue | undefined): boolean {
  return (value ?? "") !== "";
}
