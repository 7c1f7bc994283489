/** Roles of pods name their resources, and a team adds nothing to Palisade's roles. */
import type { StateResource } from "../../../cli/evaluate/state-view";
import { clusterRoles, ROLE_PROPERTIES } from "../../../policy/identity/cluster-roles";
import { podRoles } from "../../../policy/identity/pod-roles";
import { rolePermissions } from "../../../policy/identity/role-permissions";
import { FUNCTION, ROLE } from "../../../policy/stack/aws-types";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  type Told,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, document, POD_TRUST, roleArn } from "../../support/policy/policy-documents";

const INLINE = "aws:iam/rolePolicy:RolePolicy";
const PROD = environment({ environment: "prod" });
const toArn = (service: string, name: string): string => `arn:aws:${service}:eu-central-1:${ACCOUNT}:${name}`;

function createOwn(type: string, name: string, inputs: Inputs): StateResource {
  return { ...resource(type, name, inputs), urn: `urn:pulumi:test::palisade::${PROD.type}$${type}::${name}` };
}

describe("a role of pods", () => {
  const role = resource(ROLE, "web", { name: "web", assumeRolePolicy: POD_TRUST });
  const reconcile = createOwn(FUNCTION, "reconcile", { name: "palisade-prod-reconcile" });
  const grant = (name: string, ...statements: readonly Inputs[]): StateResource =>
    resource(INLINE, name, { role: name, policy: document(...statements) });
  const evaluate = (...statements: readonly Inputs[]): Told =>
    told(podRoles, PROD, reconcile, role, grant("web", ...statements));
  const read = { Action: "s3:GetObject", Resource: "*" };
  const READS = "allows s3:GetObject on every bucket";

  test.each<[string | readonly string[], string, string]>([
    [["s3:GetObject", "s3:PutObject"], "*", "s3:GetObject, s3:PutObject on every bucket"],
    ["S3:get*", "arn:aws:s3:::*/uploads/*", "s3:GetObject, s3:GetObjectVersion on every bucket"],
    ["s3:GetObject", "arn:aws:s3:::palisade-*/*", "s3:GetObject on every bucket of Palisade"],
    [
      "dynamodb:*",
      toArn("dynamodb", "table/*"),
      "dynamodb:GetItem, dynamodb:BatchGetItem, dynamodb:Query and 13 more on every table",
    ],
    ["sts:AssumeRole", "*", "sts:AssumeRole on every role"],
    [["ssm:StartSession", "ssm:SendCommand"], "*", "ssm:StartSession, ssm:SendCommand on every instance"],
    ["lambda:InvokeFunction", "arn:aws:lambda:eu-central-1:*", "lambda:InvokeFunction on every function"],
    [
      "lambda:UpdateFunctionCode",
      toArn("lambda", "function:*-reconcile"),
      "lambda:UpdateFunctionCode on a function of Palisade",
    ],
    [
      "logs:FilterLogEvents",
      toArn("logs", "log-group:/palisade/*:*"),
      "logs:FilterLogEvents on every log group of Palisade",
    ],
    ["timestream:*", toArn("timestream", "database/*"), "every action of a service on every resource of a type"],
  ])("fails for %j on %s", (Action, Resource, message) => {
    expect(evaluate({ Action, Resource })).toEqual(failed(`web: allows ${message}`));
  });

  test.each<Inputs>([
    { Action: "s3:*", Resource: ["arn:aws:s3:::uploads", "arn:aws:s3:::uploads/*"] },
    { Action: "dynamodb:*", Resource: toArn("dynamodb", "table/shop-*") },
    { Action: "sts:AssumeRole", Resource: "arn:aws:iam::*:role/shop-reader" },
    { Action: "ssm:StartSession", Resource: toArn("ssm", "document/*") },
    { Action: ["ec2:DescribeInstances", "cloudwatch:PutMetricData", "s3:ListBucket", "sns:Publish"], Resource: "*" },
    { Action: "kms:Decrypt", Resource: "*", Condition: { StringLike: { "kms:ViaService": "s3.*.amazonaws.com" } } },
    { Action: "ssm:SendCommand", Resource: "*", Condition: { StringEquals: { "ssm:resourceTag/team": "shop" } } },
  ])("passes for %j", (statement) => {
    expect(evaluate(statement)).toEqual(PASS);
  });

  test.each<Inputs>([
    { Bool: { "aws:SecureTransport": "true" } },
    { StringEquals: { "aws:ResourceAccount": ACCOUNT } },
    { StringLike: { "aws:ResourceTag/team": "*" } },
    { StringNotEquals: { "aws:ResourceTag/team": "audit" } },
    { StringEqualsIfExists: { "aws:ResourceTag/team": "shop" } },
  ])("is not limited by %j", (Condition) => {
    expect(evaluate({ ...read, Condition })).toEqual(failed(`web: ${READS}`));
  });

  test("reads NotResource and Deny", () => {
    expect(evaluate({ Action: read.Action, NotResource: "arn:aws:s3:::*/audit/*" })).toEqual(failed(`web: ${READS}`));
    expect(evaluate(read, { ...read, Effect: "Deny" })).toEqual(PASS);
    expect(evaluate(read, { ...read, Effect: "Deny", Resource: "arn:aws:s3:::audit/*" }).outcome).toBe("fail");
  });

  test("gets no second finding for what the critical policy rejects", () => {
    expect(evaluate({ Action: "s3:*", Resource: "*" })).toEqual(PASS);
  });

  test("fails for a managed policy that reads every bucket", () => {
    const policyArn = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess";
    const attachment = resource("aws:iam/rolePolicyAttachment:RolePolicyAttachment", "a", { role: "web", policyArn });
    expect(told(podRoles, role, attachment).findings).toEqual([expect.stringContaining("AmazonS3ReadOnlyAccess")]);
  });

  test("has the policies of an exclusive attachment too", () => {
    const attach = (name: string): StateResource =>
      resource("aws:iam/rolePolicyAttachmentsExclusive:RolePolicyAttachmentsExclusive", "all", {
        roleName: "web",
        policyArns: [`arn:aws:iam::aws:policy/${name}`],
      });
    expect(told(podRoles, role, attach("ReadOnlyAccess")).outcome).toBe("fail");
    expect(told(rolePermissions, attach("AdministratorAccess")).outcome).toBe("fail");
  });

  test("includes a role that it may assume, and no role of a service or of Palisade", () => {
    const trusting = (Principal: Inputs): StateResource =>
      resource(ROLE, "next", { name: "next", assumeRolePolicy: document({ Principal, Action: "sts:AssumeRole" }) });
    const wide = grant("next", read);
    expect(told(podRoles, role, trusting({ AWS: roleArn("web") }), wide)).toEqual(failed(`next: ${READS}`));
    expect(told(podRoles, trusting({ Service: "lambda.amazonaws.com" }), wide)).toEqual(NOT_APPLICABLE);
    const addOn = createOwn(ROLE, "next", { name: "next", assumeRolePolicy: POD_TRUST });
    expect(told(podRoles, addOn, wide)).toEqual(NOT_APPLICABLE);
  });

  test("is recognized by the cluster's issuer, whatever its subject is", () => {
    const url = "https://issuer.example.com";
    const issuer = createOwn("aws:iam/openIdConnectProvider:OpenIdConnectProvider", "issuer", { url });
    const assumeRolePolicy = POD_TRUST.replace("system:serviceaccount:shop:web", "*:web");
    const loose = resource(ROLE, "web", { name: "web", assumeRolePolicy });
    expect(told(podRoles, issuer, loose, grant("web", read))).toEqual(failed(`web: ${READS}`));
  });
});

describe("a role of Palisade", () => {
  const worker = createOwn(ROLE, "worker", { name: "palisade-prod-worker" });
  const inline = createOwn(INLINE, "worker", { name: "permissions", role: "palisade-prod-worker" });
  const team = resource(ROLE, "shop", { name: "shop" });
  const evaluate = (added: StateResource): Told => told(clusterRoles, PROD, worker, inline, team, added);
  const WIDENED = failed("added: changes the permissions of Palisade's role worker");

  test.each(Object.entries(ROLE_PROPERTIES))("is not changed by a team's %s", (type, property) => {
    expect(evaluate(resource(type, "added", { [property]: "palisade-prod-worker" }))).toEqual(WIDENED);
    expect(evaluate(resource(type, "added", { [property]: "shop" }))).toEqual(PASS);
  });

  test("is found in other capitals, by an output, and as the deploy role", () => {
    expect(evaluate(resource(INLINE, "added", { role: "Palisade-Prod-Worker" }))).toEqual(WIDENED);
    expect(evaluate(resource(INLINE, "added", { role: UNKNOWN }, { refersTo: { role: [worker] } }))).toEqual(WIDENED);
    expect(evaluate(resource(INLINE, "added", { role: "palisade-prod-deploy" })).outcome).toBe("fail");
    expect(evaluate(resource(INLINE, "added", { role: UNKNOWN }))).toEqual(
      undecided("added: role is not known, and may be Palisade's"),
    );
  });

  test("may get a denial, unless that replaces Palisade's policy", () => {
    const denial = {
      role: "palisade-prod-worker",
      policy: document({ Effect: "Deny", Action: "s3:*", Resource: "*" }),
    };
    expect(evaluate(resource(INLINE, "added", { ...denial, name: "no-s3" }))).toEqual(PASS);
    expect(evaluate(resource(INLINE, "added", { ...denial, name: "permissions" }))).toEqual(WIDENED);
  });
});
