import { planBackupAlarms, planOverdueSnapshotAlarms, planSnapshotFailureAlarms } from "../backups/backup-alarms";
import type { Plan } from "../plan";
import { listHealthAlarms, planGatewayAlarms, planVpnCertificateAlarms } from "./health";

/** Returns the names of all CloudWatch alarms of the environment. */
export function listAlarmNames(plan: Plan): readonly string[] {
  const { backups, disabledParts, logAlarms, prefix, talosAccess } = plan;
  if (disabledParts.includes("metric-alarms")) return [];
  const monitors = disabledParts.includes("talos-access") ? [] : [talosAccess.monitor];
  const jobs = [...monitors, ...(backups === undefined ? [] : [backups.backup, backups.restoreTest])];
  const volumes =
    backups === undefined || disabledParts.includes("volume-snapshots")
      ? []
      : [
          ...planSnapshotFailureAlarms("", plan, backups.volumes.copies.length > 0),
          ...planOverdueSnapshotAlarms("", plan, backups.volumes),
        ];
  const health = [...listHealthAlarms(plan), ...plan.gateways.flatMap(({ kind }) => planGatewayAlarms(kind))];
  const alarms = [
    ...health,
    ...planVpnCertificateAlarms(plan.access),
    ...jobs,
    ...volumes,
    ...planBackupAlarms(plan),
    ...logAlarms,
    ...plan.audit.signInAlarms,
  ];
  const names = alarms.map(({ key }) => `${prefix}-${key}`);
  return names.concat(plan.access.clientVpn?.revocationAlarm?.name ?? []);
}
