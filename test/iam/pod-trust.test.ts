/** Where a service account token can be exchanged for a role, as an independent IAM evaluator decides. */
import type { StackConfig } from "../../config/schema/schema";
import { buildServiceAccountTrustPolicy, getOidcProviderArn } from "../../model/iam/pod-identity";
import { planRoles } from "../../model/iam/roles";
import { getTokenIssuerUrl } from "../../model/token-issuer";
import { listMessagesAfterEdits } from "../support/config/sample";
import { prodConfig } from "../support/model/environments";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

const OWN = "arn:aws:ec2:eu-central-1:111122223333:vpc/vpc-0a1b2c3d4e5f60718";
const HUB = "arn:aws:ec2:eu-central-1:444455556666:vpc/vpc-00000000000000002";
const limited: StackConfig = { ...prodConfig, access: { ...prodConfig.access, podRoleVpcArns: [OWN, HUB] } };

function isTrusted(config: StackConfig, path: Readonly<Record<string, string>>, name = "web"): boolean {
  const issuer = getTokenIssuerUrl(config).replace("https://", "");
  const token = { [`${issuer}:aud`]: "sts.amazonaws.com", [`${issuer}:sub`]: `system:serviceaccount:shop:${name}` };
  const request = { principal: getOidcProviderArn(config), action: "sts:AssumeRoleWithWebIdentity" };
  return (
    simulateSinglePolicy(buildServiceAccountTrustPolicy(config, "shop", "web"), {
      ...request,
      context: { ...token, ...path },
    }) === "allowed"
  );
}

// A request through a VPC endpoint has aws:SourceVpcArn, and one over the internet has aws:SourceIp instead.
it.each([
  ["the internet", { "aws:SourceIp": "192.0.2.1" }, false],
  ["the environment's endpoint", { "aws:SourceVpcArn": OWN }, true],
  ["a central endpoint", { "aws:SourceVpcArn": HUB }, true],
  ["the endpoint of another VPC", { "aws:SourceVpcArn": OWN.replace("718", "719") }, false],
  ["a VPC with the same ID in another region", { "aws:SourceVpcArn": OWN.replace("eu-central", "eu-west") }, false],
])("a token from %s works by default, and with access.podRoleVpcArns only if that is listed", (_, path, isListed) => {
  expect([isTrusted(prodConfig, path), isTrusted(limited, path)]).toEqual([true, isListed]);
});

it("still trusts only the role's own service account", () => {
  expect(isTrusted(limited, { "aws:SourceVpcArn": OWN }, "other")).toBe(false);
});

it("limits the role of every add-on", () => {
  const statements = planRoles(limited).flatMap(({ trust }) => trust.Statement);
  const ofPods = statements.filter(({ Action }) => Action === "sts:AssumeRoleWithWebIdentity");
  expect(ofPods.length).toBeGreaterThan(1);
  for (const { Condition } of ofPods) expect(Condition?.["StringEquals"]?.["aws:SourceVpcArn"]).toEqual([OWN, HUB]);
});

it.each([
  [[], "all", "must name 1 to 5 VPCs"],
  [["vpc-0a1b2c3d4e5f60718"], "all", "must be the ARN of a VPC"],
  [[OWN.replace("eu-central-1", "ap-south-1")], "all", "must be a VPC in eu-central-1"],
  [[OWN], "s3", "need an STS endpoint"],
])("rejects %j with network.endpoints: %s", (arns, endpoints, problem) => {
  const messages = listMessagesAfterEdits(["access.podRoleVpcArns", arns], ["network.endpoints", endpoints]);
  expect(messages).toEqual([expect.stringContaining(problem)]);
});
