/**
 * Stops a rollout whose successors fail, and keeps the old workers that it has already taken out of service.
 *
 * The stop is recorded in a Lease, because its evidence doesn't last: Auto Scaling may replace a failed successor with
 * one that is Ready for a few minutes. It ends for a group when the group gets another launch template version, or
 * starts another instance refresh.
 */
import { z } from "zod";
import { tryOrUndefined } from "../../pki/attempt";
import { abbreviateList } from "../health-readings";
import type { KubernetesApiConnection } from "../kubernetes/api";
import { type Lease, readLease, writeLease } from "../kubernetes/leases";
import { isPatchFailing, listFailedSuccessors, type RolloutGroup, type RolloutWorker } from "./rollout-decision";

const LEASE_NAME = "palisade-rollout";
const STOP_ANNOTATION = "palisade/stop";

const groupRecordSchema = z.object({
  /** The launch template version that the group was being updated to. */
  version: z.string(),
  /** The instance IDs of the old workers that the rollout has taken out of service. Others belong to a scale-in. */
  departed: z.array(z.string()),
  /** How many successors were launched in advance. Auto Scaling may still terminate as many old workers. */
  surplus: z.number(),
});
const recordSchema = z.object({
  /** When the rollout was stopped, in milliseconds since the epoch. */
  at: z.number(),
  /** The instance IDs of the successors that have failed. */
  failed: z.array(z.string()),
  groups: z.record(z.string(), groupRecordSchema),
});
type GroupRecord = z.infer<typeof groupRecordSchema>;
type StopRecord = z.infer<typeof recordSchema>;

/** What the latest stop means for the workers now. */
export interface RolloutStop {
  /** The groups whose rollout is stopped. */
  readonly groups: readonly RolloutGroup[];
  /** Why they are stopped, if there are any. */
  readonly reason: string | undefined;
  /** Whether an earlier run has stopped them. Otherwise the successors may still recover before the next run. */
  readonly isRecorded: boolean;
  /** The instance IDs of the successors that have failed. */
  readonly failed: readonly string[];
  /** The instance IDs of the old workers that keep their pods. */
  readonly held: readonly string[];
  /** Writes the record if it has changed. */
  save(): Promise<void>;
}

/** Reads the latest stop, and decides on a new one. It changes nothing until `save` is called. */
export async function assessRolloutStop(
  api: KubernetesApiConnection,
  allGroups: readonly RolloutGroup[],
  workers: readonly RolloutWorker[],
): Promise<RolloutStop> {
  const lease = await readLease(api, LEASE_NAME);
  const stored = parseRecord(lease);
  const record = updateRecord(stored, allGroups, workers);
  const groups = allGroups.filter((group) => isStopped(group, record));
  const pools = [...new Set(groups.map(({ pool }) => pool))];
  const failed = record?.failed ?? [];
  return {
    groups,
    reason:
      groups.length === 0
        ? undefined
        : `the new workers ${abbreviateList(failed)} were Ready and then failed, which has stopped the rollout of ${pools.join(", ")}`,
    isRecorded: groups.some((group) => isStopped(group, stored)),
    failed,
    held: groups.flatMap((group) => listHeldWorkers(group, record?.groups[group.name]?.departed ?? [])),
    save: async () => {
      const text = JSON.stringify(record);
      if (text === JSON.stringify(stored)) return;
      await writeLease(api, LEASE_NAME, { metadata: { ...lease?.metadata, annotations: { [STOP_ANNOTATION]: text } } });
    },
  };
}

function parseRecord(lease: Lease | undefined): StopRecord | undefined {
  const text = lease?.metadata.annotations?.[STOP_ANNOTATION];
  const record = tryOrUndefined(() => recordSchema.parse(JSON.parse(text ?? "")));
  if (text === undefined || record !== undefined) return record;
  const fix = `if the new workers are healthy, run kubectl -n kube-system delete lease ${LEASE_NAME}`;
  throw new Error(`the annotation ${STOP_ANNOTATION} of the Lease ${LEASE_NAME} is damaged; ${fix}`);
}

function updateRecord(
  stored: StopRecord | undefined,
  groups: readonly RolloutGroup[],
  workers: readonly RolloutWorker[],
): StopRecord | undefined {
  const failed = listFailedSuccessors(workers);
  const isNew = isPatchFailing(
    failed.filter(({ group }) => !isStopped(group, stored)),
    workers,
  );
  const at = isNew ? Date.now() : stored?.at;
  if (at === undefined) return undefined;
  // A stop applies to all pools, because they share the image and most of the configuration.
  const entries = groups.flatMap((group) => {
    const known = isStopped(group, stored) ? stored?.groups[group.name] : undefined;
    return known === undefined && !isNew ? [] : [[group.name, updateGroupRecord(known, group)] as const];
  });
  const unready = workers.filter(({ notReadySince }) => notReadySince !== undefined).map(({ instance }) => instance.id);
  const current = failed.filter(({ group }) => isNew || isStopped(group, stored)).map(({ instance }) => instance.id);
  const remaining = [...new Set([...(stored?.failed ?? []).filter((id) => unready.includes(id)), ...current])];
  // The last names are kept for the message while a group is stopped.
  const names = remaining.length === 0 && entries.length > 0 ? (stored?.failed ?? []) : remaining;
  return { at, failed: names, groups: Object.fromEntries(entries) };
}

function updateGroupRecord(known: GroupRecord | undefined, group: RolloutGroup): GroupRecord {
  const { version, departing, outdated, inService, arriving, desiredCapacity, refresh } = group;
  const old = departing.filter((id) => outdated.includes(id));
  const surplus = Math.max(0, inService.length + arriving.length - desiredCapacity);
  if (known === undefined || refresh?.isRunning === true) return { version, departed: old, surplus };
  const late = old.filter((id) => !known.departed.includes(id)).slice(0, known.surplus);
  return { version, departed: [...known.departed, ...late], surplus: Math.min(surplus, known.surplus - late.length) };
}

function isStopped({ name, version, outdated, isRemoved, refresh }: RolloutGroup, record?: StopRecord): boolean {
  return (
    record?.groups[name]?.version === version &&
    (refresh?.startedAt ?? 0) <= record.at &&
    outdated.length > 0 &&
    !isRemoved
  );
}

/** A group keeps no more old workers than its desired capacity, so that it can still be scaled in. */
function listHeldWorkers(group: RolloutGroup, departed: readonly string[]): readonly string[] {
  const { desiredCapacity, inService, outdated, leaving } = group;
  const room = desiredCapacity - inService.filter((id) => outdated.includes(id)).length;
  return departed.filter((id) => leaving.includes(id)).slice(0, Math.max(0, room));
}
