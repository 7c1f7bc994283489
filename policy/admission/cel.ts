/**
 * Evaluates the CEL expressions of admission policies offline, where some values aren't known yet. Reading such a value
 * throws an error, which makes the expression undecided. CEL's `&&`, `||`, `all` and `exists` ignore an error that
 * can't change their result, so `false && <unknown>` is still false.
 */
import type { Environment, ParseResult } from "@marcbachmann/cel-js";
import { getOrCompute } from "../stack/stack";
import { isObjectValue, isUnknownOrSecret, type ResourceValue } from "../stack/value";

/** The variables that a CEL expression can read, such as `object` and `request`. */
export type CelVariablesByName = Readonly<Record<string, unknown>>;

/** The result of a CEL expression: its `value`, or as `obstacle` the reason why it couldn't be evaluated. */
export type CelResult = { readonly value: unknown } | { readonly obstacle: string };

class UnknownValueError extends Error {}

/**
 * Matches regular expression syntax that RE2 (which Kubernetes uses) and JavaScript both accept, but with different
 * meanings. A CEL expression that contains it is not evaluated offline.
 */
const ONLY_IN_RE2 = /\[:\w+:\]|\\[pP][{A-Z]|\\[zAQ]/;

/**
 * Matches a string that contains a placeholder instead of a real value. A Helm chart can put the Pulumi engine's marker
 * for an unknown value into a longer string (helm-render.ts), and the offline preview gives some outputs a mock value
 * (cli/offline/declared-outputs.ts).
 */
const PLACEHOLDER_VALUE = /04da6b54-80e4-46f7-96ec-b56ff0331ba9|mock-\w+\.[\w.-]+\.invalid/;

const parsedExpressions = new Map<string, ParseResult>();
let environment: Environment | undefined;

/** Evaluates a CEL expression. It doesn't throw: an error is returned as the `obstacle` of the result. */
export function evaluateCelExpression(expression: string, scope: CelVariablesByName): CelResult {
  try {
    return { value: runExpression(expression, scope) };
  } catch (error) {
    // The CEL library's error messages are not passed on, because they can quote a value, which may be a secret.
    const isCausedByValue = error instanceof UnknownValueError;
    return {
      obstacle: isCausedByValue
        ? error.message
        : "a CEL expression of the admission policy cannot be evaluated offline",
    };
  }
}

function runExpression(expression: string, scope: CelVariablesByName): unknown {
  return getOrCompute(parsedExpressions, expression, () => {
    if (ONLY_IN_RE2.test(expression)) throw new Error("the regular expression needs RE2");
    environment ??= createEnvironment();
    return environment.parse(expression);
  })(scope);
}

/**
 * Creates the CEL environment, with the Kubernetes string and list functions that admission policies commonly use and
 * that cel-js lacks.
 */
function createEnvironment(): Environment {
  // cel-js is loaded lazily, because it takes longer to load than to run, and most stacks have no object that an
  // admission policy applies to.
  const cel = require("@marcbachmann/cel-js") as typeof import("@marcbachmann/cel-js");
  const options = { unlistedVariablesAreDyn: true, enableOptionalTypes: true, homogeneousAggregateLiterals: false };
  return new cel.Environment(options)
    .registerFunction("string.replace(string, string): string", (text: string, from: string, to: string) =>
      text.replaceAll(from, () => to),
    )
    .registerFunction("matches(string, string): bool", (text: string, regex: string) => new RegExp(regex).test(text))
    .registerFunction("list<int>.sum(): int", (numbers: readonly bigint[]) => numbers.reduce((sum, n) => sum + n, 0n))
    .registerFunction("string.find(string): string", (text: string, pattern: string) => text.match(pattern)?.[0] ?? "")
    .registerFunction("string.findAll(string): list<string>", (text: string, pattern: string) => [
      ...(text.match(new RegExp(pattern, "g")) ?? []),
    ]);
}

/**
 * Adds an admission policy's `variables` to a CEL scope. As in the API server, each variable is evaluated when it is
 * first read.
 */
export function addCelVariables(
  scope: CelVariablesByName,
  definitions: readonly (readonly [name: string, expression: string])[],
): CelVariablesByName {
  // cel-js reads a map's first entry to infer the map's type, so a dummy entry comes first, whose value needs no
  // evaluation.
  const variables = { "": null };
  const extended = { ...scope, variables };
  const values = new Map<string, unknown>();
  for (const [name, expression] of definitions) {
    const get = (): unknown => getOrCompute(values, name, () => runExpression(expression, extended));
    Object.defineProperty(variables, name, { enumerable: true, get });
  }
  return extended;
}

/**
 * Converts a property value to the form that CEL reads. Integers become BigInts, and an unknown entry becomes a getter
 * that throws.
 *
 * @param field The path of the value, for the message about an unknown entry.
 * @param defaultedFields Fields that the cluster may give a default, and that therefore count as unknown where they are
 * absent.
 */
export function convertToCel(value: ResourceValue, field: string, defaultedFields: readonly string[] = []): unknown {
  if (typeof value === "number") return Number.isInteger(value) ? BigInt(value) : value;
  if (typeof value !== "object" || value === null) return value;
  const result: object = Array.isArray(value) ? [] : {};
  const entries = Object.entries<ResourceValue>(value).filter(([, child]) => child !== null || !isObjectValue(value));
  // Entries with known values come first, because cel-js reads a map's first entry to infer the map's type, and reading
  // an unknown value throws.
  const knownFirst = entries.toSorted(([, one], [, other]) => Number(isUnknown(one)) - Number(isUnknown(other)));
  for (const [key, child] of knownFirst) {
    const path = `${field}.${key}`;
    const hasArbitraryKeys = /^(?:labels|annotations|data)$/.test(key);
    const descriptor = isUnknown(child)
      ? { get: () => throwUnknown(`${path} is not known`) }
      : { value: convertToCel(child, path, hasArbitraryKeys ? [] : defaultedFields) };
    Object.defineProperty(result, key, { enumerable: true, ...descriptor });
  }
  const absentFields = isObjectValue(value) ? defaultedFields.filter((name) => !Object.hasOwn(result, name)) : [];
  for (const key of absentFields)
    Object.defineProperty(result, key, { get: () => throwUnknown(`the cluster may give ${field}.${key} a default`) });
  return result;
}

function isUnknown(value: ResourceValue): boolean {
  return isUnknownOrSecret(value) || (typeof value === "string" && PLACEHOLDER_VALUE.test(value));
}

function throwUnknown(reason: string): never {
  throw new UnknownValueError(reason);
}
