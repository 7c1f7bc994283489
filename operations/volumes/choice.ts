/** Chooses the volume or snapshot from which a PVC is restored. */
import { formatBackupAge } from "../backup/source";
import { ExpectedError } from "../expected-error";
import type { SavedPvc } from "./pvcs";
import {
  alignSnapshotRounds,
  type ChosenRestoreSourcesAndFailures,
  type PvcWithRestoreSource,
  type SnapshotRoundOptions,
} from "./rounds";
import type { EbsVolumeOrSnapshot } from "./sources";

export type { ChosenRestoreSourcesAndFailures, PvcWithRestoreSource };

/** A function that returns why an EBS volume can't be used for a restore, or undefined if it can. */
export type VolumeUsabilityCheck = (volume: EbsVolumeOrSnapshot) => string | undefined;

/** The error for a PVC that has neither a usable volume nor a completed snapshot. */
export class NoUsableVolumeOrSnapshotError extends ExpectedError {}

/**
 * The error for a PVC whose EBS volume is still attached. The volume has newer data than any snapshot, but can't be
 * moved yet.
 */
export class VolumeStillAttachedError extends ExpectedError {}

/** The name prefix of the PersistentVolumes, VolumeSnapshots and VolumeSnapshotContents that a restore creates. */
export const RESTORED_VOLUME_NAME_PREFIX = "restored-";

/**
 * Chooses the EBS volume or snapshot from which a PVC is restored, in this order:
 *
 * - the source whose ID is `wanted`, if that is given
 * - the PVC's existing EBS volume
 * - the PVC's newest snapshot
 *
 * Several PVCs may have had the same name over time. So if it is known which volume this PVC had, the last two choices
 * consider only that volume and its snapshots.
 */
export function chooseVolumeOrSnapshotForPvc(
  sources: readonly EbsVolumeOrSnapshot[],
  claim: Pick<SavedPvc, "title" | "persistentVolume" | "volumeId">,
  wanted: string | undefined,
  checkVolume: VolumeUsabilityCheck = () => undefined,
): EbsVolumeOrSnapshot {
  const check = (source: EbsVolumeOrSnapshot): string | undefined => {
    if (!["available", "completed"].includes(source.state)) return `has the state ${source.state}`;
    return source.kind === "volume" ? checkVolume(source) : undefined;
  };
  // No command line is suggested, because the sources may be those of another environment or region.
  const listing = "the volumes command lists them";
  if (wanted !== undefined) {
    const source = sources.find(({ id }) => id === wanted);
    const problem = source === undefined ? "was not found" : check(source);
    if (source !== undefined && problem === undefined) return source;
    const fix = source?.state === "in-use" ? "stop the pod that uses it, or name" : "name a kept volume or";
    const elsewhere =
      source === undefined ? ". A volume or snapshot of another cluster needs --profile, and perhaps --region" : "";
    throw new ExpectedError(`--source: ${wanted} ${problem}`, { next: `${fix} a snapshot (${listing})${elsewhere}` });
  }
  const { title } = claim;
  const pvcSources = selectSourcesOfPvc(sources, claim);
  // If the PVC's EBS volume is still attached, the restore stops. Falling back to a snapshot would silently lose the
  // data that was written after that snapshot.
  const attached = pvcSources.find((candidate) => candidate.state === "in-use" && checkVolume(candidate) === undefined);
  if (attached !== undefined) {
    throw new VolumeStillAttachedError(
      `${title}: its volume ${attached.id} is still attached to an instance, so it cannot be used for the restore`,
      {
        next: "stop the pod that uses it, or name a snapshot with --source to restore older data",
      },
    );
  }
  const usable = pvcSources.filter((source) => check(source) === undefined);
  const chosen = usable.find(({ kind }) => kind === "volume") ?? usable[0];
  if (chosen === undefined) {
    throw new NoUsableVolumeOrSnapshotError(
      `${title}: has no retained EBS volume and no completed snapshot to restore from`,
      {
        next: `check the PVC's name, --from and --region against the volumes and snapshots that exist (${listing})`,
      },
    );
  }
  // If the usable volumes and snapshots come from several PersistentVolumes, the user must choose one. The newest may
  // be empty, because a controller may have recreated the PVC under the same name.
  if (new Set(usable.map(({ persistentVolume }) => persistentVolume)).size > 1) {
    throw new ExpectedError(
      `${title}: cannot tell which EBS volume to restore: several volumes belonged to a PVC of this name, and the newest may be empty if the PVC was recreated`,
      {
        next: `choose the volume or snapshot that has your data with --source (${listing})`,
      },
    );
  }
  return chosen;
}

/**
 * Calls `choose` for each PVC, and takes the snapshots of one pod from one round. It collects the errors, so that the user
 * learns about all of them at once.
 */
export function chooseRestoreSourceForEachPvc(
  sources: readonly EbsVolumeOrSnapshot[],
  claims: readonly SavedPvc[],
  choose: (claim: SavedPvc) => EbsVolumeOrSnapshot,
  rounds: SnapshotRoundOptions,
): ChosenRestoreSourcesAndFailures {
  const restores: PvcWithRestoreSource[] = [];
  const failures: ChosenRestoreSourcesAndFailures["failures"][number][] = [];
  for (const claim of claims) {
    try {
      restores.push({ claim, source: choose(claim) });
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      failures.push({ claim, error });
    }
  }
  const aligned = alignSnapshotRounds(sources, restores, rounds);
  const situation = aligned.restores.flatMap(({ claim, source }) =>
    describeChosenVolumeOrSnapshot(sources, claim.title, source),
  );
  return {
    restores: aligned.restores,
    situation: [...situation, ...aligned.situation],
    failures: [...failures, ...aligned.failures],
  };
}

/** Returns the volumes and snapshots that belong to a PVC. */
export function selectSourcesOfPvc(
  sources: readonly EbsVolumeOrSnapshot[],
  { title, persistentVolume, volumeId }: Parameters<typeof chooseVolumeOrSnapshotForPvc>[1],
): readonly EbsVolumeOrSnapshot[] {
  const volume = sources.find(({ id }) => id === volumeId);
  // Snapshots are matched by the PersistentVolume name in their tags. That name is read from the EBS volume's tags if
  // possible, instead of from the PVC. The reason is that an earlier restore may have bound the EBS volume to a new
  // PersistentVolume, while the tags still name the PersistentVolume for which the EBS driver created the volume.
  const tagged =
    volume?.persistentVolume ??
    (persistentVolume?.startsWith(RESTORED_VOLUME_NAME_PREFIX) ? undefined : persistentVolume);
  const hasMatchingTags = (source: EbsVolumeOrSnapshot): boolean =>
    source.pvc === title && (tagged === undefined || source.persistentVolume === tagged);
  return sources.filter((source) => source === volume || hasMatchingTags(source));
}

/**
 * Returns a message that names the volume or snapshot from which the PVC is restored, and a warning for each of the
 * PVC's other volumes, which may have newer data. For a snapshot in a backup region, the message shows the age of the
 * copy. The data is older than that, because copying starts after the original snapshot is complete.
 */
export function describeChosenVolumeOrSnapshot(
  sources: readonly EbsVolumeOrSnapshot[],
  title: string,
  chosen: EbsVolumeOrSnapshot,
): readonly string[] {
  const { id, kind, sizeGiB, created } = chosen;
  const others = sources.filter(
    (candidate) => candidate.kind === "volume" && candidate.pvc === title && candidate !== chosen,
  );
  // The chosen data may be that of a PVC that was recreated empty, and the earlier volume may be gone or in a lost region.
  const named = new Set([chosen, ...others].map(({ persistentVolume }) => persistentVolume));
  const otherSnapshot = sources.find(({ pvc, persistentVolume }) => pvc === title && !named.has(persistentVolume));
  return [
    kind === "volume"
      ? `${title}: ${id} (${sizeGiB} GiB), with all its data`
      : `${title}: ${id} (${sizeGiB} GiB), created ${formatBackupAge({ taken: created })} ago`,
    ...others.map((candidate) => `${title}: NOT its volume ${candidate.id}, which may have newer data, and is kept`),
    ...(otherSnapshot ? [`${title}: NOT ${otherSnapshot.id}, of another volume that had this name`] : []),
  ];
}
