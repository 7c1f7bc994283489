/** What iam-simulate allows the role of `access.singleSignOn.tunnel`, with its boundary and the resources' policies. */
import { singleSignOnSchema } from "../../config/schema/sign-on-schema";
import { getLambdaFunctionArn, getRoleArn } from "../../model/arns";
import { buildPermissionsBoundary } from "../../model/deploy-role/boundary";
import { buildPodPermissionsBoundary } from "../../model/deploy-role/pod-boundary";
import { buildDeployRolePolicies } from "../../model/deploy-role/policies";
import { getBucketName } from "../../model/names";
import { buildPlan } from "../../model/plan";
import { buildSsoTunnelTrustPolicy } from "../../model/sso-tunnel";
import { TEST_STATE_BACKEND } from "../support/model/deploy-role/backend";
import { ALL_RESOURCE_TYPES } from "../support/model/deploy-role/decision";
import { prodConfig } from "../support/model/environments";
import { simulatePolicySet } from "../support/model/iam-evaluator";
import { Audit } from "./audit";

const { id, region } = prodConfig.account;
const BASTION = { "ssm:resourceTag/palisade:environment": "prod", "ssm:resourceTag/palisade:role": "bastion" };
const local = (service: string, name: string): string => `arn:aws:${service}:${region}:${id}:${name}`;

function deploy(tunnel: readonly string[], access = prodConfig.access) {
  const singleSignOn = singleSignOnSchema.parse({ issuerUrl: "https://login.example.com", clientId: "a", tunnel });
  const config = { ...prodConfig, access: { ...access, singleSignOn } };
  const plan = buildPlan(config);
  const documents = {
    policies: buildDeployRolePolicies(config, ALL_RESOURCE_TYPES, { ...TEST_STATE_BACKEND, project: "platform" }),
    boundary: buildPermissionsBoundary(config),
    podBoundary: buildPodPermissionsBoundary(config),
  };
  const audit = new Audit({ plan, documents });
  const isAllowed = (action: string, resource: string, context = {}, role = "sso-tunnel"): boolean =>
    audit.decide(role, { action, resource, context }) === "allowed";
  return { config, plan, documents, isAllowed };
}

const LIST = [`arn:aws:iam::${id}:role/developers-*`];
const { config, plan, isAllowed } = deploy(LIST);
const ROLE = getRoleArn(config, "sso-tunnel");
const DOCUMENT = local("ssm", "document/palisade-prod-kubernetes-api");
const ISSUER_BUCKET = `arn:aws:s3:::${getBucketName(config, "issuer")}`;
const CERTIFICATES = `${ISSUER_BUCKET}/kubernetes-ca.pem`;

it.each([
  ["ec2:DescribeInstances", "*", {}],
  ["ec2:DescribeNetworkInterfaces", "*", {}],
  ["s3:GetObject", CERTIFICATES, {}],
  ["ssm:StartSession", DOCUMENT, {}],
  ["ssm:StartSession", local("ec2", "instance/i-1"), BASTION],
  ["ssmmessages:OpenDataChannel", local("ssm", "session/one"), {}],
])("allows %s on %s", (action, resource, context) => {
  expect(isAllowed(action, resource, context)).toBe(true);
});

const SECRETS = [plan.secrets.bundle, ...Object.values(plan.secrets.machineConfigs)];

it.each([
  ["a shell", "ssm:StartSession", local("ssm", "document/palisade-prod-shell")],
  ["a command", "ssm:SendCommand", local("ec2", "instance/i-1")],
  ["the Talos tunnel", "ssm:StartSession", local("ssm", "document/palisade-prod-tunnel")],
  ["the default document", "ssm:StartSession", local("ssm", "document/SSM-SessionManagerRunShell")],
  ...["StartPortForwardingSession", "StartPortForwardingSessionToRemoteHost", "StartSSHSession"].map((name) => [
    `AWS-${name}`,
    "ssm:StartSession",
    `arn:aws:ssm:${region}::document/AWS-${name}`,
  ]),
  ["a change of its document", "ssm:UpdateDocument", DOCUMENT],
  ["a certificate", "lambda:InvokeFunction", getLambdaFunctionArn(config, "talosconfig")],
  ["a signature", "kms:Sign", local("kms", "key/1")],
  ["a Talos role", "sts:AssumeRole", getRoleArn(config, "talos-reader")],
  ...SECRETS.map(({ namePrefix }) => [
    namePrefix,
    "secretsmanager:GetSecretValue",
    local("secretsmanager", `secret:${namePrefix}1-AbCdEf`),
  ]),
  ["user data", "ec2:DescribeInstanceAttribute", local("ec2", "instance/i-1")],
  ["the state", "s3:GetObject", `arn:aws:s3:::${TEST_STATE_BACKEND.bucket}/.pulumi/stacks/platform/prod.json`],
  ["a backup", "s3:GetObject", `arn:aws:s3:::${getBucketName(config, "backups")}/etcd/recent/1/secrets.yaml.age`],
  ["a change of the CA certificates", "s3:PutObject", CERTIFICATES],
])("denies %s", (_, action, resource) => {
  expect(isAllowed(action, resource, BASTION)).toBe(false);
});

it.each([
  { "ssm:resourceTag/palisade:role": "worker" },
  { "ssm:resourceTag/palisade:environment": "staging" },
  { "ssm:SessionDocumentAccessCheck": "false" },
])("denies a session with %j", (context) => {
  expect(isAllowed("ssm:StartSession", local("ec2", "instance/i-1"), { ...BASTION, ...context })).toBe(false);
});

it("trusts only the listed principals", () => {
  const mayAssume = (name: string): boolean => {
    const principal = `arn:aws:iam::${id}:role/${name}`;
    const request = { principal, action: "sts:AssumeRole", resource: ROLE, accountId: id };
    const identity = { Statement: [{ Effect: "Allow", Action: "sts:AssumeRole", Resource: "*" }] } as const;
    const policies = { identity, resource: buildSsoTunnelTrustPolicy(config) };
    return simulatePolicySet({ ...request, context: { "aws:PrincipalArn": principal } }, policies) === "allowed";
  };
  expect(["developers-shop", "support", "palisade-prod-deploy"].filter(mayAssume)).toEqual(["developers-shop"]);
});

it("opens no session without a bastion", () => {
  const { bastion: _, ...access } = prodConfig.access;
  const direct = deploy(LIST, access);
  expect([direct.isAllowed("ssm:StartSession", DOCUMENT), direct.isAllowed("s3:GetObject", CERTIFICATES)]).toEqual([
    false,
    true,
  ]);
});

it("is managed by the deploy role", () => {
  expect(isAllowed("iam:DeleteRole", ROLE, {}, "deploy")).toBe(true);
  expect(isAllowed("ssm:CreateDocument", DOCUMENT, {}, "deploy")).toBe(true);
  expect(isAllowed("s3:PutObject", CERTIFICATES, {}, "deploy")).toBe(true);
});

it("leaves no trace in the policies of bootstrap without the list", () => {
  expect(JSON.stringify(deploy([]).documents)).not.toMatch(/sso-tunnel|kubernetes-api|kubernetes-ca/);
});
