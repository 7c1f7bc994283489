/** Selects a backup for a command, and decrypts it with the user's age identity or with KMS. */
import type { StackConfig } from "../../config/schema/schema";
import {
  type AuthenticatedBackup,
  type BackupBucketOptions,
  type BackupCatalog,
  type BackupSelection,
  findUsableBackup,
  openBackupCatalog,
} from "../../operations/backup/source";
import type { AgeKeySource } from "../../pki/age-stream";
import type { ConfigFileOption } from "../lib/options";
import { printNotice, withProgress } from "../lib/terminal";
import { type SnapshotKeyOptions, withSnapshotKey } from "./snapshot-key";

export interface BackupSelectionOptions
  extends ConfigFileOption,
    BackupBucketOptions,
    BackupSelection,
    SnapshotKeyOptions {
  readonly secrets?: true;
}

/**
 * Returns the newest usable backup among those that the options select. It authenticates each backup and calls `read`
 * with it, newest first, and skips those that are rejected or damaged. See `findUsableBackup`.
 */
export async function readNewestValidBackup(
  config: StackConfig,
  options: BackupSelectionOptions,
  read: (source: AuthenticatedBackup) => Promise<unknown>,
): Promise<AuthenticatedBackup> {
  let recipients: readonly string[] = [];
  const readWithProgress = (source: AuthenticatedBackup): Promise<unknown> => {
    recipients = source.manifest[options.secrets ? "secrets" : "snapshot"].recipients;
    return withProgress(read(source));
  };
  let catalog: BackupCatalog | undefined;
  const find = async (decrypter: AgeKeySource): Promise<AuthenticatedBackup> => {
    if (catalog === undefined) {
      catalog = await withProgress(openBackupCatalog(config, options));
      for (const warning of catalog.warnings) printNotice(warning);
    }
    return await findUsableBackup(catalog, { ...options, decrypter }, readWithProgress, printNotice);
  };
  const snapshot = { name: "the backup", loadOwner: () => config, listRecipients: () => recipients };
  return await withSnapshotKey(options, snapshot, find);
}
