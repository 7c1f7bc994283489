/**
 * Defines sets of ports and protocols, and the filters that they pass on a network path. All TCP ports, all UDP ports
 * and all other protocol numbers lie on one number line, so that "protocol -1" is a range like any other and the same
 * set operations work for all of them.
 */
import type { ResourceView } from "../stack/stack";
import { isHidden, type Known, UNKNOWN, type Value } from "../stack/value";
import type { Kind } from "./addresses";

/**
 * A set of TCP ports, UDP ports and other protocols, stored as the ascending bounds of its ranges. Each pair of numbers
 * is one range, which includes the first number and excludes the second.
 */
export type Traffic = readonly number[];

/**
 * The traffic that a rule or filter allows. `sure` passes for certain. `maybe` also has the traffic that passes if
 * every unknown value is as open as possible.
 */
export interface Passage {
  readonly sure: Traffic;
  readonly maybe: Traffic;
}

const PORTS = 65536;
/** The position of UDP port 0 on the number line, after the TCP ports. */
const UDP = PORTS;
/** The position of protocol number 0 on the number line, after the UDP ports. */
const OTHERS = 2 * PORTS;
const END = OTHERS + 256;

export const NONE: Traffic = [];
export const ALL: Traffic = [0, END];
export const EVERY_TCP: Traffic = [0, UDP];
/** All protocols except TCP. Their packets count as delivered even if no reply gets back. */
export const ONE_WAY: Traffic = [UDP, END];

export const CLOSED: Passage = { sure: NONE, maybe: NONE };
export const OPEN: Passage = { sure: ALL, maybe: ALL };
export const UNDECIDED: Passage = { sure: NONE, maybe: ALL };

/** Returns the traffic set for a range of TCP or UDP ports, including both `from` and `to`. */
export function ports(protocol: "tcp" | "udp", from: number, to: number): Traffic {
  const start = protocol === "tcp" ? 0 : UDP;
  return [start + from, start + to + 1];
}

/** Combines two traffic sets in one pass over their bounds. `isInResult` decides from membership in each set. */
function combined(a: Traffic, b: Traffic, holds: (inA: boolean, inB: boolean) => boolean): Traffic {
  const bounds: number[] = [];
  let i = 0;
  let j = 0;
  let inside = false;
  while (i < a.length || j < b.length) {
    const at = Math.min(a[i] ?? END + 1, b[j] ?? END + 1);
    if (a[i] === at) i++;
    if (b[j] === at) j++;
    // A point is inside a traffic set if an odd number of the set's bounds has been passed.
    if (holds(i % 2 === 1, j % 2 === 1) !== inside) {
      inside = !inside;
      bounds.push(at);
    }
  }
  return bounds;
}

export function union(a: Traffic, b: Traffic): Traffic {
  if (a === b || b.length === 0 || a === ALL) return a;
  if (a.length === 0 || b === ALL) return b;
  return combined(a, b, (inA, inB) => inA || inB);
}

export function intersection(a: Traffic, b: Traffic): Traffic {
  if (a === b || b === ALL || a.length === 0) return a;
  if (a === ALL || b.length === 0) return b;
  return combined(a, b, (inA, inB) => inA && inB);
}

/** Returns the traffic that is in `a` but not in `b`. */
export function difference(a: Traffic, b: Traffic): Traffic {
  if (a.length === 0 || b.length === 0) return a;
  return a === b || b === ALL ? NONE : combined(a, b, (inA, inB) => inA && !inB);
}

export function isEmpty(traffic: Traffic): boolean {
  return traffic.length === 0;
}

export function overlaps(a: Traffic, b: Traffic): boolean {
  return !isEmpty(intersection(a, b));
}

/** Returns whether all traffic of `inner` is also in `outer`. */
export function covers(outer: Traffic, inner: Traffic): boolean {
  return isEmpty(difference(inner, outer));
}

/** Returns the traffic that at least one of two rules or filters allows. */
export function either(a: Passage, b: Passage): Passage {
  return { sure: union(a.sure, b.sure), maybe: union(a.maybe, b.maybe) };
}

/** Returns the traffic that both of two rules or filters allow. */
export function both(a: Passage, b: Passage): Passage {
  return { sure: intersection(a.sure, b.sure), maybe: intersection(a.maybe, b.maybe) };
}

/** Returns the same allowed traffic with all of it marked as possible, and none as certain. */
export function uncertain({ maybe }: Passage): Passage {
  return { sure: NONE, maybe };
}

/** A range of ports in the form that messages use. `from` and `to` are absent for a protocol without ports. */
export interface PortRange {
  /**
   * The protocol's name: "tcp", "udp", "icmp", "icmpv6", a number as in "protocol 50", or "other protocols" for
   * several.
   */
  readonly protocol: string;
  readonly from?: number;
  readonly to?: number;
}

/** Splits a traffic set into its port ranges: first TCP, then UDP, then other protocols. */
export function rangesOf(traffic: Traffic): readonly PortRange[] {
  const within = (protocol: string, start: number, end: number): readonly PortRange[] => {
    const part = intersection(traffic, [start, end]);
    return part.flatMap((from, index) =>
      index % 2 === 1 ? [] : [{ protocol, from: from - start, to: (part[index + 1] ?? end) - start - 1 }],
    );
  };
  const others = within("", OTHERS, END).map(({ from = 0, to = 0 }): PortRange => {
    if (from !== to) return { protocol: "other protocols" };
    const name = Object.keys(PROTOCOLS).find((candidate) => PROTOCOLS[candidate] === from);
    return { protocol: name ?? `protocol ${from}` };
  });
  return [...within("tcp", 0, UDP), ...within("udp", UDP, OTHERS), ...others];
}

/** Formats a port range for messages, such as "50000/tcp", "2379-2380/tcp", "every port/udp" or "icmp". */
export function rangeText({ protocol, from, to }: PortRange): string {
  if (from === undefined || to === undefined) return protocol;
  if (from === to) return `${from}/${protocol}`;
  return from === 0 && to === PORTS - 1 ? `every port/${protocol}` : `${from}-${to}/${protocol}`;
}

/** Formats a traffic set for messages, such as "443/tcp, 53/udp". */
export function trafficText(traffic: Traffic): string {
  return traffic.length === 2 && traffic[0] === 0 && traffic[1] === END
    ? "every protocol and port"
    : rangesOf(traffic).map(rangeText).join(", ");
}

/** The numbers of the IP protocols that AWS also accepts by name. */
const PROTOCOLS: Readonly<Record<string, number>> = { icmp: 1, tcp: 6, udp: 17, icmpv6: 58 };

/**
 * Returns the traffic that a rule with this protocol and port range allows. A missing protocol counts as all protocols,
 * even though AWS would reject the rule, and missing ports count as all ports. The ICMP type and code are ignored.
 */
export function passageOf(protocol: Value | undefined, from?: Value, to?: Value): Passage {
  if (isHidden(protocol)) return UNDECIDED;
  const name = String(protocol ?? "all").toLowerCase();
  if (name === "all" || name === "-1") return OPEN;
  const number = PROTOCOLS[name] ?? Number(name);
  if (number !== PROTOCOLS["tcp"] && number !== PROTOCOLS["udp"]) {
    // An unrecognized protocol name converts to NaN, which fails both comparisons.
    const isProtocolNumber = number >= 0 && number < END - OTHERS;
    return isProtocolNumber ? known([OTHERS + number, OTHERS + number + 1]) : OTHER_PROTOCOL;
  }
  const kind = number === PROTOCOLS["tcp"] ? "tcp" : "udp";
  const every = known(ports(kind, 0, PORTS - 1));
  if (isHidden(from) || isHidden(to)) return uncertain(every);
  const low = Number(from ?? 0);
  const high = Number(to ?? PORTS - 1);
  // A negative port number opens every port, because AWS reads -1 that way.
  return low >= 0 && high >= 0
    ? known(ports(kind, Math.min(low, high), Math.min(Math.max(low, high), PORTS - 1)))
    : every;
}

/** The traffic of a rule whose protocol is not recognized, which may be any protocol other than TCP and UDP. */
const OTHER_PROTOCOL: Passage = { sure: NONE, maybe: [OTHERS, END] };

function known(traffic: Traffic): Passage {
  return { sure: traffic, maybe: traffic };
}

/** Returns whether a rule or filter allows any port of `traffic`, or undefined if that is not known. */
export function opens({ sure, maybe }: Passage, traffic: Traffic): boolean | undefined {
  return overlaps(sure, traffic) || (overlaps(maybe, traffic) ? undefined : false);
}

/** Returns the number of TCP and UDP ports in a traffic set. Protocols without ports are not counted. */
export function portsIn(traffic: Traffic): number {
  return intersection(traffic, [0, OTHERS]).reduce((sum, bound, index) => sum + (index % 2 === 1 ? bound : -bound), 0);
}

/** The number of ports above which a rule counts as opening all of them, whatever its first and last port are. */
const EVERYTHING = 60_000;

/** Returns whether a rule opens every protocol or almost every port, or undefined if that is not known. */
export function opensEverything({ sure, maybe }: Passage): boolean | undefined {
  return portsIn(sure) > EVERYTHING || (portsIn(maybe) > EVERYTHING ? undefined : false);
}

/** One rule, route or listener in a traffic filter, with the traffic that it allows or denies. */
export interface Opener {
  readonly resource: ResourceView;
  readonly passes: Passage;
  readonly refuses?: true;
}

/**
 * Something on a network path that lets only some traffic through, such as a security group, a network ACL or a route
 * table.
 */
export interface Gate {
  /** The kind of filter as messages name it, such as "egress rules of security group". */
  readonly what: string;
  /** The resource that the filter belongs to, or undefined if the stack shows none. */
  readonly resource: ResourceView | undefined;
  readonly passes: Passage;
  /**
   * The part of `passes` that is useful to clients, if that is less. A port that is open only for health checks serves
   * no client.
   */
  readonly serves?: Passage;
  /** The filter's rules, routes or listeners that match the traffic, in the order in which they are evaluated. */
  readonly openers: readonly Opener[];
  /**
   * The destination ports of replies at this filter, if something on the path, such as a NAT gateway, connects in the
   * client's place.
   */
  readonly clientPorts?: Traffic;
  /** The reason why the filter is closed or undecided, if none of its rules explains that. */
  readonly reason?: string;
  /** True if somebody else manages the filter, so that it is assumed to be open. */
  readonly isAssumed?: boolean;
  /**
   * The remote address that a network ACL rule or a route would have to name. Only those two kinds of filter set it.
   */
  readonly far?: Kind;
}

/** A path from one host to another, as the filters that requests and replies must pass. */
export interface Path {
  /** The gateways and load balancers that the path leads through, in order, such as "NAT gateway". */
  readonly via: readonly string[];
  /** The filters that requests pass. Their ports are those that the destination listens on. */
  readonly requests: readonly Gate[];
  /** The filters that replies pass. Their ports are the ephemeral ports that the client chose. */
  readonly answers: readonly Gate[];
  /** The ephemeral ports that clients on this path connect from. */
  readonly clientPorts: Traffic;
}

/** Creates a filter that allows whatever any of its rules allows. */
export function summed(what: string, resource: ResourceView | undefined, openers: readonly Opener[]): Gate {
  const passes = openers.reduce<Passage>((all, opener) => either(all, opener.passes), CLOSED);
  return { what, resource, passes, openers };
}

/**
 * Creates a filter that is open for all traffic, closed for all traffic, or undecided. `reason` is kept unless it is
 * open.
 */
export function fixed(what: string, resource: ResourceView | undefined, isOpen: Known<boolean>, reason: string): Gate {
  if (isOpen === true) return { what, resource, passes: OPEN, openers: [] };
  const passes = isOpen === UNKNOWN ? uncertain(OPEN) : CLOSED;
  return { what, resource, passes, openers: [], reason };
}

/** Creates a filter that somebody else manages, and that is assumed to allow all traffic. */
export function assume(what: string, resource: ResourceView | undefined): Gate {
  return { what, resource, passes: OPEN, openers: [], isAssumed: true };
}

/** The ephemeral ports that NAT gateways, load balancers and clients with any operating system connect from. */
export const CLIENT_PORTS: Traffic = ports("tcp", 1024, 65535);
/**
 * The ephemeral ports of Linux, which nodes connect from. Talos reserves 50000 and 50001, so those are left out and a
 * network ACL may deny replies to them.
 */
export const NODE_PORTS: Traffic = difference(ports("tcp", 32768, 60999), ports("tcp", 50000, 50001));

/** The traffic that gets through a network path, both in the worst case and for ordinary clients. */
export interface Outcome {
  /** The traffic that a client can deliver, and for TCP get a reply to, if it chooses its source port freely. */
  readonly can: Passage;
  /** The traffic that works for every ordinary client, whichever of its ephemeral ports it connects from. */
  readonly works: Passage;
}

export const NO_WAY: Outcome = { can: CLOSED, works: CLOSED };

/** Returns the traffic that passes all of the filters. If `serving` is true, ports for health checks don't count. */
function through(gates: readonly Gate[], serving = false): Passage {
  let passes = OPEN;
  for (const gate of gates) {
    passes = both(passes, serving ? (gate.serves ?? gate.passes) : gate.passes);
    if (isEmpty(passes.maybe)) return CLOSED;
  }
  return passes;
}

/**
 * Computes the traffic that gets through a path. TCP also needs its replies to pass in order to open a connection,
 * whereas a packet of any other protocol is delivered without a reply.
 */
export function outcomeOf({ requests, answers, clientPorts }: Path): Outcome {
  const sent = through(requests);
  if (isEmpty(sent.maybe)) return NO_WAY;
  const client = through(answers.filter((gate) => gate.clientPorts === undefined));
  const others = answers.filter((gate) => gate.clientPorts !== undefined);
  const served = requests.some(({ serves }) => serves !== undefined) ? through(requests, true) : sent;
  const answered = (
    request: Passage,
    which: keyof Passage,
    suffices: (openForReplies: Traffic, ephemeralPorts: Traffic) => boolean,
  ) => {
    const repliesPass =
      suffices(client[which], clientPorts) &&
      others.every((gate) => suffices(gate.passes[which], gate.clientPorts ?? clientPorts));
    return repliesPass ? request[which] : intersection(request[which], ONE_WAY);
  };
  const any = (back: Traffic) => overlaps(back, EVERY_TCP);
  return {
    can: { sure: answered(sent, "sure", any), maybe: answered(sent, "maybe", any) },
    works: { sure: answered(served, "sure", covers), maybe: answered(served, "maybe", covers) },
  };
}

/**
 * Combines the results of several paths of which packets take an unknown one. Only traffic that passes all of them is
 * certain, and traffic that passes any of them is possible.
 */
export function oneOf(outcomes: readonly Outcome[]): Outcome {
  const [first = NO_WAY, ...rest] = outcomes;
  const join = (a: Passage, b: Passage): Passage => ({
    sure: intersection(a.sure, b.sure),
    maybe: union(a.maybe, b.maybe),
  });
  return rest.reduce((all, one) => ({ can: join(all.can, one.can), works: join(all.works, one.works) }), first);
}
