/** Failures around backups in which none of our code runs, so that only AWS' own metrics show them. */

import { spellDocs } from "../../policy/spelling";
import type { JobPlan } from "../jobs";
import type { StoragePlan } from "../storage";
import { SECOND_ACCOUNT } from "./second-account";

export const VOLUME_RUNBOOK = spellDocs("docs/guides/troubleshooting.md#a-failed-snapshot");

export interface BackupAlarmPlan<Value = string> {
  /** The deploy role may only manage alarms of jobs, and those that begin with "alert-". */
  readonly key: `alert-${string}`;
  readonly alarmDescription: string;
  readonly namespace: string;
  readonly metricName: string;
  readonly dimensions: Readonly<Record<string, Value>>;
}

export function planVolumeAlarms<Value>(DLMPolicyId: Value, hasCopies: boolean): readonly BackupAlarmPlan<Value>[] {
  const build = (key: BackupAlarmPlan["key"], metricName: string, verb: string): BackupAlarmPlan<Value> => ({
    key,
    alarmDescription: `Data Lifecycle Manager could not ${verb} a volume snapshot. Runbook: ${VOLUME_RUNBOOK}`,
    namespace: "AWS/EBS",
    metricName,
    dimensions: { DLMPolicyId },
  });
  return [
    build("alert-volume-snapshots", "SnapshotsCreateFailed", "create"),
    ...(hasCopies ? [build("alert-volume-copies", "SnapshotsCopiedRegionFailed", "copy")] : []),
  ];
}

interface Watched {
  readonly storage: StoragePlan;
  readonly backups?: { readonly restoreTest: JobPlan };
}

export function planBackupAlarms({ storage, backups }: Watched): readonly BackupAlarmPlan[] {
  const source = storage.buckets.find(({ key }) => key === "backups")?.name ?? "";
  const rules = [
    ...storage.replicas.map(({ region, bucket }) => ({ id: region, bucket })),
    ...(storage.secondAccount ? [{ id: SECOND_ACCOUNT, bucket: storage.secondAccount.bucket }] : []),
  ];
  const replication = rules.map(
    ({ id, bucket }): BackupAlarmPlan => ({
      key: `alert-replication-${id}`,
      alarmDescription: `S3 could not replicate a backup to ${bucket.name}. Runbook: ${spellDocs("docs/guides/troubleshooting.md#failed-replication")}`,
      namespace: "AWS/S3",
      // The only replication metric that S3 publishes in the source's region.
      metricName: "OperationsFailedReplication",
      dimensions: { SourceBucket: source, DestinationBucket: bucket.name, RuleId: id },
    }),
  );
  if (backups === undefined) return replication;
  // Lambda can deactivate a function in a VPC after 14 idle days. No other job is idle that long.
  const { name } = backups.restoreTest;
  const alarmDescription = `${name} did not complete its scheduled run. Start it with the command backups --test.`;
  return [
    ...replication,
    {
      key: "alert-restore-test-undelivered",
      alarmDescription,
      namespace: "AWS/Events",
      metricName: "FailedInvocations",
      dimensions: { RuleName: name },
    },
    {
      key: "alert-restore-test-dropped",
      alarmDescription,
      namespace: "AWS/Lambda",
      metricName: "AsyncEventsDropped",
      dimensions: { FunctionName: name },
    },
  ];
}
