/** What the roles that write and test backups may do. */

import { arnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { BACKUPS, keyAlias, RESTORE_TEST_CONDITION, viaService } from "../arns";
import { arn, bucketArn, bucketName, clusterTags } from "../names";
import { RESTORE_TEST_RECORD } from "./bucket-policies";
import { allow, type PolicyDocument, policy, type Statement } from "./iam-document";
import { keyOfBuckets } from "./role-policies";

/** Neither reads nor deletes. S3 asks for kms:Decrypt in a multipart upload, and without s3:GetObject it opens nothing. */
export function backupWriting(config: StackConfig): PolicyDocument {
  return policy(
    ...inBucket(config, ["s3:AbortMultipartUpload", "s3:PutObject"], ["kms:Decrypt", "kms:GenerateDataKey"]),
    fileKeys(config, "kms:Encrypt"),
  );
}

/** It can open snapshots, but not the secrets bundle: Kubernetes secrets in a snapshot stay encrypted for it. */
export function restoreTesting(config: StackConfig): PolicyDocument {
  return policy(
    ...inBucket(config, ["s3:GetObject", "s3:GetObjectVersion"], ["kms:Decrypt", "kms:GenerateDataKey"]),
    allow("Record", ["s3:PutObject"], `${bucketArn(config, bucketName(config, "backups"))}/${RESTORE_TEST_RECORD}`),
    fileKeys(config, "kms:Decrypt"),
  );
}

/** Manifests, signatures and the restore test's record, but no snapshot and no secrets bundle. */
export function allowCatalogReading(config: StackConfig): readonly Statement[] {
  return inBucket(config, ["s3:GetObject", "s3:GetObjectVersion"], ["kms:Decrypt"], "*.json");
}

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

function fileKeys(config: StackConfig, action: string): Statement {
  return allow("FileKeys", [action], arn(config, "kms", "key/*"), {
    StringEquals: RESTORE_TEST_CONDITION,
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "backups") },
  });
}

/** Where volume snapshots are copied to. A schedule of Data Lifecycle Manager has at most three copy rules. */
export function listCopyRegions(config: StackConfig): readonly string[] {
  return config.backups === undefined ? [] : config.account.backupRegions.slice(0, 3);
}

/** For Data Lifecycle Manager. Its snapshots get the tags of their volumes. */
export function volumeSnapshotting(config: StackConfig): PolicyDocument {
  const regions = [config.account.region, ...listCopyRegions(config)];
  const snapshots = regions.map((region) => `arn:${arnPartition(region)}:ec2:${region}::snapshot/*`);
  const keys = regions.map((region) => arn(config, "kms", "key/*", region));
  const volumeKeys = { "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "volumes") } };
  const copying = [
    // A new copy has no tags to check. The keys limit what can be copied.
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
