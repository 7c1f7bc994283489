/** Trust policies and permissions of the environment's IAM roles. */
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

/** Calls that return user data or console output of nodes, or contents of Secrets Manager. */
export const NODE_SECRETS_READS = [
  "secretsmanager:BatchGetSecretValue",
  "secretsmanager:GetSecretValue",
  "ec2:DescribeInstanceAttribute",
  "ec2:DescribeLaunchTemplateVersions",
  "ec2:GetConsoleOutput",
] as const;

/** Says who may assume a role. A trust policy has no Resource: IAM refuses one. */
export type TrustDocument = PolicyDocument<Omit<Statement, "Resource">>;

/**
 * It is assumed that EC2, S3 replication and CloudTrail's delivery to CloudWatch Logs pass no aws:SourceArn or
 * aws:SourceAccount when they assume a role, so that a condition on them would refuse the service itself (general
 * knowledge, not run).
 */
export function trustService(config: StackConfig, key: RoleKey, sourceArn?: string | readonly string[]): TrustDocument {
  const Service = PASSED_TO[key];
  if (Service === undefined) throw new Error(`no service assumes the role ${key}`);
  const assume = { Sid: "Assume", Effect: "Allow", Principal: { Service }, Action: "sts:AssumeRole" } as const;
  if (sourceArn === undefined) return policy(assume);
  // Source conditions against the confused deputy problem.
  const StringEquals = { "aws:SourceAccount": config.account.id };
  return policy({ ...assume, Condition: { StringEquals, ArnLike: { "aws:SourceArn": sourceArn } } });
}

export function cloudControllerPolicy(): PolicyDocument {
  return policy(allow("CloudController", CLOUD_CONTROLLER_READS, "*"));
}

/** The token itself allows nothing: ECR authorizes each pull against this policy and the repository's. */
export function allowImagePulls(repositories: readonly string[]): PolicyDocument {
  return policy(allow("SignIn", ["ecr:GetAuthorizationToken"], "*"), allow("Pull", ECR_PULL_ACTIONS, repositories));
}

/** An explicit deny, which still applies if somebody attaches a broad policy to the role later. */
export function nodeSecretsDeny(): PolicyDocument {
  return policy({ Sid: "NodeSecrets", Effect: "Deny", Action: NODE_SECRETS_READS, Resource: "*" });
}

/** Less than AmazonSSMManagedInstanceCore, which can also read every parameter in the account. */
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

/** Read access to the configurations of control planes, and to the key that encrypts them. */
export function machineConfigReading(config: StackConfig): PolicyDocument {
  return secretReading(config, "MachineConfigs", MACHINE_CONFIG_SECRET, "machine-configs");
}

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

/** CloudTrail writes one stream per account and region, and chooses its name. */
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
    // This lists groups: IAM checks it against all groups of the account, never against a single one.
    allow("FindLog", ["logs:DescribeLogGroups"], arn(config, "logs", "log-group:*")),
  ];
}

/** S3 replication: reads the home bucket and decrypts with its key, and writes to the replicas and encrypts with their keys. */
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
    // One statement for all regions, because the boundary has to have room for it. Each replica's key policy names its
    // own region and bucket.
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
    // That key's own policy limits it to S3 and the bucket.
    ...(second ? [allow("EncryptInSecondAccount", encrypt, second.keyArn)] : []),
  );
}

/** Limits a key to S3's use for these buckets, which are given by ARN. */
export function keyOfBuckets(
  config: StackConfig,
  buckets: readonly { readonly region: string; readonly bucket: string }[],
): ConditionBlock {
  return {
    StringEquals: { "kms:ViaService": buckets.map(({ region }) => viaService(config, "s3", region)) },
    // S3 names the bucket or one of its objects. A bucket's name ends with its region, so no other name starts with it.
    ArnLike: { "kms:EncryptionContext:aws:s3:arn": buckets.map(({ bucket }) => `${bucket}*`) },
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": keyAlias(config, "backups") },
  };
}

export function forwardingPolicy(config: StackConfig): PolicyDocument {
  return policy(allow("Forward", ["events:PutEvents"], arn(config, "events", "event-bus/default")));
}

/** The service that a role is passed to; undefined if no resource of the program passes it. */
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
