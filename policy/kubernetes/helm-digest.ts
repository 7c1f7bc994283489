/** Digests with which a suppression names exactly what was reviewed. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { isObject, listOf, type Value } from "../stack/value";

/** Independent of the order of keys, which the engine doesn't keep. */
export function computeDigest(value: Value): string {
  const text = JSON.stringify(value, (_, part: Value) =>
    isObject(part) ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))) : part,
  );
  return `sha256:${hash(text).slice(0, 32)}`;
}

/** Of an archive, or of all files in a folder. */
export function hashChart(path: string): Value {
  if (!statSync(path).isDirectory()) return hash(readFileSync(path));
  return Object.fromEntries(readdirSync(path).map((name) => [name, hashChart(join(path, name))]));
}

/** Words that expose a workload or give it privileges. */
const SWITCHES = /^(?:true|false|LoadBalancer|NodePort|internet-facing|Unconfined|cluster-admin)$/;

/** Keys, booleans, numbers and switches, without other strings. These count even where they come from an output. */
export function removeStrings(value: Value): Value {
  if (Array.isArray(value)) return value.map(removeStrings);
  if (typeof value === "string" && SWITCHES.test(value)) return value;
  if (!isObject(value)) return typeof value === "string" || typeof value === "symbol" ? "" : value;
  return Object.fromEntries(Object.entries(value).map(([name, child]) => [name, removeStrings(child)]));
}

/**
 * What `removeStrings` removes, by path. Null stands for one below `outputs`: it may be a secret, and differs between an
 * offline preview and a deployment.
 */
export function listPlainStrings(
  value: Value,
  outputs: readonly Value[],
  path: readonly string[] = [],
): readonly Value[] {
  if (typeof value === "object") {
    return Object.entries(value ?? {})
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([name, child]) => listPlainStrings(child, outputs, [...path, name]));
  }
  if (removeStrings(value) !== "") return [];
  const isOutput = outputs.some((output) => listOf(output).every((name, index) => name === path[index]));
  return [[path, isOutput ? null : value]];
}

function hash(contents: string | Buffer): string {
  return createHash("sha256").update(contents).digest("hex");
}
