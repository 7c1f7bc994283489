/**
 * Builds the IAM policies of the `reconcile` Lambda function, except the policy for reading machine configurations.
 * Also builds the runtime policy that all Lambda functions need.
 */
import type { StackConfig } from "../../config/schema/schema";
import {
  ETCD_STARTED_MARKERS_S3_PREFIX,
  getLambdaFunctionArn,
  getLogGroupArn,
  type LambdaFunctionShortName,
} from "../arns";
import { listGatewayTargetGroupNames } from "../control-plane/cluster-target";
import { requireEnvironmentResourceTag } from "../deploy-role/grant";
import { buildArn, buildBucketArn, getBucketName, getPhysicalName } from "../names";
import { planApiLoadBalancers } from "../network/api-load-balancer";
import { listAutoHealPools } from "../nodes";
import { buildAutoHealStatements } from "./healing-policy";
import { allowActions, buildPolicyDocument, type IamPolicyStatement, type PolicyDocument } from "./iam-document";
import { limitKmsKeyUseToBuckets } from "./role-policies";

/**
 * Builds the IAM policy for finding this environment's control plane nodes, reading their consoles and repairing them.
 * AWS can't limit the Describe actions to a resource.
 */
export function buildFindAndRepairControlPlanePolicy(config: StackConfig): PolicyDocument {
  return buildPolicyDocument(
    // DescribeVolumes finds the volumes that would stay behind after a destroy.
    allowActions("Find", ["ec2:DescribeInstances", "ec2:DescribeVolumes"], "*"),
    allowActions(
      "ReadConsoles",
      ["ec2:GetConsoleOutput"],
      buildArn(config, "ec2", "instance/*"),
      requireEnvironmentResourceTag(config, { "aws:ResourceTag/palisade:role": "control-plane" }),
    ),
    ...buildAutoHealStatements(config),
  );
}

/**
 * Builds the IAM policy for the marker object that records that etcd was started. The marker can be read, and created
 * if it doesn't exist, but not changed or deleted.
 */
export function buildEtcdStartedMarkerPolicy(config: StackConfig): PolicyDocument {
  const bucket = buildBucketArn(config, getBucketName(config, "backups"));
  const markers = `${bucket}/${ETCD_STARTED_MARKERS_S3_PREFIX}*`;
  return buildPolicyDocument(
    allowActions("ReadMarker", ["s3:GetObject"], markers),
    allowActions("MakeMarkerOnce", ["s3:PutObject"], markers, { Null: { "s3:if-none-match": "false" } }),
    // The role needs s3:ListBucket so that S3 answers 404 instead of 403 when the marker object doesn't exist. S3 makes
    // that permission check without an `s3:prefix` key, so the condition uses "IfExists".
    allowActions("MissMarker", ["s3:ListBucket"], bucket, {
      StringLikeIfExists: { "s3:prefix": `${ETCD_STARTED_MARKERS_S3_PREFIX}*` },
    }),
    allowActions(
      "MarkerKey",
      ["kms:Decrypt", "kms:GenerateDataKey"],
      buildArn(config, "kms", "key/*"),
      limitKmsKeyUseToBuckets(config, [{ region: config.account.region, bucket }]),
    ),
  );
}

const INTERFACE_CHANGES = [
  "ec2:AssignPrivateIpAddresses",
  "ec2:CreateNetworkInterface",
  "ec2:DeleteNetworkInterface",
  "ec2:UnassignPrivateIpAddresses",
] as const;
const INTERFACE_READS = ["ec2:DescribeNetworkInterfaces", "ec2:DescribeSubnets"] as const;

/**
 * The actions that `protection.functionBoundRoles` limits to a role's own function. kms:Decrypt can't be among them,
 * because Lambda decrypts a function's environment variables without a source function ARN.
 */
export const FUNCTION_BOUND_ACTIONS: readonly string[] = ["kms:Sign", "secretsmanager:GetSecretValue"];

/**
 * Builds the IAM policy with which Lambda, using a function's own role, connects the function to its subnets and writes
 * its log. The permissions can't be limited to certain network interfaces, because Lambda rejects such a role. The
 * function's code has the same credentials, so the policy explicitly denies the EC2 actions to that code.
 */
export function buildLambdaRuntimePolicy(config: StackConfig, key: LambdaFunctionShortName): PolicyDocument {
  const arn = getLambdaFunctionArn(config, key);
  // AWS doesn't document whether the source ARN has a qualifier if the caller names one, as `up` does with $LATEST.
  const ownFunction = { "lambda:SourceFunctionArn": [arn, `${arn}:*`] };
  const denyFunctionCode: IamPolicyStatement = {
    Sid: "NotByItsCode",
    Effect: "Deny",
    Action: [...INTERFACE_CHANGES, ...INTERFACE_READS],
    Resource: "*",
    Condition: { ArnLike: ownFunction },
  };
  // This statement must not get a policy of its own. Pulumi deletes a resource only at the end of a run, which waits for
  // the `reconcile` function, so a denial of that function could not be removed.
  const denyOtherFunctions: IamPolicyStatement = {
    Sid: "OwnFunctionOnly",
    Effect: "Deny",
    Action: FUNCTION_BOUND_ACTIONS,
    Resource: "*",
    Condition: { ArnNotLike: ownFunction },
  };
  const inAccount = buildArn(config, "ec2", "*");
  // In an existing VPC the ARN matches any account, because the ARN of a shared subnet contains its owner's account.
  const resources = config.network.vpcId === undefined ? inAccount : inAccount.replace(`:${config.account.id}:`, ":*:");
  return buildPolicyDocument(
    allowActions("ConnectToVpc", INTERFACE_CHANGES, resources),
    allowActions("FindConnections", INTERFACE_READS, "*"),
    denyFunctionCode,
    allowActions("WriteLog", ["logs:CreateLogStream", "logs:PutLogEvents"], `${getLogGroupArn(config, key)}:*`),
    ...(config.protection.functionBoundRoles ? [denyOtherFunctions] : []),
  );
}

/**
 * Builds the IAM policy for the lifecycle hooks of worker groups, through which the Lambda function reports that a new
 * instance is Ready, or that an old instance is drained. It also allows canceling an instance refresh and, if a pool
 * has `autoHeal`, reporting an instance as unhealthy.
 */
export function buildWorkerLifecyclePolicy(config: StackConfig): PolicyDocument {
  const groups = `autoScalingGroup:*:autoScalingGroupName/${getPhysicalName(config, "worker")}-*`;
  const heals = listAutoHealPools(config).length > 0;
  return buildPolicyDocument(
    allowActions("FindGroups", ["autoscaling:DescribeAutoScalingGroups", "autoscaling:DescribeInstanceRefreshes"], "*"),
    allowActions(
      "Finish",
      [
        "autoscaling:CancelInstanceRefresh",
        "autoscaling:CompleteLifecycleAction",
        "autoscaling:RecordLifecycleActionHeartbeat",
        ...(heals ? ["autoscaling:SetInstanceHealth"] : []),
      ],
      buildArn(config, "autoscaling", groups),
    ),
  );
}

/**
 * Builds the IAM policy for registering and deregistering control plane and gateway nodes as load balancer targets, and
 * for taking a backup before a member leaves etcd.
 */
export function buildTargetGroupAndEtcdBackupPolicy(config: StackConfig): PolicyDocument {
  const groups = planApiLoadBalancers(config)
    .map(({ targetGroupName }) => targetGroupName)
    .concat(listGatewayTargetGroupNames(getPhysicalName(config)))
    .map((name) => buildArn(config, "elasticloadbalancing", `targetgroup/${name}/*`));
  return buildPolicyDocument(
    allowActions(
      "Find",
      ["elasticloadbalancing:DescribeTargetGroups", "elasticloadbalancing:DescribeTargetHealth"],
      "*",
    ),
    allowActions(
      "Register",
      ["elasticloadbalancing:DeregisterTargets", "elasticloadbalancing:RegisterTargets"],
      groups,
    ),
    ...(config.backups === undefined
      ? []
      : [allowActions("BackUp", ["lambda:InvokeFunction"], getLambdaFunctionArn(config, "etcd-backup"))]),
  );
}
