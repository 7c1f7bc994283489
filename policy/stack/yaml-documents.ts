/**
 * Parses YAML into plain data for policies, with a cache, and with a size limit because the text may come from
 * anywhere.
 */
import { type Document, parseAllDocuments } from "yaml";
import type { Value } from "./value";

/** The documents of a YAML text, or the reason why it could not be parsed. */
export type YamlDocuments = { readonly documents: readonly Value[] } | { readonly problem: string };

/**
 * The longest text that is parsed. A machine configuration has tens of thousands of characters, and the parser takes a
 * second for a few million.
 */
const LONGEST = 1024 * 1024;
const UNREADABLE = { problem: "cannot be read as YAML" };

/**
 * How YAML numbers are read. With `text`, they stay as they were written, because Talos reads arguments and kernel
 * parameters as text: "010" is not 8.
 */
type Numbers = "text" | "parsed";

/** Parses all documents of a YAML text. An empty document becomes null. A returned problem never quotes the text. */
export function yamlDocuments(text: string, numbers: Numbers = "text"): YamlDocuments {
  if (text.length > LONGEST) return { problem: "is longer than is read" };
  const read = splitDocuments(text).map((part) => readPart(part, numbers));
  const wrong = read.find((part) => "problem" in part);
  return wrong ?? { documents: read.flatMap((part) => ("documents" in part ? part.documents : [])) };
}

/**
 * Splits a YAML text before each "---" line, which ends a document wherever it appears. A text with directives is not
 * split, because a directive comes before the "---" but belongs to the next document.
 */
export function splitDocuments(text: string): readonly string[] {
  return /^%/m.test(text) ? [text] : text.split(/^(?=---(?:[ \t\r\n]|$))/m);
}

/**
 * The cache of parsed documents. The nodes of a cluster share most of their documents, and parsing YAML takes most of
 * the time of evaluating them.
 */
const before = new Map<string, YamlDocuments>();
const KEPT = 5000;

function readPart(text: string, numbers: Numbers): YamlDocuments {
  const key = `${numbers} ${text}`;
  const known = before.get(key) ?? readDocuments(text, numbers);
  if (before.size < KEPT) before.set(key, known);
  return known;
}

function readDocuments(text: string, numbers: Numbers): YamlDocuments {
  try {
    const parsed = [
      ...parseAllDocuments(text, {
        schema: "failsafe",
        customTags: numbers === "text" ? ["null", "bool"] : ["null", "bool", "int", "float"],
        merge: true,
        // The library's search for repeated keys takes the square of their number.
        uniqueKeys: false,
        prettyErrors: false,
        logLevel: "silent",
      }),
    ] as readonly Document[];
    if (parsed.some(({ errors }) => errors.length > 0)) return UNREADABLE;
    return { documents: parsed.map((document) => document.toJS() as Value) };
  } catch {
    // The parser throws if the text is nested too deeply, or if aliases would expand to gigabytes. Its message is
    // discarded, because it would quote the text.
    return UNREADABLE;
  }
}
