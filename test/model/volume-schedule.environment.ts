/** The interval of volume snapshots, and the alarms on it. CloudWatch's evaluation of an alarm is simulated. */
import { runInNewContext } from "node:vm";
import { backupsSchema } from "../../config/schema/backups-schema";
import type { StackConfig } from "../../config/schema/schema";
import { planOverdueSnapshotAlarms } from "../../model/backups/backup-alarms";
import { planBackups } from "../../model/backups/backups";
import { listSnapshotQuotaWarnings } from "../../model/backups/volume-schedule";
import { prodConfig } from "../support/model/environments";

function configure(backups: object, regions = 1): StackConfig {
  const backupRegions = (["eu-west-1", "eu-north-1", "eu-west-3"] as const).slice(0, regions);
  return {
    ...prodConfig,
    account: { ...prodConfig.account, backupRegions },
    backups: backupsSchema.parse({ ...prodConfig.backups, ...backups }),
  };
}

test("snapshots are daily by default", () => {
  expect(planBackups(configure({ volumesEveryHours: undefined }), [])?.volumes.everyHours).toBe(24);
});

test.each([0, 5, 48])("an interval of %i hours is rejected", (volumesEveryHours) => {
  expect(() => configure({ volumesEveryHours })).toThrow("must be 1, 2, 3, 4, 6, 8, 12 or 24 hours");
});

test("a schedule warns if 100 volumes would exceed the snapshot quota", () => {
  expect(listSnapshotQuotaWarnings(configure({ volumesEveryHours: 24, keepDays: 365 }))).toEqual([]);
  expect(listSnapshotQuotaWarnings(configure({ volumesEveryHours: 1, keepDays: 30 }))).toEqual([]);
  const dense = configure({ volumesEveryHours: 1, keepDays: 365 });
  expect(listSnapshotQuotaWarnings(dense)).toMatchObject([
    { message: expect.stringMatching(/8760 snapshots.*only 11 volumes/) },
  ]);
  expect(listSnapshotQuotaWarnings({ ...dense, disabledParts: ["volume-snapshots"] })).toEqual([]);
});

interface History {
  /** The hour in which the cluster gets its volumes. */
  readonly volumesFrom?: number;
  /** From this hour on, the policy does nothing. */
  readonly stopsAt?: number;
  /** The number of regions for which it starts copies. */
  readonly copyRules?: number;
  readonly copiesHang?: true;
}

describe.each([1, 6, 24])("with a snapshot every %i hours", (everyHours) => {
  /** Returns the alarms that fire at any time in ten days. */
  function listFired(regions: number, history: History): string {
    const { volumesFrom = 0, stopsAt = Infinity, copyRules = regions, copiesHang } = history;
    const plan = planBackups(configure({ volumesEveryHours: everyHours }, regions), [])?.volumes;
    if (plan === undefined) throw new Error("prod has no backups");
    const hours = Array.from({ length: 240 }, (_, hour) => hour);
    // Every second run starts an hour late. Copies complete two hours after they start.
    const runs = hours
      .filter((hour) => hour % everyHours === 0 && hour >= volumesFrom && hour < stopsAt)
      .map((hour, index) => hour + (index % 2));
    const countSnapshots = (hour: number): number => 5 * runs.filter((run) => run === hour).length;
    const read = (hour: number): Readonly<Record<string, number>> => ({
      HasVolumes: Number(hour > volumesFrom),
      SnapshotsCreateCompleted: countSnapshots(hour),
      SnapshotsCopiedRegionStarted: copyRules * countSnapshots(hour),
      SnapshotsCopiedRegionCompleted: copiesHang ? 0 : copyRules * countSnapshots(hour - 2),
    });
    return planOverdueSnapshotAlarms("policy-1", { environment: "prod", account: { region: "eu-central-1" } }, plan)
      .filter((alarm) => {
        const breaches = hours.map((hour) => {
          const values = Object.entries(alarm.metrics).map(([id, { metricName }]) => [id, read(hour)[metricName]]);
          return Number(runInNewContext(alarm.expression, Object.fromEntries(values)) > 0);
        });
        return breaches.join("").includes("1".repeat(alarm.hours));
      })
      .map(({ key }) => key.replace("alert-volume-", ""))
      .join();
  }

  test.each<[string, number, History, string]>([
    ["a working policy", 3, {}, ""],
    ["a cluster without PVCs", 3, { volumesFrom: Infinity }, ""],
    ["a first volume just after a run", 3, { volumesFrom: 49 }, ""],
    ["a policy that stops, without backup regions", 0, { stopsAt: 100 }, "snapshots-overdue"],
    ["a policy that stops", 1, { stopsAt: 100 }, "snapshots-overdue,copies-overdue"],
    ["copies that never complete", 2, { copiesHang: true }, "copies-overdue"],
    ["the only copy rule removed", 1, { copyRules: 0 }, "copies-overdue"],
    ["one of three copy rules removed", 3, { copyRules: 2 }, "copies-partial"],
  ])("%s", (_, regions, history, fired) => {
    expect(listFired(regions, history)).toBe(fired);
  });
});
