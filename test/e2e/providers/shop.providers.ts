/** examples/shop on moto with the real AWS provider: IAM allows its deployment, its removal and the calls of its pod. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { S3 } from "@aws-sdk/client-s3";
import { SecretsManager } from "@aws-sdk/client-secrets-manager";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { buildDeployIamPolicies } from "../../../cli/setup/deploy-policies";
import { readStackFile } from "../../../config/read/stack-file";
import { Audit, type Deployment } from "../../iam/audit";
import { listAuthorizations } from "../../iam/authorizations";
import { decodeOperation, readTags } from "../../iam/operation";
import type { Observer } from "../../rigs/drills/moto";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import {
  type SimulatedPolicyDocument,
  simulatePolicySet,
  simulateSinglePolicy,
} from "../../support/model/iam-evaluator";
import { changeStackFileSection, fillInIssuerUrl } from "../../support/stack/changed-settings";
import { removeStacks, succeeded } from "../engine/engine-run";
import { createMotoStack, type MotoStack } from "./moto-stack";

type Exchanges = readonly Parameters<Observer>[];

const EXAMPLE = join(PALISADE_ROOT, "examples", "shop");
const DEFAULT_TAGS = { file: "program/deploy.ts", find: "defaultTags: { tags: plan.tags },", replace: "/* none */" };
const observed: Parameters<Observer>[] = [];
let created: MotoStack;
let deployment: Deployment;
let upgrade: EngineRun;
let phases: Readonly<Record<"cluster" | "shop" | "pod" | "removal", Exchanges>>;

/** The cluster first, as a release without default tags deployed it. */
beforeAll(async () => {
  // The mock account has a transit gateway, which needs a network behind it.
  // The replicas are left out, because moto can't replicate the backups of a database.
  const stackFile = changeStackFileSection(
    changeStackFileSection(fillInIssuerUrl(readStackFile(EXAMPLE, "staging")), "account", { backupRegions: [] }),
    "access",
    {
      adminCidrs: ["10.200.10.0/24"],
      transitGatewayId: "tgw-0a1b2c3d4e5f60718",
    },
  );
  created = await createMotoStack((...exchange) => void observed.push(exchange), stackFile);
  const { stack, loaded } = created;
  deployment = { plan: loaded.plan, documents: await buildDeployIamPolicies(loaded, TEST_STATE_BACKEND) };
  const project = join(stack.folder, "project");
  const deployProgram = async (text: string): Promise<EngineRun> => {
    writeFileSync(join(project, "index.ts"), text);
    return succeeded(await stack.up({ policies: false }));
  };
  const bare = readFileSync(join(PALISADE_ROOT, "index.ts"), "utf8");
  stack.edit(DEFAULT_TAGS);
  await deployProgram(bare);
  const cluster = observed.splice(0);
  stack.edit({ ...DEFAULT_TAGS, find: DEFAULT_TAGS.replace, replace: DEFAULT_TAGS.find });
  for (const name of ["prometheus.yml", "data.ts"])
    writeFileSync(join(project, name), readFileSync(join(EXAMPLE, name)));
  upgrade = await deployProgram(
    readFileSync(join(EXAMPLE, "index.ts"), "utf8")
      .replace('from "palisade"', 'from "./program/deploy"')
      .replace("Config()", 'Config("shop")')
      .replace("protect: IS_PROTECTED", "protect: false"),
  );
  const shop = observed.splice(0);
  await actAsPod();
  const pod = observed.splice(0);
  await deployProgram(bare);
  phases = { cluster, shop, pod, removal: observed.splice(0) };
});

afterAll(() => {
  created?.moto.stop();
  removeStacks();
});

async function actAsPod(): Promise<void> {
  const settings = { ...created.moto.settings, endpoint: created.moto.address };
  const object = { Bucket: "example-shop-uploads-eu-central-1", Key: "orders/1.pdf" };
  await new S3(settings).putObject({ ...object, Body: "order" });
  await (await new S3(settings).getObject(object)).Body?.transformToString();
  const { SecretList = [] } = await new SecretsManager(created.moto.settings).listSecrets({});
  await new SecretsManager(settings).getSecretValue({
    SecretId: SecretList.find(({ Name }) => Name?.startsWith("rds!"))?.ARN,
  });
  // Not recorded: the pod may not delete, and the bucket must be empty for its removal.
  await new S3(created.moto.settings).deleteObject(object);
}

function findOperations(phase: keyof typeof phases, name: RegExp): readonly ReturnType<typeof decodeOperation>[] {
  return phases[phase].map(([call]) => decodeOperation(call)).filter((one) => name.test(`${one.service}:${one.name}`));
}

function review(documents: Deployment["documents"]): readonly string[] {
  const audit = new Audit({ ...deployment, documents });
  const { id, region } = deployment.plan.account;
  // The policy of an AWS managed key leaves reading its metadata to IAM.
  audit.state.get(`arn:aws:kms:${region}:${id}:key/aws-managed`).policy = {
    Statement: [
      { Effect: "Allow", Principal: { AWS: `arn:aws:iam::${id}:root` }, Action: "kms:Describe*", Resource: "*" },
    ],
  };
  return [phases.cluster, phases.shop, phases.removal].flatMap((phase) => audit.review("deploy", phase).problems);
}

test("the deploy role may create and delete the database, the bucket and the pod's role", () => {
  expect(review(deployment.documents)).toEqual([]);
  const listChanges = (phase: keyof typeof phases): readonly string[] =>
    findOperations(phase, /^(?:rds:(?:Create|Delete)|s3:(?:Create|Delete)Bucket$|iam:(?:Create|Delete)Role$)/)
      .map(({ name }) => name)
      .sort();
  expect(listChanges("shop")).toEqual(["CreateBucket", "CreateDBInstance", "CreateDBSubnetGroup", "CreateRole"]);
  expect(listChanges("removal")).toEqual(["DeleteBucket", "DeleteDBInstance", "DeleteDBSubnetGroup", "DeleteRole"]);
});

test("but not without account.deployPermissions", () => {
  const { inlinePolicy: _, ...documents } = deployment.documents;
  const problems = review(documents).join("\n");
  for (const action of ["rds:CreateDBInstance", "secretsmanager:CreateSecret", "s3:CreateBucket"])
    expect(problems).toContain(`${action} on`);
});

test("default tags reach the team's resources, and change no node and no tag of Palisade's own", () => {
  expect(findOperations("shop", /^rds:Create/).map((one) => readTags(one))).toEqual(
    Array(2).fill(deployment.plan.tags),
  );
  const changes = /^(?:ec2:(?:RunInstances|(?:Create|Delete)Tags)|s3:PutObject|.*:TagResource)/;
  expect(findOperations("shop", changes).map(({ name }) => name)).toEqual([]);
  expect(upgrade.log.steps.filter(({ kind }) => /replace|delete/.test(kind))).toEqual([]);
  // moto returns a template's own tags as part of its data, so every update writes a version. Its data must be the same.
  const readData = (phase: "cluster" | "shop"): ReadonlySet<string> =>
    new Set(
      findOperations(phase, /^ec2:CreateLaunchTemplate/).flatMap(({ parameters }) =>
        [...parameters].flatMap(([key, value]) =>
          key.startsWith("LaunchTemplateData") ? `${key.replace(/Tag\.\d+/, "Tag")}=${value}` : [],
        ),
      ),
    );
  const before = readData("cluster");
  expect([...before].some((entry) => entry.includes("UserData"))).toBe(true);
  expect([...readData("shop")].filter((entry) => !before.has(entry)).length).toBe(0);
});

test("the pod's role, its boundary and the VPC endpoints allow the pod's calls", () => {
  const { plan, documents } = deployment;
  const [role] = findOperations("shop", /^iam:CreateRole$/);
  const [policy] = findOperations("shop", /^iam:PutRolePolicy$/).filter(
    ({ parameters }) => parameters.get("RoleName") === role?.parameters.get("RoleName"),
  );
  expect(role?.parameters.get("PermissionsBoundary")).toContain(documents.podBoundary.name);
  const identity = JSON.parse(policy?.parameters.get("PolicyDocument") ?? "") as SimulatedPolicyDocument;
  const { id: accountId, region } = plan.account;
  const principal = `arn:aws:iam::${accountId}:role/${role?.parameters.get("RoleName")}`;
  const context = {
    "aws:PrincipalAccount": accountId,
    "aws:ResourceAccount": accountId,
    // NOT RECORDED: RDS gives its secret this tag (RDS User Guide, "Password management with Secrets Manager").
    "aws:ResourceTag/aws:rds:primaryDBInstanceArn": `arn:aws:rds:${region}:${accountId}:db:shop-orders`,
  };
  const { state } = new Audit(deployment);
  const sent = phases.pod.flatMap(([call, { body }]) => listAuthorizations(decodeOperation(call), String(body), state));
  const isAllowed = (action: string, resource: string): boolean => {
    const endpoint =
      plan.endpoints.interfaces.find(({ service }) => action.startsWith(`${service}:`)) ?? plan.endpoints.s3;
    const request = { principal, action, resource, accountId, context };
    const boundary = documents.podBoundary.document;
    return (
      simulatePolicySet(request, { identity, boundary }) === "allowed" &&
      simulateSinglePolicy(endpoint.policy, request) === "allowed"
    );
  };
  expect(sent.map(({ action, resource }) => [action, isAllowed(action, resource)])).toEqual([
    ["s3:PutObject", true],
    ["s3:GetObject", true],
    ["secretsmanager:GetSecretValue", true],
  ]);
  expect(isAllowed("s3:DeleteObject", sent[0]?.resource ?? "")).toBe(false);
});

test("workers may pull the shop's images, and no others", () => {
  const audit = new Audit(deployment);
  const pull = (name: string): string =>
    audit.decide("worker", {
      action: "ecr:BatchGetImage",
      resource: `arn:aws:ecr:eu-central-1:111122223333:repository/${name}`,
      context: {},
    });
  expect([pull("shop/web"), pull("billing/web")]).toEqual(["allowed", "not allowed"]);
});
