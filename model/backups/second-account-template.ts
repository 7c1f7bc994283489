/**
 * Builds the template for the KMS key and the bucket into which backups are replicated in a second AWS account. That
 * account's own administrators deploy it. It is a CloudFormation template, so that neither the deploy role nor Pulumi's
 * state is involved.
 */

import { getArnPartition } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import { getRoleArn } from "../arns";
import {
  allowActions,
  buildPolicyDocument,
  denyAllPrincipals,
  type IamPolicyStatement,
  type PolicyDocument,
} from "../iam/iam-document";
import { buildBucketArn, getAccountRootArn } from "../names";
import { planBackupsBucket } from "../storage";
import { getSecondAccountBucketName } from "./second-account";

const ACCOUNT_VARIABLE = `\${AWS::AccountId}`;
const REGION_VARIABLE = `\${AWS::Region}`;
const RETAINED = { DeletionPolicy: "Retain", UpdateReplacePolicy: "Retain" };

/**
 * Builds the CloudFormation template of the second account. Each string with a `${...}` variable is wrapped in
 * `Fn::Sub`.
 */
export function buildSecondAccountTemplate(config: StackConfig): object {
  const name = getSecondAccountBucketName(config, ACCOUNT_VARIABLE, REGION_VARIABLE);
  const arn = buildBucketArn(config, name);
  const keyArn = { "Fn::GetAtt": ["Key", "Arn"] };
  const requireOther = (what: string, Ref: string, value: string): object => ({
    Assert: { "Fn::Not": [{ "Fn::Equals": [{ Ref }, value] }] },
    AssertDescription: `Deploy this template in another ${what} than ${value}.`,
  });
  const template = {
    AWSTemplateFormatVersion: "2010-09-09",
    Description: `Copy of the backups of the Palisade environment ${config.environment} in account ${config.account.id}`,
    Rules: {
      Elsewhere: {
        Assertions: [
          requireOther("account", "AWS::AccountId", config.account.id),
          requireOther("region", "AWS::Region", config.account.region),
        ],
      },
    },
    Resources: {
      Key: {
        Type: "AWS::KMS::Key",
        ...RETAINED,
        Properties: { Description: name, EnableKeyRotation: true, KeyPolicy: buildKeyPolicy(config, arn) },
      },
      Bucket: {
        Type: "AWS::S3::Bucket",
        ...RETAINED,
        Properties: { BucketName: name, ...buildBucketSettings(config, keyArn) },
      },
      BucketPolicy: {
        Type: "AWS::S3::BucketPolicy",
        ...RETAINED,
        Properties: { Bucket: { Ref: "Bucket" }, PolicyDocument: buildBucketPolicy(config, arn) },
      },
    },
    Outputs: { KeyArn: { Description: "For backups.secondAccount.keyArn", Value: keyArn } },
  };
  return JSON.parse(JSON.stringify(template), (_, value: unknown) =>
    typeof value === "string" && value.includes("${") ? { "Fn::Sub": value } : value,
  ) as object;
}

function buildBucketSettings(config: StackConfig, keyArn: object): object {
  const { lifecycle, lockDays } = planBackupsBucket(config, config.account.region);
  const Status = "Enabled";
  return {
    VersioningConfiguration: { Status },
    ObjectLockEnabled: true,
    ObjectLockConfiguration: {
      ObjectLockEnabled: Status,
      Rule: { DefaultRetention: { Mode: "GOVERNANCE", Days: lockDays } },
    },
    // The bucket's owner owns all objects. Otherwise the first account would own the replicas.
    OwnershipControls: { Rules: [{ ObjectOwnership: "BucketOwnerEnforced" }] },
    PublicAccessBlockConfiguration: {
      BlockPublicAcls: true,
      BlockPublicPolicy: true,
      IgnorePublicAcls: true,
      RestrictPublicBuckets: true,
    },
    BucketEncryption: {
      ServerSideEncryptionConfiguration: [
        { BucketKeyEnabled: true, ServerSideEncryptionByDefault: { SSEAlgorithm: "aws:kms", KMSMasterKeyID: keyArn } },
      ],
    },
    LifecycleConfiguration: {
      Rules: [
        ...Object.entries(lifecycle.generations ?? {}).map(([Prefix, days]) => ({
          Status,
          Prefix,
          ExpirationInDays: days,
          // A noncurrent object version is kept for the full retention period. If a backup is overwritten in the source
          // bucket, replication turns the original copy here into a noncurrent version, and that must not make it
          // expire earlier.
          NoncurrentVersionExpiration: { NoncurrentDays: days },
        })),
        {
          Status,
          ExpiredObjectDeleteMarker: true,
          AbortIncompleteMultipartUpload: { DaysAfterInitiation: lifecycle.abortMultipartDays },
        },
      ],
    },
  };
}

/**
 * Returns the statement with its principal set so that it applies to the backup replication role of the environment's
 * own account. The principal is that account's root, and an `aws:PrincipalArn` condition narrows it to the role. The
 * role can't be the principal itself, because it may not exist yet, and AWS rejects a policy with an unknown principal.
 */
function grantReplication(config: StackConfig, statement: IamPolicyStatement): IamPolicyStatement {
  const Condition = {
    ...statement.Condition,
    ArnEquals: { "aws:PrincipalArn": getRoleArn(config, "backup-replication") },
  };
  return { ...statement, Principal: { AWS: getAccountRootArn(config) }, Condition };
}

function buildKeyPolicy(config: StackConfig, bucket: string): PolicyDocument {
  const owner = `arn:${getArnPartition(config.account.region)}:iam::${ACCOUNT_VARIABLE}:root`;
  return buildPolicyDocument(
    { ...allowActions("Owner", ["kms:*"], "*"), Principal: { AWS: owner } },
    grantReplication(
      config,
      allowActions("ReplicateThroughS3", ["kms:Decrypt", "kms:Encrypt", "kms:GenerateDataKey"], "*", {
        StringEquals: { "kms:ViaService": `s3.${REGION_VARIABLE}.amazonaws.com` },
        ArnLike: { "kms:EncryptionContext:aws:s3:arn": [bucket, `${bucket}/*`] },
      }),
    ),
  );
}

function buildBucketPolicy(config: StackConfig, bucket: string): PolicyDocument {
  const objects = `${bucket}/*`;
  return buildPolicyDocument(
    denyAllPrincipals("TlsOnly", "s3:*", [bucket, objects], { Bool: { "aws:SecureTransport": "false" } }),
    // Nobody may delete an object version. Object Lock alone isn't enough, because a replica takes over the retention
    // period of its source object, and the source account can shorten that period. Lifecycle rules still expire
    // versions, because the bucket policy doesn't apply to them.
    denyAllPrincipals("KeepVersions", ["s3:BypassGovernanceRetention", "s3:DeleteObjectVersion"], objects),
    denyAllPrincipals("NamedWritersOnly", ["s3:PutObject", "s3:ReplicateObject"], objects, {
      ArnNotEquals: { "aws:PrincipalArn": getRoleArn(config, "backup-replication") },
    }),
    grantReplication(config, allowActions("Replicate", ["s3:ReplicateObject", "s3:ReplicateTags"], objects)),
    grantReplication(
      config,
      allowActions("CheckBucket", ["s3:GetBucketObjectLockConfiguration", "s3:GetBucketVersioning"], bucket),
    ),
  );
}
