/** No permission of a team changes what the keys' readers trust. An independent IAM evaluator confirms the verdicts. */

import { listBlockingFindings } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { formatProposedSuppression } from "../../../cli/lib/render/proposed-suppressions";
import type { StackConfig } from "../../../config/schema/schema";
import { describeDeployRoleForPolicyPack } from "../../../model/deploy-role/team-permissions";
import { describeTrustedResourcesForPolicyPack } from "../../../model/iam/trusted-resource-facts";
import { POLICIES } from "../../../policy/catalog";
import { trustedResourcesUnchangeablePolicy as policy } from "../../../policy/identity/trusted-resources";
import { toCrossGuardPolicies } from "../../../policy/pack";
import { IAM_ROLE, LAMBDA_FUNCTION } from "../../../policy/stack/aws-types";
import { parseSuppressions } from "../../../policy/suppressions";
import { prodConfig } from "../../support/model/environments";
import { type SimulatedPolicyDocument, simulatePolicySet } from "../../support/model/iam-evaluator";
import {
  createEnvironmentResource,
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createIamPolicyJson } from "../../support/policy/policy-documents";
import { callSdkHandler, policySdkServer, toAnalyzeStackRequest } from "../../support/policy/sdk-handlers";

const { id: ACCOUNT, region: REGION } = prodConfig.account;
const IAM = `arn:aws:iam::${ACCOUNT}`;
const FUNCTION = `arn:aws:lambda:${REGION}:${ACCOUNT}:function`;
const DISTRIBUTION = `arn:aws:cloudfront::${ACCOUNT}:distribution`;
const S3 = "arn:aws:s3:::";
const ROLE_POLICY = "aws:iam/rolePolicy:RolePolicy";
const POLICY = "aws:iam/policy:Policy";
const ATTACHMENT = "aws:iam/rolePolicyAttachment:RolePolicyAttachment";
const TAGS = { "palisade:environment": "prod", owner: "platform" };

/** Creates the environment dev, in the account of prod. */
function createDev(account: Partial<StackConfig["account"]> = {}): UntypedStateResource {
  const config = { ...prodConfig, environment: "dev", account: { ...prodConfig.account, ...account } };
  const trustedResources = describeTrustedResourcesForPolicyPack(config);
  return createEnvironmentResource({
    trustedResources,
    deployRole: describeDeployRoleForPolicyPack(config),
  });
}

const DEV = createDev();
const toOwn = (resource: UntypedStateResource): UntypedStateResource => ({
  ...resource,
  urn: resource.urn.replace("::aws:", `::${DEV.type}$aws:`),
});
const OWN_FUNCTION = toOwn(createResource(LAMBDA_FUNCTION, "backup", { tags: TAGS }));
const UPDATE = { Action: "lambda:UpdateFunctionCode", Resource: "*" };
const WRITE = { Action: "s3:PutObject", Resource: "*" };
const UPDATES =
  "allows lambda:UpdateFunctionCode on *, which can change Palisade's Lambda functions in this or another environment, in order to read the cluster's CA keys";

function createRole(
  statements: readonly FixtureProperties[],
  inputs: FixtureProperties = {},
): readonly UntypedStateResource[] {
  return [
    createResource(IAM_ROLE, "role", { name: "shop-ci", ...inputs }),
    createResource(ROLE_POLICY, "shop-ci", { role: "shop-ci", policy: createIamPolicyJson(...statements) }),
  ];
}

it("advises a prefix that Palisade's names don't have", () => {
  expect(policy.remediation).toContain(`that doesn't begin with "palisade-"`);
});

describe("the verdict on a role", () => {
  const issuer = (environment: string, region = REGION) => `${S3}palisade-${environment}-issuer-${ACCOUNT}-${region}`;
  const state = (environment: string) => `${S3}palisade-state-${environment}-${ACCOUNT}`;
  /** Changes of three environments, written without the product's list. */
  const REQUESTS = [
    ["dev", REGION],
    ["prod", REGION],
    ["prod-us", "us-west-2"],
  ].flatMap(([environment = "", region = ""]) => [
    ["lambda:UpdateFunctionCode", `arn:aws:lambda:${region}:${ACCOUNT}:function:palisade-${environment}-etcd-backup`],
    ["s3:PutObject", `${issuer(environment, region)}/openid/v1/jwks`],
    ["s3:PutObject", `${issuer(environment, region)}/.well-known/openid-configuration`],
    ["s3:PutBucketPolicy", issuer(environment, region)],
    ["s3:PutObject", `${state(environment)}/.pulumi/stacks/palisade/${environment}.json`],
    ["s3:DeleteBucketPolicy", state(environment)],
    ["cloudfront:UpdateDistribution", `${DISTRIBUTION}/E2ISSUER`],
  ]);
  const context = {
    "aws:ResourceAccount": ACCOUNT,
    "aws:SecureTransport": "true",
    ...Object.fromEntries(Object.entries(TAGS).map(([key, value]) => [`aws:ResourceTag/${key}`, value])),
  };
  const toDocument = (statements: readonly FixtureProperties[]): SimulatedPolicyDocument =>
    JSON.parse(createIamPolicyJson(...statements));
  const onTag = (key: string, value: string) => ({
    Condition: { StringEquals: { [`aws:ResourceTag/${key}`]: value } },
  });
  const inAccount = (id: string) => ({ Condition: { StringEquals: { "aws:ResourceAccount": id } } });
  const outsideAccount = (id: string) => ({ Condition: { StringNotEquals: { "aws:ResourceAccount": id } } });
  const all = (Resource: string) => ({ Action: ["lambda:*", "s3:*", "cloudfront:*"], Resource });
  const deny = (Resource: string | readonly string[]) => ({ Effect: "Deny", Action: "*", Resource });
  const OVER_HTTP = { Condition: { Bool: { "aws:SecureTransport": "false" } } };

  type Case = readonly [
    outcome: string,
    statements: readonly FixtureProperties[],
    boundary?: readonly FixtureProperties[],
  ];
  const reaching = [
    "*",
    "arn:aws:lambda:us-west-2:*",
    `${FUNCTION}:palisade-*`,
    `${FUNCTION}:palisade-prod-*`,
    `${FUNCTION}:palisade-prod-etcd-backup`,
    `${FUNCTION}:*-backup`,
    `arn:aws:lambda:us-west-2:${ACCOUNT}:function:palisade-prod-us-*`,
    `${S3}*`,
    `${S3}*/*.json`,
    `${S3}*/openid/*`,
    `${S3}*/.well-known/*`,
    `${S3}*-${ACCOUNT}-*`,
    `${S3}palisade-prod-*/*`,
    `${S3}palisade-*-us-west-2/*`,
    `${S3}palisade-state-pr?d-*`,
    issuer("prod"),
    `${state("prod")}/*`,
    `${DISTRIBUTION}/*`,
  ];
  const own = [
    `${FUNCTION}:shop-*`,
    `${FUNCTION}:*-orders`,
    `${FUNCTION}:palisade-dev-orders`,
    `${FUNCTION}:palisade-dev-orders:*`,
    "arn:aws:lambda:*:444455556666:function:*",
    `${S3}shop-*`,
    `${S3}*-uploads/*`,
    `${S3}*/uploads/*`,
    `${S3}palisade-dev-uploads/*`,
    `${state("prod")}/exports/*`,
    `${DISTRIBUTION}/E1SHOP`,
  ];
  const CASES: readonly Case[] = [
    ...reaching.map((resource): Case => ["fail", [all(resource)]]),
    ...own.map((resource): Case => ["pass", [all(resource)]]),
    ["fail", [{ Action: "S3:put*", NotResource: `${S3}shop-*` }]],
    ["pass", [{ Action: "s3:PutObject", NotResource: `${S3}palisade-*` }]],
    ["pass", [{ ...WRITE, Action: "s3:*", ...outsideAccount(ACCOUNT) }]],
    ["fail", [{ ...WRITE, Action: "s3:*", ...outsideAccount("444455556666") }]],
    ["pass", [WRITE, deny(`${S3}palisade-*`)]],
    ["pass", [WRITE, { Effect: "Deny", Action: "s3:*", NotResource: `${S3}shop-*` }]],
    ["fail", [WRITE, deny([`${S3}palisade-dev-*`, `${S3}palisade-state-dev-*`])]],
    ["fail", [WRITE, { ...deny("*"), ...OVER_HTTP }]],
    ["fail", [UPDATE, deny(`${FUNCTION}:palisade-*`)]],
    ["pass", [UPDATE, deny("arn:aws:lambda:*:*:function:palisade-*")]],
    ["fail", [UPDATE, deny("arn:aws:lambda:*:*:function:Palisade-*")]],
    ["fail", [{ Action: "s3:PutObject", NotResource: `${S3}Palisade-*` }]],
    ["pass", [{ Action: "s3:PutObject", Resource: `${S3}Palisade-*` }]],
    ["fail", [{ Action: "S3:putobject", Resource: `${S3}palisade-*` }]],
    ["pass", [{ ...UPDATE, ...onTag("owner", "shop") }]],
    ["fail", [{ ...UPDATE, ...onTag("owner", "platform") }]],
    ["fail", [{ ...UPDATE, ...onTag("palisade:environment", "prod") }]],
    ["pass", [{ ...WRITE, ...inAccount("444455556666") }]],
    ["fail", [{ ...WRITE, ...inAccount(ACCOUNT) }]],
    ["pass", [UPDATE, WRITE], [all(`${S3}shop-*`), all(`${FUNCTION}:shop-*`)]],
    ["pass", [WRITE], [all("*"), deny(`${S3}palisade-*`)]],
    ["fail", [UPDATE], [all(`${FUNCTION}:palisade-prod-*`)]],
  ];

  test.each(CASES.map((one) => [JSON.stringify(one), one] as const))(
    "agrees with the IAM evaluator: %s",
    (_, [outcome, statements, boundary]) => {
      const arn = `${IAM}:policy/shop-boundary`;
      const limits =
        boundary &&
        createResource(POLICY, "boundary", { policy: createIamPolicyJson(...boundary) }, { outputs: { arn } });
      const role = createRole(statements, limits && { permissionsBoundary: arn });
      expect(getPolicyReport(policy, DEV, OWN_FUNCTION, ...role, ...(limits ? [limits] : [])).outcome).toBe(outcome);
      const policies = { identity: toDocument(statements), boundary: boundary && toDocument(boundary) };
      const isAllowed = REQUESTS.some(
        ([action = "", resource = ""]) =>
          simulatePolicySet(
            { principal: `${IAM}:role/shop-ci`, action, resource, accountId: ACCOUNT, context },
            policies,
          ) === "allowed",
      );
      expect(isAllowed).toBe(outcome === "fail");
    },
  );

  test("a condition on a tag is no limit for a role that may set the tag", () => {
    const role = createRole([
      { ...UPDATE, ...onTag("owner", "shop") },
      { Action: "lambda:TagResource", Resource: "*" },
    ]);
    expect(getPolicyReport(policy, DEV, ...role)).toEqual(toFailedReport(`shop-ci: policy.Statement[0] ${UPDATES}`));
  });
});

describe("a finding", () => {
  const document = createIamPolicyJson({ Action: "s3:GetObject", Resource: "*" }, UPDATE);

  test.each([
    [ROLE_POLICY, { role: "a-role-of-another-stack" }],
    ["aws:iam/userPolicy:UserPolicy", { user: "ci" }],
    ["aws:iam/groupPolicy:GroupPolicy", { group: "developers" }],
  ])("names the statement of a %s", (type, inputs) => {
    expect(getPolicyReport(policy, DEV, createResource(type, "ci", { ...inputs, policy: document }))).toEqual(
      toFailedReport(`ci: policy.Statement[1] ${UPDATES}`),
    );
  });

  test("names an inline policy, except that of one of Palisade's roles", () => {
    const role = createResource(IAM_ROLE, "ci", { inlinePolicies: [{ name: "code", policy: document }] });
    expect(getPolicyReport(policy, DEV, role)).toEqual(
      toFailedReport(`ci: inlinePolicies.0.policy.Statement[1] ${UPDATES}`),
    );
    expect(getPolicyReport(policy, DEV, toOwn(role))).toEqual(NOT_APPLICABLE_REPORT);
  });

  test("follows an attachment and a boundary whose ARNs aren't known yet", () => {
    const managed = createResource(POLICY, "code", { policy: document }, { id: null });
    const limits = createResource(POLICY, "limits", { policy: createIamPolicyJson(WRITE) }, { id: null });
    const attach = (role: UntypedStateResource) => {
      const refersTo = { role: [role], policyArn: [managed] };
      const attachment = createResource(
        ATTACHMENT,
        "ci",
        { role: UNKNOWN_STRING, policyArn: UNKNOWN_STRING },
        { refersTo },
      );
      return getPolicyReport(policy, DEV, managed, limits, role, attachment);
    };
    expect(getPolicyReport(policy, DEV, managed)).toEqual(NOT_APPLICABLE_REPORT);
    expect(attach(createResource(IAM_ROLE, "role"))).toEqual(
      toFailedReport(`ci: the policy code in Statement[1] ${UPDATES}`),
    );
    const extras = { refersTo: { permissionsBoundary: [limits] } };
    expect(attach(createResource(IAM_ROLE, "role", { permissionsBoundary: UNKNOWN_STRING }, extras))).toEqual(
      PASSED_REPORT,
    );
  });

  test.each([
    ["AdministratorAccess", "allows lambda:CreateFunction, s3:PutObject, s3:PutBucketPolicy and 12 more on *"],
    ["AWSLambda_FullAccess", "can change Palisade's Lambda functions in"],
    ["AmazonS3FullAccess", "Pulumi's state, and the state bucket in"],
    ["service-role/AmazonEC2RoleforSSM", "allows s3:PutObject on *"],
  ])("names the AWS managed policy %s", (name, text) => {
    const attachment = createResource(ATTACHMENT, "ci", { role: "ci", policyArn: `arn:aws:iam::aws:policy/${name}` });
    const [finding] = getPolicyReport(policy, DEV, attachment).findings;
    expect(finding).toContain(`the AWS managed policy ${name.replace(/.*\//, "")} allows`);
    expect(finding).toContain(text);
  });

  test("is left to permissions-must-be-named if the document isn't known", () => {
    const unknown = createResource(ROLE_POLICY, "ci", { role: "ci", policy: UNKNOWN_STRING });
    expect(getPolicyReport(policy, DEV, unknown)).toEqual(NOT_APPLICABLE_REPORT);
  });

  test("is made for the bucket in account.stateBucket", () => {
    const role = createRole([{ ...WRITE, Resource: `${S3}example-state/*` }]);
    expect(getPolicyReport(policy, createDev({ stateBucket: "example-state" }), ...role).outcome).toBe("fail");
  });
});

test.each([
  ["palisade-dev-boundary", [], "pass"],
  ["palisade-dev-pod-boundary", [], "pass"],
  ["palisade-dev-pod-boundary", [`${S3}shop-*`], "pass"],
  ["palisade-dev-pod-boundary", ["*"], "fail"],
  ["company-boundary", [], "fail"],
])("a role with the boundary %s, where pods may write %j: %s", (name, resources, outcome) => {
  const dev = createDev({
    permissionsBoundaryArn: `${IAM}:policy/palisade-dev-boundary`,
    podBoundaryArn: `${IAM}:policy/palisade-dev-pod-boundary`,
    podPermissions: resources.map((resource) => ({ actions: ["s3:PutObject"], resources: [resource] })),
  });
  const role = createRole([UPDATE, WRITE], { permissionsBoundary: `${IAM}:policy/${name}` });
  expect(getPolicyReport(policy, dev, ...role).outcome).toBe(outcome);
});

test("dev's deployPermissions for prod's functions fail", () => {
  const deployPermissions = [
    { actions: ["s3:*"], resources: [`${S3}example-shop-uploads-*`] },
    { actions: [UPDATE.Action], resources: ["*"] },
  ];
  const { findings } = evaluatePoliciesOnState(createState(createDev({ deployPermissions })), [policy]);
  expect(findings).toMatchObject([{ level: "mandatory", message: `account.deployPermissions[1] ${UPDATES}` }]);
});

describe("the gate and the engine's policy SDK", () => {
  const deployPermissions = [{ actions: [UPDATE.Action], resources: ["*"] }];

  /** Returns the number of violations, on which both must agree. */
  async function countViolations(resources: readonly UntypedStateResource[], entries = ""): Promise<number> {
    const suppressions = parseSuppressions(`suppressions:\n${entries}`, POLICIES, "2026-12-02");
    expect(suppressions.problems).toEqual([]);
    const state = createState(...resources);
    const policies = toCrossGuardPolicies([policy], suppressions, () => undefined);
    const analyze = policySdkServer.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
    const violations = (await callSdkHandler(analyze, toAnalyzeStackRequest(state))).getDiagnosticsList();
    expect(listBlockingFindings(evaluatePoliciesOnState(state, [policy], suppressions))).toHaveLength(
      violations.length,
    );
    return violations.length;
  }

  test("reject a role and deployPermissions", async () => {
    expect(await countViolations([createDev({ deployPermissions }), ...createRole([UPDATE])])).toBe(2);
  });

  test("accept deployPermissions with a dated suppression", async () => {
    const dates = { created: "2026-12-01", expires: "2027-01-31" };
    const entry = {
      id: policy.id,
      policy: policy.name,
      urn: DEV.urn,
      reason: "dev moves to its own account",
      owner: "platform",
      ...dates,
    };
    expect(await countViolations([createDev({ deployPermissions })], `  - ${JSON.stringify(entry)}`)).toBe(0);
  });

  test("accept a role with a lasting suppression, until it reaches more", async () => {
    const denial = { Effect: "Deny", Action: "s3:*", Resource: `${S3}palisade-state-*` };
    const resources = [DEV, ...createRole([WRITE, denial])];
    const { proposedSuppressions = [] } = evaluatePoliciesOnState(createState(...resources), [policy]);
    const entries = proposedSuppressions
      .flatMap((proposal) => formatProposedSuppression(proposal, new Date("2026-12-01")))
      .join("\n")
      .replace('reason: ""', "reason: the team has decided on this")
      .replace('owner: ""', "owner: shop team");
    expect(await countViolations(resources, entries)).toBe(0);
    expect(await countViolations([DEV, ...createRole([WRITE])], entries)).toBe(1);
  });
});
