/**
 * The rule for everything that reaches a node: instances, stored machine configurations, launch templates and the add-ons
 * that depend on the Kubernetes version change only while every planned control plane node votes and is Ready, with
 * its control plane pods, each in its own turn. The exception is the repair of a node that is down.
 *
 * `planRoll` applies it to the status at the start of a run, `isTurnOver` between two turns.
 */

import { spellCommand } from "../../policy/spelling";
import { byRelease, type ClusterProblem, type ClusterStatus, type ControlPlaneStatus } from "./cluster-target";

export interface PlannedNode {
  readonly identity: string;
  /** Of its planned machine configuration. */
  readonly digest?: string | undefined;
  /** It is in `account.unavailableZone`. */
  readonly isUnavailable?: boolean | undefined;
  /** The stack's state has an instance for it. */
  readonly hasInstance?: boolean | undefined;
}

export interface Roll {
  /** Whether there is, or was, a cluster. Without one, nothing is held and no node waits for another's vote. */
  readonly clusterExists: boolean;
  /** The order in which nodes are updated, by identity. */
  readonly order: readonly string[];
  /** Nodes that are neither replaced nor stopped in this run. */
  readonly held: ReadonlySet<string>;
  /** Nodes that keep their stored machine configuration, because the planned one may not fit their AMI. */
  readonly heldConfigurations: ReadonlySet<string>;
  /** Why this run only repairs nodes, and what to do. Launch templates and version-bound add-ons are then held too. */
  readonly reason?: string;
}

/** In `unready`, if the node's pods or its Node can't be read. That is no reason to replace it. */
export const UNREADABLE = "status unreadable";

const AGAIN = `Run ${spellCommand("up")} again when every node votes and is Ready`;

export function planCreation(planned: readonly PlannedNode[]): Roll {
  const order = planned.map(({ identity }) => identity);
  return { clusterExists: false, order, held: new Set(), heldConfigurations: new Set() };
}

/** `status` is of the deployed plan, so it lacks the nodes that this run adds. */
export function planRoll(status: ClusterStatus, planned: readonly PlannedNode[]): Roll {
  if (status.controlPlanes.length === 0) return holdEverything(planned, `${describeOutage(status)}. ${AGAIN}`);
  // A configured node may have data of a cluster that people started themselves.
  const isEmpty = ({ state }: ControlPlaneStatus): boolean => ["absent", "booting", "waiting"].includes(state);
  if (status.cluster === "none" && status.controlPlanes.every(isEmpty)) return planCreation(planned);

  const existing = planned.filter(({ identity }) => findNode(status, identity) !== undefined);
  const added = planned.filter((node) => !existing.includes(node));
  const reason = findObstacle(status, existing, added.length);
  if (reason !== undefined) {
    const held = existing.filter((node) => node.isUnavailable || !isRepairable(node.identity, status, existing));
    // Nodes that an unfinished scale-down took out of the function's plan may still vote.
    const unobserved = added.filter(({ hasInstance }) => hasInstance);
    return holdNodes(planned, [...held, ...unobserved], reason, status);
  }
  // New nodes first: the others then change while every planned node votes, and a bad AMI costs no member.
  return { ...planCreation([...added, ...existing]), clusterExists: true };
}

/** For a run that can't evaluate the rule, or can't remove a member safely. */
export function holdEverything(planned: readonly PlannedNode[], reason: string, status?: ClusterStatus): Roll {
  return holdNodes(planned, planned, reason, status);
}

function holdNodes(
  planned: readonly PlannedNode[],
  held: readonly PlannedNode[],
  reason: string,
  status: ClusterStatus | undefined,
): Roll {
  // Secrets and the addresses of other nodes are not in the digest, and may change. The only node keeps its AMI for good.
  const outdated = held.filter(
    ({ identity, digest }) => planned.length > 1 && findNode(status, identity)?.configuration !== digest,
  );
  return {
    ...planCreation(planned),
    clusterExists: true,
    held: new Set(held.map(({ identity }) => identity)),
    heldConfigurations: new Set(outdated.map(({ identity }) => identity)),
    reason,
  };
}

function findObstacle(status: ClusterStatus, existing: readonly PlannedNode[], added: number): string | undefined {
  const unavailable = existing.find(({ isUnavailable }) => isUnavailable);
  if (unavailable !== undefined)
    return `${unavailable.identity} is in account.unavailableZone. Remove that key when the zone has returned`;
  if (!status.settled || !existing.every(({ identity }) => isHealthy(findNode(status, identity))))
    return `${describeOutage(status)}. ${AGAIN}`;
  // The function reaches etcd only through planned nodes, so the only one can't be replaced. It changes in place.
  return existing.length === 1 && added + countLeaving(status, existing) > 0
    ? `controlPlane.count changes to or from 1, which takes a run of its own. Run ${spellCommand("up")} again for other changes`
    : undefined;
}

/** Whether the node is down, and the others can do without its disk. */
function isRepairable(identity: string, status: ClusterStatus, existing: readonly PlannedNode[]): boolean {
  const node = findNode(status, identity);
  const voters = existing.filter((one) => findNode(status, one.identity)?.state === "voting").length;
  if (node?.state === "absent") return true;
  if (node?.unready?.includes(UNREADABLE)) return false;
  // Its removal would be rejected, and the run would never reach the node without an API server.
  if (isServing(node) && existing.some(({ identity }) => !isServing(findNode(status, identity)))) return false;
  if (node?.state === "voting") return !isHealthy(node) && status.settled && voters === existing.length && voters > 2;
  if (node?.dispensable === true) return true;
  // The function of 0.2.0 doesn't report that, so the rest infers it.
  if (voters === 0) return false;
  // Every member votes, so this node is not a member, or it is moving and still votes at its previous address.
  if (status.settled) return true;
  // Members that leave the plan stay until this node votes, so they count. Extra members are not known to vote.
  const leaving = countLeaving(status, existing);
  const leavingVoters = leaving - status.extraMembers.length;
  // Without a majority it may have data that the others lack, even in maintenance mode: a member with a certificate of
  // another CA looks the same.
  return voters + leavingVoters > (existing.length + leaving) / 2;
}

/**
 * Whether the next turn may begin: the cluster is no worse than at the start of the run, and the node whose turn it was is
 * healthy. A node that was down and that the run has not replaced holds up nothing.
 */
export function isTurnOver(before: ClusterStatus, now: ClusterStatus, identity?: string): boolean {
  const lost = now.controlPlanes.filter(
    (one) => one.state !== "voting" && findNode(before, one.identity)?.state === "voting",
  );
  const node = now.controlPlanes.find((one) => one.identity === identity);
  return (
    now.controlPlanes.length > 0 &&
    (now.settled || !before.settled) &&
    // A node that moves to another address is an extra member until its turn.
    lost.length <= now.extraMembers.length &&
    now.controlPlanes.every((one) => one.apiDown !== true || wasDown(before, one, isServing)) &&
    // Only this node must be Ready: in a key rotation, the kubelets of later nodes can be locked out until their turns.
    (node === undefined || isHealthy(node) || wasDown(before, node))
  );
}

/** Whether a node that a run is about to repair votes by now, and the rule would hold it in a new run. */
export function isNeededAgain(identity: string, now: ClusterStatus, planned: readonly PlannedNode[]): boolean {
  return findNode(now, identity)?.state === "voting" && planRoll(now, planned).held.has(identity);
}

/**
 * Whether the run may go on to the add-ons and applications: every planned node is healthy, except those that were down
 * and won't come back by waiting. No member may have to leave, because the run then deletes its instance.
 */
export function isRollOver(before: ClusterStatus | undefined, now: ClusterStatus): boolean {
  const { controlPlanes, problem } = now;
  // A node that has only just started has no problem yet, and the function configures one that waits.
  const isStuck = ({ identity, state }: ControlPlaneStatus): boolean =>
    state === "absent" || (state === "waiting" ? problem?.node === identity : problem !== undefined);
  const missing = controlPlanes.filter(({ state }) => state !== "voting");
  const hasQuorum = missing.length < controlPlanes.length / 2 && (problem === undefined || problem.node !== undefined);
  return (
    now.apiReady &&
    now.unregistered === undefined &&
    now.extraMembers.length === 0 &&
    (now.cluster === "whole" || (hasQuorum && missing.length > 0)) &&
    controlPlanes.every((node) => before === undefined || node.apiDown !== true || wasDown(before, node, isServing)) &&
    missing.every((node) => wasDown(before, node, isServing) && isStuck(node))
  );
}

/** Whether the function has given up on a replacement that this run launched. */
export function hasFailedToBoot(before: ClusterStatus | undefined, now: ClusterStatus): boolean {
  const [former, node] = [before, now].map((status) => findNode(status, now.problem?.node ?? ""));
  return former?.instance !== undefined && node?.state === "booting" && node.instance !== former.instance;
}

/** Whether kubelets of this version would be newer than an API server. */
export function isAhead(kubernetes: string, running: string | undefined): boolean {
  return running !== undefined && byRelease(running, `v${kubernetes}`) < 0;
}

/** The nodes that were down at the start of the run, and that it has neither replaced nor repaired. */
export function listStillDown(before: ClusterStatus | undefined, now: ClusterStatus): readonly ControlPlaneStatus[] {
  return now.controlPlanes.filter((node) => !isHealthy(node) && wasDown(before, node));
}

export function findNode(status: ClusterStatus | undefined, identity: string): ControlPlaneStatus | undefined {
  return status?.controlPlanes.find((node) => node.identity === identity);
}

/** The later status, in which a node that was healthy in the earlier one still counts as Ready. */
export function confirmUnready(earlier: ClusterStatus, later: ClusterStatus): ClusterStatus {
  const controlPlanes = later.controlPlanes.map(({ unready, ...node }) =>
    unready === undefined || isHealthy(findNode(earlier, node.identity)) ? node : { ...node, unready },
  );
  return { ...later, controlPlanes };
}

export function describeUnready({ identity, unready }: ControlPlaneStatus): readonly string[] {
  return unready === undefined ? [] : [`${identity} is not Ready (${unready.join(", ")})`];
}

function isHealthy(node: ControlPlaneStatus | undefined): boolean {
  return isServing(node) && node?.unready === undefined;
}

export function isServing(node: ControlPlaneStatus | undefined): boolean {
  return node?.state === "voting" && node.apiDown !== true;
}

/** Whether this very instance, or the lack of one, was down at the start of the run. */
function wasDown(
  before: ClusterStatus | undefined,
  { identity, instance }: ControlPlaneStatus,
  isUp = isHealthy,
): boolean {
  const former = findNode(before, identity);
  return former !== undefined && !isUp(former) && former.instance === instance;
}

/** Members that the new plan lacks. */
function countLeaving({ controlPlanes, extraMembers }: ClusterStatus, existing: readonly PlannedNode[]): number {
  const isPlanned = ({ identity }: ControlPlaneStatus): boolean => existing.some((node) => node.identity === identity);
  return extraMembers.length + controlPlanes.filter((node) => !isPlanned(node) && node.state === "voting").length;
}

export function describeOutage({ controlPlanes, problem }: ClusterStatus): string {
  if (problem !== undefined) return problemText(problem);
  const down = controlPlanes
    .filter((node) => !isServing(node))
    .map(({ identity, state }) => `${identity} ${state === "voting" ? "has no ready API server" : `is ${state}`}`);
  return [...down, ...controlPlanes.flatMap(describeUnready)].join(", ") || "not every member of etcd votes";
}

type Problem = Omit<ClusterProblem, "node"> & { readonly node?: string | undefined };

export function problemText({ node, step, message, next }: Problem): string {
  return `${node === undefined ? "" : `control plane node ${node}: `}${step}: ${message}; ${next}`;
}
