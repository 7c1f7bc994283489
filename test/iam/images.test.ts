/** NOT RECORDED: what workers send to pull from ECR, from the source of ecr-credential-provider and AWS' documentation. */
import type { StackConfig } from "../../config/schema/schema";
import { buildPermissionsBoundary } from "../../model/deploy-role/boundary";
import { findIamProblems } from "../../model/iam/iam-problems";
import { planRoles } from "../../model/iam/roles";
import { planVpcEndpoints } from "../../model/network/endpoints";
import { prodConfig } from "../support/model/environments";
import { simulatePolicySet, simulateSinglePolicy } from "../support/model/iam-evaluator";

const [OWN, SHARED] = ["111122223333", "444455556666"];
const SOURCES = [
  `${OWN}.dkr.ecr.eu-central-1.amazonaws.com/shop/`,
  `${SHARED}.dkr.ecr.eu-central-1.amazonaws.com/base/`,
  `${SHARED}.dkr-ecr.us-east-1.on.aws/`,
  "ghcr.io/example/",
];

function withSources(images: readonly string[], mode: "public-egress" | "isolated" = "public-egress"): StackConfig {
  return {
    ...prodConfig,
    network: { ...prodConfig.network, mode },
    applications: { ...prodConfig.applications, images: [...images] },
  };
}

function locate(account: string, name: string, region = "eu-central-1"): string {
  return `arn:aws:ecr:${region}:${account}:repository/${name}`;
}

/** Repositories of the other account let this one pull, as docs/guides/images.md says. */
function isAllowed(config: StackConfig, key: string, action: string, resource: string): boolean {
  const role = planRoles(config).find((one) => one.key === key);
  const accountId = resource.split(":")[4] ?? OWN;
  const granted = {
    Effect: "Allow",
    Principal: { AWS: `arn:aws:iam::${OWN}:root` },
    Action: "ecr:*",
    Resource: "*",
  } as const;
  const policies = {
    identity: { Statement: role?.policies.flatMap(({ document }) => document.Statement) ?? [] },
    boundary: buildPermissionsBoundary(config).document,
    resource: accountId === OWN ? undefined : { Statement: [granted] },
  };
  return (
    simulatePolicySet({ principal: role?.arn ?? "", action, resource, accountId, context: {} }, policies) === "allowed"
  );
}

it.each([
  ["ecr:GetAuthorizationToken", "*", true],
  ["ecr:BatchGetImage", locate(OWN, "shop/web"), true],
  ["ecr:GetDownloadUrlForLayer", locate(OWN, "shop/jobs/mail"), true],
  ["ecr:BatchGetImage", locate(SHARED, "base/node"), true],
  ["ecr:BatchGetImage", locate(SHARED, "any", "us-east-1"), true],
  ["ecr:PutImage", locate(OWN, "shop/web"), false],
  ["ecr:BatchGetImage", locate(OWN, "shop-secret/web"), false],
  ["ecr:BatchGetImage", locate(OWN, "shop/web", "eu-west-1"), false],
  ["ecr:BatchGetImage", locate(SHARED, "shop/web"), false],
])("workers: %s on %s is allowed: %s", (action, resource, expected) => {
  expect(isAllowed(withSources(SOURCES), "worker", action, resource)).toBe(expected);
  expect(isAllowed(withSources(SOURCES), "control-plane", action, resource)).toBe(false);
  expect(isAllowed(withSources(["ghcr.io/example/"]), "worker", action, resource)).toBe(false);
});

it("an isolated environment gets both ECR endpoints, which admit the listed repositories of other accounts", () => {
  const select = (config: StackConfig) =>
    planVpcEndpoints(config).interfaces.filter(({ service }) => service.startsWith("ecr"));
  const config = withSources(SOURCES.slice(0, 2), "isolated");
  expect([...select(withSources(SOURCES)), ...select(withSources([], "isolated"))]).toEqual([]);
  expect(select(config).map(({ serviceName }) => serviceName)).toEqual([
    "com.amazonaws.eu-central-1.ecr.api",
    "com.amazonaws.eu-central-1.ecr.dkr",
  ]);
  for (const { policy } of select(config)) {
    const ask = (action: string, resource: string, caller = OWN): boolean => {
      const owner = resource.split(":")[4];
      const context = { "aws:PrincipalAccount": caller, ...(owner && { "aws:ResourceAccount": owner }) };
      return simulateSinglePolicy(policy, { action, resource, context }) === "allowed";
    };
    expect(ask("ecr:GetAuthorizationToken", "*")).toBe(true);
    expect(ask("ecr:BatchGetImage", locate(OWN, "shop/web"))).toBe(true);
    expect(ask("ecr:GetDownloadUrlForLayer", locate(SHARED, "base/node"))).toBe(true);
    expect(ask("ecr:BatchGetImage", locate(SHARED, "other"))).toBe(false);
    expect(ask("ecr:PutImage", locate(SHARED, "base/node"))).toBe(false);
    expect(ask("ecr:BatchGetImage", locate(SHARED, "base/node"), SHARED)).toBe(false);
  }
  const layer = { action: "s3:GetObject", resource: "arn:aws:s3:::prod-eu-central-1-starport-layer-bucket/layer" };
  expect(simulateSinglePolicy(planVpcEndpoints(config).s3.policy, layer)).toBe("allowed");
});

it("another source needs no new boundary, and too many for the role are rejected", () => {
  const list = (length: number): readonly string[] =>
    Array.from({ length: 50 }, (_, index) => `${SOURCES[0]}${String(index).padEnd(length, "x")}/`);
  expect(buildPermissionsBoundary(withSources(list(100)))).toEqual(buildPermissionsBoundary(withSources(SOURCES)));
  expect(findIamProblems(withSources(list(100)))).toEqual([]);
  expect(findIamProblems(withSources(list(200)))).toMatchObject([{ path: "palisade:applications.images" }]);
});
