/** Formats values and paths for error messages, with secrets redacted and control characters escaped. */
import { isNoSecret, isSecretName, looksSecret } from "./secret-form";
import { visible } from "./visible-text";

type Path = readonly PropertyKey[];

/**
 * The smallest number that counts as a secret under a name such as `password` or `tokens`. Smaller numbers are taken
 * for counts.
 */
const SHORTEST_PIN = 100_000;

/**
 * Returns whether a value under a name such as `password` is really a secret. A list is a secret if any of its items
 * is.
 */
function isNamedSecret(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(isNamedSecret);
  if (typeof value === "number") return Math.abs(value) >= SHORTEST_PIN;
  return typeof value === "string" && !isNoSecret(value);
}

/** Returns the paths of all values and keys in a parsed configuration that look like secrets. */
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
/**
 * The length at which a name in a message is truncated. It exceeds that of any valid name, so that the Pulumi CLI
 * accepts the printed paths.
 */
const LONGEST_NAME = 200;

function shortened(text: string, longest: number): string {
  return text.length > longest ? `${text.slice(0, longest)}...` : text;
}

/**
 * A replacer for `JSON.stringify` that hides the user and the query of URLs, because either can be a key in any format.
 * It also writes infinite numbers and NaN as text.
 */
function shownPart(_: string, value: unknown): unknown {
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  return typeof value === "string" && value.includes("://")
    ? value.replace(/\?[^\s"]+/g, "?[hidden]").replace(/:\/\/[^/\s@"]{1,200}@/g, "://[hidden]@")
    : value;
}

/**
 * Formats a value for a message, as truncated JSON. Returns "[secret]" if any part of the value looks like a secret.
 */
export function render(value: unknown): string {
  if (secretPaths(value).length > 0) return "[secret]";
  return visible(shortened(JSON.stringify(value, shownPart) ?? String(value), LONGEST_SHOWN));
}

/** Formats a name for a message, without quotes. Returns "[secret]" if the name looks like a secret. */
export function renderName(name: string): string {
  return looksSecret(name) ? "[secret]" : visible(shortened(name, LONGEST_NAME));
}

/**
 * Formats a path below a configuration key in the syntax of `pulumi config set --path`, such as
 * `other:key.list[0]["a.b"]`.
 */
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

/** Formats a path in Palisade's configuration for a message, such as `palisade:workers[0].labels["a.b"]`. */
export function renderPath(path: Path): string {
  const [first = "", ...rest] = path;
  return renderBelow(`palisade:${String(first)}`, rest);
}
