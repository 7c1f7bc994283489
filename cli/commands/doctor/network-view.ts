/**
 * Reads an existing VPC from AWS, and converts it to the resources that the reachability code evaluates. Flows through
 * parts that this account can't see are undecided.
 */
import {
  type EC2,
  type NetworkAcl,
  paginateDescribeNatGateways,
  paginateDescribePrefixLists,
  paginateDescribeTransitGatewayVpcAttachments,
  paginateGetManagedPrefixListEntries,
  type Route,
  type RouteTable,
} from "@aws-sdk/client-ec2";
import { ANY_CIDR } from "../../../model/network/network";
import { ignoreHidden } from "../../../operations/aws-error";
import { type DescribedVpc, findRouteTable } from "../../../operations/network/describe-vpc";
import { NAT_GATEWAY, ROUTE_TABLE, ROUTE_TABLE_ASSOCIATION } from "../../../policy/network/routes";
import { ACL, ACL_RULE } from "../../../policy/reachability/network-acls";
import { TRANSIT_ATTACHMENT } from "../../../policy/reachability/paths";
import { PREFIX_LIST, SUBNET, VPC_ENDPOINT } from "../../../policy/stack/aws-types";
import { viewExisting } from "../../../policy/stack/existing-vpc";
import { type ResourceView, StackView } from "../../../policy/stack/stack";
import { properties } from "../../../policy/stack/value";
import { collect } from "../../lib/aws/client";

/** An existing VPC as AWS reports it, combined with the stack's planned resources. */
export interface RealNetwork {
  /** The stack's resources, together with the VPC's real subnets, route tables, network ACLs and gateways. */
  readonly stack: StackView;
  /** The IDs of the route tables that reach S3 only through their default route. */
  readonly withoutS3Endpoint: ReadonlySet<string>;
}

/** A resource of the existing VPC, as its Pulumi type, its AWS ID and its Pulumi properties. */
type Part = readonly [type: string, name: string | undefined, props: object];

/**
 * Reads the VPC's prefix lists and gateways, and adds them and the described VPC to the planned stack. Throws
 * `AwsError` if a request fails.
 *
 * @param planned The stack with the subnets that the stack file declares.
 */
export async function readNetwork(
  client: EC2,
  planned: StackView,
  described: DescribedVpc,
  s3ServiceName: string,
): Promise<RealNetwork> {
  const { vpc, subnets, routeTables, networkAcls } = described;
  const [lists, gateways] = await Promise.all([listPrefixLists(client, routeTables), listGateways(client, described)]);
  const s3 = lists.find(({ name }) => name === s3ServiceName);
  const findTables = (matches: (route: Route) => boolean) =>
    routeTables
      .filter(({ Routes = [] }) => Routes.some((route) => route.State !== "blackhole" && matches(route)))
      .flatMap(({ RouteTableId }) => RouteTableId ?? []);
  const toEndpoint = findTables((route) => s3 !== undefined && route.DestinationPrefixListId === s3.id);
  const toAnywhere = findTables(({ DestinationCidrBlock }) => DestinationCidrBlock === ANY_CIDR);
  const declared = planned.existing;
  const parts: readonly Part[] = [
    ...subnets.flatMap(({ SubnetId, CidrBlock, AvailabilityZone }): readonly Part[] => {
      const routeTableId = findRouteTable(described, SubnetId)?.RouteTableId;
      const subnet: Part = [
        SUBNET,
        SubnetId,
        { vpcId: vpc.VpcId, cidrBlock: CidrBlock, availabilityZone: AvailabilityZone },
      ];
      const association: Part = [ROUTE_TABLE_ASSOCIATION, SubnetId, { subnetId: SubnetId, routeTableId }];
      return [
        ...(declared.some(({ name }) => name === SubnetId) ? [] : [subnet]),
        ...(routeTableId === undefined ? [] : [association]),
      ];
    }),
    ...routeTables.map(convertRouteTable),
    ...networkAcls.flatMap(convertAcl),
    ...lists.map(({ id, cidrs }): Part => [PREFIX_LIST, id, { entries: cidrs.map((cidr) => ({ cidr })) }]),
    ...gateways,
  ];
  const addRoutes = (endpoint: ResourceView): ResourceView => ({
    ...endpoint,
    props: { ...endpoint.props, routeTableIds: [...toEndpoint, ...toAnywhere], cidrBlocks: s3?.cidrs ?? [] },
  });
  const existing = [
    ...declared.map((resource) => (resource.type === VPC_ENDPOINT ? addRoutes(resource) : resource)),
    ...parts.map(([type, name = "", props]) => viewExisting(planned, type, name, properties(props))),
  ];
  return {
    stack: new StackView(planned.resources, existing),
    withoutS3Endpoint: new Set(toAnywhere.filter((id) => !toEndpoint.includes(id))),
  };
}

function convertRouteTable({ RouteTableId, Routes = [] }: RouteTable): Part {
  // Routes are sorted by EC2's priority among routes with the same prefix: a static route comes before a propagated
  // one, and a CIDR block before a prefix list.
  const rank = ({ Origin, DestinationPrefixListId }: Route): number => {
    if (Origin === "EnableVgwRoutePropagation") return 2;
    return DestinationPrefixListId === undefined ? 0 : 1;
  };
  const routes = Routes.toSorted((a, b) => rank(a) - rank(b)).map((route) => ({
    cidrBlock: route.DestinationCidrBlock,
    destinationPrefixListId: route.DestinationPrefixListId,
    gatewayId: route.GatewayId,
    natGatewayId: route.NatGatewayId,
    transitGatewayId: route.TransitGatewayId,
    vpcPeeringConnectionId: route.VpcPeeringConnectionId,
    state: route.State,
  }));
  return [ROUTE_TABLE, RouteTableId, { routes }];
}

function convertAcl({ NetworkAclId, Associations = [], Entries = [] }: NetworkAcl): readonly Part[] {
  return [
    [ACL, NetworkAclId, { subnetIds: Associations.flatMap(({ SubnetId }) => SubnetId ?? []) }],
    ...Entries.map(
      (entry): Part => [
        ACL_RULE,
        `${NetworkAclId}-${entry.Egress ? "egress" : "ingress"}-${entry.RuleNumber}`,
        {
          networkAclId: NetworkAclId,
          egress: entry.Egress,
          ruleNumber: entry.RuleNumber,
          ruleAction: entry.RuleAction,
          protocol: entry.Protocol,
          fromPort: entry.PortRange?.From,
          toPort: entry.PortRange?.To,
          cidrBlock: entry.CidrBlock,
          ipv6CidrBlock: entry.Ipv6CidrBlock,
        },
      ],
    ),
  ];
}

interface PrefixList {
  readonly id: string | undefined;
  readonly name?: string | undefined;
  readonly cidrs: readonly string[];
}

/**
 * Returns the prefix lists of the AWS services that have gateway endpoints, and the other readable prefix lists that
 * the route tables refer to.
 */
async function listPrefixLists(client: EC2, tables: readonly RouteTable[]): Promise<readonly PrefixList[]> {
  const ofServices = await collect(paginateDescribePrefixLists({ client }, {}), ({ PrefixLists }) =>
    PrefixLists?.map(({ PrefixListId, PrefixListName, Cidrs = [] }) => ({
      id: PrefixListId,
      name: PrefixListName,
      cidrs: Cidrs,
    })),
  );
  const named = tables.flatMap(({ Routes = [] }) => Routes.flatMap((route) => route.DestinationPrefixListId ?? []));
  const others = [...new Set(named)]
    .filter((id) => !ofServices.some((list) => list.id === id))
    .map(async (id) => {
      const cidrs = await collect(paginateGetManagedPrefixListEntries({ client }, { PrefixListId: id }), (page) =>
        page.Entries?.flatMap(({ Cidr }) => Cidr ?? []),
      ).catch(ignoreHidden);
      return cidrs === undefined ? [] : [{ id, cidrs }];
    });
  return [...ofServices, ...(await Promise.all(others)).flat()];
}

/**
 * Returns the VPC's NAT gateways and transit gateway attachments. They matter because packets also pass the network
 * ACLs of their subnets.
 */
async function listGateways(client: EC2, { vpc: { VpcId = "" } }: DescribedVpc): Promise<readonly Part[]> {
  const Filters = [
    { Name: "vpc-id", Values: [VpcId] },
    { Name: "state", Values: ["available"] },
  ];
  const found = await Promise.all([
    collect(paginateDescribeNatGateways({ client }, { Filter: Filters }), ({ NatGateways }) =>
      NatGateways?.map(
        (gateway): Part => [
          NAT_GATEWAY,
          gateway.NatGatewayId,
          { subnetId: gateway.SubnetId, connectivityType: gateway.ConnectivityType },
        ],
      ),
    ).catch(ignoreHidden),
    collect(paginateDescribeTransitGatewayVpcAttachments({ client }, { Filters }), (page) =>
      page.TransitGatewayVpcAttachments?.map(
        (attachment): Part => [
          TRANSIT_ATTACHMENT,
          attachment.TransitGatewayAttachmentId,
          { vpcId: VpcId, subnetIds: attachment.SubnetIds },
        ],
      ),
    ).catch(ignoreHidden),
  ]);
  return found.flatMap((parts) => parts ?? []);
}
