/** Checks that a primary environment copies its backups and volume snapshots to the region of its standby. */
import type { StackConfig } from "../../config/schema/schema";
import { listSnapshotCopyRegions } from "../../model/iam/backup-policies";

/**
 * Returns a message with the fix if the primary doesn't copy its backups and volume snapshots to the standby's
 * `region`, or undefined if nothing is missing.
 */
export function describeMissingBackupReplication(primary: StackConfig, region: string): string | undefined {
  const { account, backups, environment } = primary;
  if (backups === undefined)
    return `${environment} has no backups, so a failover has nothing to restore. Add palisade:backups.`;
  if (region === account.region || listSnapshotCopyRegions(primary).includes(region)) return undefined;
  const what = account.backupRegions.includes(region) ? "no volume snapshots" : "neither backups nor volume snapshots";
  return `${environment} copies ${what} to ${region}, so they are lost with ${account.region}. Make it one of the first three account.backupRegions of ${environment}.`;
}
