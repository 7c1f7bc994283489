/**
 * Plans the `rebuild` command, which starts etcd again from a snapshot. A rebuild first saves the existing data, and it
 * can resume an interrupted run.
 */

import { spellCommand, spellDocs } from "../../policy/spelling";
import { ageOf } from "../backup/source";
import { ExpectedError } from "../expected-error";
import { clusterStatusOf } from "../reconcile/cluster-status";
import type { NodeObservation, Observation } from "../reconcile/observation";
import { messageOf } from "../step-error";
import { hasLeader } from "../talos/machine-service";
import { terminating } from "./machines";
import type { Procedure, ProcedureStep } from "./procedure";
import type { Progress } from "./rebuild-progress";
import {
  type Backups,
  chooseSource,
  findSurvivor,
  getRaftIndex,
  isServing,
  type RebuildOptions,
  type Snapshot,
  SURVIVOR,
  type Survivor,
} from "./rebuild-source";

/** The operations through which a rebuild reads and changes the cluster. */
export interface RebuildEffects extends Backups {
  readonly environment: string;
  readonly hasBackups: boolean;
  log(text: string): void;
  /**
   * Returns the state of the control plane nodes. Rejects if a node seems dead only because this machine can't reach
   * it.
   */
  observe(): Promise<Observation>;
  readProgress(): Promise<Progress | undefined>;
  recordProgress(stage: Progress["stage"], id: string): Promise<void>;
  clearProgress(): Promise<void>;
  /** Moves CoreDNS off the control plane nodes while the cluster still works. It never rejects. */
  moveDns(): Promise<void>;
  /** Backs up the running etcd, or a surviving member that serves snapshots, to the bucket. Returns the backup's ID. */
  takeBackup(survivor?: NodeObservation): Promise<string>;
  /** Copies a node's etcd data to this process. */
  copyData(node: NodeObservation): Promise<Snapshot>;
  /** Writes a copy of etcd's data to an encrypted file, where `load` finds it. Returns the file's path. */
  keep(copy: Snapshot): Promise<string>;
  /** Returns a value that changes whenever the node's etcd database does, or undefined if the node has no database. */
  readStamp(node: NodeObservation): Promise<string | undefined>;
  /** Ensures that the reconcile Lambda function won't start an empty etcd, and rejects if that is not certain. */
  ensureMarker(): Promise<void>;
  wipe(instance: string): Promise<void>;
  /** Configures one node, uploads the snapshot, and returns the node's address. */
  upload(snapshot: Snapshot): Promise<string>;
  bootstrap(address: string): Promise<void>;
  joinOthers(): Promise<void>;
  /** Restarts kubelets and the workloads that watch the Kubernetes API. Returns lines for the user. */
  restartClients(miss: (problem: string) => void, isRestored: boolean): Promise<readonly string[]>;
  /** Moves each volume to the node of its pod. Returns lines for the user. */
  repairVolumes(miss: (problem: string) => void): Promise<readonly string[]>;
  proveWrite(): Promise<void>;
}

/** The copied etcd database of a node that serves no snapshot. */
interface Disk extends Survivor {
  readonly copy: Snapshot;
  readonly stamp: string;
}

/** Plans the steps of a rebuild. It inspects the nodes and verifies the chosen backup, but changes nothing. */
export async function planRebuild(effects: RebuildEffects, options: RebuildOptions): Promise<Procedure> {
  const [seen, recorded] = await Promise.all([effects.observe(), effects.readProgress()]);
  rejectUnfit(effects.environment, seen);
  const namesAnotherBackup = ![undefined, SURVIVOR, recorded?.backup].includes(options.backup);
  const progress = namesAnotherBackup ? undefined : recorded;
  const hasQuorum = seen.members !== undefined;
  if (hasQuorum && progress?.stage === "started") return planFinish(effects, seen, progress.backup);
  if (hasQuorum && !options.replaceRunning) return planFinish(effects, seen, undefined);

  const serving = findSurvivor(seen);
  const isWiped = recorded?.stage === "wiped" && !hasQuorum && serving === undefined;
  const disks = hasQuorum || isWiped ? [] : await copyDisks(effects, seen, options);
  const survivors: readonly Survivor[] = [
    ...(serving === undefined ? [] : [{ node: serving, raftIndex: getRaftIndex(serving) }]),
    ...disks,
  ].toSorted((a, b) => b.raftIndex - a.raftIndex);
  const [survivor] = survivors;
  const canSave = hasQuorum || survivor !== undefined;
  // Data that an earlier run saved doesn't excuse a node that does not answer, because etcd may have had a quorum again
  // since.
  if (!isWiped && !canSave && !options.discardUnsaved) rejectSilent(seen);
  const chosen = await chooseSource(effects, survivor, options, progress);

  const notes: string[] = [];
  let source = chosen;
  /**
   * Returns the snapshot to restore. A survivor's data is saved first and read back from there, as a later run would do
   * when the disk is gone.
   */
  const getSource = async (): Promise<Snapshot> => {
    source ??= await effects.load(
      await saveData(effects, survivor, notes).catch(suggest("--backup with an ID, and --discard-unsaved")),
    );
    return source;
  };
  const save: ProcedureStep = {
    text: `Back up the data of ${hasQuorum ? "etcd" : nameNodes(survivors.map(({ node }) => node))}`,
    run: async () => {
      // CoreDNS moves before the backup, so that the move adds no writes between the backup and the wipe.
      if (hasQuorum) await effects.moveDns();
      const { id } = await getSource();
      if (chosen !== undefined && progress?.stage !== "wiping") await effects.recordProgress("chosen", id);
      // If the first survivor's data is what is restored, `getSource` has already saved it.
      const unsavedSurvivors = chosen === undefined ? survivors.slice(1) : survivors;
      // For `saveData`, undefined stands for the running etcd.
      const toSave = hasQuorum ? [undefined] : unsavedSurvivors;
      for (const member of toSave) {
        await saveData(effects, member, notes).catch(discardOrThrow(effects, options));
      }
    },
  };
  const wipe: ProcedureStep = {
    text: "Restart the control plane nodes with empty disks, and keep the old disks",
    run: async () => {
      const { id } = await getSource();
      await effects.ensureMarker();
      const now = await effects.observe();
      rejectUnfit(effects.environment, now);
      if (!hasQuorum) {
        if (now.members !== undefined || getRaftIndex(findSurvivor(now)) > getRaftIndex(serving))
          throw new ExpectedError("an etcd member has come back in the meantime, so no disk was replaced");
        if (!canSave && !options.discardUnsaved) rejectSilent(now);
        await rejectChanged(effects, now, disks).catch(discardOrThrow(effects, options));
      }
      await effects.recordProgress("wiping", id);
      const withData = listUsable(now).flatMap(({ talos, instance }) =>
        talos === "waiting" ? [] : (instance?.id ?? []),
      );
      await Promise.all(withData.map((instance) => effects.wipe(instance)));
      await effects.recordProgress("wiped", id);
    },
  };
  const start: ProcedureStep = {
    text: "Configure one control plane node, and start etcd there from the backup",
    run: async () => {
      const snapshot = await getSource();
      const address = await effects.upload(snapshot);
      await effects.recordProgress("started", snapshot.id);
      await effects.bootstrap(address);
    },
  };
  return {
    situation: [
      statesOf(seen),
      ...(progress === undefined ? [] : [`An earlier rebuild from ${progress.backup} did not finish.`]),
      ...describeLoss(chosen, survivor),
      ...(options.discardUnsaved ? ["DATA THAT CANNOT BE BACKED UP WILL BE DISCARDED."] : []),
    ],
    steps: [...(canSave ? [save] : []), ...(isWiped ? [] : [wipe]), start, ...planLastSteps(effects, true, notes)],
    afterwards: notes,
  };
}

/** Returns the messages that tell the user which data is restored, and which is lost. */
function describeLoss(chosen: Snapshot | undefined, survivor: Survivor | undefined): readonly string[] {
  const owner = survivor && nameNodes([survivor.node]);
  if (chosen === undefined) {
    const lost =
      survivor?.copy === undefined
        ? "Only writes that had not reached it will be lost."
        : "Writes that had not reached its database file will be lost, including those that are only in its write-ahead log (WAL).";
    return [`The data of ${owner} is restored. ${lost}`];
  }
  const { title, taken } = chosen;
  const cutoff = taken === undefined ? "THAT FILE" : `${taken.toISOString()} (${ageOf({ taken })} ago)`;
  return [
    `The ${title} is verified.`,
    `WHAT WAS WRITTEN TO KUBERNETES AFTER ${cutoff} WILL BE LOST.`,
    ...(owner === undefined ? [] : [`The data of ${owner} is saved, but NOT restored.`]),
    "Volumes keep their current data. Deleted ones stay deleted, and newer ones lose their PVCs.",
  ];
}

/** Copies the etcd database files of the configured nodes that serve no snapshot. */
async function copyDisks(
  effects: RebuildEffects,
  seen: Observation,
  options: RebuildOptions,
): Promise<readonly Disk[]> {
  const disks: Disk[] = [];
  for (const node of listNotServing(seen)) {
    try {
      const stamp = await effects.readStamp(node);
      if (stamp === undefined) continue;
      const copy = await effects.copyData(node);
      // The file's header is compared again, because a file that changed while it was read may be inconsistent.
      if ((await effects.readStamp(node)) !== stamp) throw new Error("etcd is writing to it");
      disks.push({ node, copy, stamp, raftIndex: copy.raftIndex });
    } catch (error) {
      const problem = `${nameNodes([node])}: etcd's database cannot be copied (${messageOf(error)}); try again in a minute`;
      discardOrThrow(effects, options)(new ExpectedError(problem));
    }
  }
  return disks;
}

/** Throws if the database file of a node that serves no snapshot has changed since it was copied. */
async function rejectChanged(effects: RebuildEffects, now: Observation, disks: readonly Disk[]): Promise<void> {
  for (const node of listNotServing(now)) {
    const saved = disks.find((disk) => disk.node.target.identity === node.target.identity);
    if ((await effects.readStamp(node)) !== saved?.stamp)
      throw new ExpectedError(`${nameNodes([node])}: its data has changed in the meantime`);
  }
}

/**
 * Saves the data of a survivor, or else of the running etcd. It goes to the bucket if that works, and otherwise to a
 * file. Returns the ID of the backup or file.
 */
async function saveData(effects: RebuildEffects, survivor: Survivor | undefined, notes: string[]): Promise<string> {
  let copy = survivor?.copy;
  if (copy === undefined) {
    try {
      if (effects.hasBackups) return await effects.takeBackup(survivor?.node);
    } catch (error) {
      effects.log(`no backup could be written, so the data goes to a file: ${messageOf(error)}`);
      notes.push(`A BACKUP FAILED. Check with: ${spellCommand("backups", effects.environment, "--now")}`);
    }
    const node = survivor?.node ?? (await effects.observe()).nodes.find(({ etcd }) => hasLeader(etcd));
    if (node === undefined) throw new ExpectedError("etcd has lost its quorum in the meantime");
    copy = await effects.copyData(node);
  }
  const path = await effects.keep(copy);
  effects.log(`saved as ${path}`);
  notes.push(`Keep this encrypted copy of the ${copy.title}, which is only on this machine:`, `  ${path}`);
  return copy.id;
}

/** Returns an error handler that rethrows with the advice to add the given options. */
function suggest(override: string): (cause: unknown) => never {
  return (cause) => {
    throw new ExpectedError(`${messageOf(cause)}. To do without this data, add ${override}`, { cause });
  };
}

/**
 * Returns the handler for a failure to save data. It logs the failure with `--discard-unsaved`, and throws otherwise.
 */
function discardOrThrow(effects: RebuildEffects, { discardUnsaved }: RebuildOptions): (error: unknown) => void {
  return discardUnsaved ? (error) => effects.log(`NOT SAVED: ${messageOf(error)}`) : suggest("--discard-unsaved");
}

/**
 * Throws if a control plane node does not answer. Such a node may have the newest data, so it counts as lost only if
 * another member's data is saved.
 */
function rejectSilent(seen: Observation): void {
  const silent = listUsable(seen).filter(({ talos }) => talos === "silent");
  if (silent.length === 0) return;
  throw new ExpectedError(
    `${nameNodes(silent)}: may have newer data than any backup, but does not answer; wait if it is booting, or reboot it (${spellDocs("docs/runbooks/lost-quorum.md")}), or add --discard-unsaved`,
  );
}

/**
 * Throws if the instances don't allow a rebuild: one is left over from a scale-down or is not running, or none is
 * usable.
 */
function rejectUnfit(environment: string, seen: Observation): void {
  const unplanned = (seen.unplanned ?? []).flatMap(({ id, isIsolated }) => (isIsolated ? [] : id));
  if (unplanned.length > 0) {
    throw new ExpectedError(
      `${unplanned.join(", ")}: left over from a scale-down, and may have etcd's newest data; set controlPlane.count back and run ${spellCommand("up", environment)}, or terminate them: ${unplanned.map(terminating).join("; ")}`,
    );
  }
  const nodes = listUsable(seen);
  if (nodes.length === 0) {
    throw new ExpectedError(
      `no control plane node has an instance to restore to; create them in another terminal, and run this again when that run waits for a node:\n  pulumi refresh -s ${environment} --target '**aws:ec2/instance:Instance::control-plane-*'\n  ${spellCommand("up", environment)}`,
    );
  }
  const stopped = nodes.flatMap(({ instance }) => (instance?.isRunning === false ? instance.id : []));
  if (stopped.length > 0) {
    throw new ExpectedError(
      `${stopped.join(", ")}: not running, and may have etcd's data; start them, which may bring the cluster back, or terminate them: ${stopped.map(terminating).join("; ")}`,
    );
  }
}

/**
 * Plans only the final steps, for a cluster whose etcd has a quorum. `restored` is the ID of the backup from which an
 * earlier run started etcd, if any.
 */
function planFinish(effects: RebuildEffects, seen: Observation, restored: string | undefined): Procedure {
  const note =
    restored === undefined
      ? "etcd works, so NO BACKUP IS RESTORED. To give up its data for a backup's, add --replace-running."
      : `An earlier run restored ${restored}. This one finishes it, and NO BACKUP IS RESTORED AGAIN.`;
  const notes = [note];
  return {
    situation: [statesOf(seen), note],
    steps: planLastSteps(effects, restored !== undefined, notes),
    afterwards: notes,
  };
}

/**
 * Plans the steps after etcd has started, which add what they find to `notes`. They take a backup only after a restore:
 * otherwise the data may be damaged, and the next run would choose that backup as the newest.
 */
function planLastSteps(effects: RebuildEffects, isRestored: boolean, notes: string[]): readonly ProcedureStep[] {
  // After any failure the progress record is kept, because the user will run the same command again.
  let isComplete = true;
  const track =
    (miss: (problem: string) => void) =>
    (problem: unknown): void => {
      isComplete = false;
      miss(messageOf(problem));
    };
  const backUp: ProcedureStep = {
    text: "Back up the restored cluster",
    run: (miss) => saveData(effects, undefined, notes).catch(track(miss)),
  };
  const steps: readonly ProcedureStep[] = [
    { text: "Let the others join, and wait for the Kubernetes API", run: () => effects.joinOthers() },
    {
      text: `Delete nodes that no longer exist, and restart kubelets${isRestored ? ", add-ons and workloads that use the Kubernetes API" : " and add-ons"}`,
      run: async (miss) => notes.push(...(await effects.restartClients(track(miss), isRestored))),
    },
    { text: "Check that Kubernetes accepts a write", run: (miss) => effects.proveWrite().catch(track(miss)) },
    // Volumes are repaired before the backup is taken, because applications are down until their volumes have moved.
    {
      text: "Compare the volumes with EBS, and move each to the node of its pod",
      run: (miss) => effects.repairVolumes(track(miss)).then((lines) => notes.push(...lines), track(miss)),
    },
    ...(isRestored && effects.hasBackups ? [backUp] : []),
  ];
  return appendToLastStep(steps, async () => {
    notes.push(
      "The stack file needs no change. Restore missing control plane nodes and later changes to add-ons:",
      `  ${spellCommand("up", effects.environment, "--refresh")}`,
    );
    if (isComplete) await effects.clearProgress();
  });
}

function appendToLastStep(steps: readonly ProcedureStep[], work: () => Promise<void>): readonly ProcedureStep[] {
  return steps.map((step) => (step === steps.at(-1) ? { ...step, run: (miss) => step.run(miss).then(work) } : step));
}

/** Returns one sentence that gives the state of each control plane node. */
function statesOf(seen: Observation): string {
  const words = {
    absent: "has no instance",
    booting: "does not answer",
    waiting: "is empty",
    configured: "runs no etcd",
    learning: "runs etcd but does not vote",
    voting: "votes",
  };
  const states = clusterStatusOf(seen).controlPlanes.map(({ identity, state }) => `${identity} ${words[state]}`);
  return `Control plane nodes: ${states.join(", ")}.`;
}

/**
 * Lists the control plane nodes that have an instance and are not isolated. An isolated node is evidence, and can't
 * reach the others.
 */
function listUsable({ nodes }: Observation): readonly NodeObservation[] {
  return nodes.filter(({ instance }) => instance !== undefined && instance.isIsolated !== true);
}

function listNotServing(seen: Observation): readonly NodeObservation[] {
  return listUsable(seen).filter((node) => node.talos === "configured" && !isServing(node));
}

function nameNodes(nodes: readonly NodeObservation[]): string {
  return `control plane node ${nodes.map(({ target }) => target.identity).join(", ")}`;
}
