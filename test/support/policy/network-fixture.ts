/** A VPC with a private and a public subnet, for tests of the policies about where nodes run. */

import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { nodesInPrivateSubnetsPolicy } from "../../../policy/network/interfaces";
import { createResource, type FixtureProperties, getPolicyReport, type PolicyReport, toResourceId } from "./fixture";

export const EC2_INSTANCE_TOKEN = "aws:ec2/instance:Instance";
export const LAUNCH_TEMPLATE_TOKEN = "aws:ec2/launchTemplate:LaunchTemplate";
export const SCALING_GROUP_TOKEN = "aws:autoscaling/group:Group";
export const NETWORK_INTERFACE_TOKEN = "aws:ec2/networkInterface:NetworkInterface";
export const SUBNET_TOKEN = "aws:ec2/subnet:Subnet";
export const ROUTE_TABLE_TOKEN = "aws:ec2/routeTable:RouteTable";
export const DEFAULT_ROUTE_TABLE_TOKEN = "aws:ec2/defaultRouteTable:DefaultRouteTable";
export const TABLE_ASSOCIATION_TOKEN = "aws:ec2/routeTableAssociation:RouteTableAssociation";
export const MAIN_TABLE_ASSOCIATION_TOKEN = "aws:ec2/mainRouteTableAssociation:MainRouteTableAssociation";
export const ROUTE_TOKEN = "aws:ec2/route:Route";
export const ELASTIC_IP_TOKEN = "aws:ec2/eip:Eip";

export const vpcResource = createResource(
  "aws:ec2/vpc:Vpc",
  "vpc",
  {},
  { outputs: { defaultRouteTableId: "rtb-main" } },
);
export const internetGatewayResource = createResource("aws:ec2/internetGateway:InternetGateway", "internet", {
  vpcId: toResourceId("vpc"),
});
export const createSubnetResource = (name: string, inputs: FixtureProperties = {}) =>
  createResource(SUBNET_TOKEN, name, { vpcId: toResourceId("vpc"), ...inputs });
export const createRouteResource = (table: string, inputs: FixtureProperties, name = `route-${table}`) =>
  createResource(ROUTE_TOKEN, name, { routeTableId: table, destinationCidrBlock: "0.0.0.0/0", ...inputs });
export const createTableAssociation = (name: string, table: string) =>
  createResource(TABLE_ASSOCIATION_TOKEN, `association-${name}`, { subnetId: toResourceId(name), routeTableId: table });
export const createInstanceResource = (inputs: FixtureProperties = {}, name = "node") =>
  createResource(EC2_INSTANCE_TOKEN, name, inputs);

/** The resources of the VPC. Each subnet has its own route table. */
export const TEST_VPC_RESOURCES: readonly UntypedStateResource[] = [
  vpcResource,
  internetGatewayResource,
  createSubnetResource("private", { mapPublicIpOnLaunch: false }),
  createSubnetResource("public"),
  createResource(ROUTE_TABLE_TOKEN, "inside", { vpcId: toResourceId("vpc") }),
  createResource(ROUTE_TABLE_TOKEN, "outside", { vpcId: toResourceId("vpc") }),
  createTableAssociation("private", toResourceId("inside")),
  createTableAssociation("public", toResourceId("outside")),
  createRouteResource(toResourceId("inside"), { natGatewayId: "nat-1" }),
  createRouteResource(toResourceId("outside"), { gatewayId: toResourceId("internet") }),
];
export const PUBLIC_SUBNET_MESSAGE = "subnet public has a route to an internet gateway";
/** Evaluates the policy that nodes are in private subnets on the test VPC and these resources. */
export const getPrivateNodesReport = (...resources: readonly UntypedStateResource[]): PolicyReport =>
  getPolicyReport(nodesInPrivateSubnetsPolicy, ...TEST_VPC_RESOURCES, ...resources);
