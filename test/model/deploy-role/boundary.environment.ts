/** The permissions boundary: what it allows the environment's roles, and what it prevents the deploy role from doing. */

import fc from "fast-check";
import type { RecordedResource } from "../../../cli/offline/deployment";
import { checkConfig } from "../../../config/read/check";
import { getArnPartition } from "../../../config/schema/regions";
import type { StackConfig } from "../../../config/schema/schema";
import { buildPermissionsBoundary, listBoundaryPermissions } from "../../../model/deploy-role/boundary";
import { compactStatements } from "../../../model/deploy-role/compaction";
import { buildDeployRolePolicies, MANAGED_POLICY_LIMITS } from "../../../model/deploy-role/policies";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../../model/deploy-role/type-actions";
import { buildVolumeStatements } from "../../../model/deploy-role/volume-boundary";
import type { IamPolicyStatement } from "../../../model/iam/iam-document";
import { planRoles } from "../../../model/iam/roles";
import { getPhysicalName } from "../../../model/names";
import { environmentNameArbitrary, toFlatConfigMap, validConfigArbitrary } from "../../support/config/arbitrary";
import { TEST_STATE_BACKEND } from "../../support/model/deploy-role/backend";
import { listRequestsForResource } from "../../support/model/deploy-role/requests";
import { disposableConfig, prodConfig, stagingConfig } from "../../support/model/environments";
import { type IamDecision, type SimulatedRequest, simulateSinglePolicy } from "../../support/model/iam-evaluator";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { recordStackFile } from "../../support/stack/recorded-environment";
import { loadTestEnvironment, readTestStackFile } from "../../support/stack/test-environments";

const BOUNDARY = "arn:aws:iam::111122223333:policy/palisade-prod-boundary";
const OTHER = "arn:aws:iam::aws:policy/AdministratorAccess";
const KEY = "iam:PermissionsBoundary";
const bounded: StackConfig = { ...prodConfig, account: { ...prodConfig.account, permissionsBoundaryArn: BOUNDARY } };

function statementsOf(config: StackConfig): readonly IamPolicyStatement[] {
  return buildDeployRolePolicies(config, Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE), TEST_STATE_BACKEND).flatMap(
    ({ document }) => document.Statement,
  );
}

function may(action: string, context: SimulatedRequest["context"] = {}, config = bounded): IamDecision {
  const resource = "arn:aws:iam::111122223333:role/palisade-prod-worker";
  const made = action === "iam:CreateRole" ? { "aws:RequestTag/palisade:environment": "prod" } : {};
  return simulateSinglePolicy(
    { Statement: statementsOf(config) },
    { action, resource, context: { ...made, ...context } },
  );
}

describe("with a boundary, the deploy role", () => {
  it.each(["iam:CreateRole", "iam:PutRolePolicy", "iam:UpdateAssumeRolePolicy"])("may %s only within it", (action) => {
    expect(may(action, { [KEY]: BOUNDARY })).toBe("allowed");
    expect(may(action)).toBe("not allowed");
    expect(may(action, { [KEY]: OTHER })).toBe("not allowed");
    // What docs/guides/iam.md says of an environment without one.
    expect(may(action, {}, prodConfig)).toBe("allowed");
  });

  it("may move a role to the pod boundary once that is configured, and may not edit that policy", () => {
    const podBoundaryArn = BOUNDARY.replace("-boundary", "-pod-boundary");
    const config = { ...bounded, account: { ...bounded.account, podBoundaryArn } };
    expect(may("iam:PutRolePermissionsBoundary", { [KEY]: podBoundaryArn })).toBe("denied");
    expect(may("iam:PutRolePermissionsBoundary", { [KEY]: podBoundaryArn }, config)).toBe("allowed");
    const edit = { action: "iam:CreatePolicyVersion", resource: podBoundaryArn };
    expect(simulateSinglePolicy({ Statement: statementsOf(config) }, edit)).toBe("denied");
  });

  it("may set it on a role but not remove or replace it, whatever other policies the deploy role has", () => {
    expect(may("iam:PutRolePermissionsBoundary", { [KEY]: BOUNDARY })).toBe("allowed");
    expect(may("iam:PutRolePermissionsBoundary", { [KEY]: OTHER })).toBe("denied");
    expect(may("iam:DeleteRolePermissionsBoundary", { [KEY]: BOUNDARY })).toBe("denied");
    expect(may("iam:PutRolePermissionsBoundary", { [KEY]: BOUNDARY }, prodConfig)).toBe("not allowed");
  });

  it.each([
    "iam:CreatePolicy",
    "iam:CreatePolicyVersion",
    "iam:SetDefaultPolicyVersion",
    "iam:DeletePolicyVersion",
    "iam:DeletePolicy",
  ])("may not use %s on the boundary itself", (action) => {
    expect(simulateSinglePolicy({ Statement: statementsOf(bounded) }, { action, resource: BOUNDARY })).toBe("denied");
  });
});

describe("the recorded program with a boundary and its own GuardDuty detector", () => {
  let config: StackConfig;
  let resources: readonly RecordedResource[];
  let arn: string;

  beforeAll(async () => {
    const stackFile = readTestStackFile("prod");
    const account = JSON.parse(stackFile.values["palisade:account"] ?? "{}") as { readonly id: string };
    arn = `arn:aws:iam::${account.id}:policy/palisade-prod-boundary`;
    const values = {
      ...stackFile.values,
      "palisade:account": JSON.stringify({ ...account, permissionsBoundaryArn: arn }),
    };
    const loaded = loadTestEnvironment("prod").config;
    config = { ...loaded, account: { ...loaded.account, permissionsBoundaryArn: arn } };
    const { deployment } = await recordStackFile(
      changeStackFileSection({ ...stackFile, values }, "logs", { threatDetection: "own" }),
    );
    resources = deployment.deployment.resources;
  });

  it("has it on every role", () => {
    const roles = resources.filter(({ type }) => type === "aws:iam/role:Role");
    expect(roles.length).toBe(planRoles(config).length);
    expect(roles.filter(({ inputs }) => inputs["permissionsBoundary"] !== arn)).toEqual([]);
  });

  it("can be created, changed and deleted by the deploy role", () => {
    const all = resources.filter(({ custom, type }) => custom && type.startsWith("aws:"));
    const policies = buildDeployRolePolicies(config, new Set(all.map(({ type }) => type)), TEST_STATE_BACKEND);
    const statements = policies.flatMap(({ document }) => document.Statement);
    const requests = all.flatMap((resource) => listRequestsForResource(config, resource));
    expect(requests.filter(({ action }) => action === "iam:PutRolePermissionsBoundary").length).toBeGreaterThan(5);
    const refused = requests.filter(
      (request) => simulateSinglePolicy({ Statement: statements }, request) !== "allowed",
    );
    expect(requests.filter(({ action }) => action.startsWith("guardduty:"))).toHaveLength(7);
    expect(refused.map(({ action, resource }) => `${action} ${resource}`)).toEqual([]);
  });
});

/** Each action on each resource under its condition, as one text. */
function allowedBy(statements: readonly Omit<IamPolicyStatement, "Sid">[]): readonly string[] {
  const texts = statements
    .filter(({ Effect }) => Effect === "Allow")
    .flatMap(({ Action, Condition, Resource }) =>
      [Action]
        .flat()
        .flatMap((action) => [Resource].flat().map((resource) => JSON.stringify([action, resource, Condition]))),
    );
  const isRedundant = (text: string): boolean => {
    const [action, resource, condition] = JSON.parse(text) as readonly unknown[];
    return condition !== null && texts.includes(JSON.stringify([action, resource, null]));
  };
  return [...new Set(texts)].filter((text) => !isRedundant(text)).sort();
}

function expectBoundary(config: StackConfig): void {
  // test/iam/stolen-credentials.environment.ts evaluates the statements for volumes and snapshots.
  const forVolumes = buildVolumeStatements(config);
  const ofRoles = planRoles(config)
    .flatMap(({ policies }) => policies.flatMap((policy) => policy.document.Statement))
    .filter(({ Action }) => ![Action].flat().every((action) => forVolumes.some((one) => one.Action.includes(action))));
  // Keys and log groups are limited to the environment, reads of backups to their bucket, and the rest to exactly what the roles have.
  const { account, environment } = config;
  const at = (service: string, region: string) =>
    `arn:${getArnPartition(account.region)}:${service}:${region}:${account.id}`;
  const wanted = ofRoles.map((one) => {
    if (String(one.Action).includes("logs:PutLogEvents"))
      return { ...one, Resource: `${at("logs", account.region)}:log-group:/palisade/${environment}/*` };
    const bucket = `arn:${getArnPartition(account.region)}:s3:::${getPhysicalName(config)}-backups-${account.id}-${account.region}`;
    if ([one.Action].flat().every((action) => /^s3:(Get|List)/.test(action)))
      return { Effect: one.Effect, Action: one.Action, Resource: [bucket, `${bucket}/*`] };
    const Condition = { StringEquals: { "aws:ResourceTag/palisade:environment": environment } };
    return String(one.Action).startsWith("kms:") ? { ...one, Resource: `${at("kms", "*")}:key/*`, Condition } : one;
  });
  expect(allowedBy(listBoundaryPermissions(config))).toEqual(allowedBy([...wanted, ...forVolumes]));
  expect(JSON.stringify(buildPermissionsBoundary(config).document).length).toBeLessThanOrEqual(
    MANAGED_POLICY_LIMITS.characters,
  );
}

describe("the boundary's document", () => {
  it.each([stagingConfig, prodConfig, disposableConfig])(
    "allows what the roles are allowed and nothing else: $environment",
    (config) => {
      expectBoundary(config);
    },
  );

  it("gives the same decisions when it is compacted", () => {
    const exact = listBoundaryPermissions(prodConfig);
    const resources = new Set(exact.flatMap(({ Resource }) => Resource));
    const requests = [...new Set(exact.flatMap(({ Action }) => Action))].flatMap((action) =>
      [...resources]
        .filter((resource) => action.startsWith("ssm") || action.startsWith(resource.split(":")[2] ?? ""))
        .map((resource) => ({ action, resource: resource.replaceAll("*", "x") })),
    );
    const listAllowed = (statements: typeof exact): readonly SimulatedRequest[] =>
      requests.filter(
        (request) =>
          simulateSinglePolicy({ Statement: statements as readonly IamPolicyStatement[] }, request) === "allowed",
      );
    expect(listAllowed(exact).length).toBeGreaterThan(50);
    expect(listAllowed(compactStatements(exact))).toEqual(listAllowed(exact));
  });

  it("fits IAM for generated configurations", () => {
    fc.assert(
      fc.property(environmentNameArbitrary, validConfigArbitrary, (environment, input) => {
        expectBoundary(checkConfig({ environment, values: toFlatConfigMap(input), isSecret: () => false }).config);
      }),
      { numRuns: 20 },
    );
  });

  it("has a different name from the deploy role's own policies, whose files are in the same folder", () => {
    const named = "arn:aws:iam::111122223333:policy/platform/palisade-prod-deploy-roles";
    const config = { ...prodConfig, account: { ...prodConfig.account, permissionsBoundaryArn: named } };
    expect(buildPermissionsBoundary(config).name).toBe("palisade-prod-boundary");
  });
});
