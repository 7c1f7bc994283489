/**
 * Plans the customer-managed KMS keys: one for each purpose, with a key policy that allows only what its services need.
 */
import type { StackConfig } from "../config/schema/schema";
import { getKmsKeyAlias, type KmsKeyPurpose } from "./arns";
import type { PolicyDocument } from "./iam/iam-document";
import {
  buildAlarmsKeyPolicy,
  buildBackupReplicaKmsKeyPolicy,
  buildBackupsKeyPolicy,
  buildLogsKeyPolicy,
  buildMachineConfigsKeyPolicy,
  buildSecretsKeyPolicy,
  buildSnapshotKeyPolicy,
  buildVolumesKeyPolicy,
} from "./iam/key-policies";
import { getBucketName } from "./names";
import {
  listMachineConfigReaderArns,
  listSecretsBundleReaderArns,
  MACHINE_CONFIG_SECRET_PREFIX,
  SECRETS_BUNDLE_NAME_PREFIX,
} from "./secrets";

export interface KmsKeyPlan {
  readonly purpose: KmsKeyPurpose;
  /** The key's alias: "alias/palisade-<environment>-<purpose>". */
  readonly alias: string;
  readonly description: string;
  readonly policy: PolicyDocument;
  /** The days between ScheduleKeyDeletion and the loss of everything that the key encrypts. KMS allows at most 30. */
  readonly deletionWindowDays: number;
}

const DELETION_WINDOW_DAYS = 30;

const DESCRIPTIONS: Readonly<Record<KmsKeyPurpose, string>> = {
  volumes: "EBS volumes of control planes, workers and the bastion",
  secrets: "the cluster's secrets bundle in Secrets Manager",
  "machine-configs": "configurations of control planes in Secrets Manager",
  logs: "CloudWatch log groups, CloudTrail files and SSM session data",
  backups: "Backup objects",
  alarms: "Messages of the alarm topic",
  forensics: "Disk snapshots of isolated nodes",
};

function planKey(
  config: StackConfig,
  purpose: KmsKeyPurpose,
  policy: PolicyDocument,
  descriptionSuffix = "",
): KmsKeyPlan {
  return {
    purpose,
    alias: getKmsKeyAlias(config, purpose),
    description: `palisade ${config.environment}: ${DESCRIPTIONS[purpose]}${descriptionSuffix}`,
    policy,
    deletionWindowDays: DELETION_WINDOW_DAYS,
  };
}

/** Plans the KMS key for the copies of volume snapshots in a backup region. */
export function planSnapshotCopyKmsKey(config: StackConfig, region: string): KmsKeyPlan {
  const description = `palisade ${config.environment}: Copies of volume snapshots in ${region}`;
  // The key policy lets IAM decide who restores the copies, so that a restore needs none of the old environment's
  // roles.
  return { ...planKey(config, "volumes", buildSnapshotKeyPolicy(config, region)), description };
}

/** Plans the KMS key of a network without an environment, whose only log group is that of the flow log. */
export function planFlowLogKmsKey(config: StackConfig): KmsKeyPlan {
  const description = `palisade ${config.environment}: VPC flow logs`;
  return { ...planKey(config, "logs", buildLogsKeyPolicy(config)), description };
}

/** Plans the home region's KMS encryption keys, one for each `KmsKeyPurpose`. */
export function planKmsKeys(config: StackConfig): readonly KmsKeyPlan[] {
  return [
    planKey(config, "volumes", buildVolumesKeyPolicy(config)),
    planKey(
      config,
      "secrets",
      buildSecretsKeyPolicy(config, SECRETS_BUNDLE_NAME_PREFIX, listSecretsBundleReaderArns(config)),
    ),
    planKey(
      config,
      "machine-configs",
      buildMachineConfigsKeyPolicy(config, MACHINE_CONFIG_SECRET_PREFIX, listMachineConfigReaderArns(config)),
    ),
    planKey(config, "logs", buildLogsKeyPolicy(config)),
    planKey(config, "backups", buildBackupsKeyPolicy(config, getBucketName(config, "backups"))),
    planKey(config, "alarms", buildAlarmsKeyPolicy(config)),
    planKey(config, "forensics", buildSnapshotKeyPolicy(config)),
  ];
}

/**
 * Plans the KMS key of the backup replica in another region. The replica never uses the home region's key, so that
 * losing one region's key loses only one copy.
 */
export function planBackupReplicaKmsKey(config: StackConfig, region: string): KmsKeyPlan {
  const bucket = getBucketName(config, "backups", region);
  return planKey(config, "backups", buildBackupReplicaKmsKeyPolicy(config, bucket, region), `, replica in ${region}`);
}
