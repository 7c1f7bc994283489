/**
 * Plans the alarms for backup failures that Palisade's own code can't report, because they happen inside an AWS
 * service. These alarms watch AWS' metrics instead.
 */

import { type AlarmScope, describeAlarm, getAlarmRunbook } from "../monitoring/alarm-messages";
import type { AlarmKey } from "../monitoring/alarm-table";
import { HAS_PERSISTENT_VOLUMES_METRIC, HEALTH_METRICS_NAMESPACE } from "../monitoring/health";
import type { ScheduledLambdaPlan } from "../scheduled-lambdas";
import type { StoragePlan } from "../storage";
import type { BackupsPlan } from "./backups";
import { SECOND_ACCOUNT_REPLICATION_RULE_ID } from "./second-account";

export const FAILED_SNAPSHOT_RUNBOOK = getAlarmRunbook("alert-volume-snapshots");
export const SNAPSHOTS_OVERDUE_ALARM_SHORT_NAME = "alert-volume-snapshots-overdue";

/** A CloudWatch alarm on a metric with which an AWS service counts backup failures. */
export interface BackupAlarmPlan<Value = string> {
  /**
   * The alarm's name without the environment's prefix. It must begin with "alert-", because the deploy role may manage
   * only such alarms and those of the scheduled Lambda functions.
   */
  readonly key: `alert-${string}`;
  readonly alarmDescription: string;
  readonly namespace: string;
  readonly metricName: string;
  readonly dimensions: Readonly<Record<string, Value>>;
}

/**
 * Plans the alarms that fire when Data Lifecycle Manager fails to create a volume snapshot or, with `hasCopies`, to
 * copy one to a backup region.
 */
export function planSnapshotFailureAlarms<Value>(
  DLMPolicyId: Value,
  scope: AlarmScope,
  hasCopies: boolean,
): readonly BackupAlarmPlan<Value>[] {
  const build = (key: AlarmKey & BackupAlarmPlan["key"], metricName: string): BackupAlarmPlan<Value> => ({
    key,
    alarmDescription: describeAlarm(scope, key),
    namespace: "AWS/EBS",
    metricName,
    dimensions: { DLMPolicyId },
  });
  return [
    build("alert-volume-snapshots", "SnapshotsCreateFailed"),
    ...(hasCopies ? [build("alert-volume-copies", "SnapshotsCopiedRegionFailed")] : []),
  ];
}

/** A CloudWatch metric that an alarm on overdue snapshots aggregates for each hour. */
export interface OverdueSnapshotAlarmMetric<Value = string>
  extends Omit<BackupAlarmPlan<Value>, "key" | "alarmDescription"> {
  readonly stat: "Minimum" | "Sum";
}

/** An alarm on overdue snapshots, which fires when `expression` has been above 0 in each of the last `hours` hours. */
export interface OverdueSnapshotAlarmPlan<Value = string> extends Pick<BackupAlarmPlan, "key" | "alarmDescription"> {
  readonly hours: number;
  readonly expression: string;
  /** The metrics that `expression` uses, by their names in it. */
  readonly metrics: Readonly<Record<string, OverdueSnapshotAlarmMetric<Value>>>;
}

/**
 * Plans the alarms that fire when volume snapshots or their copies are overdue. They watch for missing successes,
 * because a Data Lifecycle Manager policy that is disabled, deleted or in error reports no failure. An hour counts only
 * if the cluster had a volume throughout, so that neither a cluster without PVCs nor a new first volume raises an
 * alarm.
 *
 * All metrics are in the home region, which is the only one that an isolated environment reaches. The expressions use
 * only arithmetic, for which CloudWatch treats a missing value as 0 ("Using metric math" in its user guide).
 */
export function planOverdueSnapshotAlarms<Value>(
  DLMPolicyId: Value,
  scope: AlarmScope,
  { overdueHours, copyOverdueHours, copies }: BackupsPlan["volumes"],
): readonly OverdueSnapshotAlarmPlan<Value | string>[] {
  const count = (metricName: string): OverdueSnapshotAlarmMetric<Value> => ({
    namespace: "AWS/EBS",
    metricName,
    dimensions: { DLMPolicyId },
    stat: "Sum",
  });
  const volumes: OverdueSnapshotAlarmMetric = {
    namespace: HEALTH_METRICS_NAMESPACE,
    metricName: HAS_PERSISTENT_VOLUMES_METRIC,
    dimensions: { Environment: scope.environment },
    stat: "Minimum",
  };
  const created = count("SnapshotsCreateCompleted");
  const describe = (
    key: AlarmKey & BackupAlarmPlan["key"],
    hours: number,
  ): Pick<OverdueSnapshotAlarmPlan, "key" | "alarmDescription" | "hours"> => ({
    key,
    hours,
    alarmDescription: describeAlarm(scope, key, `That has lasted ${hours} hours`),
  });
  // The alarms are ordered by the number of backup regions that each needs (none, one and two), so that the slice below
  // can drop those that don't apply.
  const alarms: readonly OverdueSnapshotAlarmPlan<Value | string>[] = [
    {
      ...describe(SNAPSHOTS_OVERDUE_ALARM_SHORT_NAME, overdueHours),
      expression: "volumes - created",
      metrics: { volumes, created },
    },
    {
      ...describe("alert-volume-copies-overdue", copyOverdueHours),
      expression: "volumes - copied",
      metrics: { volumes, copied: count("SnapshotsCopiedRegionCompleted") },
    },
    {
      // AWS' copy metrics don't name the destination region, so this alarm detects a region without copies by comparing
      // the number of copies with the number of snapshots.
      ...describe("alert-volume-copies-partial", copyOverdueHours),
      expression: `volumes + ${copies.length - 1} * created - started`,
      metrics: { volumes, created, started: count("SnapshotsCopiedRegionStarted") },
    },
  ];
  return alarms.slice(0, copies.length + 1);
}

interface MonitoredBackups extends AlarmScope {
  readonly storage: StoragePlan;
  readonly backups?: { readonly restoreTest: ScheduledLambdaPlan };
}

/** Plans the alarms that fire when S3 fails to replicate a backup, or when the scheduled restore test isn't run. */
export function planBackupAlarms(plan: MonitoredBackups): readonly BackupAlarmPlan[] {
  const { storage, backups } = plan;
  const source = storage.buckets.find(({ key }) => key === "backups")?.name ?? "";
  const rules = [
    ...storage.replicas.map(({ region, bucket }) => ({ id: region, bucket })),
    ...(storage.secondAccount
      ? [{ id: SECOND_ACCOUNT_REPLICATION_RULE_ID, bucket: storage.secondAccount.bucket }]
      : []),
  ];
  const replication = rules.map(
    ({ id, bucket }): BackupAlarmPlan => ({
      key: `alert-replication-${id}`,
      alarmDescription:
        id === SECOND_ACCOUNT_REPLICATION_RULE_ID
          ? describeAlarm(plan, "alert-replication-second-account", `The bucket is ${bucket.name}`)
          : describeAlarm(plan, "alert-replication-REGION").replaceAll("REGION", id),
      namespace: "AWS/S3",
      // This is the only replication metric that S3 publishes in the source bucket's region.
      metricName: "OperationsFailedReplication",
      dimensions: { SourceBucket: source, DestinationBucket: bucket.name, RuleId: id },
    }),
  );
  if (backups === undefined) return replication;
  // The restore test is the only scheduled Lambda function with alarms on undelivered and dropped invocations. Lambda
  // can deactivate a function in a VPC after 14 idle days, and only the monthly restore test is idle for that long.
  const { name } = backups.restoreTest;
  return [
    ...replication,
    {
      key: "alert-restore-test-undelivered",
      alarmDescription: describeAlarm(plan, "alert-restore-test-undelivered"),
      namespace: "AWS/Events",
      metricName: "FailedInvocations",
      dimensions: { RuleName: name },
    },
    {
      key: "alert-restore-test-dropped",
      alarmDescription: describeAlarm(plan, "alert-restore-test-dropped"),
      namespace: "AWS/Lambda",
      metricName: "AsyncEventsDropped",
      dimensions: { FunctionName: name },
    },
  ];
}
