/**
 * Converts a resource's inputs to the form in which a gate report stores them: the same structure, with a short digest
 * in place of each value that isn't known to be safe. Two such copies show which paths differ.
 */
import { getOwnProperty, isObject } from "../../config/read/schema-walk";
import type { SettingValue } from "../../config/schema/change-conditions";
import { tryParseJson } from "../../policy/stack/value";
import { PULUMI_SECRET_SIGNATURE, PULUMI_SIGNATURE_KEY, UNKNOWN_VALUE_MARKER } from "../offline/deployment";
import { digestInput } from "./resource-changes";
import { findSafePart, type InputLocation, isSafeKey, isSafeValue, locateField, mayReadAsJson } from "./safe-values";
import { normalizeInputsForDigest } from "./stable-inputs";

/**
 * A resource's redacted inputs. A value that is not shown has the form "TEXT#DIGEST", in which the text is what may be
 * said about it, or empty. A key that is not shown has the form "#DIGEST". JSON text is stored as its structure.
 */
export type RedactedInputs = Readonly<Record<string, SettingValue>>;

/** The safe values of a resource's inputs, by a path such as "spec.replicas" or "spec.ports.0.port". */
export type InputValuesByPath = Readonly<Record<string, number | boolean | string>>;

/** The placeholder for a value that is not shown. */
export const HIDDEN_VALUE_PLACEHOLDER = "(hidden)";
/** The placeholder for a value that is not known before the deployment. */
export const UNKNOWN_VALUE_PLACEHOLDER = "(unknown)";

const UNKNOWN = `${UNKNOWN_VALUE_PLACEHOLDER}#`;
/** The start of a redacted Pulumi secret. */
const SECRET = `${HIDDEN_VALUE_PLACEHOLDER}#`;
/** Matches the IDs and outputs that an offline preview makes up. */
const MOCK_VALUE = /\brecorded-[\da-f]{7}|\bmock-[\da-f]{7}\./;
const MAX_INPUT_DEPTH = 24;

/**
 * Redacts a resource's inputs.
 *
 * @param comparesSecretsOf Checks whether the Pulumi secrets in an input are the same in every run, so that their
 * digests can be compared.
 * @param madeUp The values that an offline preview made up, each with the words to show in its place.
 */
export function redactInputs(
  inputs: object,
  comparesSecretsOf: (input: string) => boolean,
  madeUp: ReadonlyMap<string, string>,
): RedactedInputs {
  const redact = (value: unknown, at: InputLocation, depth: number, isListItem = false): SettingValue => {
    const hide = (prefix: string): string => prefix + digestValue(at.path, value);
    if (value === null || value === undefined) return null;
    if (value === "[secret]") return SECRET;
    if (isObject(value) && value[PULUMI_SIGNATURE_KEY] === PULUMI_SECRET_SIGNATURE) {
      return comparesSecretsOf(at.path.replace(/\..*/s, "")) ? SECRET + digestInput([at.path, value]) : SECRET;
    }
    if (typeof value === "string") {
      const json = /^\s*[[{]/.test(value) && mayReadAsJson(at) ? tryParseJson(value) : undefined;
      if (json !== undefined) return redact(json, { ...at, place: "free" }, depth + 1);
      if (value.includes(UNKNOWN_VALUE_MARKER)) return UNKNOWN;
      if (madeUp.has(value) && (at.place === "typed" || at.place === "free")) return hide(`${madeUp.get(value)}#`);
      if (MOCK_VALUE.test(value)) return hide(UNKNOWN);
      return isSafeValue(value, at) ? value : hide(`${findSafePart(value, at)}#`);
    }
    if (typeof value === "number" || typeof value === "boolean") return isSafeValue(value, at) ? value : hide("#");
    if (at.place === "secret" || depth >= MAX_INPUT_DEPTH || PULUMI_SIGNATURE_KEY in Object(value)) return hide("#");
    if (Array.isArray(value)) return value.map((item) => redact(item, at, depth + 1, true));
    return Object.fromEntries(
      Object.entries(value).map(([name, child]) => [
        isSafeKey(name, at) ? name : `#${digestInput(name)}`,
        redact(child, locateField(at, name, isListItem), depth + 1),
      ]),
    );
  };
  const redacted = redact(inputs, { path: "", name: "", place: "typed" }, 0);
  return isObject(redacted) ? redacted : {};
}

function digestValue(path: string, value: unknown): string {
  return digestInput([path, normalizeInputsForDigest({ value })]);
}

/** Checks whether `stored`, which is at `path` of redacted inputs, stands for `value`. */
export function isStoredValue(stored: unknown, path: string, value: unknown): boolean {
  return stored === value || stored === `#${digestValue(path, value)}`;
}

/** Returns all values at a path without list indexes, such as "spec.ports.name". */
export function listAtPath(value: unknown, path: string): readonly unknown[] {
  return path
    .split(".")
    .reduce<readonly unknown[]>(
      (found, name) => found.flatMap((one) => getOwnProperty(one, name) ?? []),
      [value].flat(),
    );
}

export function isRedacted(value: SettingValue): value is string {
  return typeof value === "string" && value.includes("#");
}

/** Returns what may be shown of a redacted value: the value itself, its safe part, or a placeholder. */
export function reveal(value: SettingValue): SettingValue {
  return isRedacted(value) ? value.replace(/#.*/, "") || HIDDEN_VALUE_PLACEHOLDER : value;
}

/** Lists the safe values of redacted inputs by path. A Pulumi secret or an unknown value gets a placeholder. */
export function listSafeValues(inputs: RedactedInputs): InputValuesByPath {
  const values: [string, InputValuesByPath[string]][] = [];
  const visit = (value: SettingValue, path: string): void => {
    if (typeof value === "object") {
      for (const [name, child] of Object.entries(value ?? {})) visit(child, path === "" ? name : `${path}.${name}`);
    } else if (!isRedacted(value)) values.push([path, value]);
    else if (value === UNKNOWN || value.startsWith(SECRET)) values.push([path, HIDDEN_VALUE_PLACEHOLDER]);
  };
  visit(inputs, "");
  return Object.fromEntries(values);
}

/** Returns the value at `path`, which is null if it is unset, and a placeholder if it or one of its parents is hidden. */
export function readSafeValue(values: InputValuesByPath = {}, path: string): SettingValue {
  const paths = path.split(".").map((_, index, parts) => parts.slice(0, index + 1).join("."));
  return paths.some((outer) => values[outer] === HIDDEN_VALUE_PLACEHOLDER)
    ? HIDDEN_VALUE_PLACEHOLDER
    : (values[path] ?? null);
}

/** Checks whether an input path equals `outer` or lies below it. "*" contains every path. */
export function isInputPathAtOrBelow(path: string, outer: string): boolean {
  return outer === "*" || `${path}.`.startsWith(`${outer}.`) || path.startsWith(`${outer}[`);
}
