/** Describes the EC2 Auto Scaling resource types of the worker groups, and the deploy role's permissions for them. */

import { isObject } from "../../config/read/schema-walk";
import type { StackConfig } from "../../config/schema/schema";
import { calledIn, type Grant, grantCalls, keepsTag, made, own, staysOwn } from "../deploy-role/grant";
import { arn, physicalName } from "../names";
import { priceInstance, priceVolume } from "./ec2";
import { joinInputs } from "./ids";
import type { Fee, RegionalPrices } from "./prices";
import { column, equal, ifAny } from "./query";
import { type AwsService, type AwsTypes, type Inputs, listCalls, listDescribeCalls, readBlock } from "./service";

/**
 * The actions of the trial launch that Auto Scaling performs with the caller's permissions before it accepts a launch
 * template.
 */
const TRIAL_LAUNCH = ["ec2:RunInstances", "ec2:CreateTags", "iam:PassRole"];

const TYPES: AwsTypes = {
  "aws:autoscaling/group:Group": {
    calls: {
      create: ["CreateAutoScalingGroup", "CreateOrUpdateTags", "SuspendProcesses", ...TRIAL_LAUNCH],
      read: [
        "DescribeAutoScalingGroups",
        "DescribeScalingActivities",
        "DescribeInstanceRefreshes",
        "ec2:DescribeLaunchTemplateVersions",
      ],
      update: [
        "UpdateAutoScalingGroup",
        "AttachLoadBalancerTargetGroups",
        "DetachLoadBalancerTargetGroups",
        "DescribeLoadBalancerTargetGroups",
        "StartInstanceRefresh",
        "CancelInstanceRefresh",
        "SuspendProcesses",
        "ResumeProcesses",
        "CreateOrUpdateTags",
        "DeleteTags",
        ...TRIAL_LAUNCH,
      ],
      delete: ["UpdateAutoScalingGroup", "DeleteAutoScalingGroup"],
    },
    id: ({ name }) => name("name", "asg"),
    outputs: ({ arn, hex }, id) => ({
      arn: arn("autoscaling", `autoScalingGroup:${hex.slice(0, 8)}:autoScalingGroupName/${id}`),
    }),
    lookup: {
      identity: ["name"],
      command: "autoscaling describe-auto-scaling-groups --auto-scaling-group-names {name}",
      query: column("AutoScalingGroups", "AutoScalingGroupName"),
    },
    price: priceWorkerGroup,
  },
  "aws:autoscaling/lifecycleHook:LifecycleHook": {
    calls: {
      create: ["PutLifecycleHook"],
      read: ["DescribeLifecycleHooks"],
      update: ["PutLifecycleHook"],
      delete: ["DeleteLifecycleHook"],
    },
    id: joinInputs("/", "autoscalingGroupName", "name"),
    mockId: ({ name }) => name("name", "hook"),
    lookup: {
      identity: ["autoscalingGroupName", "name"],
      command: "autoscaling describe-lifecycle-hooks --auto-scaling-group-name {autoscalingGroupName}",
      query: ({ name }, id) => ifAny("LifecycleHooks", id, equal("LifecycleHookName", name())),
    },
  },
};

/** Returns the ID and version of the launch template in an Auto Scaling group's mixed instances policy. */
export function templateOf(group: Inputs): { readonly id: string; readonly version: string } {
  const policy = readBlock(group, "mixedInstancesPolicy", "launchTemplate", "launchTemplateSpecification");
  return { id: String(policy["launchTemplateId"]), version: String(policy["version"]) };
}

/** Returns the fees of a group's instances and their volumes, at its desired capacity or else its minimum size. */
function priceWorkerGroup(
  inputs: Inputs,
  prices: RegionalPrices,
  templates: ReadonlyMap<string, Inputs>,
): readonly Fee[] {
  const template = templates.get(templateOf(inputs).id) ?? {};
  const mappings = [template["blockDeviceMappings"]].flat().filter(isObject);
  const isMonitored = readBlock(template, "monitoring")["enabled"] === true;
  const feesPerNode = [
    ...priceInstance(template["instanceType"], isMonitored, prices),
    ...mappings.flatMap((mapping) => priceVolume(readBlock(mapping, "ebs"), prices)),
  ];
  const nodeCount = [inputs["desiredCapacity"], inputs["minSize"]].find((size) => typeof size === "number") ?? 0;
  return feesPerNode.map((fee) => ({ ...fee, count: fee.count * nodeCount }));
}

const grant = grantCalls("nodes", "autoscaling");

export const AUTO_SCALING: AwsService = { prefix: "autoscaling", types: TYPES, grants: workerGroupGrants };

function workerGroupGrants(config: StackConfig): readonly Grant[] {
  const groups = arn(config, "autoscaling", `autoScalingGroup:*:autoScalingGroupName/${physicalName(config, "*")}`);
  const reads = listDescribeCalls(TYPES);
  const changes = listCalls(TYPES, [...reads, "CreateAutoScalingGroup", "CreateOrUpdateTags", "DeleteTags"]);
  return [
    grant("GroupReads", reads, "*", calledIn([config.account.region])),
    grant("GroupMake", ["CreateAutoScalingGroup"], groups, made(config)),
    // The name pattern may also match the groups of an environment with a similar name, so an existing group's tag is
    // checked too.
    grant("GroupTagMade", ["CreateOrUpdateTags"], groups, {
      ...made(config),
      StringEqualsIfExists: own(config)["StringEquals"] ?? {},
    }),
    grant("GroupOwn", changes, groups, own(config)),
    grant("GroupTagOwn", ["CreateOrUpdateTags"], groups, staysOwn(config)),
    grant("GroupUntag", ["DeleteTags"], groups, keepsTag(own(config))),
  ];
}
