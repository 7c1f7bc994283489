/**
 * Describes the S3 resource types (buckets, their settings, and the token issuer's files), and the deploy role's
 * permissions for them.
 */

import type { StackConfig } from "../../config/schema/schema";
import { createServiceGrantBuilder, type DeployRoleGrant, listHomeAndBackupRegions } from "../deploy-role/grant";
import { buildBucketArn, getBucketName } from "../names";
import { omitUndefined } from "../optional-properties";
import { createIdBuilderFromInputs } from "./ids";
import {
  buildAwsCliLookupByName,
  buildQueryPrintingIdIfFieldExists,
  buildQueryPrintingIdIfListMatches,
  buildStringEqualsFilter,
} from "./lookup-queries";
import { buildMonthlyFee } from "./prices";
import {
  type AwsResourceType,
  type AwsResourceTypes,
  type AwsService,
  countArrayItems,
  listSameServiceIamActionsForTypes,
} from "./service";

/**
 * The IAM actions that the provider needs to read a bucket. It reads the bucket's settings too, even those that a
 * separate Pulumi resource manages.
 */
const BUCKET_READS = [
  "ListBucket",
  "GetBucketLocation",
  "GetBucketAcl",
  "GetBucketCORS",
  "GetBucketLogging",
  "GetBucketObjectLockConfiguration",
  "GetBucketPolicy",
  "GetBucketRequestPayment",
  "GetBucketTagging",
  "GetBucketVersioning",
  "GetBucketWebsite",
  "GetAccelerateConfiguration",
  "GetEncryptionConfiguration",
  "GetLifecycleConfiguration",
  "GetReplicationConfiguration",
  "ListTagsForResource",
];
/**
 * The actions with which `forceDestroy` empties a bucket before deleting it. Palisade sets `forceDestroy` on its
 * buckets, and lets the deploy role empty them, only in a disposable environment.
 */
const EMPTY_BUCKET_ACTIONS = [
  "BypassGovernanceRetention",
  "DeleteObject",
  "DeleteObjectVersion",
  "GetObjectLegalHold",
  "PutObjectLegalHold",
];
/**
 * The actions for tagging a bucket. PutBucketTagging is included because version 6 of the underlying Terraform provider
 * first sends the tags with the request that creates the bucket, and falls back to the older tagging calls if S3
 * rejects that.
 */
const BUCKET_TAG_ACTIONS = ["TagResource", "UntagResource", "PutBucketTagging"];

const DEFAULT_SETTING_NOTE = "every bucket has one from the start, with AWS' values: the next run changes them";

/**
 * Describes a resource type that is a setting of a bucket, such as its versioning. The resource's ID is the bucket's
 * name. Its lookup may end in an error, which is how the AWS CLI reports a missing setting.
 */
function describeSetting(setting: string, operation: string, part: string, note?: string): AwsResourceType {
  return {
    calls: { create: [`Put${setting}`], read: [`Get${setting}`], update: [`Put${setting}`], delete: [`Put${setting}`] },
    id: ({ input }) => input("bucket"),
    lookup: {
      identity: ["bucket"],
      command: `s3api ${operation} --bucket {bucket}`,
      query: (_, id) => buildQueryPrintingIdIfFieldExists(part, id),
      ...omitUndefined({ note }),
    },
  };
}

const OBJECT_TYPE: AwsResourceType = {
  calls: {
    create: ["PutObject"],
    read: ["GetObject", "GetObjectTagging"],
    update: ["PutObject"],
    delete: ["DeleteObject", "DeleteObjectVersion", "ListBucketVersions"],
  },
  id: createIdBuilderFromInputs("/", "bucket", "key"),
  lookup: {
    identity: ["bucket", "key"],
    command: "s3api list-objects-v2 --bucket {bucket} --prefix {key}",
    query: ({ input }, id) =>
      buildQueryPrintingIdIfListMatches("Contents", id, buildStringEqualsFilter("Key", input("key"))),
  },
};

const BUCKET_TYPES: AwsResourceTypes = {
  "aws:s3/bucket:Bucket": {
    calls: {
      create: ["CreateBucket", "PutBucketObjectLockConfiguration", "PutBucketVersioning", ...BUCKET_TAG_ACTIONS],
      read: BUCKET_READS,
      update: BUCKET_TAG_ACTIONS,
      delete: ["DeleteBucket", "ListBucket", "ListBucketVersions", ...EMPTY_BUCKET_ACTIONS],
    },
    id: ({ name }) => name("bucket"),
    outputs: ({ arn, region }, id) => ({
      arn: arn("s3", id, "", ""),
      bucket: id,
      bucketRegionalDomainName: `${id}.s3.${region}.amazonaws.com`,
    }),
    lookup: buildAwsCliLookupByName("s3api list-buckets", "Buckets", "Name", "Name", "bucket"),
  },
  "aws:s3/bucketVersioning:BucketVersioning": {
    ...describeSetting("BucketVersioning", "get-bucket-versioning", "Status"),
  },
  "aws:s3/bucketPublicAccessBlock:BucketPublicAccessBlock": {
    ...describeSetting(
      "BucketPublicAccessBlock",
      "get-public-access-block",
      "PublicAccessBlockConfiguration",
      DEFAULT_SETTING_NOTE,
    ),
  },
  "aws:s3/bucketOwnershipControls:BucketOwnershipControls": {
    ...describeSetting(
      "BucketOwnershipControls",
      "get-bucket-ownership-controls",
      "OwnershipControls",
      DEFAULT_SETTING_NOTE,
    ),
  },
  "aws:s3/bucketPolicy:BucketPolicy": {
    ...describeSetting("BucketPolicy", "get-bucket-policy", "Policy"),
    calls: {
      create: ["PutBucketPolicy"],
      read: ["GetBucketPolicy"],
      update: ["PutBucketPolicy"],
      delete: ["DeleteBucketPolicy"],
    },
  },
  "aws:s3/bucketServerSideEncryptionConfiguration:BucketServerSideEncryptionConfiguration": {
    ...describeSetting(
      "EncryptionConfiguration",
      "get-bucket-encryption",
      "ServerSideEncryptionConfiguration",
      DEFAULT_SETTING_NOTE,
    ),
  },
  "aws:s3/bucketObjectLockConfiguration:BucketObjectLockConfiguration": describeSetting(
    "BucketObjectLockConfiguration",
    "get-object-lock-configuration",
    "ObjectLockConfiguration.Rule",
  ),
  "aws:s3/bucketLifecycleConfiguration:BucketLifecycleConfiguration": {
    ...describeSetting("LifecycleConfiguration", "get-bucket-lifecycle-configuration", "Rules"),
    // Without the version of its schema, the provider upgrades the state from version 0, and so loses the region.
    storedOutputs: { __meta: '{"schema_version":"1"}' },
  },
  "aws:s3/bucketReplicationConfig:BucketReplicationConfig": {
    ...describeSetting("ReplicationConfiguration", "get-bucket-replication", "ReplicationConfiguration"),
    calls: {
      create: ["PutReplicationConfiguration", "iam:PassRole"],
      read: ["GetReplicationConfiguration"],
      update: ["PutReplicationConfiguration", "iam:PassRole"],
      delete: ["PutReplicationConfiguration"],
    },
    // Each replication rule publishes four metrics, at 0.30 USD a month each.
    price: ({ rules }) => [buildMonthlyFee("S3 replication metrics", 1.2, countArrayItems(rules))],
  },
};

const grant = createServiceGrantBuilder("stores", "s3");

export const S3_SERVICE: AwsService = {
  prefix: "s3",
  types: {
    ...BUCKET_TYPES,
    "aws:s3/bucketObject:BucketObject": OBJECT_TYPE,
    "aws:s3/bucketObjectv2:BucketObjectv2": OBJECT_TYPE,
  },
  grants: buildBucketGrants,
};

/** Builds the deploy role's statements for S3. They name each bucket, because the plan fixes the buckets' names. */
function buildBucketGrants(config: StackConfig): readonly DeployRoleGrant[] {
  const buckets = [
    getBucketName(config, "audit"),
    getBucketName(config, "issuer"),
    ...listHomeAndBackupRegions(config).map((region) => getBucketName(config, "backups", region)),
  ].map((name) => buildBucketArn(config, name));
  const issuer = buildBucketArn(config, getBucketName(config, "issuer"));
  const always = [
    grant(
      "Buckets",
      listSameServiceIamActionsForTypes(BUCKET_TYPES, ["ListBucketVersions", ...EMPTY_BUCKET_ACTIONS]),
      buckets,
    ),
    // The deploy role may list the object versions in the token issuer's bucket, because the provider deletes a file by
    // deleting each of its versions.
    grant("IssuerVersions", ["ListBucketVersions"], issuer),
    grant("IssuerFiles", listSameServiceIamActionsForTypes([OBJECT_TYPE], ["ListBucketVersions"]), `${issuer}/*`),
  ];
  if (!config.protection.disposable) return always;
  const objects = buckets.map((bucket) => `${bucket}/*`);
  return [
    ...always,
    grant("EmptyBuckets", ["ListBucketVersions"], buckets),
    grant("EmptyObjects", EMPTY_BUCKET_ACTIONS, objects),
  ];
}
