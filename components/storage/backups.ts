import * as dlm from "@pulumi/aws/dlm";
import * as kms from "@pulumi/aws/kms";
import * as pulumi from "@pulumi/pulumi";
import { getLocalChartPath } from "../../model/add-ons/release";
import { planOverdueSnapshotAlarms, planSnapshotFailureAlarms } from "../../model/backups/backup-alarms";
import type { BackupsPlan } from "../../model/backups/backups";
import { Component, tagged } from "../component";
import {
  buildScheduledLambdaJobArgs,
  ScheduledLambdaJob,
  type ScheduledLambdaJobContext,
} from "../functions/scheduled-job";
import { BackupAlarms } from "../monitoring/backup-alarms";
import type { Machines } from "../nodes/machines";
import { keyArgs } from "./keys";

export interface BackupsArgs extends ScheduledLambdaJobContext {
  readonly backups: BackupsPlan;
  readonly machines: Machines;
}

/**
 * Creates the scheduled backups of etcd, their monthly restore test, and scheduled EBS snapshots of the volumes of
 * PVCs.
 */
export class Backups extends Component {
  readonly function: pulumi.Resource;

  constructor(name: string, args: BackupsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Backups", name, opts);
    const { backup, restoreTest, volumes } = args.backups;
    const variables = { BUNDLE_ARN: args.machines.bundleSecretArn };
    this.function = new ScheduledLambdaJob(
      `${name}-etcd`,
      { ...buildScheduledLambdaJobArgs(args, backup), variables },
      { parent: this },
    ).function;
    const etcd = new pulumi.asset.FileArchive(getLocalChartPath(args.backups.etcd));
    new ScheduledLambdaJob(`${name}-test`, buildScheduledLambdaJobArgs(args, restoreTest, { etcd }), { parent: this });
    const { tags } = args.plan;
    const { prefix, protect } = volumes;
    const retainRule = { interval: volumes.keepDays, intervalUnit: "DAYS" };
    // A standby creates its volumes from the copies, so their keys outlive a replaced primary.
    const keyOptions = this.child({ protect, ...(args.plan.replacedBy !== undefined && { retainOnDelete: true }) });
    const crossRegionCopyRules = volumes.copies.map(({ region, key: plan }) => {
      const key = new kms.Key(`${name}-volumes-${region}`, { ...keyArgs(plan, tags), region }, keyOptions);
      new kms.Alias(`${name}-volumes-${region}`, { name: plan.alias, targetKeyId: key.keyId, region }, this.child());
      return { target: region, encrypted: true, cmkArn: key.arn, copyTags: true, retainRule };
    });
    this.registerOutputs({});
    const executionRoleArn = args.roles.arns["volume-snapshots"];
    // If volume snapshots are turned off, the plan has no `volume-snapshots` IAM role, and the constructor returns here
    // without scheduling snapshots. The KMS keys above are created even then, so that existing copies of snapshots stay
    // readable.
    if (executionRoleArn === undefined) return;
    const hasCopies = crossRegionCopyRules.length > 0;
    const schedule = new dlm.LifecyclePolicy(
      `${name}-volumes`,
      {
        description: volumes.name,
        executionRoleArn,
        state: "ENABLED",
        policyDetails: {
          resourceTypes: ["VOLUME"],
          targetTags: volumes.targetTags,
          schedules: [
            {
              // The schedule's name stays "daily" whatever the interval is, because existing snapshots are tagged with
              // that name.
              name: "daily",
              createRule: { interval: volumes.everyHours, intervalUnit: "HOURS", times: "02:00" },
              retainRule,
              ...(hasCopies ? { crossRegionCopyRules } : {}),
              // Snapshots copy the volume's tags, because the tags name the PVC, by which a user finds its snapshot.
              copyTags: true,
            },
          ],
        },
        tags: tagged(tags, volumes.name),
      },
      this.child(),
    );
    const alarms = planSnapshotFailureAlarms(schedule.id, args.plan, hasCopies);
    const overdue = planOverdueSnapshotAlarms(schedule.id, args.plan, volumes);
    const topicArn = args.alarmTopicArn;
    if (topicArn === undefined) return;
    new BackupAlarms(`${name}-alarms`, { alarms, overdue, topicArn, prefix, tags }, { parent: this });
  }
}
