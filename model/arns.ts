/**
 * Computes the names and ARNs that IAM policies refer to: for example, a key policy names a role, and a role's policy
 * names a log group. They are computed here so that no policy document has to wait for a resource.
 */

import { arnPartition } from "../config/schema/regions";
import type { StackConfig } from "../config/schema/schema";
import { arn, bucketName, pathName, physicalName, roleArn } from "./names";
import type { TalosRole } from "./talos-roles";

/**
 * The purpose of a KMS key. `secrets` encrypts the cluster's secrets bundle. `machine-configs` encrypts the machine
 * configurations of control plane nodes, which a different role reads.
 */
export type KeyPurpose = (typeof KEY_PURPOSES)[number];
export const KEY_PURPOSES = [
  "volumes",
  "secrets",
  "machine-configs",
  "logs",
  "backups",
  "alarms",
  "forensics",
] as const;

export type LogGroupKey =
  | "flow-logs"
  | "trail"
  | "sessions"
  | "client-vpn"
  | "nodes"
  | "gateway"
  | "kubernetes-audit"
  | Alert
  | FunctionKey;

/** The log groups in which every line raises the alarm of the same name. */
export const ALERTS = ["alert-talos-api", "alert-kernel", "alert-falco", "alert-kube-bench"] as const;
export type Alert = (typeof ALERTS)[number];

/** The Lambda functions that run on a schedule. */
export const JOBS = ["etcd-backup", "restore-test", "certificate-monitor"] as const;
export type JobKey = (typeof JOBS)[number];

export const FUNCTIONS = ["reconcile", "talosconfig", ...JOBS] as const;
export type FunctionKey = (typeof FUNCTIONS)[number];

export type RoleKey =
  | "control-plane"
  | "worker"
  | "bastion"
  | "flow-logs"
  | "trail"
  | "backup-replication"
  | "event-forwarding"
  | "provisioning"
  | JobKey
  | "volume-snapshots"
  | "talosconfig"
  | `talos-${TalosRole}`
  | "pod-logs"
  | "pod-log-forwarder-worker"
  | "pod-autoscaler"
  | "pod-certificates"
  | "pod-volumes";

/** The key of one of the environment's EventBridge rules. The audit plan describes the alarm that each rule raises. */
export type EventRuleKey = (typeof HOME_RULES)[number] | "account-sign-in-forwarding" | "key-change-forwarding";

/** The prefix of the objects in the backups bucket that record, once for each cluster, that its etcd was started. */
export const CLUSTER_MARKERS = "cluster/";
/**
 * The prefix of the etcd backups in the backups bucket. Each generation has a folder below it, with a lifecycle rule.
 */
export const BACKUPS = "etcd/";
export const GENERATIONS = ["recent", "monthly"] as const;
export type Generation = (typeof GENERATIONS)[number];
/** The prefix of the S3 objects that the incident commands write as records. */
export const INCIDENTS = "incidents/";

/** The encryption context of the file keys that KMS wraps for the restore test. */
export const RESTORE_TEST_CONTEXT = { purpose: "restore-test" } as const;
export const RESTORE_TEST_CONDITION = { "kms:EncryptionContext:purpose": RESTORE_TEST_CONTEXT.purpose } as const;

/** Lists the scheduled Lambda functions that the configuration has. */
export function jobsOf(config: StackConfig): readonly JobKey[] {
  return config.backups === undefined ? ["certificate-monitor"] : JOBS;
}

/**
 * Returns the name of the bucket for incident records: the audit bucket, or the backups bucket if the environment has
 * no trail of its own and so no audit bucket.
 */
export function incidentsBucket(config: StackConfig): string {
  return bucketName(config, hasOwnTrail(config) ? "audit" : "backups");
}

/**
 * Returns a value for the `kms:ViaService` condition, such as "s3.eu-central-1.amazonaws.com". With it, only that
 * service may call KMS on the caller's behalf.
 */
export function viaService(config: StackConfig, service: string, region = config.account.region): string {
  return `${service}.${region}.amazonaws.com`;
}

/**
 * Returns the alias of a KMS key: "alias/palisade-<environment>-<purpose>". Aliases are regional, so replicas use the
 * same name.
 */
export function keyAlias(config: StackConfig, purpose: KeyPurpose): string {
  return `alias/${physicalName(config, purpose)}`;
}

/**
 * Returns the name of one of the environment's IAM roles. It stays within IAM's limit of 64 characters for environment
 * names of up to 36 characters.
 */
export function roleNameOf(config: StackConfig, key: RoleKey): string {
  return physicalName(config, key);
}

export function roleArnOf(config: StackConfig, key: RoleKey): string {
  return roleArn(config, roleNameOf(config, key));
}

/**
 * Lists the ARNs of the deploy roles, which run Pulumi. They read back what they write, so they can read every secret.
 */
export function deployRoleArns(config: StackConfig): readonly string[] {
  return config.account.deployRoleArns ?? [roleArn(config, physicalName(config, "deploy"))];
}

/**
 * Returns the ARN pattern of the secrets whose names start with `name`. A pattern is needed because Secrets Manager
 * adds its own suffix to every ARN.
 */
export function secretArnPattern(config: StackConfig, name: string): string {
  return arn(config, "secretsmanager", `secret:${pathName(config, name)}*`);
}

/**
 * Returns the suffix of the environment's own Auto Scaling service-linked role, which keeps two environments in one
 * account from sharing the role.
 */
export function autoscalingRoleSuffix(config: StackConfig): string {
  return physicalName(config);
}

/**
 * Returns the ARN of the environment's Auto Scaling service-linked role. AWS fixes the path and everything before the
 * suffix. A role's name has at most 64 characters, which leaves 26 for the environment's name.
 */
export function autoscalingRoleArn(config: StackConfig): string {
  const name = `AWSServiceRoleForAutoScaling_${autoscalingRoleSuffix(config)}`;
  return roleArn(config, `aws-service-role/autoscaling.amazonaws.com/${name}`);
}

export function logGroupName(config: StackConfig, key: LogGroupKey): string {
  return pathName(config, key);
}

/** Returns the ARN of a log group itself, without the ":*" that matches its streams. */
export function logGroupArn(config: StackConfig, key: LogGroupKey): string {
  return arn(config, "logs", `log-group:${logGroupName(config, key)}`);
}

export function trailName(config: StackConfig): string {
  return physicalName(config, "trail");
}

/**
 * Returns the ARN of the environment's own trail. The ARN is meaningless if the configuration refers to an existing
 * trail.
 */
export function trailArn(config: StackConfig): string {
  return arn(config, "cloudtrail", `trail/${trailName(config)}`);
}

export function topicName(config: StackConfig): string {
  return physicalName(config, "alarms");
}

export function topicArn(config: StackConfig): string {
  return arn(config, "sns", topicName(config));
}

/**
 * Returns the name of an EventBridge rule. It stays within EventBridge's limit of 64 characters for environment names
 * of up to 27 characters.
 */
export function eventRuleName(config: StackConfig, key: EventRuleKey): string {
  return physicalName(config, key);
}

/** Returns the name of one of the environment's Lambda functions. Lambda allows at most 64 characters. */
export function functionName(config: StackConfig, key: FunctionKey): string {
  return physicalName(config, key);
}

export function functionArn(config: StackConfig, key: FunctionKey): string {
  return arn(config, "lambda", `function:${functionName(config, key)}`);
}

/** The region in which AWS delivers the events of root user sign-ins and of calls to global services. */
export const GLOBAL_EVENTS_REGION = "us-east-1" as const;

/**
 * Returns whether global events must be forwarded from us-east-1 to the home region. Partitions other than `aws` have
 * no us-east-1 to forward from.
 */
export function forwardsGlobalEvents(config: StackConfig): boolean {
  return arnPartition(config.account.region) === "aws" && config.account.region !== GLOBAL_EVENTS_REGION;
}

/** Lists the regions whose CloudTrail event history has the environment's calls. Calls to IAM are global events. */
export function listEventRegions(config: StackConfig): readonly string[] {
  return [config.account.region, ...(forwardsGlobalEvents(config) ? [GLOBAL_EVENTS_REGION] : [])];
}

export function hasOwnTrail(config: StackConfig): boolean {
  return config.logs.trail.mode === "own";
}

/** Returns whether backups are replicated to another region or to a second account. */
export function hasReplicas(config: StackConfig): boolean {
  return config.account.backupRegions.length > 0 || config.backups?.secondAccount !== undefined;
}

/**
 * The keys of the EventBridge rules in the home region. Rules that forward events are in the regions that the events
 * come from.
 */
export const HOME_RULES = [
  "root-use",
  "console-sign-in-without-mfa",
  "key-change",
  "security-group-change",
  "trail-change",
  "secret-read",
  "bundle-read",
  "threat-finding",
  "refresh-failed",
  "snapshots-stopped",
] as const;
