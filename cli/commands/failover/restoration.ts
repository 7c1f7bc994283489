/**
 * Reads what a failover restores, without changing anything: the primary's backup, and the list of its volumes and
 * snapshots.
 */
import { text } from "node:stream/consumers";
import type { StackConfig } from "../../../config/schema/schema";
import { omitUndefined } from "../../../model/optional-properties";
import { withCredentials } from "../../../operations/aws-client";
import { isAwsErrorOfKind } from "../../../operations/aws-error";
import { type AuthenticatedBackup, formatBackupAge } from "../../../operations/backup/source";
import { findEtcdEncryptionKeysInYaml } from "../../../operations/etcd/encryption-keys";
import { readFailoverObjectsFromBackup } from "../../../operations/failover/contents";
import type { FailoverBackup, PrimaryReader } from "../../../operations/failover/resumption";
import { chooseVolumeOrSnapshotForEachPvc } from "../../../operations/failover/sources";
import { formatErrorMessage, getErrorSummaryAndAdvice } from "../../../operations/step-error";
import { type EtcdSnapshotOptions, readEtcdDatabase } from "../../incident/snapshot-files";
import { withAgeDecrypter } from "../../incident/snapshot-key";
import { loadEnvironmentLeniently } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";

export interface FailoverRestoreOptions extends EtcdSnapshotOptions {
  readonly secretsIdentity?: string;
  readonly onlyVolumes?: true;
  readonly fromSnapshots?: true;
  readonly allowEmpty?: true;
  readonly source?: ReadonlyMap<string, string>;
}

/** The cluster that a standby takes over from. */
export interface PrimaryCluster {
  /** The primary's configuration, or undefined if the primary is not an environment of this project. */
  readonly config: StackConfig | undefined;
  /** The region in which the primary's backups, volumes and snapshots are read. */
  readonly region: string;
}

/**
 * Returns a standby's primary cluster, and the region from which to read the primary's data. By default that is the
 * primary's own region. Any other region has snapshots instead of the volumes, and so requires `--from-snapshots`.
 *
 * With `--from-snapshots`, the default is the standby's region if that is the primary's region or one of its backup
 * regions. Otherwise it is the primary's first backup region, or the primary's own region if it has none.
 */
export function findPrimaryCluster({ account, standby }: StackConfig, options: FailoverRestoreOptions): PrimaryCluster {
  const config = standby?.of === undefined ? undefined : loadEnvironmentLeniently({ environment: standby.of }).config;
  const home = config?.account.region ?? standby?.region ?? account.region;
  const copies = config?.account.backupRegions ?? [];
  const readsAsCaller = (options.profile ?? options.file) === undefined;
  if (config !== undefined && config.account.id !== account.id && readsAsCaller) {
    throw new ExpectedError(
      `--profile: is needed, because the backups of ${config.environment} are in another account`,
      { next: "name an AWS profile that may read them" },
    );
  }
  const nearest = [home, ...copies].includes(account.region) ? account.region : (copies[0] ?? home);
  const region = options.region ?? (options.fromSnapshots ? nearest : home);
  if (region === home || options.fromSnapshots) return { config, region };
  throw new ExpectedError(
    `--region: restoring the PVCs from their snapshots in ${region} may lose data, because their EBS volumes in ${home} may have newer data`,
    {
      next: "add --from-snapshots to accept that loss",
    },
  );
}

/** Returns the reader of the primary's data. It uses the administrator's credentials or `--profile`, whoever calls it. */
export function createPrimaryReader(
  standby: StackConfig,
  primary: PrimaryCluster,
  options: FailoverRestoreOptions,
): PrimaryReader {
  const explain = (error: unknown): never => {
    // The usual advice, to become the primary's deploy role, may need the lost region.
    if (isAwsErrorOfKind(error, "denied")) {
      throw new ExpectedError(getErrorSummaryAndAdvice(error).summary, {
        next: "run the command as an administrator, or add --profile with an AWS profile that may read the backups",
        cause: error,
      });
    }
    if (options.fromSnapshots || primary.region === standby.account.region) throw error;
    throw new ExpectedError(`${formatErrorMessage(error)}\nIf ${primary.region} is lost, add --from-snapshots.`, {
      cause: error,
    });
  };
  const choices = {
    from: primary.config?.environment,
    region: primary.region,
    fromSnapshots: options.fromSnapshots === true,
    allowEmpty: options.allowEmpty === true,
  };
  return {
    readBackup: (backup) =>
      withCredentials(undefined, () =>
        readBackup(standby, primary, { ...options, ...omitUndefined({ backup }) }).catch(explain),
      ),
    chooseSources: (claims, wanted) =>
      withCredentials(undefined, () => chooseVolumeOrSnapshotForEachPvc(standby, claims, { ...choices, wanted })),
  };
}

async function readBackup(
  standby: StackConfig,
  { config = standby, region }: PrimaryCluster,
  options: FailoverRestoreOptions,
): Promise<FailoverBackup> {
  const { secondAccount, secretsIdentity } = options;
  const readOptions = { ...options, ...omitUndefined({ region: secondAccount ? undefined : region }) };
  return await readEtcdDatabase(
    () => config,
    readOptions,
    async (database, source) => {
      const { backup } = source ?? {};
      const keys = secretsIdentity && source ? await readEncryptionKeys(source, secretsIdentity) : undefined;
      return {
        id: backup?.id ?? "file",
        description:
          backup === undefined
            ? "The PVCs come from the file."
            : `The backup ${backup.id} of ${config.environment} is ${formatBackupAge(backup)} old. WHAT WAS WRITTEN TO KUBERNETES AFTER IT, AND TO A VOLUME AFTER ITS SNAPSHOT, IS NOT RESTORED.`,
        contents: await readFailoverObjectsFromBackup(database, keys),
      };
    },
  );
}

/**
 * Returns the keys that encrypt a backup's Kubernetes Secrets. They are in the backup's secrets bundle, which is
 * decrypted with `identity`. That is a different age identity from the one for the etcd snapshot.
 */
function readEncryptionKeys(
  { store, backup, manifest }: AuthenticatedBackup,
  identity: string,
): Promise<readonly string[]> {
  return withAgeDecrypter(
    identity,
    () => manifest.secrets.recipients,
    async (decrypter) => findEtcdEncryptionKeysInYaml(await text(store.secrets(backup, manifest, decrypter))),
  );
}
