/** Proposes subnets, and CIDR blocks for pods and services, for a VPC that another team creates. */
import { REQUIRED_TIERS, TIERS, type Tier } from "../../config/schema/vpc-schema";
import { cidrContains, cidrSize, subCidr } from "./cidr";

export interface ProposedSubnet {
  readonly tier: Tier;
  readonly zone: string;
  readonly cidr: string;
}

/**
 * The order of tiers whose blocks have the same size. Provisioning and management are neighbors, because network ACLs
 * treat them as one peer.
 */
const ORDER: readonly Tier[] = [
  "worker",
  "endpoints",
  "public",
  "provisioning",
  "management",
  "control-plane",
  "database",
];

/**
 * Divides an address range into a subnet for each tier and zone, or returns undefined if the subnets don't fit. Each
 * tier gets one block for all its zones, so that one ACL entry can name it. Workers get up to half of the range, and
 * the other tiers get their smallest size.
 */
export function proposeSubnets(
  range: string,
  zones: Readonly<Partial<Record<Tier, readonly string[]>>>,
): readonly ProposedSubnet[] | undefined {
  const countSlots = (tier: Tier): number => 2 ** Math.ceil(Math.log2(zones[tier]?.length ?? 1));
  const tiers = ORDER.filter((tier) => (zones[tier] ?? []).length > 0);
  const measureSmallest = (tier: Tier): number => countSlots(tier) * 2 ** (32 - TIERS[tier].smallest);
  const left = tiers.reduce((rest, tier) => rest - (tier === "worker" ? 0 : measureSmallest(tier)), cidrSize(range));
  if (left < measureSmallest("worker")) return undefined;
  const blocks = tiers
    .map((tier) => ({ tier, size: tier === "worker" ? 2 ** Math.floor(Math.log2(left)) : measureSmallest(tier) }))
    // The largest blocks come first, so that every block starts at a multiple of its size.
    .toSorted((a, b) => b.size - a.size);
  let offset = 0;
  return blocks.flatMap(({ tier, size }) => {
    const subnetSize = size / countSlots(tier);
    const first = offset / subnetSize;
    offset += size;
    const prefix = 32 - Math.log2(subnetSize);
    return (zones[tier] ?? []).map((zone, index) => ({ tier, zone, cidr: subCidr(range, prefix, first + index) }));
  });
}

/** Returns the zones that have a subnet in every tier that a cluster needs, in sorted order. */
export function listCompleteZones(subnets: readonly ProposedSubnet[]): readonly string[] {
  return [...new Set(subnets.map(({ zone }) => zone))]
    .filter((zone) => REQUIRED_TIERS.every((tier) => subnets.some((one) => one.zone === zone && one.tier === tier)))
    .sort();
}

/**
 * The candidate CIDR blocks for pods and services, in order of preference. The first ones are outside the blocks that
 * companies use most. A /16 is enough for 256 nodes, and a /20 for 4,094 Services.
 */
const CLUSTER_RANGES = {
  podCidr: ["100.96.0.0/16", "10.244.0.0/16", "172.28.0.0/16", "192.168.0.0/17"],
  serviceCidr: ["100.97.0.0/20", "10.96.0.0/20", "172.29.0.0/20", "192.168.128.0/20"],
} as const;

export const CLUSTER_RANGE_KEYS = ["podCidr", "serviceCidr"] as const;

/**
 * Chooses a CIDR block for pods or services that is outside `taken`, and if possible also outside `routed`, because
 * pods can't reach a company host whose address is in the pod or service block. Falls back to the first candidate if
 * all are taken.
 */
export function chooseClusterRange(
  key: keyof typeof CLUSTER_RANGES,
  taken: readonly string[],
  routed: readonly string[] = [],
): string {
  const findOutside = (cidrs: readonly string[]): string | undefined =>
    CLUSTER_RANGES[key].find((range) => !cidrs.some((cidr) => cidrContains(cidr, range) || cidrContains(range, cidr)));
  return findOutside([...taken, ...routed]) ?? findOutside(taken) ?? CLUSTER_RANGES[key][0];
}
