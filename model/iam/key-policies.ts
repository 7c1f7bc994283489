/**
 * Builds the policies of the environment's KMS keys. The account gets no general use of a key, only its administration.
 * Encrypting and decrypting are limited to an AWS service, to calls through a service (kms:ViaService), to a named
 * role, or to SSM sessions.
 */
import type { StackConfig } from "../../config/schema/schema";
import {
  getAlarmTopicArn,
  getAutoScalingRoleArn,
  getKmsViaService,
  getLambdaFunctionArn,
  getRoleArn,
  getSecretArnPattern,
  getTrailArn,
  hasOwnCloudTrail,
  listDeployRoleArns,
  listScheduledLambdas,
  RESTORE_TEST_KMS_CONDITION,
} from "../arns";
import { buildArn, buildBucketArn, getAccountRootArn, getLogGroupOrSecretName } from "../names";
import {
  allowPrincipal,
  buildPolicyDocument,
  type IamConditionBlock,
  type IamPolicyStatement,
  type PolicyDocument,
} from "./iam-document";

/**
 * The actions that the account's IAM administrators get on every key. They cover the key's whole lifecycle, because
 * otherwise only AWS Support could repair a key with a wrong policy. They are listed instead of kms:*, which would let
 * any administrator decrypt.
 */
export const KMS_KEY_ADMINISTRATION_ACTIONS = [
  "kms:CancelKeyDeletion",
  "kms:CreateAlias",
  "kms:DeleteAlias",
  "kms:DescribeKey",
  "kms:DisableKey",
  "kms:DisableKeyRotation",
  "kms:EnableKey",
  "kms:EnableKeyRotation",
  "kms:GetKeyPolicy",
  "kms:GetKeyRotationStatus",
  "kms:ListGrants",
  "kms:ListKeyPolicies",
  "kms:ListKeyRotations",
  "kms:ListResourceTags",
  "kms:PutKeyPolicy",
  "kms:RevokeGrant",
  "kms:RotateKeyOnDemand",
  "kms:ScheduleKeyDeletion",
  "kms:TagResource",
  "kms:UntagResource",
  "kms:UpdateAlias",
  "kms:UpdateKeyDescription",
] as const;

const VOLUME_KEY_ACTIONS = [
  "kms:Encrypt",
  "kms:Decrypt",
  "kms:ReEncrypt*",
  "kms:GenerateDataKey*",
  "kms:DescribeKey",
] as const;

/** The `Resource` of a key policy's statements, in which "*" means the key itself. */
const THIS_KEY = "*";

/**
 * Returns a key policy principal that names both the account root and the deploy roles. The root alone would leave the
 * decision to the roles' IAM policies, which recognize the environment's keys by a tag. But a new key's tag may take
 * five minutes to take effect, so the first `up` would be denied access to the keys that it has just created.
 */
function getAccountAndDeployRoles(config: StackConfig): NonNullable<IamPolicyStatement["Principal"]> {
  return { AWS: [getAccountRootArn(config), ...listDeployRoleArns(config)] };
}

/**
 * Builds a key policy statement whose principals are the account root and the deploy roles. Naming the roles lets them
 * use a new key at once, before its tag takes effect in their IAM policies. It is meant for uses that `up` itself
 * needs, such as creating volumes or secrets with a new key.
 */
function allowAccountAndDeployRoles(
  config: StackConfig,
  sid: string,
  actions: readonly string[],
  condition: IamConditionBlock,
): IamPolicyStatement {
  return { ...allowAccount(config, sid, actions, condition), Principal: getAccountAndDeployRoles(config) };
}

/** Builds a key policy from the administration statement and the given statements for using the key. */
function buildKeyPolicy(config: StackConfig, use: readonly IamPolicyStatement[]): PolicyDocument {
  return buildPolicyDocument(
    allowPrincipal("Administration", getAccountAndDeployRoles(config), KMS_KEY_ADMINISTRATION_ACTIONS, THIS_KEY),
    ...use,
  );
}

/**
 * Builds a key policy statement that lets the account's principals perform the actions, if their own IAM policies allow
 * that too. It names the account root as the principal, which delegates the decision to IAM.
 */
function allowAccount(
  config: StackConfig,
  sid: string,
  actions: readonly string[],
  condition: IamConditionBlock,
): IamPolicyStatement {
  return allowPrincipal(sid, { AWS: getAccountRootArn(config) }, actions, THIS_KEY, {
    ...condition,
    StringEquals: { "kms:CallerAccount": config.account.id, ...condition["StringEquals"] },
  });
}

function allowUseThroughEc2(
  config: StackConfig,
  region: string = config.account.region,
): readonly IamPolicyStatement[] {
  const throughEc2 = { "kms:ViaService": getKmsViaService(config, "ec2", region) };
  return [
    allowAccountAndDeployRoles(config, "UseThroughEc2", VOLUME_KEY_ACTIONS, { StringEquals: throughEc2 }),
    allowAccountAndDeployRoles(config, "GrantThroughEc2", ["kms:CreateGrant"], {
      StringEquals: throughEc2,
      Bool: { "kms:GrantIsForAWSResource": "true" },
    }),
  ];
}

/**
 * Builds the policy of the key that signs certificates for the Talos API. Only two Lambda functions may sign, and the
 * program reads the public key.
 */
export function buildSigningKeyPolicy(config: StackConfig): PolicyDocument {
  const signers = (["talosconfig", "certificate-monitor"] as const).map((key) => getRoleArn(config, key));
  return buildKeyPolicy(config, [
    allowAccount(config, "Sign", ["kms:Sign"], { ArnEquals: { "aws:PrincipalArn": signers } }),
    allowAccountAndDeployRoles(config, "PublicKey", ["kms:GetPublicKey"], {}),
  ]);
}

/**
 * Builds the policy of a key for snapshots: the copies in a backup region, or the snapshots of isolated nodes. The
 * policy names no role of the cluster, and IAM decides who may use the key through EC2.
 */
export function buildSnapshotKeyPolicy(config: StackConfig, region?: string): PolicyDocument {
  return buildKeyPolicy(config, allowUseThroughEc2(config, region));
}

/**
 * Builds the policy of the key for EBS volumes. The deploy roles, and the principals whose IAM policies allow it, can
 * use the key, but only through EC2. The environment's own Auto Scaling role can use it too.
 */
export function buildVolumesKeyPolicy(config: StackConfig): PolicyDocument {
  const autoscaling = { AWS: getAutoScalingRoleArn(config) };
  return buildKeyPolicy(config, [
    ...allowUseThroughEc2(config),
    allowPrincipal("UseByAutoScaling", autoscaling, VOLUME_KEY_ACTIONS, THIS_KEY, {
      StringEquals: { "kms:CallerAccount": config.account.id },
    }),
    allowPrincipal("GrantByAutoScaling", autoscaling, "kms:CreateGrant", THIS_KEY, {
      StringEquals: { "kms:CallerAccount": config.account.id },
      Bool: { "kms:GrantIsForAWSResource": "true" },
    }),
  ]);
}

/**
 * The encryption context value that Secrets Manager sends in place of a secret's ARN when it tests, with the caller's
 * permissions, whether a new secret's key can be used.
 */
const KEY_VALIDATION_CONTEXT = "RequestToValidateKeyAccess";

/**
 * Builds the policy of a key for the secrets whose names start with `secret`. Only the roles in `roleArns` may use the
 * key, and only through Secrets Manager. They get both kms:Decrypt and kms:GenerateDataKey, because writing a secret
 * needs both.
 */
export function buildSecretsKeyPolicy(
  config: StackConfig,
  secret: string,
  roleArns: readonly string[],
): PolicyDocument {
  return buildKeyPolicy(config, [allowUseThroughSecretsManager(config, secret, roleArns)]);
}

/**
 * Builds the policy of the key for control plane machine configurations and for the environment variables of Lambda
 * functions. Lambda encrypts the variables with the permissions of whoever deploys the function, and gives the
 * function's role a grant to read them.
 */
export function buildMachineConfigsKeyPolicy(
  config: StackConfig,
  secret: string,
  roleArns: readonly string[],
): PolicyDocument {
  const throughLambda = { "kms:ViaService": getKmsViaService(config, "lambda") };
  const jobs = [...listScheduledLambdas(config), "talosconfig" as const];
  const byRoles = { ArnEquals: { "aws:PrincipalArn": [...roleArns, ...jobs.map((key) => getRoleArn(config, key))] } };
  const functionArns = (["reconcile", ...jobs] as const).map((key) => getLambdaFunctionArn(config, key));
  return buildKeyPolicy(config, [
    allowUseThroughSecretsManager(config, secret, roleArns),
    allowAccountAndDeployRoles(config, "VariablesThroughLambda", ["kms:Decrypt", "kms:Encrypt"], {
      StringEquals: {
        ...throughLambda,
        "kms:EncryptionContext:aws:lambda:FunctionArn": functionArns,
      },
      ...byRoles,
    }),
    allowAccountAndDeployRoles(config, "GrantThroughLambda", ["kms:CreateGrant"], {
      StringEquals: throughLambda,
      ...byRoles,
    }),
  ]);
}

function allowUseThroughSecretsManager(
  config: StackConfig,
  secret: string,
  roleArns: readonly string[],
): IamPolicyStatement {
  return allowAccountAndDeployRoles(config, "UseThroughSecretsManager", ["kms:Decrypt", "kms:GenerateDataKey"], {
    StringEquals: { "kms:ViaService": getKmsViaService(config, "secretsmanager") },
    StringLike: { "kms:EncryptionContext:SecretARN": [getSecretArnPattern(config, secret), KEY_VALIDATION_CONTEXT] },
    ArnEquals: { "aws:PrincipalArn": roleArns },
  });
}

/** Builds the policy of the key for log groups, the trail's files, and the data of SSM sessions. */
export function buildLogsKeyPolicy(config: StackConfig): PolicyDocument {
  const use = ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:DescribeKey"];
  const logGroupContext = {
    "kms:EncryptionContext:aws:logs:arn": buildArn(config, "logs", `log-group:${getLogGroupOrSecretName(config, "*")}`),
  };
  return buildKeyPolicy(config, [
    allowPrincipal("LogGroups", { Service: getKmsViaService(config, "logs") }, use, THIS_KEY, {
      ArnLike: logGroupContext,
    }),
    // CloudWatch Logs also uses the key on behalf of its caller ("Encrypt log data in CloudWatch Logs", step 2). As in
    // the policy of an AWS managed key, every principal of the account is allowed that use, so only the principal's
    // CloudWatch Logs permissions decide.
    {
      ...allowAccount(config, "UseThroughLogs", use, {
        StringEquals: { "kms:ViaService": getKmsViaService(config, "logs") },
        // The operator has "IfExists" because DescribeKey has no encryption context.
        ArnLikeIfExists: logGroupContext,
      }),
      Principal: { AWS: "*" },
    },
    ...(hasOwnCloudTrail(config) ? buildTrailStatements(config) : []),
    ...(config.access.bastion === undefined ? [] : buildSessionStatements(config)),
  ]);
}

function buildTrailStatements(config: StackConfig): readonly IamPolicyStatement[] {
  const cloudTrail = { Service: "cloudtrail.amazonaws.com" };
  const fromTrail = { "aws:SourceArn": getTrailArn(config) };
  return [
    allowPrincipal("TrailEncrypt", cloudTrail, "kms:GenerateDataKey*", THIS_KEY, {
      StringEquals: { ...fromTrail, "kms:EncryptionContext:aws:cloudtrail:arn": getTrailArn(config) },
    }),
    allowPrincipal("TrailDescribeKey", cloudTrail, "kms:DescribeKey", THIS_KEY, { StringEquals: fromTrail }),
    allowAccount(config, "IncidentsThroughS3", ["kms:GenerateDataKey"], {
      StringEquals: { "kms:ViaService": getKmsViaService(config, "s3") },
      ArnEquals: { "aws:PrincipalArn": listDeployRoleArns(config) },
    }),
    allowAccount(config, "TrailReadThroughS3", ["kms:Decrypt"], {
      StringEquals: { "kms:ViaService": getKmsViaService(config, "s3") },
    }),
  ];
}

/**
 * Builds the key policy statements for SSM sessions. The Session Manager client requests a session's data key with the
 * user's own credentials, and the bastion's agent decrypts it with the bastion's role. Both are direct calls, which
 * kms:ViaService can't limit, so the statements require a session ID in the encryption context.
 */
function buildSessionStatements(config: StackConfig): readonly IamPolicyStatement[] {
  const hasSessionId = { Null: { "kms:EncryptionContext:aws:ssm:SessionId": "false" } };
  return [
    allowAccount(config, "SessionDataKey", ["kms:GenerateDataKey"], hasSessionId),
    allowAccount(config, "SessionDecryptOnBastion", ["kms:Decrypt"], {
      ...hasSessionId,
      ArnEquals: { "aws:PrincipalArn": getRoleArn(config, "bastion") },
    }),
  ];
}

/**
 * Builds the policy of the key that encrypts the objects of one backups bucket, through S3. IAM decides who may write
 * and restore, including the replication role.
 */
export function buildBackupsKeyPolicy(config: StackConfig, bucket: string): PolicyDocument {
  // The only use of this key outside S3 is to encrypt and decrypt the age file key of each etcd snapshot. This lets the
  // restore test and the deploy role decrypt snapshots without a user's age identity.
  const limitToRoles = (roleArns: string | readonly string[]): IamConditionBlock => ({
    StringEquals: RESTORE_TEST_KMS_CONDITION,
    ArnEquals: { "aws:PrincipalArn": roleArns },
  });
  const readers = [getRoleArn(config, "restore-test"), ...listDeployRoleArns(config)];
  return buildKeyPolicy(config, [
    ...(config.backups === undefined
      ? []
      : [
          allowAccount(config, "WrapFileKeys", ["kms:Encrypt"], limitToRoles(getRoleArn(config, "etcd-backup"))),
          // The deploy roles are named, because their own policies may have no room for another statement. They gain
          // nothing that they couldn't get by rewriting the restore test's function.
          allowAccountAndDeployRoles(config, "OpenFileKeys", ["kms:Decrypt"], limitToRoles(readers)),
        ]),
    allowAccount(
      config,
      "UseThroughS3",
      ["kms:Decrypt", "kms:GenerateDataKey"],
      buildS3Condition(config, bucket, config.account.region),
    ),
  ]);
}

/**
 * Builds the policy of a backup replica's key. Only the replication role may encrypt with the key, and everyone whom
 * IAM allows to read can decrypt with it to restore.
 */
export function buildBackupReplicaKmsKeyPolicy(config: StackConfig, bucket: string, region: string): PolicyDocument {
  const condition = buildS3Condition(config, bucket, region);
  return buildKeyPolicy(config, [
    allowAccount(config, "ReplicateThroughS3", ["kms:Encrypt", "kms:GenerateDataKey"], {
      ...condition,
      ArnEquals: { "aws:PrincipalArn": getRoleArn(config, "backup-replication") },
    }),
    allowAccount(config, "RestoreThroughS3", ["kms:Decrypt"], condition),
  ]);
}

/**
 * Returns the condition that limits a key to S3's use for one bucket. The encryption context is the bucket's ARN if the
 * bucket has a bucket key, and otherwise the object's ARN.
 */
function buildS3Condition(config: StackConfig, bucket: string, region: string) {
  const context = [buildBucketArn(config, bucket), `${buildBucketArn(config, bucket)}/*`];
  return {
    StringEquals: { "kms:ViaService": getKmsViaService(config, "s3", region) },
    ArnLike: { "kms:EncryptionContext:aws:s3:arn": context },
  };
}

/**
 * Builds the policy of the key for the alarm topic's messages. According to AWS, neither aws:SourceAccount nor
 * aws:SourceArn reaches KMS when EventBridge publishes to an encrypted topic, so such a condition would drop every
 * alarm without an error. Instead, the encryption context limits the key to the alarm topic.
 */
export function buildAlarmsKeyPolicy(config: StackConfig): PolicyDocument {
  const use = ["kms:Decrypt", "kms:GenerateDataKey*"];
  const topicContext = { "kms:EncryptionContext:aws:sns:topicArn": getAlarmTopicArn(config) };
  return buildKeyPolicy(config, [
    allowPrincipal("EventBridge", { Service: "events.amazonaws.com" }, use, THIS_KEY, { StringEquals: topicContext }),
    allowPrincipal("CloudWatchAlarms", { Service: "cloudwatch.amazonaws.com" }, use, THIS_KEY, {
      StringEquals: { ...topicContext, "aws:SourceAccount": config.account.id },
    }),
    allowAccount(config, "PublishThroughSns", use, {
      StringEquals: { ...topicContext, "kms:ViaService": getKmsViaService(config, "sns") },
    }),
  ]);
}
