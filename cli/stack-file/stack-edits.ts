/** Sets and removes values in the YAML text of a stack file, and preserves the formatting and comments around them. */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type ParsedNode,
  parseDocument,
  stringify,
  type YAMLMap,
  type YAMLSeq,
} from "yaml";
import { CONFIG_NAMESPACE } from "../../config/read/namespace";
import { qualifyConfigKey } from "../../config/read/project-file";
import { formatNestedConfigKeyPath } from "../../config/read/redacted-text";
import { getOwnProperty, isObject } from "../../config/read/schema-walk";
import type { StackFile } from "../../config/read/stack-file";

type StackFilePath = readonly [section: string, ...below: (string | number)[]];

/** A value to set or remove at a path in the stack file. */
export interface StackFileEdit {
  /** The path of the value, starting with its section, such as ["workers", 0, "image", "id"]. */
  readonly path: StackFilePath;
  /** The new value, or undefined to remove the key. */
  readonly value: string | object | undefined;
}

/** The text of a stack file after edits. */
export interface EditedStackText {
  readonly text: string;
  /** The settings that were inherited from Pulumi.yaml before the edits, and that the stack file now sets itself. */
  readonly overridden: readonly string[];
}

/**
 * Applies edits to the text of a stack file. There are three special cases:
 *
 * - If the value is a YAML alias, the value at its anchor is edited.
 * - If the value is inherited from Pulumi.yaml, it is copied into the stack file and edited there, because every
 *   environment shares Pulumi.yaml.
 * - If the value is written in a form that can't be edited, such as JSON in a string, it stays unchanged and no error
 *   is thrown. So the caller must check the result.
 */
export function applyStackFileEdits(
  originalText: string,
  edits: readonly StackFileEdit[],
  stackFile: StackFile,
  project: string,
): EditedStackText {
  const bom = originalText.startsWith("\uFEFF") ? "\uFEFF" : "";
  const overridden = new Set<string>();
  let text = originalText.slice(bom.length);
  for (const { path, value } of edits) {
    const [section, ...below] = path;
    const key = `${CONFIG_NAMESPACE}:${section}`;
    const steps = [key, ...below];
    const names = steps.map((_, index) => formatNestedConfigKeyPath(key, below.slice(0, index)));
    const length = names.findIndex((name) => stackFile.inherited?.includes(name)) + 1;
    const { node, depth } = followPath(text, steps, project);
    if (depth < length && isMap(node)) {
      const inherited = readStackFileValue(stackFile, [section, ...below.slice(0, length - 1)]);
      const entry = steps.slice(depth, length).reduceRight<unknown>((child, step) => ({ [step]: child }), inherited);
      text = appendEntry(text, node, entry);
      overridden.add(names[length - 1] ?? key);
    }
    text = setValue(text, steps, value, project);
  }
  return { text: bom + text, overridden: [...overridden] };
}

/**
 * Adds or replaces a key in a section of the stack file, and returns the new text. Returns undefined if the stack file
 * doesn't have the section as a map.
 */
export function setValueInStackFileSection(
  originalText: string,
  [section, name]: readonly [section: string, name: string],
  value: unknown,
  project: string,
): string | undefined {
  const bom = originalText.startsWith("\uFEFF") ? "\uFEFF" : "";
  const text = originalText.slice(bom.length);
  const { node, depth } = followPath(text, [`${CONFIG_NAMESPACE}:${section}`], project);
  if (depth === 0 || !isMap<ParsedNode, ParsedNode | null>(node)) return undefined;
  const pair = node.items.find(({ key }) => String(key) === name);
  if (pair === undefined) return bom + appendEntry(text, node, { [name]: value });
  const end = text.slice(0, findEnd(pair.value ?? pair.key)).trimEnd().length;
  const entry = node.flow
    ? JSON.stringify({ [name]: value }).slice(1, -1)
    : formatEntry(text, node, { [name]: value }).trimStart();
  return bom + text.slice(0, pair.key.range[0]) + entry + text.slice(end);
}

function setValue(
  text: string,
  steps: readonly (string | number)[],
  value: StackFileEdit["value"],
  project: string,
): string {
  const { node, depth } = followPath(text, steps, project);
  if (depth < steps.length) {
    if (value === undefined || !isMap(node)) return text;
    const entry = steps.slice(depth).reduceRight<unknown>((child, step) => ({ [step]: child }), value);
    return appendEntry(text, node, entry);
  }
  if (typeof value === "string") return replaceScalar(text, node, value);
  const extended = appendItems(text, node, value);
  if (extended !== undefined) return extended;
  const rest = removeEntry(text, followPath(text, steps.slice(0, -1), project).node, String(steps.at(-1)));
  return rest === text ? text : setValue(rest, steps, value, project);
}

/**
 * Extends a block list to `value`, so that its items keep their comments. Returns undefined unless `value` starts with
 * those items. A list with an anchor isn't extended, because the keys with its aliases would get the items too.
 */
function appendItems(text: string, list: unknown, value: unknown): string | undefined {
  if (!isSeq(list) || list.flow || list.anchor !== undefined || !Array.isArray(value)) return undefined;
  const { length } = list.items;
  if (!list.items.every((item, index) => isScalar(item) && item.value === value[index])) return undefined;
  return value.length === length ? text : appendEntry(text, list, value.slice(length));
}

/**
 * Removes a key from a YAML map, unless it is the map's only key. Comments on the removed lines are kept, each on a
 * line of its own.
 */
function removeEntry(text: string, map: unknown, key: string): string {
  if (!isMap<ParsedNode, ParsedNode | null>(map) || map.items.length < 2) return text;
  const index = map.items.findIndex((item) => String(item.key) === key);
  const pair = map.items[index];
  if (pair === undefined) return text;
  const start = pair.key.range[0];
  const end = findEnd(pair.value ?? pair.key);
  if (map.flow) {
    const before = text.slice(0, start);
    const after = text.slice(end);
    return index === 0 ? before + after.replace(/^\s*, */, "") : before.replace(/,[ ]*$/, "") + after;
  }
  const from = Math.max(text.lastIndexOf("\n", start), text.lastIndexOf("\r", start)) + 1;
  const newline = /\r\n|\r|\n/.exec(text)?.[0] ?? "\n";
  const last = text.slice(0, end).trimEnd().length;
  const to = last + (/^.*(?:\r\n|\r|\n|$)/.exec(text.slice(last))?.[0].length ?? 0);
  const comments = text.slice(start, to).match(/(?<=\s)#.*/g) ?? [];
  const indent = " ".repeat(start - from);
  return text.slice(0, from) + comments.map((comment) => indent + comment + newline).join("") + text.slice(to);
}

/** Returns the value at a path in a stack file. It includes settings inherited from Pulumi.yaml, but no defaults. */
export function readStackFileValue({ values }: StackFile, [section, ...below]: StackFilePath): unknown {
  const text = values[`${CONFIG_NAMESPACE}:${section}`];
  if (text === undefined) return undefined;
  return below.reduce<unknown>((value, step) => getOwnProperty(value, step), JSON.parse(text));
}

/** Returns whether two JSON values are equal, regardless of the order of their keys. */
export function isSameJsonValue(left: unknown, right: unknown): boolean {
  const sort = (_: string, value: unknown): unknown =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b))) : value;
  return JSON.stringify(left, sort) === JSON.stringify(right, sort);
}

/** Follows a path through the YAML text as far as it exists. Returns the last node, and the number of steps to it. */
function followPath(
  text: string,
  steps: readonly (string | number)[],
  project: string,
): { readonly node: unknown; readonly depth: number } {
  // A lone carriage return is replaced by a line feed, because the yaml library doesn't treat it as a line ending. This
  // doesn't change the offsets in the text.
  const document = parseDocument(text.replace(/\r(?!\n)/g, "\n"));
  let node = document.get("config", true);
  for (const [depth, step] of steps.entries()) {
    const matches = (name: string): boolean => (depth === 0 ? qualifyConfigKey(name, project) : name) === step;
    const child: unknown = findChild(node, step, matches);
    if (child === undefined) return { node, depth };
    node = isAlias(child) ? child.resolve(document) : child;
  }
  return { node, depth: steps.length };
}

/** Returns the value of a YAML map's matching key, or the item of a YAML list at the index `step`. */
function findChild(node: unknown, step: string | number, matchesKey: (name: string) => boolean): unknown {
  if (isMap(node)) return node.items.find(({ key }) => matchesKey(String(key)))?.value;
  return isSeq(node) ? node.items[Number(step)] : undefined;
}

/** Replaces the value of a YAML scalar. Returns the text unchanged if the node is not a scalar. */
function replaceScalar(text: string, node: unknown, value: string): string {
  if (!isScalar(node) || !node.range) return text;
  const [start, end] = node.range;
  const old = String(node.value);
  const offset = text.slice(start, end).lastIndexOf(old);
  // If the new value has only characters that need no escaping in YAML, it replaces the old value inside the existing
  // quotes, if any. Otherwise, it is written in double quotes.
  if (offset >= 0 && /^\w(?:[\w ./@()-]*\w)?$/.test(value)) {
    return text.slice(0, start + offset) + value + text.slice(start + offset + old.length);
  }
  return text.slice(0, start) + JSON.stringify(value) + text.slice(start + text.slice(start, end).trimEnd().length);
}

/**
 * Adds an entry to a YAML map: at the end of a block map, or at the start of a flow map. `entry` is an object with one
 * key. For a block list, it is a list of further items.
 */
function appendEntry(text: string, map: YAMLMap | YAMLSeq, entry: unknown): string {
  const start = map.range?.[0] ?? 0;
  if (map.flow) {
    const pair = JSON.stringify(entry).slice(1, -1) + (map.items.length === 0 ? "" : ", ");
    return text.slice(0, start + 1) + pair + text.slice(start + 1);
  }
  const last = text.slice(0, findEnd(map as ParsedNode)).trimEnd().length;
  const end = last + text.slice(last).search(/[\r\n]|$/);
  return text.slice(0, end) + formatEntry(text, map, entry) + text.slice(end);
}

/** Formats an entry as indented lines of a block map, with a line break before each line. */
function formatEntry(text: string, map: YAMLMap | YAMLSeq, entry: unknown): string {
  const start = map.range?.[0] ?? 0;
  const newline = /\r\n|\r|\n/.exec(text)?.[0] ?? "\n";
  const indent = " ".repeat(start - Math.max(text.lastIndexOf("\n", start), text.lastIndexOf("\r", start)) - 1);
  // Values are quoted by the rules of YAML 1.1, because the Pulumi CLI reads that version. In YAML 1.1, words such as
  // "no" need quotes to be strings.
  const lines = stringify(entry, { compat: "yaml-1.1", lineWidth: 0 }).trimEnd().split("\n");
  return lines.map((line) => newline + indent + line.replace(/: \[ (.*) \]$/, ": [$1]")).join("");
}

/**
 * Returns the offset at which a node's last value ends. A collection's own range is not used, because it may include
 * the comments above the next key.
 */
function findEnd(node: ParsedNode): number {
  const last = isMap(node) && !node.flow ? node.items.at(-1)?.value : isSeq(node) && !node.flow && node.items.at(-1);
  return last ? findEnd(last as ParsedNode) : node.range[1];
}
