/** Reading a company's VPC, on moto. */
import { EC2 } from "@aws-sdk/client-ec2";
import { createClient } from "../../../operations/aws-client";
import {
  describeVpc,
  findSubnetRouteTable,
  listSubnetNetworkInterfaces,
  listVpcCidrBlocks,
} from "../../../operations/network/describe-vpc";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { Account, REGION, reject } from "./account";
import { createSubnet, createVpc } from "./company-vpc";

const account = new Account();
const zone = `${REGION}a`;
let ec2: EC2;
let vpcId: string;
let own: string;
let onMain: string;
let elsewhere: string;
let table: string | undefined;

beforeAll(async () => {
  await account.start();
  Object.assign(process.env, awsVariables(account.moto.address));
  ec2 = createClient(EC2, { region: REGION }, { attempts: 1, idleSeconds: 30 });
  vpcId = await createVpc(ec2, "10.60.0.0/22");
  await ec2.associateVpcCidrBlock({ VpcId: vpcId, CidrBlock: "100.64.0.0/20" });
  own = await createSubnet(ec2, vpcId, { zone, cidr: "10.60.0.0/28" });
  onMain = await createSubnet(ec2, vpcId, { zone, cidr: "10.60.0.16/28" });
  elsewhere = await createSubnet(ec2, await createVpc(ec2, "10.61.0.0/22"), { zone, cidr: "10.61.0.0/28" });
  table = (await ec2.createRouteTable({ VpcId: vpcId })).RouteTable?.RouteTableId;
  await ec2.associateRouteTable({ RouteTableId: table, SubnetId: own });
});
afterEach(() => {
  account.intercept = undefined;
});
afterAll(() => account.stop());

it("describes the VPC, and tells subnets of another VPC from those that don't exist", async () => {
  account.calls = [];
  const described = await describeVpc(ec2, vpcId, [own, elsewhere, "subnet-0123456789abcdef0"]);
  if (described === undefined) throw new Error("the VPC was not found");
  expect(described).toMatchObject({ dnsSupport: true, dnsHostnames: true, endpoints: [] });
  expect(described.subnets.map(({ SubnetId }) => SubnetId).sort()).toEqual([own, onMain].sort());
  expect(described.otherSubnets.map(({ SubnetId }) => SubnetId)).toEqual([elsewhere]);
  expect(described.networkAcls.map(({ VpcId }) => VpcId)).toEqual([vpcId]);
  expect(listVpcCidrBlocks(described)).toEqual(["10.60.0.0/22", "100.64.0.0/20"]);
  expect(findSubnetRouteTable(described, own)?.RouteTableId).toBe(table);
  expect(findSubnetRouteTable(described, onMain)?.Associations).toMatchObject([{ Main: true }]);
  expect(account.listWrites()).toEqual([]);
});

it("finds nothing for an unknown VPC", async () => {
  expect(await describeVpc(ec2, "vpc-0123456789abcdef0")).toBeUndefined();
});

it("reads every page", async () => {
  const first = "<subnetSet><item><subnetId>subnet-first</subnetId></item></subnetSet><nextToken>2</nextToken>";
  account.intercept = ({ action, body }) =>
    action === "ec2:DescribeSubnets" && !String(body).includes("NextToken")
      ? { text: `<DescribeSubnetsResponse>${first}</DescribeSubnetsResponse>` }
      : undefined;
  expect((await describeVpc(ec2, vpcId))?.subnets).toHaveLength(3);
});

it("leaves out attributes and endpoints that the caller may not read, but not route tables", async () => {
  const deny = (actions: RegExp) => {
    account.intercept = (call) => (actions.test(call.action) ? reject(call, "UnauthorizedOperation") : undefined);
  };
  deny(/VpcAttribute|VpcEndpoints/);
  expect(await describeVpc(ec2, vpcId)).toMatchObject({ dnsSupport: undefined, endpoints: undefined });
  deny(/RouteTables/);
  await expect(describeVpc(ec2, vpcId)).rejects.toThrow("AWS denied ec2:DescribeRouteTables");
});

it("lists the network interfaces of the given subnets only", async () => {
  await ec2.createNetworkInterface({ SubnetId: own, PrivateIpAddress: "10.60.0.10" });
  await ec2.createNetworkInterface({ SubnetId: onMain });
  expect(await listSubnetNetworkInterfaces(ec2, [own])).toMatchObject([{ PrivateIpAddress: "10.60.0.10" }]);
  expect(await listSubnetNetworkInterfaces(ec2, [])).toEqual([]);
});
