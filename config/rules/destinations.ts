/**
 * Validates the networks of the log collector and the registry mirrors. Each network needs a route, and must not
 * overlap the cluster's networks.
 */

import { renderPath } from "../read/secret-text";
import { type Cidr, contains, formatAddress, isPrivate, overlaps, parseCidr } from "../schema/cidr";
import { isEcrHost } from "../schema/ecr";
import { addressOf, hostOf, portOf } from "../schema/host-schema";
import { type Finding, type KeyBlock, listClusterBlocks, type Rule, readBlocks, type Sections, when } from "./rule";
import { lacksPrivateRoutes } from "./vpc";

type Blocks = readonly (string | undefined)[] | undefined;

/** Returns the valid CIDR blocks of the log collector (`logs.siem`) and of the registry mirrors. */
export function destinations({ logs, registryMirrors }: Sections): readonly KeyBlock[] {
  return [
    ...readBlocks(["logs", "siem", "cidrs"], logs?.siem?.cidrs),
    ...(registryMirrors ?? []).flatMap((mirror, index) =>
      readBlocks(["registryMirrors", index, "cidrs"], mirror?.cidrs),
    ),
  ];
}

/**
 * Returns whether a CIDR block is private and outside the VPC, so that it is reached through the transit gateway.
 * Returns undefined if `network.vpcCidr` is invalid.
 */
export function isBehindTransitGateway({ network }: Sections, block: Cidr): boolean | undefined {
  const vpc = parseCidr(network?.vpcCidr);
  return vpc === undefined ? undefined : isPrivate(block) && !contains(vpc, block);
}

const routes: Rule = (sections) =>
  destinations(sections).flatMap(({ path, block }) => [
    ...when(
      isBehindTransitGateway(sections, block) === true && lacksPrivateRoutes(sections),
      path,
      "is private and has no route",
      "set access.transitGatewayId, or use a network of the VPC or a public one",
    ),
    ...when(
      !isPrivate(block) && sections.network?.mode === "isolated",
      path,
      "cannot be reached when network.mode is isolated",
      "use a network of the VPC or one behind access.transitGatewayId",
    ),
  ]);

const disjoint: Rule = (sections) => {
  const vpc = parseCidr(sections.network?.vpcCidr);
  return destinations(sections).flatMap(({ path, block }): readonly Finding[] => [
    ...listClusterBlocks(sections).flatMap((own) =>
      when(
        overlaps(own.block, block),
        path,
        `overlaps ${renderPath(own.path)} (${own.block.text})`,
        "use a network that does not overlap those of the cluster",
      ),
    ),
    ...when(
      vpc !== undefined && overlaps(vpc, block) && !contains(vpc, block),
      path,
      `is partly in palisade:network.vpcCidr (${vpc?.text})`,
      "list the part inside the VPC and the part outside separately",
    ),
  ]);
};

const mirrorPorts: Rule = ({ network, registryMirrors }) =>
  (registryMirrors ?? []).flatMap((mirror, index) => {
    const endpoint = mirror?.endpoint;
    if (endpoint === undefined || mirror?.cidrs === undefined) return [];
    const path = ["registryMirrors", index];
    const port = portOf(endpoint);
    const named = mirror.cidrs.length > 0;
    return [
      ...when(
        isEcrHost(hostOf(endpoint)),
        [...path, "endpoint"],
        "is ECR, whose logins expire after 12 hours",
        "use another registry as the mirror (registryLogins takes its login), and list your own ECR repositories in applications.images",
      ),
      ...when(
        network?.mode === "isolated" && !named,
        [...path, "cidrs"],
        "must name the mirror's networks when network.mode is isolated",
        "add them: nodes can only reach networks that are listed",
      ),
      ...when(
        network?.mode === "public-egress" && !named && port !== 443,
        [...path, "cidrs"],
        `must name the mirror's networks for port ${port}`,
        "add them: on the internet, nodes can only reach port 443",
      ),
    ];
  });

/**
 * Checks that an endpoint whose host is an IP address lies in the `cidrs` that its port is opened to. The check is
 * skipped if one of those CIDR blocks is invalid.
 */
const literalAddresses: Rule = ({ logs, network, registryMirrors }) => {
  const hosts: readonly (readonly [readonly PropertyKey[], string | undefined, Blocks])[] = [
    [["logs", "siem"], logs?.siem?.endpoint, logs?.siem?.cidrs],
    ...(registryMirrors ?? []).map(
      (mirror, index) => [["registryMirrors", index], mirror?.endpoint, mirror?.cidrs] as const,
    ),
  ];
  return hosts.flatMap(([path, endpoint, cidrs]) => {
    const address = endpoint === undefined ? undefined : addressOf(hostOf(endpoint));
    const blocks = cidrs?.map(parseCidr);
    if (address === undefined || blocks === undefined || blocks.includes(undefined)) return [];
    const cidrsPath = [...path, "cidrs"];
    return [
      ...when(
        blocks.length > 0 && !blocks.some((block) => block !== undefined && contains(block, address)),
        [...path, "endpoint"],
        `is outside ${renderPath(cidrsPath)}`,
        `add "${address.text}" to them, or correct the address`,
      ),
      ...when(
        // An isolated network is left out here, because `checkMirrorEndpoints` already requires every mirror there to
        // list its networks.
        blocks.length === 0 && isPrivate(address) && network?.mode === "public-egress",
        cidrsPath,
        `must name the network of ${formatAddress(address.first)}`,
        "add it: nodes cannot reach private addresses through NAT",
      ),
    ];
  });
};

/** The validation rules for the networks of the log collector and the registry mirrors. */
export const DESTINATION_RULES: readonly Rule[] = [routes, disjoint, mirrorPorts, literalAddresses];
