import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { StackConfig } from "../../../config/schema/schema";
import { describeDeployRoleForPolicyPack } from "../../../model/deploy-role/team-permissions";
import { deployRoleCannotEscalatePolicy, deployRoleHasBoundaryPolicy } from "../../../policy/identity/deploy-role";
import { prodConfig } from "../../support/model/environments";
import {
  createEnvironmentResource,
  createState,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
} from "../../support/policy/fixture";
import { EditableState } from "../../support/policy/recorded-states";
import { DEPLOY_BOUNDARY_MUTATION } from "../mutations/deploy-role";

const IAM = "arn:aws:iam::111122223333";
const BOUNDARY = `${IAM}:policy/boundary`;

function createEnvironment(stack: string, account: Partial<StackConfig["account"]>, disposable = false) {
  const deployRole = describeDeployRoleForPolicyPack({
    ...prodConfig,
    account: { ...prodConfig.account, permissionsBoundaryArn: undefined, ...account },
  });
  const resource = createEnvironmentResource({ deployRole, disposable });
  return { ...resource, urn: resource.urn.replace(":test:", `:${stack}:`) };
}

it.each([
  ["prod", {}, "fail"],
  ["eu-live", { deployBoundaryArn: BOUNDARY }, "fail"],
  ["prod", { permissionsBoundaryArn: BOUNDARY }, "pass"],
  ["shop", {}, "fail"],
])("the boundary of %s with %j: %s", (stack, account, outcome) => {
  expect(getPolicyReport(deployRoleHasBoundaryPolicy, createEnvironment(stack, account)).outcome).toBe(outcome);
});

it.each([
  ["dev", "not-applicable"],
  ["prod", "fail"],
])("the missing boundary of a disposable %s: %s", (stack, outcome) => {
  expect(getPolicyReport(deployRoleHasBoundaryPolicy, createEnvironment(stack, {}, true)).outcome).toBe(outcome);
});

it("a removed boundary fails", () => {
  const draft = new EditableState(createState(createEnvironment("prod", { permissionsBoundaryArn: BOUNDARY })));
  const expected = DEPLOY_BOUNDARY_MUTATION.apply(draft);
  const { findings } = evaluatePoliciesOnState(draft.state, [deployRoleHasBoundaryPolicy]);
  expect(findings.map(({ policy, message }) => `${policy} environment: ${message}`)).toEqual(expected);
  expect(findings[0]?.level).toBe("mandatory");
});

it("says nothing about the state of an earlier release", () => {
  expect(getPolicyReport(deployRoleCannotEscalatePolicy, createEnvironmentResource())).toEqual(NOT_APPLICABLE_REPORT);
});

it.each<[string, string, Record<string, string>, string]>([
  ["iam:*", "*", {}, "fail"],
  ["iam:*", "*", { "aws:RequestedRegion": "us-east-1" }, "fail"],
  ["organizations:*", "*", {}, "fail"],
  ["sso:Create*", "*", {}, "fail"],
  ["iam:putrolepolicy", `${IAM}:role/shop-*`, {}, "fail"],
  ["iam:PutRolePolicy", "*", { "aws:ResourceTag/team": "shop" }, "fail"],
  [
    "iam:AttachRolePolicy",
    `${IAM}:role/shop`,
    { "iam:PolicyARN": "arn:aws:iam::aws:policy/AdministratorAccess" },
    "fail",
  ],
  ["sts:AssumeRole", "arn:aws:iam::*:role/*", {}, "fail"],
  ["iam:PutRolePolicy", `${IAM}:role/shop-*`, { "iam:PermissionsBoundary": BOUNDARY }, "pass"],
  ["iam:PassRole", `${IAM}:role/shop-*`, {}, "pass"],
  ["sts:AssumeRole", `${IAM}:role/dns`, {}, "pass"],
  ["iam:Get*", "*", {}, "pass"],
  ["organizations:Describe*", "*", {}, "pass"],
  ["sqs:*", "*", {}, "pass"],
])("%s on %s with %j: %s", (action, resource, StringEquals, outcome) => {
  const entry = { actions: [action], resources: [resource], condition: { StringEquals } };
  expect(
    getPolicyReport(deployRoleCannotEscalatePolicy, createEnvironment("dev", { deployPermissions: [entry] })).outcome,
  ).toBe(outcome);
});
