import type { StateResource } from "../../../cli/evaluate/state-view";
import { internetReachability } from "../../../policy/network/reachability";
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
import { associate, gateway, instance, route, subnet, TABLE, vpc } from "../../support/policy/network-fixture";
import { GROUP } from "../../support/policy/openings";

/** A subnet on the internet, by a stack of somebody else: nothing has a tag. */
const NETWORK: readonly StateResource[] = [
  vpc,
  gateway,
  subnet("public", { cidrBlock: "10.0.0.0/24" }),
  resource(TABLE, "outside", { vpcId: idOf("vpc") }),
  associate("public", idOf("outside")),
  route(idOf("outside"), { gatewayId: idOf("internet") }),
];
const group = (...ingress: readonly Inputs[]) => resource(GROUP, "web", { vpcId: idOf("vpc"), ingress });
const node = (inputs: Inputs = {}) =>
  instance({ subnetId: idOf("public"), vpcSecurityGroupIds: [idOf("web")], associatePublicIpAddress: true, ...inputs });
const everybody = { protocol: "tcp", fromPort: 0, toPort: 65535, cidrBlocks: ["0.0.0.0/0"] };
const talos = { ...everybody, fromPort: 50000, toPort: 50000 };
const inNetwork = (...resources: readonly StateResource[]) => told(internetReachability, ...NETWORK, ...resources);
const FOUND = failed("node: the internet reaches 50000/tcp (Talos API) by web");

test("a web server passes", () => {
  expect(inNetwork(group({ ...everybody, fromPort: 443, toPort: 443 }), node())).toEqual(PASS);
});

test("one public address isn't the whole internet", () => {
  expect(inNetwork(group({ ...talos, cidrBlocks: ["203.0.113.7/32"] }), node())).toEqual(PASS);
});

test("a stack without network interfaces isn't judged", () => {
  expect(inNetwork(group(talos))).toEqual(NOT_APPLICABLE);
});

test.each([
  ["a port", talos],
  ["two halves", { ...talos, cidrBlocks: ["0.0.0.0/1", "128.0.0.0/1"] }],
  ["a range", { ...talos, fromPort: 49999, toPort: 50000 }],
  ["the protocol's number", { ...talos, protocol: "6" }],
])("refuses %s", (_, rule) => {
  expect(inNetwork(group(rule), node())).toEqual(FOUND);
});

test("refuses protocol -1, and lists every port", () => {
  expect(inNetwork(group({ ...everybody, protocol: "-1", fromPort: 0, toPort: 0 }), node())).toEqual(
    failed(
      ...["50000/tcp (Talos API)", "50001/tcp (trustd)", "2379-2380/tcp (etcd)", "10250/tcp (kubelet)"].map(
        (port) => `node: the internet reaches ${port} by web`,
      ),
    ),
  );
});

test.each([
  ["no public address", [node({ associatePublicIpAddress: false })]],
  [
    "an ACL that refuses the port",
    [
      node(),
      resource("aws:ec2/networkAcl:NetworkAcl", "acl", {
        subnetIds: [idOf("public")],
        ingress: [{ ruleNo: 1, action: "allow", protocol: "tcp", fromPort: 443, toPort: 443, cidrBlock: "0.0.0.0/0" }],
        egress: [{ ruleNo: 1, action: "allow", protocol: "-1", fromPort: 0, toPort: 0, cidrBlock: "0.0.0.0/0" }],
      }),
    ],
  ],
  [
    "an ACL that refuses answers",
    [
      node(),
      resource("aws:ec2/networkAcl:NetworkAcl", "acl", {
        subnetIds: [idOf("public")],
        ingress: [{ ruleNo: 1, action: "allow", protocol: "-1", fromPort: 0, toPort: 0, cidrBlock: "0.0.0.0/0" }],
      }),
    ],
  ],
])("passes with %s", (_, resources) => {
  expect(inNetwork(group(talos), ...resources)).toEqual(PASS);
});

const balanced = (inputs: Inputs = {}): readonly StateResource[] => [
  node({ associatePublicIpAddress: false }),
  resource("aws:lb/loadBalancer:LoadBalancer", "front", {
    loadBalancerType: "network",
    subnets: [idOf("public")],
    ...inputs,
  }),
  resource("aws:lb/targetGroup:TargetGroup", "targets", { protocol: "TCP", port: 50000 }),
  resource("aws:lb/targetGroupAttachment:TargetGroupAttachment", "target", {
    targetGroupArn: idOf("targets"),
    targetId: idOf("node"),
  }),
  resource("aws:lb/listener:Listener", "https", {
    loadBalancerArn: idOf("front"),
    protocol: "TCP",
    port: 443,
    defaultActions: [{ type: "forward", forward: { targetGroups: [{ arn: idOf("targets") }] } }],
  }),
];
const BEHIND = failed("node: the internet reaches 50000/tcp (Talos API) by https, web");

test("refuses a balancer that forwards 443 to 50000", () => {
  expect(inNetwork(group(talos), ...balanced())).toEqual(BEHIND);
  expect(inNetwork(group(talos), ...balanced({ internal: true }))).toEqual(PASS);
});

test("is undecided for unknown values", () => {
  const list = { ...talos, cidrBlocks: [], prefixListIds: ["pl-other"] };
  expect(inNetwork(group(list), node())).toEqual(
    undecided("node: the internet may reach 50000/tcp (Talos API): ingress rules of security group web"),
  );
  expect(inNetwork(group(talos), node({ associatePublicIpAddress: UNKNOWN }))).toEqual(
    undecided(
      "node: the internet may reach 50000/tcp (Talos API): public address node: it is not known whether it has one",
    ),
  );
});

test("follows references to resources without ids yet", () => {
  const web = resource(GROUP, "web", { ingress: [talos] }, { id: null });
  const place = resource(
    "aws:ec2/subnet:Subnet",
    "new",
    { vpcId: idOf("vpc"), cidrBlock: "10.0.9.0/24" },
    { id: null },
  );
  const link = resource(
    "aws:ec2/routeTableAssociation:RouteTableAssociation",
    "new",
    { subnetId: UNKNOWN, routeTableId: idOf("outside") },
    { refersTo: { subnetId: [place] } },
  );
  const made = resource(
    "aws:ec2/instance:Instance",
    "node",
    { subnetId: UNKNOWN, vpcSecurityGroupIds: [UNKNOWN], associatePublicIpAddress: true },
    { id: null, refersTo: { subnetId: [place], vpcSecurityGroupIds: [web] } },
  );
  expect(inNetwork(web, place, link, made)).toEqual(FOUND);
});
