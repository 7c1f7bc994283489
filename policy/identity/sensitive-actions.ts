/**
 * Lists the IAM actions that read or change data, run code, open a session or grant access, with the ARN formats of
 * their resources. The selection is Palisade's. test/policy/identity/sensitive-actions.test.ts compares the names and
 * ARN formats with AWS's Service Authorization Reference. Actions that only accept `Resource: "*"` are not listed.
 */
import { matchesWildcard } from "../stack/wildcard";

/** The sensitive IAM actions of one service that apply to the same kind of resource. */
export interface SensitiveActions {
  readonly actions: readonly string[];
  /** The word for the kind of resource in messages, such as "bucket" in "every bucket". */
  readonly noun: string;
  /** The ARN formats of the resources, written as "<service>:<resource>" with NAME for each variable part. */
  readonly formats: readonly string[];
}

function define(prefix: string, noun: string, formats: string, names: string): SensitiveActions {
  return { actions: names.split(/\s+/).map((name) => `${prefix}:${name}`), noun, formats: formats.split(" ") };
}

/** The IAM actions that replace a Lambda function's code or configuration, and so can run any code with its role. */
export const FUNCTION_CODE = define(
  "lambda",
  "function",
  "lambda:function:NAME",
  "UpdateFunctionCode UpdateFunctionConfiguration",
);

export const SENSITIVE_ACTIONS: readonly SensitiveActions[] = [
  define(
    "s3",
    "bucket",
    "s3:NAME/NAME",
    `GetObject GetObjectVersion PutObject DeleteObject DeleteObjectVersion ReplicateObject ReplicateDelete PutObjectAcl
    PutObjectVersionAcl PutObjectRetention PutObjectLegalHold BypassGovernanceRetention`,
  ),
  define(
    "s3",
    "bucket",
    "s3:NAME",
    `DeleteBucket PutBucketPolicy DeleteBucketPolicy PutBucketAcl PutBucketPublicAccessBlock PutBucketVersioning
    PutLifecycleConfiguration PutReplicationConfiguration`,
  ),
  define(
    "dynamodb",
    "table",
    "dynamodb:table/NAME",
    `GetItem BatchGetItem Query Scan PutItem UpdateItem DeleteItem BatchWriteItem PartiQLSelect PartiQLInsert
    PartiQLUpdate PartiQLDelete ExportTableToPointInTime DeleteTable PutResourcePolicy`,
  ),
  define("dynamodb", "table", "dynamodb:table/NAME/index/NAME", "Query Scan PartiQLSelect"),
  define("dynamodb", "table", "dynamodb:table/NAME/stream/NAME", "GetRecords"),
  define(
    "sqs",
    "queue",
    "sqs:NAME",
    "ReceiveMessage SendMessage DeleteMessage PurgeQueue DeleteQueue AddPermission SetQueueAttributes",
  ),
  // sns:Publish is not listed, because sending a text message to a phone number needs it on every resource: a phone
  // number has no ARN.
  define("sns", "topic", "sns:NAME", "Subscribe DeleteTopic AddPermission SetTopicAttributes"),
  define("kinesis", "stream", "kinesis:stream/NAME", "GetRecords PutRecord PutRecords DeleteStream PutResourcePolicy"),
  define("firehose", "stream", "firehose:deliverystream/NAME", "PutRecord PutRecordBatch UpdateDestination"),
  define("kafka-cluster", "topic", "kafka:topic/NAME/NAME/NAME", "ReadData WriteData DeleteTopic"),
  define(
    "secretsmanager",
    "secret",
    "secretsmanager:secret:NAME",
    "GetSecretValue PutSecretValue UpdateSecret DeleteSecret PutResourcePolicy DeleteResourcePolicy",
  ),
  define(
    "kms",
    "key",
    "kms:key/NAME",
    "Decrypt ReEncryptFrom Sign CreateGrant PutKeyPolicy DisableKey ScheduleKeyDeletion",
  ),
  define(
    "ssm",
    "parameter",
    "ssm:parameter/NAME",
    "GetParameter GetParameters GetParametersByPath GetParameterHistory PutParameter DeleteParameter DeleteParameters",
  ),
  define(
    "logs",
    "log group",
    "logs:log-group:NAME",
    "FilterLogEvents StartQuery StartLiveTail CreateExportTask PutSubscriptionFilter DeleteLogGroup",
  ),
  define("logs", "log group", "logs:log-group:NAME:log-stream:NAME", "GetLogEvents DeleteLogStream"),
  define("rds-db", "database", "rds-db:dbuser:NAME/NAME", "connect"),
  define("rds-data", "database", "rds:cluster:NAME", "ExecuteStatement BatchExecuteStatement"),
  define("rds", "database", "rds:db:NAME", "ModifyDBInstance DeleteDBInstance DownloadDBLogFilePortion"),
  define("rds", "database", "rds:cluster:NAME", "ModifyDBCluster DeleteDBCluster"),
  define(
    "rds",
    "snapshot",
    "rds:snapshot:NAME",
    "ModifyDBSnapshotAttribute RestoreDBInstanceFromDBSnapshot DeleteDBSnapshot",
  ),
  define("redshift", "database", "redshift:dbuser:NAME/NAME", "GetClusterCredentials"),
  define("elasticache", "cache", "elasticache:replicationgroup:NAME elasticache:serverlesscache:NAME", "Connect"),
  define("es", "domain", "es:domain/NAME", "ESHttpGet ESHttpPost ESHttpPut ESHttpPatch ESHttpDelete"),
  define(
    "elasticfilesystem",
    "file system",
    "elasticfilesystem:file-system/NAME",
    "ClientMount ClientWrite ClientRootAccess DeleteFileSystem PutFileSystemPolicy",
  ),
  define("ebs", "snapshot", "ec2:snapshot/NAME", "GetSnapshotBlock"),
  define("ec2", "snapshot", "ec2:snapshot/NAME", "ModifySnapshotAttribute DeleteSnapshot"),
  define("ec2", "volume", "ec2:volume/NAME", "AttachVolume CreateSnapshot CreateSnapshots DeleteVolume"),
  define(
    "cognito-idp",
    "user pool",
    "cognito-idp:userpool/NAME",
    "ListUsers AdminGetUser AdminCreateUser AdminSetUserPassword AdminDeleteUser",
  ),

  FUNCTION_CODE,
  // lambda:GetFunction is sensitive because it returns the function's code and environment variables.
  define(
    "lambda",
    "function",
    "lambda:function:NAME",
    "InvokeFunction InvokeFunctionUrl GetFunction AddPermission DeleteFunction",
  ),
  define("ecr", "repository", "ecr:repository/NAME", "PutImage BatchDeleteImage DeleteRepository SetRepositoryPolicy"),
  define("ecs", "task definition", "ecs:task-definition/NAME:NAME", "RunTask StartTask"),
  define("ecs", "service", "ecs:service/NAME/NAME", "UpdateService"),
  define("codebuild", "project", "codebuild:project/NAME", "StartBuild UpdateProject"),
  define("cloudformation", "stack", "cloudformation:stack/NAME/NAME", "UpdateStack ExecuteChangeSet DeleteStack"),
  define("states", "state machine", "states:stateMachine:NAME", "StartExecution StartSyncExecution UpdateStateMachine"),
  define("glue", "job", "glue:job/NAME", "StartJobRun UpdateJob"),
  define("ec2", "launch template", "ec2:launch-template/NAME", "CreateLaunchTemplateVersion ModifyLaunchTemplate"),
  // Reading instance attributes is sensitive because they include user data, which for a worker holds the token with
  // which it joins the cluster.
  define(
    "ec2",
    "instance",
    "ec2:instance/NAME",
    "DescribeInstanceAttribute GetLaunchTemplateData ModifyInstanceAttribute TerminateInstances",
  ),

  define("sts", "role", "iam:role/NAME", "AssumeRole"),
  define(
    "ssm",
    "instance",
    "ec2:instance/NAME ssm:managed-instance/NAME",
    "StartSession SendCommand CreateAssociation",
  ),
  define("ec2-instance-connect", "instance", "ec2:instance/NAME", "SendSSHPublicKey SendSerialConsoleSSHPublicKey"),
  define("ec2-instance-connect", "endpoint", "ec2:instance-connect-endpoint/NAME", "OpenTunnel"),
  define("ecs", "task", "ecs:task/NAME/NAME", "ExecuteCommand"),
  define("eks", "cluster", "eks:cluster/NAME", "CreateAccessEntry"),
];

/**
 * A resource name that only a wildcard matches, because no real name contains "~". It is used to test whether an ARN
 * pattern covers every resource.
 */
export const ANY_NAME = "~".repeat(64);

/**
 * Returns whether a `Resource` pattern of an IAM policy matches the resource called `name`, in any partition, region
 * and account. `format` is the resource's ARN format, such as "s3:NAME/NAME".
 */
export function matchesNamed(pattern: string, format: string, name: string): boolean {
  // The missing parts of a shortened ARN count as wildcards, as they do in IAM.
  const [, , service = "*", , , ...rest] = pattern.split(":");
  const [ownService = "", ...parts] = format.split(":");
  if (!matchesWildcard(service, ownService)) return false;
  const wanted = parts.join(":").replace("NAME", name).replaceAll("NAME", ANY_NAME);
  const given = rest.length === 0 ? "*" : rest.join(":");
  if (matchesWildcard(given, wanted)) return true;
  // A pattern for one folder in every bucket still reaches every bucket, so only its bucket part is compared.
  if (format === "s3:NAME/NAME") return given.includes("/") && matchesWildcard(given.replace(/\/.*/s, ""), name);
  // A log group's ARN is also tried with a trailing colon, because the console and the SDKs end it with ":*".
  return ownService === "logs" && matchesWildcard(given, `${wanted}:`);
}
