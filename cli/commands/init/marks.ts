/** The comment `# unverified` behind values of a stack file. Edits leave every other byte of the file as it is. */
import { isMap, isNode, isSeq, parseDocument } from "yaml";

export const MARK = "# unverified";

export type Value = string | readonly string[];

export interface Marked {
  /** Such as "account.zones" or "workers[0].instanceType". */
  readonly key: string;
  readonly value: Value;
  /** Offsets of the value's start, of its end, and of the mark's end. */
  readonly range: readonly [number, number, number];
}

/** In the order of the file. */
export function findMarks(text: string): readonly Marked[] {
  const walk = (node: unknown, key: string): readonly Marked[] => {
    if (!isNode(node)) return [];
    if (isMap(node)) return node.items.flatMap((pair) => walk(pair.value, `${key}.${String(pair.key)}`));
    if (isSeq(node) && !node.flow) return node.items.flatMap((item, index) => walk(item, `${key}[${index}]`));
    const [start = 0, end = 0] = node.range ?? [];
    const [mark] = new RegExp(`^[ \\t]+${MARK}[ \\t]*(?=\\r?\\n|$)`).exec(text.slice(end)) ?? [];
    if (mark === undefined) return [];
    const value = node.toJSON() as Value;
    return [{ key: key.replace(/^\.(?:palisade:)?/, ""), value, range: [start, end, end + mark.length] }];
  };
  return walk(parseDocument(text).get("config"), "");
}

/** Writes the values of marked keys, and removes their marks. */
export function pinValues(text: string, values: ReadonlyMap<string, Value>): string {
  return findMarks(text).reduceRight((result, { key, value, range: [start, end, markEnd] }) => {
    const pinned = values.get(key);
    if (pinned === undefined) return result;
    const written = String(pinned) === String(value) ? text.slice(start, end) : formatValue(pinned);
    return result.slice(0, start) + written + result.slice(markEnd);
  }, text);
}

/** YAML on one line, quoted unless it is a plain word. */
export function formatValue(value: Value): string {
  if (typeof value !== "string") return `[${value.map(formatValue).join(", ")}]`;
  return /^[a-z][\w.@+-]*$/i.test(value) ? value : JSON.stringify(value);
}
