/**
 * Builds the policies of the environment's KMS keys. Use of a key is granted to a service, through a service
 * (kms:ViaService) or to a named role. The account root gets no general use of a key, only its administration.
 */
import type { StackConfig } from "../../config/schema/schema";
import {
  autoscalingRoleArn,
  deployRoleArns,
  functionArn,
  hasOwnTrail,
  type JobKey,
  jobsOf,
  RESTORE_TEST_CONDITION,
  roleArnOf,
  secretArnPattern,
  topicArn,
  trailArn,
  viaService,
} from "../arns";
import { arn, bucketArn, pathName, rootArn } from "../names";
import { allowFor, type ConditionBlock, type PolicyDocument, policy, type Statement } from "./iam-document";

/**
 * The actions that the account's IAM administrators get on every key. They can manage the key's whole lifecycle, but
 * not use the key. Without these actions, only AWS Support could repair a key with a wrong policy. With kms:*, any
 * administrator could decrypt.
 */
export const KEY_ADMINISTRATION = [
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

const VOLUME_USE = ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:DescribeKey"] as const;

/** The `Resource` of a key policy's statements, in which "*" means the key itself. */
const THIS_KEY = "*";

/**
 * Returns a principal with the account root, which delegates to IAM policies, and the deploy roles by name. The deploy
 * roles' IAM policies recognize the environment's keys by a tag, but a new key's tag may take five minutes to take
 * effect. If the roles weren't named here, the first `up` would be denied access to the keys that it has just created.
 */
function accountAndProgram(config: StackConfig): NonNullable<Statement["Principal"]> {
  return { AWS: [rootArn(config), ...deployRoleArns(config)] };
}

/**
 * Builds a statement that allows the account and also names the deploy roles. It is meant for uses that `up` itself
 * needs, such as creating volumes or secrets with a new key.
 */
function forProgramToo(config: StackConfig, sid: string, actions: readonly string[], when: ConditionBlock): Statement {
  return { ...forAccount(config, sid, actions, when), Principal: accountAndProgram(config) };
}

/** Builds a key policy from the administration statement and the given statements for using the key. */
function keyPolicy(config: StackConfig, use: readonly Statement[]): PolicyDocument {
  return policy(allowFor("Administration", accountAndProgram(config), KEY_ADMINISTRATION, THIS_KEY), ...use);
}

/**
 * Builds a statement that allows the account's principals, as far as their own IAM policies allow. Naming the account
 * root as the principal delegates the decision to IAM.
 */
function forAccount(
  config: StackConfig,
  sid: string,
  actions: readonly string[],
  condition: ConditionBlock,
): Statement {
  return allowFor(sid, { AWS: rootArn(config) }, actions, THIS_KEY, {
    ...condition,
    StringEquals: { "kms:CallerAccount": config.account.id, ...condition["StringEquals"] },
  });
}

function ec2Use(config: StackConfig, region: string = config.account.region): readonly Statement[] {
  const throughEc2 = { "kms:ViaService": viaService(config, "ec2", region) };
  return [
    forProgramToo(config, "UseThroughEc2", VOLUME_USE, { StringEquals: throughEc2 }),
    forProgramToo(config, "GrantThroughEc2", ["kms:CreateGrant"], {
      StringEquals: throughEc2,
      Bool: { "kms:GrantIsForAWSResource": "true" },
    }),
  ];
}

/**
 * Builds the policy of the key that signs certificates for the Talos API. Only two Lambda functions may sign, and the
 * program reads the public key.
 */
export function signingKeyPolicy(config: StackConfig): PolicyDocument {
  const signers = (["talosconfig", "certificate-monitor"] as const).map((key) => roleArnOf(config, key));
  return keyPolicy(config, [
    forAccount(config, "Sign", ["kms:Sign"], { ArnEquals: { "aws:PrincipalArn": signers } }),
    forProgramToo(config, "PublicKey", ["kms:GetPublicKey"], {}),
  ]);
}

/**
 * Builds the policy of a key for snapshots: the copies in a backup region, or the snapshots of isolated nodes. The
 * policy names no role of the cluster, and IAM decides who may use the key through EC2.
 */
export function buildSnapshotKeyPolicy(config: StackConfig, region?: string): PolicyDocument {
  return keyPolicy(config, ec2Use(config, region));
}

/**
 * Builds the policy of the key for EBS volumes. Everyone who may launch instances can use the key, but only through
 * EC2. The environment's own Auto Scaling role can use it too.
 */
export function volumesKeyPolicy(config: StackConfig): PolicyDocument {
  const autoscaling = { AWS: autoscalingRoleArn(config) };
  return keyPolicy(config, [
    ...ec2Use(config),
    allowFor("UseByAutoScaling", autoscaling, VOLUME_USE, THIS_KEY, {
      StringEquals: { "kms:CallerAccount": config.account.id },
    }),
    allowFor("GrantByAutoScaling", autoscaling, "kms:CreateGrant", THIS_KEY, {
      StringEquals: { "kms:CallerAccount": config.account.id },
      Bool: { "kms:GrantIsForAWSResource": "true" },
    }),
  ]);
}

/**
 * The encryption context value that Secrets Manager sends in place of a secret's ARN when it tests, with the caller's
 * permissions, whether a new secret's key can be used.
 */
const KEY_TEST = "RequestToValidateKeyAccess";

/**
 * Builds the policy of a key for the secrets whose names start with `secret`. Only the named roles may use the key, and
 * only through Secrets Manager. Writing a secret needs both kms:Decrypt and kms:GenerateDataKey.
 */
export function secretsKeyPolicy(config: StackConfig, secret: string, roleArns: readonly string[]): PolicyDocument {
  return keyPolicy(config, [secretUse(config, secret, roleArns)]);
}

/**
 * Builds the policy of the key for control plane machine configurations and for the environment variables of Lambda
 * functions. Lambda encrypts the variables with the permissions of whoever deploys the function, and gives the
 * function's role a grant to read them.
 */
export function machineConfigsKeyPolicy(
  config: StackConfig,
  secret: string,
  roleArns: readonly string[],
): PolicyDocument {
  const throughLambda = { "kms:ViaService": viaService(config, "lambda") };
  const jobs = [...jobsOf(config), "talosconfig" as const];
  const byRoles = { ArnEquals: { "aws:PrincipalArn": [...roleArns, ...jobs.map((key) => roleArnOf(config, key))] } };
  const functionArns = (["reconcile", ...jobs] as const).map((key) => functionArn(config, key));
  return keyPolicy(config, [
    secretUse(config, secret, roleArns),
    forProgramToo(config, "VariablesThroughLambda", ["kms:Decrypt", "kms:Encrypt"], {
      StringEquals: {
        ...throughLambda,
        "kms:EncryptionContext:aws:lambda:FunctionArn": functionArns,
      },
      ...byRoles,
    }),
    forProgramToo(config, "GrantThroughLambda", ["kms:CreateGrant"], { StringEquals: throughLambda, ...byRoles }),
  ]);
}

function secretUse(config: StackConfig, secret: string, roleArns: readonly string[]): Statement {
  return forProgramToo(config, "UseThroughSecretsManager", ["kms:Decrypt", "kms:GenerateDataKey"], {
    StringEquals: { "kms:ViaService": viaService(config, "secretsmanager") },
    StringLike: { "kms:EncryptionContext:SecretARN": [secretArnPattern(config, secret), KEY_TEST] },
    ArnEquals: { "aws:PrincipalArn": roleArns },
  });
}

/** Builds the policy of the key for log groups, the trail's files, and the data of SSM sessions. */
export function logsKeyPolicy(config: StackConfig): PolicyDocument {
  const use = ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:DescribeKey"];
  const ofLogGroups = {
    "kms:EncryptionContext:aws:logs:arn": arn(config, "logs", `log-group:${pathName(config, "*")}`),
  };
  return keyPolicy(config, [
    allowFor("LogGroups", { Service: viaService(config, "logs") }, use, THIS_KEY, { ArnLike: ofLogGroups }),
    // CloudWatch Logs also uses the key on behalf of its caller ("Encrypt log data in CloudWatch Logs", step 2). As in
    // the policy of an AWS managed key, every principal of the account is allowed that use, so only the principal's
    // CloudWatch Logs permissions decide.
    {
      ...forAccount(config, "UseThroughLogs", use, {
        StringEquals: { "kms:ViaService": viaService(config, "logs") },
        // The operator has "IfExists" because DescribeKey has no encryption context.
        ArnLikeIfExists: ofLogGroups,
      }),
      Principal: { AWS: "*" },
    },
    ...(hasOwnTrail(config) ? trailStatements(config) : []),
    ...(config.access.bastion === undefined ? [] : sessionStatements(config)),
  ]);
}

function trailStatements(config: StackConfig): readonly Statement[] {
  const cloudTrail = { Service: "cloudtrail.amazonaws.com" };
  const fromTrail = { "aws:SourceArn": trailArn(config) };
  return [
    allowFor("TrailEncrypt", cloudTrail, "kms:GenerateDataKey*", THIS_KEY, {
      StringEquals: { ...fromTrail, "kms:EncryptionContext:aws:cloudtrail:arn": trailArn(config) },
    }),
    allowFor("TrailDescribeKey", cloudTrail, "kms:DescribeKey", THIS_KEY, { StringEquals: fromTrail }),
    forAccount(config, "IncidentsThroughS3", ["kms:GenerateDataKey"], {
      StringEquals: { "kms:ViaService": viaService(config, "s3") },
      ArnEquals: { "aws:PrincipalArn": deployRoleArns(config) },
    }),
    forAccount(config, "TrailReadThroughS3", ["kms:Decrypt"], {
      StringEquals: { "kms:ViaService": viaService(config, "s3") },
    }),
  ];
}

/**
 * Builds the key policy statements for SSM sessions. The Session Manager client requests a session's data key with the
 * user's own credentials, and the bastion's agent decrypts it with the bastion's role. Both are direct calls, which
 * kms:ViaService can't limit, so the statements require a session ID in the encryption context.
 */
function sessionStatements(config: StackConfig): readonly Statement[] {
  const ofSession = { Null: { "kms:EncryptionContext:aws:ssm:SessionId": "false" } };
  return [
    forAccount(config, "SessionDataKey", ["kms:GenerateDataKey"], ofSession),
    forAccount(config, "SessionDecryptOnBastion", ["kms:Decrypt"], {
      ...ofSession,
      ArnEquals: { "aws:PrincipalArn": roleArnOf(config, "bastion") },
    }),
  ];
}

/**
 * Builds the policy of the key that encrypts the objects of one backups bucket, through S3. IAM decides who may write
 * and restore, including the replication role.
 */
export function backupsKeyPolicy(config: StackConfig, bucket: string): PolicyDocument {
  // File keys are the only direct use of this key. They let the restore test decrypt snapshots without a user's age
  // identity.
  const fileKeys = (sid: string, action: string, role: JobKey) =>
    forAccount(config, sid, [action], {
      StringEquals: RESTORE_TEST_CONDITION,
      ArnEquals: { "aws:PrincipalArn": roleArnOf(config, role) },
    });
  return keyPolicy(config, [
    ...(config.backups === undefined
      ? []
      : [
          fileKeys("WrapFileKeys", "kms:Encrypt", "etcd-backup"),
          fileKeys("OpenFileKeys", "kms:Decrypt", "restore-test"),
        ]),
    forAccount(
      config,
      "UseThroughS3",
      ["kms:Decrypt", "kms:GenerateDataKey"],
      throughS3(config, bucket, config.account.region),
    ),
  ]);
}

/**
 * Builds the policy of a backup replica's key. Only the replication role may encrypt with the key, and everyone whom
 * IAM allows to read can decrypt with it to restore.
 */
export function replicaKeyPolicy(config: StackConfig, bucket: string, region: string): PolicyDocument {
  const condition = throughS3(config, bucket, region);
  return keyPolicy(config, [
    forAccount(config, "ReplicateThroughS3", ["kms:Encrypt", "kms:GenerateDataKey"], {
      ...condition,
      ArnEquals: { "aws:PrincipalArn": roleArnOf(config, "backup-replication") },
    }),
    forAccount(config, "RestoreThroughS3", ["kms:Decrypt"], condition),
  ]);
}

/**
 * Returns the condition that limits a key to S3's use for one bucket. The encryption context is the bucket's ARN if the
 * bucket has a bucket key, and otherwise the object's ARN.
 */
function throughS3(config: StackConfig, bucket: string, region: string) {
  const context = [bucketArn(config, bucket), `${bucketArn(config, bucket)}/*`];
  return {
    StringEquals: { "kms:ViaService": viaService(config, "s3", region) },
    ArnLike: { "kms:EncryptionContext:aws:s3:arn": context },
  };
}

/**
 * Builds the policy of the key for the alarm topic's messages. According to AWS, neither aws:SourceAccount nor
 * aws:SourceArn reaches KMS when EventBridge publishes to an encrypted topic, so such a condition would drop every
 * alarm without an error. Instead, the encryption context limits the key to the alarm topic.
 */
export function alarmsKeyPolicy(config: StackConfig): PolicyDocument {
  const use = ["kms:Decrypt", "kms:GenerateDataKey*"];
  const ofTopic = { "kms:EncryptionContext:aws:sns:topicArn": topicArn(config) };
  return keyPolicy(config, [
    allowFor("EventBridge", { Service: "events.amazonaws.com" }, use, THIS_KEY, { StringEquals: ofTopic }),
    allowFor("CloudWatchAlarms", { Service: "cloudwatch.amazonaws.com" }, use, THIS_KEY, {
      StringEquals: { ...ofTopic, "aws:SourceAccount": config.account.id },
    }),
    forAccount(config, "PublishThroughSns", use, {
      StringEquals: { ...ofTopic, "kms:ViaService": viaService(config, "sns") },
    }),
  ]);
}
