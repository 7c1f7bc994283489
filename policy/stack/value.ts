/**
 * Represents property values for policies as plain data, with a marker for an unknown value and another for a hidden
 * secret. Pulumi's policy SDK throws when a policy reads an unknown value, and then lets the resource pass. With the
 * markers, the policy can report that it is undecided instead.
 */
import { types } from "node:util";

/** The marker for a value that is not known before its resource exists. */
export const UNKNOWN: unique symbol = Symbol("unknown");
/** The marker for a secret whose value is not shown. */
export const SECRET: unique symbol = Symbol("secret");

/** The value of a resource's property: JSON data, in which any part may be unknown or a hidden secret. */
export type Value =
  | null
  | boolean
  | number
  | string
  | typeof UNKNOWN
  | typeof SECRET
  | readonly Value[]
  | { readonly [key: string]: Value };

export type Properties = { readonly [key: string]: Value };

/** A value of type `T`, or `UNKNOWN` if the stack doesn't show it yet. */
export type Known<T> = T | typeof UNKNOWN;

/** Returns true if any answer is true. Otherwise returns `UNKNOWN` if any answer is unknown, and else false. */
export function anyOf(answers: readonly Known<boolean>[]): Known<boolean> {
  if (answers.includes(true)) return true;
  return answers.includes(UNKNOWN) ? UNKNOWN : false;
}

/** Returns false if any answer is false. Otherwise returns `UNKNOWN` if any answer is unknown, and else true. */
export function allOf(answers: readonly Known<boolean>[]): Known<boolean> {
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
const UNDECRYPTED = "[secret]";

export function isObject(value: Value | undefined): value is Properties {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns whether a value is hidden from policies, because it is unknown or is a secret that is not shown. */
export function isHidden(value: Value | undefined): value is typeof UNKNOWN | typeof SECRET {
  return value === UNKNOWN || value === SECRET;
}

/** Returns whether a value is or contains an unknown value or a hidden secret, at most `depth` levels down. */
export function hasHidden(value: Value | undefined, depth = Number.POSITIVE_INFINITY): boolean {
  if (isHidden(value)) return true;
  if (depth === 0 || typeof value !== "object" || value === null) return false;
  return Object.values(value).some((child: Value) => hasHidden(child, depth - 1));
}

/**
 * Converts a resource's properties to plain data with markers. `source` comes from a state file, or from the policy
 * SDK, whose proxies throw when an unknown value is read.
 */
export function properties(source: unknown): Properties {
  const read = readValue(source);
  return isObject(read) ? read : {};
}

function readValue(value: unknown): Value {
  if (value === undefined || value === null) return null;
  if (typeof value === "string") {
    if (UNKNOWN_SENTINELS.has(value)) return UNKNOWN;
    return value === UNDECRYPTED ? SECRET : value;
  }
  if (typeof value === "boolean" || typeof value === "number") return value;
  if (typeof value !== "object") return null;
  // The SDK passes the contents of an asset as a promise, which a policy cannot await.
  if (value instanceof Promise) return UNKNOWN;
  const source = value as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(source, SIGNATURE_KEY) && source[SIGNATURE_KEY] === SECRET_SIGNATURE) return secretValue(source);
  return readMembers(source);
}

/**
 * Converts the members of an object or array. Returns the source itself if no member has to be replaced, because
 * copying a large state would double its memory.
 */
function readMembers(source: Readonly<Record<string, unknown>>): Value {
  let isPlain = !types.isProxy(source);
  const entries = Object.keys(source).map((key): [string, Value] => {
    const read = readMember(source, key);
    if (isPlain && read !== source[key]) isPlain = false;
    return [key, read];
  });
  if (isPlain) return source as Value;
  return Array.isArray(source) ? entries.map(([, read]) => read) : Object.fromEntries(entries);
}

function readMember(source: Readonly<Record<string, unknown>>, key: string): Value {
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
function secretValue(source: Readonly<Record<string, unknown>>): Value {
  if ("value" in source) return readMember(source, "value");
  const { plaintext } = source;
  // A parse error is discarded, because its message would quote the secret.
  const parsed = typeof plaintext === "string" ? parseJson(plaintext) : undefined;
  return parsed === undefined ? SECRET : readValue(parsed);
}

/**
 * Removes the unknown outputs that the program did not set. The provider computes these, and a preview reports all of
 * them as unknown. With them, a policy would be undecided until the first deployment.
 */
export function withoutComputed(outputs: Properties, given: (property: string) => boolean): Properties {
  const entries = Object.entries(outputs);
  const kept = entries.filter(([property, value]) => value !== UNKNOWN || given(property));
  return kept.length === entries.length ? outputs : Object.fromEntries(kept);
}

/**
 * Returns the value at a path of keys and indexes, or undefined if it is missing or null. If a value along the path is
 * unknown or a hidden secret, returns its marker.
 */
export function at(value: Value | undefined, ...path: readonly (string | number)[]): Value | undefined {
  let here = value;
  for (const part of path) {
    if (isHidden(here)) return here;
    if (typeof part === "number") here = Array.isArray(here) ? (here as readonly Value[])[part] : undefined;
    else here = isObject(here) && Object.hasOwn(here, part) ? here[part] : undefined;
  }
  return here === null ? undefined : here;
}

/**
 * Returns the elements of a list, or the marker if the list is unknown or secret. A single value counts as a list of
 * one, because some provider versions write blocks that way.
 */
export function elements(value: Value | undefined): readonly Value[] | typeof UNKNOWN | typeof SECRET {
  if (value === undefined || value === null) return [];
  if (isHidden(value)) return value;
  return Array.isArray(value) ? (value as readonly Value[]) : [value];
}

/**
 * Returns the elements of a list, as `toListOrHidden` does. If the list is unknown or secret, its marker is the only
 * element.
 */
export function listOf(value: Value | undefined): readonly Value[] {
  const list = elements(value);
  return isHidden(list) ? [list] : list;
}

/**
 * Reads a boolean, which some properties store as a string. Returns the marker of a hidden value, and undefined for any
 * other value that is not a boolean.
 */
export function flag(value: Value | undefined): boolean | undefined | typeof UNKNOWN | typeof SECRET {
  if (isHidden(value)) return value;
  if (value === true || value === "true") return true;
  return value === false || value === "false" ? false : undefined;
}

/** Returns all strings in a value, at any depth. */
export function listStrings(value: Value | undefined): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(listStrings) : [];
}

/** Parses JSON, and returns undefined if the text is invalid. */
export function parseJson(text: string): Value | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function listItems(value: Value | undefined): readonly Value[] {
  return Array.isArray(value) ? (value as readonly Value[]) : [];
}

/** Returns whether a value is neither missing, null nor the empty string. An unknown value counts as set. */
export function isSet(value: Value | undefined): boolean {
  return (value ?? "") !== "";
}
