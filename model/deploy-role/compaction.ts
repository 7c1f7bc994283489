/** Shortens the Allow statements of a permissions boundary that IAM would reject for its size. */
import type { Unnamed } from "../iam/iam-document";

/**
 * The wildcards that may replace several related actions of a statement. This is the only step of the compaction that
 * allows more: related actions, on the same resources and under the same conditions.
 */
const ACTION_FAMILIES = [
  "ec2:DescribeVolume*",
  "kms:GenerateDataKey*",
  "kms:ReEncrypt*",
  "s3:GetObject*",
  "s3:ListBucket*",
  "ssmmessages:*",
] as const;

/**
 * Shortens Allow statements: removes actions that another statement allows without a condition, merges statements of
 * different services, and replaces related actions with wildcards.
 */
export function compactStatements(statements: readonly Unnamed[]): readonly Unnamed[] {
  const groups = groupIndependentStatements(removeImpliedActions(statements));
  return groups.map((group) => ({
    ...group[0],
    Effect: "Allow",
    Action: unwrap(abbreviate(group.flatMap(({ Action }) => Action))),
    Resource: unwrap(group.flatMap(({ Resource }) => Resource)),
  }));
}

/**
 * Removes each action that another statement allows on the same resources without a condition, and drops the statements
 * that have no action left.
 */
function removeImpliedActions(statements: readonly Unnamed[]): readonly Unnamed[] {
  const remaining = [...statements];
  for (const [index, statement] of statements.entries()) {
    const others = remaining.filter((other) => other !== statement && other.Condition === undefined);
    const isImplied = (action: string): boolean =>
      others.some(({ Action, Resource }) => covers(Action, action) && covers(Resource, statement.Resource));
    remaining[index] = { ...statement, Action: [statement.Action].flat().filter((action) => !isImplied(action)) };
  }
  return remaining.filter(({ Action }) => Action.length > 0);
}

/** Splits statements into groups whose members can be merged into one statement. */
function groupIndependentStatements(statements: readonly Unnamed[]): Unnamed[][] {
  const groups: Unnamed[][] = [];
  for (const statement of statements) {
    const group = groups.find((members) => members.every((member) => areIndependent(statement, member)));
    if (group === undefined) groups.push([statement]);
    else group.push(statement);
  }
  return groups;
}

/** Returns whether two statements can be merged because the actions of each never apply to the other's resources. */
function areIndependent(one: Unnamed, other: Unnamed): boolean {
  const first = findService(one);
  const second = findService(other);
  return first !== undefined && second !== undefined && first !== second;
}

/**
 * Returns the one service to which all actions and resources of a statement belong. Returns undefined if the statement
 * has a condition, or can't be merged for another reason.
 */
function findService({ Action, Resource, Condition }: Unnamed): string | undefined {
  const [service, ...more] = new Set([
    ...[Action].flat().map((action) => action.split(":")[0]),
    ...[Resource].flat().map((resource) => resource.split(":")[2]),
  ]);
  // SSM statements are never merged, because SSM actions also apply to EC2 instances.
  return Condition === undefined && more.length === 0 && service !== "ssm" ? service : undefined;
}

function abbreviate(actions: readonly string[]): readonly string[] {
  const families = ACTION_FAMILIES.filter((family) => actions.filter((action) => covers(family, action)).length > 1);
  return [...new Set(actions.map((action) => families.find((family) => covers(family, action)) ?? action))];
}

/** Returns whether every text matches one of the patterns, which may end with "*". */
function covers(patterns: string | readonly string[], texts: string | readonly string[]): boolean {
  const isMatch = (pattern: string, text: string): boolean =>
    pattern.endsWith("*") ? text.startsWith(pattern.slice(0, -1)) : pattern === text;
  return [texts].flat().every((text) => [patterns].flat().some((pattern) => isMatch(pattern, text)));
}

function unwrap(items: readonly string[]): string | readonly string[] {
  return items.length === 1 ? items.join() : items;
}
