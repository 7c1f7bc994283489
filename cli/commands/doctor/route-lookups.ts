/**
 * Implements the `doctor` checks that look up the VPC's connections to other networks, and the hosted zones which the
 * stack file names.
 */
import { EC2, paginateDescribeVpcs } from "@aws-sdk/client-ec2";
import { type GetHostedZoneResponse, Route53 } from "@aws-sdk/client-route-53";
import { getOwnProperty } from "../../../config/read/schema-walk";
import { parseCidr, parsedCidrContains, parsedCidrsOverlap } from "../../../config/schema/cidr";
import { findGateway, listGateways } from "../../../config/schema/gateways";
import { isWithinDomain } from "../../../config/schema/host-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { planDns } from "../../../model/network/dns";
import { planNetworkFlows } from "../../../model/network/ports";
import { ignoreMissingResource } from "../../../operations/aws-error";
import { collectPageItems, createRetryingAwsClient } from "../../lib/aws/client";
import { checkServiceQuotaHeadroom } from "./quotas";
import { allowDeployment, type DoctorResults, type ReferencedAwsResourceCheck, toDoctorResults } from "./result";

/**
 * Returns the parameters of an EC2 request that filters by one value. Lookups by ID use a filter, because EC2 then
 * returns an empty list for an unknown ID, instead of an error that depends on the ID's form.
 */
function filterBy(Name: string, value: string): { Filters: { Name: string; Values: string[] }[] } {
  return { Filters: [{ Name, Values: [value] }] };
}

/**
 * Parses two CIDR blocks, and tests them with `relation`, such as `parsedCidrsOverlap`. Returns false if either block
 * is invalid.
 */
function compareCidrs(relation: typeof parsedCidrsOverlap, firstCidr = "", secondCidr = ""): boolean {
  const left = parseCidr(firstCidr);
  const right = parseCidr(secondCidr);
  return left !== undefined && right !== undefined && relation(left, right);
}

/** Warns if `network.vpcCidr` overlaps another VPC of the account and region. */
export const checkVpcCidrOverlap: ReferencedAwsResourceCheck = async (range, { config, getManaged }) => {
  // In an existing VPC, `network.vpcCidr` is that VPC's own range, so it isn't checked for overlaps.
  if (config.network.vpcId !== undefined) return [];
  const vpcs = await collectPageItems(
    paginateDescribeVpcs({ client: createRetryingAwsClient(EC2, config.account) }, {}),
    ({ Vpcs }) => Vpcs,
  );
  const overlapping = vpcs.flatMap(({ VpcId, CidrBlockAssociationSet = [] }) =>
    CidrBlockAssociationSet.filter(
      ({ CidrBlock, CidrBlockState }) =>
        CidrBlockState?.State === "associated" && compareCidrs(parsedCidrsOverlap, range, CidrBlock),
    ).map(({ CidrBlock }) => ({ VpcId, CidrBlock })),
  );
  const managed = overlapping.length === 0 ? new Set() : await getManaged();
  const others = overlapping.filter(({ VpcId }) => !managed.has(VpcId));
  if (others.length === 0) return toDoctorResults("pass", `no other VPC of the account and region overlaps ${range}`);
  return toDoctorResults(
    "warn",
    `${range} overlaps ${others.map(({ VpcId, CidrBlock }) => `${VpcId} (${CidrBlock})`).join(", ")}, so no peering connection or transit gateway can route to both; choose another range before the first up`,
  );
};

/** Checks that a VPC of `access.podRoleVpcArns` has an STS endpoint. */
export const checkStsEndpoint: ReferencedAwsResourceCheck = async (arn, { config: { account } }) => {
  const owner = arn.split(":")[4];
  const id = arn.split("/")[1] ?? "";
  if (owner !== account.id)
    return toDoctorResults("warn", `not checked: ask account ${owner} whether ${id} has an STS endpoint`);
  const { VpcEndpoints = [] } = await createRetryingAwsClient(EC2, account).describeVpcEndpoints(
    filterBy("vpc-id", id),
  );
  return VpcEndpoints.some(({ ServiceName }) => ServiceName?.endsWith(".sts"))
    ? toDoctorResults("pass", `${id} has an STS endpoint`)
    : toDoctorResults(
        "fail",
        `${id} has no STS endpoint, so no pod can assume its role there; name the VPC that has it`,
      );
};

/**
 * Checks that the transit gateway is available, and warns if its owner must accept a new attachment or add routes for
 * it.
 */
export const checkTransitGatewayAvailable: ReferencedAwsResourceCheck = async (
  id,
  { config: { account }, getManaged },
) => {
  const ec2 = createRetryingAwsClient(EC2, account);
  const filter = filterBy("transit-gateway-id", id);
  const [gateway] = (await ec2.describeTransitGateways(filter)).TransitGateways ?? [];
  if (gateway === undefined) {
    return toDoctorResults(
      "fail",
      `the account has no ${id} in ${account.region}; correct the id, or ask its owner to share it through AWS RAM`,
    );
  }
  const { State = "", OwnerId, Options } = gateway;
  if (!["available", "modifying"].includes(State))
    return toDoctorResults("fail", `${id} is ${State}; name an available one`);
  const { TransitGatewayVpcAttachments = [] } = await ec2.describeTransitGatewayVpcAttachments(filter);
  const attached = TransitGatewayVpcAttachments.filter(({ State: state }) => state === "available");
  const managed = attached.length === 0 ? new Set() : await getManaged();
  if (attached.some(({ VpcId }) => managed.has(VpcId))) return toDoctorResults("pass", `the VPC is attached to ${id}`);
  const warnings: string[] = [];
  const needsAcceptance = OwnerId !== account.id && Options?.AutoAcceptSharedAttachments !== "enable";
  if (needsAcceptance) {
    warnings.push(
      `${id} does not accept attachments automatically, so up fails at its routes; ask account ${OwnerId} to enable that, or to accept the attachment before you run up again`,
    );
  }
  const addsRoutes =
    Options?.DefaultRouteTableAssociation === "enable" && Options.DefaultRouteTablePropagation === "enable";
  if (!addsRoutes) {
    warnings.push(`${id} adds no routes for a new attachment; ask its owner to add this one to its route tables`);
  }
  if (warnings.length === 0) return toDoctorResults("pass", `${id} is available`);
  return warnings.flatMap((warning) => toDoctorResults("warn", warning));
};

/**
 * Checks that a peering connection is active and connects this environment's VPC with another, and warns if the
 * destination's `cidrs` are outside that other VPC.
 */
export const checkPeeringConnection: ReferencedAwsResourceCheck = async (id, { config, getManaged, parent }) => {
  const { account, network } = config;
  const found = await createRetryingAwsClient(EC2, account).describeVpcPeeringConnections(
    filterBy("vpc-peering-connection-id", id),
  );
  const peering = found.VpcPeeringConnections?.find(({ VpcPeeringConnectionId }) => VpcPeeringConnectionId === id);
  if (peering === undefined)
    return toDoctorResults("fail", `the account has no ${id} in ${account.region}; correct the id`);
  if (peering.Status?.Code !== "active")
    return toDoctorResults(
      "fail",
      `${id} is ${peering.Status?.Code}; have the other side accept it, or name an active one`,
    );
  const managed = await getManaged();
  const sides = [peering.RequesterVpcInfo ?? {}, peering.AccepterVpcInfo ?? {}];
  const [peer, ...more] = sides.filter(({ VpcId = "" }) => !managed.has(VpcId) && VpcId !== network.vpcId);
  if (peer === undefined || more.length > 0) {
    return toDoctorResults(
      "fail",
      `${id} connects ${sides.map(({ VpcId }) => VpcId).join(" and ")}, not this environment's VPC with another; deploy without the destination, and peer with the output vpcId`,
    );
  }
  const ranges = [peer, ...(peer.CidrBlockSet ?? [])].map(({ CidrBlock }) => CidrBlock);
  const outside = (getOwnProperty(parent, "cidrs") as readonly string[]).filter(
    (cidr) => !ranges.some((range) => compareCidrs(parsedCidrContains, range, cidr)),
  );
  if (outside.length === 0) return toDoctorResults("pass", `${id} leads to ${peer.VpcId}`);
  return toDoctorResults(
    "warn",
    `${outside.join(", ")} ${outside.length === 1 ? "is" : "are"} not within ${peer.VpcId} (${[...new Set(ranges)].join(", ")}), and a peering connection reaches only the peer VPC's own addresses; correct cidrs`,
  );
};

/**
 * The name of CloudFront's prefix list, and the number of security group rules that it counts as. AWS-managed lists
 * have a weight instead of `MaxEntries` ("AWS-managed prefix list weight" in the VPC User Guide).
 */
const CLOUDFRONT_PREFIX_LIST = { name: "com.amazonaws.global.cloudfront.origin-facing", weight: 55 };

/**
 * Checks that the prefix list in `applications.allowList.prefixListId` exists, is for IPv4, and fits into the quota of
 * rules per security group.
 */
export const checkAllowListPrefixList: ReferencedAwsResourceCheck = async (id, { config }) => {
  const found = await createRetryingAwsClient(EC2, config.account).describeManagedPrefixLists(
    filterBy("prefix-list-id", id),
  );
  const list = found.PrefixLists?.find(({ PrefixListId }) => PrefixListId === id);
  const fix = "aws ec2 describe-managed-prefix-lists prints the region's lists";
  if (list === undefined)
    return toDoctorResults("fail", `the account has no ${id} in ${config.account.region}; ${fix}`);
  if (list.AddressFamily !== "IPv4")
    return toDoctorResults("fail", `${id} is not for IPv4, as the load balancer is; ${fix}`);
  const weight = list.PrefixListName === CLOUDFRONT_PREFIX_LIST.name ? CLOUDFRONT_PREFIX_LIST.weight : list.MaxEntries;
  if (!weight) return toDoctorResults("warn", `AWS gave no size of ${id}; compare its weight with your quota of rules`);
  const listeners = findGateway(config.applications, "public")?.redirectHttp ? 2 : 1;
  const name = `Rules per security group${listeners > 1 ? " (twice the list, for redirectHttp)" : ""}`;
  const flows = planNetworkFlows(config).filter(({ to }) => to === "web-public-load-balancer");
  const needed = flows.reduce((sum, { from }) => sum + (from === "internet" ? weight : 1), 0);
  return checkServiceQuotaHeadroom(config, {
    name,
    ServiceCode: "vpc",
    QuotaCode: "L-0EA8095F",
    needed,
    usedByOthers: 0,
  });
};

/**
 * Checks that a hosted zone exists and can have records for `domains`. If the zone exists, `check` runs further checks
 * on it.
 */
async function checkHostedZone(
  { account }: StackConfig,
  Id: string,
  domains: readonly string[],
  check: (zone: GetHostedZoneResponse) => DoctorResults,
): Promise<DoctorResults> {
  const zone = await createRetryingAwsClient(Route53, account).getHostedZone({ Id }).catch(ignoreMissingResource);
  if (zone === undefined)
    return toDoctorResults(
      "fail",
      `the account has no hosted zone ${Id}; aws route53 list-hosted-zones prints its zones`,
    );
  const name = (zone.HostedZone?.Name ?? "").replace(/\.$/, "");
  const problems = [
    ...domains
      .filter((domain) => !isWithinDomain(domain, name))
      .flatMap((domain) =>
        toDoctorResults("fail", `${Id} is the zone of ${name}; name the zone that contains ${domain}`),
      ),
    ...check(zone),
  ];
  return problems.length > 0 ? problems : toDoctorResults("pass", `${Id} is the zone of ${name}`);
}

/**
 * Returns the domains that must be in the hosted zone of a `hostedZoneId` setting. `keys` is the map that contains the
 * setting: a gateway, or one of its `additionalNames`. For a gateway, the result includes the additional names that
 * have no zone of their own.
 */
function listDomains(keys: unknown): readonly string[] {
  const inheriting = [getOwnProperty(keys, "additionalNames")]
    .flat()
    .filter((entry) => !getOwnProperty(entry, "hostedZoneId"));
  return [keys, ...inheriting]
    .flatMap((entry) => getOwnProperty(entry, "domain") ?? getOwnProperty(entry, "name") ?? [])
    .map(String);
}

/** Checks that a gateway's hosted zone is public and contains the domains that use it. */
export const checkPublicHostedZone: ReferencedAwsResourceCheck = async (id, { config, parent }) => {
  const privateZone = `${id} is private, so Let's Encrypt cannot read it; name a public zone, or remove the key`;
  const results = await checkHostedZone(config, id, listDomains(parent), ({ HostedZone }) =>
    HostedZone?.Config?.PrivateZone === true ? allowDeployment(toDoctorResults("fail", privateZone)) : [],
  );
  const hasRecord = listGateways(config.applications).some(
    ({ names, dnsRecord }) => dnsRecord !== "none" && names.some(({ hostedZoneId }) => hostedZoneId === id),
  );
  return allowDeployment(results, !hasRecord || config.standby !== undefined);
};

/**
 * Checks that `network.hostedZoneId` contains the cluster's DNS zone, and warns if it is a private zone that isn't
 * associated with the VPC.
 */
export const checkPrivateHostedZone: ReferencedAwsResourceCheck = (id, { config }) =>
  checkHostedZone(config, id, [planDns(config).zone], ({ HostedZone, VPCs = [] }) => {
    const vpc = config.network.vpcId;
    return HostedZone?.Config?.PrivateZone !== true || VPCs.some(({ VPCId }) => VPCId === vpc)
      ? []
      : toDoctorResults(
          "warn",
          `${id} is not associated with ${vpc}; have it associated, unless a Route 53 Profile or a Resolver rule leads there`,
        );
  });
