/** YAML as rules read it: plain data, read once, within a limit that holds for anybody's text. */
import { type Document, parseAllDocuments } from "yaml";
import type { Value } from "./value";

export type YamlDocuments = { readonly documents: readonly Value[] } | { readonly problem: string };

/** Characters: a machine configuration has some tens of thousands, and the parser takes a second for some millions. */
const LONGEST = 1024 * 1024;
const UNREADABLE = { problem: "cannot be read as YAML" };

/** `text`: numbers stay as they were written, because Talos reads arguments and kernel parameters as text: "010" is not 8. */
type Numbers = "text" | "parsed";

/** All documents of a text, empty ones as null. No problem quotes the text. */
export function yamlDocuments(text: string, numbers: Numbers = "text"): YamlDocuments {
  if (text.length > LONGEST) return { problem: "is longer than is read" };
  const read = splitDocuments(text).map((part) => readPart(part, numbers));
  const wrong = read.find((part) => "problem" in part);
  return wrong ?? { documents: read.flatMap((part) => ("documents" in part ? part.documents : [])) };
}

/** A line that begins with "---" ends a document wherever it stands; only directives, which stand before it, belong to the next one. */
export function splitDocuments(text: string): readonly string[] {
  return /^%/m.test(text) ? [text] : text.split(/^(?=---(?:[ \t\r\n]|$))/m);
}

/** Documents that were read: the nodes of a cluster share most of theirs, and reading YAML takes most of the time of judging them. */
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
    // Too deep, or a few aliases that stand for gigabytes. The message would quote the text.
    return UNREADABLE;
  }
}
