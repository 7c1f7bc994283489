/** Lasting suppressions for a team's resources, and `requirements.advice`. Charts have their own test. */
import { listBlockingFindings, type StackEvaluation } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { renderPolicyEvaluation } from "../../../cli/lib/render/evaluation";
import { formatProposedSuppression } from "../../../cli/lib/render/proposed-suppressions";
import { compareWithBaseline, parseBaselineReport } from "../../../cli/review/baseline";
import { renderPullRequestComment } from "../../../cli/review/markdown";
import { buildGateReport } from "../../../cli/review/report";
import { buildSarifLog } from "../../../cli/review/sarif";
import { ADVICE_NAMES } from "../../../config/schema/requirements";
import { POLICIES } from "../../../policy/catalog";
import {
  defineResourcePolicy,
  defineStackPolicy,
  fail,
  offerChoices,
  type PolicyDefinition,
  toPolicyResults,
} from "../../../policy/definition";
import { lambdaRuntimeSupportedAndNotPublicPolicy } from "../../../policy/monitoring/functions";
import { toCrossGuardPolicies } from "../../../policy/pack";
import { parseSuppressions, type Suppressions } from "../../../policy/suppressions";
import {
  createEnvironmentResource,
  createResource,
  createState,
  type FixtureProperties,
  toResourceId,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createContainerSpec, createPodSpec } from "../../support/policy/kubernetes-fixture";
import {
  callSdkHandler,
  policySdkServer,
  SECRET_SIGNATURE_KEY,
  toAnalyzeRequest,
  toAnalyzeStackRequest,
} from "../../support/policy/sdk-handlers";

type Resources = readonly UntypedStateResource[];

const VARIABLES = "secrets-must-not-be-in-the-environment";
const RETENTION = "log-groups-must-be-kept-long-enough";
const SELECTED = POLICIES.filter(({ name }) =>
  [
    VARIABLES,
    RETENTION,
    "credentials-must-not-be-in-plain-text",
    "data-must-be-encrypted-at-rest",
    "data-must-refuse-plain-text-and-other-accounts",
    "key-policies-must-name-who-is-let-in",
    "permissions-must-be-named",
    "secrets-must-be-kept-under-own-key",
    "security-groups-must-not-admit-the-internet",
  ].includes(name),
);
const ANALYST = "arn:aws:iam::999988887777:role/analytics";
const KEY = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd";
const PROVIDER = createResource("pulumi:providers:aws", "aws", { allowedAccountIds: ["111122223333"] });
const CONFIG_MAP = createResource("kubernetes:core/v1:ConfigMap", "any", { metadata: { namespace: "shop" } });

const asSecret = (value: unknown) => ({
  [SECRET_SIGNATURE_KEY]: "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(value),
});
const asPalisades = (resource: UntypedStateResource): UntypedStateResource => ({
  ...resource,
  urn: resource.urn.replace(resource.type, `palisade:index:Environment$${resource.type}`),
});
const fromSecret = (name: string) => ({ name, valueFrom: { secretKeyRef: { name: "db", key: name } } });

function createBucket(
  statement: FixtureProperties = {},
  isNew = false,
  wrap: (text: string) => unknown = String,
): Resources {
  const bucket = createResource("aws:s3/bucket:Bucket", "exports", {}, isNew ? { id: null } : {});
  const Condition = { StringEquals: { "aws:PrincipalOrgID": "o-abcdefghij" } };
  const read = { Effect: "Allow", Principal: { AWS: ANALYST }, Action: ["s3:GetObject", "s3:GetObjectTagging"] };
  const Statement = [{ ...read, Resource: "arn:aws:s3:::exports/daily/*", Condition, ...statement }];
  const inputs = {
    bucket: isNew ? UNKNOWN_STRING : toResourceId("exports"),
    policy: wrap(JSON.stringify({ Statement })),
  };
  return [
    bucket,
    createResource("aws:s3/bucketPolicy:BucketPolicy", "exports", inputs, { refersTo: { bucket: [bucket] } }),
  ];
}

function createWorkload(container: FixtureProperties = {}, more: FixtureProperties = {}, type = "Deployment") {
  const containers = [createContainerSpec({ env: [fromSecret("PGPASSWORD")], ...container })];
  const spec = { template: { spec: createPodSpec({ containers }) }, ...more };
  return createResource(`kubernetes:apps/v1:${type}`, "web", { metadata: { namespace: "shop" }, spec });
}

const createLogs = (retentionInDays?: number) =>
  createResource("aws:cloudwatch/logGroup:LogGroup", "web", { retentionInDays });
const createSecret = (kmsKeyId: unknown = KEY) =>
  createResource("aws:secretsmanager/secret:Secret", "api", { kmsKeyId });
const createDisk = (outputs = {}) => createResource("aws:efs/fileSystem:FileSystem", "cache", {}, { outputs });

function createOpenGroup(port = 443, group = createResource("aws:ec2/securityGroup:SecurityGroup", "web")): Resources {
  const rule = { ipProtocol: "tcp", fromPort: port, toPort: port, cidrIpv4: "0.0.0.0/0", securityGroupId: group.id };
  return [group, createResource("aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule", "https", rule)];
}

function createProduction(resources: Resources, advice?: readonly string[]) {
  const all = [createEnvironmentResource({ advice }), PROVIDER, CONFIG_MAP, ...resources];
  return createState(...JSON.parse(JSON.stringify(all).replaceAll("urn:pulumi:test:", "urn:pulumi:prod:")));
}

function parse(text: string): Suppressions {
  return parseSuppressions(`suppressions:\n${text}`, POLICIES, "2036-01-01");
}

function evaluate(resources: Resources, text = "", advice?: readonly string[], policies = SELECTED): StackEvaluation {
  return evaluatePoliciesOnState(createProduction(resources, advice), policies, parse(text));
}

function sign(proposals: StackEvaluation["proposedSuppressions"] = []): string {
  return proposals
    .map((proposal) => `${formatProposedSuppression(proposal, new Date("2026-12-01")).join("\n")}\n`)
    .join("")
    .replaceAll('reason: ""', "reason: the team has decided on this")
    .replaceAll('owner: ""', "owner: shop team");
}

const accept = (resources: Resources): string => sign(evaluate(resources).proposedSuppressions);
const listOpen = (evaluation: StackEvaluation) => listBlockingFindings(evaluation).map(({ policy }) => policy);

/** Runs the pack as the engine does: on each resource, and then on the stack. */
async function runPack(resources: Resources, text = "", advice?: readonly string[]) {
  const notices: string[] = [];
  const policies = toCrossGuardPolicies(SELECTED, parse(text), (notice) => notices.push(notice));
  const state = createProduction(resources, advice);
  const analyze = policySdkServer.makeAnalyzeRpcFun("palisade", "0.1.0", "advisory", policies);
  const early: string[] = [];
  for (const resource of state.deployment.resources) {
    const response = await callSdkHandler(analyze, toAnalyzeRequest(resource));
    early.push(...response.getDiagnosticsList().map((diagnostic) => diagnostic.getPolicyname()));
  }
  const analyzeStack = policySdkServer.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
  const late = (await callSdkHandler(analyzeStack, toAnalyzeStackRequest(state))).getDiagnosticsList();
  return { early, violations: [...early, ...late.map((diagnostic) => diagnostic.getPolicyname())], notices };
}

const SETUPS: Readonly<Record<string, Resources>> = {
  "a bucket that another account reads": createBucket(),
  "a secret with the company's key": [createSecret()],
  "a key with the default policy": [createResource("aws:kms/key:Key", "own")],
  "a log group that is kept for 30 days": [createLogs(30)],
  "a Secret in a variable": [createWorkload()],
  "an unencrypted file system": [createDisk()],
  "a port that is open to the internet": createOpenGroup(),
};

test.each(Object.entries(SETUPS))("one entry accepts %s for years, offline and in the pack", async (_, resources) => {
  expect(evaluate(resources).proposedSuppressions).toHaveLength(1);
  expect((await runPack(resources)).violations).toHaveLength(1);
  expect(evaluate(resources, accept(resources))).toMatchObject({ passed: true, warnings: [] });
  expect((await runPack(resources, accept(resources))).violations).toEqual([]);
});

test("the IDs stay the same, because users' entries list them", () => {
  const digests = evaluate(Object.values(SETUPS).flat()).proposedSuppressions?.map(({ digest }) => digest);
  expect(digests).toMatchInlineSnapshot(`
[
  "sha256:a8ae838911c0be7ce1e64fffc6d2fbd8",
  "sha256:db4c9ec9ee7ef9a1fd70486ac005b7d1",
  "sha256:66f9b4934441c0fe9895c0f7ffb2ad0f",
  "sha256:cfb223290672f7f96d80f3197ca8b42d",
  "sha256:e3da3cf7c1c50a7f0fff3c88979302c9",
  "sha256:20f8a6453fa5bc33d93f81e0540f217d",
  "sha256:9e13f096849565b277803667066fe70d",
]
`);
});

const withEnvFrom = (...names: readonly string[]) =>
  createWorkload({ env: [], envFrom: names.map((name) => ({ secretRef: { name } })) });

test.each<[string, Resources, Resources]>([
  ["another role", createBucket(), createBucket({ Principal: { AWS: [ANALYST, `${ANALYST}2`] } })],
  ["another account", createBucket(), createBucket({ Principal: { AWS: ANALYST.replace("9999", "5555") } })],
  ["another action", createBucket(), createBucket({ Action: "s3:*" })],
  ["more objects", createBucket(), createBucket({ Resource: "arn:aws:s3:::exports/*" })],
  ["a removed condition", createBucket(), createBucket({ Condition: undefined })],
  ["another key", [createSecret()], [createSecret(`${KEY}ef`)]],
  ["AWS's own key", [createSecret()], [createSecret("")]],
  ["a shorter retention", [createLogs(30)], [createLogs(7)]],
  ["another variable", [createWorkload()], [createWorkload({ env: [fromSecret("PGPASSWORD"), fromSecret("TOKEN")] })]],
  ["another Secret in envFrom", [withEnvFrom("db")], [withEnvFrom("db", "api")]],
  ["another port", createOpenGroup(), createOpenGroup(22)],
  [
    "another user of a security group",
    createOpenGroup(),
    [...createOpenGroup(), createResource("aws:mq/broker:Broker", "mq", { securityGroups: [toResourceId("web")] })],
  ],
])("%s ends the entry", async (_, before, after) => {
  const { passed, proposedSuppressions, warnings } = evaluate(after, accept(before));
  expect([passed, warnings]).toEqual([false, []]);
  expect(proposedSuppressions?.[0]?.replaces).toMatchObject({
    line: 2,
    newFindings: expect.arrayContaining([expect.any(String)]),
  });
  expect((await runPack(after, accept(before))).violations).not.toEqual([]);
  expect(listOpen(evaluate(after, sign(proposedSuppressions)))).toEqual([]);
});

function createGeneratedSecret(name: string): Resources {
  const secret = createResource("kubernetes:core/v1:Secret", "db", { metadata: { name, namespace: "shop" } });
  return [secret, { ...withEnvFrom(name), propertyDependencies: { spec: [secret.urn] } }];
}

test.each<[string, Resources, Resources]>([
  ["fewer actions", createBucket(), createBucket({ Action: "s3:GetObject", Sid: "Read" })],
  ["a bucket's generated name", createBucket(), createBucket({ Resource: "arn:aws:s3:::exports-1a2b3c4/daily/*" })],
  ["a bucket that doesn't exist yet", createBucket(), createBucket({}, true)],
  ["a provider's default", [createDisk()], [createDisk({ encrypted: false })]],
  ["a Secret's generated name", createGeneratedSecret("db-1a2b3c4d"), createGeneratedSecret("db-99887766")],
  ["a Secret that doesn't exist yet", createGeneratedSecret("db-1a2b3c4d"), createGeneratedSecret(UNKNOWN_STRING)],
  [
    "another image, replicas and an unknown variable",
    [createWorkload()],
    [
      createWorkload(
        { image: "web:2", env: [{ name: "HOST", value: UNKNOWN_STRING }, fromSecret("PGPASSWORD")] },
        { replicas: 9 },
      ),
    ],
  ],
])("the entry stays valid with %s", async (_, before, after) => {
  expect(listOpen(evaluate(after, accept(before)))).toEqual([]);
  expect((await runPack(after, accept(before))).violations).toEqual([]);
});

describe("a policy of the test's own", () => {
  const define = (message: string, more: Partial<Pick<PolicyDefinition, "name" | "level" | "severity">> = {}) =>
    defineStackPolicy({
      id: "INF-24",
      name: "disks-must-be-small",
      statement: "",
      remediation: "",
      severity: "high",
      ...more,
      evaluate: (stack) =>
        stack
          .ofType(createDisk().type)
          .flatMap(({ urn }) => toPolicyResults(urn, [offerChoices(fail(message), { field: "size" })])),
    });
  const run = (text: string, ...policies: readonly PolicyDefinition[]) =>
    evaluate([createDisk()], text, [], [...policies]);
  const entry = sign(run("", define("is large")).proposedSuppressions);

  it("keeps its entry when its message is reworded", () => {
    expect(run(entry, define("must be smaller")).passed).toBe(true);
  });

  it("gets no entry, and ignores one, if it is critical", () => {
    const { passed, proposedSuppressions } = run(entry, define("is large", { severity: "critical" }));
    expect([passed, proposedSuppressions]).toEqual([false, undefined]);
  });

  it("gets an entry of its own if it is advisory, which only the full preview prints", () => {
    const policies = [define("is large"), define("is slow", { name: "disks-must-be-fast", level: "advisory" })];
    expect(sign(run("", ...policies).proposedSuppressions)).toBe(entry);
    const warned = run(entry, ...policies);
    expect(warned.counts.advice).toBe(1);
    expect(renderPolicyEvaluation(warned, "all")).toContain("INF-24 is slow");
    expect(renderPolicyEvaluation(warned, "with-findings")).not.toContain("digest:");
    const accepted = run(entry + sign(warned.proposedAdviceSuppressions), ...policies);
    expect(accepted).toMatchObject({ counts: { advice: 0, suppressed: 2 }, warnings: [] });
  });
});

describe("the limits of an entry", () => {
  const ownGroup = asPalisades(createResource("aws:ec2/securityGroup:SecurityGroup", "web"));
  const password = [{ name: "DB_PASSWORD", value: "correct-horse" }];
  const everything = JSON.stringify({ Statement: [{ Effect: "Allow", Action: "*", Resource: "*" }] });

  it.each<[string, Resources]>([
    ["a resource of Palisade", [asPalisades(createLogs(30))]],
    ["a rule in a security group of Palisade", createOpenGroup(443, ownGroup)],
    ["a patch", [createWorkload({}, {}, "DeploymentPatch")]],
    ["a critical policy", [createResource("aws:iam/policy:Policy", "all", { policy: everything })]],
    ["a password in a variable", [createWorkload({ env: password })]],
    ["an unknown key", [createSecret(UNKNOWN_STRING)]],
    ["a key that is a secret", [createSecret(asSecret(KEY))]],
    ["a policy that is a secret", createBucket({}, false, asSecret)],
  ])("none is printed for %s", (_, resources) => {
    const { passed, proposedSuppressions } = evaluate(resources);
    expect([passed, proposedSuppressions]).toEqual([false, undefined]);
  });

  const run = (id: string, resources: Resources) =>
    evaluate(
      resources,
      "",
      [],
      POLICIES.filter((policy) => policy.id === id),
    );

  it("an open network policy gets one only outside the add-ons' namespaces", () => {
    const propose = (namespace: string) => {
      const inputs = { metadata: { namespace }, spec: { podSelector: {}, ingress: [{}] } };
      const policy = createResource("kubernetes:networking.k8s.io/v1:NetworkPolicy", "open", inputs);
      return run("INF-20", [policy]).proposedSuppressions?.length;
    };
    expect(["shop", "kube-system", "flux-system"].map(propose)).toEqual([1, undefined, undefined]);
  });

  it("a public URL gets one only for the team's function", () => {
    const job = createResource("aws:lambda/function:Function", "job", { name: "job" });
    const inputs = { functionName: "job", authorizationType: "NONE" };
    const url = createResource("aws:lambda/functionUrl:FunctionUrl", "open", inputs);
    const isProposed = (target: UntypedStateResource) =>
      run(lambdaRuntimeSupportedAndNotPublicPolicy.id, [target, url]).proposedSuppressions?.some(({ urn }) =>
        urn.endsWith("::open"),
      ) === true;
    expect([job, asPalisades(job)].map(isProposed)).toEqual([true, false]);
  });

  it("a wildcard reaches neither Palisade's resource of the same name, nor another resource", async () => {
    const entry = accept([createLogs(30)]).replace(
      /urn: .*/,
      'urn: "urn:pulumi:*::*aws:cloudwatch/logGroup:LogGroup::*"',
    );
    expect(listOpen(evaluate([createLogs(30)], entry))).toEqual([]);
    for (const group of [asPalisades(createLogs(30)), { ...createLogs(30), urn: `${createLogs().urn}2` }]) {
      expect(listOpen(evaluate([group], entry))).toEqual([RETENTION]);
      expect((await runPack([group], entry)).violations).toEqual([RETENTION]);
    }
  });

  it("the digest covers neither a variable's value nor a password in a condition", () => {
    const withReferer = (text: string) => createBucket({ Condition: { StringEquals: { "aws:Referer": text } } });
    expect(accept(withReferer("one"))).toBe(accept(withReferer("two")));
    const env = [fromSecret("PGPASSWORD"), { name: "URL", value: asSecret("one") }];
    expect(accept([createWorkload({ env })])).toBe(accept([createWorkload()]));
  });

  it("an accepted resource isn't remediated", () => {
    const levels = { policies: new Map([[RETENTION, "remediate"]] as const) };
    const listRemedied = (text: string) =>
      evaluatePoliciesOnState(createProduction([createLogs(30)]), SELECTED, parse(text), levels).rules.flatMap(
        ({ remedied = [] }) => remedied,
      );
    expect([listRemedied("").length, listRemedied(accept([createLogs(30)])).length]).toEqual([1, 0]);
  });
});

function buildReport(resources: Resources, text = "", advice?: readonly string[]) {
  return buildGateReport(
    "prod",
    "Pulumi.prod.yaml",
    createProduction(resources, advice),
    evaluate(resources, text, advice),
  );
}

function compare(head: ReturnType<typeof buildReport>, base: ReturnType<typeof buildReport>) {
  const baseline = parseBaselineReport(JSON.stringify(base), "prod");
  if ("wrong" in baseline) throw new Error(baseline.wrong);
  return compareWithBaseline(head, baseline);
}

test("the comment says what has ended an entry, and shows the one that replaces it", () => {
  const entry = accept([createLogs(30)]);
  const base = buildReport([createLogs(30)], entry);
  const comment = (head: typeof base, passed: boolean) => renderPullRequestComment(head, compare(head, base), passed);
  expect(comment(buildReport([createLogs(7)], entry), false)).toMatch(
    /has ended.*\n- .*is 7.*\n- No longer found: .*is 30/,
  );
  const decision = "Suppressed until the resource has a new finding by shop team";
  expect(comment(buildReport([createLogs(7)], accept([createLogs(7)])), true)).toContain(decision);
  expect(comment(base, true)).not.toContain(decision);
  expect(JSON.stringify(buildSarifLog(base, "1.2.3"))).toContain(decision);
});

describe("requirements.advice", () => {
  const team = [createLogs(30), createWorkload()];

  it("has one value for each policy that it applies to", () => {
    expect(POLICIES.flatMap(({ adviceName }) => adviceName ?? [])).toEqual(ADVICE_NAMES);
  });

  it("makes the team's findings advice, and only those that it lists", async () => {
    expect(evaluate(team, "", ADVICE_NAMES)).toMatchObject({ passed: true, counts: { advice: 2, lowered: 0 } });
    const { violations, notices } = await runPack(team, "", ADVICE_NAMES);
    expect([violations, notices.filter((notice) => / web: .*\(advice: /s.test(notice)).length]).toEqual([[], 2]);
    expect(listOpen(evaluate(team, "", ["secret-variables"]))).toEqual([RETENTION]);
    expect(listOpen(evaluate(team))).toEqual([VARIABLES, RETENTION]);
  });

  it.each<[string, UntypedStateResource]>([
    ["a log group of Palisade", asPalisades(createLogs(30))],
    ["a workload of Palisade", asPalisades(createWorkload())],
    ["a patch", createWorkload({}, {}, "DeploymentPatch")],
    ["a missing retention", { ...createLogs(), urn: `${createLogs().urn}2` }],
    [
      "a password in a variable",
      createWorkload({ env: [{ name: "DB_PASSWORD", value: "correct-horse" }] }, {}, "DaemonSet"),
    ],
  ])("doesn't apply to %s", async (_, resource) => {
    expect(evaluate([...team, resource], "", ADVICE_NAMES).passed).toBe(false);
    expect((await runPack([...team, resource], "", ADVICE_NAMES)).violations).toHaveLength(1);
  });

  it("still stops Palisade's log group before it is changed", async () => {
    expect((await runPack([asPalisades(createLogs(30))], "", ADVICE_NAMES)).early).toEqual([RETENTION]);
  });

  it("stays out of the entry that accepts the resource's other findings", () => {
    const isAdvisable = { name: "disks-must-be-fast", adviceName: "secret-variables" } as const;
    const createPolicy = (message: string, advisable?: typeof isAdvisable) =>
      defineResourcePolicy({
        ...{ id: "INF-24", name: "disks-must-be-small", statement: "", severity: "low", remediation: "" },
        ...advisable,
        types: ["aws:ebs/volume:Volume"],
        check: () => [{ ...offerChoices(fail(message), { field: "size" }), isAdvisable: advisable !== undefined }],
      });
    const policies = [createPolicy("is large"), createPolicy("is slow", isAdvisable)];
    const disk = [createResource("aws:ebs/volume:Volume", "disk")];
    const listLines = (advice: readonly string[]) => {
      const { proposedSuppressions, proposedAdviceSuppressions } = evaluate(disk, "", advice, policies);
      return [proposedSuppressions, proposedAdviceSuppressions].map((entries = []) =>
        entries.flatMap(({ findings }) => findings.map((line) => line.replace(/.* is /, ""))),
      );
    };
    expect(listLines(ADVICE_NAMES)).toEqual([["large"], ["slow"]]);
    expect(listLines([])).toEqual([["large", "slow"], []]);
  });

  it("shows a new finding as advice, and not as a lowered policy", () => {
    const { advice, lowered, fresh } = compare(buildReport(team, "", ADVICE_NAMES), buildReport([], "", ADVICE_NAMES));
    expect([advice.length, lowered, fresh]).toEqual([2, [], []]);
  });
});
