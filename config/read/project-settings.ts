/** Adds the settings of `Pulumi.yaml` to those of a stack file, as `mergeConfig` of the Pulumi CLI does. */
import type { Problem } from "../error";
import { PROJECT_FILE, type ProjectSetting } from "./project-file";
import { isObject } from "./schema-walk";
import { renderBelow, renderName } from "./secret-text";

type Step = string | number;

export interface MergedSettings {
  /** By full key. */
  readonly values: ReadonlyMap<string, unknown>;
  /** The paths, as problems have them, whose values are the project's. */
  readonly inherited: readonly string[];
  readonly problems: readonly Problem[];
}

/** Pulumi's property paths: `name`, `.name`, `[0]` and `["any name"]`. */
const STEP = /(?:^|\.)([^.[]+)|\[(\d+)\]|\["((?:\\"|[^"])*)"\]/gy;
/** The CLI allocates a list up to the index. */
const LARGEST_INDEX = 1000;

/** A stack that has a setting's key or path keeps its own value, whole: maps are not merged. */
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
    // At the first level, the CLI replaces what is no map or list.
    const before = typeof values.get(root) === "object" ? values.get(root) : undefined;
    const after = setPath(before, path, path.length === 0 ? value : coerce(value));
    if (after === undefined) reject("does not fit the value that the stack has there", "correct the path");
    else values.set(root, after);
    inherited.push(renderBelow(root, path));
  }
  return { values, inherited, problems };
}

/** Empty if the text is no path. */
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

/** Undefined where the CLI fails too. */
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

/** Below a key, the CLI reads such a text as a boolean or an integer, even in quotes. */
function coerce(value: unknown): unknown {
  if (value === "true" || value === "false") return value === "true";
  return typeof value === "string" && /^(?:0|[1-9]\d*|[-+]\d+)$/.test(value) ? Number(value) : value;
}
