/** Bucket policies: TLS only, this account only, and who may write. */

import { isEnabled } from "../../config/schema/add-ons-schema";
import type { StackConfig } from "../../config/schema/schema";
import { BACKUPS, deployRoleArns, roleArnOf, trailArn } from "../arns";
import { bucketArn, bucketName } from "../names";
import { allowFor, deny, type PolicyDocument, policy, type Statement } from "./iam-document";

/** Paths of the issuer's two files. Clients expect the first, and find the second in it. */
export const ISSUER_FILES = { configuration: ".well-known/openid-configuration", keys: "openid/v1/jwks" } as const;

/** The outcome of the last restore test, in the backups bucket. */
export const RESTORE_TEST_RECORD = `${BACKUPS}restore-test.json`;

/** `ownOnly`: what other accounts are always denied. */
function baseline(
  config: StackConfig,
  bucket: string,
  ownOnly: readonly string[] = [bucketArn(config, bucket), `${bucketArn(config, bucket)}/*`],
): readonly Statement[] {
  const arn = bucketArn(config, bucket);
  const everything = [arn, `${arn}/*`];
  return [
    deny("TlsOnly", "s3:*", everything, { Bool: { "aws:SecureTransport": "false" } }),
    // AWS services call without an account of their own. Allow statements that name their source say what each may do.
    deny("ThisAccountOnly", "s3:*", ownOnly, {
      StringNotEquals: { "aws:PrincipalAccount": config.account.id },
      BoolIfExists: { "aws:PrincipalIsAWSService": "false" },
    }),
    // A disposable environment needs the bypass to empty its buckets. In others, someone would have to change this
    // policy first, which is audited.
    ...(config.protection.disposable ? [] : [deny("KeepRetention", "s3:BypassGovernanceRetention", `${arn}/*`)]),
  ];
}

/** Only the environment's own trail may write log files: a forged one would be as bad as a lost one. The deploy role records incidents beside them. */
export function auditBucketPolicy(config: StackConfig, bucket: string): PolicyDocument {
  const arn = bucketArn(config, bucket);
  const cloudTrail = { Service: "cloudtrail.amazonaws.com" };
  const notTrail = { "aws:PrincipalServiceName": cloudTrail.Service };
  const fromTrail = { "aws:SourceArn": trailArn(config) };
  return policy(
    ...baseline(config, bucket),
    deny("TrailWritesOnly", "s3:PutObject", `${arn}/AWSLogs/*`, { StringNotEquals: notTrail }),
    deny("NamedWritersOnly", "s3:PutObject", `${arn}/*`, {
      StringNotEquals: notTrail,
      ArnNotEquals: { "aws:PrincipalArn": deployRoleArns(config) },
    }),
    allowFor("TrailChecksBucket", cloudTrail, "s3:GetBucketAcl", arn, { StringEquals: fromTrail }),
    allowFor("TrailWrites", cloudTrail, "s3:PutObject", `${arn}/AWSLogs/${config.account.id}/*`, {
      StringEquals: { ...fromTrail, "s3:x-amz-acl": "bucket-owner-full-control" },
    }),
  );
}

/**
 * Writers leave encryption to the bucket's default, the environment's key. S3 checks these conditions against the
 * request's own headers, before the default applies. So a request without a header passes, and one that names another
 * algorithm or key doesn't. (A key's ID exists only after its creation, so a document with the ID wouldn't be known in
 * a preview.)
 */
export function backupsBucketPolicy(config: StackConfig, bucket: string): PolicyDocument {
  const objects = `${bucketArn(config, bucket)}/*`;
  return policy(
    ...baseline(config, bucket),
    ...restrictBackupWriters(config, bucket),
    deny("DefaultEncryptionOnly", "s3:PutObject", objects, {
      Null: { "s3:x-amz-server-side-encryption": "false" },
      // Replication names the replica's key, and its role may use no other.
      ArnNotEquals: { "aws:PrincipalArn": roleArnOf(config, "backup-replication") },
    }),
    deny("NoCustomerProvidedKeys", "s3:PutObject", objects, {
      Null: { "s3:x-amz-server-side-encryption-customer-algorithm": "false" },
    }),
  );
}

/** Replication has its own actions, so a rule for s3:PutObject alone would let any other bucket replicate into this one. */
function restrictBackupWriters(config: StackConfig, bucket: string): readonly Statement[] {
  const allowOnly = (sid: string, keys: string, roles: readonly string[]): Statement =>
    deny(sid, ["s3:PutObject", "s3:ReplicateObject"], `${bucketArn(config, bucket)}/${keys}`, {
      ArnNotEquals: { "aws:PrincipalArn": roles },
    });
  if (bucket !== bucketName(config, "backups"))
    return [allowOnly("NamedWritersOnly", "*", [roleArnOf(config, "backup-replication")])];
  const functions = (["etcd-backup", "restore-test", "provisioning"] as const).map((key) => roleArnOf(config, key));
  return [
    // Markers and records are in this bucket too.
    allowOnly("NamedWritersOnly", "*", [...functions, ...deployRoleArns(config)]),
    allowOnly("BackupFunctionOnly", `${BACKUPS}*/*`, [roleArnOf(config, "etcd-backup")]),
  ];
}

/**
 * Everyone may read the two files with which AWS verifies tokens of service accounts. Other accounts get nothing else:
 * nothing allows them to.
 */
export function issuerBucketPolicy(config: StackConfig, bucket: string): PolicyDocument {
  const arn = bucketArn(config, bucket);
  if (!isEnabled(config, "irsa")) return policy(...baseline(config, bucket));
  return policy(
    ...baseline(config, bucket, [arn]),
    allowFor(
      "PublicFiles",
      "*",
      "s3:GetObject",
      Object.values(ISSUER_FILES).map((path) => `${arn}/${path}`),
    ),
  );
}
