/** Builds the permissions boundary of the environment's IAM roles, which limits them whatever policies they get. */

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
 * Builds the permissions boundary: one document with everything that the plan's roles are allowed, compacted if it
 * exceeds IAM's size limit.
 *
 * A single policy bounds all roles, so that the deploy role can be required to set it. Deny statements stay with their
 * roles, because one role needs what another is denied. The name is "palisade-<environment>-boundary", even if the
 * configuration names another boundary: it must differ from the names of the deploy role's own policies.
 */
export function boundaryPolicy(config: StackConfig): BoundaryPolicy {
  const exact = buildExactBoundary(config);
  const { Statement } = exact.document;
  const compact = (statements: readonly Unnamed[]): BoundaryPolicy => ({
    ...exact,
    document: policy(...compactStatements(statements)),
  });
  const fitsSizeLimit = ({ document }: BoundaryPolicy): boolean =>
    JSON.stringify(document).length <= POLICY_LIMITS.characters;
  const fitting = [exact, compact(Statement)].find(fitsSizeLimit);
  return fitting ?? compact(Statement.map((statement) => widenResources(config, statement)));
}

/** Builds the permissions boundary without compacting it, so the document may exceed IAM's size limit. */
export function buildExactBoundary(config: StackConfig): BoundaryPolicy {
  const isForPods = ({ key }: RolePlan) => key.startsWith("pod-");
  const roles = planRoles(config);
  const podRoles = roles.filter(isForPods);
  const otherRoles = roles.filter((role) => !isForPods(role));
  const statements = [...merged(config, otherRoles), ofPods(config, podRoles)];
  return { name: physicalName(config, "boundary"), document: policy(...statements) };
}

/** An IAM policy's name and document, whose statements have no Sid. */
export interface BoundaryPolicy {
  readonly name: string;
  readonly document: PolicyDocument<Unnamed>;
}

/**
 * Builds one statement that allows every action of the pods' roles, and applies only to those roles. The roles' own
 * policies name the resources.
 */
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

/**
 * Collects the Allow statements of the roles, and merges those that differ only in their resources or only in their
 * actions.
 */
function merged(config: StackConfig, roles: readonly RolePlan[]): readonly Unnamed[] {
  const allowed = roles
    .flatMap(({ policies }) => policies.flatMap(({ document }) => document.Statement))
    .filter(({ Effect }) => Effect !== "Deny")
    .map(({ Sid: _, ...statement }) => statement);
  const widened = unite(allowed, "Resource", "Action").map((one) => shortened(config, one));
  const statements = unite(widened, "Action", "Resource");
  return statements.filter((statement) => !statements.some((other) => supersedes(other, statement)));
}

/** Returns whether `wide` allows without a condition everything that `narrow` allows with a condition. */
function supersedes(wide: Unnamed, narrow: Unnamed): boolean {
  const includes = (part: Part): boolean => [narrow[part]].flat().every((entry) => [wide[part]].flat().includes(entry));
  return wide.Condition === undefined && narrow.Condition !== undefined && includes("Action") && includes("Resource");
}

/**
 * Replaces the resources of a statement with a shorter, wider pattern. The boundary has no room to name each KMS key
 * and log group, so it allows all of the environment's. Key policies still apply.
 */
function shortened(config: StackConfig, statement: Unnamed): Unnamed {
  const { Effect, Action } = statement;
  const actions = [Action].flat();
  if (statement.Resource === config.backups?.secondAccount?.keyArn) return statement;
  if (actions.every((action) => action.startsWith("kms:")))
    return { Effect, Action, Resource: arn(config, "kms", "key/*", "*"), Condition: own(config) };
  // Reads cover the whole backups bucket, because there is no room for each reader's prefix, and replication reads all
  // of it anyway.
  const backups = bucketArn(config, bucketName(config, "backups"));
  const onlyReadsBackups =
    actions.every((action) => /^s3:(?:Get|List)/.test(action)) &&
    [statement.Resource].flat().every((resource) => resource.startsWith(backups));
  if (onlyReadsBackups) return { Effect, Action, Resource: [backups, `${backups}/*`] };
  // ECR actions cover every repository, because there is no room to list them. The workers' own policy names the
  // repositories, so a new image source needs no new boundary.
  if (actions.every((action) => action.startsWith("ecr:"))) return { Effect, Action, Resource: "*" };
  if (actions.includes("logs:PutLogEvents"))
    return { Effect, Action, Resource: arn(config, "logs", `log-group:${pathName(config, "*")}`) };
  return statement;
}

/**
 * Replaces the snapshot ARNs of each backup region, or the ARNs of target groups, with one pattern. This is the last
 * resort when the compacted boundary is still too large.
 */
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

/** Merges the `part` (actions or resources) of statements that have the same condition and the same `shared` part. */
function unite(statements: readonly Unnamed[], part: Part, shared: Part): readonly Unnamed[] {
  const groups = grouped(statements, (one) => JSON.stringify([[one[shared]].flat().sort(), one.Condition]));
  const join = (one: Unnamed, other: Unnamed) => ({ ...one, [part]: [...new Set([one[part], other[part]].flat())] });
  return [...groups.values()].map((group) => group.reduce(join));
}

type Part = "Action" | "Resource";
