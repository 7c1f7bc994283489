/** What the gate evaluates of the rules, routes and policies that a refresh copies into a team's own resources. */
import { evaluatePoliciesOnState, getStackViewForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { secretReadsLimitedPolicy } from "../../../policy/identity/role-permissions";
import { noAllPortsEgressPolicy } from "../../../policy/network/security-groups";
import type { ResourceProperties } from "../../../policy/stack/value";
import {
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  toFailedReport,
  toResourceId,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { EGRESS_RULE_TOKEN, SECURITY_GROUP_TOKEN } from "../../support/policy/openings";
import { copyMembersIntoOutputs } from "../../support/policy/refreshed-state";

const ALL_PORTS = "allows outbound traffic on every protocol or port";
const DECLARED = "10.0.0.0/16";
const ADDED = "192.0.2.0/24";

const createGroup = (egress: readonly FixtureProperties[]): UntypedStateResource =>
  createResource(SECURITY_GROUP_TOKEN, "group", { name: "group" }, { outputs: { egress } });
const createRule = (name: string, peer: FixtureProperties): UntypedStateResource =>
  createResource(EGRESS_RULE_TOKEN, name, { securityGroupId: toResourceId("group"), ipProtocol: "-1", ...peer });
const RULE = createRule("rule", { cidrIpv4: DECLARED });

/** Returns the properties of the first resource, as stack policies get them. */
function readFirst(...resources: readonly UntypedStateResource[]): ResourceProperties | undefined {
  return getStackViewForPolicies(createState(...resources)).resources[0]?.props;
}

describe("a security group", () => {
  it("has no finding for the copy of a declared rule", () => {
    const group = createGroup([{ protocol: "-1", cidrBlocks: [DECLARED] }]);
    expect(getPolicyReport(noAllPortsEgressPolicy, group, RULE)).toEqual(toFailedReport(`rule: ${ALL_PORTS}`));
  });

  it("has a finding for a peer that was added by hand, although the provider merges it with a declared one", () => {
    const group = createGroup([{ protocol: "-1", cidrBlocks: [DECLARED, ADDED] }]);
    expect(getPolicyReport(noAllPortsEgressPolicy, group, RULE)).toEqual(
      toFailedReport(`group: ${ALL_PORTS}`, `rule: ${ALL_PORTS}`),
    );
  });

  it("keeps only the undeclared peers of a merged rule", () => {
    const merged = { protocol: "-1", cidrBlocks: [DECLARED, ADDED], securityGroups: ["sg-1", "sg-2"], self: true };
    const others = ["sg-1", toResourceId("group")].map((id) => createRule(id, { referencedSecurityGroupId: id }));
    expect(readFirst(createGroup([merged]), RULE, ...others)?.["egress"]).toMatchObject([
      { protocol: "-1", cidrBlocks: [ADDED], securityGroups: ["sg-2"], self: false },
    ]);
    expect(readFirst(createGroup([merged]), RULE)?.["egress"]).toMatchObject([{ self: true }]);
  });

  it.each([
    ["other ports", { ipProtocol: "tcp", fromPort: 443, toPort: 443 }],
    ["another group", { securityGroupId: "sg-other" }],
    ["a peer that is not known", { cidrIpv4: UNKNOWN_STRING }],
  ])("keeps a rule if the declared one has %s", (_, change) => {
    const egress = [{ protocol: "-1", cidrBlocks: [DECLARED] }];
    const rule = createRule("rule", { cidrIpv4: DECLARED, ...change });
    expect(readFirst(createGroup(egress), rule)?.["egress"]).toMatchObject(egress);
  });
});

describe("a route table", () => {
  const TABLE = "aws:ec2/routeTable:RouteTable";
  const route = createResource("aws:ec2/route:Route", "route", {
    routeTableId: toResourceId("table"),
    destinationCidrBlock: DECLARED,
    natGatewayId: "nat-1",
  });
  const routes = [DECLARED, ADDED].map((cidrBlock) => ({ cidrBlock, gatewayId: "igw-1" }));

  it("keeps only the route that was added by hand", () => {
    const table = createResource(TABLE, "table", { vpcId: "vpc-1" }, { outputs: { routes } });
    expect(readFirst(table, route)?.["routes"]).toEqual(routes.slice(1));
  });

  it("keeps an inline route that has the destination of a separate one", () => {
    expect(readFirst(createResource(TABLE, "table", { routes }), route)?.["routes"]).toEqual(routes);
  });
});

it("a network ACL keeps a rule that has the number of a declared one in the other direction", () => {
  const rules = [{ ruleNo: 100, action: "allow", protocol: "-1", cidrBlock: ADDED }];
  const outputs = { ingress: rules, egress: rules };
  const acl = createResource("aws:ec2/networkAcl:NetworkAcl", "acl", { vpcId: "vpc-1" }, { outputs });
  const inputs = { networkAclId: toResourceId("acl"), ruleNumber: 100, egress: false };
  const rule = createResource("aws:ec2/networkAclRule:NetworkAclRule", "rule", inputs);
  expect(readFirst(acl, rule)).toMatchObject({ ingress: [], egress: rules });
});

describe("a role", () => {
  const Condition = { Bool: { "aws:SecureTransport": "true" } };
  const Statement = [{ Effect: "Allow", Action: "secretsmanager:GetSecretValue", Resource: "*", Condition }];
  const inputs = { name: "own", role: "role", policy: JSON.stringify({ Statement }) };
  const refreshed = copyMembersIntoOutputs([
    createResource("aws:iam/role:Role", "role", { name: "role" }),
    createResource("aws:iam/rolePolicy:RolePolicy", "policy", inputs),
    createResource("aws:iam/rolePolicyAttachment:RolePolicyAttachment", "attached", { role: "role", policyArn: "arn" }),
  ]);
  const listNames = (...resources: readonly UntypedStateResource[]): readonly string[] =>
    evaluatePoliciesOnState(createState(...resources), [secretReadsLimitedPolicy]).findings.map(({ urn }) =>
      urn.replace(/.*::/, ""),
    );

  it("has no finding for the copy of a declared policy", () => {
    expect(listNames(...refreshed)).toEqual(["policy"]);
    expect(readFirst(...refreshed)?.["managedPolicyArns"]).toEqual([]);
  });

  it("has a finding for a policy that was added by hand", () => {
    expect(listNames(...refreshed.slice(0, 1))).toEqual(["role"]);
    expect(readFirst(...refreshed.slice(0, 1))?.["managedPolicyArns"]).toEqual(["arn"]);
  });
});

it("null among the property dependencies of an old state counts as no dependency", () => {
  const old: UntypedStateResource = { ...RULE, propertyDependencies: JSON.parse('{"cidrIpv4":null}') };
  expect(getStackViewForPolicies(createState(old)).resources[0]?.propertyDependencies).toEqual({ cidrIpv4: [] });
});
