/**
 * Stops a rollout whose successors fail, and keeps the old workers that it has already taken out of service.
 *
 * The stop is recorded in a Lease, because its evidence doesn't last: Auto Scaling may replace a failed successor with
 * one that is Ready for a few minutes. It ends for a group that starts another instance refresh of the same launch
 * template version. A group that gets another version is on trial instead: its refresh runs, but it keeps its old
 * workers until a successor of its pool has outlived those that failed.
 */
import { z } from "zod";
import { tryOrUndefined } from "../../pki/attempt";
import { hasLasted } from "../elapsed";
import { abbreviateList } from "../health-readings";
import { isRefreshRunning } from "../instance-refreshes";
import type { KubernetesApiConnection } from "../kubernetes/api";
import { type Lease, readLease, writeLease } from "../kubernetes/leases";
import {
  countServedMinutes,
  isOutdated,
  isPatchFailing,
  isSuccessor,
  listFailedSuccessors,
  type RolloutGroup,
  type RolloutWorker,
} from "./rollout-decision";
import { isInService } from "./worker-nodes";

const LEASE_NAME = "palisade-rollout";
const STOP_ANNOTATION = "palisade/stop";

/** How much longer than the failed workers a successor must stay Ready. They don't all fail at the same age. */
const TRIAL_MARGIN_MINUTES = 2;
const MAX_TRIAL_MINUTES = 60;
/** How much longer a trial may take before it becomes a stop. Auto Scaling retries a refresh's launches for as long. */
const LAUNCH_MINUTES = 60;
/**
 * A refresh can report "Waiting for terminating instances before continuing", and AWS doesn't say whether that covers
 * those of an earlier refresh. If it has launched nothing after the first time, a failed worker is replaced to get a
 * successor. If no group has one after the second time, the held workers are released.
 */
const STALL_MINUTES = { replace: 5, release: 10 } as const;
/**
 * Before a change, Pulumi's AWS provider cancels the running refresh, and gives it 15 minutes to end. That cancellation
 * waits for the held workers. If a second one that doesn't wait has no effect for this long, they are released.
 */
const CANCELLING_MINUTES = 2;

const groupRecordSchema = z.object({
  /** The launch template version that the group was being updated to. */
  version: z.string(),
  /** The instance IDs of the old workers that the rollout has taken out of service. */
  departed: z.array(z.string()),
  /** The instance IDs of the other terminating workers, such as those of a scale-in. They are never held. */
  dismissed: z.array(z.string()).optional(),
  /** The desired capacity. It follows a scale-in only as the workers leave, so the difference is still to be dismissed. */
  capacity: z.number().optional(),
  /** How many successors were launched in advance. Auto Scaling may still terminate as many old workers. */
  surplus: z.number(),
  /** When the first successor was launched, in milliseconds since the epoch. Earlier workers are kept first. */
  firstLaunchAt: z.number().optional(),
  /** Whether the group was stopped or on trial when the record was written. Default: true. */
  isActive: z.boolean().optional(),
  /** When the group's refresh was first seen in the status Cancelling, in milliseconds since the epoch. */
  cancellingSince: z.number().optional(),
  /** During a trial, when the next version was first seen, in milliseconds since the epoch. */
  changedAt: z.number().optional(),
  /** During a trial, when a successor was first seen in service, in milliseconds since the epoch. */
  servingSince: z.number().optional(),
});
const recordSchema = z.object({
  /** When the rollout was stopped, in milliseconds since the epoch. */
  at: z.number(),
  /** The instance IDs of the successors that have failed. */
  failed: z.array(z.string()),
  /** All groups, while any is stopped or on trial. The next change puts even one that has finished on trial. */
  groups: z.record(z.string(), groupRecordSchema),
  /** Whether the stop has ended a trial that took too long, and in which no successor has failed. */
  isTimedOut: z.boolean().optional(),
  /** The most minutes for which a failed successor had served. */
  lifetime: z.number().default(0),
  /** When a group's stop or trial last ended, in milliseconds since the epoch. */
  releasedAt: z.number().default(0),
});
type GroupRecord = z.infer<typeof groupRecordSchema>;
type StopRecord = z.infer<typeof recordSchema>;

/** What the latest stop means for the workers now. */
export interface RolloutStop {
  /** The groups whose rollout is stopped. */
  readonly groups: readonly RolloutGroup[];
  /** Why they are stopped, if there are any. */
  readonly reason: string | undefined;
  /** Whether the reason is a trial that took too long. */
  readonly isTimedOut: boolean;
  /** Whether an earlier run has stopped them. Otherwise the successors may still recover before the next run. */
  readonly isRecorded: boolean;
  /** The instance IDs of the successors that have failed. */
  readonly failed: readonly string[];
  /** The instance IDs of the old workers that keep their pods. */
  readonly held: readonly string[];
  /** The groups that are on trial. */
  readonly onTrial: readonly RolloutGroup[];
  /** The groups that need a failed worker replaced, because their refresh launches no successor. */
  readonly stalled: readonly RolloutGroup[];
  /** For how many minutes a successor must stay Ready, if a group is on trial. */
  readonly trialMinutes: number | undefined;
  /** When workers were last held, in milliseconds since the epoch. A drain can't have been blocked before that. */
  readonly releasedAt: number;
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
  const onTrial = allGroups.filter((group) => hasNextVersion(group, record));
  const pools = [...new Set(groups.map(({ pool }) => pool))];
  const { failed = [], lifetime = 0, releasedAt = 0, isTimedOut = false } = record ?? {};
  const cause = isTimedOut
    ? `no new worker has stayed Ready for ${computeTrialMinutes(lifetime)} minutes`
    : `the new workers ${abbreviateList(failed)} were Ready and then failed`;
  /** Returns since when a group's refresh has waited too long for its held workers, in milliseconds since the epoch. */
  const findDeadlock = (group: RolloutGroup): number | undefined =>
    findPastDeadline(record?.groups[group.name]?.cancellingSince, CANCELLING_MINUTES) ??
    (onTrial.includes(group) && !onTrial.some(hasCurrentInstance)
      ? findPastDeadline(readStallStart(group), STALL_MINUTES.release)
      : undefined);
  const holding = [...groups, ...onTrial].filter((group) => findDeadlock(group) === undefined);
  return {
    groups,
    reason: groups.length === 0 ? undefined : `${cause}, which has stopped the rollout of ${pools.join(", ")}`,
    isTimedOut,
    isRecorded: groups.some((group) => isStopped(group, stored)),
    failed,
    held: record === undefined ? [] : holding.flatMap((group) => listHeldWorkers(group, record, workers)),
    onTrial,
    stalled: allGroups.filter((group) => hasLasted(readStallStart(group), STALL_MINUTES.replace)),
    trialMinutes: onTrial.length === 0 ? undefined : computeTrialMinutes(lifetime),
    releasedAt: Math.max(releasedAt, ...allGroups.map((group) => findDeadlock(group) ?? 0)),
    save: async () => {
      const text = JSON.stringify(record);
      if (text === JSON.stringify(stored)) return;
      await writeLease(api, LEASE_NAME, { metadata: { ...lease?.metadata, annotations: { [STOP_ANNOTATION]: text } } });
    },
  };
}

/** Returns when a refresh began that has launched nothing. A group that lacks instances can't launch for another cause. */
function readStallStart(group: RolloutGroup): number | undefined {
  const { refresh, inService, desiredCapacity } = group;
  const isStalled = isRefreshRunning(refresh) && !hasCurrentInstance(group) && inService.length >= desiredCapacity;
  return isStalled ? refresh?.startedAt : undefined;
}

function hasCurrentInstance({ arriving, inService, departing, outdated }: RolloutGroup): boolean {
  return [...arriving, ...inService, ...departing].some((id) => !outdated.includes(id));
}

/** Returns the time that is `minutes` after `since`, if it has passed. */
function findPastDeadline(since: number | undefined, minutes: number): number | undefined {
  return since !== undefined && hasLasted(since, minutes) ? since + minutes * 60_000 : undefined;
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
  const failing = listFailedSuccessors(workers);
  const unready = workers.filter(({ notReadySince }) => notReadySince !== undefined);
  const earlier = unready.filter(({ instance }) => stored?.failed.includes(instance.id));
  const known = groups.filter((group) => isStopped(group, stored) || hasNextVersion(group, stored));
  const knownLifetime = known.length === 0 ? 0 : Math.max(stored?.lifetime ?? 0, ...earlier.map(countServedMinutes));
  const minutes = computeTrialMinutes(knownLifetime);
  // A worker may begin to fail only under load, so the time that it has spent in the launch lifecycle hook doesn't count.
  const hasOutlived = (pool: string): boolean =>
    workers.filter(isSuccessor).some(({ group, readySince = Infinity }) => {
      const { servingSince = Infinity } = stored?.groups[group.name] ?? {};
      return group.pool === pool && hasLasted(Math.max(readySince, servingSince), minutes);
    });
  const kept = known.filter((group) => !isRefreshedSince(group, stored?.at) || !hasOutlived(group.pool));
  const onTrial = kept.filter((group) => hasNextVersion(group, stored));
  const unexplained = failing.filter(({ group }) => !isStopped(group, stored));
  // After a stop, one failure is no longer taken for chance.
  const hasFailed = isPatchFailing(unexplained, workers) || failing.some(({ group }) => onTrial.includes(group));
  const isOverdue = ({ name, refresh }: RolloutGroup): boolean =>
    hasLasted(Math.max(stored?.groups[name]?.changedAt ?? Infinity, refresh?.startedAt ?? 0), minutes + LAUNCH_MINUTES);
  const isNew = hasFailed || onTrial.some(isOverdue);
  const at = isNew ? Date.now() : stored?.at;
  if (at === undefined) return undefined;

  // A stop applies to all pools, because they share the image and most of the configuration.
  const entries = (isNew || kept.length > 0 ? groups : []).map((group) => {
    const earlierEntry = known.length === 0 ? undefined : stored?.groups[group.name];
    const entry = updateGroupRecord(earlierEntry, group, !isNew && kept.includes(group));
    const successors = workers.filter((worker) => worker.group === group && !isOutdated(worker));
    const suspects = [...successors, ...earlier.filter((worker) => worker.group === group)];
    const firstLaunchAt =
      earlierEntry?.firstLaunchAt ?? Math.min(at, ...suspects.map(({ instance }) => instance.launched.getTime()));
    return [group.name, { ...entry, firstLaunchAt, isActive: isNew || kept.includes(group) }] as const;
  });
  const current = isNew ? failing : failing.filter(({ group }) => isStopped(group, stored));
  const failed = [...new Set([...earlier, ...current].map(({ instance }) => instance.id))];
  const hasReleased = Object.entries(stored?.groups ?? {}).some(
    ([name, { isActive = true }]) => isActive && !isNew && !kept.some((group) => group.name === name),
  );
  return {
    at,
    // The last names are kept for the message while a group is stopped.
    failed: failed.length === 0 && entries.length > 0 ? (stored?.failed ?? []) : failed,
    isTimedOut: isNew ? !hasFailed : stored?.isTimedOut,
    groups: Object.fromEntries(entries),
    lifetime: Math.max(knownLifetime, ...current.map(countServedMinutes)),
    releasedAt: hasReleased ? Date.now() : (stored?.releasedAt ?? 0),
  };
}

/** @param goesOn Whether the group's earlier stop or trial goes on. Otherwise the record takes its present version. */
function updateGroupRecord(known: GroupRecord | undefined, group: RolloutGroup, goesOn: boolean): GroupRecord {
  const { version } = (goesOn && known) || group;
  const isOnTrial = version !== group.version;
  const isServing = isOnTrial && group.inService.some((id) => !group.outdated.includes(id));
  return {
    version,
    ...attributeDepartures(known, group),
    cancellingSince: group.refresh?.status === "Cancelling" ? (known?.cancellingSince ?? Date.now()) : undefined,
    changedAt: isOnTrial ? (known?.changedAt ?? Date.now()) : undefined,
    servingSince: isServing ? (known?.servingSince ?? Date.now()) : undefined,
  };
}

/** Tells the workers that the rollout has taken out of service from those that leave for another reason. */
function attributeDepartures(
  known: GroupRecord | undefined,
  group: RolloutGroup,
): Pick<GroupRecord, "departed" | "dismissed" | "capacity" | "surplus"> {
  const { inService, arriving, departing, outdated, desiredCapacity } = group;
  const { departed = [], dismissed = [], capacity = desiredCapacity } = known ?? {};
  const size = Math.max(desiredCapacity, inService.length + arriving.length);
  const fresh = departing.filter((id) => !departed.includes(id) && !dismissed.includes(id));
  const scaledIn = fresh.slice(0, Math.max(0, capacity - desiredCapacity));
  const isStill = known?.version === group.version && !isRefreshRunning(group.refresh);
  const limit = isStill ? known.surplus : Infinity;
  const taken = fresh.filter((id) => !scaledIn.includes(id) && outdated.includes(id)).slice(0, limit);
  // An overlapping run may have seen a worker leave that is still in service here.
  const isPresent = (id: string): boolean => departing.includes(id) || inService.includes(id);
  return {
    departed: [...departed.filter(isPresent), ...taken],
    dismissed: [...dismissed.filter(isPresent), ...fresh.filter((id) => !taken.includes(id))],
    capacity: Math.max(desiredCapacity, Math.min(size, capacity - scaledIn.length)),
    surplus: Math.min(size - desiredCapacity, limit - taken.length),
  };
}

function computeTrialMinutes(lifetime: number): number {
  return Math.min(Math.ceil(lifetime) + TRIAL_MARGIN_MINUTES, MAX_TRIAL_MINUTES);
}

function isStopped(group: RolloutGroup, record: StopRecord | undefined): boolean {
  const { name, version } = group;
  return record?.groups[name]?.version === version && !isRefreshedSince(group, record.at) && hasOldWorkers(group);
}

function isRefreshedSince({ refresh }: RolloutGroup, time = 0): boolean {
  return (refresh?.startedAt ?? 0) > time;
}

function hasNextVersion(group: RolloutGroup, record: StopRecord | undefined): boolean {
  return (record?.groups[group.name]?.version ?? group.version) !== group.version && hasOldWorkers(group);
}

function hasOldWorkers({ outdated, isRemoved }: RolloutGroup): boolean {
  return outdated.length > 0 && !isRemoved;
}

/**
 * A group keeps no more old workers than its desired capacity, so that it can still be scaled in. The oldest come first,
 * because a later version may yet fail. One from before the rollout is held even if it is NotReady, because it may only
 * have lost the control plane.
 */
function listHeldWorkers(
  group: RolloutGroup,
  { groups }: StopRecord,
  workers: readonly RolloutWorker[],
): readonly string[] {
  const { departed = [], firstLaunchAt = Infinity } = groups[group.name] ?? {};
  const old = workers
    .filter((worker) => worker.group === group && isOutdated(worker))
    .toSorted((a, b) => a.instance.launched.getTime() - b.instance.launched.getTime());
  const original = old.filter(({ instance }) => instance.launched.getTime() < firstLaunchAt);
  const hasDeparted = ({ instance }: RolloutWorker): boolean => departed.includes(instance.id);
  const isReady = ({ notReadySince }: RolloutWorker): boolean => notReadySince === undefined;
  const ranking = new Set([
    ...original.filter(isReady).filter(isInService),
    ...original.filter(isReady).filter(hasDeparted),
    ...original.filter(hasDeparted),
    ...old.filter(isReady).filter((worker) => isInService(worker) || hasDeparted(worker)),
  ]);
  const ids = [...ranking].slice(0, group.desiredCapacity).map(({ instance }) => instance.id);
  return ids.filter((id) => group.leaving.includes(id));
}
