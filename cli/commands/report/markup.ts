/** Builds HTML and SVG, and escapes every inserted value, so that names in a stack can't become markup. */
import { visible } from "../../../config/read/visible-text";

/**
 * HTML or SVG text that is inserted without escaping. Use the `html` template to create markup that contains values,
 * because this constructor doesn't escape them.
 */
export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A value that the `html` template can insert. */
export type Content = string | number | Markup | readonly Content[];

/** Builds markup from a template literal. It escapes text, joins lists, and inserts other markup unchanged. */
export function html(parts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  return new Markup(parts.map((part, place) => part + textOf(values[place] ?? "")).join(""));
}

function textOf(value: Content): string {
  if (value instanceof Markup) return value.text;
  if (typeof value === "string") return visible(value).replace(/[&<>"']/g, (character) => ENTITIES[character] ?? "");
  return typeof value === "number" ? String(value) : value.map(textOf).join("");
}

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&#39;",
};
