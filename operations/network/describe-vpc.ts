/**
 * Reads a VPC that Palisade doesn't own. It only calls EC2's Describe actions.
 *
 * In a VPC that is shared through RAM, a participant sees the VPC, the shared subnets, route tables and network ACLs,
 * but none of the owner's tags, and no other account's network interfaces (Amazon VPC User Guide, "Share your VPC with
 * other accounts"). Each account has its own zone names, so only zone ids mean the same to the owner.
 */
import {
  type DhcpOptions,
  type EC2,
  type NetworkAcl,
  type NetworkInterface,
  paginateDescribeNetworkAcls,
  paginateDescribeNetworkInterfaces,
  paginateDescribeRouteTables,
  paginateDescribeSubnets,
  paginateDescribeVpcEndpoints,
  type RouteTable,
  type Subnet,
  type Vpc,
  type VpcEndpoint,
} from "@aws-sdk/client-ec2";
import { collect } from "../aws-call";
import { callAws, ignoreHidden } from "../aws-error";

export interface DescribedVpc {
  readonly vpc: Vpc;
  /** Undefined if the caller may not read the attribute. */
  readonly dnsSupport: boolean | undefined;
  readonly dnsHostnames: boolean | undefined;
  /** Undefined if the VPC has none, or if the caller may not read them. */
  readonly dhcpOptions?: DhcpOptions | undefined;
  readonly subnets: readonly Subnet[];
  /** Those of the subnets asked for that are in another VPC. */
  readonly otherSubnets: readonly Subnet[];
  readonly routeTables: readonly RouteTable[];
  readonly networkAcls: readonly NetworkAcl[];
  /** Undefined if the caller may not list them. In a shared VPC, the owner's may be missing from the list. */
  readonly endpoints: readonly VpcEndpoint[] | undefined;
}

/**
 * Undefined if the account has no such VPC in the client's region, and no subnet of it is shared with the account.
 * `subnetIds`: the subnets that the caller expects in it. Rejects with AwsError. Timeouts and retries are the client's.
 */
export async function describeVpc(
  client: EC2,
  vpcId: string,
  subnetIds: readonly string[] = [],
): Promise<DescribedVpc | undefined> {
  // A filter finds nothing where a list of ids would fail the whole call.
  const Filters = [{ Name: "vpc-id", Values: [vpcId] }];
  const { Vpcs: [vpc] = [] } = await callAws("ec2:DescribeVpcs", client.describeVpcs({ Filters }));
  if (vpc === undefined) return undefined;
  const readAttribute = (Attribute: "enableDnsSupport" | "enableDnsHostnames") =>
    callAws("ec2:DescribeVpcAttribute", client.describeVpcAttribute({ VpcId: vpcId, Attribute })).catch(ignoreHidden);
  const readOptions = (id: string) =>
    callAws("ec2:DescribeDhcpOptions", client.describeDhcpOptions({ DhcpOptionsIds: [id] })).catch(ignoreHidden);
  const [dhcp, support, hostnames, subnets, routeTables, networkAcls, endpoints] = await Promise.all([
    vpc.DhcpOptionsId?.startsWith("dopt-") ? readOptions(vpc.DhcpOptionsId) : undefined,
    readAttribute("enableDnsSupport"),
    readAttribute("enableDnsHostnames"),
    listSubnets(client, "vpc-id", [vpcId]),
    list("DescribeRouteTables", paginateDescribeRouteTables({ client }, { Filters }), (page) => page.RouteTables),
    list("DescribeNetworkAcls", paginateDescribeNetworkAcls({ client }, { Filters }), (page) => page.NetworkAcls),
    list(
      "DescribeVpcEndpoints",
      paginateDescribeVpcEndpoints({ client }, { Filters }),
      (page) => page.VpcEndpoints,
    ).catch(ignoreHidden),
  ]);
  const elsewhere = subnetIds.filter((id) => !subnets.some(({ SubnetId }) => SubnetId === id));
  return {
    vpc,
    dnsSupport: support?.EnableDnsSupport?.Value,
    dnsHostnames: hostnames?.EnableDnsHostnames?.Value,
    dhcpOptions: dhcp?.DhcpOptions?.[0],
    subnets,
    otherSubnets: await listSubnets(client, "subnet-id", elsewhere),
    routeTables,
    networkAcls,
    endpoints,
  };
}

/** The network interfaces in the subnets that the caller can see. Rejects with AwsError. */
export async function listInterfaces(client: EC2, subnetIds: readonly string[]): Promise<readonly NetworkInterface[]> {
  if (subnetIds.length === 0) return [];
  const pages = paginateDescribeNetworkInterfaces(
    { client },
    { Filters: [{ Name: "subnet-id", Values: [...subnetIds] }] },
  );
  return await list("DescribeNetworkInterfaces", pages, (page) => page.NetworkInterfaces);
}

/** The subnet's own route table, or else the main one. Undefined if the caller sees neither. */
export function findRouteTable({ routeTables }: DescribedVpc, subnetId: string | undefined): RouteTable | undefined {
  const find = (matches: (association: { readonly SubnetId?: string; readonly Main?: boolean }) => boolean) =>
    routeTables.find(({ Associations = [] }) =>
      Associations.some(
        ({ AssociationState, SubnetId = "", Main = false }) =>
          !/^(?:disassociat|failed)/.test(AssociationState?.State ?? "") && matches({ SubnetId, Main }),
      ),
    );
  return find(({ SubnetId }) => SubnetId === subnetId) ?? find(({ Main }) => Main === true);
}

/** The VPC's IPv4 blocks, the primary one included. EC2 lists removed blocks for a while. */
export function listVpcBlocks({ vpc }: DescribedVpc): readonly string[] {
  const associated = (vpc.CidrBlockAssociationSet ?? []).filter(({ CidrBlockState }) =>
    /^associat/.test(CidrBlockState?.State ?? "associated"),
  );
  return [...new Set([vpc, ...associated].flatMap(({ CidrBlock }) => CidrBlock ?? []))];
}

async function listSubnets(client: EC2, Name: string, values: readonly string[]): Promise<readonly Subnet[]> {
  if (values.length === 0) return [];
  const pages = paginateDescribeSubnets({ client }, { Filters: [{ Name, Values: [...values] }] });
  return await list("DescribeSubnets", pages, (page) => page.Subnets);
}

function list<Page, Item>(
  action: string,
  pages: AsyncIterable<Page>,
  pick: (page: Page) => readonly Item[] | undefined,
): Promise<readonly Item[]> {
  return callAws(`ec2:${action}`, collect(pages, pick));
}
