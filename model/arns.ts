/**
 * Computes the names and ARNs that IAM policies refer to: for example, a key policy names a role, and a role's policy
 * names a log group. They are computed here so that no policy document has to wait for a resource.
 */

import { getArnPartition } from "../config/schema/regions";
import type { StackConfig } from "../config/schema/schema";
import { buildArn, buildRoleArn, getBucketName, getLogGroupOrSecretName, getPhysicalName } from "./names";
import type { TalosRole } from "./talos-roles";

/**
 * The purpose of one of the environment's KMS keys. The `secrets` key encrypts the cluster's secrets bundle. The
 * machine configurations of control plane nodes have their own key, `machine-configs`, because a different IAM role
 * reads them.
 */
export type KmsKeyPurpose = (typeof KMS_KEY_PURPOSES)[number];
export const KMS_KEY_PURPOSES = [
  "volumes",
  "secrets",
  "machine-configs",
  "logs",
  "backups",
  "alarms",
  "forensics",
] as const;

export type LogGroupShortName =
  | "flow-logs"
  | "trail"
  | "sessions"
  | "client-vpn"
  | "nodes"
  | "gateway"
  | "kubernetes-audit"
  | AlertLogGroupShortName
  | LambdaFunctionShortName
  | `namespace-${string}`;

/** The log groups in which every line raises the alarm of the same name. */
export const ALERT_LOG_GROUP_SHORT_NAMES = [
  "alert-talos-api",
  "alert-kernel",
  "alert-falco",
  "alert-kube-bench",
] as const;
export type AlertLogGroupShortName = (typeof ALERT_LOG_GROUP_SHORT_NAMES)[number];

/**
 * The Lambda functions that are scheduled jobs. The `reconcile` function isn't listed, because its triggers are planned
 * separately.
 */
export const SCHEDULED_LAMBDA_SHORT_NAMES = ["etcd-backup", "restore-test", "certificate-monitor"] as const;
export type ScheduledLambdaShortName = (typeof SCHEDULED_LAMBDA_SHORT_NAMES)[number];

export const LAMBDA_FUNCTION_SHORT_NAMES = ["reconcile", "talosconfig", ...SCHEDULED_LAMBDA_SHORT_NAMES] as const;
export type LambdaFunctionShortName = (typeof LAMBDA_FUNCTION_SHORT_NAMES)[number];

export type IamRoleShortName =
  | "control-plane"
  | "worker"
  | "bastion"
  | "flow-logs"
  | "trail"
  | "backup-replication"
  | "event-forwarding"
  | "provisioning"
  | ScheduledLambdaShortName
  | "volume-snapshots"
  | "talosconfig"
  | `talos-${TalosRole}`
  | "sso-tunnel"
  | "pod-logs"
  | "pod-log-forwarder-worker"
  | "pod-log-forwarder-apps"
  | "pod-autoscaler"
  | "pod-certificates"
  | "pod-volumes";

/**
 * The name, without the environment's prefix, of an EventBridge rule that raises an alarm or forwards events to the
 * home region. The audit plan describes the alarms.
 */
export type EventRuleShortName =
  | (typeof HOME_REGION_EVENT_RULE_SHORT_NAMES)[number]
  | "account-sign-in-forwarding"
  | "dns-blocked"
  | "key-change-forwarding"
  | "trusted-resource-change";

/**
 * The S3 prefix of the marker objects in the backups bucket. Each marker records that a cluster's etcd has been
 * started.
 */
export const ETCD_STARTED_MARKERS_S3_PREFIX = "cluster/";
/**
 * The S3 prefix of the etcd backups in the backups bucket. Each retention class ("recent" and "monthly") has a folder
 * below it, with its own lifecycle rule.
 */
export const BACKUPS_S3_PREFIX = "etcd/";
export const BACKUP_RETENTION_CLASSES = ["recent", "monthly"] as const;
export type BackupRetentionClass = (typeof BACKUP_RETENTION_CLASSES)[number];
/** The S3 prefix under which the incident response commands store their records. */
export const INCIDENTS_S3_PREFIX = "incidents/";

/**
 * The KMS encryption context of file keys. Etcd snapshots are encrypted with age, and each one's file key is also
 * encrypted with KMS under this context, so that the restore test and the deploy role can decrypt the snapshot. Stored
 * backups depend on the value.
 */
export const RESTORE_TEST_ENCRYPTION_CONTEXT = { purpose: "restore-test" } as const;
export const RESTORE_TEST_KMS_CONDITION = {
  "kms:EncryptionContext:purpose": RESTORE_TEST_ENCRYPTION_CONTEXT.purpose,
} as const;

/** Returns whether users of single sign-on have an IAM role for reaching the Kubernetes API. */
export function hasSsoTunnel({ access }: StackConfig): boolean {
  return (access.singleSignOn?.tunnel.length ?? 0) > 0;
}

/** Lists the scheduled Lambda functions of an environment. Without `backups`, there is only the certificate monitor. */
export function listScheduledLambdas(config: StackConfig): readonly ScheduledLambdaShortName[] {
  return config.backups === undefined ? ["certificate-monitor"] : SCHEDULED_LAMBDA_SHORT_NAMES;
}

/**
 * Returns the name of the bucket for incident records: the audit bucket, or the backups bucket if the environment has
 * no trail of its own and so no audit bucket.
 */
export function getIncidentsBucketName(config: StackConfig): string {
  return getBucketName(config, hasOwnCloudTrail(config) ? "audit" : "backups");
}

/**
 * Returns a value for the `kms:ViaService` condition, such as "s3.eu-central-1.amazonaws.com". With it, only that
 * service may call KMS on the caller's behalf.
 */
export function getKmsViaService(config: StackConfig, service: string, region = config.account.region): string {
  return `${service}.${region}.amazonaws.com`;
}

/**
 * Returns the alias of a KMS key: "alias/palisade-<environment>-<purpose>". Aliases are regional, so replicas use the
 * same name.
 */
export function getKmsKeyAlias(config: StackConfig, purpose: KmsKeyPurpose): string {
  return `alias/${getPhysicalName(config, purpose)}`;
}

/**
 * Returns the name of one of the environment's IAM roles. It stays within IAM's limit of 64 characters for environment
 * names of up to 30 characters.
 */
export function getRoleName(config: StackConfig, key: IamRoleShortName): string {
  return getPhysicalName(config, key);
}

/** Lists the names of the Lambda functions' roles, whether or not the environment has each function. */
export function listFunctionRoleNames(config: StackConfig): readonly string[] {
  return LAMBDA_FUNCTION_SHORT_NAMES.map((key) => getRoleName(config, key === "reconcile" ? "provisioning" : key));
}

export function getRoleArn(config: StackConfig, key: IamRoleShortName): string {
  return buildRoleArn(config, getRoleName(config, key));
}

/**
 * Lists the ARNs of the deploy roles, which run Pulumi. These roles can read all of the environment's secrets, because
 * Pulumi reads back the secrets that it writes.
 */
export function listDeployRoleArns(config: StackConfig): readonly string[] {
  return config.account.deployRoleArns ?? [buildRoleArn(config, getPhysicalName(config, "deploy"))];
}

/**
 * Returns the ARN pattern of the secrets whose names start with "/palisade/<environment>/<name>". A pattern is needed
 * because Secrets Manager adds its own suffix to every ARN.
 */
export function getSecretArnPattern(config: StackConfig, name: string): string {
  return buildArn(config, "secretsmanager", `secret:${getLogGroupOrSecretName(config, name)}*`);
}

/**
 * Returns the suffix of the environment's own Auto Scaling service-linked role, which keeps two environments in one
 * account from sharing the role.
 */
export function getAutoScalingRoleSuffix(config: StackConfig): string {
  return getPhysicalName(config);
}

/**
 * Returns the ARN of the environment's Auto Scaling service-linked role. AWS fixes the path and everything before the
 * suffix. A role's name has at most 64 characters, which leaves 26 for the environment's name.
 */
export function getAutoScalingRoleArn(config: StackConfig): string {
  const name = `AWSServiceRoleForAutoScaling_${getAutoScalingRoleSuffix(config)}`;
  return buildRoleArn(config, `aws-service-role/autoscaling.amazonaws.com/${name}`);
}

/** Returns the short name of the log group for the output of a namespace's pods, such as "namespace-shop". */
export function getNamespaceLogGroupShortName(namespace: string): LogGroupShortName {
  return `namespace-${namespace}`;
}

/**
 * Returns the full name of a log group, such as "/palisade/prod/nodes". The log groups of namespaces have a path of
 * their own, as in "/palisade/prod/namespaces/shop".
 */
export function getLogGroupName(config: StackConfig, key: LogGroupShortName): string {
  return getLogGroupOrSecretName(config, key.replace(/^namespace-/, "namespaces/"));
}

/** Returns the ARN of a log group itself, without the ":*" that matches its streams. */
export function getLogGroupArn(config: StackConfig, key: LogGroupShortName): string {
  return buildArn(config, "logs", `log-group:${getLogGroupName(config, key)}`);
}

export function getTrailName(config: StackConfig): string {
  return getPhysicalName(config, "trail");
}

/**
 * Returns the ARN of the environment's own trail. The ARN is meaningless if the configuration refers to an existing
 * trail.
 */
export function getTrailArn(config: StackConfig): string {
  return buildArn(config, "cloudtrail", `trail/${getTrailName(config)}`);
}

export function getAlarmTopicName(config: StackConfig): string {
  return getPhysicalName(config, "alarms");
}

export function getAlarmTopicArn(config: StackConfig): string {
  return buildArn(config, "sns", getAlarmTopicName(config));
}

/**
 * Returns the name of an EventBridge rule. It stays within EventBridge's limit of 64 characters for environment names
 * of up to 27 characters.
 */
export function getEventRuleName(config: StackConfig, key: EventRuleShortName): string {
  return getPhysicalName(config, key);
}

/** Returns the name of one of the environment's Lambda functions. Lambda allows at most 64 characters. */
export function getLambdaFunctionName(config: StackConfig, key: LambdaFunctionShortName): string {
  return getPhysicalName(config, key);
}

export function getLambdaFunctionArn(config: StackConfig, key: LambdaFunctionShortName): string {
  return buildArn(config, "lambda", `function:${getLambdaFunctionName(config, key)}`);
}

/** The region in which AWS delivers the events of root user sign-ins and of calls to global services. */
export const GLOBAL_EVENTS_REGION = "us-east-1" as const;

/**
 * Returns whether global events must be forwarded from us-east-1 to the home region. Partitions other than `aws` have
 * no us-east-1 to forward from.
 */
export function forwardsGlobalEvents(config: StackConfig): boolean {
  return getArnPartition(config.account.region) === "aws" && config.account.region !== GLOBAL_EVENTS_REGION;
}

/**
 * Lists the regions whose CloudTrail event history has the environment's API calls: the home region, and us-east-1 for
 * calls to global services such as IAM.
 */
export function listCloudTrailEventRegions(config: StackConfig): readonly string[] {
  return [config.account.region, ...(forwardsGlobalEvents(config) ? [GLOBAL_EVENTS_REGION] : [])];
}

export function hasOwnCloudTrail(config: StackConfig): boolean {
  return config.logs.trail.mode === "own";
}

/** Returns whether backups are replicated to another region or to a second account. */
export function hasBackupReplicas(config: StackConfig): boolean {
  return config.account.backupRegions.length > 0 || config.backups?.secondAccount !== undefined;
}

/**
 * The names, without the environment's prefix, of the EventBridge rules that raise alarms. These rules are in the home
 * region. The rules that forward events aren't listed, because they are in the regions that the events come from.
 */
export const HOME_REGION_EVENT_RULE_SHORT_NAMES = [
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
