/** A stack file against the VPC that EC2 describes. test/e2e/package/init-vpc.package.ts does the same on moto. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { NetworkInterface, Route, RouteTable, Subnet } from "@aws-sdk/client-ec2";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatProblem } from "../../config/error";
import { parseStackFile } from "../../config/read/stack-file";
import type { DescribedVpc } from "../../operations/network/describe-vpc";
import {
  type ExistingVpcSettings,
  findVpcProblems,
  reportEnisOfOtherWorkloads,
} from "../../operations/network/vpc-problems";

const text = readFileSync(join(PALISADE_ROOT, "examples", "existing-vpc", "Pulumi.prod.yaml"), "utf8");
const { config, plan } = validateAndPlanEnvironment(parseStackFile("Pulumi.prod.yaml", "prod", text));
const { vpcId: VpcId = "", subnets: pinned = [] } = config.network;
const FIRST = pinned[0]?.id ?? "";
const INTERNET: Route = { DestinationCidrBlock: "0.0.0.0/0", GatewayId: "igw-1", State: "active" };
const MAIN: RouteTable = { RouteTableId: "rtb-main", Associations: [{ Main: true }], Routes: [] };
const GOOD: DescribedVpc = {
  vpc: { VpcId, OwnerId: "999988887777", CidrBlock: "10.60.0.0/22" },
  dnsSupport: true,
  dnsHostnames: true,
  subnets: pinned.map(({ id, zone, cidr }) => ({ VpcId, SubnetId: id, AvailabilityZone: zone, CidrBlock: cidr })),
  otherSubnets: [],
  routeTables: [MAIN],
  networkAcls: [],
  endpoints: undefined,
};

function list(
  changes: Partial<DescribedVpc>,
  network: Partial<ExistingVpcSettings["network"]> = {},
): readonly string[] {
  const settings = { account: config.account, network: { ...config.network, ...network } };
  return findVpcProblems(settings, { ...GOOD, ...changes }).map(formatProblem);
}

function changeFirst(changes: Subnet): Partial<DescribedVpc> {
  return { subnets: GOOD.subnets.map((subnet, index) => (index === 0 ? { ...subnet, ...changes } : subnet)) };
}

function routeFirst(...Routes: Route[]): Partial<DescribedVpc> {
  return { routeTables: [MAIN, { RouteTableId: "rtb-own", Associations: [{ SubnetId: FIRST }], Routes }] };
}

function addBlock(CidrBlock: string, State: "associated" | "disassociated"): Partial<DescribedVpc> {
  return { vpc: { ...GOOD.vpc, CidrBlockAssociationSet: [{ CidrBlock, CidrBlockState: { State } }] } };
}

it.each<[string, Partial<DescribedVpc>]>([
  ["the example's VPC", {}],
  ["attributes and route tables that can't be read", { dnsSupport: undefined, routeTables: [] }],
  ["no DNS hostnames, with an existing hosted zone", { dnsHostnames: false }],
  ["a route to a deleted internet gateway", routeFirst({ ...INTERNET, State: "blackhole" })],
  ["a removed block that overlapped the pods", addBlock("100.96.0.0/20", "disassociated")],
  [
    "vpcCidr as a secondary block",
    { vpc: { ...addBlock("10.60.0.0/22", "associated").vpc, CidrBlock: "10.10.0.0/16" } },
  ],
])("accepts %s", (_, changes) => {
  expect(list(changes)).toEqual([]);
});

it.each<[Partial<DescribedVpc>, string]>([
  [
    { subnets: GOOD.subnets.slice(1) },
    `subnets[0].id: does not exist or is not shared with this account, got "${FIRST}"`,
  ],
  [
    { subnets: GOOD.subnets.slice(1), otherSubnets: [{ SubnetId: FIRST, VpcId: "vpc-other" }] },
    "subnets[0].id: is a subnet of vpc-other",
  ],
  [
    changeFirst({ AvailabilityZone: "eu-central-1b", AvailabilityZoneId: "euc1-az3" }),
    `subnets[0].zone: differs from the zone of ${FIRST}, eu-central-1b (euc1-az3), got "eu-central-1a"`,
  ],
  [changeFirst({ CidrBlock: "10.60.0.48/28" }), 'got "10.60.0.0/28"; write 10.60.0.48/28'],
  [changeFirst({ CidrBlock: undefined }), "subnets[0].id: has no IPv4 range"],
  [changeFirst({ MapPublicIpOnLaunch: true }), "private for the control-plane tier, but it assigns public IPv4"],
  [routeFirst(INTERNET), "its route table rtb-own leads to igw-1"],
  [routeFirst({ DestinationIpv6CidrBlock: "::/0", GatewayId: "igw-1" }), "its route table rtb-own leads to igw-1"],
  [{ vpc: { ...GOOD.vpc, CidrBlock: "10.60.0.0/16" } }, "vpcCidr: is not a CIDR block of"],
  [addBlock("100.96.16.0/20", "associated"), "podCidr: overlaps 100.96.16.0/20"],
  [addBlock("100.97.0.0/16", "associated"), "serviceCidr: overlaps 100.97.0.0/16"],
  [{ dnsSupport: false }, "vpcId: has enableDnsSupport turned off"],
])("rejects case %#", (changes, message) => {
  expect(list(changes)).toEqual([expect.stringContaining(message)]);
});

it("follows the main route table only for subnets without their own", () => {
  const routeTables = [{ ...MAIN, Routes: [INTERNET] }, { Associations: [{ SubnetId: FIRST }] }];
  const problems = list({ routeTables });
  expect(problems).toHaveLength(pinned.length - 1);
  expect(problems.join()).not.toContain(FIRST);
});

it("wants a public tier to lead to the internet, directly or through a firewall", () => {
  const subnets = pinned.slice(0, 1).map((subnet) => ({ ...subnet, tier: "public" as const }));
  expect(list(routeFirst(INTERNET), { subnets })).toEqual([]);
  expect(list(routeFirst({ ...INTERNET, GatewayId: "vpce-1" }), { subnets })).toEqual([]);
  expect(list(routeFirst({ DestinationCidrBlock: "0.0.0.0/0", NatGatewayId: "nat-1" }), { subnets })).toEqual([
    expect.stringContaining("must be public, but its route table rtb-own has no default route to an internet gateway"),
  ]);
});

it("reports all problems together, and a hosted zone only for another account's VPC", () => {
  const changes = { ...changeFirst({ CidrBlock: "10.60.0.48/28", MapPublicIpOnLaunch: true }), dnsHostnames: false };
  const paths = (problems: readonly string[]) => problems.map((line) => line.split(": ")[0]?.split("network.")[1]);
  const network = { hostedZoneId: undefined };
  expect(paths(list(changes, network))).toEqual(["vpcId", "hostedZoneId", "subnets[0].cidr", "subnets[0].id"]);
  expect(list({ vpc: { ...GOOD.vpc, OwnerId: config.account.id } }, network)).toEqual([]);
  expect(findVpcProblems(config, undefined)).toMatchObject([{ path: "palisade:network.vpcId", got: `"${VpcId}"` }]);
});

describe("network interfaces", () => {
  const atNode: NetworkInterface = { NetworkInterfaceId: "eni-1", SubnetId: FIRST, PrivateIpAddress: "10.60.0.10" };
  const tag = (Value: string): NetworkInterface => ({ TagSet: [{ Key: "palisade:environment", Value }] });
  const count = (changes: NetworkInterface): readonly number[] => {
    const { problems, warnings } = reportEnisOfOtherWorkloads(config, plan, [{ ...atNode, ...changes }]);
    return [problems.length, warnings.length];
  };

  it("of the environment are no finding, by their tag or by Lambda's security group", () => {
    expect(count(tag("prod"))).toEqual([0, 0]);
    const GroupName = plan.securityGroups.find(({ role }) => role === "management-function")?.name;
    expect(count({ Groups: [{ GroupName }] })).toEqual([0, 0]);
  });

  it("of others are a warning, and a problem if they have a control plane node's address", () => {
    expect(count({ PrivateIpAddress: "10.60.0.5" })).toEqual([0, 1]);
    expect(count(tag("staging"))).toEqual([1, 1]);
    expect(count({ PrivateIpAddress: "10.60.0.5", PrivateIpAddresses: [atNode] })).toEqual([1, 1]);
  });
});

describe("DHCP options and host names", () => {
  const AMAZON = { "domain-name": ["eu-central-1.compute.internal"], "domain-name-servers": ["AmazonProvidedDNS"] };
  const listWith = (options: Readonly<Record<string, readonly string[]>>) => {
    const DhcpConfigurations = Object.entries(options).map(([Key, all]) => ({
      Key,
      Values: all.map((Value) => ({ Value })),
    }));
    return list({ dhcpOptions: { DhcpOptionsId: "dopt-1", DhcpConfigurations } });
  };

  it("accepts AWS' defaults, and the VPC's resolver by its address", () => {
    expect(listWith(AMAZON)).toEqual([]);
    expect(listWith({ ...AMAZON, "domain-name-servers": ["10.60.0.2", "169.254.169.253"] })).toEqual([]);
  });

  it("rejects DNS servers that no security group reaches, and another domain", () => {
    expect(listWith({ "domain-name": ["corp.example"], "domain-name-servers": ["10.1.0.10"] })).toEqual([
      expect.stringContaining("with the DNS servers 10.1.0.10, but nodes reach only the VPC's resolver"),
      expect.stringContaining("with the domain name corp.example"),
    ]);
  });

  it("rejects a subnet of nodes that names instances by their ID", () => {
    expect(list(changeFirst({ PrivateDnsNameOptionsOnLaunch: { HostnameType: "resource-name" } }))).toEqual([
      expect.stringContaining("palisade:network.subnets[0].id: has the hostname type resource-name"),
    ]);
  });
});
