/**
 * Builds the IAM policies of the `reconcile` Lambda function, except the policy for reading machine configurations.
 * Also builds the runtime policy that all Lambda functions need.
 */
import type { StackConfig } from "../../config/schema/schema";
import { CLUSTER_MARKERS, type FunctionKey, functionArn, logGroupArn } from "../arns";
import { listGatewayTargetGroups } from "../control-plane/cluster-target";
import { own } from "../deploy-role/grant";
import { arn, bucketArn, bucketName, physicalName } from "../names";
import { planApiLoadBalancers } from "../network/api-load-balancer";
import { listHealingStatements } from "./healing-policy";
import { allow, type PolicyDocument, policy, type Statement } from "./iam-document";
import { keyOfBuckets } from "./role-policies";

/**
 * Builds the IAM policy for finding this environment's control plane nodes, reading their consoles and repairing them.
 * AWS can't limit the Describe actions to a resource.
 */
export function controlPlaneReading(config: StackConfig): PolicyDocument {
  return policy(
    // DescribeVolumes finds the volumes that would stay behind after a destroy.
    allow("Find", ["ec2:DescribeInstances", "ec2:DescribeVolumes"], "*"),
    allow(
      "ReadConsoles",
      ["ec2:GetConsoleOutput"],
      arn(config, "ec2", "instance/*"),
      own(config, { "aws:ResourceTag/palisade:role": "control-plane" }),
    ),
    ...listHealingStatements(config),
  );
}

/**
 * Builds the IAM policy for the marker object that records that etcd was started. The marker can be read, and created
 * if it doesn't exist, but not changed or deleted.
 */
export function clusterMarking(config: StackConfig): PolicyDocument {
  const bucket = bucketArn(config, bucketName(config, "backups"));
  const markers = `${bucket}/${CLUSTER_MARKERS}*`;
  return policy(
    allow("ReadMarker", ["s3:GetObject"], markers),
    allow("MakeMarkerOnce", ["s3:PutObject"], markers, { Null: { "s3:if-none-match": "false" } }),
    // Without s3:ListBucket, S3 reports a missing marker as forbidden. For that check, the request has no prefix.
    allow("MissMarker", ["s3:ListBucket"], bucket, { StringLikeIfExists: { "s3:prefix": `${CLUSTER_MARKERS}*` } }),
    allow(
      "MarkerKey",
      ["kms:Decrypt", "kms:GenerateDataKey"],
      arn(config, "kms", "key/*"),
      keyOfBuckets(config, [{ region: config.account.region, bucket }]),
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
 * Builds the IAM policy with which Lambda connects a function to its subnets and writes its log, using the function's
 * own role. Lambda rejects a role that may change only certain network interfaces. The function's code has the same
 * credentials, so the policy denies the code the actions that only Lambda itself needs.
 */
export function lambdaRuntime(config: StackConfig, key: FunctionKey): PolicyDocument {
  const code: Statement = {
    Sid: "NotByItsCode",
    Effect: "Deny",
    Action: [...INTERFACE_CHANGES, ...INTERFACE_READS],
    Resource: "*",
    Condition: { ArnEquals: { "lambda:SourceFunctionArn": functionArn(config, key) } },
  };
  const inAccount = arn(config, "ec2", "*");
  // In an existing VPC the ARN matches any account, because the ARN of a shared subnet contains its owner's account.
  const resources = config.network.vpcId === undefined ? inAccount : inAccount.replace(`:${config.account.id}:`, ":*:");
  return policy(
    allow("ConnectToVpc", INTERFACE_CHANGES, resources),
    allow("FindConnections", INTERFACE_READS, "*"),
    code,
    allow("WriteLog", ["logs:CreateLogStream", "logs:PutLogEvents"], `${logGroupArn(config, key)}:*`),
  );
}

/**
 * Builds the IAM policy for the lifecycle hooks of worker groups, through which the Lambda function reports that a new
 * instance is Ready, or that an old instance is drained. It also allows canceling an instance refresh.
 */
export function workerDepartures(config: StackConfig): PolicyDocument {
  const groups = `autoScalingGroup:*:autoScalingGroupName/${physicalName(config, "worker")}-*`;
  return policy(
    allow("FindGroups", ["autoscaling:DescribeAutoScalingGroups"], "*"),
    allow(
      "Finish",
      [
        "autoscaling:CancelInstanceRefresh",
        "autoscaling:CompleteLifecycleAction",
        "autoscaling:RecordLifecycleActionHeartbeat",
      ],
      arn(config, "autoscaling", groups),
    ),
  );
}

/**
 * Builds the IAM policy for registering and deregistering control plane and gateway nodes as load balancer targets, and
 * for taking a backup before a member leaves etcd.
 */
export function allowMemberRemoval(config: StackConfig): PolicyDocument {
  const groups = planApiLoadBalancers(config)
    .map(({ targetGroupName }) => targetGroupName)
    .concat(listGatewayTargetGroups(physicalName(config)))
    .map((name) => arn(config, "elasticloadbalancing", `targetgroup/${name}/*`));
  return policy(
    allow("Find", ["elasticloadbalancing:DescribeTargetGroups", "elasticloadbalancing:DescribeTargetHealth"], "*"),
    allow("Register", ["elasticloadbalancing:DeregisterTargets", "elasticloadbalancing:RegisterTargets"], groups),
    ...(config.backups === undefined
      ? []
      : [allow("BackUp", ["lambda:InvokeFunction"], functionArn(config, "etcd-backup"))]),
  );
}
