/**
 * Lists the Auto Scaling groups of an environment's workers, extends their lifecycle hooks, cancels their instance
 * refreshes, and reports unhealthy instances to them.
 */
import {
  AutoScalingClient,
  type AutoScalingGroup,
  CancelInstanceRefreshCommand,
  type LaunchTemplateSpecification,
  paginateDescribeAutoScalingGroups,
  RecordLifecycleActionHeartbeatCommand,
  SetInstanceHealthCommand,
} from "@aws-sdk/client-auto-scaling";
import { type ClusterTarget, listGatewayTargetGroupNames } from "../../model/control-plane/cluster-target";
import { callAwsWithErrorContext, getEc2Tag, getErrorName } from "../aws-call";
import { createClient } from "../aws-client";
import { type InstanceRefresh, readInstanceRefresh } from "../instance-refreshes";
import { AwsTargetGroups } from "./api-targets";
import type { TargetGroupHealth, TargetGroupsClient } from "./cloud";

/** The Auto Scaling processes that take part in the replacement of an unhealthy instance. */
const REPLACEMENT_PROCESSES = ["HealthCheck", "Launch", "ReplaceUnhealthy", "Terminate"];

/** An Auto Scaling group of workers, with its instances by their state. */
export interface WorkerGroup {
  readonly name: string;
  readonly pool: string;
  readonly zone: string;
  readonly desiredCapacity: number;
  /** Whether somebody has suspended a process that Auto Scaling needs to replace an instance. */
  readonly isSuspended: boolean;
  /**
   * Whether the Auto Scaling group's maximum size is 0. This is taken as a sign that the group is being deleted,
   * because Pulumi's AWS provider sets that size first.
   */
  readonly isRemoved: boolean;
  /** The IDs of the instances that wait in the terminating lifecycle hook. */
  readonly leaving: readonly string[];
  /** The IDs of the instances that wait in the launch lifecycle hook. */
  readonly arriving: readonly string[];
  /** The IDs of the instances that are in service, and that Auto Scaling regards as healthy. */
  readonly inService: readonly string[];
  /** The IDs of the instances that are terminating, in the lifecycle hook or not, or are marked as unhealthy. */
  readonly departing: readonly string[];
  /** The launch template and its version with which the group launches instances. */
  readonly version: string;
  /** The IDs of the instances that an instance refresh replaces, because of their version or their instance type. */
  readonly outdated: readonly string[];
  /** The IDs of the instances that an instance refresh skips: those in Standby, or protected from scale-in. */
  readonly skipped?: readonly string[];
  readonly targetGroupArns: readonly string[];
}

/** The operations on the workers' Auto Scaling groups and on the gateways' target groups. */
export interface WorkerGroupsClient {
  readonly gateways: TargetGroupsClient;
  list(): Promise<readonly WorkerGroup[]>;
  /** Restarts the timeout of the terminating lifecycle hook, if the instance is still waiting in it. */
  extendHook(group: string, instance: string): Promise<void>;
  /** Cancels a group's instance refresh. Instances that are already in a lifecycle hook stay there. */
  cancelRefresh(group: string): Promise<void>;
  /** Returns a group's latest instance refresh, or undefined if it never had one. */
  readRefresh(group: string): Promise<InstanceRefresh | undefined>;
  /** Marks an instance as unhealthy, so that Auto Scaling replaces it. It passes through the lifecycle hook. */
  markUnhealthy(instance: string): Promise<void>;
}

/** Creates the client for the Auto Scaling groups of an environment's workers. */
export function createWorkerGroupsClient({ region, environment, clusterName }: ClusterTarget): WorkerGroupsClient {
  const client = createClient(AutoScalingClient, { region });
  const change = async (action: string, harmless: string, call: Promise<unknown>): Promise<void> => {
    await callAwsWithErrorContext("drain", undefined, `autoscaling:${action}`, () =>
      call.catch((error: unknown) => {
        if (!getErrorName(error).startsWith(harmless)) throw error;
      }),
    );
  };
  return {
    gateways: new AwsTargetGroups(region, listGatewayTargetGroupNames(clusterName)),
    list: () =>
      callAwsWithErrorContext("drain", undefined, "autoscaling:DescribeAutoScalingGroups", () =>
        listWorkerGroups(client, environment),
      ),
    extendHook: (group, InstanceId) => {
      const input = { AutoScalingGroupName: group, LifecycleHookName: group, InstanceId };
      const call = client.send(new RecordLifecycleActionHeartbeatCommand(input));
      return change("RecordLifecycleActionHeartbeat", "ValidationError", call);
    },
    cancelRefresh: (group) => {
      // The cancellation doesn't wait for instances that are launching or terminating. Otherwise the instance refresh
      // would stay in the status Cancelling until the node with the blocked drain is gone, and no other refresh could
      // start.
      const input = { AutoScalingGroupName: group, WaitForTransitioningInstances: false };
      const call = client.send(new CancelInstanceRefreshCommand(input));
      return change("CancelInstanceRefresh", "ActiveInstanceRefreshNotFound", call);
    },
    readRefresh: (group) =>
      callAwsWithErrorContext("drain", undefined, "autoscaling:DescribeInstanceRefreshes", () =>
        readInstanceRefresh(client, group),
      ),
    markUnhealthy: (InstanceId) =>
      callAwsWithErrorContext("heal-worker", undefined, "autoscaling:SetInstanceHealth", async () => {
        await client.send(new SetInstanceHealthCommand({ InstanceId, HealthStatus: "Unhealthy" }));
      }),
  };
}

export async function listWorkerGroups(
  client: AutoScalingClient,
  environment: string,
): Promise<readonly WorkerGroup[]> {
  const Filters = [
    { Name: "tag:palisade:environment", Values: [environment] },
    { Name: "tag:palisade:role", Values: ["worker"] },
  ];
  const groups: WorkerGroup[] = [];
  for await (const { AutoScalingGroups = [] } of paginateDescribeAutoScalingGroups({ client }, { Filters }))
    groups.push(...AutoScalingGroups.map(toWorkerGroup));
  return groups;
}

function formatVersion({ LaunchTemplateId, Version }: LaunchTemplateSpecification = {}): string {
  return `${LaunchTemplateId}:${Version}`;
}

function toWorkerGroup(group: AutoScalingGroup): WorkerGroup {
  const { AutoScalingGroupName = "", MaxSize, Instances = [], SuspendedProcesses = [], TargetGroupARNs = [] } = group;
  const listInstancesIn = (state: string): readonly string[] =>
    Instances.filter(({ LifecycleState }) => LifecycleState === state).map(({ InstanceId = "" }) => InstanceId);
  const departing = Instances.filter(
    ({ LifecycleState, HealthStatus }) =>
      LifecycleState?.startsWith("Terminating") === true || HealthStatus?.toLowerCase() === "unhealthy",
  ).map(({ InstanceId = "" }) => InstanceId);
  const template = group.MixedInstancesPolicy?.LaunchTemplate;
  const version = formatVersion(template?.LaunchTemplateSpecification);
  const outdated = Instances.filter(
    ({ LaunchTemplate, InstanceType }) =>
      formatVersion(LaunchTemplate) !== version ||
      template?.Overrides?.every((override) => override.InstanceType !== InstanceType),
  );
  return {
    name: AutoScalingGroupName,
    pool: getEc2Tag(group, "palisade:pool") ?? "",
    zone: group.AvailabilityZones?.[0] ?? "",
    desiredCapacity: group.DesiredCapacity ?? 0,
    isSuspended: SuspendedProcesses.some(({ ProcessName = "" }) => REPLACEMENT_PROCESSES.includes(ProcessName)),
    isRemoved: MaxSize === 0,
    leaving: listInstancesIn("Terminating:Wait"),
    arriving: listInstancesIn("Pending:Wait"),
    inService: listInstancesIn("InService").filter((id) => !departing.includes(id)),
    departing,
    version,
    outdated: outdated.map(({ InstanceId = "" }) => InstanceId),
    skipped: Instances.filter(
      ({ LifecycleState, ProtectedFromScaleIn }) =>
        ProtectedFromScaleIn === true || LifecycleState?.endsWith("Standby"),
    ).map(({ InstanceId = "" }) => InstanceId),
    targetGroupArns: TargetGroupARNs,
  };
}

/** Returns the IDs of the outdated instances that are terminating. One that is up to date belongs to a scale-in. */
export function listReplacedWorkers({ departing, outdated }: WorkerGroup): readonly string[] {
  return departing.filter((id) => outdated.includes(id));
}

/** Returns the gateway target groups of an Auto Scaling group that have a target other than `instance`. */
export async function listTargetGroupsWithOtherNode(
  gateways: TargetGroupsClient,
  group: WorkerGroup | undefined,
  instance: string,
): Promise<readonly TargetGroupHealth[]> {
  const targetGroups = await gateways.list(group?.targetGroupArns ?? []);
  return targetGroups.filter(({ states }) => Object.keys(states).some((id) => id !== instance));
}

/** Returns whether a target group has a healthy target other than `instance`. */
export function hasOtherHealthyNode({ states }: TargetGroupHealth, instance: string): boolean {
  return Object.entries(states).some(([id, state]) => id !== instance && state === "healthy");
}
