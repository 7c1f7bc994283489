/**
 * Plans the S3 buckets: the audit, backups and token issuer buckets in the home region, and one replica of the backups
 * in each backup region.
 */

import type { StackConfig } from "../config/schema/schema";
import { BACKUPS_S3_PREFIX, hasOwnCloudTrail } from "./arns";
import { planSecondAccount, type SecondAccountPlan } from "./backups/second-account";
import {
  buildAuditBucketPolicy,
  buildBackupsBucketPolicy,
  buildIssuerBucketPolicy,
  isIssuerBucketPublic,
} from "./iam/bucket-policies";
import type { PolicyDocument } from "./iam/iam-document";
import { type KmsKeyPlan, planBackupReplicaKmsKey } from "./keys";
import { buildBucketArn, getBucketName } from "./names";
import { omitUndefined } from "./optional-properties";

export interface BucketPlan {
  readonly key: "audit" | "backups" | "issuer";
  /**
   * The bucket's globally unique name, which consists of the project, environment, purpose, account and region. It fits
   * S3's limit of 63 characters if the environment's name has at most 18.
   */
  readonly name: string;
  readonly arn: string;
  readonly region: string;
  readonly policy: PolicyDocument;
  /** True if the bucket policy may make objects public. */
  readonly isPublic?: true;
  /**
   * Whether the bucket uses an S3 Bucket Key, which needs fewer KMS calls but makes the bucket's ARN the encryption
   * context. The audit bucket can't use one, because the KMS key policy lets CloudTrail encrypt only with the trail's
   * ARN as the context.
   */
  readonly bucketKey: boolean;
  /**
   * The default Object Lock retention in days, in governance mode. If it is undefined, the bucket has no default
   * retention.
   */
  readonly lockDays?: number;
  readonly lifecycle: {
    /** The days until an object's current version expires. If undefined, current versions don't expire by default. */
    readonly expireDays?: number;
    /** The days until current versions expire, keyed by object prefix. */
    readonly generations?: Readonly<Record<string, number>>;
    /** The days for which an overwritten or deleted version is kept. */
    readonly noncurrentExpireDays: number;
    readonly abortMultipartDays: number;
  };
}

export interface BackupReplicaPlan {
  readonly region: string;
  readonly bucket: BucketPlan;
  readonly key: KmsKeyPlan;
  /**
   * The priority of the replication rule, which is unique within the bucket. It is the region's position in
   * `account.backupRegions`, starting at 1.
   */
  readonly priority: number;
}

export interface StoragePlan {
  /** The buckets of the home region. The `audit` bucket exists only if the environment has its own trail. */
  readonly buckets: readonly BucketPlan[];
  readonly replicas: readonly BackupReplicaPlan[];
  readonly secondAccount?: SecondAccountPlan;
  /**
   * Whether the resources that are hard to replace, such as KMS keys and buckets, get Pulumi's `protect` option. It
   * is false in a disposable environment.
   */
  readonly protect: boolean;
}

const ABORT_MULTIPART_DAYS = 7;
const NONCURRENT_DAYS = 30;
/** The days for which deleted or overwritten backups are kept, to leave time to notice a deletion and undo it. */
const NONCURRENT_BACKUP_DAYS = 90;

function planAuditBucket(config: StackConfig): BucketPlan {
  return {
    ...planBucketBasics(config, "audit", config.account.region, buildAuditBucketPolicy),
    bucketKey: false,
    lockDays: config.logs.retentionDays,
    lifecycle: {
      expireDays: config.logs.retentionDays,
      noncurrentExpireDays: NONCURRENT_DAYS,
      abortMultipartDays: ABORT_MULTIPART_DAYS,
    },
  };
}

/**
 * The days for which Object Lock protects a backup. Users can't configure this, because a mistaken retention period
 * couldn't be removed from the objects that already have it.
 */
const BACKUP_LOCK_DAYS = 30;

/** Plans the backups bucket of the home region, or its replica in a backup region. */
export function planBackupsBucket(config: StackConfig, region: string): BucketPlan {
  const { backups } = config;
  const generations = backups && {
    [`${BACKUPS_S3_PREFIX}recent/`]: backups.keepDays,
    [`${BACKUPS_S3_PREFIX}monthly/`]: backups.keepMonths * 31,
  };
  return {
    ...planBucketBasics(config, "backups", region, buildBackupsBucketPolicy),
    bucketKey: true,
    lockDays: BACKUP_LOCK_DAYS,
    lifecycle: {
      ...omitUndefined({ generations }),
      noncurrentExpireDays: NONCURRENT_BACKUP_DAYS,
      abortMultipartDays: ABORT_MULTIPART_DAYS,
    },
  };
}

/**
 * Plans the bucket for the OIDC discovery document and the public keys with which outside services verify service
 * account tokens. The bucket exists even without IRSA, because tokens name a URL that leads to it, so nobody else must
 * be able to create a bucket with its name.
 */
function planIssuerBucket(config: StackConfig): BucketPlan {
  return {
    ...planBucketBasics(config, "issuer", config.account.region, buildIssuerBucketPolicy),
    ...(isIssuerBucketPublic(config) && { isPublic: true }),
    bucketKey: false,
    lifecycle: { noncurrentExpireDays: NONCURRENT_DAYS, abortMultipartDays: ABORT_MULTIPART_DAYS },
  };
}

export function planStorage(config: StackConfig): StoragePlan {
  return {
    buckets: [
      ...(hasOwnCloudTrail(config) ? [planAuditBucket(config)] : []),
      planBackupsBucket(config, config.account.region),
      planIssuerBucket(config),
    ],
    replicas: config.account.backupRegions.map((region, index) => ({
      region,
      bucket: planBackupsBucket(config, region),
      key: planBackupReplicaKmsKey(config, region),
      priority: index + 1,
    })),
    ...omitUndefined({ secondAccount: planSecondAccount(config) }),
    protect: !config.protection.disposable,
  };
}

function planBucketBasics(
  config: StackConfig,
  key: BucketPlan["key"],
  region: string,
  buildPolicy: typeof buildAuditBucketPolicy,
) {
  const name = getBucketName(config, key, region);
  return { key, name, arn: buildBucketArn(config, name), region, policy: buildPolicy(config, name) };
}
