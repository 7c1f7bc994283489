/** Finds out whether one part of the network reaches another, and why. */

import {
  findReachableHostPairs,
  getHostDisplayName,
  type HostPair,
  listDestinationHosts,
  listSourceHosts,
  type NetworkHost,
  type NetworkPathStep,
  traceStepsBetweenHosts,
} from "../../../policy/reachability/host-pairs";
import {
  destinationPortsToTrafficSet,
  PortMatrixLookup,
  type ReachabilityAnalysis,
} from "../../../policy/reachability/port-matrix-comparison";
import {
  ALL_TCP_TRAFFIC,
  intersectTraffic,
  isTrafficEmpty,
  NO_TRAFFIC,
  type TrafficSet,
  trafficContains,
} from "../../../policy/reachability/traffic";

type EndMatcher = (end: NetworkHost) => boolean;

/** The result of tracing traffic from one part of the network to another. */
export interface ConnectionTrace {
  /**
   * Whether the traffic gets through. "assumed" means that it does if the routes and network ACLs that others manage
   * allow it.
   */
  readonly state: "reachable" | "assumed" | "blocked" | "undecided";
  /** The part of the requested traffic that is possible, or may be. */
  readonly traffic: TrafficSet;
  /** The steps of one connection that demonstrates the result. Empty if there is no route at all. */
  readonly steps: readonly NetworkPathStep[];
  /** The example traffic that `steps` traces. Set only if other ports may take other steps. */
  readonly packet?: TrafficSet;
  readonly pair: HostPair | undefined;
}

/**
 * Returns a test for the connection ends that `name` refers to. Users can name an end by its destination in the stack
 * file, its name, its role, or one of its resources.
 */
function createEndMatcher({ network, matrix }: ReachabilityAnalysis, name: string): EndMatcher {
  const peer = matrix?.destinations?.find((destination) => destination.name === name)?.peer;
  if (peer === "internet") return (end) => getHostDisplayName(end) === peer;
  const wanted = matrix && new PortMatrixLookup(network, matrix);
  return (end) =>
    getHostDisplayName(end) === name ||
    (peer !== undefined && wanted?.isPeer(end, peer) === true) ||
    ("place" in end && (end.place.role === name || end.place.resources.some((resource) => resource.name === name)));
}

/** Returns the ports of the stack file's destination with this name, or undefined if there is no such destination. */
export function findPortsOfNamedDestination({ matrix }: ReachabilityAnalysis, name: string): TrafficSet | undefined {
  const destination = matrix?.destinations?.find((candidate) => candidate.name === name);
  return destination && destinationPortsToTrafficSet(destination);
}

/** Returns the sorted names of all sources or destinations if `name` matches none of them, and otherwise undefined. */
export function suggestHostNamesIfNoMatch(
  proof: ReachabilityAnalysis,
  side: "source" | "destination",
  name: string,
): string[] | undefined {
  const ends: readonly NetworkHost[] = (side === "source" ? listSourceHosts : listDestinationHosts)(proof.network);
  if (ends.some(createEndMatcher(proof, name))) return undefined;
  const declared = side === "source" ? [] : (proof.matrix?.destinations ?? []);
  return [...new Set([...ends.map(getHostDisplayName), ...declared.map((destination) => destination.name)])].sort();
}

/**
 * Traces traffic between two named parts of the network. The result is "reachable" if any of the traffic gets from any
 * end with the first name to any end with the second.
 */
export function traceConnection(
  proof: ReachabilityAnalysis,
  from: string,
  to: string,
  traffic: TrafficSet,
): ConnectionTrace {
  const { network, pairs } = proof;
  const isCaller = createEndMatcher(proof, from);
  const isCalled = createEndMatcher(proof, to);
  const open = pairs.filter((pair) => isCaller(pair.from) && isCalled(pair.to));
  for (const [state, which] of [
    ["reachable", "sure"],
    ["undecided", "maybe"],
  ] as const) {
    const pair = open.find(({ outcome }) => !isTrafficEmpty(intersectTraffic(outcome.can[which], traffic)));
    if (pair === undefined) continue;
    const flows = intersectTraffic(pair.outcome.can[which], traffic);
    const packet = pickExamplePort(flows);
    const shown = tracePair(network, pair, packet);
    const isAssumed = state === "reachable" && shown.steps.some((step) => step.state === "assumed");
    return {
      state: isAssumed ? "assumed" : state,
      traffic: flows,
      ...shown,
      ...(trafficContains(packet, flows) ? {} : { packet }),
    };
  }
  return explainBlockedTraffic(network, isCaller, isCalled, traffic);
}

function tracePair(
  network: ReachabilityAnalysis["network"],
  pair: HostPair,
  traffic: TrafficSet,
): { readonly pair: HostPair; readonly steps: readonly NetworkPathStep[] } {
  return { pair, steps: traceStepsBetweenHosts(network, pair, traffic) };
}

/**
 * Explains what blocks the traffic, by the connection that gets furthest. Connections through a load balancer are the
 * last choice, because they show nothing about ports that it doesn't forward.
 */
function explainBlockedTraffic(
  network: ReachabilityAnalysis["network"],
  isCaller: EndMatcher,
  isCalled: EndMatcher,
  traffic: TrafficSet,
): ConnectionTrace {
  const callers = listSourceHosts(network).filter(isCaller);
  const called = listDestinationHosts(network).filter(isCalled);
  const asked = findReachableHostPairs(network, callers, called, () => true);
  const direct = asked.filter(({ forwarded }) => forwarded === undefined);
  const traces = (direct.length > 0 ? direct : asked).map((pair) => tracePair(network, pair, traffic));
  const [best] = traces.toSorted((a, b) => b.steps.length - a.steps.length);
  const stopped = best?.steps.at(-1)?.traffic;
  const blocked = { state: "blocked", traffic: NO_TRAFFIC } as const;
  if (best === undefined) return { ...blocked, steps: [], pair: undefined };
  // If the last step blocks all of the traffic, no example port is needed.
  if (stopped === undefined || trafficContains(stopped, traffic)) return { ...blocked, ...best };
  const packet = pickExamplePort(stopped);
  return { ...blocked, ...tracePair(network, best.pair, packet), packet };
}

/**
 * Picks a single port of the traffic as an example: the lowest one, but not port 0 if there is another, because nothing
 * listens on it.
 */
function pickExamplePort(traffic: TrafficSet): TrafficSet {
  const [first, end] = traffic;
  if (first === undefined || end === undefined) return NO_TRAFFIC;
  // The two bounds in `ALL_TCP_TRAFFIC` are port 0 of TCP and port 0 of UDP, so this tests for port 0 of either protocol.
  const port = ALL_TCP_TRAFFIC.includes(first) && end > first + 1 ? first + 1 : first;
  return [port, port + 1];
}
