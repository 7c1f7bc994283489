/**
 * Decides the next automatic repair of the control plane (docs/guides/monitoring.md#automatic-healing). The functions
 * are pure.
 */
import { ETCD_QUOTA_ALARM_PERCENT } from "../../model/monitoring/health";
import { hasNoSpaceAlarm, isVoterWithLeader } from "../talos/machine-service";
import { findActivePause } from "./healing-pause";
import type { HealingRecord } from "./healing-record";
import { determineNodeLiveness, type LeaseRenewalTimes } from "./healing-witness";
import { type ControlPlaneObservation, findEtcdMember, isVotingMember, type NodeObservation } from "./observation";

/** A repair of a control plane node, or an observation about it that is to be added to the healing journal. */
export interface HealingAction {
  /**
   * The kind of action. "start" and "reboot" repair a node's instance, and "defragment" and "disarm" repair a full
   * etcd. The other values only record an observation in the healing journal, such as that a node is down.
   */
  readonly do: "start" | "reboot" | "defragment" | "disarm" | "down" | "recovered" | "full" | "still-full" | "freed";
  readonly node: NodeObservation;
}

/** The kinds of record in the healing journal. */
export type HealingJournalRecordKind = HealingAction["do"] | "pause";

/**
 * The decision of what automatic healing does next. It can carry out a repair or record an observation
 * (`HealingAction`), do nothing, or wait for the given reason.
 */
export type HealingDecision =
  HealingAction | { readonly do: "nothing" } | { readonly do: "wait"; readonly reason: string };

/** The healing records of yesterday and today, oldest first. */
type History = readonly HealingRecord[];

/**
 * How long a node must be down before automatic healing starts or reboots it. This is longer than a reboot takes.
 *
 * The wait also gives the health alarm time to fire before the repair. An earlier repair would delay the alarm, because
 * the health check ignores a newly started instance for a while.
 */
const DOWN_MINUTES = 5;
/**
 * How long a repair or a newly started instance blocks further repairs. This is longer than the four minutes that EC2
 * waits before it forces a reboot, and longer than a defragmentation may take.
 */
const REPAIR_MINUTES = 10;
const DAY_MINUTES = 24 * 60;

/**
 * The rate limits of automatic healing. For each instance, the listed `events` together may occur at most `count` times
 * in `hours`.
 */
const RATE_LIMITS: readonly { events: readonly HealingJournalRecordKind[]; count: number; hours: number }[] = [
  { events: ["start", "reboot"], count: 3, hours: 6 },
  { events: ["defragment"], count: 4, hours: 24 },
  { events: ["disarm"], count: 3, hours: 6 },
  // The number of "down" records is limited too. Automatic healing reads all recent records every minute, so a node
  // that keeps going down and up must not add records without end.
  { events: ["down"], count: 12, hours: 6 },
];

/**
 * Decides the next healing action from the observed cluster and the journal's records. `quotaBytes` is the smallest
 * etcd quota of all members, or undefined unless every member's quota is known.
 */
export function decideHealing(
  observation: ControlPlaneObservation,
  history: History,
  quotaBytes?: number,
  renewals: LeaseRenewalTimes = new Map(),
): HealingDecision {
  const isBack = (node: NodeObservation): boolean =>
    isEtcdMemberHealthy(node, observation) || determineNodeLiveness(node, observation, renewals) === "alive";
  const recovered = observation.nodes.find((node) => findOutage(node, history) !== undefined && isBack(node));
  if (recovered !== undefined) return { do: "recovered", node: recovered };
  const obstacle = findHealingObstacle(observation, history);
  if (obstacle !== undefined) return wait(obstacle);

  // The unhealthy nodes are sorted by the time of the latest journal record about their outage, oldest first. If two
  // nodes are down, repair attempts therefore alternate between them.
  const getTurn = (node: NodeObservation): number => findOutage(node, history)?.at.getTime() ?? 0;
  const unhealthy = observation.nodes
    .filter((node) => !isEtcdMemberHealthy(node, observation))
    .toSorted((a, b) => getTurn(a) - getTurn(b));
  const candidates =
    unhealthy.length === 0
      ? [decideSpaceRepair(observation, history, quotaBytes)]
      : unhealthy.map((node) => decideNodeRepair(node, observation, history, renewals));
  const decisions = candidates.map((decision) => applyRateLimits(decision, observation, history));
  return decisions.find((decision) => decision.do !== "wait") ?? decisions[0] ?? { do: "nothing" };
}

/** Returns the reason why no repair may start now, or undefined if there is none. */
export function findHealingObstacle(observation: ControlPlaneObservation, history: History): string | undefined {
  const { nodes, members = [], extra } = observation;
  const pause = findActivePause(history, observation.now);
  if (pause !== undefined) return `paused until ${pause.until.toISOString()}: ${pause.reason}`;
  const healthyCount = nodes.filter((node) => isEtcdMemberHealthy(node, observation)).length;
  if (healthyCount <= members.length / 2) return "etcd has no healthy quorum";
  if (nodes.some(({ instance }) => instance?.isRebuilding)) return "a rebuild is not finished";
  if (extra.length > 0 || nodes.some(({ talos }) => talos === "waiting")) return "a node is joining or leaving";
  if (nodes.some(({ instance }) => instance && isWithin(observation, instance.launched, REPAIR_MINUTES)))
    return "an instance has just started";
  const isUnderWay = nodes.some((node) => {
    const last = listRecords(node, history, ["start", "reboot", "defragment", "recovered"]).at(-1);
    return last !== undefined && last.do !== "recovered" && isWithin(observation, last.at, REPAIR_MINUTES);
  });
  return isUnderWay ? "a repair is under way" : undefined;
}

/** Decides whether an unhealthy node is recorded as down, started, rebooted or left alone for now. */
function decideNodeRepair(
  node: NodeObservation,
  observation: ControlPlaneObservation,
  history: History,
  renewals: LeaseRenewalTimes,
): HealingDecision {
  const { instance, target } = node;
  const { identity } = target;
  if (target.isUnavailable === true) return wait(`${identity} is in account.unavailableZone`);
  if (instance === undefined) return wait(`${identity} has no instance, which only palisade up creates`);
  if (instance.isIsolated === true) return wait(`${identity} is isolated`);
  if (findEtcdMember(node, observation.members ?? [])?.isLearner)
    return wait(`${identity} is a learner, which Talos does not promote after a restart`);
  const witness = determineNodeLiveness(node, observation, renewals);
  if (witness === "alive")
    return wait(`the API server of ${identity} renews its Lease; check the function's path to ${target.address}:50000`);
  if (witness === "unknown")
    return wait(`nothing confirms that ${identity} is down: no API server has a current Lease`);
  const last = findOutage(node, history);
  if (last === undefined) return { do: "down", node };
  if (isWithin(observation, last.at, DOWN_MINUTES)) return wait(`${identity} may return by itself`);
  return { do: instance.isRunning ? "reboot" : "start", node };
}

/**
 * Decides whether to defragment an etcd member or to disarm the NOSPACE alarm, in a cluster whose nodes are all
 * healthy.
 */
function decideSpaceRepair(observation: ControlPlaneObservation, history: History, quota?: number): HealingDecision {
  const { nodes } = observation;
  const available = nodes.filter(({ target }) => target.isUnavailable !== true);
  const [first] = available;
  if (first === undefined) return { do: "nothing" };
  // Any etcd error other than NOSPACE stops the repair, because Talos disarms all alarms at once, including CORRUPT.
  if (nodes.some(({ etcd }) => etcd?.errors.some((error) => !error.includes("NOSPACE"))))
    return wait("etcd reports an error other than NOSPACE");
  if (quota === undefined) return wait("the quota of a member is not known");

  const hasAlarm = nodes.some(({ etcd }) => hasNoSpaceAlarm(etcd));
  const alarm = history.findLast((record) => ["full", "still-full", "disarm", "freed"].includes(record.do));
  const wasFull = alarm?.do === "full" || alarm?.do === "still-full";
  if (hasAlarm !== wasFull) return { do: hasAlarm ? "full" : "freed", node: first };
  // While etcd's NOSPACE alarm stays active, it is recorded in the healing journal again every 12 hours. Only
  // yesterday's and today's records are read, so an older record would be missed, and the alarm would look new.
  if (wasFull && !isWithin(observation, alarm.at, DAY_MINUTES / 2)) return { do: "still-full", node: first };

  const getPercent = ({ etcd }: NodeObservation): number => (100 * Number(etcd?.dbSize)) / quota;
  const due = available.filter((node) => {
    const last = listRecords(node, history, ["defragment"]).at(-1);
    // After a new NOSPACE alarm, each nearly full member is defragmented once, even if it reports little unused space.
    // That figure is unreliable here, because etcd updates it only after further writes, which the alarm blocks.
    if (alarm?.do === "full" && getPercent(node) >= ETCD_QUOTA_ALARM_PERCENT)
      return last === undefined || last.at < alarm.at;
    const isSparse = 100 * Number(node.etcd?.dbSizeInUse) < ETCD_QUOTA_ALARM_PERCENT * Number(node.etcd?.dbSize);
    const isLarge = getPercent(node) >= ETCD_QUOTA_ALARM_PERCENT / 2;
    const wasDefragmentedRecently = last !== undefined && isWithin(observation, last.at, DAY_MINUTES);
    return isSparse && isLarge && !wasDefragmentedRecently;
  });
  const follower = due.find(({ etcd }) => etcd?.leader !== etcd?.memberId);
  const next = follower ?? due[0];
  if (next !== undefined) return { do: "defragment", node: next };
  if (!hasAlarm) return { do: "nothing" };
  const hasRoom = nodes.every((node) => getPercent(node) < ETCD_QUOTA_ALARM_PERCENT);
  return hasRoom ? { do: "disarm", node: first } : wait("etcd is full, and defragmenting does not free enough");
}

/** Replaces a decision by "wait" if the node's instance has reached the rate limit for that kind of event. */
function applyRateLimits(
  decision: HealingDecision,
  observation: ControlPlaneObservation,
  history: History,
): HealingDecision {
  const limit = RATE_LIMITS.find(({ events }) => events.some((event) => event === decision.do));
  if (limit === undefined || !("node" in decision)) return decision;
  const { events, count, hours } = limit;
  const used = listRecords(decision.node, history, events).filter(({ at }) => isWithin(observation, at, hours * 60));
  if (used.length < count) return decision;
  return wait(`${decision.do} of ${decision.node.target.identity} is limited to ${count} in ${hours} hours`);
}

/**
 * Returns whether a node's etcd member votes and knows a leader. A member that is cut off from the others still
 * responds, but knows no leader.
 */
export function isEtcdMemberHealthy(node: NodeObservation, { members = [] }: ControlPlaneObservation): boolean {
  return isVotingMember(node, members) && isVoterWithLeader(node.etcd);
}

/** Returns the latest healing record of a node's current outage, or undefined if no outage is on record. */
function findOutage(node: NodeObservation, history: History): HealingRecord | undefined {
  const last = listRecords(node, history, ["down", "start", "reboot", "recovered"]).at(-1);
  return last?.do === "recovered" ? undefined : last;
}

function listRecords(
  { instance }: NodeObservation,
  history: History,
  events: readonly HealingJournalRecordKind[],
): History {
  return history.filter((record) => record.instance === instance?.id && events.some((event) => event === record.do));
}

function isWithin({ now }: ControlPlaneObservation, time: Date, minutes: number): boolean {
  return now.getTime() - time.getTime() < minutes * 60_000;
}

function wait(reason: string): HealingDecision {
  return { do: "wait", reason };
}
