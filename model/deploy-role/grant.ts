/** Defines a grant (one IAM statement of the deploy role), and builds grants and their conditions. */
import type { StackConfig } from "../../config/schema/schema";
import { defined } from "../defined";
import type { ConditionBlock } from "../iam/iam-document";
import { arn } from "../names";

/** The name suffixes of the deploy role's managed policies: "palisade-<environment>-deploy-<suffix>". */
export const SUBJECTS = [
  "ec2-new",
  "ec2-own",
  "nodes",
  "services",
  "keys",
  "stores",
  "roles",
  "role-use",
  "state",
  "incidents",
] as const;
export type Subject = (typeof SUBJECTS)[number];

/** One IAM statement of the deploy role. A configuration may need only some of its actions. */
export interface Grant {
  /** The managed policy that the statement goes into. */
  readonly subject: Subject;
  readonly sid: string;
  readonly effect?: "Deny";
  readonly actions: readonly string[];
  readonly resources: string | readonly string[];
  readonly condition?: ConditionBlock;
}

/**
 * The key of the tag that names a resource's environment. Every taggable resource has this tag (model/names.ts), which
 * separates two environments in one account.
 */
export const ENVIRONMENT_TAG = "palisade:environment";

/** Adds a service's prefix to the names of its IAM actions. */
export function actions(service: string, actionNames: readonly string[]): readonly string[] {
  return actionNames.map((name) => `${service}:${name}`);
}

/**
 * Returns a function that builds grants for one managed policy, from a Sid, a service, the service's actions, their
 * resources and an optional condition.
 */
export function granting(subject: Subject) {
  return (
    sid: string,
    service: string,
    actionNames: readonly string[],
    resources: Grant["resources"],
    condition?: ConditionBlock,
  ): Grant => ({
    subject,
    sid,
    actions: actions(service, actionNames),
    resources,
    ...defined({ condition }),
  });
}

/**
 * Returns a function that builds grants for one service in one managed policy. A role can have only ten managed
 * policies, so each service uses a policy that has room.
 */
export function grantCalls(subject: Subject, service: string) {
  return (
    sid: string,
    actionNames: readonly string[],
    resources: Grant["resources"],
    condition?: ConditionBlock,
  ): Grant => granting(subject)(sid, service, actionNames, resources, condition);
}

/**
 * Returns an IAM condition that matches existing resources with this environment's tag. `more` adds `StringEquals`
 * entries.
 */
export function own(
  config: StackConfig,
  more: Readonly<Record<string, string | readonly string[]>> = {},
): ConditionBlock {
  return { StringEquals: { [`aws:ResourceTag/${ENVIRONMENT_TAG}`]: config.environment, ...more } };
}

/**
 * Returns an IAM condition that matches requests that create or tag a resource with this environment's tag. `more` adds
 * `StringEquals` entries.
 */
export function made(
  config: StackConfig,
  more: Readonly<Record<string, string | readonly string[]>> = {},
): ConditionBlock {
  return { StringEquals: { [`aws:RequestTag/${ENVIRONMENT_TAG}`]: config.environment, ...more } };
}

/**
 * Returns the IAM condition for tagging a new resource whose creation AWS authorizes against "*", in which case the
 * tagging may be authorized against "*" too. Such a request has either the new resource's account and tag, or neither.
 * AWS doesn't document which.
 */
export function limitToNew(config: StackConfig, regions: readonly string[]): ConditionBlock {
  return {
    ...made(config, { "aws:RequestedRegion": regions }),
    StringEqualsIfExists: { ...own(config)["StringEquals"], "aws:ResourceAccount": config.account.id },
  };
}

/**
 * Returns an IAM condition that allows tagging the environment's resources, unless the new tags would move a resource
 * to another environment.
 */
export function staysOwn(config: StackConfig): ConditionBlock {
  return { ...own(config), StringEqualsIfExists: { [`aws:RequestTag/${ENVIRONMENT_TAG}`]: config.environment } };
}

/**
 * Extends an IAM condition so that any tag may be removed except the environment's tag. The request must name tag keys,
 * because "ForAllValues" is also true without keys, and a call without keys removes all tags.
 */
export function keepsTag(condition: ConditionBlock = {}): ConditionBlock {
  return {
    ...condition,
    Null: { ...condition["Null"], "aws:TagKeys": "false" },
    "ForAllValues:StringNotEquals": { "aws:TagKeys": [ENVIRONMENT_TAG] },
  };
}

/** Returns an IAM condition that limits the region of a call, for actions that AWS can't limit to a resource. */
export function calledIn(regions: readonly string[]): ConditionBlock {
  return { StringEquals: { "aws:RequestedRegion": regions } };
}

/** Lists the home region and the regions with backup replicas. */
export function keyRegions(config: StackConfig): readonly string[] {
  return [config.account.region, ...config.account.backupRegions];
}

/** Returns the ARN of a resource in each of the given regions. */
export function arnsIn(
  config: StackConfig,
  regions: readonly string[],
  service: string,
  resource: string,
): readonly string[] {
  return regions.map((region) => arn(config, service, resource, region));
}
