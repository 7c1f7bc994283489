import { EC2 } from "@aws-sdk/client-ec2";
import { createClient } from "../../operations/aws-client";
import { explainWhyEc2LaunchWouldFail } from "../../operations/trial-launch";
import { Account } from "../rigs/drills/account";
import { type Moto, type Reply, startMoto } from "../rigs/drills/moto";
import { planOf } from "../rigs/drills/site";
import { describeImage } from "../rigs/providers/moto-gaps";

const plan = planOf({});
let moto: Moto;
let account: Account;
let instance: string;
let request: string;
let replies: Readonly<Record<string, Reply | undefined>>;

function fail(code: string): Reply {
  return { status: 400, text: `<Response><Errors><Error><Code>${code}</Code></Error></Errors></Response>` };
}

function check(given: typeof replies): Promise<string | undefined> {
  replies = given;
  const settings = { ...moto.settings, endpoint: moto.address };
  const client = createClient(
    class extends EC2 {
      constructor() {
        super(settings);
      }
    },
  );
  return explainWhyEc2LaunchWouldFail(client, plan, "ami-0123456789abcdef1", instance).finally(() => client.destroy());
}

beforeAll(async () => {
  moto = await startMoto(plan.account, undefined, (call) => {
    request = decodeURIComponent(call.body.toString());
    return call.action === "ec2:DescribeImages" && !(call.action in replies)
      ? describeImage(call)
      : replies[call.action];
  });
  const [first = "", second = ""] = plan.controlPlane.nodes.map(({ address }) => address);
  account = new Account(plan, moto);
  await account.create(second);
  instance = await account.runInstance(first, "a");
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
