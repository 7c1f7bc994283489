/** Two roles and one row: what is more, what is less, and what is not known. */

import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { networkMatchesPortMatrixPolicy } from "../../../policy/network/reachability";
import {
  createEnvironmentResource,
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createInstanceResource, createSubnetResource, vpcResource } from "../../support/policy/network-fixture";
import { EGRESS_RULE_TOKEN, INGRESS_RULE_TOKEN, SECURITY_GROUP_TOKEN } from "../../support/policy/openings";

const MATRIX = {
  flows: [["web", "store", "tcp", 5432, 5432]],
  networks: {},
  segments: { web: "inside", store: "inside" },
};
const tags = (role: string) => ({ "palisade:role": role });
const inside = createSubnetResource("inside", { cidrBlock: "10.0.0.0/24", tags: { "palisade:segment": "inside" } });
const group = (role: string) =>
  createResource(SECURITY_GROUP_TOKEN, role, { vpcId: toResourceId("vpc"), tags: tags(role) });
const node = (role: string, inputs: FixtureProperties = {}) =>
  createInstanceResource(
    {
      subnetId: toResourceId("inside"),
      vpcSecurityGroupIds: [toResourceId(role)],
      associatePublicIpAddress: false,
      ...inputs,
    },
    `${role}-node`,
  );
const rule = (type: string, name: string, own: string, other: string, port = 5432) =>
  createResource(type, name, {
    securityGroupId: toResourceId(own),
    referencedSecurityGroupId: toResourceId(other),
    ipProtocol: "tcp",
    fromPort: port,
    toPort: port,
  });
const BASE: readonly UntypedStateResource[] = [
  vpcResource,
  inside,
  group("web"),
  group("store"),
  node("web"),
  node("store"),
];
const OPEN = [rule(EGRESS_RULE_TOKEN, "out", "web", "store"), rule(INGRESS_RULE_TOKEN, "in", "store", "web")];
const withMatrix = (...resources: readonly UntypedStateResource[]) =>
  getPolicyReport(
    networkMatchesPortMatrixPolicy,
    createEnvironmentResource({ portMatrix: MATRIX }),
    ...BASE,
    ...resources,
  );

test("a network that equals its matrix passes", () => {
  expect(withMatrix(...OPEN)).toEqual(PASSED_REPORT);
});

test("a stack without Palisade's component or a network isn't evaluated", () => {
  expect(getPolicyReport(networkMatchesPortMatrixPolicy, ...BASE, ...OPEN)).toEqual(NOT_APPLICABLE_REPORT);
  expect(getPolicyReport(networkMatchesPortMatrixPolicy, createEnvironmentResource({ portMatrix: MATRIX }))).toEqual(
    NOT_APPLICABLE_REPORT,
  );
});

test.each([
  ["none", {}],
  ["one that is not known", { portMatrix: UNKNOWN_STRING }],
  ["one with a row that is none", { portMatrix: { ...MATRIX, flows: [["web", "store", "tcp", "5432"]] } }],
])("an environment that registers %s is undecided", (_, facts) => {
  expect(getPolicyReport(networkMatchesPortMatrixPolicy, createEnvironmentResource(facts), ...BASE, ...OPEN)).toEqual(
    toUndecidedReport(
      "environment: the list of connections that the cluster needs is missing from the Environment component, or is incomplete",
    ),
  );
});

test("names what opens a flow outside the matrix", () => {
  const more = [
    rule(EGRESS_RULE_TOKEN, "more-out", "store", "web", 22),
    rule(INGRESS_RULE_TOKEN, "more-in", "web", "store", 22),
  ];
  expect(withMatrix(...OPEN, ...more)).toEqual(
    toFailedReport(
      "more-in: store reaches web on 22/tcp, but neither the cluster nor a setting in the stack file needs that connection; it is allowed by more-out, more-in",
    ),
  );
});

test("names the hop that blocks a flow that the matrix has", () => {
  const [out] = OPEN;
  expect(withMatrix(...(out === undefined ? [] : [out]))).toEqual(
    toFailedReport(
      "store: web does not reach store on 5432/tcp, because of ingress rules of security group store, but the cluster or a setting in the stack file needs that connection",
    ),
  );
});

test("is undecided for a flow with an unknown rule", () => {
  const hidden = createResource(INGRESS_RULE_TOKEN, "hidden", {
    securityGroupId: toResourceId("web"),
    ipProtocol: "tcp",
    fromPort: 22,
    toPort: 22,
    cidrIpv4: UNKNOWN_STRING,
  });
  expect(withMatrix(...OPEN, rule(EGRESS_RULE_TOKEN, "out-22", "store", "web", 22), hidden)).toEqual(
    toUndecidedReport(
      "hidden: store may reach web on 22/tcp, because of ingress rules of security group web (hidden), but neither the cluster nor a setting in the stack file needs that connection",
    ),
  );
});

test("an interface outside the role's subnets doesn't have the role", () => {
  const elsewhere = createSubnetResource("elsewhere", { cidrBlock: "10.0.1.0/24" });
  const guest = createInstanceResource(
    {
      subnetId: toResourceId("elsewhere"),
      vpcSecurityGroupIds: [toResourceId("web")],
      associatePublicIpAddress: false,
    },
    "guest",
  );
  expect(withMatrix(...OPEN, elsewhere, guest)).toEqual(
    toFailedReport(
      "in: guest reaches store on 5432/tcp, but neither the cluster nor a setting in the stack file needs that connection; it is allowed by out, in",
    ),
  );
});

test("VPN clients aren't nodes, whatever group their endpoint has", () => {
  const clientVpnEndpointId = toResourceId("vpn");
  const vpn = [
    createResource("aws:ec2clientvpn/endpoint:Endpoint", "vpn", {
      securityGroupIds: [toResourceId("web")],
      tags: tags("web"),
    }),
    createResource("aws:ec2clientvpn/networkAssociation:NetworkAssociation", "association", {
      clientVpnEndpointId,
      subnetId: toResourceId("inside"),
    }),
  ];
  const everybody = createResource("aws:ec2clientvpn/authorizationRule:AuthorizationRule", "everybody", {
    clientVpnEndpointId,
    targetNetworkCidr: "0.0.0.0/0",
    authorizeAllGroups: true,
  });
  expect(withMatrix(...OPEN, ...vpn)).toEqual(PASSED_REPORT);
  expect(withMatrix(...OPEN, ...vpn, everybody)).toEqual(
    toFailedReport(
      "in: vpn-clients reaches store on 5432/tcp, but neither the cluster nor a setting in the stack file needs that connection; it is allowed by everybody, out, in",
    ),
  );
});

test("a group without interfaces is in the subnets of its role", () => {
  const planned = BASE.filter(({ urn }) => !urn.endsWith("web-node"));
  const facts = createEnvironmentResource({ portMatrix: MATRIX });
  expect(getPolicyReport(networkMatchesPortMatrixPolicy, facts, ...planned, ...OPEN)).toEqual(PASSED_REPORT);
  expect(getPolicyReport(networkMatchesPortMatrixPolicy, facts, ...planned).outcome).toBe("fail");
});
