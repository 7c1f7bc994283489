/** Finds the backup that a command works with. */
import type { StackConfig } from "../../config/schema";
import { defined } from "../../model/defined";
import { bucketName } from "../../model/names";
import { callDeployed } from "../../operations/aws-identity";
import { DamagedError } from "../../operations/backup/snapshot-check";
import { ageOf, NoBackupError, type Source } from "../../operations/backup/source";
import { type Backup, BackupStore } from "../../operations/backup/store";
import { AgeError, decrypterFor } from "../../pki/age";
import { ExpectedError } from "../exit";
import type { ConfigOption } from "../options";
import { readIdentities } from "../secrets/bundle-file";
import { refusal } from "../secrets/private-input";
import { tell, withProgress } from "../terminal";

export interface PlaceOptions extends ConfigOption {
  readonly region?: string;
  /** AWS profile for the bucket. */
  readonly profile?: string;
}

export interface SourceOptions extends PlaceOptions {
  readonly identity: string;
  readonly backup?: string;
  /** Backups that were taken after this time count as well as `backup`. */
  readonly since?: Date;
  readonly secrets?: true;
}

/** Calls no other region than the bucket's, because the first one may be gone. */
export function storeOf(config: StackConfig, { region = config.account.region, profile }: PlaceOptions): BackupStore {
  const regions: readonly string[] = [config.account.region, ...config.account.backupRegions];
  if (!regions.includes(region)) {
    throw new ExpectedError(
      `--region: has no backups of ${config.environment}, got ${JSON.stringify(region)}; use ${regions.join(" or ")}`,
    );
  }
  return new BackupStore(bucketName(config, "backups", region), { region, ...defined({ profile }) });
}

/** Newest first. */
export function listBackups(
  { account }: StackConfig,
  store: BackupStore,
  { region = account.region, profile }: PlaceOptions,
): Promise<readonly Backup[]> {
  return callDeployed({ id: account.id, region, profile }, `s3:ListBucket of ${store.bucket}`, store.list());
}

/** Calls `read` with whole backups, newest first, until it throws no DamagedError. Returns that one. */
export async function firstSound(
  config: StackConfig,
  options: SourceOptions,
  read: (source: Source) => Promise<unknown>,
): Promise<Source> {
  const store = storeOf(config, options);
  const { identities, warnings } = await readIdentities(options.identity);
  for (const warning of warnings) tell(warning);
  let recipients = "";
  try {
    const decrypter = decrypterFor(identities);
    for (const backup of candidates(store, await listBackups(config, store, options), options)) {
      tell(`Reading ${backup.id} (${ageOf(backup)} old, ${sizeOf(backup)})`);
      try {
        const source = { store, backup, decrypter, manifest: await store.manifest(backup) };
        recipients = `: ${source.manifest[options.secrets ? "secrets" : "snapshot"].recipients.join(", ")}`;
        await withProgress(read(source));
        return source;
      } catch (error) {
        if (!(error instanceof DamagedError)) throw error;
        tell(`${backup.id} is damaged, and is not used: ${error.message}`);
      }
    }
  } catch (error) {
    throw error instanceof AgeError ? refusal(options.identity, error.message, `${error.fix}${recipients}`) : error;
  }
  throw new NoBackupError(`${store.bucket}: no sound backup is left; try another --backup, or a copy with --region`);
}

function candidates(
  store: BackupStore,
  all: readonly Backup[],
  { backup: wanted, since }: SourceOptions,
): readonly Backup[] {
  const found = all.filter(
    ({ id, isWhole, taken }) => isWhole && (id === (wanted ?? id) || (since !== undefined && taken > since)),
  );
  if (found.length > 0) return found;
  const which = wanted === undefined ? "" : ` ${JSON.stringify(wanted)}`;
  throw new NoBackupError(`${store.bucket}: has no whole backup${which}; list them with the command backups`);
}

export function sizeOf({ bytes }: Backup): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
