/** Adds the settings of `Pulumi.yaml` to those of a stack file, as `mergeConfig` of the Pulumi CLI does. */
import type { Problem } from "../error";
import { PROJECT_FILE, type ProjectSetting } from "./project-file";
import { isObject } from "./schema-walk";
import { renderBelow, renderName } from "./secret-text";

type Step = string | number;

/** A stack's configuration values after the settings of `Pulumi.yaml` have been added. */
export interface MergedSettings {
  /** The merged values, by their key with its namespace. */
  readonly values: ReadonlyMap<string, unknown>;
  /** The paths whose values come from `Pulumi.yaml`, in the format of `Problem.path`. */
  readonly inherited: readonly string[];
  readonly problems: readonly Problem[];
}

/** Matches one part of a Pulumi property path: `name`, `.name`, `[0]` or `["any name"]`. */
const STEP = /(?:^|\.)([^.[]+)|\[(\d+)\]|\["((?:\\"|[^"])*)"\]/gy;
/** The largest list index in a property path. It is limited because the Pulumi CLI allocates a list up to the index. */
const LARGEST_INDEX = 1000;

/**
 * Adds the project's settings to a stack's values. If the stack already has a setting's key or path, it keeps its own
 * value entirely, because maps are not merged.
 */
export function mergeProjectSettings(
  stack: ReadonlyMap<string, unknown>,
  settings: readonly ProjectSetting[],
): MergedSettings {
  const values = new Map(stack);
  const inherited: string[] = [];
  const problems: Problem[] = [];
  for (const { key, value, problems: ambiguities } of settings) {
    const reject = (message: string, fix: string) =>
      problems.push({ path: `${PROJECT_FILE}: ${renderName(key)}`, message, fix });
    const namespace = key.slice(0, key.indexOf(":") + 1);
    const [name, ...path] = parsePath(key.slice(namespace.length));
    if (typeof name !== "string") {
      reject("is neither a key nor a path", 'write it like tags.owner, workers[0].max or tags["a.b"]');
      continue;
    }
    const root = namespace + name;
    if (values.has(root) && hasPath(values.get(root), path)) continue;
    problems.push(...ambiguities);
    // At the first level of a path, the Pulumi CLI replaces a value that is neither a map nor a list.
    const before = typeof values.get(root) === "object" ? values.get(root) : undefined;
    const after = setPath(before, path, path.length === 0 ? value : coerce(value));
    if (after === undefined) reject("does not fit the value that the stack has there", "correct the path");
    else values.set(root, after);
    inherited.push(renderBelow(root, path));
  }
  return { values, inherited, problems };
}

/** Splits a Pulumi property path into names and indexes. Returns an empty list if the text is not a valid path. */
function parsePath(text: string): readonly Step[] {
  const matches = [...text.matchAll(STEP)];
  if (text.startsWith(".") || matches.map(([match]) => match).join("") !== text) return [];
  const steps = matches.map(([, name, index, quoted = ""]) =>
    index === undefined ? (name ?? quoted.replaceAll('\\"', '"')) : Number(index),
  );
  return steps.some((step) => typeof step === "number" && step > LARGEST_INDEX) ? [] : steps;
}

function hasPath(value: unknown, [step, ...rest]: readonly Step[]): boolean {
  if (step === undefined) return true;
  if (typeof step === "number") return Array.isArray(value) && step < value.length && hasPath(value[step], rest);
  return isObject(value) && Object.hasOwn(value, step) && hasPath(value[step], rest);
}

function createContainer(step: Step | undefined): unknown {
  return typeof step === "number" ? Array<null>(step + 1).fill(null) : {};
}

/**
 * Returns a copy of a map or list with the value set at the path. Returns undefined if the path doesn't fit the
 * existing value, in which case the Pulumi CLI fails too.
 */
function setPath(given: unknown, [step, ...rest]: readonly Step[], value: unknown): unknown {
  if (step === undefined) return value;
  const container = given ?? createContainer(step);
  if (typeof step === "number") {
    if (!Array.isArray(container) || step > container.length) return undefined;
    const child = setPath(container[step], rest, value);
    return child === undefined ? undefined : container.toSpliced(step, 1, child);
  }
  if (!isObject(container)) return undefined;
  const child = setPath(Object.hasOwn(container, step) ? container[step] : undefined, rest, value);
  return child === undefined ? undefined : { ...container, [step]: child };
}

/**
 * Converts a string such as "true" or "42" to a boolean or an integer. The Pulumi CLI does so for a value that is set
 * by a path, even if the value is in quotes.
 */
function coerce(value: unknown): unknown {
  if (value === "true" || value === "false") return value === "true";
  return typeof value === "string" && /^(?:0|[1-9]\d*|[-+]\d+)$/.test(value) ? Number(value) : value;
}
