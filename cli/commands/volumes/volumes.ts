/** The `volumes` command lists the EBS volumes and snapshots of PVCs, and `restore-volume` restores a PVC from them. */
import type { StackConfig } from "../../../config/schema/schema";
import { requireCallerInAccount } from "../../../operations/aws-identity";
import { KubernetesObjectClient } from "../../../operations/kubernetes/objects";
import type { RunningEnvironment } from "../../../operations/running-environment";
import { formatErrorMessage } from "../../../operations/step-error";
import { findExistingPvcs } from "../../../operations/volumes/origin";
import type { SavedPvc } from "../../../operations/volumes/pvcs";
import { planVolumeRestore, type RestoreVolumeOptions } from "../../../operations/volumes/restore";
import { listEbsVolumesAndSnapshots, type VolumeSearchScope } from "../../../operations/volumes/sources";
import { readPvcFromEtcd } from "../../../operations/volumes/usage";
import { type IncidentOptions, runIncidentProcedure } from "../../incident/procedure";
import { type EtcdSnapshotOptions, readEtcdDatabase } from "../../incident/snapshot-files";
import { loadEnvironmentLeniently } from "../../lib/environment";
import { type ConfigFileOption, toEnvironmentSelection } from "../../lib/options";
import { formatJson, printLines, printNotice, withProgress } from "../../lib/terminal";
import { renderVolumeList, renderVolumeSummary } from "./list-text";

export type ListVolumesOptions = ConfigFileOption &
  VolumeSearchScope & { readonly json?: true; readonly all?: true; readonly pvc?: string };
export type RestoreVolumeCommandOptions = IncidentOptions & RestoreVolumeOptions & EtcdSnapshotOptions;

/** The length above which the list is summarized, which is about one screen. */
const MAX_LISTED_ROWS = 40;

/** Prints the EBS volumes and snapshots of an environment, grouped by PVC. */
export async function printVolumeList(environment: string, options: ListVolumesOptions): Promise<void> {
  const { config } = loadEnvironmentLeniently(toEnvironmentSelection(environment, options));
  const { from = config.environment, region = config.account.region, profile, pvc, all } = options;
  await withProgress(requireCallerInAccount({ id: config.account.id, region, profile }));
  const listed = await withProgress(listEbsVolumesAndSnapshots(config, options));
  const sources = listed.filter((source) => pvc === undefined || source.pvc === pvc);
  if (options.json) process.stdout.write(formatJson(sources));
  else if (sources.length === 0) printNotice(`${from} has no volumes or snapshots of ${pvc ?? "PVCs"} in ${region}.`);
  else if (all || pvc !== undefined || sources.length <= MAX_LISTED_ROWS) printLines(renderVolumeList(sources));
  else printLines(renderVolumeSummary(sources));
}

/** Creates a PVC from its retained EBS volume or a snapshot, after the user has confirmed. Returns the exit code. */
export function runRestoreVolumeCommand(
  environment: string,
  pvc: string,
  options: RestoreVolumeCommandOptions,
): Promise<number> {
  return runIncidentProcedure("restore-volume", environment, options, async (deployed) =>
    planVolumeRestore(deployed, pvc, options, await readSavedPvc(deployed, pvc, options)),
  );
}

/**
 * Returns the PVC as a backup has it, if the options ask for a backup or the PVC is missing. A backup that the user
 * hasn't asked for never stops the restore, which needs only the volume.
 */
async function readSavedPvc(
  deployed: RunningEnvironment,
  pvc: string,
  options: RestoreVolumeCommandOptions,
): Promise<SavedPvc | undefined> {
  const { from, identity, file, backup, replace } = options;
  const loadOwner = (): StackConfig =>
    from === undefined ? deployed.config : loadEnvironmentLeniently({ environment: from }).config;
  const read = (): Promise<SavedPvc> =>
    readEtcdDatabase(loadOwner, options, (database) => readPvcFromEtcd(database, pvc));
  if ((identity ?? file ?? backup) !== undefined) return await read();
  if (replace) return undefined;
  const cluster = new KubernetesObjectClient(deployed);
  if ((await findExistingPvcs(cluster, deployed.config.environment, [{ title: pvc }])).has(pvc)) return undefined;
  try {
    return loadOwner().backups === undefined ? undefined : await read();
  } catch (error) {
    printNotice(`Continuing without a backup: ${formatErrorMessage(error)}`);
    return undefined;
  }
}
