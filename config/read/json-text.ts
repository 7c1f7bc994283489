/** Parses a value of the flat configuration map, in which maps and lists are JSON. */
import { spellDocs } from "../../policy/spelling";

/** Sections have at most six levels. The limit keeps recursive functions from exhausting the stack. */
export const DEEPEST = 32;

export interface TextFault {
  readonly wrong: string;
  readonly fix: string;
  readonly at: readonly PropertyKey[];
}

export const TOO_DEEP = {
  wrong: `is nested deeper than ${DEEPEST} levels`,
  fix: `${spellDocs("docs/reference/configuration.md")} describes its keys`,
} as const;

interface Container {
  /** Undefined for a list. */
  readonly names: Set<string> | undefined;
  /** Name or index of the current part. */
  part: PropertyKey;
}

/** Finds duplicate keys and deep nesting in valid JSON. JSON.parse silently keeps the last of two equal keys. */
function faultOf(json: string): TextFault | undefined {
  const open: Container[] = [];
  for (const [token, text] of json.matchAll(/("[^"\\]*(?:\\.[^"\\]*)*")\s*:|"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],]/gs)) {
    const here = open.at(-1);
    if (token === "{" || token === "[") {
      if (open.length === DEEPEST) return { ...TOO_DEEP, at: [] };
      open.push(token === "{" ? { names: new Set(), part: "" } : { names: undefined, part: 0 });
    } else if (token === "}" || token === "]") open.pop();
    else if (token === "," && typeof here?.part === "number") here.part += 1;
    else if (text !== undefined && here?.names !== undefined) {
      here.part = String(JSON.parse(text));
      if (here.names.has(here.part))
        return { wrong: "is given twice", fix: "keep one of them", at: open.map(({ part }) => part) };
      here.names.add(here.part);
    }
  }
  return undefined;
}

/** Returns text that isn't JSON as it is. */
export function readText(text: string): { readonly value: unknown } | { readonly fault: TextFault } {
  if (!/^\s*[[{]/.test(text)) return { value: text };
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { value: text };
  }
  const fault = faultOf(text);
  return fault === undefined ? { value } : { fault };
}
