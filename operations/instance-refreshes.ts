/** Reads the instance refreshes of the workers' Auto Scaling groups. */
import { type AutoScalingClient, DescribeInstanceRefreshesCommand } from "@aws-sdk/client-auto-scaling";

const STOPPED_STATUSES = ["Cancelled", "Failed", "RollbackFailed", "RollbackSuccessful"];

export interface InstanceRefresh {
  /** As Auto Scaling reports it, such as "InProgress". */
  readonly status: string;
  /** In milliseconds since the epoch. */
  readonly startedAt: number;
}

/** Returns a group's latest instance refresh, or undefined if it never had one. */
export async function readInstanceRefresh(
  client: AutoScalingClient,
  AutoScalingGroupName: string,
): Promise<InstanceRefresh | undefined> {
  const command = new DescribeInstanceRefreshesCommand({ AutoScalingGroupName, MaxRecords: 1 });
  const { Status: status, StartTime } = (await client.send(command)).InstanceRefreshes?.[0] ?? {};
  if (status === undefined) return undefined;
  // A refresh has no start time while it is pending.
  return { status, startedAt: StartTime?.getTime() ?? (isRefreshRunning({ status }) ? Date.now() : 0) };
}

/** Returns whether a refresh has ended without replacing all instances. */
export function hasRefreshStopped({ status }: Pick<InstanceRefresh, "status">): boolean {
  return STOPPED_STATUSES.includes(status);
}

export function isRefreshRunning(refresh: Pick<InstanceRefresh, "status"> | undefined): boolean {
  return refresh !== undefined && refresh.status !== "Successful" && !hasRefreshStopped(refresh);
}
