/** Builds the trust policies and permission policies of the environment's IAM roles. */
import type { StackConfig } from "../../config/schema/schema";
import {
  type KeyPurpose,
  keyAlias,
  type LogGroupKey,
  logGroupArn,
  type RoleKey,
  secretArnPattern,
  viaService,
} from "../arns";
import { planSecondAccount } from "../backups/second-account";
import { arn, bucketArn, bucketName } from "../names";
import { ECR_PULL_ACTIONS } from "../registries";
import { BUNDLE_SECRET, MACHINE_CONFIG_SECRET } from "../secrets";
import { allow, type ConditionBlock, type PolicyDocument, policy, type Statement } from "./iam-document";

const CLOUD_CONTROLLER_READS = [
  "ec2:DescribeAvailabilityZones",
  "ec2:DescribeInstances",
  "ec2:DescribeInstanceTopology",
  "ec2:DescribeRegions",
] as const;

/** The IAM actions that return the user data or console output of nodes, or the values of Secrets Manager secrets. */
export const NODE_SECRETS_READS = [
  "secretsmanager:BatchGetSecretValue",
  "secretsmanager:GetSecretValue",
  "ec2:DescribeInstanceAttribute",
  "ec2:DescribeLaunchTemplateVersions",
  "ec2:GetConsoleOutput",
] as const;

/**
 * An IAM trust policy, which defines who may assume a role. It has no `Resource`, because IAM rejects that element in a
 * trust policy.
 */
export type TrustDocument = PolicyDocument<Omit<Statement, "Resource">>;

/**
 * Builds the trust policy that lets a role's AWS service assume the role, with source conditions if `sourceArn` is
 * given.
 *
 * It is assumed that EC2, S3 replication and CloudTrail's delivery to CloudWatch Logs pass no aws:SourceArn or
 * aws:SourceAccount when they assume a role, so that such a condition would deny the service itself (general knowledge,
 * not run).
 */
export function trustService(config: StackConfig, key: RoleKey, sourceArn?: string | readonly string[]): TrustDocument {
  const Service = PASSED_TO[key];
  if (Service === undefined) throw new Error(`no service assumes the role ${key}`);
  const assume = { Sid: "Assume", Effect: "Allow", Principal: { Service }, Action: "sts:AssumeRole" } as const;
  if (sourceArn === undefined) return policy(assume);
  // The source conditions prevent the confused deputy problem.
  const StringEquals = { "aws:SourceAccount": config.account.id };
  return policy({ ...assume, Condition: { StringEquals, ArnLike: { "aws:SourceArn": sourceArn } } });
}

export function cloudControllerPolicy(): PolicyDocument {
  return policy(allow("CloudController", CLOUD_CONTROLLER_READS, "*"));
}

/**
 * Builds the IAM policy for pulling images from the given ECR repositories. The authorization token itself allows
 * nothing, because ECR authorizes each pull against this policy and the repository's policy.
 */
export function allowImagePulls(repositories: readonly string[]): PolicyDocument {
  return policy(allow("SignIn", ["ecr:GetAuthorizationToken"], "*"), allow("Pull", ECR_PULL_ACTIONS, repositories));
}

/**
 * Builds the IAM policy that explicitly denies reading user data, console output and secrets. The denial still applies
 * if somebody later attaches a broad policy to the role.
 */
export function nodeSecretsDeny(): PolicyDocument {
  return policy({ Sid: "NodeSecrets", Effect: "Deny", Action: NODE_SECRETS_READS, Resource: "*" });
}

/**
 * Builds the IAM policy of the bastion's SSM agent. It allows less than AmazonSSMManagedInstanceCore, which can also
 * read every parameter in the account.
 */
export function sessionAgentPolicy(config: StackConfig): PolicyDocument {
  const channels = ["CreateControlChannel", "CreateDataChannel", "OpenControlChannel", "OpenDataChannel"];
  const agent = ["ssm:UpdateInstanceInformation", ...channels.map((name) => `ssmmessages:${name}`)];
  return policy(
    allow("Agent", agent, "*"),
    ...logWriting(config, "sessions"),
    allow("SessionData", ["kms:Decrypt"], arn(config, "kms", "key/*"), {
      "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "logs") },
      Null: { "kms:EncryptionContext:aws:ssm:SessionId": "false" },
    }),
  );
}

/**
 * Builds the IAM policy for reading the machine configurations of control plane nodes, and for decrypting them with
 * their key.
 */
export function machineConfigReading(config: StackConfig): PolicyDocument {
  return secretReading(config, "MachineConfigs", MACHINE_CONFIG_SECRET, "machine-configs");
}

/** Builds the IAM policy for reading the secrets bundle, and for decrypting it with its key. */
export function bundleReading(config: StackConfig): PolicyDocument {
  return secretReading(config, "Bundle", BUNDLE_SECRET, "secrets");
}

function secretReading(config: StackConfig, what: string, secret: string, key: KeyPurpose): PolicyDocument {
  return policy(
    allow(`Read${what}`, ["secretsmanager:GetSecretValue"], secretArnPattern(config, secret)),
    allow(`Decrypt${what}`, ["kms:Decrypt"], arn(config, "kms", "key/*"), {
      StringEquals: { "kms:ViaService": viaService(config, "secretsmanager") },
      "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, key) },
    }),
  );
}

export function flowLogPolicy(config: StackConfig): PolicyDocument {
  return policy(...logWriting(config, "flow-logs"));
}

/**
 * Builds the IAM policy with which CloudTrail writes to its log group. CloudTrail writes one stream for each account
 * and region, and chooses the stream's name.
 */
export function trailDeliveryPolicy(config: StackConfig): PolicyDocument {
  const stream = `log-stream:${config.account.id}_CloudTrail_${config.account.region}*`;
  return policy(
    allow("Deliver", ["logs:CreateLogStream", "logs:PutLogEvents"], `${logGroupArn(config, "trail")}:${stream}`),
  );
}

function logWriting(config: StackConfig, group: LogGroupKey): readonly Statement[] {
  const streams = `${logGroupArn(config, group)}:*`;
  return [
    allow("WriteLog", ["logs:CreateLogStream", "logs:DescribeLogStreams", "logs:PutLogEvents"], streams),
    // IAM checks DescribeLogGroups against all log groups of the account, never against a single group.
    allow("FindLog", ["logs:DescribeLogGroups"], arn(config, "logs", "log-group:*")),
  ];
}

/**
 * Builds the IAM policy for S3 replication of backups. The role reads the home bucket and decrypts with its key, and
 * writes to the replicas and encrypts with their keys.
 */
export function replicationPolicy(config: StackConfig): PolicyDocument {
  const source = bucketArn(config, bucketName(config, "backups"));
  const replicas = config.account.backupRegions.map((region) => ({
    region,
    bucket: bucketArn(config, bucketName(config, "backups", region)),
  }));
  const second = planSecondAccount(config);
  // With a bucket key on the replica, S3 needs kms:Decrypt too (S3 User Guide, "S3 Bucket Keys and replication").
  const encrypt = ["kms:Decrypt", "kms:Encrypt", "kms:GenerateDataKey"];
  return policy(
    allow(
      "ReadConfiguration",
      ["s3:GetReplicationConfiguration", "s3:ListBucket", "s3:GetBucketObjectLockConfiguration"],
      source,
    ),
    allow(
      "ReadVersions",
      [
        "s3:GetObjectVersionForReplication",
        "s3:GetObjectVersionAcl",
        "s3:GetObjectVersionTagging",
        "s3:GetObjectRetention",
        "s3:GetObjectLegalHold",
      ],
      `${source}/*`,
    ),
    allow(
      "DecryptSource",
      ["kms:Decrypt"],
      arn(config, "kms", "key/*"),
      keyOfBuckets(config, [{ region: config.account.region, bucket: source }]),
    ),
    allow(
      "WriteReplicas",
      ["s3:ReplicateObject", "s3:ReplicateTags"],
      [...replicas.map(({ bucket }) => `${bucket}/*`), ...(second ? [`${second.bucket.arn}/*`] : [])],
    ),
    // One statement covers all regions, so that it fits into the permissions boundary. Each replica's key policy names
    // its own region and bucket.
    ...(replicas.length === 0
      ? []
      : [
          allow(
            "EncryptReplicas",
            encrypt,
            replicas.map(({ region }) => arn(config, "kms", "key/*", region)),
            keyOfBuckets(config, replicas),
          ),
        ]),
    // The second account's key needs no condition here, because its own key policy limits it to S3 and the bucket.
    ...(second ? [allow("EncryptInSecondAccount", encrypt, second.keyArn)] : []),
  );
}

/** Returns an IAM condition that limits the backups key to S3's use for the given buckets, which are named by ARN. */
export function keyOfBuckets(
  config: StackConfig,
  buckets: readonly { readonly region: string; readonly bucket: string }[],
): ConditionBlock {
  return {
    StringEquals: { "kms:ViaService": buckets.map(({ region }) => viaService(config, "s3", region)) },
    // The encryption context is the ARN of the bucket or of an object in it. A bucket's name ends with its region, so
    // no other bucket's name starts with it.
    ArnLike: { "kms:EncryptionContext:aws:s3:arn": buckets.map(({ bucket }) => `${bucket}*`) },
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "backups") },
  };
}

/** Builds the IAM policy with which EventBridge forwards events to the home region's default event bus. */
export function forwardingPolicy(config: StackConfig): PolicyDocument {
  return policy(allow("Forward", ["events:PutEvents"], arn(config, "events", "event-bus/default")));
}

/** The AWS service that each IAM role is passed to, or undefined if no resource of the program passes the role. */
export const PASSED_TO: Readonly<Record<RoleKey, string | undefined>> = {
  "control-plane": "ec2.amazonaws.com",
  worker: "ec2.amazonaws.com",
  bastion: "ec2.amazonaws.com",
  "flow-logs": "vpc-flow-logs.amazonaws.com",
  trail: "cloudtrail.amazonaws.com",
  "backup-replication": "s3.amazonaws.com",
  "event-forwarding": "events.amazonaws.com",
  provisioning: "lambda.amazonaws.com",
  "etcd-backup": "lambda.amazonaws.com",
  "restore-test": "lambda.amazonaws.com",
  "volume-snapshots": "dlm.amazonaws.com",
  "certificate-monitor": "lambda.amazonaws.com",
  talosconfig: "lambda.amazonaws.com",
  "talos-admin": undefined,
  "talos-operator": undefined,
  "talos-reader": undefined,
  "pod-logs": undefined,
  "pod-log-forwarder-worker": undefined,
  "pod-autoscaler": undefined,
  "pod-certificates": undefined,
  "pod-volumes": undefined,
};
