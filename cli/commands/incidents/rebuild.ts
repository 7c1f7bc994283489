/** The `rebuild` command restores etcd from a surviving member, from a backup or from a local snapshot file. */

import { escapeControlCharacters } from "../../../config/read/visible-text";
import type { StackConfig } from "../../../config/schema/schema";
import { omitUndefined } from "../../../model/optional-properties";
import { ClusterAccessLookups } from "../../../operations/access/aws-lookups";
import type { BackupSelection } from "../../../operations/backup/source";
import { planRebuild } from "../../../operations/incidents/rebuild";
import { adaptEnvironmentForRebuild, createRebuildOperations } from "../../../operations/incidents/rebuild-operations";
import {
  checkBackupWithoutDownload,
  downloadAndVerifyBackup,
  downloadSnapshot,
  FILE_SNAPSHOT_ID_PREFIX,
  openSnapshotFile,
  toRestorableSnapshot,
} from "../../../operations/incidents/rebuild-snapshot";
import {
  type BackupLoader,
  type RebuildOptions as RebuildChoices,
  type RestorableSnapshot,
  SURVIVING_MEMBER_BACKUP_ID,
} from "../../../operations/incidents/rebuild-source";
import type { ByteStream } from "../../../pki/age-stream";
import { deriveBackupSignerPublicKey } from "../../../pki/backup-signature";
import { listSecretboxKeys } from "../../../pki/bundle";
import { type BackupSelectionOptions, readNewestValidBackup } from "../../incident/backup-source";
import { type IncidentOptions, runIncidentProcedure } from "../../incident/procedure";
import { findSavedSnapshotFile, readSnapshotFile, saveSnapshotFile } from "../../incident/snapshot-files";
import { loadEnvironmentLeniently } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";

export type RebuildCommandOptions = IncidentOptions &
  BackupSelectionOptions &
  RebuildChoices & { readonly file?: string };

/** Plans the rebuild of etcd, and runs it after the user has confirmed. Returns the exit code. */
export function runRebuildCommand(environment: string, options: RebuildCommandOptions): Promise<number> {
  const selectsEarlierBackup =
    (options.from ?? options.region ?? options.secondAccount ?? options.before) !== undefined;
  if (options.backup === SURVIVING_MEMBER_BACKUP_ID && selectsEarlierBackup) {
    throw new ExpectedError(
      `--backup ${SURVIVING_MEMBER_BACKUP_ID}: restores a surviving etcd member's data, so it cannot be combined with options that select a backup`,
      {
        next: "omit --before, --from, --region and --second-account",
      },
    );
  }
  return runIncidentProcedure("rebuild", environment, options, async (opened) => {
    const deployed = adaptEnvironmentForRebuild(opened);
    const { config } = deployed;
    const owner = options.from === undefined ? config : loadEnvironmentLeniently({ environment: options.from }).config;
    const keyOptions = { ...options, fallsBackToKms: true } as const;
    const loadFile = async (file: string): Promise<RestorableSnapshot> => {
      const bundle = await new ClusterAccessLookups(config).bundle();
      const name = escapeControlCharacters(file);
      const open = (content: ByteStream): Promise<RestorableSnapshot> =>
        openSnapshotFile(config, bundle.certs.k8s.crt, name, content, listSecretboxKeys(bundle));
      return await readSnapshotFile(() => owner, file, keyOptions, open);
    };
    const findBackup = async (
      check: typeof downloadAndVerifyBackup,
      choice: BackupSelection = {},
    ): Promise<RestorableSnapshot> => {
      const { clusterKey } = await deployed.session();
      return toRestorableSnapshot(
        await readNewestValidBackup(owner, { ...keyOptions, ...choice }, (source) => check(config, clusterKey, source)),
      );
    };
    const loadBackup: BackupLoader = (backup, since) =>
      findBackup(downloadAndVerifyBackup, omitUndefined({ backup, since }));
    const describeNewest = (): Promise<RestorableSnapshot> => findBackup(checkBackupWithoutDownload);
    const snapshotFromFile = options.file === undefined ? undefined : await loadFile(options.file);
    const load: BackupLoader = async (id, since) => {
      if (!id?.startsWith(FILE_SNAPSHOT_ID_PREFIX)) return await loadBackup(id, since);
      if (id === snapshotFromFile?.id) return snapshotFromFile;
      const newer = since && (await loadBackup(id, since).catch(() => undefined));
      return newer ?? (await loadFile(findSavedSnapshotFile(id) ?? rejectMissing(id)));
    };
    const { identity } = options;
    const keep = identity === undefined ? undefined : saveSnapshotFile.bind(undefined, config.environment, identity);
    const verifyNewBackup = (id: string): Promise<void> => readBackNewBackup(config, identity, id);
    const storage = { load, describeNewest, keep, verifyNewBackup };
    return await planRebuild(createRebuildOperations(deployed, storage, options.from), {
      ...options,
      ...omitUndefined({ backup: snapshotFromFile?.id }),
    });
  });
}

/**
 * Downloads and decrypts a backup that the rebuild has just taken. That backup is in the environment's own bucket and
 * has its current signer, wherever the restored one comes from.
 */
async function readBackNewBackup(config: StackConfig, identity: string | undefined, backup: string): Promise<void> {
  const signer = deriveBackupSignerPublicKey(await new ClusterAccessLookups(config).bundle());
  const options = { ...omitUndefined({ identity }), fallsBackToKms: true, backup, signer } as const;
  await readNewestValidBackup(config, options, downloadSnapshot);
}

function rejectMissing(id: string): never {
  throw new ExpectedError(
    `the unfinished rebuild cannot continue: its etcd snapshot file (ID ${id}) is not in .palisade/rebuild on this machine`,
    {
      next: "copy it from the machine that started the rebuild and add --file, or choose a backup with --backup",
    },
  );
}
