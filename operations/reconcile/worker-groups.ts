/** The Auto Scaling groups of an environment's workers. */
import {
  AutoScalingClient,
  CancelInstanceRefreshCommand,
  paginateDescribeAutoScalingGroups,
  RecordLifecycleActionHeartbeatCommand,
} from "@aws-sdk/client-auto-scaling";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { asked, nameOf } from "../aws-call";
import { createClient } from "../aws-client";

export interface WorkerGroup {
  readonly name: string;
  /** Its maximum size is 0, which is how the provider begins to delete a group. */
  readonly isRemoved: boolean;
  /** Instances that wait in the terminating lifecycle hook. */
  readonly leaving: readonly string[];
}

export interface WorkerGroups {
  list(): Promise<readonly WorkerGroup[]>;
  /** Restarts the timeout of the lifecycle hook, if the instance still waits. */
  extendHook(group: string, instance: string): Promise<void>;
  /** Instances that are already in the hook stay there. */
  cancelRefresh(group: string): Promise<void>;
}

export function connectWorkerGroups({ region, environment }: ClusterTarget): WorkerGroups {
  const client = createClient(AutoScalingClient, { region });
  const change = async (action: string, harmless: string, call: Promise<unknown>): Promise<void> => {
    await asked("drain", undefined, `autoscaling:${action}`, () =>
      call.catch((error: unknown) => {
        if (!nameOf(error).startsWith(harmless)) throw error;
      }),
    );
  };
  const Filters = [
    { Name: "tag:palisade:environment", Values: [environment] },
    { Name: "tag:palisade:role", Values: ["worker"] },
  ];
  return {
    list: () =>
      asked("drain", undefined, "autoscaling:DescribeAutoScalingGroups", async () => {
        const groups: WorkerGroup[] = [];
        for await (const { AutoScalingGroups = [] } of paginateDescribeAutoScalingGroups({ client }, { Filters })) {
          for (const { AutoScalingGroupName: name = "", MaxSize, Instances = [] } of AutoScalingGroups) {
            const waiting = Instances.filter(({ LifecycleState }) => LifecycleState === "Terminating:Wait");
            groups.push({ name, isRemoved: MaxSize === 0, leaving: waiting.map(({ InstanceId = "" }) => InstanceId) });
          }
        }
        return groups;
      }),
    extendHook: (group, InstanceId) => {
      const input = { AutoScalingGroupName: group, LifecycleHookName: group, InstanceId };
      const call = client.send(new RecordLifecycleActionHeartbeatCommand(input));
      return change("RecordLifecycleActionHeartbeat", "ValidationError", call);
    },
    cancelRefresh: (group) => {
      // Otherwise the refresh stays in Cancelling until the blocked node has left, and no other can start.
      const input = { AutoScalingGroupName: group, WaitForTransitioningInstances: false };
      const call = client.send(new CancelInstanceRefreshCommand(input));
      return change("CancelInstanceRefresh", "ActiveInstanceRefreshNotFound", call);
    },
  };
}
