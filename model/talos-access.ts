/**
 * Plans access with short-lived talosconfigs: an IAM role for each Talos role, the Lambda function that issues
 * talosconfigs, and its signing key. The daily certificate check uses the signing key too.
 */

import type { StackConfig } from "../config/schema/schema";
import { deployRoleArns, functionArn, functionName, logGroupArn } from "./arns";
import { tunnelGrants } from "./deploy-role/access-grants";
import { own } from "./deploy-role/grant";
import { allowCatalogReading } from "./iam/backup-policies";
import { allow, type ConditionBlock, type PolicyDocument, policy } from "./iam/iam-document";
import { signingKeyPolicy } from "./iam/key-policies";
import type { TrustDocument } from "./iam/role-policies";
import { type JobPlan, planJob } from "./jobs";
import { arn, physicalName, rootArn } from "./names";
import { listKubectlRoles, TALOS_ROLES, type TalosRole } from "./talos-roles";

/** The number of days before a certificate expires at which the certificate checks start to warn. */
export const WARNING_DAYS = 30;
/** The tag that identifies the KMS key that signs Talos API certificates. */
export const SIGNING = { "palisade:purpose": "talosconfig" } as const;

export interface TalosAccessPlan {
  /** The name of the talosconfig Lambda function, and of its signing key. */
  readonly name: string;
  readonly keyPolicy: PolicyDocument;
  readonly protect: boolean;
  readonly variables: Readonly<Record<string, string>>;
  readonly monitor: JobPlan;
}

export function planTalosAccess(config: StackConfig): TalosAccessPlan {
  return {
    name: functionName(config, "talosconfig"),
    keyPolicy: signingKeyPolicy(config),
    protect: !config.protection.disposable,
    variables: {
      ROLE_PREFIX: sessionPrefix(config),
      KUBECTL_ROLES: listKubectlRoles(config.access.talos).join(),
      RECONCILE_FUNCTION: functionName(config, "reconcile"),
    },
    monitor: planJob(config, "certificate-monitor", {
      description: "Checks certificates, clocks and etcd on every node",
      handler: "certificateMonitor",
      // The schedule is a cron expression, because a rate would run at once, before a new cluster is up.
      schedule: "cron(0 8 * * ? *)",
      variables: {
        ENVIRONMENT: config.environment,
        WARNING_DAYS: String(WARNING_DAYS),
        CONTROL_PLANE_COUNT: String(config.controlPlane.count),
      },
      alarm: { text: `The daily check of certificates, clocks and etcd in ${config.environment} found a problem` },
    }),
  };
}

/** Returns the prefix of the ARNs of STS sessions that have assumed one of the IAM roles for Talos access. */
export function sessionPrefix(config: StackConfig): string {
  return arn(config, "sts", `assumed-role/${physicalName(config, "talos-")}`, "");
}

/**
 * The part of a role's ARN that marks it as an IAM Identity Center role. Only Identity Center can create roles with
 * this path.
 */
const IDENTITY_CENTER = ":role/aws-reserved/sso.amazonaws.com/";

/**
 * Builds the trust policy of the IAM role for a Talos role. It trusts the deploy roles and the principals in
 * `access.talos`, with MFA where required.
 */
export function talosRoleTrust(config: StackConfig, role: TalosRole): TrustDocument {
  const { talos } = config.access;
  const named = [...deployRoleArns(config), ...talos[role]];
  const needsMfa = (name: string) =>
    TALOS_ROLES[role].needsMfa && !(talos.identityCenterRequiresMfa && name.includes(IDENTITY_CENTER));
  const withMfa = named.filter(needsMfa);
  const withoutMfa = named.filter((name) => !needsMfa(name));
  return policy(
    ...trustPrincipals(config, "WithMfa", withMfa, { Bool: { "aws:MultiFactorAuthPresent": "true" } }),
    ...trustPrincipals(config, "Named", withoutMfa, {}),
  );
}

/** Builds a trust statement for the account's principals that match the ARN patterns, or none for an empty list. */
function trustPrincipals(
  config: StackConfig,
  Sid: string,
  arnPatterns: readonly string[],
  extraCondition: ConditionBlock,
): TrustDocument["Statement"] {
  if (arnPatterns.length === 0) return [];
  return [
    {
      Sid,
      Effect: "Allow",
      Principal: { AWS: rootArn(config) },
      Action: "sts:AssumeRole",
      Condition: { ArnLike: { "aws:PrincipalArn": arnPatterns }, ...extraCondition },
    },
  ];
}

/**
 * Builds the IAM policy with which a user requests a talosconfig, finds nodes, and reaches them through the bastion.
 */
export function talosconfigAsking(config: StackConfig): PolicyDocument {
  const tunnel = tunnelGrants(config).map(({ sid, actions, resources, condition }) =>
    allow(sid, actions, resources, condition),
  );
  return policy(
    allow("Ask", ["lambda:InvokeFunction"], functionArn(config, "talosconfig")),
    ...nodeFinding().Statement,
    ...(config.access.bastion === undefined ? [] : tunnel),
  );
}

/** Builds the IAM policy for the additional AWS reads that kubectl and the `status` and `verify` commands need. */
export function allowDailyWork(config: StackConfig, role: TalosRole): PolicyDocument {
  const groups = (["kubernetes-audit", "gateway"] as const).map((key) => `${logGroupArn(config, key)}*`);
  const auditLog = allow("AuditLog", ["logs:FilterLogEvents"], groups);
  const snapshots = allow("FindSnapshots", ["ec2:DescribeSnapshots", "ec2:DescribeVolumes"], "*");
  return policy(
    allow("Find", ["autoscaling:DescribeInstanceRefreshes", "ec2:DescribeNetworkInterfaces"], "*"),
    allow("Targets", ["elasticloadbalancing:DescribeTargetGroups", "elasticloadbalancing:DescribeTargetHealth"], "*"),
    allow("Alarms", ["cloudwatch:DescribeAlarms"], arn(config, "cloudwatch", `alarm:${physicalName(config, "*")}`)),
    ...(config.backups === undefined ? [] : [...allowCatalogReading(config), snapshots]),
    ...(role === "admin" ? [auditLog] : []),
  );
}

/**
 * Builds the IAM policy with which the talosconfig Lambda function invokes `reconcile` for health checks, on behalf of
 * users. Users don't get that permission, because IAM can't limit an invocation to one kind of request, and some
 * requests remove nodes.
 */
export function allowHealthCheck(config: StackConfig): PolicyDocument {
  return policy(allow("Health", ["lambda:InvokeFunction"], functionArn(config, "reconcile")));
}

export function nodeFinding(): PolicyDocument {
  return policy(allow("Find", ["ec2:DescribeInstances"], "*"));
}

/** Builds the IAM policy for signing with the environment's Talos signing key. */
export function signing(config: StackConfig): PolicyDocument {
  return policy(
    allow(
      "Sign",
      ["kms:Sign"],
      arn(config, "kms", "key/*"),
      own(config, { "aws:ResourceTag/palisade:purpose": SIGNING["palisade:purpose"] }),
    ),
  );
}
