/** Validates that the access methods in a stack file are complete and fit the network. */
import { architectureOf } from "../schema/instance-type";
import { destinations, isBehindTransitGateway } from "./destinations";
import { usesTransitGateway } from "./egress";
import { type Rule, when } from "./rule";
import { hasExistingVpc } from "./vpc";

const wayIn: Rule = ({ access }) =>
  when(
    access !== undefined && !("bastion" in access) && !("clientVpn" in access),
    ["access"],
    "must have at least one way in",
    "add access.bastion or access.clientVpn",
  );

/**
 * Checks that `access.podRoleVpcArns` has an STS endpoint to go with it, and names only VPCs in the environment's
 * region. Either mistake would deny every pod its IAM role.
 */
const podRoleVpcs: Rule = ({ access, account, network }) => [
  ...when(
    access?.podRoleVpcArns !== undefined && network?.endpoints === "s3",
    ["access", "podRoleVpcArns"],
    "need an STS endpoint",
    "set network.endpoints to all, or remove them",
  ),
  ...(access?.podRoleVpcArns ?? []).flatMap((arn, index) =>
    when(
      arn !== undefined && account?.region !== undefined && arn.split(":")[3] !== account.region,
      ["access", "podRoleVpcArns", index],
      `must be a VPC in ${account?.region}`,
      "name the VPC that has this environment's STS endpoint",
    ),
  ),
];

/** Checks that admin networks have a transit gateway, and that a transit gateway has a network behind it. */
const transitGateway: Rule = (sections) => {
  const { access } = sections;
  const networks = access?.adminCidrs;
  const clients = sections.applications === undefined ? [] : sections.applications.cidrs;
  if (access === undefined || networks === undefined || clients === undefined || hasExistingVpc(sections)) return [];
  const given = "transitGatewayId" in access;
  const carriesEgress = sections.network?.nat === "transit-gateway" && sections.network.mode !== "isolated";
  return [
    ...when(
      networks.length > 0 && !given,
      ["access", "adminCidrs"],
      "need a transit gateway",
      "set access.transitGatewayId, or remove them",
    ),
    ...when(
      given &&
        !carriesEgress &&
        networks.length === 0 &&
        clients.length === 0 &&
        !usesTransitGateway(sections) &&
        destinations(sections).every(({ block }) => isBehindTransitGateway(sections, block) === false),
      ["access", "transitGatewayId"],
      "has no network behind it",
      "set access.adminCidrs, applications.cidrs or a private network of a destination, the collector or a mirror, or remove it",
    ),
  ];
};

const isolatedApi: Rule = ({ access, network }) =>
  when(
    network?.mode === "isolated" && access?.api?.exposure === "allow-list",
    ["access", "api", "exposure"],
    "must be private when network.mode is isolated",
    'use "private": there is no internet gateway',
  );

/**
 * The prefix length of the smallest VPC that can have a Client VPN. In a /20, the subnets for the VPN's associations
 * are only /27.
 */
const SMALLEST_WITH_VPN = 19;

const vpnSubnets: Rule = (sections) => {
  const { access, network } = sections;
  const prefix = Number(network?.vpcCidr?.split("/")[1]);
  return when(
    access?.clientVpn !== undefined && !hasExistingVpc(sections) && prefix > SMALLEST_WITH_VPN,
    ["network", "vpcCidr"],
    `is smaller than /${SMALLEST_WITH_VPN}, with access.clientVpn`,
    `use at least a /${SMALLEST_WITH_VPN}: an association always needs 20 free addresses in its subnet`,
  );
};

const accessGroup: Rule = ({ access }) => {
  const vpn = access?.clientVpn;
  return when(
    vpn?.accessGroupId !== undefined && !("samlProviderArn" in vpn),
    ["access", "clientVpn", "accessGroupId"],
    "needs a SAML provider",
    "set access.clientVpn.samlProviderArn: client certificates have no groups",
  );
};

function findArchitectureInName(imageName: string): "arm64" | "amd64" | undefined {
  if (/arm64|aarch64/.test(imageName)) return "arm64";
  if (/x86_64|amd64/.test(imageName)) return "amd64";
  return undefined;
}

const bastionArchitecture: Rule = ({ access }) => {
  const bastion = access?.bastion;
  const image = bastion?.image;
  const type = bastion?.instanceType;
  if (type === undefined || image === undefined || !("name" in image) || image.name === undefined) return [];
  const named = findArchitectureInName(image.name);
  return when(
    named !== undefined && named !== architectureOf(type),
    ["access", "bastion", "instanceType"],
    `is ${architectureOf(type)}, but the image's name says ${named}`,
    "use an instance type and an image with the same architecture",
  );
};

/** The validation rules for the `access` section. */
export const ACCESS_RULES: readonly Rule[] = [
  wayIn,
  transitGateway,
  isolatedApi,
  vpnSubnets,
  accessGroup,
  bastionArchitecture,
  podRoleVpcs,
];
