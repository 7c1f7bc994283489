/**
 * Repairs volume attachments after a rebuild, and reports what it can't repair. An etcd restore rolls back Kubernetes'
 * record of the volumes, but not EBS.
 */
import { spellCommand, spellDocs } from "../../policy/spelling";
import type { Deployed } from "../deployed";
import { messageOf } from "../step-error";
import { reasonOf } from "../talos/client";
import { Machines, titleOf } from "./machines";
import { waitFor } from "./procedure";
import {
  deleteAttachment,
  detachVolume,
  findMismatches,
  findUse,
  type Mismatch,
  type NodeUse,
} from "./rebuild-attachments";
import { type ClusterVolume, readStorage, type Storage } from "./rebuild-storage";

/**
 * The time limit for repairing attachments. A node's new add-on pods must start before it can unmount a volume, and
 * Kubernetes retries with pauses of minutes.
 */
const REPAIR_MILLISECONDS = 10 * 60_000;
const ROUND_MILLISECONDS = 5_000;
const RUNBOOK = spellDocs("docs/runbooks/lost-quorum.md#volumes");

/** The reason why a volume isn't attached where it belongs, and the command that helps the user with it. */
interface Obstacle {
  /** The rest of a sentence whose subject is the volume, such as "is attached to ...". */
  readonly reason: string;
  readonly command: string;
  /** Whether the obstacle is permanent, so that waiting doesn't help. */
  readonly isFinal?: true;
}

/** The state that one round of repairs works with. */
interface Round {
  readonly storage: Storage;
  inspect(address: string): Promise<NodeUse>;
}

/**
 * Moves each volume to the node of its pod, and returns a report for the user. It reports a failure if a volume stays
 * in the wrong place. A missing volume is no failure, because every volume is missing after a restore of another
 * environment's backup, which `from` names.
 */
export async function repairVolumes(
  deployed: Deployed,
  miss: (problem: string) => void,
  from?: string,
): Promise<readonly string[]> {
  const { volumes, obstacles } = await repairAttachments(deployed);
  const stuck = volumes.flatMap((volume) => {
    const obstacle = obstacles.get(volume.id);
    if (obstacle === undefined) return [];
    // Each clause of the reason gets its own line, because indented lines aren't wrapped.
    const details = [...obstacle.reason.split(/(?<=,) (?=and |which |the node of )/), obstacle.command];
    return [describe(volume), ...details.map((line) => `    ${line}`)];
  });
  const missing = volumes.filter(({ kind }) => kind === "missing" || kind === "foreign");
  const orphans = volumes.filter(({ kind }) => kind === "orphaned");
  const advise = (volume: ClusterVolume): readonly string[] => [
    describe(volume),
    ...listRestoreCommands(deployed.config.environment, volume, volumes, from).map((command) => `    ${command}`),
  ];
  const lines = Object.entries({
    "Volumes in the wrong place (run the command, and then this rebuild again):": stuck,
    "Missing volumes (deleted since, or of another cluster):": missing.flatMap(advise),
    "Orphaned volumes (an EBS volume without a PersistentVolume):": orphans.flatMap(advise),
  }).flatMap(([title, entries]) => (entries.length === 0 ? [] : [title, ...entries]));
  const count = obstacles.size;
  if (count > 0) miss(`${count === 1 ? "1 volume needs" : `${count} volumes need`} the commands below`);
  return lines.length === 0
    ? ["Every volume is where its pod is. None is missing or orphaned."]
    : [...lines, `About these volumes: ${RUNBOOK}`];
}

function describe({ id, pvc, persistentVolume }: ClusterVolume): string {
  return `  ${id}  ${pvc ?? persistentVolume ?? ""}`.trimEnd();
}

/** Returns the `restore-volume` command for a missing, foreign or orphaned volume, or nothing if no PVC needs it. */
function listRestoreCommands(
  environment: string,
  { id, kind, pvc, isBound }: ClusterVolume,
  volumes: readonly ClusterVolume[],
  from: string | undefined,
): readonly string[] {
  if (pvc === undefined || (kind !== "orphaned" && !isBound)) return [];
  const namesakes = volumes.filter((other) => other.pvc === pvc);
  const replace = namesakes.some((other) => other.isBound) ? ["--replace"] : [];
  const restore = (...flags: readonly string[]): readonly string[] => [
    spellCommand("restore-volume", environment, pvc, ...replace, ...flags),
  ];
  if (kind === "orphaned") return restore("--source", id);
  if (kind === "foreign") return restore("--source", id, "--profile", "ADMINISTRATOR");
  // An orphaned volume of the same PVC was created after the backup, so it is newer than any snapshot of the missing
  // volume.
  const successor = namesakes.find((other) => other.kind === "orphaned");
  if (successor !== undefined) return restore("--source", successor.id);
  return from === undefined ? restore() : restore("--from", from, "--profile", "ADMINISTRATOR");
}

/**
 * Repairs attachments in rounds, until no obstacle can be resolved by waiting or the time is over. A volume is done
 * once it has been seen in the right place, because in a busy cluster some volume is always moving.
 */
async function repairAttachments(
  deployed: Deployed,
): Promise<{ readonly volumes: readonly ClusterVolume[]; readonly obstacles: ReadonlyMap<string, Obstacle> }> {
  const machines = new Machines(deployed.config);
  const end = Date.now() + REPAIR_MILLISECONDS;
  const told = new Set<string>();
  let open: ReadonlyMap<string, Obstacle> | undefined;
  let earlier = new Set<string>();
  for (;;) {
    const storage = await readPatiently(deployed, machines);
    const round = { storage, inspect: inspectOnce(deployed) };
    const obstacles = new Map<string, Obstacle>();
    const seen = new Set<string>();
    for (const volume of storage.volumes) {
      if (volume.kind === "missing" || volume.kind === "foreign" || open?.has(volume.id) === false) continue;
      const found: Obstacle[] = [];
      for (const mismatch of findMismatches(volume, storage.hosts)) {
        // A mismatch is repaired only if two rounds in a row show it, because EC2's answers are eventually consistent.
        const key = JSON.stringify([volume.id, mismatch]);
        seen.add(key);
        found.push(await repair(deployed, round, volume, mismatch, earlier.has(key)));
      }
      // Only the first obstacle is reported, because the first mismatch causes the others.
      const [obstacle] = found;
      if (obstacle === undefined) continue;
      obstacles.set(volume.id, obstacle);
      const what = `${volume.pvc ?? volume.id}: ${obstacle.reason}`;
      if (!told.has(what)) deployed.dependencies.log({ step: "look", what });
      told.add(what);
    }
    if (Date.now() >= end || [...obstacles.values()].every(({ isFinal }) => isFinal))
      return { volumes: storage.volumes, obstacles };
    open = obstacles;
    earlier = seen;
    await new Promise((resolve) => setTimeout(resolve, ROUND_MILLISECONDS));
  }
}

/**
 * Reads the state of the volumes, and retries for two minutes. The API server may miss a request while every client of
 * the restored cluster lists its objects again.
 */
async function readPatiently(deployed: Deployed, machines: Machines): Promise<Storage> {
  let reason = "no API server is ready";
  const read = async (): Promise<Storage | undefined> => {
    const api = await (await deployed.session()).readyKubernetes();
    return api && (await readStorage(api, machines));
  };
  return await waitFor("the volumes", 2, () =>
    read().catch((error: unknown) => {
      reason = messageOf(error);
      return undefined;
    }),
  ).catch(() => {
    throw new Error(`the volumes could not be compared with EBS: ${reason}`);
  });
}

/**
 * Returns a function that reads a node's pods and mounts. It asks each node only once, however many volumes the node
 * has.
 */
function inspectOnce(deployed: Deployed): Round["inspect"] {
  const answers = new Map<string, Promise<NodeUse>>();
  const inspect = async (address: string): Promise<NodeUse> =>
    (await deployed.session()).withTalos(address, async (talos) => ({
      pods: await talos.pods(),
      mounts: (await talos.mounts()).map(({ mountedOn }) => mountedOn),
    }));
  return (address) => {
    const answer = answers.get(address) ?? inspect(address);
    answers.set(address, answer);
    return answer;
  };
}

/**
 * Repairs a mismatch if it is confirmed and the repair is safe. Returns the obstacle that currently keeps the volume
 * from its place.
 */
async function repair(
  deployed: Deployed,
  { storage, inspect }: Round,
  volume: ClusterVolume,
  mismatch: Mismatch,
  isConfirmed: boolean,
): Promise<Obstacle> {
  const readLogs = "kubectl -n kube-system logs deployment/ebs-csi-controller -c csi-attacher";
  if (mismatch.kind === "pending") return { reason: mismatch.reason, command: readLogs };
  if (mismatch.kind === "held") {
    return {
      reason: `is attached to ${mismatch.instance}, which is isolated or not a node of this cluster`,
      command: `aws ec2 detach-volume --volume-id ${volume.id}  # as an administrator, once it is unmounted`,
      isFinal: true,
    };
  }
  const { host, attachment } = mismatch;
  const state =
    mismatch.kind === "stale"
      ? `has a stale VolumeAttachment for ${mismatch.attachment.spec.nodeName}`
      : `is attached to ${titleOf(mismatch.host)} without a pod`;
  if (!isConfirmed) return { reason: state, command: readLogs };
  if (host !== undefined) {
    const use = await inspect(host.address).then(
      (found) => findUse(volume, found, storage),
      (error: unknown) => `the node does not answer (${reasonOf(error)})`,
    );
    // The advice is to terminate the instance, because a stopped instance releases no volume. Its Auto Scaling group
    // then replaces it.
    const command = `aws ec2 terminate-instances --instance-ids ${host.id}`;
    if (use !== undefined) return { reason: `${state}, and ${use}`, command };
    if (attachment === undefined && host.node === undefined)
      return { reason: `${state}, and the node has not registered`, command };
  }
  try {
    const api = await (await deployed.session()).readyKubernetes();
    if (api === undefined) throw new Error("no API server is ready");
    if (attachment !== undefined) await deleteAttachment(api, attachment);
    else if (host?.node !== undefined) await detachVolume(api, volume.id, host.node, host.id);
    return { reason: state, command: readLogs };
  } catch (error) {
    const command = "kubectl get validatingwebhookconfigurations,validatingadmissionpolicies";
    return { reason: `${state}, and ${messageOf(error)}`, command };
  }
}
