/** Keys, buckets and secrets. */
import type { StackConfig } from "../../config/schema/schema";
import { type KeyPurpose, keyAlias, secretArnPattern, viaService } from "../arns";
import { arn, bucketArn, bucketName } from "../names";
import { BUNDLE_SECRET, MACHINE_CONFIG_SECRET } from "../secrets";
import { arnsIn, calledIn, type Grant, granting, keepsTag, keyRegions, limitToNew, made, own, staysOwn } from "./grant";

const KEYS: Readonly<Record<KeyPurpose, true>> = {
  volumes: true,
  secrets: true,
  "machine-configs": true,
  logs: true,
  backups: true,
  alarms: true,
  forensics: true,
};

const storage = granting((service) => (service === "kms" ? "keys" : "stores"));

export function storageGrants(config: StackConfig): readonly Grant[] {
  return [...keyGrants(config), ...keyUseGrants(config), ...bucketGrants(config), ...secretGrants(config)];
}

/** A key's policy leaves its administration to IAM (model/iam/key-policies.ts), and the tag says which environment owns the key. */
function keyGrants(config: StackConfig): readonly Grant[] {
  const regions = keyRegions(config);
  const keys = arnsIn(config, regions, "kms", "key/*");
  const aliases = [
    ...(Object.keys(KEYS) as KeyPurpose[]).map((purpose) => arn(config, "kms", keyAlias(config, purpose))),
    ...arnsIn(config, config.account.backupRegions, "kms", keyAlias(config, "backups")),
    ...arnsIn(config, config.account.backupRegions, "kms", keyAlias(config, "volumes")),
  ];
  return [
    storage("KeyMake", "kms", "CreateKey", "*", {
      StringEquals: { ...made(config)["StringEquals"], ...calledIn(regions)["StringEquals"] },
    }),
    storage("KeyTagMade", "kms", "TagResource", "*", limitToNew(config, regions)),
    storage(
      "KeyOwn",
      "kms",
      "CreateAlias DeleteAlias DescribeKey EnableKey EnableKeyRotation GetKeyPolicy GetKeyRotationStatus GetPublicKey ListResourceTags PutKeyPolicy ScheduleKeyDeletion UpdateAlias UpdateKeyDescription",
      keys,
      own(config),
    ),
    storage("KeyTagOwn", "kms", "TagResource", keys, staysOwn(config)),
    storage("KeyUntag", "kms", "UntagResource", keys, keepsTag(own(config))),
    storage("KeyAliases", "kms", "CreateAlias DeleteAlias UpdateAlias", aliases),
    storage("KeyReads", "kms", "ListAliases", "*", calledIn(regions)),
  ];
}

/** Keys are never used directly, only through a service that acts for this role. */
function keyUseGrants(config: StackConfig): readonly Grant[] {
  const keys = arn(config, "kms", "key/*");
  const through = (service: string) => own(config, { "kms:ViaService": viaService(config, service) });
  return [
    storage(
      "VolumeKey",
      "kms",
      "Decrypt DescribeKey GenerateDataKeyWithoutPlaintext ReEncryptFrom ReEncryptTo",
      keys,
      through("ec2"),
    ),
    storage("VolumeKeyGrants", "kms", "CreateGrant", keys, {
      ...through("ec2"),
      Bool: { "kms:GrantIsForAWSResource": "true" },
    }),
    storage("SecretKeys", "kms", "Decrypt GenerateDataKey", keys, through("secretsmanager")),
    storage("VariableKeys", "kms", "CreateGrant Decrypt Encrypt", keys, through("lambda")),
  ];
}

/** The plan fixes the names. */
function bucketGrants(config: StackConfig): readonly Grant[] {
  const buckets = [
    bucketName(config, "audit"),
    bucketName(config, "issuer"),
    ...keyRegions(config).map((region) => bucketName(config, "backups", region)),
  ].map((name) => bucketArn(config, name));
  const settings = storage(
    "Buckets",
    "s3",
    "CreateBucket DeleteBucket DeleteBucketPolicy GetAccelerateConfiguration GetBucketAcl GetBucketCORS GetBucketLocation GetBucketLogging GetBucketObjectLockConfiguration GetBucketOwnershipControls GetBucketPolicy GetBucketPublicAccessBlock GetBucketRequestPayment GetBucketTagging GetBucketVersioning GetBucketWebsite GetEncryptionConfiguration GetLifecycleConfiguration GetReplicationConfiguration ListBucket ListTagsForResource PutBucketObjectLockConfiguration PutBucketOwnershipControls PutBucketPolicy PutBucketPublicAccessBlock PutBucketTagging PutBucketVersioning PutEncryptionConfiguration PutLifecycleConfiguration PutReplicationConfiguration TagResource UntagResource",
    buckets,
  );
  const issuer = bucketArn(config, bucketName(config, "issuer"));
  const files = [
    // Deleting a file means deleting each of its versions.
    storage("IssuerVersions", "s3", "ListBucketVersions", issuer),
    storage(
      "IssuerFiles",
      "s3",
      "DeleteObject DeleteObjectVersion GetObject GetObjectTagging PutObject",
      `${issuer}/*`,
    ),
  ];
  if (!config.protection.disposable) return [settings, ...files];
  const objects = buckets.map((bucket) => `${bucket}/*`);
  return [
    settings,
    ...files,
    storage("EmptyBuckets", "s3", "ListBucketVersions", buckets),
    storage(
      "EmptyObjects",
      "s3",
      "BypassGovernanceRetention DeleteObject DeleteObjectVersion GetObjectLegalHold PutObjectLegalHold",
      objects,
    ),
  ];
}

function secretGrants(config: StackConfig): readonly Grant[] {
  return [
    storage(
      "Secrets",
      "secretsmanager",
      "CreateSecret DeleteResourcePolicy DeleteSecret DescribeSecret GetResourcePolicy GetSecretValue PutResourcePolicy PutSecretValue TagResource UntagResource UpdateSecret UpdateSecretVersionStage",
      [BUNDLE_SECRET, MACHINE_CONFIG_SECRET].map((name) => secretArnPattern(config, name)),
    ),
  ];
}
