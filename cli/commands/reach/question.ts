/** Finds out whether one part of the network reaches another, and why. */

import { listTraffic, type Proof, Wanted } from "../../../policy/reachability/proof";
import {
  destinations,
  type End,
  nameOf,
  type Pair,
  pairsOf,
  type Step,
  sources,
  stepsBetween,
} from "../../../policy/reachability/survey";
import { covers, EVERY_TCP, intersection, isEmpty, NONE, type Traffic } from "../../../policy/reachability/traffic";

type EndMatcher = (end: End) => boolean;

/** The result of tracing traffic from one part of the network to another. */
export interface Answer {
  /**
   * Whether the traffic gets through. "assumed" means that it does if the routes and network ACLs that others manage
   * allow it.
   */
  readonly state: "reachable" | "assumed" | "blocked" | "undecided";
  /** The part of the requested traffic that is possible, or may be. */
  readonly traffic: Traffic;
  /** The steps of one connection that demonstrates the result. Empty if there is no route at all. */
  readonly steps: readonly Step[];
  /** The example traffic that `steps` traces. Set only if other ports may take other steps. */
  readonly packet?: Traffic;
  readonly pair: Pair | undefined;
}

/**
 * Returns a test for the connection ends that `name` refers to. Users can name an end by its destination in the stack
 * file, its name, its role, or one of its resources.
 */
function matchEnds({ network, matrix }: Proof, name: string): EndMatcher {
  const peer = matrix?.destinations?.find((destination) => destination.name === name)?.peer;
  if (peer === "internet") return (end) => nameOf(end) === peer;
  const wanted = matrix && new Wanted(network, matrix);
  return (end) =>
    nameOf(end) === name ||
    (peer !== undefined && wanted?.isPeer(end, peer) === true) ||
    ("place" in end && (end.place.role === name || end.place.resources.some((one) => one.name === name)));
}

/** Returns the ports of the stack file's destination with this name, or undefined if there is no such destination. */
export function findDeclaredTraffic({ matrix }: Proof, name: string): Traffic | undefined {
  const destination = matrix?.destinations?.find((candidate) => candidate.name === name);
  return destination && listTraffic(destination);
}

/** Returns the sorted names of all sources or destinations if `name` matches none of them, and otherwise undefined. */
export function suggestNames(proof: Proof, side: "source" | "destination", name: string): string[] | undefined {
  const ends: readonly End[] = (side === "source" ? sources : destinations)(proof.network);
  if (ends.some(matchEnds(proof, name))) return undefined;
  const declared = side === "source" ? [] : (proof.matrix?.destinations ?? []);
  return [...new Set([...ends.map(nameOf), ...declared.map((one) => one.name)])].sort();
}

/**
 * Traces traffic between two named parts of the network. The result is "reachable" if any of the traffic gets from any
 * end with the first name to any end with the second.
 */
export function answer(proof: Proof, from: string, to: string, traffic: Traffic): Answer {
  const { network, pairs } = proof;
  const isCaller = matchEnds(proof, from);
  const isCalled = matchEnds(proof, to);
  const open = pairs.filter((pair) => isCaller(pair.from) && isCalled(pair.to));
  for (const [state, which] of [
    ["reachable", "sure"],
    ["undecided", "maybe"],
  ] as const) {
    const pair = open.find(({ outcome }) => !isEmpty(intersection(outcome.can[which], traffic)));
    if (pair === undefined) continue;
    const flows = intersection(pair.outcome.can[which], traffic);
    const packet = firstOf(flows);
    const shown = tracePair(network, pair, packet);
    const isAssumed = state === "reachable" && shown.steps.some((step) => step.state === "assumed");
    return {
      state: isAssumed ? "assumed" : state,
      traffic: flows,
      ...shown,
      ...(covers(packet, flows) ? {} : { packet }),
    };
  }
  return explainBlockedTraffic(network, isCaller, isCalled, traffic);
}

function tracePair(
  network: Proof["network"],
  pair: Pair,
  traffic: Traffic,
): { readonly pair: Pair; readonly steps: readonly Step[] } {
  return { pair, steps: stepsBetween(network, pair, traffic) };
}

/**
 * Explains what blocks the traffic, by the connection that gets furthest. Connections through a load balancer are the
 * last choice, because they show nothing about ports that it doesn't forward.
 */
function explainBlockedTraffic(
  network: Proof["network"],
  isCaller: EndMatcher,
  isCalled: EndMatcher,
  traffic: Traffic,
): Answer {
  const callers = sources(network).filter(isCaller);
  const called = destinations(network).filter(isCalled);
  const asked = pairsOf(network, callers, called, () => true);
  const direct = asked.filter(({ forwarded }) => forwarded === undefined);
  const traces = (direct.length > 0 ? direct : asked).map((pair) => tracePair(network, pair, traffic));
  const [best] = traces.toSorted((a, b) => b.steps.length - a.steps.length);
  const stopped = best?.steps.at(-1)?.traffic;
  const blocked = { state: "blocked", traffic: NONE } as const;
  if (best === undefined) return { ...blocked, steps: [], pair: undefined };
  // If the last step blocks all of the traffic, no example port is needed.
  if (stopped === undefined || covers(stopped, traffic)) return { ...blocked, ...best };
  const packet = firstOf(stopped);
  return { ...blocked, ...tracePair(network, best.pair, packet), packet };
}

/**
 * Picks a single port of the traffic as an example: the lowest one, but not port 0 if there is another, because nothing
 * listens on it.
 */
function firstOf(traffic: Traffic): Traffic {
  const [first, end] = traffic;
  if (first === undefined || end === undefined) return NONE;
  // The two bounds in `EVERY_TCP` are port 0 of TCP and port 0 of UDP, so this tests for port 0 of either protocol.
  const port = EVERY_TCP.includes(first) && end > first + 1 ? first + 1 : first;
  return [port, port + 1];
}
