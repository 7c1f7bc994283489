/**
 * Decides which data a rebuild restores: a backup, or the data of an etcd member that has survived the loss of the
 * quorum.
 */
import type { ByteStream } from "../../pki/age-stream";
import { NoBackupError } from "../backup/source";
import { ExpectedError } from "../expected-error";
import type { ControlPlaneObservation, NodeObservation } from "../reconcile/observation";
import { formatErrorMessage } from "../step-error";
import type { RebuildProgress } from "./rebuild-progress";

/** The value of `--backup` that selects the data of a surviving etcd member. */
export const SURVIVING_MEMBER_BACKUP_ID = "survivor";

export interface RebuildOptions {
  /** The ID of the backup to restore, or "survivor" for the data of a surviving etcd member. */
  readonly backup?: string;
  readonly region?: string;
  readonly from?: string;
  readonly secondAccount?: true;
  readonly before?: Date;
  readonly replaceRunning?: true;
  readonly discardUnsaved?: true;
}

/** An etcd snapshot that a rebuild can restore. It comes from a backup, a file or a node. */
export interface RestorableSnapshot {
  readonly id: string;
  /** The snapshot's name in messages, such as "file etcd.db". */
  readonly title: string;
  /** The time at which the snapshot was taken. It is known only for backups. */
  readonly taken?: Date;
  readonly bytes: number;
  readonly raftIndex: number;
  read(): ByteStream;
}

/** An etcd member that still has its data after the quorum was lost. */
export interface SurvivingEtcdMember {
  readonly node: NodeObservation;
  readonly raftIndex: number;
  /** A copy of the member's database file, which is set if the member serves no snapshot. */
  readonly copy?: RestorableSnapshot;
}

/**
 * A function that returns the newest undamaged backup, or throws a `NoBackupError`. With `id`, it returns that backup
 * or file instead. If `since` is given as well, backups that were taken after that time are also candidates.
 */
export type BackupLoader = (id?: string, since?: Date) => Promise<RestorableSnapshot>;

/** The functions with which a rebuild reads backups. */
export interface BackupReader {
  readonly load: BackupLoader;
  /**
   * Returns the metadata of the newest authentic manifest, without verifying its snapshot. Throws a `NoBackupError` if
   * there is none.
   */
  describeNewest(): Promise<Pick<RestorableSnapshot, "id" | "taken" | "raftIndex">>;
}

/** Checks whether a node's etcd member can serve a snapshot. It must be running, and not be a learner. */
export function canNodeServeEtcdSnapshot({ etcd }: NodeObservation): boolean {
  return etcd?.isLearner === false;
}

/** Returns the applied Raft index of a node's etcd member, or -1 if it is unknown. */
export function getRaftIndex(node: NodeObservation | undefined): number {
  return Number(node?.etcd?.raftAppliedIndex ?? -1);
}

/**
 * Returns the node with the highest Raft index among those that can serve a snapshot, or undefined if etcd has a
 * quorum.
 */
export function findSurvivingMember({ nodes, members }: ControlPlaneObservation): NodeObservation | undefined {
  if (members !== undefined) return undefined;
  return nodes.filter(canNodeServeEtcdSnapshot).toSorted((a, b) => getRaftIndex(b) - getRaftIndex(a))[0];
}

/** Returns the backup that a rebuild restores, or undefined if it restores the surviving member's data. */
export async function chooseRebuildSnapshot(
  { load, describeNewest }: BackupReader,
  survivor: SurvivingEtcdMember | undefined,
  { backup, from, region, secondAccount, before }: RebuildOptions,
  progress: RebuildProgress | undefined,
): Promise<RestorableSnapshot | undefined> {
  // After an interrupted wipe, the backup that the interrupted run recorded is restored. Any data that is left on the
  // nodes is either unwanted, or older than the data that the run saved.
  if (progress?.stage === "wiping" || progress?.stage === "wiped") return await load(progress.backup);
  if (backup !== undefined && backup !== SURVIVING_MEMBER_BACKUP_ID) return await load(backup);
  const restoredAt = progress?.stage === "started" ? progress.at : undefined;
  if (backup === SURVIVING_MEMBER_BACKUP_ID) {
    if (survivor !== undefined) return undefined;
    if (restoredAt === undefined)
      throw new ExpectedError(
        `--backup ${SURVIVING_MEMBER_BACKUP_ID}: no etcd member has outlived a lost quorum; name a backup, or omit the option`,
      );
  }
  const hasBackupOptions = (from ?? region ?? secondAccount ?? before) !== undefined;
  if (survivor === undefined || hasBackupOptions)
    return await load(progress?.backup, before === undefined ? restoredAt : undefined);

  const name = `control plane node ${survivor.node.target.identity}`;
  const explain = (error: unknown): undefined => {
    if (error instanceof NoBackupError) return undefined;
    throw new ExpectedError(
      `${formatErrorMessage(error)}. To save and restore the data of ${name} instead, add --backup ${SURVIVING_MEMBER_BACKUP_ID}`,
    );
  };
  const described = await describeNewest().catch(explain);
  // The newest backup is downloaded only if it is ahead of the survivor, because it would not be restored otherwise.
  const newest = described && described.raftIndex > survivor.raftIndex ? await load().catch(explain) : undefined;
  if (newest === undefined || survivor.raftIndex >= newest.raftIndex) return undefined;
  // The surviving member's data is restored if the newest backup was taken before the last restore. A restore resets
  // the Raft index, so the member's lower index doesn't mean that its data is older.
  if (restoredAt !== undefined && newest.taken !== undefined && newest.taken < restoredAt) return undefined;
  throw new ExpectedError(
    `${name}: has Raft index ${survivor.raftIndex}, and the newest backup has ${newest.raftIndex}. The node's data is newer if the cluster was restored after that backup, and older otherwise; choose with --backup ${SURVIVING_MEMBER_BACKUP_ID} or --backup ${newest.id}`,
  );
}
