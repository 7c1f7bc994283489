/**
 * Network ACLs per segment: the coarser, stateless second layer, from the same port matrix.
 *
 * Every entry allows, and what no entry allows is refused, so the order of entries never matters. To stay within the
 * quota, entries are coarser than security groups. Peers are whole segments. Each peer has one range, from its lowest
 * to its highest port from 1024 up. S3 is any address, because its addresses are public and change, and an ACL can't
 * refer to a prefix list. Traffic inside one subnet isn't filtered, but the zones of a segment are different subnets,
 * so a segment's own block is a peer like any other.
 *
 * The public segment contains NAT gateways, which use any source port from 1024 up. Closing 6443 there to everyone
 * outside the allow-list would break one connection in 64,000. So the allow-list is enforced by the load balancer's
 * security group, and again by the control planes' ACL.
 */
import type { Problem } from "../../config/error";
import type { StackConfig } from "../../config/schema/schema";
import { type BorderOpening, borderOpenings } from "./border-openings";
import { cidrContains, cidrKey } from "./cidr";
import { ANY_CIDR, type NetworkPlan } from "./network";
import type { Flow } from "./ports";
import type { SegmentName } from "./segments";

export interface NetworkAclEntry extends Omit<BorderOpening, "exact"> {
  /** Stable within its ACL and direction, e.g. "tcp-10-8-0-0-16-6443-50000"; part of logical names. */
  readonly key: string;
  readonly ruleNumber: number;
  readonly action: "allow" | "deny";
}

export interface NetworkAclPlan {
  readonly segment: SegmentName;
  readonly entries: readonly NetworkAclEntry[];
  /** The directions that also get the rule PATH_MTU_RULE. */
  readonly pathMtu: readonly NetworkAclEntry["direction"][];
}

/** AWS' quota of rules per network ACL and direction. It can be raised to 40, at the cost of latency. */
export const NETWORK_ACL_ENTRIES = 20;

/**
 * "Fragmentation needed", which Path MTU Discovery depends on ("Path MTU Discovery and network ACLs" in the Amazon VPC
 * User Guide). Any router on a path may send it. The number is above those of all entries.
 */
export const PATH_MTU_RULE = { ruleNumber: 32_500, protocol: "icmp", icmpType: 3, icmpCode: 4, cidrBlock: ANY_CIDR };

export function planNetworkAcls(
  config: StackConfig,
  network: NetworkPlan,
  flows: readonly Flow[],
): readonly NetworkAclPlan[] {
  if (network.vpcId !== undefined) return [];
  const openings = borderOpenings(config, network, flows);
  const acls = network.segments.map(({ name }) => {
    const entries = entriesOf(openings.get(name) ?? []);
    // The entries of a transit gateway's attachment name only the end that is inside the VPC.
    const leavesVpc = name === "transit" || entries.some(({ cidr }) => !cidrContains(config.network.vpcCidr, cidr));
    return { segment: name, entries, pathMtu: leavesVpc ? findDirectionsWithRoom(entries) : [] };
  });
  const [excess] = excesses(acls);
  if (excess !== undefined) {
    // Callers that check networkAclProblems first never get here.
    throw new Error(
      `network ACL of ${excess.segment} needs ${excess.count} ${excess.direction} entries, AWS allows ${NETWORK_ACL_ENTRIES}`,
    );
  }
  return acls;
}

/** Reports a configuration that exceeds the quota of a network ACL. Each listed network takes an entry in the control planes' ACL. */
export function networkAclProblems(
  config: StackConfig,
  network: NetworkPlan,
  flows: readonly Flow[],
): readonly Problem[] {
  if (network.vpcId !== undefined) return [];
  const openings = borderOpenings(config, network, flows);
  const found = excesses(
    network.segments.map(({ name }) => ({ segment: name, entries: entriesOf(openings.get(name) ?? []) })),
  );
  const worst = found.toSorted((a, b) => b.count - a.count)[0];
  if (worst === undefined) return [];
  const own = flows.filter(({ destination }) => destination === undefined);
  const message = `the network ACL of the ${worst.segment} subnets would need ${worst.count} ${worst.direction} entries, AWS allows ${NETWORK_ACL_ENTRIES}`;
  if (own.length < flows.length && networkAclProblems(config, network, own).length === 0) {
    const fix = `free ${worst.count - NETWORK_ACL_ENTRIES}: each CIDR block takes one for its ports from 1024 up, and one for each lower port`;
    return [{ path: "palisade:network.destinations", message, fix }];
  }
  const { access, logs } = config;
  const mirrors = new Set(config.registryMirrors.flatMap(({ cidrs }) => cidrs)).size;
  const clients = access.api.exposure === "allow-list" ? access.api.cidrs.length : 0;
  return [
    {
      path: "palisade:access",
      message,
      got: `${access.adminCidrs.length} adminCidrs, ${clients} api.cidrs, ${logs.siem?.cidrs.length ?? 0} SIEM cidrs and ${mirrors} mirror cidrs`,
      fix: `join neighbouring blocks into a wider one, up to /16, or remove ${worst.count - NETWORK_ACL_ENTRIES}`,
    },
  ];
}

/** Reserves one entry, for the deny rule of `isolate` or for a new rule that is created before the old one is deleted. */
function findDirectionsWithRoom(entries: readonly NetworkAclEntry[]): NetworkAclPlan["pathMtu"] {
  return (["ingress", "egress"] as const).filter(
    (direction) => entries.filter((entry) => entry.direction === direction).length + 2 <= NETWORK_ACL_ENTRIES,
  );
}

function excesses(acls: readonly Omit<NetworkAclPlan, "pathMtu">[]) {
  return acls
    .flatMap(({ segment, entries }) =>
      (["ingress", "egress"] as const).map((direction) => ({
        segment,
        direction,
        count: entries.filter((entry) => entry.direction === direction).length,
      })),
    )
    .filter(({ count }) => count > NETWORK_ACL_ENTRIES);
}

export function entriesOf(openings: readonly BorderOpening[]): readonly NetworkAclEntry[] {
  const ranges = widened(openings);
  const needed = ranges.filter(
    (range, index) =>
      !ranges.some((other, at) => at !== index && covers(other, range) && (at < index || !covers(range, other))),
  );
  return (["ingress", "egress"] as const).flatMap((direction) =>
    numbered(needed.filter((range) => range.direction === direction)),
  );
}

/** One range per direction, protocol and peer, from its lowest to its highest port from 1024 up. Well-known ports stay as they are. */
function widened(openings: readonly BorderOpening[]): readonly BorderOpening[] {
  const kept = openings.filter(({ exact, fromPort }) => exact || fromPort < 1024);
  const wide = new Map<string, BorderOpening>();
  for (const opening of openings.filter((candidate) => !kept.includes(candidate))) {
    const peer = `${opening.direction} ${opening.protocol} ${opening.cidr}`;
    const other = wide.get(peer) ?? opening;
    const fromPort = Math.min(opening.fromPort, other.fromPort);
    const toPort = Math.max(opening.toPort, other.toPort);
    wide.set(peer, { ...opening, fromPort, toPort });
  }
  return [...kept, ...wide.values()];
}

function covers(outer: BorderOpening, inner: BorderOpening): boolean {
  return (
    outer.direction === inner.direction &&
    outer.protocol === inner.protocol &&
    outer.fromPort <= inner.fromPort &&
    outer.toPort >= inner.toPort &&
    cidrContains(outer.cidr, inner.cidr)
  );
}

/**
 * A rule's number depends only on the entry, not on its place in the list. If numbers were counted, removing one
 * network would give its number to the next entry, and AWS refuses to create that while the old entry still has the
 * number.
 */
function numbered(openings: readonly BorderOpening[]): readonly NetworkAclEntry[] {
  const taken = new Set<number>();
  return openings
    .map((opening) => ({ opening, key: keyOf(opening) }))
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ opening: { direction, protocol, cidr, fromPort, toPort }, key }) => {
      let ruleNumber = 100 + (fnv1a(key) % 32000);
      while (taken.has(ruleNumber)) ruleNumber += 1;
      taken.add(ruleNumber);
      return { key, direction, ruleNumber, action: "allow", protocol, cidr, fromPort, toPort } as const;
    })
    .toSorted((a, b) => a.ruleNumber - b.ruleNumber);
}

function keyOf({ protocol, cidr, fromPort, toPort }: BorderOpening): string {
  const peer = cidr === ANY_CIDR ? "any" : cidrKey(cidr);
  return [protocol, peer, ...new Set([fromPort, toPort])].join("-");
}

/** FNV-1a, 32 bits. */
function fnv1a(text: string): number {
  return [...text].reduce((hash, character) => Math.imul(hash ^ character.charCodeAt(0), 0x01000193) >>> 0, 0x811c9dc5);
}
