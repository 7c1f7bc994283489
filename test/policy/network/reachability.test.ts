/** Two roles and one row: what is more, what is less, and what is not known. */

import type { StateResource } from "../../../cli/evaluate/state-view";
import { reachability } from "../../../policy/network/reachability";
import {
  environment,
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
import { instance, subnet, vpc } from "../../support/policy/network-fixture";
import { EGRESS_RULE, GROUP, INGRESS_RULE } from "../../support/policy/openings";

const MATRIX = {
  flows: [["web", "store", "tcp", 5432, 5432]],
  networks: {},
  segments: { web: "inside", store: "inside" },
};
const tags = (role: string) => ({ "palisade:role": role });
const inside = subnet("inside", { cidrBlock: "10.0.0.0/24", tags: { "palisade:segment": "inside" } });
const group = (role: string) => resource(GROUP, role, { vpcId: idOf("vpc"), tags: tags(role) });
const node = (role: string, inputs: Inputs = {}) =>
  instance(
    { subnetId: idOf("inside"), vpcSecurityGroupIds: [idOf(role)], associatePublicIpAddress: false, ...inputs },
    `${role}-node`,
  );
const rule = (type: string, name: string, own: string, other: string, port = 5432) =>
  resource(type, name, {
    securityGroupId: idOf(own),
    referencedSecurityGroupId: idOf(other),
    ipProtocol: "tcp",
    fromPort: port,
    toPort: port,
  });
const BASE: readonly StateResource[] = [vpc, inside, group("web"), group("store"), node("web"), node("store")];
const OPEN = [rule(EGRESS_RULE, "out", "web", "store"), rule(INGRESS_RULE, "in", "store", "web")];
const withMatrix = (...resources: readonly StateResource[]) =>
  told(reachability, environment({ portMatrix: MATRIX }), ...BASE, ...resources);

test("a network that equals its matrix passes", () => {
  expect(withMatrix(...OPEN)).toEqual(PASS);
});

test("a stack without Palisade's component or a network isn't judged", () => {
  expect(told(reachability, ...BASE, ...OPEN)).toEqual(NOT_APPLICABLE);
  expect(told(reachability, environment({ portMatrix: MATRIX }))).toEqual(NOT_APPLICABLE);
});

test.each([
  ["none", {}],
  ["one that is not known", { portMatrix: UNKNOWN }],
  ["one with a row that is none", { portMatrix: { ...MATRIX, flows: [["web", "store", "tcp", "5432"]] } }],
])("an environment that registers %s is undecided", (_, facts) => {
  expect(told(reachability, environment(facts), ...BASE, ...OPEN)).toEqual(
    undecided("environment: the environment does not say its port matrix, or not all of it"),
  );
});

test("names what opens a flow outside the matrix", () => {
  const more = [rule(EGRESS_RULE, "more-out", "store", "web", 22), rule(INGRESS_RULE, "more-in", "web", "store", 22)];
  expect(withMatrix(...OPEN, ...more)).toEqual(
    failed("more-in: store reaches web on 22/tcp, which the port matrix does not have, by more-out, more-in"),
  );
});

test("names the hop that blocks a flow that the matrix has", () => {
  const [out] = OPEN;
  expect(withMatrix(...(out === undefined ? [] : [out]))).toEqual(
    failed(
      "store: web does not reach store on 5432/tcp, which the port matrix has, because of ingress rules of security group store",
    ),
  );
});

test("is undecided for a flow with an unknown rule", () => {
  const hidden = resource(INGRESS_RULE, "hidden", {
    securityGroupId: idOf("web"),
    ipProtocol: "tcp",
    fromPort: 22,
    toPort: 22,
    cidrIpv4: UNKNOWN,
  });
  expect(withMatrix(...OPEN, rule(EGRESS_RULE, "out-22", "store", "web", 22), hidden)).toEqual(
    undecided(
      "hidden: store may reach web on 22/tcp, which the port matrix does not have: ingress rules of security group web (hidden)",
    ),
  );
});

test("an interface outside the role's subnets doesn't have the role", () => {
  const elsewhere = subnet("elsewhere", { cidrBlock: "10.0.1.0/24" });
  const guest = instance(
    { subnetId: idOf("elsewhere"), vpcSecurityGroupIds: [idOf("web")], associatePublicIpAddress: false },
    "guest",
  );
  expect(withMatrix(...OPEN, elsewhere, guest)).toEqual(
    failed("in: guest reaches store on 5432/tcp, which the port matrix does not have, by out, in"),
  );
});

test("VPN clients aren't nodes, whatever group their endpoint has", () => {
  const clientVpnEndpointId = idOf("vpn");
  const vpn = [
    resource("aws:ec2clientvpn/endpoint:Endpoint", "vpn", { securityGroupIds: [idOf("web")], tags: tags("web") }),
    resource("aws:ec2clientvpn/networkAssociation:NetworkAssociation", "association", {
      clientVpnEndpointId,
      subnetId: idOf("inside"),
    }),
  ];
  const everybody = resource("aws:ec2clientvpn/authorizationRule:AuthorizationRule", "everybody", {
    clientVpnEndpointId,
    targetNetworkCidr: "0.0.0.0/0",
    authorizeAllGroups: true,
  });
  expect(withMatrix(...OPEN, ...vpn)).toEqual(PASS);
  expect(withMatrix(...OPEN, ...vpn, everybody)).toEqual(
    failed("in: vpn-clients reaches store on 5432/tcp, which the port matrix does not have, by everybody, out, in"),
  );
});

test("a group without interfaces is in the subnets of its role", () => {
  const planned = BASE.filter(({ urn }) => !urn.endsWith("web-node"));
  const facts = environment({ portMatrix: MATRIX });
  expect(told(reachability, facts, ...planned, ...OPEN)).toEqual(PASS);
  expect(told(reachability, facts, ...planned).outcome).toBe("fail");
});
