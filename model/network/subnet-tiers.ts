/** Defines the tiers of a VPC and their subnets, both for a VPC that Palisade creates and for an existing one. */

/** The name of a tier, which is the set of subnets that serve one purpose in all zones. */
export type SubnetTier = "public" | "control-plane" | "worker" | "management" | "endpoints" | "transit" | "database";

export interface SubnetPlan {
  readonly segment: SubnetTier;
  readonly zone: string;
  /** The letter of the subnet's zone, such as "a", which is the stable part of logical names. */
  readonly zoneKey: string;
  readonly cidr: string;
  /** The subnet's ID, which is set only in an existing VPC. */
  readonly id?: string;
}

/** Returns a key such as "worker-a", which identifies a subnet in `subnetIds` and is part of its logical name. */
export function formatSubnetTierAndZone({ segment, zoneKey }: Pick<SubnetPlan, "segment" | "zoneKey">): string {
  return `${segment}-${zoneKey}`;
}

/** A tier of the VPC, with its address blocks and its subnet in each zone. */
export interface SubnetTierPlan {
  readonly name: SubnetTier;
  /**
   * The CIDR block that contains all of the tier's subnets. In a VPC that Palisade creates, it also has room for zones
   * that are added later.
   */
  readonly cidr: string;
  /**
   * The blocks that address-based filters allow for this tier. That is `cidr`, or in an existing VPC each subnet's own
   * block, because other subnets may lie between them.
   */
  readonly cidrs: readonly string[];
  readonly subnets: readonly SubnetPlan[];
}

/**
 * The subnets that are reserved for the `reconcile` Lambda function, so that a host firewall can tell the function from
 * the bastion and the VPN by its address. They are part of the management tier, and share its route tables and network
 * ACL. The firewall of a configured node allows that entire tier, so the function also reaches nodes that earlier
 * releases of Palisade configured.
 */
export interface ReconcileLambdaSubnetsPlan {
  /** The CIDR blocks that contain the provisioning subnets of every zone, present and future. */
  readonly cidrs: readonly string[];
  readonly subnets: readonly SubnetPlan[];
}
