import fc from "fast-check";
import { ADD_ONS } from "../../model/add-ons/catalog";
import { planImages } from "../../model/images";
import { listRegistryLayerBuckets, planVpcEndpoints } from "../../model/network/endpoints";
import { buildPlan } from "../../model/plan";
import { prodConfig } from "../support/model/environments";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";
import { createStackConfig, networkOptionsArbitrary } from "../support/model/stack-config";

test("both modes have the same services, because the management tier never has a route to the internet", () => {
  const services = (mode: "public-egress" | "isolated") =>
    planVpcEndpoints(createStackConfig({ mode })).interfaces.map(({ service }) => service);
  expect(services("public-egress")).toEqual([
    "ec2",
    "kms",
    "secretsmanager",
    "logs",
    "sts",
    "ssm",
    "ssmmessages",
    "elasticloadbalancing",
    "autoscaling",
    "lambda",
    "events",
    "sns",
  ]);
  expect(services("isolated")).toEqual(services("public-egress"));
});

test("apart from workloadEndpoints, a role in the VPC may call the service of each endpoint", () => {
  const listUncalled = (workloadEndpoints: "sns"[]): readonly string[] => {
    const { endpoints, roles } = buildPlan({ ...prodConfig, network: { ...prodConfig.network, workloadEndpoints } });
    const actions = roles
      .filter(({ trust }) => /"(?:lambda|ec2)\.amazonaws\.com"|Federated/.test(JSON.stringify(trust)))
      .flatMap(({ trust, policies }) => [trust, ...policies.map(({ document }) => document)])
      .flatMap(({ Statement }) => Statement.flatMap(({ Effect, Action }) => (Effect === "Allow" ? Action : [])));
    const services = endpoints.interfaces.map(({ service }) => service);
    return services.filter((service) => !actions.some((action) => action.startsWith(`${service}:`)));
  };
  expect([listUncalled([]), listUncalled(["sns"])]).toEqual([[], ["sns"]]);
});

test("none but the one of S3 where the configuration leaves them out", () => {
  const plan = planVpcEndpoints(createStackConfig({ endpoints: "s3" }));
  expect([plan.interfaces, plan.s3.serviceName]).toEqual([[], "com.amazonaws.eu-central-1.s3"]);
});

test("an interface endpoint allows only callers of this account, and only its resources unless the service also needs others", () => {
  const byService = new Map(planVpcEndpoints(createStackConfig()).interfaces.map((plan) => [plan.service, plan]));
  expect(byService.get("kms")).toEqual({
    service: "kms",
    serviceName: "com.amazonaws.eu-central-1.kms",
    reason: "Functions decrypt, and sign with the environment's keys",
    policy: {
      Version: "2012-10-17",
      Statement: [
        {
          Sid: "OwnAccount",
          Effect: "Allow",
          Principal: "*",
          Action: "kms:*",
          Resource: "*",
          Condition: {
            StringEquals: { "aws:PrincipalAccount": "111122223333" },
            StringEqualsIfExists: { "aws:ResourceAccount": "111122223333" },
          },
        },
      ],
    },
  });
  expect(byService.get("ec2")?.policy.Statement[0]?.Condition).toEqual({
    StringEquals: { "aws:PrincipalAccount": "111122223333" },
  });
});

test("S3: the environment's own buckets, and read access to a few named buckets of others", () => {
  const statements = (mode: "public-egress" | "isolated") =>
    planVpcEndpoints(createStackConfig({ mode })).s3.policy.Statement;
  expect(statements("isolated").map(({ Sid }) => Sid)).toEqual(["OwnBuckets", "EcrLayers"]);
  expect(statements("public-egress").map(({ Sid }) => Sid)).toEqual(["OwnBuckets", "EcrLayers", "RegistryLayers"]);
  expect(statements("isolated")[0]?.Resource).toEqual([
    "arn:aws:s3:::palisade-test-audit-111122223333-eu-central-1",
    "arn:aws:s3:::palisade-test-audit-111122223333-eu-central-1/*",
    "arn:aws:s3:::palisade-test-backups-111122223333-eu-central-1",
    "arn:aws:s3:::palisade-test-backups-111122223333-eu-central-1/*",
  ]);
  const elsewhere = {
    ...createStackConfig(),
    logs: { ...createStackConfig().logs, trail: { mode: "existing", arn: "arn:x" } },
  } as const;
  expect(JSON.stringify(planVpcEndpoints(elsewhere).s3.policy)).not.toContain("palisade-test-audit");
  expect(statements("public-egress").slice(1)).toEqual([
    {
      Sid: "EcrLayers",
      Effect: "Allow",
      Principal: "*",
      Action: "s3:GetObject",
      Resource: ["arn:aws:s3:::prod-eu-central-1-starport-layer-bucket/*"],
    },
    {
      Sid: "RegistryLayers",
      Effect: "Allow",
      Principal: "*",
      Action: "s3:GetObject",
      Resource: [
        "arn:aws:s3:::prod-registry-k8s-io-eu-central-1/*",
        "arn:aws:s3:::quayio-production-s3/*",
        "arn:aws:s3:::docker-images-prod/*",
      ],
    },
  ]);
});

test("S3: callers of the account use workload buckets as IAM allows, and others may read them", () => {
  const config = createStackConfig();
  const { policy } = planVpcEndpoints({
    ...config,
    network: { ...config.network, workloadBuckets: ["example-shop-images"] },
  }).s3;
  const ask = (action: string, bucket: string, account: string) =>
    simulateSinglePolicy(policy, {
      action,
      resource: `arn:aws:s3:::${bucket}/1.png`,
      context: { "aws:PrincipalAccount": account, "aws:ResourceAccount": "999988887777" },
    });
  expect(ask("s3:PutObject", "example-shop-images", "111122223333")).toBe("allowed");
  expect(ask("s3:PutObject", "example-shop-images", "999988887777")).toBe("not allowed");
  expect(ask("s3:GetObject", "example-shop-images", "999988887777")).toBe("allowed");
  expect(ask("s3:GetObject", "example-shop-images-2", "111122223333")).toBe("not allowed");
});

test("no statement allows everything to everyone: without a condition on the account it only allows reading named buckets", () => {
  fc.assert(
    fc.property(networkOptionsArbitrary, (on) => {
      const { interfaces, s3 } = planVpcEndpoints(createStackConfig(on));
      for (const statement of [...interfaces.flatMap(({ policy }) => policy.Statement), ...s3.policy.Statement]) {
        const resources = [statement.Resource].flat();
        const into = statement.Condition?.["StringEquals"]?.["aws:ResourceAccount"];
        if (statement.Sid === "AssumeOwnRoles") {
          expect(into).toBe("111122223333");
          for (const action of [statement.Action].flat())
            expect(action).toMatch(/^sts:(?:AssumeRole|SetSourceIdentity$)/);
        } else if (statement.Condition?.["StringEquals"]?.["aws:PrincipalAccount"] === undefined) {
          expect(statement.Action).toBe("s3:GetObject");
          expect(resources.every((resource) => /^arn:aws:s3:::[a-z0-9-]+\/\*$/.test(resource))).toBe(true);
        }
      }
    }),
  );
});

test.each([
  ["us-east-1", "docker-images-prod"],
  ["us-east-1", "quayio-production-s3"],
  ["eu-west-1", "prod-registry-k8s-io-eu-west-1"],
  ["eu-west-2", "767373bbdcb8270361b96548387bf2a9ad0d48758c35-eu-west-2"],
])("S3: nodes in %s can pull image layers from %s", (region, bucket) => {
  const { policy } = planVpcEndpoints({ ...prodConfig, account: { ...prodConfig.account, region } }).s3;
  expect(simulateSinglePolicy(policy, { action: "s3:GetObject", resource: `arn:aws:s3:::${bucket}/layer` })).toBe(
    "allowed",
  );
});

test("the registry of every planned or pinned image has an entry in the table of layer buckets", () => {
  const planned = planImages(prodConfig, buildPlan(prodConfig).addOns).filter(({ kind }) => kind === "container-image");
  const registries = JSON.stringify([planned, ADD_ONS]).match(/(?<=")[a-z0-9-]+(?:\.[a-z0-9-]+)+(?=\/)/g);
  // Applications pull from these two as well.
  expect(new Set([...(registries ?? []), "docker.io", "public.ecr.aws"])).toEqual(
    new Set(Object.keys(listRegistryLayerBuckets("us-east-1"))),
  );
});
