/** Builds HTML and SVG, and escapes every inserted value, so that names in a stack can't become markup. */
import { escapeControlCharacters } from "../../../config/read/visible-text";

/**
 * HTML or SVG text that is inserted without escaping. Use the `html` template to create markup that contains values,
 * because this constructor doesn't escape them.
 */
export class EscapedHtml {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A value that the `html` template can insert. */
export type HtmlContent = string | number | EscapedHtml | readonly HtmlContent[];

/** Builds markup from a template literal. It escapes text, joins lists, and inserts other markup unchanged. */
export function html(parts: TemplateStringsArray, ...values: readonly HtmlContent[]): EscapedHtml {
  return new EscapedHtml(parts.map((part, index) => part + toEscapedText(values[index] ?? "")).join(""));
}

function toEscapedText(value: HtmlContent): string {
  if (value instanceof EscapedHtml) return value.text;
  if (typeof value === "string")
    return escapeControlCharacters(value).replace(/[&<>"']/g, (character) => ENTITIES[character] ?? "");
  return typeof value === "number" ? String(value) : value.map(toEscapedText).join("");
}

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&#39;",
};
