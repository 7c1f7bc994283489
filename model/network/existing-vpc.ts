/** The subnets of an existing VPC, as segments of the plan. */
import { zonesOf } from "../../config/schema/regions";
import type { StackConfig } from "../../config/schema/schema";
import type { Tier } from "../../config/schema/vpc-schema";
import { coverCidrs, mergeCidrs } from "./cidr";
import type { ProvisioningPlan, SegmentName, SegmentPlan, SubnetPlan } from "./segments";

const SEGMENTS = ["public", "control-plane", "worker", "management", "endpoints", "database"] as const;

/** Includes zones that the environment doesn't use yet, so that running nodes admit a node that is added there. */
export function listTierCidrs({ network }: StackConfig, ...tiers: readonly Tier[]): readonly string[] {
  return mergeCidrs((network.subnets ?? []).flatMap(({ tier, cidr }) => (tiers.includes(tier) ? [cidr] : [])));
}

/** Where the VPC's owner has interface endpoints of AWS services, if there are any. */
export function listEndpointCidrs(config: StackConfig): readonly string[] {
  const { endpointCidrs } = config.network;
  return endpointCidrs === undefined ? listTierCidrs(config, "endpoints") : mergeCidrs(endpointCidrs);
}

function listSubnets({ account, network }: StackConfig, tier: Tier, segment: SegmentName): readonly SubnetPlan[] {
  return (tier === "database" ? zonesOf(account.region) : account.zones).flatMap((zone) => {
    const subnet = network.subnets?.find((one) => one.tier === tier && one.zone === zone);
    return subnet === undefined ? [] : { segment, zone, zoneKey: zone.slice(-1), cidr: subnet.cidr, id: subnet.id };
  });
}

export function planExistingSegments(config: StackConfig): readonly SegmentPlan[] {
  return SEGMENTS.flatMap((name) => {
    const subnets = listSubnets(config, name, name);
    const cidrs = name === "management" ? listTierCidrs(config, name, "provisioning") : listTierCidrs(config, name);
    return subnets.length === 0 ? [] : { name, cidr: coverCidrs(cidrs), cidrs, subnets };
  });
}

export function planExistingProvisioning(config: StackConfig): ProvisioningPlan {
  return { cidrs: listTierCidrs(config, "provisioning"), subnets: listSubnets(config, "provisioning", "management") };
}

/** "worker eu-central-1a subnet-0a1b2c3d 10.60.1.0/24", in which form the state keeps them and changes are compared. */
export function describeSubnets({ network }: StackConfig): readonly string[] {
  return (network.subnets ?? []).map(({ tier, zone, id, cidr }) => `${tier} ${zone} ${id} ${cidr}`).sort();
}
