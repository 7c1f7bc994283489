/** The segments of a VPC and their subnets, whether Palisade lays them out or the VPC exists already. */

export type SegmentName = "public" | "control-plane" | "worker" | "management" | "endpoints" | "transit" | "database";

export interface SubnetPlan {
  readonly segment: SegmentName;
  readonly zone: string;
  /** Letter of the zone ("a"): the stable part of logical names. */
  readonly zoneKey: string;
  readonly cidr: string;
  /** Set in an existing VPC. */
  readonly id?: string;
}

/** "worker-a": the subnet's key in `subnetIds`, and part of its logical name. */
export function toSubnetKey({ segment, zoneKey }: Pick<SubnetPlan, "segment" | "zoneKey">): string {
  return `${segment}-${zoneKey}`;
}

export interface SegmentPlan {
  readonly name: SegmentName;
  /** One block for the segment's subnets in every zone, present and future. */
  readonly cidr: string;
  /** What filters by address admit: that block, or in an existing VPC each subnet, because others may lie between. */
  readonly cidrs: readonly string[];
  readonly subnets: readonly SubnetPlan[];
}

/**
 * Subnets that the reconcile function has to itself, so that a host firewall can tell it from the bastion and the VPN.
 * They are part of the management segment, and share its route tables and network ACL. Running nodes admit that whole
 * segment, so the function reaches nodes of earlier releases from here too.
 */
export interface ProvisioningPlan {
  /** Blocks for the subnets of every zone, present and future. */
  readonly cidrs: readonly string[];
  readonly subnets: readonly SubnetPlan[];
}
