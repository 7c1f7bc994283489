/**
 * Finds the pairs of hosts that may communicate and the traffic that gets through, and explains which rule or route
 * opens or blocks a path.
 */

import type { ResourceView } from "../stack/stack";
import type { Forward } from "./balancers";
import { DESTINATION_PREFIX } from "./managed-services";
import type { Network, Outsider, Spot } from "./network";
import { forwardedPaths, insidePath, inwardPaths, outwardPaths, servicePath } from "./paths";
import type { Far } from "./security-groups";
import {
  ALL,
  covers,
  EVERY_TCP,
  type Gate,
  intersection,
  isEmpty,
  NO_WAY,
  ONE_WAY,
  type Opener,
  type Outcome,
  oneOf,
  outcomeOf,
  overlaps,
  type Path,
  type Traffic,
  uncertain,
} from "./traffic";

/** The source or destination of a network flow, inside or outside the stack. */
export type End = Spot | Outsider;

/** A source host and a destination host, with the traffic that gets from one to the other. */
export interface Pair {
  readonly from: End;
  readonly to: End;
  readonly outcome: Outcome;
  /** The part of the path behind a load balancer. It is absent if the hosts connect directly. */
  readonly forwarded?: Forwarded;
}

/**
 * The flow from a load balancer to a target that a client reaches through it. The target's port may differ from the
 * port that the client called.
 */
export interface Forwarded {
  readonly balancer: Spot;
  readonly forward: Forward;
  readonly target: Spot;
  readonly paths: readonly Path[];
  /** The traffic that reaches the target. Its `works` assumes that the client's request reaches the listener. */
  readonly outcome: Outcome;
}

/** Returns a host's name for messages, such as "worker" or "internet". */
export function nameOf(end: End): string {
  return ("place" in end ? end.place.name : end.name).replace(DESTINATION_PREFIX, "");
}

/**
 * Returns the possible paths between two hosts, of which packets take one. The list is empty if both hosts are outside
 * the stack.
 */
export function pathsBetween(network: Network, from: End, to: End): readonly Path[] {
  if ("place" in from) {
    if ("place" in to) return [insidePath(network, from, to)];
    return to.far.service === undefined ? outwardPaths(network, from, to) : [servicePath(network, from, to)];
  }
  return "place" in to ? inwardPaths(network, from, to) : [];
}

/**
 * Returns the hosts that can open connections: all except those that only listen, such as endpoints and AWS services.
 */
export function sources({ spots, outside }: Network): readonly End[] {
  return [
    ...spots.filter(({ place }) => place.kind !== "endpoint"),
    ...outside.filter(({ far }) => far.service === undefined),
  ];
}

/**
 * Returns the hosts that can accept connections: all except those that only call, such as Lambda functions and VPN
 * clients.
 */
export function destinations({ spots, outside }: Network): readonly End[] {
  return [...spots.filter(({ place }) => place.kind !== "caller" && place.kind !== "vpn-clients"), ...outside];
}

/**
 * Returns the pairs of hosts between which traffic flows or may flow, and those that `isAskedFor` selects, because all
 * pairs would be too many. Pairs that connect through a load balancer come last.
 */
export function pairsOf(
  network: Network,
  from: readonly End[],
  to: readonly End[],
  isAskedFor: (from: End, to: End) => boolean = () => false,
): readonly Pair[] {
  const direct: Pair[] = [];
  for (const caller of from) {
    for (const called of to) {
      if (!mayMeet(caller, called)) continue;
      const outcome = outcomeBetween(network, caller, called);
      if (outcome !== NO_WAY || isAskedFor(caller, called)) direct.push({ from: caller, to: called, outcome });
    }
  }
  return [...direct, ...direct.flatMap((pair) => forwardedPairs(network, pair))];
}

/** Returns whether a connection between two hosts makes sense at all, before any rule or route is considered. */
function mayMeet(from: End, to: End): boolean {
  // An external destination needs an internal source other than a load balancer, which only calls targets inside the
  // stack.
  if (!("place" in to)) return "place" in from && from.place.kind !== "balancer";
  return !("place" in from) || from.place !== to.place || to.place.several;
}

function outcomeBetween(network: Network, from: End, to: End): Outcome {
  // Security groups are checked before any path is built, because they block most pairs of hosts.
  if (!groupsMeet(network, from, to)) return NO_WAY;
  const outcome = oneOf(pathsBetween(network, from, to).map(outcomeOf));
  return isEmpty(outcome.can.maybe) ? NO_WAY : outcome;
}

/** Returns whether the source's egress rules and the destination's ingress rules may have any port in common. */
function groupsMeet({ groups }: Network, from: End, to: End): boolean {
  if ("place" in from && !groups.mayPass(from.place, "egress", to.far)) return false;
  if ("place" in to && !groups.mayPass(to.place, "ingress", from.far)) return false;
  const out = "place" in from ? groups.gate(from.place, "egress", to.far).passes.maybe : ALL;
  return !isEmpty(out) && overlaps(out, "place" in to ? groups.gate(to.place, "ingress", from.far).passes.maybe : ALL);
}

/**
 * Returns the pairs of a client and the targets that it reaches, if the given pair's destination is a load balancer.
 */
function forwardedPairs(network: Network, { from, to, outcome }: Pair): readonly Pair[] {
  if (!("place" in to) || to.place.kind !== "balancer" || isEmpty(outcome.can.maybe)) return [];
  return forwardedBy(network, from.far, to, outcome).map((forwarded) => ({
    from,
    to: forwarded.target,
    outcome: forwarded.outcome,
    forwarded,
  }));
}

/**
 * Returns the flows that a load balancer forwards for a client. `incoming` is the client's traffic that reaches the
 * listeners. If a target is itself a load balancer, its flows are included too.
 */
function forwardedBy(
  network: Network,
  caller: Far,
  balancer: Spot,
  heard: Outcome,
  before: ReadonlySet<Spot> = new Set(),
): readonly Forwarded[] {
  const seen = new Set(before).add(balancer);
  return network.forwards
    .filter((forward) => balancer.place.resources.includes(forward.balancer) && forward.targets !== undefined)
    .flatMap((forward) => {
      if (!overlaps(heard.can.maybe, forward.listens.maybe)) return [];
      const isHeard = overlaps(heard.can.sure, forward.listens.sure);
      return network.spots.flatMap((target): readonly Forwarded[] => {
        const paths = forwardedPaths(network, caller, balancer, forward, target);
        if (paths.length === 0) return [];
        const arrives = oneOf(paths.map(outcomeOf));
        const outcome = isHeard ? arrives : { ...arrives, can: uncertain(arrives.can) };
        const more = target.place.kind === "balancer" && !seen.has(target) && !isEmpty(outcome.can.maybe);
        const own = { balancer, forward, target, paths, outcome };
        return more ? [own, ...forwardedBy(network, caller, target, outcome, seen)] : [own];
      });
    });
}

/** The effect of one filter on a network path, such as a security group or a route table, on the ports in question. */
export interface Step {
  /**
   * The kind of filter, such as "egress rules of security group". A kind appears again for the path from a load
   * balancer to its target.
   */
  readonly what: string;
  /** The resource that has the rules, routes or listeners, such as a security group or a subnet. */
  readonly on: ResourceView | undefined;
  /** The rule, route or listener that allows or blocks the traffic at this step. */
  readonly by: ResourceView | undefined;
  /** True if the step applies to the replies instead of the requests. */
  readonly answers: boolean;
  /**
   * Whether the traffic passes this step. "assumed" means that somebody else manages the filter, so it counts as open.
   */
  readonly state: "open" | "assumed" | "closed" | "undecided";
  readonly reason?: string;
  /** The requested ports that pass this step. For a closed step, these are the ports that it blocks. */
  readonly traffic: Traffic;
}

/**
 * Traces some ports along a path, and returns the steps until the traffic is blocked. If `serving` is true, ports that
 * are open only for health checks count as closed.
 */
function stepsOf({ requests, answers, clientPorts }: Path, asked: Traffic, serving: boolean): readonly Step[] {
  const steps: Step[] = [];
  let left: Traffic = asked;
  for (const gate of requests) {
    const { sure, maybe } = serving ? (gate.serves ?? gate.passes) : gate.passes;
    const passed = intersection(left, maybe);
    const traffic = isEmpty(passed) ? left : passed;
    steps.push({ ...step(gate, traffic, false, !isEmpty(passed), overlaps(left, sure)), traffic });
    if (isEmpty(passed)) return steps;
    left = passed;
  }
  if (!overlaps(left, EVERY_TCP)) return steps;
  for (const gate of answers) {
    const ports = gate.clientPorts ?? clientPorts;
    const open = covers(gate.passes.maybe, ports);
    steps.push({ ...step(gate, ports, true, open, covers(gate.passes.sure, ports)), traffic: left });
    if (!open && !overlaps(left, ONE_WAY)) return steps;
  }
  return steps;
}

/** Describes what a filter does to some traffic, and finds the rule that is responsible. */
function step(gate: Gate, traffic: Traffic, answers: boolean, open: boolean, surely: boolean): Omit<Step, "traffic"> {
  const decides = (opener: Opener) => {
    const isAllowRule = opener.refuses !== true;
    return isAllowRule === open && overlaps(opener.passes.maybe, traffic);
  };
  return {
    what: gate.what,
    on: gate.resource,
    by: gate.openers.find(decides)?.resource,
    answers,
    state: toStepState(gate, open, surely),
    ...(gate.reason === undefined || surely ? {} : { reason: gate.reason }),
  };
}

function toStepState({ isAssumed }: Gate, mayBeOpen: boolean, isCertainlyOpen: boolean): Step["state"] {
  if (isAssumed) return "assumed";
  if (isCertainlyOpen) return "open";
  return mayBeOpen ? "undecided" : "closed";
}

/**
 * Traces some ports between two hosts, and returns the steps. If a load balancer is in between, the steps to its
 * listener come first, on the listener's port. Of several possible paths, the one that leads furthest is used.
 */
export function stepsBetween(
  network: Network,
  { from, to, forwarded }: Pair,
  traffic: Traffic,
  serving = false,
): readonly Step[] {
  if (forwarded === undefined) return furthest(pathsBetween(network, from, to), traffic, serving);
  const { balancer, forward, paths } = forwarded;
  return [
    ...furthest(pathsBetween(network, from, balancer), forward.listens.maybe, serving),
    ...furthest(paths, traffic, serving),
  ];
}

/** Returns the steps of the first path that is not blocked, or else of the path with the most steps. */
function furthest(paths: readonly Path[], traffic: Traffic, serving: boolean): readonly Step[] {
  const ways = paths.map((path) => stepsOf(path, traffic, serving));
  const closed = (steps: readonly Step[]) => steps.some(({ state }) => state === "closed");
  return ways.find((steps) => !closed(steps)) ?? ways.toSorted((a, b) => b.length - a.length)[0] ?? [];
}

/**
 * Returns the steps whose rules, routes or listeners open a path, each resource once. Steps for replies are left out,
 * and so are network ACLs if something more specific also opens the path.
 */
export function openersOf(steps: readonly Step[]): readonly Step[] {
  const seen = new Set<ResourceView>();
  const opened: Step[] = [];
  for (const candidate of steps) {
    const { by, answers } = candidate;
    if (by === undefined || answers || seen.has(by)) continue;
    seen.add(by);
    opened.push(candidate);
  }
  const narrow = opened.filter(({ what }) => !what.endsWith("network ACL"));
  return narrow.length > 0 ? narrow : opened;
}

/** Returns the step that a user should change to close a path: the last security group rule, or else the last step. */
export function culprit(opened: readonly Step[]): Step | undefined {
  return opened.findLast(({ what }) => what.endsWith("security group")) ?? opened.at(-1);
}

/** Returns the step that blocks a path, or else the first step that is undecided. */
export function obstacle(steps: readonly Step[]): Step | undefined {
  return steps.find(({ state }) => state === "closed") ?? steps.find(({ state }) => state === "undecided");
}

/** Describes a step of a path for messages, such as "ingress rules of network ACL nodes (deny-ssh)". */
export function stepText({ what, on, by, answers, reason }: Step): string {
  const where = `${what}${on === undefined ? "" : ` ${on.name}`}`;
  return [
    answers ? `${where}, for answers` : where,
    ...(by === undefined || by === on ? [] : [` (${by.name})`]),
    ...(reason === undefined ? [] : [`: ${reason}`]),
  ].join("");
}
