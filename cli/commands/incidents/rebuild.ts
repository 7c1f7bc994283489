/** The `rebuild` command restores etcd from a surviving member, from a backup or from a local snapshot file. */

import { visible } from "../../../config/read/visible-text";
import { defined } from "../../../model/defined";
import { AwsLookups } from "../../../operations/access/aws-lookups";
import type { Choice } from "../../../operations/backup/source";
import { planRebuild } from "../../../operations/incidents/rebuild";
import { adaptToRebuild, createRebuildEffects } from "../../../operations/incidents/rebuild-effects";
import {
  checkBackup,
  describeBackup,
  FILE_PREFIX,
  openFile,
  verifyBackup,
} from "../../../operations/incidents/rebuild-snapshot";
import {
  type LoadBackup,
  type RebuildOptions as RebuildChoices,
  type Snapshot,
  SURVIVOR,
} from "../../../operations/incidents/rebuild-source";
import { listSecretboxKeys } from "../../../pki/bundle";
import { loadForOperation } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { firstSound, type SourceOptions } from "../backups/source";
import { type IncidentOptions, runProcedure } from "./procedure";
import { findSavedFile, readSnapshotFile, saveSnapshotFile } from "./snapshot-files";

export type RebuildOptions = IncidentOptions & SourceOptions & RebuildChoices & { readonly file?: string };

/** Plans the rebuild of etcd, and runs it after the user has confirmed. Returns the exit code. */
export function rebuild(environment: string, options: RebuildOptions): Promise<number> {
  const selectsEarlierBackup =
    (options.from ?? options.region ?? options.secondAccount ?? options.before) !== undefined;
  if (options.backup === SURVIVOR && selectsEarlierBackup) {
    throw new ExpectedError(
      `--backup ${SURVIVOR}: restores no earlier backup; omit --before, --from, --region and --second-account`,
    );
  }
  return runProcedure("rebuild", environment, options, async (opened) => {
    const deployed = adaptToRebuild(opened);
    const { config } = deployed;
    const owner = options.from === undefined ? config : loadForOperation({ environment: options.from }).config;
    const loadFile = async (file: string): Promise<Snapshot> => {
      const bundle = await new AwsLookups(config).bundle();
      return await readSnapshotFile(file, options.identity, (content) =>
        openFile(config, bundle.certs.k8s.crt, visible(file), content, listSecretboxKeys(bundle)),
      );
    };
    const findBackup = async (check: typeof verifyBackup, choice: Choice = {}): Promise<Snapshot> => {
      const { clusterKey } = await deployed.session();
      return describeBackup(
        await firstSound(owner, { ...options, ...choice }, (one) => check(config, clusterKey, one)),
      );
    };
    const loadBackup: LoadBackup = (backup, since) => findBackup(verifyBackup, defined({ backup, since }));
    const describeNewest = (): Promise<Snapshot> => findBackup(checkBackup);
    const given = options.file === undefined ? undefined : await loadFile(options.file);
    const load: LoadBackup = async (id, since) => {
      if (!id?.startsWith(FILE_PREFIX)) return await loadBackup(id, since);
      if (id === given?.id) return given;
      const newer = since && (await loadBackup(id, since).catch(() => undefined));
      return newer ?? (await loadFile(findSavedFile(id) ?? rejectMissing(id)));
    };
    const keep = (copy: Snapshot): Promise<string> => saveSnapshotFile(config.environment, options.identity, copy);
    return await planRebuild(createRebuildEffects(deployed, { load, describeNewest, keep }, options.from), {
      ...options,
      ...defined({ backup: given?.id }),
    });
  });
}

function rejectMissing(id: string): never {
  throw new ExpectedError(
    `${id}: an unfinished rebuild chose this file, which is not in .palisade/rebuild here; get it from the machine of that run and add --file, or choose a backup with --backup`,
  );
}
