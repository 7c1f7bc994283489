/** Builds HTML and SVG, and escapes every value, so that names in a stack can't become markup. */
import { visible } from "../../../config/read/visible-text";

/** Use `html` to create markup with values, because this constructor doesn't escape them. */
export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Content = string | number | Markup | readonly Content[];

/** A template for markup. It escapes text, joins lists, and inserts other markup as it is. */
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
