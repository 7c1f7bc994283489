/**
 * Validates the keys for an existing VPC and for central egress through a transit gateway, as far as that is possible
 * without calling AWS.
 */

import { spellCommand } from "../../policy/spelling";
import { renderPath } from "../read/secret-text";
import { type Cidr, contains, overlaps, parseCidr } from "../schema/cidr";
import { listGatewayKinds } from "../schema/gateways";
import { zonesOf } from "../schema/regions";
import { MAX_SUBNETS, REQUIRED_TIERS, SHAREABLE_TIERS, TIERS, type Tier } from "../schema/vpc-schema";
import { type Finding, type Rule, type Sections, when } from "./rule";

const LIST = ["network", "subnets"] as const;
/** The number of addresses that AWS reserves in each subnet. */
const RESERVED_ADDRESSES = 5;
/**
 * The prefix length of the smallest VPC that Palisade creates. In a smaller VPC, a zone's subnet is too small for
 * endpoints and load balancers.
 */
const SMALLEST_OWN_VPC = 20;

interface Entry {
  readonly path: readonly PropertyKey[];
  readonly tier: Tier | undefined;
  readonly zone: string | undefined;
  readonly id: string | undefined;
  readonly block: Cidr | undefined;
}

/** Returns whether the stack file sets `network.vpcId`, even if the ID is invalid. */
export function hasExistingVpc({ network }: Sections): boolean {
  return network !== undefined && "vpcId" in network;
}

/**
 * Returns whether private networks outside the VPC are known to be unreachable, because no transit gateway is set. It
 * is false for an existing VPC, whose owner provides the routes.
 */
export function lacksPrivateRoutes(sections: Sections): boolean {
  return sections.access !== undefined && !("transitGatewayId" in sections.access) && !hasExistingVpc(sections);
}

function listEntries({ network }: Sections): readonly Entry[] {
  // The list is truncated, because the schema rejects a longer list, and comparing all of its pairs would be slow.
  return (network?.subnets ?? []).slice(0, MAX_SUBNETS).map((subnet, index) => ({
    path: [...LIST, index],
    tier: subnet?.tier,
    zone: subnet?.zone,
    id: subnet?.id,
    block: parseCidr(subnet?.cidr),
  }));
}

/** Checks a VPC that Palisade creates: it must be large enough, and have none of the keys for an existing VPC. */
const checkOwnVpc: Rule = (sections) => {
  const { network } = sections;
  if (network === undefined || hasExistingVpc(sections)) return [];
  const keys = (["subnets", "endpointCidrs", "hostedZoneId"] as const).filter((name) => name in network);
  return [
    ...keys.map((name) => ({
      path: ["network", name],
      wrong: "is only for an existing VPC",
      fix: "set network.vpcId, or remove it",
    })),
    ...when(
      keys.length === 0 && (parseCidr(network.vpcCidr)?.prefix ?? 0) > SMALLEST_OWN_VPC,
      ["network", "vpcCidr"],
      `is smaller than /${SMALLEST_OWN_VPC}`,
      `use a prefix from /16 to /${SMALLEST_OWN_VPC}, or an existing VPC (network.vpcId), which may be smaller`,
    ),
  ];
};

/** Rejects the keys that would add something to an existing VPC that only the VPC's owner may add. */
const checkForeignKeys: Rule = (sections) => {
  const { access = {}, network = {} } = sections;
  if (!hasExistingVpc(sections)) return [];
  const reject = (isSet: boolean, path: readonly PropertyKey[], fix: string): readonly Finding[] =>
    when(isSet, path, "cannot be used with network.vpcId", fix);
  const routes = "remove it: the owner of the VPC provides the routes";
  return [
    ...reject("transitGatewayId" in access, ["access", "transitGatewayId"], routes),
    ...reject(network.nat === "transit-gateway", ["network", "nat"], routes),
    ...(network.destinations ?? []).flatMap((destination = {}, index) =>
      reject("peeringConnectionId" in destination, ["network", "destinations", index, "peeringConnectionId"], routes),
    ),
    ...reject(
      "clientVpn" in access,
      ["access", "clientVpn"],
      "use access.bastion, and list the networks of your company's VPN in access.adminCidrs",
    ),
    ...reject("provisioningCidr" in network, ["network", "provisioningCidr"], "list subnets of the tier provisioning"),
    ...reject("databaseZones" in network, ["network", "databaseZones"], "list subnets of the tier database"),
  ];
};

const checkSubnets: Rule = (sections) => {
  const { account, network } = sections;
  const vpc = parseCidr(network?.vpcCidr);
  const known = zonesOf(account?.region ?? "");
  return listEntries(sections).flatMap(({ path, tier, zone, block }) => [
    ...when(
      zone !== undefined && known.length > 0 && !known.includes(zone),
      [...path, "zone"],
      `is not a zone of ${account?.region}`,
      `use one of ${known.join(", ")}: the name that the subnet's zone has in your account, not its ID`,
    ),
    ...when(
      vpc !== undefined && block !== undefined && !contains(vpc, block),
      [...path, "cidr"],
      `is outside palisade:network.vpcCidr (${vpc?.text})`,
      "use subnets of one CIDR block of the VPC, and set network.vpcCidr to that block",
    ),
    ...(tier === undefined
      ? []
      : when(
          (block?.prefix ?? 0) > TIERS[tier].smallest,
          [...path, "cidr"],
          `is too small for ${TIERS[tier].purpose}`,
          `request a subnet of at least /${TIERS[tier].smallest}`,
        )),
  ]);
};

function findConflict(own: Entry, other: Entry): readonly Finding[] {
  const name = renderPath(other.path);
  if (own.tier !== undefined && own.zone !== undefined && own.tier === other.tier && own.zone === other.zone) {
    const wrong = `is a second ${own.tier} subnet in its zone, after ${name}`;
    return [{ path: [...own.path, "zone"], wrong, fix: "list one subnet for each tier and zone" }];
  }
  if (own.block === undefined || other.block === undefined || own.id === undefined || other.id === undefined) return [];
  if (own.id !== other.id) {
    const wrong = `overlaps ${name} (${other.block.text})`;
    return when(overlaps(own.block, other.block), [...own.path, "cidr"], wrong, "write the subnet's own CIDR block");
  }
  if (own.block.text !== other.block.text || own.zone !== other.zone) {
    const wrong = `is also the ID of ${name}, with another zone or CIDR block`;
    return [{ path: [...own.path, "id"], wrong, fix: "correct one of the two entries" }];
  }
  return when(
    [own.tier, other.tier].some((tier) => tier !== undefined && !SHAREABLE_TIERS.includes(tier)),
    [...own.path, "id"],
    `is also the ${other.tier} subnet (${name})`,
    `request a separate subnet: host firewalls tell tiers apart by address, so only ${SHAREABLE_TIERS.join(" and ")} may share one`,
  );
}

const checkPairs: Rule = (sections) =>
  listEntries(sections).flatMap((own, index, entries) =>
    entries
      .slice(0, index)
      .flatMap((other) => findConflict(own, other))
      .slice(0, 1),
  );

/** Returns the paths of the keys that require an internet-facing load balancer. */
function listPublicKeys({ access, applications }: Sections): readonly (readonly PropertyKey[])[] {
  return [
    ...(access?.api?.exposure === "allow-list" ? [["access", "api", "exposure"]] : []),
    ...(applications?.exposure === "internet" ? [["applications", "exposure"]] : []),
    ...(listGatewayKinds(applications)[1] === "public" ? [["applications", "secondGateway"]] : []),
  ];
}

/** Checks that an existing VPC has a subnet of every required tier in every zone. */
const checkTiers: Rule = (sections) => {
  const { account, network = {} } = sections;
  const entries = listEntries(sections);
  if (!hasExistingVpc(sections)) return [];
  if (!("subnets" in network)) {
    const fix = `list a subnet for each tier and zone; ${spellCommand("init --vpc")} looks them up`;
    return [{ path: LIST, wrong: "is needed with network.vpcId", fix }];
  }
  // A subnet entry with an invalid tier or zone counts as a match, because it may be the subnet that seems to be
  // missing.
  const covers = (tier: Tier, zone: string): boolean =>
    entries.some((entry) => (entry.tier ?? tier) === tier && (entry.zone ?? zone) === zone);
  const needed: readonly Tier[] = listPublicKeys(sections).length > 0 ? [...REQUIRED_TIERS, "public"] : REQUIRED_TIERS;
  const hasDatabase = network.destinations?.some((destination) => destination?.subnets === "database") === true;
  if (network.subnets === undefined) return [];
  return [
    ...needed.flatMap((tier) => {
      const missing = (account?.zones ?? []).filter((zone) => zone !== undefined && !covers(tier, zone));
      const fix = `add a subnet of at least /${TIERS[tier].smallest} in each zone, for ${TIERS[tier].purpose}`;
      return when(missing.length > 0, LIST, `has no ${tier} subnet in ${missing.join(", ")}`, fix);
    }),
    ...when(
      hasDatabase && entries.filter(({ tier = "database" }) => tier === "database").length < 2,
      LIST,
      "has fewer than two database subnets, but a destination has subnets: database",
      "add subnets of the tier database in two zones: an RDS subnet group needs two",
    ),
  ];
};

/**
 * Checks that each worker subnet has enough addresses for its zone's share of every pool. Earlier zones get the
 * remainder when a pool is divided among zones. Each share needs one extra address, because a rolling replacement
 * starts a node before it terminates one.
 */
const checkWorkerRoom: Rule = (sections) => {
  const { account, workers = [] } = sections;
  const zones = (account?.zones ?? []).filter((zone) => zone !== account?.unavailableZone);
  return listEntries(sections).flatMap(({ path, tier, zone, block }) => {
    const index = zones.indexOf(zone);
    if (tier !== "worker" || block === undefined || index < 0) return [];
    const shares = workers.map((pool) => Math.ceil(((pool?.max ?? 0) - index) / zones.length));
    const needed = shares.reduce((sum, share) => sum + (share > 0 ? share + 1 : 0), 0);
    const room = 2 ** (32 - block.prefix) - RESERVED_ADDRESSES;
    return when(
      needed > room,
      [...path, "cidr"],
      `has ${room} usable addresses, but the pools need ${needed} in ${zone} during a rolling replacement`,
      "request a larger subnet, or lower the max of pools",
    );
  });
};

/**
 * Checks that `network.endpointCidrs` overlap neither the pod nor the service network, because Cilium would intercept
 * packets for those addresses. The blocks may be inside the VPC.
 */
const checkEndpointCidrs: Rule = ({ network = {} }) =>
  (network.endpointCidrs ?? []).flatMap((text, index) =>
    (["podCidr", "serviceCidr"] as const).flatMap((name) => {
      const block = parseCidr(text);
      const own = parseCidr(network[name]);
      return when(
        block !== undefined && own !== undefined && overlaps(block, own),
        ["network", "endpointCidrs", index],
        `overlaps ${renderPath(["network", name])} (${own?.text})`,
        `choose another network.${name}`,
      );
    }),
  );

/** Checks that `network.nat: transit-gateway` has a transit gateway, and that nothing needs a public subnet. */
const checkCentralEgress: Rule = (sections) => {
  const { network } = sections;
  if (network?.nat !== "transit-gateway" || network.mode !== "public-egress" || hasExistingVpc(sections)) return [];
  return [
    ...when(
      lacksPrivateRoutes(sections),
      ["network", "nat"],
      "needs a transit gateway",
      "set access.transitGatewayId to the gateway that leads to your company's NAT",
    ),
    ...listPublicKeys(sections).map((path) => ({
      path,
      wrong: "needs public subnets, and network.nat is transit-gateway",
      fix: "use a private exposure, and reach it through the transit gateway",
    })),
  ];
};

/** The validation rules for an existing VPC, the size of a new VPC, and central egress. */
export const VPC_RULES: readonly Rule[] = [
  checkOwnVpc,
  checkForeignKeys,
  checkSubnets,
  checkPairs,
  checkTiers,
  checkWorkerRoom,
  checkEndpointCidrs,
  checkCentralEgress,
];
