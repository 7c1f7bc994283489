/** Derives from the port matrix the network ACL entries that the owner of an existing VPC must allow. */
import type { StackConfig } from "../../config/schema/schema";
import type { Tier } from "../../config/schema/vpc-schema";
import { type BorderOpening, borderOpenings } from "./border-openings";
import { cidrContains, cidrSize, coverCidrs } from "./cidr";
import { listEndpointCidrs, listTierCidrs } from "./existing-vpc";
import { ANY_CIDR, type NetworkPlan } from "./network";
import { entriesOf, NETWORK_ACL_ENTRIES, type NetworkAclEntry } from "./network-acl";
import type { Flow } from "./ports";
import type { SegmentName, SegmentPlan } from "./segments";

/** A network ACL that the owner of an existing VPC is asked to provide. */
export interface RequestedAcl {
  /** The tiers that use this ACL. A subnet has only one ACL, so tiers that share a subnet share the ACL too. */
  readonly tiers: readonly Tier[];
  readonly ingress: readonly NetworkAclEntry[];
  readonly egress: readonly NetworkAclEntry[];
}

/** The most entries that a requested ACL should have in each direction: AWS' quota, less one for Path MTU Discovery. */
export const MOST_ENTRIES = NETWORK_ACL_ENTRIES - 1;
const PRIVATE_BLOCKS = ["10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16"];

/** Plans the network ACLs to request from the owner of an existing VPC, with entries widened to fit AWS' quota. */
export function planRequestedAcls(
  config: StackConfig,
  network: NetworkPlan,
  flows: readonly Flow[],
): readonly RequestedAcl[] {
  const openings = borderOpenings(config, network, addOwnEndpoints(config, flows));
  return groupSegments(network.segments).flatMap((names) => {
    const all = names.flatMap((name) => openings.get(name) ?? []);
    const fitEntries = (direction: BorderOpening["direction"]): readonly NetworkAclEntry[] =>
      fitQuota(
        all.filter((opening) => opening.direction === direction),
        network.segments,
      );
    const tiers = names.flatMap((name) => (name === "management" ? [name, "provisioning"] : [name])) as Tier[];
    return all.length === 0 ? [] : { tiers, ingress: fitEntries("ingress"), egress: fitEntries("egress") };
  });
}

/**
 * Returns the flows, with those to the VPC owner's interface endpoints directed at the endpoints tier if the endpoints
 * are in it. The port matrix has these endpoints only as addresses, but that tier's ACL must allow their traffic too.
 */
function addOwnEndpoints(config: StackConfig, flows: readonly Flow[]): readonly Flow[] {
  const tier = listTierCidrs(config, "endpoints");
  const cidrs = listEndpointCidrs(config);
  const isInTier = tier.some((own) => cidrs.some((cidr) => cidrContains(own, cidr) || cidrContains(cidr, own)));
  return flows.flatMap((flow): readonly Flow[] => {
    if (flow.to !== "existing-endpoint" || !isInTier) return [flow];
    return [{ ...flow, to: "endpoint" }, ...(config.network.endpointCidrs === undefined ? [] : [flow])];
  });
}

/** Groups the tiers that share a subnet, and therefore a network ACL. */
function groupSegments(segments: readonly SegmentPlan[]): readonly (readonly SegmentName[])[] {
  const groups = segments.map(({ cidrs }) =>
    segments.filter((other) => other.cidrs.some((cidr) => cidrs.includes(cidr))).map(({ name }) => name),
  );
  return groups.filter((names, index) => names[0] === segments[index]?.name);
}

/** Returns whether a tier's subnets fill more than half of the smallest block that contains them. */
function isCompact({ cidr, cidrs }: SegmentPlan): boolean {
  return 2 * cidrs.reduce((sum, one) => sum + cidrSize(one), 0) > cidrSize(cidr);
}

/**
 * Converts openings into ACL entries, and widens the peers only as far as the quota requires. It first tries compact
 * tiers and single subnets, then the block around each tier, then the block around all tiers, and finally entire
 * private ranges. Security groups and host firewalls stay exact.
 */
function fitQuota(openings: readonly BorderOpening[], segments: readonly SegmentPlan[]): readonly NetworkAclEntry[] {
  const findTier = (cidr: string): string | undefined => segments.find(({ cidrs }) => cidrs.includes(cidr))?.cidr;
  const cluster = coverCidrs(segments.map(({ cidr }) => cidr));
  const steps: readonly ((cidr: string) => string)[] = [
    (cidr) => segments.find((one) => one.cidrs.includes(cidr) && isCompact(one))?.cidr ?? cidr,
    (cidr) => findTier(cidr) ?? cidr,
    (cidr) => (findTier(cidr) === undefined ? cidr : cluster),
    (cidr) => PRIVATE_BLOCKS.find((block) => cidrContains(block, cidr)) ?? ANY_CIDR,
  ];
  let entries: readonly NetworkAclEntry[] = [];
  for (const widen of steps) {
    entries = entriesOf(openings.map((opening) => ({ ...opening, cidr: widen(opening.cidr) })));
    if (entries.length <= MOST_ENTRIES) break;
  }
  return entries;
}
