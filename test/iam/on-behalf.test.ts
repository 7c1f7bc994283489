/** NOT RECORDED: what AWS authorizes with the caller's permissions besides the call itself, and for missing resources. */
import { buildPermissionsBoundary } from "../../model/deploy-role/boundary";
import { buildPodPermissionsBoundary } from "../../model/deploy-role/pod-boundary";
import { buildDeployRolePolicies } from "../../model/deploy-role/policies";
import { buildPlan } from "../../model/plan";
import { TEST_STATE_BACKEND } from "../support/model/deploy-role/backend";
import { ALL_RESOURCE_TYPES } from "../support/model/deploy-role/decision";
import { prodConfig } from "../support/model/environments";
import { type IamDecision, simulatePolicySet } from "../support/model/iam-evaluator";
import { Audit } from "./audit";
import type { Context } from "./authorizations";

const plan = buildPlan(prodConfig);
const documents = {
  policies: buildDeployRolePolicies(prodConfig, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND),
  boundary: buildPermissionsBoundary(prodConfig),
  podBoundary: buildPodPermissionsBoundary(prodConfig),
};
const audit = new Audit({ plan, documents });
const { id: ACCOUNT, region: HOME } = prodConfig.account;
const arn = (service: string, rest: string): string =>
  `arn:aws:${service}:${service === "iam" ? "" : HOME}:${ACCOUNT}:${rest}`;
const deploy = (action: string, resource: string, context: Context = {}): IamDecision =>
  simulatePolicySet(
    {
      principal: arn("iam", "role/palisade-prod-deploy"),
      action,
      resource,
      accountId: ACCOUNT,
      context: { "aws:RequestedRegion": HOME, ...context },
    },
    {
      identity: { Statement: documents.policies.flatMap(({ document }) => document.Statement) },
      ...(action.startsWith("kms:") && { resource: findKeyPolicy("volumes") }),
    },
  );

function findKeyPolicy(purpose: string) {
  const policy = plan.keys.find((key) => key.purpose === purpose)?.policy;
  // Only the account as principal, so that the role's own policies decide.
  const delegate = purpose === "logs" ? {} : { Principal: { AWS: arn("iam", "root") } };
  return { Statement: policy?.Statement.map((statement) => ({ ...statement, ...delegate })) ?? [] };
}

describe("the logs key", () => {
  const key = arn("kms", "key/logs");
  Object.assign(audit.state.get(key), { policy: findKeyPolicy("logs"), tags: plan.tags });
  const viaLogs = (group: string): Context => ({
    "kms:ViaService": `logs.${HOME}.amazonaws.com`,
    "kms:EncryptionContext:aws:logs:arn": group,
  });
  const roles = [{ key: "deploy", policies: documents.policies }, ...plan.roles];
  const callers = roles.filter(({ policies }) => JSON.stringify(policies).includes('"logs:')).map((role) => role.key);

  it.each(callers)("can be used through CloudWatch Logs by %s, within its boundary", (role) => {
    for (const group of plan.audit.logGroups)
      for (const action of ["kms:Decrypt", "kms:Encrypt", "kms:GenerateDataKey"]) {
        const decision = audit.decide(role, { action, resource: key, context: viaLogs(group.arn) });
        expect([group.key, action, decision]).toEqual([group.key, action, "allowed"]);
      }
  });

  it("is checked for readers and writers", () => {
    expect(callers).toEqual(
      expect.arrayContaining(["deploy", "flow-logs", "trail", "provisioning", "pod-logs", "pod-log-forwarder-worker"]),
    );
  });

  const ofNodes = { ...viaLogs(arn("logs", "log-group:/palisade/prod/nodes")), "kms:CallerAccount": ACCOUNT };
  it.each<[string, Context, IamDecision]>([
    ["in the account", {}, "allowed"],
    ["in another account", { "kms:CallerAccount": "999988887777" }, "not allowed"],
    ["through another service", { "kms:ViaService": `ec2.${HOME}.amazonaws.com` }, "not allowed"],
    ["of another environment's logs", viaLogs(arn("logs", "log-group:/palisade/staging/nodes")), "not allowed"],
  ])("decides alone for a reader %s", (_, change, expected) => {
    const context = { ...ofNodes, ...change };
    const request = { principal: arn("iam", "role/reader"), action: "kms:Decrypt", resource: key, accountId: ACCOUNT };
    const identity = { Statement: [{ Effect: "Allow", Action: "logs:FilterLogEvents", Resource: "*" } as const] };
    expect(simulatePolicySet({ ...request, context }, { identity, resource: findKeyPolicy("logs") })).toBe(expected);
  });
});

it.each([
  ["guardduty", "AWSServiceRoleForAmazonGuardDuty"],
  ["malware-protection.guardduty", "AWSServiceRoleForAmazonGuardDutyMalwareProtection"],
  ["elasticloadbalancing", "AWSServiceRoleForElasticLoadBalancing"],
  ["transitgateway", "AWSServiceRoleForVPCTransitGateway"],
  ["clientvpn", "AWSServiceRoleForClientVPN"],
  ["autoscaling", "AWSServiceRoleForAutoScaling_palisade-prod"],
])("the deploy role can create the role of %s, and read it whether or not it exists", (name, role) => {
  const service = `${name}.amazonaws.com`;
  const existing = arn("iam", `role/aws-service-role/${service}/${role}`);
  expect(deploy("iam:CreateServiceLinkedRole", existing, { "iam:AWSServiceName": service })).toBe("allowed");
  expect(deploy("iam:GetRole", existing)).toBe("allowed");
  expect(deploy("iam:GetRole", arn("iam", `role/${role}`))).toBe("allowed");
  expect(deploy("iam:GetRole", arn("iam", `role/${role}-other`))).toBe("not allowed");
});

it.each([
  ["kms", "key/*"],
  ["dlm", "policy/*"],
  ["guardduty", "detector/*"],
])("the deploy role can tag a new resource of %s, with or without an ARN", (service, pattern) => {
  const tag = (resource: string, context: Context = {}): IamDecision =>
    deploy(`${service}:TagResource`, resource, { "aws:RequestTag/palisade:environment": "prod", ...context });
  expect([tag("*"), tag(arn(service, pattern))]).toEqual(["allowed", "allowed"]);
  for (const other of [
    { "aws:RequestTag/palisade:environment": "staging" },
    { "aws:ResourceTag/palisade:environment": "staging" },
    { "aws:ResourceAccount": "999988887777" },
    { "aws:RequestedRegion": "sa-east-1" },
  ])
    expect(tag("*", other)).toBe("not allowed");
});

describe("the deploy role", () => {
  it.each(["AccountAttributes", "AvailabilityZones", "Instances", "RouteTables", "VpcPeeringConnections"])(
    "lets Elastic Load Balancing describe %s",
    (name) => {
      expect(deploy(`ec2:Describe${name}`, "*")).toBe("allowed");
    },
  );

  it.each(["DeleteNetworkInterface", "DetachNetworkInterface", "DisassociateAddress", "DisassociateRouteTable"])(
    "is allowed %s for an ID that is gone",
    (name) => {
      expect(deploy(`ec2:${name}`, arn("ec2", "*/*"))).toBe("allowed");
    },
  );

  it.each([
    ["DetachNetworkInterface", "network-interface/eni-1"],
    ["DetachNetworkInterface", "instance/i-1"],
    ["DisassociateAddress", "elastic-ip/eipalloc-1"],
    ["DisassociateAddress", "network-interface/eni-1"],
    ["DisassociateRouteTable", "route-table/rtb-1"],
    ["DisassociateRouteTable", "subnet/subnet-1"],
  ])("is denied %s on an untagged %s that exists", (name, resource) => {
    // The audit keeps only the keys that AWS provides for the type.
    const context = { "ec2:AllocationId": "eipalloc-1", "ec2:InstanceID": "i-1", "ec2:Vpc": "vpc-1" };
    const request = { action: `ec2:${name}`, resource: arn("ec2", resource), context };
    expect(audit.decide("deploy", request)).toBe("not allowed");
  });
});
