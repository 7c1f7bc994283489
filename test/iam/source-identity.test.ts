/**
 * Whether a caller with a source identity can assume Palisade's roles, according to iam-simulate. AWS then authorizes
 * sts:SetSourceIdentity as well, in the caller's policies and in the trust policy ("Monitor and control actions taken
 * with assumed roles" in the IAM User Guide).
 */
import { buildTrustStatement } from "../../cli/setup/iam-documents";
import { singleSignOnSchema } from "../../config/schema/sign-on-schema";
import { getRoleArn, listDeployRoleArns } from "../../model/arns";
import { buildDeployRolePolicies } from "../../model/deploy-role/policies";
import { planRoles } from "../../model/iam/roles";
import { planVpcEndpoints } from "../../model/network/endpoints";
import { TEST_STATE_BACKEND } from "../support/model/deploy-role/backend";
import { ALL_RESOURCE_TYPES, listDeployRoleStatements } from "../support/model/deploy-role/decision";
import { prodConfig } from "../support/model/environments";
import { type SimulatedPolicyDocument, simulatePolicySet, simulateSinglePolicy } from "../support/model/iam-evaluator";

const { id: accountId } = prodConfig.account;
const IAM = `arn:aws:iam::${accountId}:role`;
const STAFF = `${IAM}/staff`;
const CENTER = `${IAM}/aws-reserved/sso.amazonaws.com/eu-west-1/AWSReservedSSO_Admin_0123456789abcdef`;
const listed = [STAFF, CENTER];
const talos = { ...prodConfig.access.talos, reader: listed, operator: listed, admin: listed };
const singleSignOn = singleSignOnSchema.parse({ issuerUrl: "https://a.example.com", clientId: "a", tunnel: listed });
const config = {
  ...prodConfig,
  access: { ...prodConfig.access, talos: { ...talos, identityCenterRequiresMfa: true }, singleSignOn },
};
const [DEPLOY = ""] = listDeployRoleArns(config);
const ROLES = [
  { key: "deploy", arn: DEPLOY, trust: { Statement: listed.map((arn) => buildTrustStatement(config, arn)) } },
  ...planRoles(config),
];
const ALLOW_ALL = { Statement: [{ Effect: "Allow", Action: "*", Resource: "*" }] } as const;
const WITH_IDENTITY = ["sts:AssumeRole", "sts:SetSourceIdentity"];

function listAssumedRoles(
  principal: string,
  actions: readonly string[],
  identity: SimulatedPolicyDocument = ALLOW_ALL,
): readonly string[] {
  const context = { "aws:PrincipalArn": principal, "aws:SourceIdentity": "alice", "sts:SourceIdentity": "alice" };
  const allowed = ROLES.filter(({ arn, trust }) =>
    actions.every((action) => {
      const policies = { identity, resource: trust as SimulatedPolicyDocument };
      return simulatePolicySet({ principal, action, resource: arn, accountId, context }, policies) === "allowed";
    }),
  );
  return allowed.map(({ key }) => key).toSorted();
}

it.each([
  [CENTER, ["deploy", "sso-tunnel", "talos-admin", "talos-operator", "talos-reader"]],
  [STAFF, ["deploy", "sso-tunnel", "talos-reader"]],
  [`${IAM}/unlisted`, []],
])("%s assumes the same roles with a source identity as without", (principal, roles) => {
  expect(listAssumedRoles(principal, ["sts:AssumeRole"])).toEqual(roles);
  expect(listAssumedRoles(principal, WITH_IDENTITY)).toEqual(roles);
  expect(listAssumedRoles(principal, ["sts:SetSourceIdentity"])).toEqual(roles);
});

it("the deploy role passes a source identity on to a Talos role", () => {
  const policies = buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, TEST_STATE_BACKEND);
  expect(listAssumedRoles(DEPLOY, WITH_IDENTITY, { Statement: listDeployRoleStatements(policies) })).toEqual([
    "talos-reader",
  ]);
});

it.each(listed)("%s may set no session tags", (principal) => {
  expect(listAssumedRoles(principal, ["sts:TagSession"])).toEqual([]);
});

it.each([
  [accountId, "allowed"],
  ["999988887777", "not allowed"],
])("at the STS endpoint, another account's source identity for a role of %s is %s", (owner, expected) => {
  const isolated = { ...config, network: { ...config.network, mode: "isolated" as const } };
  const endpoint = planVpcEndpoints(isolated).interfaces.find(({ service }) => service === "sts");
  const request = {
    principal: "arn:aws:iam::444455556666:role/staff",
    action: "sts:SetSourceIdentity",
    resource: getRoleArn(config, "talos-reader").replace(accountId, owner),
    context: { "aws:PrincipalAccount": "444455556666", "aws:ResourceAccount": owner },
  };
  expect(simulateSinglePolicy(endpoint?.policy ?? { Statement: [] }, request)).toBe(expected);
});
