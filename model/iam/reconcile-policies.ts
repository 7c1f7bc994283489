/** What the role of the function `reconcile` may do besides reading the configurations of control planes. */
import type { StackConfig } from "../../config/schema/schema";
import { CLUSTER_MARKERS, type FunctionKey, functionArn, logGroupArn } from "../arns";
import { listGatewayTargetGroups } from "../control-plane/cluster-target";
import { own } from "../deploy-role/grant";
import { arn, bucketArn, bucketName, physicalName } from "../names";
import { planApiLoadBalancers } from "../network/api-load-balancer";
import { listHealingStatements } from "./healing-policy";
import { allow, type PolicyDocument, policy, type Statement } from "./iam-document";
import { keyOfBuckets } from "./role-policies";

/** Finds this environment's control planes, reads their consoles and repairs them. AWS can't limit the first to a resource. */
export function controlPlaneReading(config: StackConfig): PolicyDocument {
  return policy(
    // Volumes: those that would stay behind after a destroy.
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

/** The record that etcd was started: it can be created if it doesn't exist, but not changed or deleted. */
export function clusterMarking(config: StackConfig): PolicyDocument {
  const bucket = bucketArn(config, bucketName(config, "backups"));
  const markers = `${bucket}/${CLUSTER_MARKERS}*`;
  return policy(
    allow("ReadMarker", ["s3:GetObject"], markers),
    allow("MakeMarkerOnce", ["s3:PutObject"], markers, { Null: { "s3:if-none-match": "false" } }),
    // Without this right, S3 reports a missing object as forbidden. It checks the right without a prefix then.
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
 * Lambda connects a function to its subnets, and writes its log, with the function's own role. It refuses a role that
 * may only change certain interfaces. The function's code has the same credentials, so it is denied what only Lambda
 * itself needs.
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
  // The ARN of a shared subnet has its owner's account.
  const resources = config.network.vpcId === undefined ? inAccount : inAccount.replace(`:${config.account.id}:`, ":*:");
  return policy(
    allow("ConnectToVpc", INTERFACE_CHANGES, resources),
    allow("FindConnections", INTERFACE_READS, "*"),
    code,
    allow("WriteLog", ["logs:CreateLogStream", "logs:PutLogEvents"], `${logGroupArn(config, key)}:*`),
  );
}

/** Tells worker groups that a new instance is Ready, or that the pods of an old one have moved. */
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

/** The function registers and deregisters control plane and gateway nodes. It takes a backup before a member leaves etcd. */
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
