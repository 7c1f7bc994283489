/** Builds the trust policies and permission policies of the environment's IAM roles. */
import type { StackConfig } from "../../config/schema/schema";
import {
  getKmsKeyAlias,
  getKmsViaService,
  getLogGroupArn,
  getSecretArnPattern,
  type IamRoleShortName,
  type KmsKeyPurpose,
  type LogGroupShortName,
} from "../arns";
import { planSecondAccount } from "../backups/second-account";
import { InternalError } from "../internal-error";
import { buildArn, buildBucketArn, getBucketName } from "../names";
import { ECR_PULL_ACTIONS } from "../registries";
import { MACHINE_CONFIG_SECRET_PREFIX, SECRETS_BUNDLE_NAME_PREFIX } from "../secrets";
import {
  allowActions,
  buildPolicyDocument,
  type IamConditionBlock,
  type IamPolicyStatement,
  type PolicyDocument,
} from "./iam-document";

const CLOUD_CONTROLLER_READS = [
  "ec2:DescribeAvailabilityZones",
  "ec2:DescribeInstances",
  "ec2:DescribeInstanceTopology",
  "ec2:DescribeRegions",
] as const;

/** The IAM actions that return the user data or console output of nodes, or the values of Secrets Manager secrets. */
export const NODE_SECRET_READ_ACTIONS = [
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
export type TrustPolicyDocument = PolicyDocument<Omit<IamPolicyStatement, "Resource">>;

/**
 * Builds the trust policy that lets a role's AWS service assume the role, with source conditions if `sourceArn` is
 * given.
 *
 * The roles of EC2, S3 replication and CloudTrail's delivery to CloudWatch Logs get no `sourceArn`. These services are
 * assumed not to send aws:SourceArn or aws:SourceAccount, in which case the conditions would lock them out. This
 * assumption hasn't been tested on AWS.
 */
export function buildServiceTrustPolicy(
  config: StackConfig,
  key: IamRoleShortName,
  sourceArn?: string | readonly string[],
): TrustPolicyDocument {
  const Service = SERVICE_PRINCIPAL_BY_ROLE[key];
  if (Service === undefined) throw new InternalError(`no AWS service principal is defined for the role ${key}`);
  const assume = { Sid: "Assume", Effect: "Allow", Principal: { Service }, Action: "sts:AssumeRole" } as const;
  if (sourceArn === undefined) return buildPolicyDocument(assume);
  // The source conditions prevent the confused deputy problem.
  const StringEquals = { "aws:SourceAccount": config.account.id };
  return buildPolicyDocument({ ...assume, Condition: { StringEquals, ArnLike: { "aws:SourceArn": sourceArn } } });
}

export function buildCloudControllerPolicy(): PolicyDocument {
  return buildPolicyDocument(allowActions("CloudController", CLOUD_CONTROLLER_READS, "*"));
}

/**
 * Builds the IAM policy for pulling images from the given ECR repositories. The authorization token itself allows
 * nothing, because ECR authorizes each pull against this policy and the repository's policy.
 */
export function buildEcrPullPolicy(repositories: readonly string[]): PolicyDocument {
  return buildPolicyDocument(
    allowActions("SignIn", ["ecr:GetAuthorizationToken"], "*"),
    allowActions("Pull", ECR_PULL_ACTIONS, repositories),
  );
}

/**
 * Builds the IAM policy that explicitly denies reading user data, console output and secrets. The denial still applies
 * if somebody later attaches a broad policy to the role.
 */
export function buildNodeSecretsDenyPolicy(): PolicyDocument {
  return buildPolicyDocument({ Sid: "NodeSecrets", Effect: "Deny", Action: NODE_SECRET_READ_ACTIONS, Resource: "*" });
}

/**
 * Builds the IAM policy of the bastion's SSM agent. It allows less than AmazonSSMManagedInstanceCore, which can also
 * read every parameter in the account.
 */
export function buildSsmAgentPolicy(config: StackConfig): PolicyDocument {
  const channels = ["CreateControlChannel", "CreateDataChannel", "OpenControlChannel", "OpenDataChannel"];
  const agent = ["ssm:UpdateInstanceInformation", ...channels.map((name) => `ssmmessages:${name}`)];
  return buildPolicyDocument(
    allowActions("Agent", agent, "*"),
    ...allowLogWrites(config, "sessions"),
    allowActions("SessionData", ["kms:Decrypt"], buildArn(config, "kms", "key/*"), {
      "ForAnyValue:StringEquals": { "kms:ResourceAliases": getKmsKeyAlias(config, "logs") },
      Null: { "kms:EncryptionContext:aws:ssm:SessionId": "false" },
    }),
  );
}

/**
 * Builds the IAM policy for reading the machine configurations of control plane nodes, and for decrypting them with
 * their key.
 */
export function buildMachineConfigReadPolicy(config: StackConfig): PolicyDocument {
  return buildSecretReadPolicy(config, "MachineConfigs", MACHINE_CONFIG_SECRET_PREFIX, "machine-configs");
}

/** Builds the IAM policy for reading the secrets bundle, and for decrypting it with its key. */
export function buildSecretsBundleReadPolicy(config: StackConfig): PolicyDocument {
  return buildSecretReadPolicy(config, "Bundle", SECRETS_BUNDLE_NAME_PREFIX, "secrets");
}

function buildSecretReadPolicy(
  config: StackConfig,
  sidSuffix: string,
  secret: string,
  key: KmsKeyPurpose,
): PolicyDocument {
  return buildPolicyDocument(
    allowActions(`Read${sidSuffix}`, ["secretsmanager:GetSecretValue"], getSecretArnPattern(config, secret)),
    allowActions(`Decrypt${sidSuffix}`, ["kms:Decrypt"], buildArn(config, "kms", "key/*"), {
      StringEquals: { "kms:ViaService": getKmsViaService(config, "secretsmanager") },
      "ForAnyValue:StringEquals": { "kms:ResourceAliases": getKmsKeyAlias(config, key) },
    }),
  );
}

export function buildFlowLogPolicy(config: StackConfig): PolicyDocument {
  return buildPolicyDocument(...allowLogWrites(config, "flow-logs"));
}

/**
 * Builds the IAM policy with which CloudTrail writes to its log group. CloudTrail writes one stream for each account
 * and region, and chooses the stream's name.
 */
export function buildTrailDeliveryPolicy(config: StackConfig): PolicyDocument {
  const stream = `log-stream:${config.account.id}_CloudTrail_${config.account.region}*`;
  return buildPolicyDocument(
    allowActions(
      "Deliver",
      ["logs:CreateLogStream", "logs:PutLogEvents"],
      `${getLogGroupArn(config, "trail")}:${stream}`,
    ),
  );
}

function allowLogWrites(config: StackConfig, group: LogGroupShortName): readonly IamPolicyStatement[] {
  const streams = `${getLogGroupArn(config, group)}:*`;
  return [
    allowActions("WriteLog", ["logs:CreateLogStream", "logs:DescribeLogStreams", "logs:PutLogEvents"], streams),
    // IAM checks DescribeLogGroups against all log groups of the account, never against a single group.
    allowActions("FindLog", ["logs:DescribeLogGroups"], buildArn(config, "logs", "log-group:*")),
  ];
}

/**
 * Builds the IAM policy for S3 replication of backups. The role reads the home bucket and decrypts with its key, and
 * writes to the replicas and encrypts with their keys.
 */
export function buildBackupReplicationPolicy(config: StackConfig): PolicyDocument {
  const source = buildBucketArn(config, getBucketName(config, "backups"));
  const replicas = config.account.backupRegions.map((region) => ({
    region,
    bucket: buildBucketArn(config, getBucketName(config, "backups", region)),
  }));
  const second = planSecondAccount(config);
  // With a bucket key on the replica, S3 needs kms:Decrypt too (S3 User Guide, "S3 Bucket Keys and replication").
  const encrypt = ["kms:Decrypt", "kms:Encrypt", "kms:GenerateDataKey"];
  return buildPolicyDocument(
    allowActions(
      "ReadConfiguration",
      ["s3:GetReplicationConfiguration", "s3:ListBucket", "s3:GetBucketObjectLockConfiguration"],
      source,
    ),
    allowActions(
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
    allowActions(
      "DecryptSource",
      ["kms:Decrypt"],
      buildArn(config, "kms", "key/*"),
      limitKmsKeyUseToBuckets(config, [{ region: config.account.region, bucket: source }]),
    ),
    allowActions(
      "WriteReplicas",
      ["s3:ReplicateObject", "s3:ReplicateTags"],
      [...replicas.map(({ bucket }) => `${bucket}/*`), ...(second ? [`${second.bucket.arn}/*`] : [])],
    ),
    // A single statement covers the KMS keys of all backup regions, so that the permissions boundary stays within its
    // size limit. Each replica's key policy limits that key to its own region and bucket.
    ...(replicas.length === 0
      ? []
      : [
          allowActions(
            "EncryptReplicas",
            encrypt,
            replicas.map(({ region }) => buildArn(config, "kms", "key/*", region)),
            limitKmsKeyUseToBuckets(config, replicas),
          ),
        ]),
    // The second account's key needs no condition here, because its own key policy limits it to S3 and the bucket.
    ...(second ? [allowActions("EncryptInSecondAccount", encrypt, second.keyArn)] : []),
  );
}

/** Returns an IAM condition that limits the backups key to S3's use for the given buckets, which are named by ARN. */
export function limitKmsKeyUseToBuckets(
  config: StackConfig,
  buckets: readonly { readonly region: string; readonly bucket: string }[],
): IamConditionBlock {
  return {
    StringEquals: { "kms:ViaService": buckets.map(({ region }) => getKmsViaService(config, "s3", region)) },
    // The encryption context is the ARN of the bucket or of an object in it, so the pattern ends with "*". It matches
    // no other bucket of the environment, because a bucket's name ends with its region.
    ArnLike: { "kms:EncryptionContext:aws:s3:arn": buckets.map(({ bucket }) => `${bucket}*`) },
    "ForAnyValue:StringEquals": { "kms:ResourceAliases": getKmsKeyAlias(config, "backups") },
  };
}

/** Builds the IAM policy with which EventBridge forwards events to the home region's default event bus. */
export function buildEventForwardingPolicy(config: StackConfig): PolicyDocument {
  return buildPolicyDocument(
    allowActions("Forward", ["events:PutEvents"], buildArn(config, "events", "event-bus/default")),
  );
}

/** The AWS service that each IAM role is passed to, or undefined if no resource of the program passes the role. */
export const SERVICE_PRINCIPAL_BY_ROLE: Readonly<Record<IamRoleShortName, string | undefined>> = {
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
  "sso-tunnel": undefined,
  "pod-logs": undefined,
  "pod-log-forwarder-worker": undefined,
  "pod-log-forwarder-apps": undefined,
  "pod-autoscaler": undefined,
  "pod-certificates": undefined,
  "pod-volumes": undefined,
};
