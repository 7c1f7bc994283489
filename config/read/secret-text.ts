/** Writes values and paths for messages, without secrets and without control characters. */
import { isNoSecret, isSecretName, looksSecret } from "./secret-form";
import { visible } from "./visible-text";

type Path = readonly PropertyKey[];

/** With a secret's name, smaller numbers are counts. */
const SHORTEST_PIN = 100_000;

/** Whether a value with a secret's name is a secret. Of a list, one item is enough. */
function isNamedSecret(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(isNamedSecret);
  if (typeof value === "number") return Math.abs(value) >= SHORTEST_PIN;
  return typeof value === "string" && !isNoSecret(value);
}

/** The paths of all values and keys in parsed configuration that look like secrets. */
export function secretPaths(value: unknown, path: Path = []): readonly Path[] {
  if (typeof value === "string") return looksSecret(value) ? [path] : [];
  if (Array.isArray(value)) return value.flatMap((child, index) => secretPaths(child, [...path, index]));
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) =>
    looksSecret(key) || (isSecretName(key) && isNamedSecret(child))
      ? [[...path, key]]
      : secretPaths(child, [...path, key]),
  );
}

const LONGEST_SHOWN = 80;
/** Longer than any valid name, so that the Pulumi CLI accepts the paths. */
const LONGEST_NAME = 200;

function shortened(text: string, longest: number): string {
  return text.length > longest ? `${text.slice(0, longest)}...` : text;
}

/** Hides the user and the query of URLs, because either can be a key of any form. */
function shownPart(_: string, value: unknown): unknown {
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  return typeof value === "string" && value.includes("://")
    ? value.replace(/\?[^\s"]+/g, "?[hidden]").replace(/:\/\/[^/\s@"]{1,200}@/g, "://[hidden]@")
    : value;
}

/** A value for a message, as shortened JSON. All of it is hidden if any part looks like a secret. */
export function render(value: unknown): string {
  if (secretPaths(value).length > 0) return "[secret]";
  return visible(shortened(JSON.stringify(value, shownPart) ?? String(value), LONGEST_SHOWN));
}

/** A name for a message, without quotes. It is hidden if it looks like a secret. */
export function renderName(name: string): string {
  return looksSecret(name) ? "[secret]" : visible(shortened(name, LONGEST_NAME));
}

/** The path syntax of `pulumi config set --path`, below a full key: `other:key.list[0]["a.b"]`. */
export function renderBelow(fullKey: string, path: Path): string {
  const start = fullKey.indexOf(":") + 1;
  const parts = path.map((part) => {
    if (typeof part === "number") return `[${part}]`;
    const name = looksSecret(String(part)) ? "[secret]" : shortened(String(part), LONGEST_NAME);
    return /^[A-Za-z_][\w-]*$/.test(name) ? `.${name}` : `[${visible(JSON.stringify(name))}]`;
  });
  const name = looksSecret(fullKey) ? "[secret]" : renderName(fullKey.slice(start));
  return [renderName(fullKey.slice(0, start)), name, ...parts].join("");
}

/** `palisade:workers[0].labels["a.b"]`. */
export function renderPath(path: Path): string {
  const [first = "", ...rest] = path;
  return renderBelow(`palisade:${String(first)}`, rest);
}
