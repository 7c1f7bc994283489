/**
 * Compares the flows that a stack's network allows with the port matrix. The analysis runs once for each stack, and all
 * policies share it.
 */
import { environmentOf, type PortMatrix, policyFactsOf, portMatrix } from "../stack/environment";
import { cached, oncePerStack, type ResourceView, type StackView } from "../stack/stack";
import { listDestinationPeers } from "./managed-services";
import { Network, type Outsider, type Place } from "./network";
import { destinations, type End, type Forwarded, nameOf, type Pair, pairsOf, sources } from "./survey";
import { covers, difference, intersection, isEmpty, NONE, ports, type Traffic, union } from "./traffic";

const INTERNET = "internet";
/** The port matrix name of the networks in `applications.cidrs`, whose hosts may reach the applications. */
const CLIENTS = "web-client";

/**
 * Traffic between two named hosts that the network allows but the port matrix doesn't list ("extra"), or that the port
 * matrix lists but the network blocks ("missing").
 */
export interface Difference {
  readonly kind: "extra" | "missing";
  readonly from: string;
  readonly to: string;
  readonly traffic: Traffic;
  /** False if the difference depends on a value that is not known. */
  readonly certain: boolean;
  /**
   * A pair of hosts that serves as an example of the difference. `shown` is the differing traffic between those two.
   */
  readonly pair: Pair;
  readonly shown: Traffic;
}

/**
 * Compares the traffic between pairs of hosts with the port matrix, and merges the differences of hosts with the same
 * names.
 */
export function differences(wanted: Wanted, pairs: readonly Pair[]): readonly Difference[] {
  const found = new Map<string, Difference>();
  const add = (kind: Difference["kind"], traffic: Traffic, certain: boolean, pair: Pair) => {
    if (isEmpty(traffic)) return;
    const from = nameOf(pair.from);
    const to = nameOf(pair.to);
    const key = `${kind} ${certain} ${from} ${to}`;
    const before = found.get(key) ?? { pair, shown: traffic, traffic: NONE };
    found.set(key, { ...before, kind, from, to, certain, traffic: union(before.traffic, traffic) });
  };
  for (const pair of pairs) {
    const { from, to, forwarded, outcome } = pair;
    const expected = wanted.findExpected(pair);
    const missing = difference(expected, outcome.works.maybe);
    add("missing", missing, true, pair);
    add("missing", difference(difference(expected, outcome.works.sure), missing), false, pair);
    // Extra traffic through a load balancer is skipped, because it also shows up between the load balancer and the
    // client or the target.
    if (forwarded !== undefined) continue;
    const allowed = [
      wanted.findOptional(from, to),
      wanted.findPrivateInternet(from, to),
      wanted.findAsClient(from, to),
    ].reduce(union, expected);
    const extra = difference(outcome.can.sure, allowed);
    add("extra", extra, true, pair);
    add("extra", difference(difference(outcome.can.maybe, allowed), extra), false, pair);
  }
  const all = [...found.values()];
  return all.filter((one) => !isRepeated(one, all));
}

/**
 * Returns whether an extra flow of a listed public network is already reported for the entire internet. The network is
 * a part of the internet, so the flow is reported only once.
 */
function isRepeated(one: Difference, all: readonly Difference[]): boolean {
  return (["from", "to"] as const).some((side) => {
    const end = one.pair[side];
    if (one.kind !== "extra" || "place" in end || end.far.service !== undefined) return false;
    if (end.name === INTERNET || !end.isPublic) return false;
    const opposite = side === "from" ? "to" : "from";
    return all.some(
      (other) =>
        other.kind === one.kind &&
        other.certain === one.certain &&
        other[side] === INTERNET &&
        other[opposite] === one[opposite] &&
        covers(other.traffic, one.traffic),
    );
  });
}

/** Returns the ports of an entry of `network.destinations` as a traffic set. */
export function listTraffic({ protocol, ports: numbers }: NonNullable<PortMatrix["destinations"]>[number]): Traffic {
  return numbers.map((port) => ports(protocol, port, port)).reduce(union, NONE);
}

/**
 * Returns the port matrix roles of a group of network interfaces. It has several if its resource has the security
 * groups of several destinations.
 */
function listRoles({ role, groups }: Place): readonly string[] {
  const peers = listDestinationPeers(groups);
  return peers.includes(role) ? peers : [role];
}

/** Looks up which traffic the port matrix requires or tolerates between two hosts. */
export class Wanted {
  private readonly network: Network;
  private readonly matrix: PortMatrix;
  /** The cached traffic of the port matrix, by the names of the source and then by the names of the destination. */
  private readonly known = new Map<string, Map<string, Traffic>>();
  private readonly names = new Map<End, string>();

  constructor(network: Network, matrix: PortMatrix) {
    this.network = network;
    this.matrix = matrix;
  }

  /** Returns the traffic that the port matrix lists from one host directly to another. */
  between(from: End, to: End): Traffic {
    const callers = this.namesOf(from);
    const called = this.namesOf(to);
    const own = cached(this.known, callers, () => new Map());
    return cached(own, called, () => this.trafficOf(callers.split("\n"), called.split("\n")));
  }

  /** Returns the traffic that the port matrix requires for a pair of hosts, directly or through a load balancer. */
  findExpected({ from, to, forwarded }: Pair): Traffic {
    return forwarded === undefined ? this.between(from, to) : this.behind(from, forwarded);
  }

  /** Returns whether the port matrix lists any traffic from one host to another. */
  expects(from: End, to: End): boolean {
    return !isEmpty(this.between(from, to));
  }

  /** Returns the traffic between two hosts that is tolerated because of `network.destinations`, but is not required. */
  findOptional(from: End, to: End): Traffic {
    const { destinations = [] } = this.matrix;
    if (destinations.length === 0 || !("place" in from)) return NONE;
    if (!("place" in to)) return this.findSideEffects(String(from.place.role), to);
    // Two resources that have the same destination's security group may connect to each other on its ports.
    const shared = destinations.filter(({ peer }) => this.isPeer(from, peer) && this.isPeer(to, peer));
    return shared.map(listTraffic).reduce(union, NONE);
  }

  /**
   * Returns the traffic to a private network that is tolerated as a side effect of a declared destination.
   *
   * A security group rule for the internet names 0.0.0.0/0, so it also matches private networks that have a route.
   * Network ACLs can't close that, because they must admit replies. It is accepted only where a destination causes it:
   * to a destination's network, and on a destination's ports. Network policies keep pods out.
   */
  private findSideEffects(role: string, to: Outsider): Traffic {
    const destinations = (this.matrix.destinations ?? []).filter(
      ({ peer }) => role === "worker" || (peer !== INTERNET && !isEmpty(this.trafficOf([role], [peer]))),
    );
    const networks = this.outside(to);
    if (to.isPublic || networks.length === 0) return NONE;
    const open = this.trafficOf([role], [INTERNET]);
    if (destinations.some(({ peer }) => networks.includes(peer))) return open;
    return intersection(open, destinations.map(listTraffic).reduce(union, NONE));
  }

  /**
   * Returns the traffic with external hosts that is tolerated in an existing VPC or with central egress. Security group
   * rules for the internet name 0.0.0.0/0, so where others manage the routes, a flow from or to the internet is also
   * possible with private addresses, on the same ports.
   */
  findPrivateInternet(from: End, to: End): Traffic {
    const { existingVpc, hasCentralEgress } = policyFactsOf(this.network.stack);
    if (existingVpc === undefined && hasCentralEgress !== true) return NONE;
    const widen = (end: End) => ("place" in end ? listRoles(end.place) : [INTERNET]);
    return "place" in from && "place" in to ? NONE : this.trafficOf(widen(from), widen(to));
  }

  /**
   * Returns the traffic that is tolerated because the source's address is in `applications.cidrs`. Those networks may
   * contain the VPC, whose hosts then may do what application clients do, but need not be able to.
   */
  findAsClient(from: End, to: End): Traffic {
    const isListed = this.matrix.networks
      .get(CLIENTS)
      ?.some((block) => this.network.addresses.has(block, from.address));
    return isListed && "place" in to ? this.trafficOf([CLIENTS], listRoles(to.place)) : NONE;
  }

  /** Returns whether `peer` is one of a host's names in the port matrix. */
  isPeer(end: End, peer: string): boolean {
    return this.namesOf(end).split("\n").includes(peer);
  }

  /** Returns the traffic that the port matrix lists from any of the source names to any of the destination names. */
  private trafficOf(callers: readonly string[], called: readonly string[]): Traffic {
    return this.matrix.flows
      .filter(([from, to]) => callers.includes(from) && called.includes(to))
      .reduce((all, [, , protocol, first, last]) => union(all, ports(protocol, first, last)), NONE);
  }

  /**
   * Returns the ports of a load balancer's target that the port matrix lets a client reach through that load balancer.
   */
  behind(from: End, { balancer, forward, target }: Forwarded): Traffic {
    const called = intersection(this.between(from, balancer), forward.listens.sure);
    if (isEmpty(called) || forward.targets === undefined) return NONE;
    return intersection(this.between(balancer, target), forward.targets.to(target.place).sure);
  }

  /** Returns a host's names in the port matrix, joined by newlines so that they can serve as a map key. */
  private namesOf(end: End): string {
    return cached(this.names, end, () => ("place" in end ? listRoles(end.place) : this.outside(end)).join("\n"));
  }

  /**
   * Returns the port matrix names of a host outside the stack. A listed network with public addresses also counts as
   * the internet, and so does an AWS service.
   */
  private outside({ name, address, far, isPublic }: Outsider): readonly string[] {
    const networks = [...this.matrix.networks].filter(([, blocks]) =>
      blocks.some((block) => this.network.addresses.has(block, address)),
    );
    const own = far.service === undefined ? networks.map(([network]) => network) : [name];
    return isPublic ? [...own, INTERNET] : own;
  }
}

/** The result of comparing a stack's network with its port matrix. */
export interface Proof {
  readonly network: Network;
  /**
   * The pairs of hosts between which traffic may flow or should flow. Pairs that connect through a load balancer come
   * last.
   */
  readonly pairs: readonly Pair[];
  /** The component that registers the port matrix, or undefined in a stack that Palisade did not create. */
  readonly environment: ResourceView | undefined;
  readonly matrix: PortMatrix | undefined;
  /** The flows in which the network differs from the port matrix. The list is empty if there is no port matrix. */
  readonly differences: readonly Difference[];
}

export const networkOf = oncePerStack((stack) => new Network(stack, portMatrix(stack)));

/**
 * Finds all flows that a stack's network allows, and compares them with the port matrix. The result is cached for each
 * stack.
 */
export const proofOf = oncePerStack((stack: StackView): Proof => {
  const matrix = portMatrix(stack);
  const network = networkOf(stack);
  const wanted = matrix === undefined ? undefined : new Wanted(network, matrix);
  const pairs = pairsOf(
    network,
    sources(network),
    destinations(network),
    (from, to) => wanted?.expects(from, to) === true,
  );
  return {
    network,
    pairs,
    environment: environmentOf(stack),
    matrix,
    differences: wanted === undefined ? [] : differences(wanted, pairs),
  };
});
