/** Builds the `network` section of a stack file for an existing /22 VPC that another team owns. */
const ZONES = ["eu-central-1a", "eu-central-1b", "eu-central-1c"];
const LAYOUT = {
  "control-plane": [1, (index) => `10.60.0.${16 * index}/28`],
  provisioning: [2, (index) => `10.60.0.${64 + 16 * index}/28`],
  worker: [4, (index) => `10.60.${1 + index}.0/24`],
  management: [3, (index) => `10.60.0.${128 + 32 * index}/27`],
  endpoints: [3, (index) => `10.60.0.${128 + 32 * index}/27`],
} as const satisfies Record<string, readonly [number, (index: number) => string]>;

/** Returns the subnets of the VPC's first zones, ordered by tier and then by zone. */
export function listExistingVpcSubnets(zones = 3) {
  return Object.entries(LAYOUT).flatMap(([tier, [digit, locate]]) =>
    ZONES.slice(0, zones).map((zone, index) => ({
      tier,
      zone,
      id: `subnet-000000${digit}${zone.slice(-1)}`,
      cidr: locate(index),
    })),
  );
}

export function createExistingVpcSection(zones = 3) {
  return { vpcId: "vpc-0a1b2c3d", vpcCidr: "10.60.0.0/22", subnets: listExistingVpcSubnets(zones) };
}
