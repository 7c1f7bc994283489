/** Buckets: audit trail, backups and the token issuer in the home region, and one replica of the backups in each backup region. */

import { isEnabled } from "../config/schema/add-ons-schema";
import type { StackConfig } from "../config/schema/schema";
import { BACKUPS, hasOwnTrail } from "./arns";
import { planSecondAccount, type SecondAccountPlan } from "./backups/second-account";
import { defined } from "./defined";
import { auditBucketPolicy, backupsBucketPolicy, issuerBucketPolicy } from "./iam/bucket-policies";
import type { PolicyDocument } from "./iam/iam-document";
import { type KeyPlan, planReplicaKey } from "./keys";
import { bucketArn, bucketName } from "./names";

export interface BucketPlan {
  readonly key: "audit" | "backups" | "issuer";
  /** Globally unique name with project, environment, purpose, account and region. At most 63 characters (environment up to 18). */
  readonly name: string;
  readonly arn: string;
  readonly region: string;
  readonly policy: PolicyDocument;
  /** Whether the policy may open objects to everyone. */
  readonly isPublic?: true;
  /**
   * S3 bucket key: needs fewer KMS calls, but the encryption context becomes the bucket's ARN. Off for the audit
   * bucket, because the key policy lets CloudTrail encrypt only in its trail's context.
   */
  readonly bucketKey: boolean;
  /** Default retention in days, in governance mode. If undefined, objects can be locked but aren't by default. */
  readonly lockDays?: number;
  readonly lifecycle: {
    /** Days until the current version expires. If undefined, it never does. */
    readonly expireDays?: number;
    /** The same for the objects with a prefix. */
    readonly generations?: Readonly<Record<string, number>>;
    /** Days that an overwritten or deleted version is kept. */
    readonly noncurrentExpireDays: number;
    readonly abortMultipartDays: number;
  };
}

export interface BackupReplicaPlan {
  readonly region: string;
  readonly bucket: BucketPlan;
  readonly key: KeyPlan;
  /** Priority of the replication rule, unique within the bucket: the place in `account.backupRegions`, from 1. */
  readonly priority: number;
}

export interface StoragePlan {
  /** `audit` exists only if the environment has its own trail. */
  readonly buckets: readonly BucketPlan[];
  readonly replicas: readonly BackupReplicaPlan[];
  readonly secondAccount?: SecondAccountPlan;
  /** Pulumi `protect` on keys and buckets. */
  readonly protect: boolean;
}

const ISSUER = "issuer";
const ABORT_MULTIPART_DAYS = 7;
const NONCURRENT_DAYS = 30;
/** How long deleted or overwritten backups are kept, to leave time to notice a deletion and undo it. */
const NONCURRENT_BACKUP_DAYS = 90;

function auditBucket(config: StackConfig): BucketPlan {
  return {
    ...nameBucket(config, "audit", config.account.region, auditBucketPolicy),
    bucketKey: false,
    lockDays: config.logs.retentionDays,
    lifecycle: {
      expireDays: config.logs.retentionDays,
      noncurrentExpireDays: NONCURRENT_DAYS,
      abortMultipartDays: ABORT_MULTIPART_DAYS,
    },
  };
}

/** Not a setting, because a wrong period can't be removed from objects that have it. */
const BACKUP_LOCK_DAYS = 30;

export function backupsBucket(config: StackConfig, region: string): BucketPlan {
  const { backups } = config;
  const generations = backups && {
    [`${BACKUPS}recent/`]: backups.keepDays,
    [`${BACKUPS}monthly/`]: backups.keepMonths * 31,
  };
  return {
    ...nameBucket(config, "backups", region, backupsBucketPolicy),
    bucketKey: true,
    lockDays: BACKUP_LOCK_DAYS,
    lifecycle: {
      ...defined({ generations }),
      noncurrentExpireDays: NONCURRENT_BACKUP_DAYS,
      abortMultipartDays: ABORT_MULTIPART_DAYS,
    },
  };
}

/**
 * Will contain two public files with which others can check service account tokens: the issuer's description and its
 * keys. Every token has its address, so the bucket exists from the start. It stays empty and closed until something
 * outside the cluster needs to check a token.
 */
function issuerBucket(config: StackConfig): BucketPlan {
  return {
    ...nameBucket(config, ISSUER, config.account.region, issuerBucketPolicy),
    // Without IRSA the bucket stays, so that nobody else can take the name that tokens have as their issuer.
    ...(isEnabled(config, "irsa") && { isPublic: true }),
    bucketKey: false,
    lifecycle: { noncurrentExpireDays: NONCURRENT_DAYS, abortMultipartDays: ABORT_MULTIPART_DAYS },
  };
}

/** Address of the issuer's bucket. S3 has the same domain in both partitions that Palisade supports. */
export function issuerUrl(config: StackConfig): string {
  return `https://${bucketName(config, ISSUER)}.s3.${config.account.region}.amazonaws.com`;
}

export function planStorage(config: StackConfig): StoragePlan {
  return {
    buckets: [
      ...(hasOwnTrail(config) ? [auditBucket(config)] : []),
      backupsBucket(config, config.account.region),
      issuerBucket(config),
    ],
    replicas: config.account.backupRegions.map((region, index) => ({
      region,
      bucket: backupsBucket(config, region),
      key: planReplicaKey(config, region),
      priority: index + 1,
    })),
    ...defined({ secondAccount: planSecondAccount(config) }),
    protect: !config.protection.disposable,
  };
}

function nameBucket(config: StackConfig, key: BucketPlan["key"], region: string, build: typeof auditBucketPolicy) {
  const name = bucketName(config, key, region);
  return { key, name, arn: bucketArn(config, name), region, policy: build(config, name) };
}
