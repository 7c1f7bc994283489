/** Builds the S3 bucket policies, which require TLS, deny other accounts, and limit who may write. */

import { isEnabled } from "../../config/schema/add-ons-schema";
import type { StackConfig } from "../../config/schema/schema";
import { BACKUPS, deployRoleArns, roleArnOf, trailArn } from "../arns";
import { bucketArn, bucketName } from "../names";
import { allowFor, deny, type PolicyDocument, policy, type Statement } from "./iam-document";

/**
 * The paths of the token issuer's two files. Clients request `configuration` at its well-known path, and find the URL
 * of `keys` in it.
 */
export const ISSUER_FILES = { configuration: ".well-known/openid-configuration", keys: "openid/v1/jwks" } as const;

/** The key of the object in the backups bucket that holds the result of the last restore test. */
export const RESTORE_TEST_RECORD = `${BACKUPS}restore-test.json`;

/**
 * Builds the Deny statements that every bucket policy starts with. `ownOnly` lists the ARNs that other accounts are
 * always denied.
 */
function baseline(
  config: StackConfig,
  bucket: string,
  ownOnly: readonly string[] = [bucketArn(config, bucket), `${bucketArn(config, bucket)}/*`],
): readonly Statement[] {
  const arn = bucketArn(config, bucket);
  const everything = [arn, `${arn}/*`];
  return [
    deny("TlsOnly", "s3:*", everything, { Bool: { "aws:SecureTransport": "false" } }),
    // AWS services are exempt, because their calls carry no account. Allow statements with a source condition limit
    // what each service may do.
    deny("ThisAccountOnly", "s3:*", ownOnly, {
      StringNotEquals: { "aws:PrincipalAccount": config.account.id },
      BoolIfExists: { "aws:PrincipalIsAWSService": "false" },
    }),
    // A disposable environment needs to bypass retention to empty its buckets. In other environments, a user would
    // first have to change this bucket policy, which is audited.
    ...(config.protection.disposable ? [] : [deny("KeepRetention", "s3:BypassGovernanceRetention", `${arn}/*`)]),
  ];
}

/**
 * Builds the audit bucket's policy. Only the environment's own trail may write log files, because a forged log would be
 * as bad as a lost log. The deploy role may write incident records beside them.
 */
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
 * Builds the policy of a backups bucket, which limits the writers and makes them use the bucket's default encryption
 * with the environment's key.
 *
 * S3 checks the encryption conditions against the request's own headers, before the default applies. So a request
 * without a header passes, and a request that names an algorithm or key doesn't. The policy doesn't name the key,
 * because a key's ID exists only after its creation, and the document wouldn't be known in a preview.
 */
export function backupsBucketPolicy(config: StackConfig, bucket: string): PolicyDocument {
  const objects = `${bucketArn(config, bucket)}/*`;
  return policy(
    ...baseline(config, bucket),
    ...restrictBackupWriters(config, bucket),
    deny("DefaultEncryptionOnly", "s3:PutObject", objects, {
      Null: { "s3:x-amz-server-side-encryption": "false" },
      // The replication role is exempt, because replication names the replica's key. That role may use no other key.
      ArnNotEquals: { "aws:PrincipalArn": roleArnOf(config, "backup-replication") },
    }),
    deny("NoCustomerProvidedKeys", "s3:PutObject", objects, {
      Null: { "s3:x-amz-server-side-encryption-customer-algorithm": "false" },
    }),
  );
}

/**
 * Builds the statements that limit who may write to a backups bucket. They also deny s3:ReplicateObject, because
 * denying only s3:PutObject would let any other bucket replicate into this bucket.
 */
function restrictBackupWriters(config: StackConfig, bucket: string): readonly Statement[] {
  const allowOnly = (sid: string, keys: string, roles: readonly string[]): Statement =>
    deny(sid, ["s3:PutObject", "s3:ReplicateObject"], `${bucketArn(config, bucket)}/${keys}`, {
      ArnNotEquals: { "aws:PrincipalArn": roles },
    });
  if (bucket !== bucketName(config, "backups"))
    return [allowOnly("NamedWritersOnly", "*", [roleArnOf(config, "backup-replication")])];
  const functions = (["etcd-backup", "restore-test", "provisioning"] as const).map((key) => roleArnOf(config, key));
  return [
    // Roles other than the backup function's may write too, because the home bucket also holds cluster markers and
    // records.
    allowOnly("NamedWritersOnly", "*", [...functions, ...deployRoleArns(config)]),
    allowOnly("BackupFunctionOnly", `${BACKUPS}*/*`, [roleArnOf(config, "etcd-backup")]),
  ];
}

/**
 * Builds the policy of the token issuer's bucket. With IRSA, everyone may read the two files with which AWS verifies
 * service account tokens. No statement allows other accounts anything else.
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
