/** Chooses the backup for a restore. */
import type { StackConfig } from "../../config/schema/schema";
import { planSecondAccount } from "../../model/backups/second-account";
import { defined } from "../../model/defined";
import { bucketName } from "../../model/names";
import type { Decrypter } from "../../pki/age";
import { spellCommand, spellDocs } from "../../policy/spelling";
import { callDeployed } from "../aws-identity";
import { ExpectedError } from "../expected-error";
import { messageOf } from "../step-error";
import { DamagedError } from "./snapshot-check";
import { type Backup, BackupStore, type Manifest } from "./store";
import { authenticate, establishTrust, SignerConflict, type Trust, UntrustedError } from "./trust";

export interface Place {
  readonly region?: string;
  readonly secondAccount?: true;
  /** AWS profile for the bucket. */
  readonly profile?: string;
  /** Trusted in place of `backups.signers`. */
  readonly signer?: string;
}

export interface Choice {
  readonly backup?: string;
  /** Backups that were taken after this time count as well as `backup`. */
  readonly since?: Date;
  /** Only backups that S3 stored before this time count. */
  readonly before?: Date;
}

export interface Catalog {
  readonly store: BackupStore;
  /** Newest first. */
  readonly all: readonly Backup[];
  readonly trust: Trust;
  readonly warnings: readonly string[];
}

export interface Source {
  readonly store: BackupStore;
  readonly backup: Backup;
  readonly manifest: Manifest;
  readonly decrypter: Decrypter;
}

/** The bucket can be read, but has no backup that could be restored. */
export class NoBackupError extends ExpectedError {}

/** Calls no other region than the bucket's, because the first one may be gone. */
export function storeOf(config: StackConfig, place: Place): BackupStore {
  const second = place.secondAccount && planSecondAccount(config);
  if (place.secondAccount && second === undefined) {
    throw new ExpectedError(
      `--second-account: ${config.environment} has no backups.secondAccount; omit the option, or see ${spellDocs("docs/guides/backups.md")}`,
    );
  }
  const regions: readonly string[] = second
    ? [second.region]
    : [config.account.region, ...config.account.backupRegions];
  const { region = second?.region ?? config.account.region, profile } = place;
  if (!regions.includes(region)) {
    throw new ExpectedError(
      `--region: has no backups of ${config.environment}, got ${JSON.stringify(region)}; use ${regions.join(" or ")}`,
    );
  }
  return new BackupStore(second?.bucket.name ?? bucketName(config, "backups", region), {
    region,
    ...defined({ profile }),
  });
}

/** Newest first, and not authenticated. */
function listBackups(
  { account }: StackConfig,
  store: BackupStore,
  { region = account.region, profile, secondAccount }: Place,
): Promise<readonly Backup[]> {
  if (!secondAccount)
    return callDeployed({ id: account.id, region, profile }, `s3:ListBucket of ${store.bucket}`, store.list());
  return store.list().catch((error: unknown) => {
    throw new ExpectedError(`${messageOf(error)}. Only the second account can read this copy: name its --profile`);
  });
}

export async function openCatalog(config: StackConfig, place: Place): Promise<Catalog> {
  const store = storeOf(config, place);
  const all = await listBackups(config, store, place);
  const pinned = place.signer === undefined ? (config.backups?.signers ?? []) : [place.signer];
  const trust = await establishTrust(store, all, config.environment, pinned);
  const warnings: string[] = [];
  if (all.some(({ files }) => files.manifest !== undefined && files.manifest.version === undefined)) {
    warnings.push(
      `AWS denied s3:ListBucketVersions, so deleted and overwritten backups stay hidden; run ${spellCommand("bootstrap")} to update the deploy role.`,
    );
  }
  if (!trust.isPinned && trust.signers.length > 0) {
    warnings.push(
      `backups.signers is not set (${spellDocs("docs/guides/backups.md#signatures")}), so the bucket's first signer is trusted: ${trust.signers[0]}`,
    );
  }
  return { store, all, trust, warnings };
}

/** Calls `read` with authentic backups, newest first, until it throws no DamagedError. Returns that one. */
export async function findBackup(
  catalog: Catalog,
  choice: Choice & { readonly decrypter: Decrypter },
  read: (source: Source) => Promise<unknown>,
  tell: (text: string) => void,
): Promise<Source> {
  const { store, trust } = catalog;
  for (const backup of listCandidates(catalog, choice)) {
    try {
      const manifest = await authenticate(store, backup, trust, backup.id === choice.backup);
      tell(`Reading ${backup.id} (${ageOf(backup)} old, ${sizeOf(backup)})`);
      if (manifest.version === 1) tell(`${backup.id} has format 1, so nothing proves who wrote it.`);
      const source = { store, backup, manifest, decrypter: choice.decrypter };
      await read(source);
      return source;
    } catch (error) {
      if (error instanceof SignerConflict) {
        throw new ExpectedError(
          `${backup.id}: ${error.message}; unless the cluster got a new secrets bundle, name the first with --signer`,
        );
      }
      if (!(error instanceof DamagedError)) throw error;
      tell(
        `${backup.id} is ${error instanceof UntrustedError ? "rejected" : "damaged"}, and is not used: ${error.message}`,
      );
    }
  }
  throw new NoBackupError(`${store.bucket}: no valid backup is left; try another --backup, or a copy with --region`);
}

function listCandidates({ store, all }: Catalog, { backup: wanted, since, before }: Choice): readonly Backup[] {
  const found = all
    .filter(({ isWhole, stored }) => isWhole && (before === undefined || stored < before))
    .filter(({ id, taken }) => id === (wanted ?? id) || (since !== undefined && taken > since));
  if (found.length > 0) return found;
  const which = wanted === undefined ? "" : ` ${JSON.stringify(wanted)}`;
  const when = before === undefined ? "" : ` from before ${before.toISOString()}`;
  throw new NoBackupError(
    `${store.bucket}: has no complete backup${which}${when}; list them with ${spellCommand("backups")}`,
  );
}

export function sizeOf({ bytes }: Backup): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}

export function ageOf({ taken }: Pick<Backup, "taken">): string {
  const minutes = Math.max(0, Math.floor((Date.now() - taken.getTime()) / 60_000));
  if (minutes < 120) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} hours` : `${Math.floor(minutes / (24 * 60))} days`;
}
