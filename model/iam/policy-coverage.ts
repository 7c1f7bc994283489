/**
 * Evaluates whether an IAM policy or a permissions boundary allows "all", "some" or "none" of a set of requests. A yes
 * or no is not enough, because the requests' resources and context are only partly known.
 */
import type { ParsedIamCondition, ParsedIamStatement } from "./policy-statements";

/**
 * Whether a statement matches, or a policy allows, all, some or none of a set of IAM requests. "some" is
 * also used if the answer can't be determined.
 */
export type AllSomeOrNone = "all" | "some" | "none";

/**
 * The values that each IAM condition key may have in a request, by the key's name in lower case. An empty list means
 * that requests lack the key. A missing entry means that the key's value is unknown.
 */
export type IamRequestContext = Readonly<Record<string, readonly string[]>>;

/**
 * A permission that an IAM role needs: one action on one resource from a statement of the role's policies, with the
 * statement's conditions. The action and the resource may contain wildcards.
 */
export interface NeededPermission {
  readonly action: string;
  readonly resource: string;
  readonly conditions: readonly ParsedIamCondition[];
  readonly context: IamRequestContext;
}

function negate(extent: AllSomeOrNone): AllSomeOrNone {
  if (extent === "some") return extent;
  return extent === "all" ? "none" : "all";
}

function intersect(extents: readonly AllSomeOrNone[]): AllSomeOrNone {
  if (extents.includes("none")) return "none";
  return extents.includes("some") ? "some" : "all";
}

function unite(extents: readonly AllSomeOrNone[]): AllSomeOrNone {
  return negate(intersect(extents.map(negate)));
}

/**
 * Combines the results for several sets of IAM requests into one. If all are "all" or all are "none", that is the
 * result, and otherwise it is "some". An empty list gives "all".
 */
export function combineAllSomeOrNoneResults(extents: readonly AllSomeOrNone[]): AllSomeOrNone {
  return extents.every((extent) => extent === extents[0]) ? (extents[0] ?? "all") : "some";
}

/**
 * Returns whether a policy allows all, some or none of the IAM requests that `need` describes,
 * considering both its Allow and its Deny statements.
 */
export function evaluatePermissionAgainstPolicy(
  policy: readonly ParsedIamStatement[],
  need: NeededPermission,
): AllSomeOrNone {
  const pinned = need.conditions.filter(({ operator }) => operator === "stringequals");
  const context = { ...need.context, ...Object.fromEntries(pinned.map(({ key, values }) => [key, values])) };
  const measure = (effect: ParsedIamStatement["effect"]): AllSomeOrNone => {
    const statements = policy.filter((statement) => statement.effect === effect);
    return unite(statements.map((statement) => matchStatement(statement, { ...need, context })));
  };
  return intersect([measure("Allow"), negate(measure("Deny"))]);
}

/**
 * Returns whether a statement of the policy applies to all, some or none of the requests in `need`, by its actions,
 * resources and conditions.
 */
function matchStatement(statement: ParsedIamStatement, need: NeededPermission): AllSomeOrNone {
  const listed = unite(
    statement.actions.map((pattern) => matchWildcards(pattern.toLowerCase(), need.action.toLowerCase())),
  );
  const action = statement.allBut ? negate(listed) : listed;
  if (action === "none") return action;
  const resource = unite(statement.resources.map((pattern) => matchResource(pattern, need)));
  return intersect([
    action,
    statement.allResourcesBut ? negate(resource) : resource,
    ...statement.conditions.map((condition) => matchCondition(condition, need)),
  ]);
}

/**
 * Matches the resource that a role needs against a resource pattern of the policy. AWS documents policy variables
 * only for the part of an ARN after the account ID. If the pattern has a variable before that part, all its variables
 * count as unknown.
 */
function matchResource(pattern: string, { resource, context }: NeededPermission): AllSomeOrNone {
  const hasEarlyVariable = /^(?:[^:$]*:){0,4}[^:$]*\$\{/.test(pattern);
  return matchWithVariables(matchArn, pattern, resource, hasEarlyVariable ? {} : context);
}

type PatternMatcher = (pattern: string, text: string) => AllSomeOrNone;

const matchExactly: PatternMatcher = (value, text) => (value === text ? "all" : "none");
const matchIgnoringCase: PatternMatcher = (value, text) => matchExactly(value.toLowerCase(), text.toLowerCase());

/**
 * The match function of each IAM condition operator. The keys are in lower case, and lack "Not", "IfExists" and a set
 * prefix such as "ForAllValues:".
 */
const MATCHERS_BY_OPERATOR: Readonly<Record<string, PatternMatcher>> = {
  stringequals: matchExactly,
  stringequalsignorecase: matchIgnoringCase,
  stringlike: matchWildcards,
  arnequals: matchArn,
  arnlike: matchArn,
  bool: matchIgnoringCase,
};

/** Returns whether all, some or none of a role's IAM requests satisfy one condition of the policy. */
function matchCondition(condition: ParsedIamCondition, { conditions, context }: NeededPermission): AllSomeOrNone {
  const { operator, key, values } = condition;
  const isRequiredByRole = conditions.some((own) => serializeCondition(own) === serializeCondition(condition));
  if (isRequiredByRole) return "all";
  const actual = Object.hasOwn(context, key) ? context[key] : undefined;
  if (actual === undefined) return "some";
  if (operator === "null") return unite(values.map((value) => matchIgnoringCase(value, String(actual.length === 0))));
  const [, set, name = "", ifExists] = /^(?:(\w+):)?(\w+?)(ifexists)?$/.exec(operator) ?? [];
  const isNegated = name.includes("not");
  if (actual.length === 0) {
    const matchesMissingKey = set === "forallvalues" || ifExists !== undefined || (isNegated && set === undefined);
    return matchesMissingKey ? "all" : "none";
  }
  const match = MATCHERS_BY_OPERATOR[name.replace("not", "")];
  if (match === undefined) return "some";
  const matchAnyValue = (text: string): AllSomeOrNone =>
    unite(values.map((value) => matchWithVariables(match, value, text, context)));
  const matched = combineAllSomeOrNoneResults(actual.map(matchAnyValue));
  return isNegated ? negate(matched) : matched;
}

function serializeCondition({ operator, key, values }: ParsedIamCondition): string {
  return JSON.stringify([operator, key, values.toSorted()]);
}

/**
 * Replaces the IAM policy variables in `pattern`, and matches `text` against the result. A variable whose value isn't
 * known may stand for anything.
 */
function matchWithVariables(
  match: PatternMatcher,
  pattern: string,
  text: string,
  context: IamRequestContext,
): AllSomeOrNone {
  let isKnown = true;
  const replaced = pattern.replace(/\$\{([^}]*)\}/g, (_, key: string) => {
    const [value, ...others] = Object.hasOwn(context, key.toLowerCase()) ? (context[key.toLowerCase()] ?? []) : [];
    if (value !== undefined && others.length === 0) return value;
    isKnown = false;
    return "*";
  });
  if (isKnown) return match(replaced, text);
  return match === matchArn && match(replaced, text) === "none" ? "none" : "some";
}

/**
 * Matches an ARN against a pattern field by field, because a wildcard in one of an ARN's first five fields can't match
 * across a colon. A missing field counts as `*`.
 */
function matchArn(pattern: string, arn: string): AllSomeOrNone {
  const split = (text: string): readonly string[] => {
    const fields = text.split(":");
    const head = ["arn", ...[1, 2, 3, 4].map((index) => fields[index] ?? "*")];
    return [...head, fields.length > 5 ? fields.slice(5).join(":") : "*"];
  };
  const fields = split(arn);
  return intersect(split(pattern).map((field, index) => matchWildcards(field, fields[index] ?? "")));
}

/**
 * Returns whether `pattern` matches all, some or none of the strings that `wanted` matches. Both may contain the
 * wildcards `*` and `?`.
 */
export function matchWildcards(pattern: string, wanted: string): AllSomeOrNone {
  if (canAlign(pattern, wanted, false)) return "all";
  return /[*?]/.test(wanted) && canAlign(pattern, wanted, true) ? "some" : "none";
}

/**
 * Compares two patterns that may contain the wildcards `*` and `?`.
 *
 * - If `isMutual` is true, returns whether at least one string matches both patterns.
 * - If it is false, returns whether `pattern` matches every string that `wanted` matches. For that, a `*` in `wanted`
 *   must be matched by a `*` in `pattern`, and a `?` by a `?` or a `*`.
 */
function canAlign(pattern: string, wanted: string, isMutual: boolean): boolean {
  // Each position of the search is a pair of indexes, one into `pattern` and one into `wanted`. The pair is encoded as
  // the number `patternIndex * width + wantedIndex`.
  const width = wanted.length + 1;
  const reached = new Set([0]);
  // The set serves as the search's queue, because iterating over a Set also visits the entries that the loop adds.
  for (const position of reached) {
    const left = pattern[Math.floor(position / width)];
    const right = wanted[position % width];
    if (left === undefined && right === undefined) return true;
    if (left === "*" || (isMutual && right === "*")) {
      if (left !== undefined) reached.add(position + width);
      if (right !== undefined) reached.add(position + 1);
    } else if (left !== undefined && right !== undefined && right !== "*") {
      if (left === right || left === "?" || (isMutual && right === "?")) reached.add(position + width + 1);
    }
  }
  return false;
}
