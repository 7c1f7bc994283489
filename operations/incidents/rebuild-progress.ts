/** How far a rebuild came. It is a tag of the control plane instances, so it needs neither S3 nor the same workstation. */
import type { Instance } from "@aws-sdk/client-ec2";
import { tagOf } from "../aws-call";
import type { Machines } from "./machines";

const TAG = "palisade:rebuild";
/** An abandoned rebuild must not choose the backup for a later incident. */
const VALID_MILLISECONDS = 24 * 3_600_000;
/** Longer than a rebuild waits for new disks. */
const WIPE_MILLISECONDS = 20 * 60_000;

/**
 * - `chosen`: the backup is selected, so a later run doesn't take the one that saves the unwanted data
 * - `wiping`: the old data is saved or discarded, and may be gone from some nodes
 * - `wiped`: no node has data
 * - `started`: etcd may have been started from the backup, and may have accepted writes
 */
const STAGES = ["chosen", "wiping", "wiped", "started"] as const;

export interface Progress {
  readonly at: Date;
  readonly stage: (typeof STAGES)[number];
  /** ID of the backup that is being restored. */
  readonly backup: string;
}

export async function readProgress(machines: Machines): Promise<Progress | undefined> {
  const values = (await listControlPlanes(machines)).map((instance) => tagOf(instance, TAG) ?? "");
  const [time = "", word, backup] = values.toSorted().at(-1)?.split(" ") ?? [];
  const [at, stage] = [new Date(time), STAGES.find((one) => one === word)];
  const isRecent = Date.now() - at.getTime() < VALID_MILLISECONDS;
  return isRecent && stage !== undefined && backup !== undefined ? { at, stage, backup } : undefined;
}

export function isRebuilding(instance: Instance): boolean {
  const [time = ""] = tagOf(instance, TAG)?.split(" ") ?? [];
  return Date.now() - Date.parse(time) < VALID_MILLISECONDS;
}

export function isWiping(instance: Instance): boolean {
  const [time = "", stage] = tagOf(instance, TAG)?.split(" ") ?? [];
  return stage === "wiping" && Date.now() - Date.parse(time) < WIPE_MILLISECONDS;
}

export async function recordProgress(machines: Machines, stage: Progress["stage"], backup: string): Promise<void> {
  const Value = `${new Date().toISOString()} ${stage} ${backup}`;
  await machines.ec2.createTags({ Resources: await listIds(machines), Tags: [{ Key: TAG, Value }] });
}

export async function clearProgress(machines: Machines): Promise<void> {
  await machines.ec2.deleteTags({ Resources: await listIds(machines), Tags: [{ Key: TAG }] });
}

async function listIds(machines: Machines): Promise<string[]> {
  return (await listControlPlanes(machines)).flatMap(({ InstanceId }) => InstanceId ?? []);
}

async function listControlPlanes(machines: Machines): Promise<readonly Instance[]> {
  const { Reservations = [] } = await machines.ec2.describeInstances(
    machines.own({
      "tag:palisade:role": "control-plane",
      "instance-state-name": ["pending", "running", "stopping", "stopped"],
    }),
  );
  return Reservations.flatMap(({ Instances = [] }) => Instances);
}
