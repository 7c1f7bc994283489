/** Decides which data a rebuild restores: a backup, or that of an etcd member that outlived the quorum. */
import type { Bytes } from "../../pki/age-stream";
import { NoBackupError } from "../backup/source";
import { ExpectedError } from "../expected-error";
import type { NodeObservation, Observation } from "../reconcile/observation";
import { messageOf } from "../step-error";
import type { Progress } from "./rebuild-progress";

export const SURVIVOR = "survivor";

export interface RebuildOptions {
  /** An ID, or SURVIVOR. */
  readonly backup?: string;
  readonly region?: string;
  readonly from?: string;
  readonly secondAccount?: true;
  readonly before?: Date;
  readonly replaceRunning?: true;
  readonly discardUnsaved?: true;
}

/** Verified etcd data. */
export interface Snapshot {
  readonly id: string;
  /** For messages, such as "file etcd.db". */
  readonly title: string;
  /** Only known for backups. */
  readonly taken?: Date;
  readonly bytes: number;
  readonly raftIndex: number;
  read(): Bytes;
}

/** A member that has data without a quorum. */
export interface Survivor {
  readonly node: NodeObservation;
  readonly raftIndex: number;
  /** Its database file, if it serves no snapshot. */
  readonly copy?: Snapshot;
}

/**
 * Returns the newest undamaged backup, or throws a NoBackupError. With `id`, only that backup or file counts, and any
 * backups that were taken after `since`.
 */
export type LoadBackup = (id?: string, since?: Date) => Promise<Snapshot>;

export interface Backups {
  readonly load: LoadBackup;
  /** What the newest authentic manifest says. Its snapshot isn't verified. Throws a NoBackupError if there is none. */
  describeNewest(): Promise<Pick<Snapshot, "id" | "taken" | "raftIndex">>;
}

/** A learner serves no snapshot. */
export function isServing({ etcd }: NodeObservation): boolean {
  return etcd?.isLearner === false;
}

export function getRaftIndex(node: NodeObservation | undefined): number {
  return Number(node?.etcd?.raftAppliedIndex ?? -1);
}

/** Without a quorum, the serving member that has come furthest. */
export function findSurvivor({ nodes, members }: Observation): NodeObservation | undefined {
  if (members !== undefined) return undefined;
  return nodes.filter(isServing).toSorted((a, b) => getRaftIndex(b) - getRaftIndex(a))[0];
}

/** Returns undefined for the survivor's data. */
export async function chooseSource(
  { load, describeNewest }: Backups,
  survivor: Survivor | undefined,
  { backup, from, region, secondAccount, before }: RebuildOptions,
  progress: Progress | undefined,
): Promise<Snapshot | undefined> {
  // What an interrupted wipe has left is unwanted, or behind the member that was saved.
  if (progress?.stage === "wiping" || progress?.stage === "wiped") return await load(progress.backup);
  if (backup !== undefined && backup !== SURVIVOR) return await load(backup);
  const restored = progress?.stage === "started" ? progress.at : undefined;
  if (backup === SURVIVOR) {
    if (survivor !== undefined) return undefined;
    if (restored === undefined)
      throw new ExpectedError(
        `--backup ${SURVIVOR}: no etcd member has outlived a lost quorum; name a backup, or omit the option`,
      );
  }
  if (survivor === undefined || (from ?? region ?? secondAccount ?? before) !== undefined)
    return await load(progress?.backup, before === undefined ? restored : undefined);

  const name = `control plane node ${survivor.node.target.identity}`;
  const explain = (error: unknown): undefined => {
    if (error instanceof NoBackupError) return undefined;
    throw new ExpectedError(
      `${messageOf(error)}. To save and restore the data of ${name} instead, add --backup ${SURVIVOR}`,
    );
  };
  const described = await describeNewest().catch(explain);
  // Only a backup that may be restored is worth its download.
  const newest = described && described.raftIndex > survivor.raftIndex ? await load().catch(explain) : undefined;
  if (newest === undefined || survivor.raftIndex >= newest.raftIndex) return undefined;
  // A restore resets the Raft index, so a lower index doesn't prove older data.
  if (restored !== undefined && newest.taken !== undefined && newest.taken < restored) return undefined;
  throw new ExpectedError(
    `${name}: has Raft index ${survivor.raftIndex}, and the newest backup has ${newest.raftIndex}. The node's data is newer if the cluster was restored after that backup, and older otherwise; choose with --backup ${SURVIVOR} or --backup ${newest.id}`,
  );
}
