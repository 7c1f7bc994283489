/**
 * How much of what a role's policies allow a permissions boundary lets through. A policy describes many requests, whose
 * context is only partly known, so the answer has three values.
 */
import type { Condition, Statement } from "../../../policy/identity/iam";

export type Extent = "all" | "some" | "none";

/** Values that a key may have, by its name in lower case. An empty list: requests lack it. No entry: unknown. */
export type Context = Readonly<Record<string, readonly string[]>>;

/** The requests that one action and one resource of a role's statement allow. Both may have wildcards. */
export interface Need {
  readonly action: string;
  readonly resource: string;
  readonly conditions: readonly Condition[];
  readonly context: Context;
}

const negate = (extent: Extent): Extent => (extent === "some" ? extent : extent === "all" ? "none" : "all");

function intersect(extents: readonly Extent[]): Extent {
  return extents.includes("none") ? "none" : extents.includes("some") ? "some" : "all";
}

function unite(extents: readonly Extent[]): Extent {
  return negate(intersect(extents.map(negate)));
}

/** For disjoint parts of one whole. */
export function combine(extents: readonly Extent[]): Extent {
  return extents.every((extent) => extent === extents[0]) ? (extents[0] ?? "all") : "some";
}

export function evaluateBoundary(boundary: readonly Statement[], need: Need): Extent {
  const pinned = need.conditions.filter(({ operator }) => operator === "stringequals");
  const context = { ...need.context, ...Object.fromEntries(pinned.map(({ key, values }) => [key, values])) };
  const measure = (effect: Statement["effect"]): Extent =>
    unite(boundary.filter((one) => one.effect === effect).map((one) => matchStatement(one, { ...need, context })));
  return intersect([measure("Allow"), negate(measure("Deny"))]);
}

function matchStatement(statement: Statement, need: Need): Extent {
  const listed = unite(statement.actions.map((one) => matchText(one.toLowerCase(), need.action.toLowerCase())));
  const action = statement.allBut ? negate(listed) : listed;
  if (action === "none") return action;
  const resource = unite(statement.resources.map((one) => matchResource(one, need)));
  return intersect([
    action,
    statement.allResourcesBut ? negate(resource) : resource,
    ...statement.conditions.map((condition) => matchCondition(condition, need)),
  ]);
}

/** IAM documents variables only for what follows the account. One before that is left in doubt. */
function matchResource(pattern: string, { resource, context }: Need): Extent {
  const hasEarlyVariable = /^(?:[^:$]*:){0,4}[^:$]*\$\{/.test(pattern);
  return matchWith(matchArn, pattern, resource, hasEarlyVariable ? {} : context);
}

type Match = (pattern: string, text: string) => Extent;

const matchExactly: Match = (value, text) => (value === text ? "all" : "none");
const matchIgnoringCase: Match = (value, text) => matchExactly(value.toLowerCase(), text.toLowerCase());

/** By operator, without its "Not", its prefix for sets and its "IfExists". */
const MATCHES: Readonly<Record<string, Match>> = {
  stringequals: matchExactly,
  stringequalsignorecase: matchIgnoringCase,
  stringlike: matchText,
  arnequals: matchArn,
  arnlike: matchArn,
  bool: matchIgnoringCase,
};

function matchCondition(condition: Condition, { conditions, context }: Need): Extent {
  const { operator, key, values } = condition;
  const spell = (one: Condition): string => JSON.stringify([one.operator, one.key, one.values.toSorted()]);
  if (conditions.some((own) => spell(own) === spell(condition))) return "all";
  const actual = Object.hasOwn(context, key) ? context[key] : undefined;
  if (actual === undefined) return "some";
  if (operator === "null") return unite(values.map((value) => matchIgnoringCase(value, String(actual.length === 0))));
  const [, set, name = "", ifExists] = /^(?:(\w+):)?(\w+?)(ifexists)?$/.exec(operator) ?? [];
  const isNegated = name.includes("not");
  if (actual.length === 0)
    return set === "forallvalues" || ifExists !== undefined || (isNegated && set === undefined) ? "all" : "none";
  const match = MATCHES[name.replace("not", "")];
  if (match === undefined) return "some";
  const matched = combine(actual.map((text) => unite(values.map((value) => matchWith(match, value, text, context)))));
  return isNegated ? negate(matched) : matched;
}

/** Replaces policy variables. One whose value isn't known may stand for anything. */
function matchWith(match: Match, pattern: string, text: string, context: Context): Extent {
  let isKnown = true;
  const replaced = pattern.replace(/\$\{([^}]*)\}/g, (_, key: string) => {
    const [value, ...others] = Object.hasOwn(context, key.toLowerCase()) ? (context[key.toLowerCase()] ?? []) : [];
    isKnown &&= value !== undefined && others.length === 0;
    return value !== undefined && others.length === 0 ? value : "*";
  });
  if (isKnown) return match(replaced, text);
  return match === matchArn && match(replaced, text) === "none" ? "none" : "some";
}

/** A wildcard stays within one of an ARN's first five fields. Fields that are left out match everything. */
function matchArn(pattern: string, arn: string): Extent {
  const split = (text: string): readonly string[] => {
    const fields = text.split(":");
    const head = ["arn", ...[1, 2, 3, 4].map((index) => fields[index] ?? "*")];
    return [...head, fields.length > 5 ? fields.slice(5).join(":") : "*"];
  };
  const fields = split(arn);
  return intersect(split(pattern).map((field, index) => matchText(field, fields[index] ?? "")));
}

/** Of the texts that `wanted` stands for, how many `pattern` matches. */
function matchText(pattern: string, wanted: string): Extent {
  if (canAlign(pattern, wanted, false)) return "all";
  return /[*?]/.test(wanted) && canAlign(pattern, wanted, true) ? "some" : "none";
}

/** With `isMutual`, the wildcards of `wanted` match too. Otherwise only a wildcard that is as wide matches them. */
function canAlign(pattern: string, wanted: string, isMutual: boolean): boolean {
  const width = wanted.length + 1;
  const reached = new Set([0]);
  // A Set's iteration includes what is added meanwhile.
  for (const place of reached) {
    const [left, right] = [pattern[Math.floor(place / width)], wanted[place % width]];
    if (left === undefined && right === undefined) return true;
    if (left === "*" || (isMutual && right === "*")) {
      if (left !== undefined) reached.add(place + width);
      if (right !== undefined) reached.add(place + 1);
    } else if (left !== undefined && right !== undefined && right !== "*") {
      if (left === right || left === "?" || (isMutual && right === "?")) reached.add(place + width + 1);
    }
  }
  return false;
}
