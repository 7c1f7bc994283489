/**
 * Plans the customer-managed KMS keys: one for each purpose, with a key policy that allows only what its services need.
 */
import type { StackConfig } from "../config/schema/schema";
import { type KeyPurpose, keyAlias } from "./arns";
import type { PolicyDocument } from "./iam/iam-document";
import {
  alarmsKeyPolicy,
  backupsKeyPolicy,
  buildSnapshotKeyPolicy,
  logsKeyPolicy,
  machineConfigsKeyPolicy,
  replicaKeyPolicy,
  secretsKeyPolicy,
  volumesKeyPolicy,
} from "./iam/key-policies";
import { bucketName } from "./names";
import { BUNDLE_SECRET, bundleReaders, MACHINE_CONFIG_SECRET, machineConfigReaders } from "./secrets";

export interface KeyPlan {
  readonly purpose: KeyPurpose;
  /** The key's alias: "alias/palisade-<environment>-<purpose>". */
  readonly alias: string;
  readonly description: string;
  readonly policy: PolicyDocument;
  /** The days between ScheduleKeyDeletion and the loss of everything that the key encrypts. KMS allows at most 30. */
  readonly deletionWindowDays: number;
}

const DELETION_WINDOW_DAYS = 30;

const DESCRIPTIONS: Readonly<Record<KeyPurpose, string>> = {
  volumes: "EBS volumes of control planes, workers and the bastion",
  secrets: "the cluster's secrets bundle in Secrets Manager",
  "machine-configs": "configurations of control planes in Secrets Manager",
  logs: "CloudWatch log groups, CloudTrail files and SSM session data",
  backups: "Backup objects",
  alarms: "Messages of the alarm topic",
  forensics: "Disk snapshots of isolated nodes",
};

function plan(config: StackConfig, purpose: KeyPurpose, policy: PolicyDocument, place = ""): KeyPlan {
  return {
    purpose,
    alias: keyAlias(config, purpose),
    description: `palisade ${config.environment}: ${DESCRIPTIONS[purpose]}${place}`,
    policy,
    deletionWindowDays: DELETION_WINDOW_DAYS,
  };
}

/** Plans the KMS key for the copies of volume snapshots in a backup region. */
export function planVolumeCopyKey(config: StackConfig, region: string): KeyPlan {
  const description = `palisade ${config.environment}: Copies of volume snapshots in ${region}`;
  // The key policy lets IAM decide who restores the copies, so that a restore needs none of the old environment's
  // roles.
  return { ...plan(config, "volumes", buildSnapshotKeyPolicy(config, region)), description };
}

/** Plans the KMS keys of the home region. */
export function planKeys(config: StackConfig): readonly KeyPlan[] {
  return [
    plan(config, "volumes", volumesKeyPolicy(config)),
    plan(config, "secrets", secretsKeyPolicy(config, BUNDLE_SECRET, bundleReaders(config))),
    plan(
      config,
      "machine-configs",
      machineConfigsKeyPolicy(config, MACHINE_CONFIG_SECRET, machineConfigReaders(config)),
    ),
    plan(config, "logs", logsKeyPolicy(config)),
    plan(config, "backups", backupsKeyPolicy(config, bucketName(config, "backups"))),
    plan(config, "alarms", alarmsKeyPolicy(config)),
    plan(config, "forensics", buildSnapshotKeyPolicy(config)),
  ];
}

/**
 * Plans the KMS key of the backup replica in another region. The replica never uses the home region's key, so that
 * losing one region's key loses only one copy.
 */
export function planReplicaKey(config: StackConfig, region: string): KeyPlan {
  const bucket = bucketName(config, "backups", region);
  return plan(config, "backups", replicaKeyPolicy(config, bucket, region), `, replica in ${region}`);
}
