import type { StateResource } from "../../../cli/evaluate/state-view";
import {
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import {
  associate,
  EIP,
  INTERFACE,
  inNetwork,
  instance,
  SCALING_GROUP,
  subnet,
  TEMPLATE,
  TO_INTERNET,
} from "../../support/policy/network-fixture";

const PUBLIC = "node: must not have a public address";

describe("instances", () => {
  test("pass in a private subnet, directly or through a separate interface", () => {
    expect(inNetwork(instance({ subnetId: idOf("private") }))).toEqual(PASS);
    expect(inNetwork(instance({ subnetId: idOf("private"), associatePublicIpAddress: false }))).toEqual(PASS);
    const own = resource(INTERFACE, "own", { subnetId: idOf("private") });
    expect(inNetwork(own, instance({ primaryNetworkInterface: { networkInterfaceId: idOf("own") } }))).toEqual(PASS);
    expect(inNetwork(own, instance({ networkInterfaces: [{ networkInterfaceId: idOf("own") }] }))).toEqual(PASS);
  });

  test("fail in a public subnet", () => {
    expect(inNetwork(instance({ subnetId: idOf("public") }))).toEqual(failed(`node: ${TO_INTERNET}`));
  });

  test.each([true, "true"])("fail with a public address of their own (%j)", (associatePublicIpAddress) => {
    expect(inNetwork(instance({ subnetId: idOf("private"), associatePublicIpAddress }))).toEqual(failed(PUBLIC));
  });

  test("fail in a subnet that gives public addresses at launch", () => {
    const giving = subnet("giving", { mapPublicIpOnLaunch: true });
    expect(inNetwork(giving, associate("giving", idOf("inside")), instance({ subnetId: idOf("giving") }))).toEqual(
      failed(PUBLIC),
    );
  });

  test.each<[string, Inputs, readonly StateResource[]]>([
    ["its primary interface", { primaryNetworkInterface: { networkInterfaceId: idOf("own") } }, []],
    [
      "an interface attached beside it",
      { subnetId: idOf("private") },
      [
        resource("aws:ec2/networkInterfaceAttachment:NetworkInterfaceAttachment", "attachment", {
          instanceId: idOf("node"),
          networkInterfaceId: idOf("own"),
        }),
      ],
    ],
  ])("fail in a public subnet through %s", (_, inputs, more) => {
    const own = resource(INTERFACE, "own", { subnetId: idOf("public") });
    expect(inNetwork(own, ...more, instance(inputs))).toEqual(failed(`node: ${TO_INTERNET}`));
  });

  test.each<[string, string, Inputs]>([
    ["Eip.instance", EIP, { instance: idOf("node") }],
    ["EipAssociation.instanceId", "aws:ec2/eipAssociation:EipAssociation", { instanceId: idOf("node") }],
  ])("fail with an elastic address through %s, but not for that of a NAT gateway", (_, type, inputs) => {
    const node = instance({ subnetId: idOf("private") });
    expect(inNetwork(node, resource(type, "address", inputs))).toEqual(failed(PUBLIC));
    const nat = resource(EIP, "nat", { domain: "vpc" }, { outputs: { instance: UNKNOWN, networkInterface: UNKNOWN } });
    expect(inNetwork(nat, node)).toEqual(PASS);
  });
});

describe("scaling groups", () => {
  const groupIn = (vpcZoneIdentifiers: unknown) =>
    resource(SCALING_GROUP, "workers", { vpcZoneIdentifiers, launchTemplate: { id: idOf("pool") } });
  const template = (inputs: Inputs = {}) => resource(TEMPLATE, "pool", inputs);

  test("are judged by each subnet", () => {
    expect(inNetwork(template(), groupIn([idOf("private")]))).toEqual(PASS);
    expect(inNetwork(template(), groupIn([idOf("private"), idOf("public")]))).toEqual(
      failed(`workers: ${TO_INTERNET}`),
    );
  });

  test("fail for a template that gives public addresses", () => {
    const open = template({ networkInterfaces: [{ associatePublicIpAddress: "true" }] });
    expect(inNetwork(open, groupIn([idOf("private")]))).toEqual(failed("workers: must not have a public address"));
  });

  test("cannot be judged without a subnet, or in an unknown one", () => {
    const elsewhere = undecided("workers: is in a subnet that is not in the stack or not known");
    const closed = template({ networkInterfaces: [{ associatePublicIpAddress: false }] });
    expect(inNetwork(closed, groupIn(["subnet-elsewhere"]))).toEqual(elsewhere);
    expect(inNetwork(closed, groupIn(UNKNOWN))).toEqual(elsewhere);
    expect(inNetwork(closed, groupIn(undefined))).toEqual(
      undecided("workers: names no subnet, so AWS chooses one, which may be public"),
    );
  });
});

test("a network without nodes isn't judged", () => {
  expect(inNetwork(resource(EIP, "address"), resource(INTERFACE, "own", { subnetId: idOf("public") }))).toEqual(
    NOT_APPLICABLE,
  );
});
