/** The `volumes` command lists the EBS volumes and snapshots of PVCs, and `restore-volume` restores a PVC from them. */
import { visible } from "../../../config/read/visible-text";
import type { StackConfig } from "../../../config/schema/schema";
import { grouped } from "../../../model/grouped";
import { requireCaller } from "../../../operations/aws-identity";
import { readClaim } from "../../../operations/volumes/claims";
import { planVolumeRestore, type RestoreVolumeOptions } from "../../../operations/volumes/restore";
import { listVolumeSources, type VolumePlace, type VolumeSource } from "../../../operations/volumes/sources";
import { loadForOperation } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { type ConfigOption, selectionOf } from "../../lib/options";
import { formatJson, groupedTable, print, tell, withProgress } from "../../lib/terminal";
import { type IncidentOptions, runProcedure } from "../incidents/procedure";
import { type DatabaseOptions, readDatabase } from "../incidents/snapshot-files";

export type ListOptions = ConfigOption & VolumePlace & { readonly json?: true };
export type RestoreOptions = IncidentOptions & RestoreVolumeOptions & DatabaseOptions;

const COLUMNS = [
  { title: "ID", width: 24 },
  { title: "CREATED (UTC)", width: 18 },
  { title: "GiB", width: 7 },
  { title: "STATE", width: 11 },
  { title: "ZONE", width: 20 },
] as const;

/** Prints the EBS volumes and snapshots of an environment, grouped by PVC. */
export async function listVolumes(environment: string, options: ListOptions): Promise<void> {
  const { config } = loadForOperation(selectionOf(environment, options));
  const { from = config.environment, region = config.account.region, profile } = options;
  await withProgress(requireCaller({ id: config.account.id, region, profile }));
  const sources = await withProgress(listVolumeSources(config, options));
  if (options.json) process.stdout.write(formatJson(sources));
  else if (sources.length === 0) tell(`${from} has no volumes or snapshots of PVCs in ${region}.`);
  else {
    const groups = grouped(sources, ({ pvc, persistentVolume }) =>
      pvc === undefined ? "PVC unknown" : visible(`${pvc} (${persistentVolume})`),
    );
    print(
      groupedTable(
        COLUMNS,
        [...groups].map(([title, rows]) => [title, rows.map(formatRow)]),
      ),
    );
  }
}

function formatRow({ id, created, sizeGiB, state, zone = "" }: VolumeSource): readonly string[] {
  return [id, created.toISOString().slice(0, 16).replace("T", " "), String(sizeGiB), state, zone];
}

/** Creates a PVC from its retained EBS volume or a snapshot, after the user has confirmed. Returns the exit code. */
export function restoreVolume(environment: string, pvc: string, options: RestoreOptions): Promise<number> {
  if (options.backup !== undefined && options.identity === undefined) {
    throw new ExpectedError("--backup: needs the age identity that decrypts it; add --identity");
  }
  return runProcedure("restore-volume", environment, options, async (deployed) => {
    const { from, identity, file } = options;
    const loadOwner = (): StackConfig =>
      from === undefined ? deployed.config : loadForOperation({ environment: from }).config;
    const saved =
      (identity ?? file) === undefined
        ? undefined
        : await readDatabase(loadOwner, options, (database) => readClaim(database, pvc));
    return await planVolumeRestore(deployed, pvc, options, saved);
  });
}
