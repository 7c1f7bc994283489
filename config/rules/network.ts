/**
 * Validates that networks don't overlap, that the private hosted zone hides no DNS name, and that there are addresses
 * for every node.
 */

import { renderPath } from "../read/secret-text";
import { overlaps, parseCidr } from "../schema/cidr";
import { MAX_NODES } from "../schema/node-schema";
import { REQUIRED_MIRRORS } from "../schema/registry-schema";
import { EGRESS_RULES } from "./egress";
import { PRIVATE_ZONE_RULES } from "./private-zone";
import { listClusterBlocks, type Rule, readBlock, readBlocks, when } from "./rule";
import { hasExistingVpc, VPC_RULES } from "./vpc";

const disjoint: Rule = (sections) => {
  const own = [...readBlock(["network", "vpcCidr"], sections.network?.vpcCidr), ...listClusterBlocks(sections)];
  const outside = [
    ...readBlocks(["access", "adminCidrs"], sections.access?.adminCidrs),
    ...readBlocks(["applications", "cidrs"], sections.applications?.cidrs),
  ];
  // The lists of outside networks may be as long as a file, so they aren't compared with each other here, and messages
  // are built only for overlaps.
  return [...own, ...outside].flatMap((right, index) =>
    own
      .slice(0, index)
      .filter((left) => overlaps(left.block, right.block))
      // A block in `applications.cidrs` may be wider than a cluster network that it overlaps, because the load balancer
      // hides its clients' addresses from nodes, and the VPC's own route is more specific.
      .filter((left) => right.path[0] !== "applications" || right.block.prefix >= left.block.prefix)
      .map((left) => ({
        path: right.path,
        wrong: `overlaps ${renderPath(left.path)} (${left.block.text})`,
        fix: "choose networks that do not overlap",
      })),
  );
};

/**
 * Checks that Kubernetes' node limit, the pod network and the worker subnets allow the maximum number of nodes. The
 * check is skipped if a pool's `max` is invalid, because the sum would be wrong.
 */
const room: Rule = (sections) => {
  const { account, network, controlPlane, workers } = sections;
  const pod = parseCidr(network?.podCidr);
  const vpc = parseCidr(network?.vpcCidr);
  const largest = (workers ?? []).map((pool) => pool?.max);
  if (workers === undefined || controlPlane?.count === undefined || largest.includes(undefined)) return [];
  const workerNodes = largest.reduce<number>((sum, max) => sum + (max ?? 0), 0);
  const nodes = workerNodes + controlPlane.count;
  const zones = account?.zones?.length;
  const podRoom = pod === undefined ? undefined : 2 ** (24 - pod.prefix);
  // A worker subnet's prefix length is the VPC's plus 4, and AWS reserves five addresses in each subnet.
  const workerRoom =
    vpc === undefined || zones === undefined || zones === 0 ? undefined : zones * (2 ** (32 - vpc.prefix - 4) - 5);
  return [
    ...when(
      nodes > MAX_NODES,
      ["workers"],
      `add up to ${nodes} nodes with the control plane`,
      `lower the max of pools: Kubernetes supports at most ${MAX_NODES} nodes`,
    ),
    ...when(
      podRoom !== undefined && nodes > podRoom,
      ["network", "podCidr"],
      `has a /24 for only ${podRoom} nodes, but there can be ${nodes}`,
      "use a wider block or lower the max of pools",
    ),
    ...when(
      !hasExistingVpc(sections) && workerRoom !== undefined && workerNodes > workerRoom,
      ["network", "vpcCidr"],
      `has addresses for only ${workerRoom} workers in ${zones} zones, but there can be ${workerNodes}`,
      "use a wider block or lower the max of pools",
    ),
  ];
};

const isolatedMirrors: Rule = ({ network, registryMirrors }) => {
  if (network?.mode !== "isolated" || registryMirrors === undefined) return [];
  if (registryMirrors.some((mirror) => mirror?.registry === undefined)) return [];
  const missing = REQUIRED_MIRRORS.filter(
    (registry) => !registryMirrors.some((mirror) => mirror?.registry === registry),
  );
  return when(
    missing.length > 0,
    ["registryMirrors"],
    `must cover ${missing.join(", ")} when network.mode is isolated`,
    "add a mirror for each: nodes cannot reach public registries",
  );
};

const isolatedEndpoints: Rule = ({ network }) =>
  when(
    network?.mode === "isolated" && network.endpoints === "s3",
    ["network", "endpoints"],
    "must be all when network.mode is isolated",
    "use all: there is no other way to AWS",
  );

/**
 * Requires all VPC endpoints with a Client VPN. VPN clients share the bastion's security group, which has internet
 * access if there are no endpoints.
 */
const vpnEndpoints: Rule = ({ access, network }) =>
  when(
    access?.clientVpn !== undefined && network?.endpoints === "s3",
    ["network", "endpoints"],
    "must be all with access.clientVpn",
    "use all, or a bastion without a Client VPN",
  );

/** The validation rules for the `network` section. */
export const NETWORK_RULES: readonly Rule[] = [
  disjoint,
  ...VPC_RULES,
  ...PRIVATE_ZONE_RULES,
  room,
  isolatedMirrors,
  isolatedEndpoints,
  vpnEndpoints,
  ...EGRESS_RULES,
];
