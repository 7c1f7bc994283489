import type { StateResource } from "../../../cli/evaluate/state-view";
import { segments } from "../../../policy/network/interfaces";
import {
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { INSTANCE, INTERFACE, SCALING_GROUP, SUBNET, TEMPLATE } from "../../support/policy/network-fixture";
import { GROUP } from "../../support/policy/openings";

const NAMES = ["control-plane", "worker", "management", "balancer"];
const network = NAMES.flatMap((name) => [resource(SUBNET, `${name}-net`), resource(GROUP, `${name}-group`)]);
const tagged = (role: string) => ({ tags: { "palisade:role": role } });
const at = (name: string) => ({ subnetId: idOf(`${name}-net`), vpcSecurityGroupIds: [idOf(`${name}-group`)] });
const controlPlane = resource(INSTANCE, "control-plane", { ...tagged("control-plane"), ...at("control-plane") });
const judged = (...resources: readonly StateResource[]) => told(segments, ...network, controlPlane, ...resources);

const worker = (inputs: Inputs = {}) =>
  resource(TEMPLATE, "worker", { ...tagged("worker"), vpcSecurityGroupIds: [idOf("worker-group")], ...inputs });
const workers = (subnet: string, inputs: Inputs = { launchTemplate: { id: idOf("worker") } }) =>
  resource(SCALING_GROUP, "workers", { vpcZoneIdentifiers: [idOf(subnet)], ...inputs });

describe("segments", () => {
  test("pass if each part has its own", () => {
    const bastion = resource(INSTANCE, "bastion", { ...tagged("bastion"), ...at("management") });
    const balancer = resource("aws:lb/loadBalancer:LoadBalancer", "api", {
      subnets: [idOf("balancer-net")],
      securityGroups: [idOf("balancer-group")],
    });
    expect(judged(worker(), workers("worker-net"), bastion, balancer)).toEqual(PASS);
  });

  test.each<[string, Inputs]>([
    ["vpcSecurityGroupIds", { vpcSecurityGroupIds: [idOf("control-plane-group")] }],
    ["networkInterfaces", { networkInterfaces: [{ securityGroups: [idOf("control-plane-group")] }] }],
  ])("fail if workers get the control planes' group through %s", (_, inputs) => {
    expect(judged(worker(inputs), workers("worker-net"))).toEqual(
      failed("control-plane-group: is shared by control plane nodes and workers"),
    );
  });

  test.each<[string, Inputs]>([
    ["its template", { launchTemplate: { id: idOf("worker") } }],
    [
      "a mixed policy",
      {
        mixedInstancesPolicy: { launchTemplate: { launchTemplateSpecification: { launchTemplateId: idOf("worker") } } },
      },
    ],
  ])("fail if a scaling group, recognised by %s, is in the control planes' subnet", (_, inputs) => {
    expect(judged(worker(), workers("control-plane-net", inputs))).toEqual(
      failed("control-plane-net: is shared by control plane nodes and workers"),
    );
  });

  test("fail through a separate interface", () => {
    const own = resource(INTERFACE, "own", {
      subnetId: idOf("worker-net"),
      securityGroups: [idOf("control-plane-group")],
    });
    const node = resource(INSTANCE, "node", {
      ...tagged("worker"),
      primaryNetworkInterface: { networkInterfaceId: idOf("own") },
    });
    expect(judged(own, node)).toEqual(failed("control-plane-group: is shared by control plane nodes and workers"));
  });

  test.each<[string, string, Inputs, string]>([
    ["the bastion", INSTANCE, { ...tagged("bastion"), subnetId: idOf("control-plane-net") }, "administration"],
    [
      "a load balancer",
      "aws:lb/loadBalancer:LoadBalancer",
      { subnetMappings: [{ subnetId: idOf("control-plane-net") }] },
      "load balancers",
    ],
  ])("fail if %s is in the control planes' subnet", (_, type, inputs, part) => {
    const parts = [part, "control plane nodes"].sort().join(" and ");
    expect(judged(resource(type, "other", inputs))).toEqual(failed(`control-plane-net: is shared by ${parts}`));
  });

  test("recognise nodes without tags by their machine configuration", () => {
    const node = (name: string, type: string) =>
      resource(INSTANCE, name, {
        userData: `version: v1alpha1\nmachine:\n  type: ${type}\ncluster: {}\n`,
        subnetId: `subnet-of-${name}`,
        vpcSecurityGroupIds: ["sg-of-all"],
      });
    expect(told(segments, node("first", "controlplane"), node("second", "worker"))).toEqual(
      failed("first: has a security group from outside the stack that is shared by control plane nodes and workers"),
    );
  });

  test("cannot be judged if subnets or groups are not known", () => {
    expect(judged(worker({ vpcSecurityGroupIds: [UNKNOWN] }), workers("worker-net"))).toEqual(
      undecided("worker: its security groups are not known"),
    );
    expect(
      judged(worker(), workers("worker-net", { vpcZoneIdentifiers: UNKNOWN, launchTemplate: { id: idOf("worker") } })),
    ).toEqual(undecided("worker: its subnets are not known"));
  });

  test("are found through the engine's references before there are ids", () => {
    const group = resource(GROUP, "one", {}, { id: null });
    const node = (role: string) =>
      resource(
        INSTANCE,
        role,
        { ...tagged(role), vpcSecurityGroupIds: [UNKNOWN] },
        { id: null, refersTo: { vpcSecurityGroupIds: [group] } },
      );
    expect(told(segments, group, node("control-plane"), node("worker"))).toEqual(
      failed("one: is shared by control plane nodes and workers"),
    );
  });

  test("are not judged without nodes", () => {
    const balancer = resource("aws:lb/loadBalancer:LoadBalancer", "web", { subnets: [idOf("worker-net")] });
    expect(told(segments, ...network, balancer, resource(INSTANCE, "web", at("worker")))).toEqual(NOT_APPLICABLE);
  });
});
