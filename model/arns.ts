/**
 * Names and ARNs that are used in policies elsewhere: a key policy names a role, a role names a log group. They're
 * computed here, so that no policy document has to wait for a resource.
 */

import { arnPartition } from "../config/schema/regions";
import type { StackConfig } from "../config/schema/schema";
import { arn, bucketName, pathName, physicalName, roleArn } from "./names";
import type { TalosRole } from "./talos-roles";

/** `secrets`: the cluster's secrets bundle. `machine-configs`: configurations of control planes, which another role reads. */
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

/** Log groups in which every line raises the alarm of the same name. */
export const ALERTS = ["alert-talos-api", "alert-kernel", "alert-falco", "alert-kube-bench"] as const;
export type Alert = (typeof ALERTS)[number];

/** Functions that run on a schedule. */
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

/** Event rules of the environment, by key. The audit plan describes the alarm that each one raises. */
export type EventRuleKey = (typeof HOME_RULES)[number] | "account-sign-in-forwarding" | "key-change-forwarding";

/** Prefix of the objects in the backups bucket that record, once per cluster, that its etcd was started. */
export const CLUSTER_MARKERS = "cluster/";
/** Prefix of backups in the same bucket. Each generation has a folder below it, with a lifecycle rule. */
export const BACKUPS = "etcd/";
export const GENERATIONS = ["recent", "monthly"] as const;
export type Generation = (typeof GENERATIONS)[number];
/** Prefix of what commands for incidents record. */
export const INCIDENTS = "incidents/";

/** Encryption context of the file keys that KMS wraps for the restore test. */
export const RESTORE_TEST_CONTEXT = { purpose: "restore-test" } as const;
export const RESTORE_TEST_CONDITION = { "kms:EncryptionContext:purpose": RESTORE_TEST_CONTEXT.purpose } as const;

/** The scheduled functions that the configuration has. */
export function jobsOf(config: StackConfig): readonly JobKey[] {
  return config.backups === undefined ? ["certificate-monitor"] : JOBS;
}

/** The audit bucket. An environment without a trail of its own has none, and takes the bucket of backups. */
export function incidentsBucket(config: StackConfig): string {
  return bucketName(config, hasOwnTrail(config) ? "audit" : "backups");
}

/** Value for `kms:ViaService`: only that service may make the KMS call for the caller, e.g. "s3.eu-central-1.amazonaws.com". */
export function viaService(config: StackConfig, service: string, region = config.account.region): string {
  return `${service}.${region}.amazonaws.com`;
}

/** "alias/palisade-<environment>-<purpose>". Aliases are regional, so replicas use the same name. */
export function keyAlias(config: StackConfig, purpose: KeyPurpose): string {
  return `alias/${physicalName(config, purpose)}`;
}

/** At most 64 characters (IAM limit) for environment names up to 36 characters. */
export function roleNameOf(config: StackConfig, key: RoleKey): string {
  return physicalName(config, key);
}

export function roleArnOf(config: StackConfig, key: RoleKey): string {
  return roleArn(config, roleNameOf(config, key));
}

/** Roles that run Pulumi. They read back what they write, so they can read every secret. */
export function deployRoleArns(config: StackConfig): readonly string[] {
  return config.account.deployRoleArns ?? [roleArn(config, physicalName(config, "deploy"))];
}

/** ARN pattern for secrets with this prefix. Secrets Manager adds a suffix of its own to every ARN. */
export function secretArnPattern(config: StackConfig, name: string): string {
  return arn(config, "secretsmanager", `secret:${pathName(config, name)}*`);
}

/** Suffix of the environment's own Auto Scaling service-linked role, so that two environments in one account don't share it. */
export function autoscalingRoleSuffix(config: StackConfig): string {
  return physicalName(config);
}

/**
 * ARN of that role. AWS fixes the path and everything before the suffix. The name is at most 64 characters long, so the
 * environment at most 26.
 */
export function autoscalingRoleArn(config: StackConfig): string {
  const name = `AWSServiceRoleForAutoScaling_${autoscalingRoleSuffix(config)}`;
  return roleArn(config, `aws-service-role/autoscaling.amazonaws.com/${name}`);
}

export function logGroupName(config: StackConfig, key: LogGroupKey): string {
  return pathName(config, key);
}

/** ARN of the log group itself, without the ":*" that stands for its streams. */
export function logGroupArn(config: StackConfig, key: LogGroupKey): string {
  return arn(config, "logs", `log-group:${logGroupName(config, key)}`);
}

export function trailName(config: StackConfig): string {
  return physicalName(config, "trail");
}

/** The environment's own trail. Meaningless if the configuration refers to an existing trail. */
export function trailArn(config: StackConfig): string {
  return arn(config, "cloudtrail", `trail/${trailName(config)}`);
}

export function topicName(config: StackConfig): string {
  return physicalName(config, "alarms");
}

export function topicArn(config: StackConfig): string {
  return arn(config, "sns", topicName(config));
}

/** At most 64 characters (EventBridge limit) for environment names up to 27 characters. */
export function eventRuleName(config: StackConfig, key: EventRuleKey): string {
  return physicalName(config, key);
}

/** At most 64 characters (Lambda limit). */
export function functionName(config: StackConfig, key: FunctionKey): string {
  return physicalName(config, key);
}

export function functionArn(config: StackConfig, key: FunctionKey): string {
  return arn(config, "lambda", `function:${functionName(config, key)}`);
}

/** Where AWS delivers sign-ins of the root user and calls to global services. */
export const GLOBAL_EVENTS_REGION = "us-east-1" as const;

/** Whether global events must be forwarded to the home region. Other partitions have no us-east-1 to forward from. */
export function forwardsGlobalEvents(config: StackConfig): boolean {
  return arnPartition(config.account.region) === "aws" && config.account.region !== GLOBAL_EVENTS_REGION;
}

/** Regions whose CloudTrail event history has the environment's calls. Those to IAM are global events. */
export function listEventRegions(config: StackConfig): readonly string[] {
  return [config.account.region, ...(forwardsGlobalEvents(config) ? [GLOBAL_EVENTS_REGION] : [])];
}

export function hasOwnTrail(config: StackConfig): boolean {
  return config.logs.trail.mode === "own";
}

export function hasReplicas(config: StackConfig): boolean {
  return config.account.backupRegions.length > 0 || config.backups?.secondAccount !== undefined;
}

/** Rules of the home region. Rules that forward events are in the regions that the events come from. */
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
