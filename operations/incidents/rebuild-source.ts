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
  /** A copy of the member's database file. It is set only if no etcd snapshot can be taken from the member. */
  readonly copy?: RestorableSnapshot;
}

/**
 * A function that loads an etcd snapshot for a rebuild:
 *
 * - Without `id`, it returns the newest undamaged backup, or throws a `NoBackupError`.
 * - With `id`, it returns the backup or snapshot file that has this ID.
 * - With both `id` and `since`, it may also return a backup that was taken after the time `since`.
 */
export type BackupLoader = (id?: string, since?: Date) => Promise<RestorableSnapshot>;

/** The functions with which a rebuild reads backups. */
export interface BackupReader {
  readonly load: BackupLoader;
  /**
   * Returns the ID, time and Raft index of the newest authentic backup, without downloading its whole snapshot. Throws
   * a `NoBackupError` if there is no backup.
   */
  describeNewest(): Promise<Pick<RestorableSnapshot, "id" | "taken" | "raftIndex">>;
}

/**
 * Checks whether an etcd snapshot can be taken from a node's etcd member. The member must be running, and must not be a
 * learner.
 */
export function canTakeEtcdSnapshotFromNode({ etcd }: NodeObservation): boolean {
  return etcd?.isLearner === false;
}

/** Returns the applied Raft index of a node's etcd member, or -1 if it is unknown. */
export function getRaftIndex(node: NodeObservation | undefined): number {
  return Number(node?.etcd?.raftAppliedIndex ?? -1);
}

/**
 * Returns the node whose etcd member has the highest Raft index, among the members from which a snapshot can be taken.
 * Returns undefined if there is no such member, or if etcd still has a quorum.
 */
export function findSurvivingMember({ nodes, members }: ControlPlaneObservation): NodeObservation | undefined {
  if (members !== undefined) return undefined;
  return nodes.filter(canTakeEtcdSnapshotFromNode).toSorted((a, b) => getRaftIndex(b) - getRaftIndex(a))[0];
}

/** Returns the backup that a rebuild restores, or undefined if it restores the surviving member's data. */
export async function chooseRebuildSnapshot(
  { load, describeNewest }: BackupReader,
  survivor: SurvivingEtcdMember | undefined,
  { backup, from, region, secondAccount, before }: RebuildOptions,
  progress: RebuildProgress | undefined,
): Promise<RestorableSnapshot | undefined> {
  // If an earlier run was interrupted after it began to wipe the disks, this run restores the backup that the earlier
  // run had chosen. Any data that is left on the nodes is ignored, because it is either unwanted, or older than the
  // data that the earlier run saved.
  if (progress?.stage === "wiping" || progress?.stage === "wiped") return await load(progress.backup);
  if (backup !== undefined && backup !== SURVIVING_MEMBER_BACKUP_ID) return await load(backup);
  const restoredAt = progress?.stage === "started" ? progress.at : undefined;
  if (backup === SURVIVING_MEMBER_BACKUP_ID) {
    if (survivor !== undefined) return undefined;
    if (restoredAt === undefined)
      throw new ExpectedError(
        `--backup ${SURVIVING_MEMBER_BACKUP_ID}: restores the data of an etcd member that survived a loss of quorum, but there is no such member`,
        {
          next: "pass the ID of a backup, or omit --backup",
        },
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
  // The newest backup is downloaded only if its Raft index is higher than that of the surviving etcd member. Otherwise
  // the member's data is restored, and the backup isn't needed.
  const newest = described && described.raftIndex > survivor.raftIndex ? await load().catch(explain) : undefined;
  if (newest === undefined || survivor.raftIndex >= newest.raftIndex) return undefined;
  // An interrupted rebuild has restored etcd at `restoredAt`. If the newest backup is from before that time, the
  // surviving member's data is used although its Raft index is lower, because a restore resets the Raft index.
  if (restoredAt !== undefined && newest.taken !== undefined && newest.taken < restoredAt) return undefined;
  throw new ExpectedError(
    `${name}: cannot tell whether its etcd data (Raft index ${survivor.raftIndex}) or the latest backup (Raft index ${newest.raftIndex}) is newer, because a restore resets that index`,
    {
      next: `if the cluster was restored after that backup was taken, add --backup ${SURVIVING_MEMBER_BACKUP_ID} to use the node's data. Otherwise add --backup ${newest.id}`,
    },
  );
}
