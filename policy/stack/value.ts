/**
 * Property values as rules read them: plain data in which a value that is not known yet, or a secret that is not shown, has a mark of its own. The
 * policy SDK throws when a rule reads an unknown value, and lets the resource pass. Here the rule says that it could not decide.
 */
import { types } from "node:util";

/** Not known before the resource exists. */
export const UNKNOWN: unique symbol = Symbol("unknown");
/** A secret whose value is not shown. */
export const SECRET: unique symbol = Symbol("secret");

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

/** An answer that the stack may not give yet. */
export type Known<T> = T | typeof UNKNOWN;

export function anyOf(answers: readonly Known<boolean>[]): Known<boolean> {
  return answers.includes(true) || (answers.includes(UNKNOWN) ? UNKNOWN : false);
}

export function allOf(answers: readonly Known<boolean>[]): Known<boolean> {
  return answers.includes(false) ? false : answers.includes(UNKNOWN) ? UNKNOWN : true;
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
/** What the CLI writes in place of a secret that it cannot decrypt. */
const UNDECRYPTED = "[secret]";

export function isObject(value: Value | undefined): value is Properties {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Not known, or not shown. */
export function isHidden(value: Value | undefined): value is typeof UNKNOWN | typeof SECRET {
  return value === UNKNOWN || value === SECRET;
}

/** Whether something in the value is not known, down to a depth. */
export function hasHidden(value: Value | undefined, depth = Number.POSITIVE_INFINITY): boolean {
  if (isHidden(value)) return true;
  if (depth === 0 || typeof value !== "object" || value === null) return false;
  return Object.values(value).some((child: Value) => hasHidden(child, depth - 1));
}

/** Reads properties as a policy gets them (proxies that throw at an unknown value) or as a state file has them. */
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
  // The SDK gives the contents of an asset as a promise, which a rule cannot wait for.
  if (value instanceof Promise) return UNKNOWN;
  const source = value as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(source, SIGNATURE_KEY) && source[SIGNATURE_KEY] === SECRET_SIGNATURE) return secretValue(source);
  return readMembers(source);
}

/** The same object where nothing in it has to be replaced: a copy of a large state would take twice its memory. */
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
    // The SDK does not export the class of this error; the field is its own.
    if (error instanceof Error && "unknownTypeSentinel" in error) return UNKNOWN;
    throw error;
  }
}

/** On the wire a secret carries its value; in an exported state it has the value as JSON, or only a ciphertext. */
function secretValue(source: Readonly<Record<string, unknown>>): Value {
  if ("value" in source) return readMember(source, "value");
  const { plaintext } = source;
  // The parser's own message would quote the secret.
  const parsed = typeof plaintext === "string" ? parseJson(plaintext) : undefined;
  return parsed === undefined ? SECRET : readValue(parsed);
}

/**
 * Properties without those that are not known and that the program did not set: the provider chooses them, and a preview reports every one as
 * unknown. A rule that waited for them would decide nothing before the first deployment.
 */
export function withoutComputed(outputs: Properties, given: (property: string) => boolean): Properties {
  const entries = Object.entries(outputs);
  const kept = entries.filter(([property, value]) => value !== UNKNOWN || given(property));
  return kept.length === entries.length ? outputs : Object.fromEntries(kept);
}

/** The value at a path of keys and indexes; undefined where there is nothing, the mark where a part of the path is hidden. */
export function at(value: Value | undefined, ...path: readonly (string | number)[]): Value | undefined {
  let here = value;
  for (const part of path) {
    if (isHidden(here)) return here;
    if (typeof part === "number") here = Array.isArray(here) ? (here as readonly Value[])[part] : undefined;
    else here = isObject(here) && Object.hasOwn(here, part) ? here[part] : undefined;
  }
  return here === null ? undefined : here;
}

/** Elements of a list; a single value counts as a list of one, as some provider versions write blocks. */
export function elements(value: Value | undefined): readonly Value[] | typeof UNKNOWN | typeof SECRET {
  if (value === undefined || value === null) return [];
  if (isHidden(value)) return value;
  return Array.isArray(value) ? (value as readonly Value[]) : [value];
}

/** The same, with the mark as the only element where the list is hidden. */
export function listOf(value: Value | undefined): readonly Value[] {
  const list = elements(value);
  return isHidden(list) ? [list] : list;
}

/** A boolean, which some properties write as a string. */
export function flag(value: Value | undefined): boolean | undefined | typeof UNKNOWN | typeof SECRET {
  if (isHidden(value)) return value;
  if (value === true || value === "true") return true;
  return value === false || value === "false" ? false : undefined;
}

export function listStrings(value: Value | undefined): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(listStrings) : [];
}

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

export function isSet(value: Value | undefined): boolean {
  return (value ?? "") !== "";
}
