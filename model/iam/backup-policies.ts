/** Builds the IAM policies of the roles that write, test and list backups, and that snapshot volumes. */

import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { BACKUPS, keyAlias, RESTORE_TEST_CONDITION, viaService } from "../arns";
import { arn, bucketArn, bucketName, clusterTags } from "../names";
import { RESTORE_TEST_RECORD } from "./bucket-policies";
import { allow, type PolicyDocument, policy, type Statement } from "./iam-document";
import { keyOfBuckets } from "./role-policies";

/**
 * Builds the IAM policy for writing backups, which allows neither reading nor deleting them. It includes kms:Decrypt
 * because S3 requires that for a multipart upload. Without s3:GetObject, the role can't read a backup with it.
 */
export function backupWriting(config: StackConfig): PolicyDocument {
  return policy(
    ...inBucket(config, ["s3:AbortMultipartUpload", "s3:PutObject"], ["kms:Decrypt", "kms:GenerateDataKey"]),
    fileKeys(config, "kms:Encrypt"),
  );
}

/**
 * Builds the IAM policy of the restore test. The test can decrypt etcd snapshots but not the secrets bundle, so it
 * can't read the Kubernetes secrets in a snapshot.
 */
export function restoreTesting(config: StackConfig): PolicyDocument {
  return policy(
    ...inBucket(config, ["s3:GetObject", "s3:GetObjectVersion"], ["kms:Decrypt", "kms:GenerateDataKey"]),
    allow("Record", ["s3:PutObject"], `${bucketArn(config, bucketName(config, "backups"))}/${RESTORE_TEST_RECORD}`),
    fileKeys(config, "kms:Decrypt"),
  );
}

/**
 * Builds the statements for reading the JSON files among the backups: manifests, signatures and the restore test's
 * record. They give no access to a snapshot or a secrets bundle.
 */
export function allowCatalogReading(config: StackConfig): readonly Statement[] {
  return inBucket(config, ["s3:GetObject", "s3:GetObjectVersion"], ["kms:Decrypt"], "*.json");
}

/**
 * Builds the statements for listing backups, for `actions` on the backups that match `files`, and for `keyActions` on
 * the bucket's KMS key.
 */
function inBucket(
  config: StackConfig,
  actions: readonly string[],
  keyActions: readonly string[],
  files = "*",
): readonly Statement[] {
  const bucket = bucketArn(config, bucketName(config, "backups"));
  return [
    allow("Names", ["s3:ListBucket", "s3:ListBucketVersions"], bucket, { StringLike: { "s3:prefix": `${BACKUPS}*` } }),
    allow("Objects", actions, `${bucket}/${BACKUPS}${files}`),
    allow(
      "BucketKey",
      keyActions,
      arn(config, "kms", "key/*"),
      keyOfBuckets(config, [{ region: config.account.region, bucket }]),
    ),
  ];
}

/** Builds the statement for wrapping or unwrapping the restore test's file keys with the backups key. */
function fileKeys(config: StackConfig, action: string): Statement {
  return allow("FileKeys", [action], arn(config, "kms", "key/*"), {
    StringEquals: RESTORE_TEST_CONDITION,
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "backups") },
  });
}

/**
 * Lists the regions that volume snapshots are copied to: the first three backup regions, because a Data Lifecycle
 * Manager schedule has at most three copy rules. The list is empty without backups.
 */
export function listCopyRegions(config: StackConfig): readonly string[] {
  return config.backups === undefined ? [] : config.account.backupRegions.slice(0, 3);
}

/**
 * Builds the IAM policy with which Data Lifecycle Manager creates, copies and deletes volume snapshots. The snapshots
 * get the tags of their volumes.
 */
export function volumeSnapshotting(config: StackConfig): PolicyDocument {
  const regions = [config.account.region, ...listCopyRegions(config)];
  const snapshots = regions.map((region) => `arn:${arnPartition(region)}:ec2:${region}::snapshot/*`);
  const keys = regions.map((region) => arn(config, "kms", "key/*", region));
  const volumeKeys = { "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "volumes") } };
  const copying = [
    // Copying has no tag condition, because a new copy has no tags. The KMS permissions limit what can be copied.
    allow("Copy", ["ec2:CopySnapshot"], snapshots),
    allow("FindKeys", ["kms:DescribeKey"], keys, volumeKeys),
    allow(
      "CopyKeys",
      [
        "kms:CreateGrant",
        "kms:Decrypt",
        "kms:Encrypt",
        "kms:GenerateDataKey",
        "kms:GenerateDataKeyWithoutPlaintext",
        "kms:ReEncryptFrom",
        "kms:ReEncryptTo",
      ],
      keys,
      {
        ...volumeKeys,
        StringEquals: { "kms:ViaService": regions.map((region) => viaService(config, "ec2", region)) },
        BoolIfExists: { "kms:GrantIsForAWSResource": "true" },
      },
    ),
  ];
  const ofCluster = Object.entries(clusterTags(config)).map(([name, value]) => [`aws:ResourceTag/${name}`, value]);
  const own = { StringEquals: Object.fromEntries(ofCluster) };
  return policy(
    allow("Find", ["ec2:DescribeInstances", "ec2:DescribeSnapshots", "ec2:DescribeVolumes"], "*"),
    allow("OfOwnVolumes", ["ec2:CreateSnapshot"], arn(config, "ec2", "volume/*"), own),
    allow("Create", ["ec2:CreateSnapshot", "ec2:CreateTags"], snapshots),
    allow("Expire", ["ec2:DeleteSnapshot"], snapshots, own),
    ...(regions.length > 1 ? copying : []),
  );
}
