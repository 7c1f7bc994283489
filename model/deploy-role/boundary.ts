/** The permissions boundary of the environment's roles: whatever policies they get, they can do no more than this. */

import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { grouped } from "../grouped";
import { type PolicyDocument, policy, type Unnamed } from "../iam/iam-document";
import { planRoles, type RolePlan } from "../iam/roles";
import { arn, bucketArn, bucketName, pathName, physicalName, roleArn } from "../names";
import { compactStatements } from "./compaction";
import { own } from "./grant";
import { POLICY_LIMITS } from "./policies";

/**
 * What the plan's roles are allowed, in one document. A single policy bounds them all, so that the deploy
 * role can be held to it. Denials stay with their roles, because one role needs what another is denied. The name is
 * "palisade-<environment>-boundary", even if the configuration names another boundary: it must differ from the names of
 * the deploy role's own policies.
 */
export function boundaryPolicy(config: StackConfig): BoundaryPolicy {
  const exact = buildExactBoundary(config);
  const { Statement } = exact.document;
  const compact = (statements: readonly Unnamed[]): BoundaryPolicy => ({
    ...exact,
    document: policy(...compactStatements(statements)),
  });
  return (
    [exact, compact(Statement)].find(({ document }) => JSON.stringify(document).length <= POLICY_LIMITS.characters) ??
    compact(Statement.map((one) => widenResources(config, one)))
  );
}

export function buildExactBoundary(config: StackConfig): BoundaryPolicy {
  const isForPods = ({ key }: RolePlan) => key.startsWith("pod-");
  const roles = planRoles(config);
  const statements = [
    ...merged(
      config,
      roles.filter((role) => !isForPods(role)),
    ),
    ofPods(config, roles.filter(isForPods)),
  ];
  return { name: physicalName(config, "boundary"), document: policy(...statements) };
}

export interface BoundaryPolicy {
  readonly name: string;
  readonly document: PolicyDocument<Unnamed>;
}

/** Every action of the pods' roles in one statement, which applies to those roles alone. Their own policies name the resources. */
function ofPods(config: StackConfig, roles: readonly RolePlan[]): Unnamed {
  const actions = roles.flatMap(({ policies }) =>
    policies.flatMap(({ document }) => document.Statement.flatMap(({ Action }) => Action)),
  );
  return {
    Effect: "Allow",
    Action: [...new Set(actions)].sort(),
    Resource: "*",
    Condition: { ArnLike: { "aws:PrincipalArn": roleArn(config, physicalName(config, "pod-*")) } },
  };
}

/** Merges statements that differ only in their resources or only in their actions. */
function merged(config: StackConfig, roles: readonly RolePlan[]): readonly Unnamed[] {
  const allowed = roles
    .flatMap(({ policies }) => policies.flatMap(({ document }) => document.Statement))
    .filter(({ Effect }) => Effect !== "Deny")
    .map(({ Sid: _, ...statement }) => statement);
  const widened = unite(allowed, "Resource", "Action").map((one) => shortened(config, one));
  const statements = unite(widened, "Action", "Resource");
  return statements.filter((statement) => !statements.some((other) => supersedes(other, statement)));
}

/** Whether `wide` allows without a condition all that `narrow` allows with one. */
function supersedes(wide: Unnamed, narrow: Unnamed): boolean {
  const includes = (part: Part): boolean => [narrow[part]].flat().every((entry) => [wide[part]].flat().includes(entry));
  return wide.Condition === undefined && narrow.Condition !== undefined && includes("Action") && includes("Resource");
}

/** There is no room to name each key and log group, so all of the environment's stand for them. Key policies still apply. */
function shortened(config: StackConfig, statement: Unnamed): Unnamed {
  const { Effect, Action } = statement;
  const actions = [Action].flat();
  if (statement.Resource === config.backups?.secondAccount?.keyArn) return statement;
  if (actions.every((action) => action.startsWith("kms:")))
    return { Effect, Action, Resource: arn(config, "kms", "key/*", "*"), Condition: own(config) };
  // Nor is there room for each reader's prefix in this bucket, all of which replication reads anyway.
  const backups = bucketArn(config, bucketName(config, "backups"));
  if (
    actions.every((action) => /^s3:(?:Get|List)/.test(action)) &&
    [statement.Resource].flat().every((one) => one.startsWith(backups))
  )
    return { Effect, Action, Resource: [backups, `${backups}/*`] };
  // Nor for each repository. The workers' own policy names them, so another source needs no new boundary.
  if (actions.every((action) => action.startsWith("ecr:"))) return { Effect, Action, Resource: "*" };
  if (actions.includes("logs:PutLogEvents"))
    return { Effect, Action, Resource: arn(config, "logs", `log-group:${pathName(config, "*")}`) };
  return statement;
}

/** The last resort, if there is no room for the snapshots of each backup region, or for each target group. */
function widenResources(config: StackConfig, statement: Unnamed): Unnamed {
  const resources = [statement.Resource].flat();
  if (resources.length > 1 && resources.every((resource) => resource.endsWith("::snapshot/*")))
    return { ...statement, Resource: `arn:${arnPartition(config.account.region)}:ec2:*::snapshot/*` };
  if (resources.every((resource) => resource.includes(":targetgroup/"))) {
    const Resource = arn(config, "elasticloadbalancing", `targetgroup/${physicalName(config, "*")}`);
    return { ...statement, Resource, Condition: own(config) };
  }
  return statement;
}

/** Merges the `part` of statements that have the same condition and `shared` part. */
function unite(statements: readonly Unnamed[], part: Part, shared: Part): readonly Unnamed[] {
  const groups = grouped(statements, (one) => JSON.stringify([[one[shared]].flat().sort(), one.Condition]));
  const join = (one: Unnamed, other: Unnamed) => ({ ...one, [part]: [...new Set([one[part], other[part]].flat())] });
  return [...groups.values()].map((group) => group.reduce(join));
}

type Part = "Action" | "Resource";
