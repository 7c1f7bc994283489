import { ComponentResource, type ResourceTransformation } from "@pulumi/pulumi";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { ControlPlane } from "../../components/nodes/control-plane";
import { computeControlPlaneConfigDigests } from "../../components/nodes/machine-configs";
import { parseClusterTarget } from "../../model/control-plane/cluster-target";
import { ProgramRecording } from "../support/components/recording";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { readTestStackFile } from "../support/stack/test-environments";

const [A, B, C] = ["eu-central-1a", "eu-central-1b", "eu-central-1c"] as const;

function plan(unavailableZone?: string, zones: readonly string[] = [A, B, C]) {
  return validateAndPlanEnvironment(
    changeStackFileSection(readTestStackFile("staging"), "account", { zones, unavailableZone }),
  ).plan;
}

it.each([
  [undefined, "1-2 1-1 0-1", "a", "a"],
  [A, "0-0 1-2 1-2", "ab", "b"],
  [B, "1-2 0-0 1-2", "a", "a"],
])("without %s, groups have the sizes %s, and NAT gateways are in %s", (zone, sizes, gateways, used) => {
  const { workers, network, machines } = plan(zone);
  expect(workers.map(({ min, max }) => `${min}-${max}`).join(" ")).toBe(sizes);
  expect(network.natZoneKeys.join("")).toBe(gateways);
  expect(network.routeTables.find(({ key }) => key === "worker-c")?.routes).toContainEqual({
    cidr: "0.0.0.0/0",
    target: { kind: "nat-gateway", zoneKey: used },
  });
  expect(computeControlPlaneConfigDigests(machines)).toEqual(computeControlPlaneConfigDigests(plan().machines));
});

it("tells the reconcile function which node to leave alone", () => {
  const nodes = plan(B).reconcile.target.controlPlanes.map((node) => ({
    ...node,
    configSecret: `arn:aws:secretsmanager:eu-central-1:111122223333:secret:${node.identity}`,
  }));
  const target = parseClusterTarget(JSON.stringify({ ...plan(B).reconcile.target, controlPlanes: nodes }));
  expect(target.controlPlanes.map(({ isUnavailable }) => isUnavailable)).toEqual([undefined, true, undefined]);
});

it("rejects another zone, and the only one", () => {
  expect(() => plan(C, [A, B])).toThrow("unavailableZone: is not in account.zones");
  expect(() => plan(A, [A])).toThrow("unavailableZone: is the only zone");
});

it.each([
  [A, true, ["b", "c"]],
  [A, false, ["a held", "b", "c"]],
  [undefined, true, ["a", "b", "c"]],
])("without %s and with absent nodes %s, declares the instances %j", async (zone, isAbsent, expected) => {
  const { controlPlane, bootFirewall } = plan(zone);
  const declared: string[] = [];
  const record: ResourceTransformation = ({ type, name, opts }) => {
    if (type.endsWith(":Instance"))
      declared.push(`${name.at(-1)}${opts.ignoreChanges?.includes("ami") ? " held" : ""}`);
    return undefined;
  };
  const recording = await ProgramRecording.of(() => {
    const config = new ComponentResource("test:index:Config", "config");
    new ControlPlane(
      "control-plane",
      {
        controlPlane,
        bootFirewall,
        configs: { a: config, b: config, c: config },
        subnetIds: { "control-plane-a": "subnet-a", "control-plane-b": "subnet-b", "control-plane-c": "subnet-c" },
        securityGroupId: "sg-0",
        instanceProfileName: "profile",
        volumesKeyArn: "key",
        tags: {},
        turns: { held: new Set(), isAbsent: () => isAbsent, after: (_, instance) => instance },
      },
      { transformations: [record] },
    );
  });
  expect(declared).toEqual(expected);
  expect(recording.all("aws:ec2/networkInterface:NetworkInterface")).toHaveLength(3);
});
