/** examples/existing-vpc with the real AWS provider on moto, in a VPC that the SDK created for another team. */
import { join } from "node:path";
import { EC2 } from "@aws-sdk/client-ec2";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { buildDeployIamPolicies } from "../../../cli/setup/deploy-policies";
import { readStackFile } from "../../../config/read/stack-file";
import { Audit, type Deployment } from "../../iam/audit";
import type { Moto, Observer } from "../../rigs/drills/moto";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { startAwsEmulator } from "../../rigs/providers/aws-emulator";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import { fillInIssuerUrl } from "../../support/stack/changed-settings";
import { onEngine, removeStacks, succeeded } from "../engine/engine-run";
import { changeSections } from "./every-feature";
import { createHostedZone } from "./moto-stack";

const EXAMPLE = fillInIssuerUrl(readStackFile(join(PALISADE_ROOT, "examples", "existing-vpc"), "prod"));
const { config } = validateAndPlanEnvironment(EXAMPLE);
const observed: Parameters<Observer>[] = [];
let moto: Moto;
let ec2: EC2;
let vpcId: string;
let hostedZoneId: string;
let deployment: Deployment;
let created: EngineRun;
let states: Readonly<Record<"before" | "during" | "after", Awaited<ReturnType<typeof readVpc>>>>;
const exchanges: Parameters<Observer>[] = [];

/** As a network team would: private subnets behind a transit gateway, and a host of another team. */
async function createVpc() {
  const { Vpc } = await ec2.createVpc({ CidrBlock: config.network.vpcCidr });
  const VpcId = Vpc?.VpcId ?? "";
  vpcId = VpcId;
  await ec2.modifyVpcAttribute({ VpcId, EnableDnsHostnames: { Value: true } });
  const { TransitGateway } = await ec2.createTransitGateway({});
  const RouteTableId = (await ec2.createRouteTable({ VpcId })).RouteTable?.RouteTableId;
  const TransitGatewayId = TransitGateway?.TransitGatewayId;
  await ec2.createRoute({ RouteTableId, DestinationCidrBlock: "0.0.0.0/0", TransitGatewayId });
  const ids = new Map<string, string | undefined>();
  const other = { cidr: "10.60.0.224/27", zone: "eu-central-1a" };
  for (const { cidr, zone } of [...(config.network.subnets ?? []), other]) {
    if (ids.has(cidr)) continue;
    const SubnetId = (await ec2.createSubnet({ VpcId, CidrBlock: cidr, AvailabilityZone: zone })).Subnet?.SubnetId;
    await ec2.associateRouteTable({ RouteTableId, SubnetId });
    ids.set(cidr, SubnetId);
  }
  const { GroupId = "" } = await ec2.createSecurityGroup({ VpcId, GroupName: "billing", Description: "Another team" });
  await ec2.createNetworkInterface({ SubnetId: ids.get(other.cidr), Groups: [GroupId] });
  hostedZoneId = await createHostedZone(moto, config.network.dnsZone);
  const subnets = config.network.subnets?.map((subnet) => ({ ...subnet, id: ids.get(subnet.cidr) }));
  return { vpcId, subnets, hostedZoneId };
}

async function readVpc() {
  const query = { Filters: [{ Name: "vpc-id", Values: [vpcId] }] };
  const { Subnets = [] } = await ec2.describeSubnets(query);
  const { NetworkInterfaces = [] } = await ec2.describeNetworkInterfaces(query);
  const { Reservations = [] } = await ec2.describeInstances({});
  const terminated = Reservations.flatMap(({ Instances = [] }) => Instances)
    .filter(({ State }) => State?.Name === "terminated")
    .map(({ InstanceId }) => InstanceId);
  return {
    owned: {
      vpcs: (await ec2.describeVpcs({ VpcIds: [vpcId] })).Vpcs,
      subnets: Subnets.map(({ AvailableIpAddressCount: _, ...subnet }) => subnet),
      routeTables: (await ec2.describeRouteTables(query)).RouteTables,
      acls: (await ec2.describeNetworkAcls(query)).NetworkAcls,
      endpoints: (await ec2.describeVpcEndpoints(query)).VpcEndpoints,
      flowLogs: (await ec2.describeFlowLogs({})).FlowLogs,
    },
    groups: (await ec2.describeSecurityGroups(query)).SecurityGroups ?? [],
    // EC2 deletes the interface that it created for an instance together with the instance. moto keeps it.
    interfaces: NetworkInterfaces.filter(
      ({ Attachment, Description }) =>
        Description !== "Primary network interface" || !terminated.includes(Attachment?.InstanceId),
    ),
  };
}

beforeAll(async () => {
  moto = await startAwsEmulator(config.account, (...exchange) => void observed.push(exchange));
  ec2 = new EC2(moto.settings);
  const stackFile = changeSections(EXAMPLE, { network: await createVpc() });
  const before = await readVpc();
  const { stack, loaded } = await onEngine(stackFile, { real: ["aws", "tls", "random"], awsEndpoint: moto.address });
  const record = async (run: () => Promise<EngineRun>): Promise<EngineRun> => {
    observed.length = 0;
    const result = await run();
    exchanges.push(...observed);
    return succeeded(result);
  };
  created = await record(() => stack.up());
  const during = await readVpc();
  const disposable = changeSections(stackFile, {
    protection: { confirmRemoval: stackFile.environment, disposable: true, deletionProtection: false },
  });
  deployment = {
    plan: loaded.plan,
    documents: await buildDeployIamPolicies(validateAndPlanEnvironment(disposable), TEST_STATE_BACKEND),
  };
  await stack.configure(disposable);
  await record(() => stack.up({ policies: false }));
  await record(() => stack.destroy({ policies: false }));
  states = { before, during, after: await readVpc() };
});

afterAll(() => {
  moto?.stop();
  removeStacks();
});

test("the pack passes, and the control plane nodes are in the team's subnets", () => {
  expect(created.log.policyPacks).toEqual(["palisade"]);
  expect(created.log.violations.filter(({ level }) => level === "mandatory")).toEqual([]);
  expect(states.during.interfaces.map(({ PrivateIpAddress }) => PrivateIpAddress)).toEqual(
    expect.arrayContaining(deployment.plan.controlPlane.nodes.map(({ address }) => address)),
  );
});

test("the VPC is unchanged while the cluster runs, and after its destroy", () => {
  expect(states.during.owned).toEqual(states.before.owned);
  expect(states.during.groups).toEqual(expect.arrayContaining(states.before.groups));
  expect(states.after).toEqual(states.before);
});

test("IAM allows the deploy role every request", () => {
  expect(exchanges.length).toBeGreaterThan(400);
  expect(new Audit(deployment).review("deploy", exchanges).problems).toEqual([]);
});
