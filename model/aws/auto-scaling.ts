/** Describes the EC2 Auto Scaling resource types of the worker groups, and the deploy role's permissions for them. */

import { isObject } from "../../config/read/schema-walk";
import type { StackConfig } from "../../config/schema/schema";
import {
  createServiceGrantBuilder,
  type DeployRoleGrant,
  limitRetaggingToEnvironment,
  limitToRegions,
  protectEnvironmentTag,
  requireEnvironmentRequestTag,
  requireEnvironmentResourceTag,
} from "../deploy-role/grant";
import { buildArn, getPhysicalName } from "../names";
import { estimateInstanceMonthlyFees, estimateVolumeMonthlyFees } from "./ec2";
import { createIdBuilderFromInputs } from "./ids";
import { buildJmesPathFieldQuery, buildQueryPrintingIdIfListMatches, buildStringEqualsFilter } from "./lookup-queries";
import type { MonthlyFee, RegionalPrices } from "./prices";
import {
  type AwsResourceTypes,
  type AwsService,
  listDescribeActions,
  listSameServiceIamActionsForTypes,
  type ResourceInputs,
  readNestedInputs,
} from "./service";

/**
 * The IAM actions that creating or updating a group also needs, because Auto Scaling tests the launch template with a
 * trial launch that uses the caller's permissions.
 */
const TRIAL_LAUNCH_ACTIONS = ["ec2:RunInstances", "ec2:CreateTags", "iam:PassRole"];

const TYPES: AwsResourceTypes = {
  "aws:autoscaling/group:Group": {
    calls: {
      create: ["CreateAutoScalingGroup", "CreateOrUpdateTags", "SuspendProcesses", ...TRIAL_LAUNCH_ACTIONS],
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
        ...TRIAL_LAUNCH_ACTIONS,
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
      query: buildJmesPathFieldQuery("AutoScalingGroups", "AutoScalingGroupName"),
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
    id: createIdBuilderFromInputs("/", "autoscalingGroupName", "name"),
    storedId: ({ name }) => name("name", "hook"),
    lookup: {
      identity: ["autoscalingGroupName", "name"],
      command: "autoscaling describe-lifecycle-hooks --auto-scaling-group-name {autoscalingGroupName}",
      query: ({ name }, id) =>
        buildQueryPrintingIdIfListMatches("LifecycleHooks", id, buildStringEqualsFilter("LifecycleHookName", name())),
    },
  },
};

/** Returns the ID and version of the launch template in an Auto Scaling group's mixed instances policy. */
export function readLaunchTemplateReference(group: ResourceInputs): { readonly id: string; readonly version: string } {
  const policy = readNestedInputs(group, "mixedInstancesPolicy", "launchTemplate", "launchTemplateSpecification");
  return { id: String(policy["launchTemplateId"]), version: String(policy["version"]) };
}

/** Returns the fees of a group's instances and their volumes, at its desired capacity or else its minimum size. */
function priceWorkerGroup(
  inputs: ResourceInputs,
  prices: RegionalPrices,
  templates: ReadonlyMap<string, ResourceInputs>,
): readonly MonthlyFee[] {
  const template = templates.get(readLaunchTemplateReference(inputs).id) ?? {};
  const mappings = [template["blockDeviceMappings"]].flat().filter(isObject);
  const isMonitored = readNestedInputs(template, "monitoring")["enabled"] === true;
  const feesPerNode = [
    ...estimateInstanceMonthlyFees(template["instanceType"], isMonitored, prices),
    ...mappings.flatMap((mapping) => estimateVolumeMonthlyFees(readNestedInputs(mapping, "ebs"), prices)),
  ];
  const nodeCount = [inputs["desiredCapacity"], inputs["minSize"]].find((size) => typeof size === "number") ?? 0;
  return feesPerNode.map((fee) => ({ ...fee, count: fee.count * nodeCount }));
}

const grant = createServiceGrantBuilder("nodes", "autoscaling");

export const AUTO_SCALING_SERVICE: AwsService = { prefix: "autoscaling", types: TYPES, grants: buildWorkerGroupGrants };

function buildWorkerGroupGrants(config: StackConfig): readonly DeployRoleGrant[] {
  const groups = buildArn(
    config,
    "autoscaling",
    `autoScalingGroup:*:autoScalingGroupName/${getPhysicalName(config, "*")}`,
  );
  const reads = listDescribeActions(TYPES);
  const changes = listSameServiceIamActionsForTypes(TYPES, [
    ...reads,
    "CreateAutoScalingGroup",
    "CreateOrUpdateTags",
    "DeleteTags",
  ]);
  return [
    grant("GroupReads", reads, "*", limitToRegions([config.account.region])),
    grant("GroupMake", ["CreateAutoScalingGroup"], groups, requireEnvironmentRequestTag(config)),
    // The name pattern may also match the groups of an environment with a similar name, so an existing group's tag is
    // checked too.
    grant("GroupTagMade", ["CreateOrUpdateTags"], groups, {
      ...requireEnvironmentRequestTag(config),
      StringEqualsIfExists: requireEnvironmentResourceTag(config)["StringEquals"] ?? {},
    }),
    grant("GroupOwn", changes, groups, requireEnvironmentResourceTag(config)),
    grant("GroupTagOwn", ["CreateOrUpdateTags"], groups, limitRetaggingToEnvironment(config)),
    grant("GroupUntag", ["DeleteTags"], groups, protectEnvironmentTag(requireEnvironmentResourceTag(config))),
  ];
}
