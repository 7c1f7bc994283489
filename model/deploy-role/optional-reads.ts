/**
 * Defines the deploy role's read permissions that no deployment is known to need: wildcards for the additional reads of
 * a newer AWS provider, and the reads of the checks before a deployment. A role or a boundary without them still works.
 * The same holds for passing on a source identity, which only some callers have.
 */
import { getArnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { listDeployRoleArns } from "../arns";
import { matchWildcards } from "../iam/policy-coverage";
import {
  addServicePrefix,
  createGrantBuilder,
  type DeployRoleGrant,
  limitToRegions,
  listHomeAndBackupRegions,
} from "./grant";

type WildcardsByService = Readonly<Record<string, readonly string[]>>;

/**
 * The wildcards for statements on all resources of a region. EC2 and Auto Scaling don't get `Describe*`, which returns
 * the user data of instances, Spot requests and launch configurations, and the keys of VPN connections. Neither does
 * Elastic Load Balancing, whose listener rules can compare a header with a secret.
 */
const REGIONAL_WILDCARDS: WildcardsByService = {
  autoscaling: [
    "DescribeAutoScaling*",
    "DescribeLifecycle*",
    "DescribeLoadBalancer*",
    "DescribeTraffic*",
    "DescribeWarm*",
  ],
  ec2: [
    "Describe*Gateway*",
    "Describe*PrefixLists",
    "Describe*Status",
    "DescribeAddress*",
    "DescribeInstanceType*",
    "DescribeNetwork*",
    "DescribeRoute*",
    "DescribeSecurityGroup*",
    "DescribeVolume*",
    "DescribeVpc*s",
  ],
  elasticloadbalancing: ["DescribeCapacity*", "DescribeListener*", "DescribeLoadBalancer*", "DescribeTarget*"],
};

/** The wildcards for statements on named resources. None matches a read of secrets, log events or objects. */
const RESOURCE_WILDCARDS: WildcardsByService = {
  cloudtrail: ["Get*Configuration", "Get*Selectors", "List*"],
  cloudwatch: ["Describe*", "List*"],
  dlm: ["Get*", "List*"],
  events: ["Describe*", "List*"],
  iam: ["Get*", "List*"],
  kms: ["GetKey*", "List*"],
  lambda: ["Get*Concurrency", "Get*Config", "List*Configs"],
  logs: ["Describe*", "Get*Policy", "ListTags*"],
  route53: ["Get*", "List*"],
  s3: ["Get*Configuration", "GetBucket*"],
  secretsmanager: ["Describe*", "List*"],
  sns: ["Get*", "List*"],
  ssm: ["DescribeDocument*", "List*"],
};

/** All wildcards that `addMetadataWildcards` uses, with their service's prefix. */
export const METADATA_WILDCARDS: readonly string[] = [REGIONAL_WILDCARDS, RESOURCE_WILDCARDS].flatMap((table) =>
  Object.entries(table).flatMap(([service, names]) => addServicePrefix(service, names)),
);

/** The start of the Sid of each statement of `buildPreflightGrants`. */
export const PREFLIGHT_SID_PREFIX = "Preflight";

/**
 * Adds a service's wildcards to a statement that already allows one of their reads. The named actions stay, because
 * they are what a permissions boundary must allow.
 */
export function addMetadataWildcards(grant: DeployRoleGrant): DeployRoleGrant {
  if (grant.effect === "Deny") return grant;
  const isUsed = (wildcard: string): boolean =>
    grant.actions.some((action) => matchWildcards(wildcard, action) === "all");
  const wildcards = Object.entries(grant.resources === "*" ? REGIONAL_WILDCARDS : RESOURCE_WILDCARDS)
    .map(([service, names]) => addServicePrefix(service, names))
    .filter((ofService) => ofService.some(isUsed));
  return { ...grant, actions: [...grant.actions, ...wildcards.flat()] };
}

/**
 * Builds the statements with which the role reads and simulates its own policies, and reads the account's settings,
 * quotas and names.
 */
export function buildPreflightGrants(config: StackConfig): readonly DeployRoleGrant[] {
  const { id, region } = config.account;
  const grant = createGrantBuilder("keys");
  const grants: readonly DeployRoleGrant[] = [
    grant(
      "Role",
      "iam",
      ["GetRole", "GetRolePolicy", "ListAttachedRolePolicies", "ListRolePolicies", "SimulatePrincipalPolicy"],
      listDeployRoleArns(config),
    ),
    // A team can attach any policy to the role, and a denial is certain only if all of them are known.
    grant(
      "Policies",
      "iam",
      ["GetPolicy", "GetPolicyVersion"],
      [id, "aws"].map((owner) => `arn:${getArnPartition(region)}:iam::${owner}:policy/*`),
    ),
    {
      subject: "keys",
      sid: "Account",
      actions: [
        "ec2:GetAllowedImagesSettings",
        "guardduty:GetDetector",
        "guardduty:ListDetectors",
        "logs:DescribeLogGroups",
        "s3:GetAccountPublicAccessBlock",
        "servicequotas:GetAWSDefaultServiceQuota",
        "servicequotas:GetServiceQuota",
      ],
      resources: "*",
      condition: limitToRegions(listHomeAndBackupRegions(config)),
    },
    {
      subject: "keys",
      sid: "Names",
      actions: ["iam:ListInstanceProfiles", "iam:ListRoles", "route53:ListHostedZones", "route53:ListHostedZonesByVPC"],
      resources: "*",
    },
  ];
  return grants.map((statement) => ({ ...statement, sid: PREFLIGHT_SID_PREFIX + statement.sid }));
}

/** Returns the statements of the deploy role's managed policies without the permissions of this module. */
export function omitOptionalReads<
  Statement extends { readonly Sid?: string; readonly Action?: string | readonly string[] },
>(statements: readonly Statement[]): Statement[] {
  return statements
    .filter(({ Sid }) => !Sid?.startsWith(PREFLIGHT_SID_PREFIX))
    .map((statement) => ({
      ...statement,
      Action: [statement.Action ?? []]
        .flat()
        .filter((action) => !METADATA_WILDCARDS.includes(action) && action !== "sts:SetSourceIdentity"),
    }));
}
