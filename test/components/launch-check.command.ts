/** Zones differ in the instance types that they offer, so the launch check tries each zone whose node would change. */
import { log } from "@pulumi/pulumi";
import type { ClusterWatch } from "../../components/run/cluster-watch";
import { checkControlPlaneCanLaunch } from "../../components/run/launch-check";
import { buildConfigSnapshotFromPlan } from "../../model/change/config-snapshot";
import { getTierPlan } from "../../model/network/network";
import type { SubnetPlan } from "../../model/network/subnet-tiers";
import { AwsApi, nest, reject } from "../rigs/aws-api/aws-api";
import { planEditedSample } from "../support/model/change/edited-configs";

const { plan } = planEditedSample({ "controlPlane.instanceType": "m6i.large" });
const deployed = planEditedSample({}).plan;
const configuration = buildConfigSnapshotFromPlan(deployed, false);
let aws: AwsApi;
/** The error codes of dry runs by subnet. Each subnet has its zone's letter as its ID, like the node that is in it. */
let codes: Readonly<Record<string, string>>;
let tried: string[];
let subnets: readonly SubnetPlan[];

function check(given: typeof codes, held: readonly string[] = [], planned = plan): Promise<void> {
  [codes, tried] = [given, []];
  const watch = {
    deployed: { configuration },
    roll: { clusterExists: true, held: new Set(held) },
    before: (identity: string) => ({ instance: `i-${identity}` }),
  };
  return checkControlPlaneCanLaunch(planned, watch as unknown as ClusterWatch, {});
}

beforeAll(async () => {
  aws = await AwsApi.start({
    "ec2:DescribeImages": () => nest("Response imagesSet item imageState", "available"),
    "ec2:DescribeInstances": ({ parameters }) => {
      const identity = parameters.get("InstanceId.1")?.at(-1) ?? "";
      const { address = "", zone = "" } = deployed.controlPlane.nodes.find((one) => one.identity === identity) ?? {};
      const fields = {
        vpcId: "vpc-1",
        subnetId: identity,
        privateIpAddress: address,
        "placement availabilityZone": zone,
      };
      const instance = Object.entries(fields).map(([path, value]) => nest(path, value));
      return nest("Response reservationSet item instancesSet item", instance.join(""));
    },
    "ec2:DescribeSubnets": ({ parameters }) => {
      const values = [...parameters.values()];
      const found = subnets.filter(({ cidr }) => values.includes("vpc-1") && values.includes(cidr));
      return nest("Response subnetSet", found.map(({ zoneKey }) => nest("item subnetId", zoneKey)).join(""));
    },
    "ec2:RunInstances": ({ parameters }) => {
      const subnet = parameters.get("NetworkInterface.1.SubnetId") ?? "";
      tried.push(subnet);
      return reject(400, codes[subnet] ?? "DryRunOperation");
    },
  });
  delete process.env["AWS_PROFILE"];
  Object.assign(process.env, aws.variables);
});
afterAll(() => aws.stop());
beforeEach(() => {
  subnets = getTierPlan(deployed.network, "control-plane").subnets;
});

it.each(["a", "b", "c"])("rejects a type that zone %s lacks", async (zone) => {
  await expect(check({ [zone]: "Unsupported" })).rejects.toThrow(`in eu-central-1${zone} (Unsupported`);
});

it("tries only the zones whose nodes the run changes", async () => {
  await check({ b: "Unsupported" }, ["b"]);
  expect(tried.toSorted()).toEqual(["a", "c"]);
});

it("checks the other zones if one gives no result", async () => {
  await expect(check({ a: "Blocked", c: "Unsupported" })).rejects.toThrow("in eu-central-1c");
});

describe("a node that moves from zone a to zone b", () => {
  const zones = ["eu-central-1b", "eu-central-1a", "eu-central-1c"];
  const moved = planEditedSample({ "controlPlane.placement": zones }).plan;
  const checkMove = (given: typeof codes) => check(given, ["b", "c"], moved);

  it("is rejected if the new zone lacks its type", async () => {
    await expect(checkMove({ b: "Unsupported" })).rejects.toThrow("in eu-central-1b (Unsupported");
  });

  it("may leave a zone that lacks its type", async () => {
    await checkMove({ a: "Unsupported" });
    expect(tried).toEqual(["b"]);
  });

  it("is not checked, with a warning, if the run creates the new zone's subnet", async () => {
    subnets = [];
    const warn = jest.spyOn(log, "warn").mockResolvedValue();
    await checkMove({ a: "Unsupported" });
    expect([tried, warn.mock.calls]).toEqual([
      [],
      [[expect.stringContaining("subnet in eu-central-1b doesn't exist")]],
    ]);
    warn.mockRestore();
  });
});
