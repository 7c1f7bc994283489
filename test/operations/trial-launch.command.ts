import { EC2 } from "@aws-sdk/client-ec2";
import { getTierPlan } from "../../model/network/network";
import type { ControlPlaneNodePlan } from "../../model/nodes";
import { createClient } from "../../operations/aws-client";
import { explainWhyEc2LaunchWouldFail } from "../../operations/trial-launch";
import { Account } from "../rigs/drills/account";
import { type Moto, type Reply, startMoto } from "../rigs/drills/moto";
import { planOf } from "../rigs/drills/site";
import { describeImage } from "../rigs/providers/moto-gaps";

const plan = planOf({});
const [first, second] = plan.controlPlane.nodes as [ControlPlaneNodePlan, ControlPlaneNodePlan];
let moto: Moto;
let account: Account;
let instance: string;
let request: string;
let replies: Readonly<Record<string, Reply | undefined>>;

function fail(code: string): Reply {
  return { status: 400, text: `<Response><Errors><Error><Code>${code}</Code></Error></Errors></Response>` };
}

function check(
  given: typeof replies,
  replacement = { node: first, instanceId: instance },
): Promise<string | undefined> {
  replies = given;
  const settings = { ...moto.settings, endpoint: moto.address };
  const client = createClient(
    class extends EC2 {
      constructor() {
        super(settings);
      }
    },
  );
  return explainWhyEc2LaunchWouldFail(client, plan, "ami-0123456789abcdef1", replacement).finally(() =>
    client.destroy(),
  );
}

beforeAll(async () => {
  moto = await startMoto(plan.account, undefined, (call) => {
    request = decodeURIComponent(call.body.toString());
    return call.action === "ec2:DescribeImages" && !(call.action in replies)
      ? describeImage(call)
      : replies[call.action];
  });
  account = new Account(plan, moto);
  await account.create(second.address);
  instance = await account.runInstance(first.address, "a");
}, 180_000);
afterAll(() => moto.stop());

it("accepts a launch, and launches nothing", async () => {
  expect(await check({})).toBeUndefined();
  for (const part of ["KmsKeyId=alias/", "palisade:role", "palisade:identity"]) expect(request).toContain(part);
  expect((await account.ec2.describeInstances()).Reservations).toHaveLength(1);
});

const ARM = "<imageState>available</imageState><architecture>arm64</architecture>";

it.each([
  ["is not available", { "ec2:DescribeImages": undefined }],
  ["is for arm64", { "ec2:DescribeImages": { text: `<R><imagesSet><item>${ARM}</item></imagesSet></R>` } }],
  ["UnauthorizedOperation", { "ec2:RunInstances": fail("UnauthorizedOperation") }],
])("reports: %s", async (problem, given) => {
  expect(await check(given)).toContain(problem);
});

it("gives no verdict if it may not look", async () => {
  await expect(check({ "ec2:DescribeImages": fail("UnauthorizedOperation") })).rejects.toThrow("AWS denied");
});

it("tries a node that moves in its new zone's subnet of the same VPC", async () => {
  const { ec2 } = account;
  const VpcId = (await ec2.createVpc({ CidrBlock: plan.machines.cluster.vpcCidr })).Vpc?.VpcId;
  const subnetIds = new Map<string, string | undefined>();
  for (const { zone, cidr } of getTierPlan(plan.network, "control-plane").subnets) {
    const { Subnet } = await ec2.createSubnet({ VpcId, CidrBlock: cidr, AvailabilityZone: zone });
    subnetIds.set(zone, Subnet?.SubnetId);
  }
  const launch = { ImageId: "ami-00000000000000000", MinCount: 1, MaxCount: 1, SubnetId: subnetIds.get(first.zone) };
  const instanceId = (await ec2.runInstances(launch)).Instances?.[0]?.InstanceId ?? "";
  expect(await check({}, { node: second, instanceId })).toBeUndefined();
  expect(request).toContain(`SubnetId=${subnetIds.get(second.zone)}`);
});
