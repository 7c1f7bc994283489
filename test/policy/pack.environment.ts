/**
 * The rules through the SDK's own request handlers, which the engine calls over gRPC: what `pulumi preview --policy-pack policy` says is what the
 * offline judge says.
 */

import * as proto from "@pulumi/pulumi/proto/analyzer_pb";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../cli/evaluate/state-view";
import { POLICIES } from "../../policy/catalog";
import type { PolicyDefinition, ResourceScopedPolicy, StackScopedPolicy } from "../../policy/definition";
import { DEFAULT_ENFORCEMENT_LEVELS, type EnforcementLevels } from "../../policy/levels";
import { mergeForPrinting, toCrossGuardPolicies } from "../../policy/pack";
import {
  createResource,
  createState,
  type FixtureProperties,
  toResourceId,
  UNKNOWN_STRING,
} from "../support/policy/fixture";
import { createSecurityGroupResource, INGRESS_RULE_TOKEN, listOpeningVariants } from "../support/policy/openings";
import { getRecordedState, listInapplicablePolicies, REQUIRED_TAG_VALUES } from "../support/policy/recorded-states";
import { copyMembersIntoOutputs } from "../support/policy/refreshed-state";
import {
  callSdkHandler,
  policySdkServer,
  SECRET_SIGNATURE_KEY,
  toAnalyzeRequest,
  toAnalyzeStackRequest,
} from "../support/policy/sdk-handlers";
import { evaluateWithSuppressions } from "../support/policy/suppressed-evaluation";

interface Answer {
  /** "<policy> <urn>: <message>", sorted. */
  readonly findings: readonly string[];
  readonly levels: ReadonlySet<number>;
  /** Policies that said of every resource that they do not look at it. */
  readonly notApplicable: readonly string[];
}

/** As the engine does it: every resource, then the stack. With `--refresh`, that includes what the run deletes. */
async function analyzed(
  state: PulumiStateForPolicies,
  rules: readonly PolicyDefinition[] = POLICIES,
  deleted: readonly UntypedStateResource[] = [],
  levels: EnforcementLevels = DEFAULT_ENFORCEMENT_LEVELS,
): Promise<Answer> {
  const policies = toCrossGuardPolicies(rules, undefined, undefined, () => levels);
  const one = policySdkServer.makeAnalyzeRpcFun("palisade", "0.1.0", "advisory", policies);
  const whole = policySdkServer.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
  const responses = [
    ...(await Promise.all(state.deployment.resources.map((made) => callSdkHandler(one, toAnalyzeRequest(made))))),
    await callSdkHandler(whole, toAnalyzeStackRequest(createState(...state.deployment.resources, ...deleted))),
  ];
  const diagnostics = responses.flatMap((response) => response.getDiagnosticsList());
  const skipped = responses.map((response) => response.getNotApplicableList().map((item) => item.getPolicyName()));
  return {
    findings: diagnostics.map((item) => `${item.getPolicyname()} ${item.getUrn()}: ${textOf(item)}`).sort(),
    levels: new Set(diagnostics.map((item) => item.getEnforcementlevel())),
    notApplicable: rules
      .filter(({ scope, name }) => scope === "resource" && skipped.slice(0, -1).every((names) => names.includes(name)))
      .map(({ name }) => name),
  };
}

/** The SDK puts the policy's description on a line before the message. */
function textOf(diagnostic: proto.AnalyzeDiagnostic): string {
  const [description, ...message] = diagnostic.getMessage().split("\n");
  expect(description).toBe(diagnostic.getDescription());
  return message.join("\n");
}

/** The same of the offline judge. */
function listOfflineMessages(
  state: PulumiStateForPolicies,
  rules: readonly PolicyDefinition[] = POLICIES,
): readonly string[] {
  return evaluatePoliciesOnState(state, rules)
    .findings.map(
      ({ policy, urn, outcome, message, remediation }) =>
        `${policy} ${urn}: ${outcome === "inconclusive" ? "could not be checked: " : ""}${message}\n${remediation}`,
    )
    .sort();
}

/** With this component, a stack is not a team's own, in which one cause is reported once. */
const NODES = createResource("palisade:aws:ControlPlane", "nodes");
const MANDATORY = new Set([proto.EnforcementLevel.MANDATORY]);
const of = (level: PolicyDefinition["level"]) => POLICIES.filter((rule) => rule.level === level);

// npm run test:engine compares both environments, and every change that a rule refuses, with the real engine.
describe("staging", () => {
  let state: PulumiStateForPolicies;
  beforeAll(async () => {
    state = await getRecordedState("staging", "recorded");
  });

  it("passes both in the engine and offline", async () => {
    expect(evaluateWithSuppressions(state, of("mandatory")).findings).toEqual([]);
    const { findings, notApplicable } = await analyzed(state, of("mandatory"));
    expect(findings).toEqual(listOfflineMessages(state, of("mandatory")));
    const absent = listInapplicablePolicies("staging");
    expect(notApplicable).toEqual(
      POLICIES.flatMap((rule) =>
        rule.scope === "resource" && rule.types !== undefined && absent.includes(rule.name) ? [rule.name] : [],
      ),
    );
  });

  it("gets the same advice in the engine and offline, but the engine prints each problem once", async () => {
    const advice = listOfflineMessages(state, of("advisory"));
    const answer = await analyzed(state, of("advisory"));
    expect(answer.findings).toHaveLength(2);
    for (const finding of answer.findings) {
      const same = advice.filter((one) => one.split(" ")[0] === finding.split(" ")[0]);
      const { size } = new Set(same.map((one) => one.split(" ")[1]));
      const count = `${same.length} such findings on ${size} resources. For details: npx palisade gate staging`;
      expect(same.map((one) => `${one}\n${count}`)).toContain(finding);
    }
    expect(answer.levels).toEqual(new Set([proto.EnforcementLevel.ADVISORY]));
  });

  it.each(["mandatory", "remediate"] as const)("gets each finding of a policy that is raised to %s", async (all) => {
    const { findings } = await analyzed(state, of("advisory"), [], { all, policies: new Map() });
    expect(findings).toEqual(listOfflineMessages(state, of("advisory")));
  });

  describe("without the rules of a former administrators' network", () => {
    let expected: readonly string[];
    let removed: readonly UntypedStateResource[];
    beforeAll(async () => {
      expected = (await analyzed(state)).findings;
      removed = state.deployment.resources
        .filter(({ type, inputs }) => type === INGRESS_RULE_TOKEN && inputs["cidrIpv4"] === "10.200.10.0/24")
        .map((rule) => ({
          ...rule,
          urn: `${rule.urn}-former`,
          id: `${rule.id}-former`,
          outputs: { ...rule.outputs, cidrIpv4: "10.200.20.0/24" },
        }));
      expect(removed).not.toEqual([]);
    });

    it("gets no finding for their copies from an earlier refresh", async () => {
      const refreshed = copyMembersIntoOutputs([...state.deployment.resources, ...removed]).slice(0, -removed.length);
      expect((await analyzed(createState(...refreshed))).findings).toEqual(expected);
    });

    it("gets no finding for them from the run that refreshes and deletes them", async () => {
      expect((await analyzed(state, POLICIES, removed)).findings).toEqual(expected);
    });
  });
});

describe("repeated advice", () => {
  const [advisory, mandatory] = [of("advisory")[0], of("mandatory")[0]];
  const violate = (type: string, name: string, message: string) => ({ urn: createResource(type, name).urn, message });
  const own = (name: string, message: string) => violate("palisade:aws:ControlPlane", name, message);
  const merge = (violations: readonly ReturnType<typeof violate>[], definition = advisory) =>
    definition && mergeForPrinting(violations, definition, { all: "advisory", policies: new Map() }, false);

  it("is merged across nodes and indexes", () => {
    expect(merge([own("a", "y: disks.1.key is weak"), own("a", "x: disks.0.key is weak")])).toEqual([
      own("a", expect.stringMatching(/^x: disks.0.key is weak\n2 such findings on this resource\. /)),
    ]);
  });

  it.each([
    ["another problem", [own("a", "runs 1.13.2\nFix it."), own("b", "runs 1.14.2\nFix it.")], advisory],
    ["another fix", [own("a", "is weak\nSet a."), own("b", "is weak\nSet b.")], advisory],
    ["a team's resources", ["a", "b"].map((name) => violate("aws:s3/bucket:Bucket", name, "is weak")), advisory],
    ["a policy that only a level makes advisory", [own("a", "is weak"), own("b", "is weak")], mandatory],
  ])("is not merged for %s", (_, violations, definition) => {
    expect(merge(violations, definition)).toEqual(violations);
  });
});

describe("a value that is not known", () => {
  it("is a mandatory violation of every rule that needs it, and doesn't hide other violations", async () => {
    const why = { description: "Why", tags: REQUIRED_TAG_VALUES };
    const opening = {
      ...why,
      securityGroupId: toResourceId("worker"),
      ipProtocol: "tcp",
      fromPort: 50000,
      toPort: 50000,
    };
    const roleOf = (role: string) =>
      createSecurityGroupResource(role, { ...why, tags: { ...REQUIRED_TAG_VALUES, "palisade:role": role } });
    const admin = roleOf("admin");
    const state = createState(
      NODES,
      roleOf("worker"),
      admin,
      createResource(
        INGRESS_RULE_TOKEN,
        "hidden",
        { ...opening, cidrIpv4: UNKNOWN_STRING },
        { refersTo: { cidrIpv4: [admin] } },
      ),
      createResource(INGRESS_RULE_TOKEN, "open", { ...opening, cidrIpv4: "0.0.0.0/0" }),
      createResource(
        "aws:ec2/launchTemplate:LaunchTemplate",
        "node",
        { imageId: "ami-1", metadataOptions: UNKNOWN_STRING, userData: UNKNOWN_STRING, tags: REQUIRED_TAG_VALUES },
        { refersTo: { userData: [admin] } },
      ),
      createResource("aws:iam/rolePolicy:RolePolicy", "role", { policy: UNKNOWN_STRING }),
    );
    const rules = of("mandatory");
    const answer = await analyzed(state, rules);
    expect(answer.levels).toEqual(MANDATORY);
    const urn = (type: string, name: string) => `urn:pulumi:test::palisade::${type}::${name}`;
    const template = urn("aws:ec2/launchTemplate:LaunchTemplate", "node");
    // Every rule about machine configurations says the same of it.
    const configuration = `${template}: could not be checked: userData is not known, so it cannot be evaluated`;
    const withoutAdvice = answer.findings.map((text) => text.replace(/\n.*/s, ""));
    expect(withoutAdvice).toContain(`anonymous-requests-must-be-refused ${configuration}`);
    expect(withoutAdvice.filter((finding) => !finding.endsWith(configuration))).toEqual([
      ...["httpPutResponseHopLimit", "httpTokens"].map(
        (option) =>
          `instance-metadata-must-need-a-session ${template}: could not be checked: metadataOptions.${option} is not known`,
      ),
      `permissions-must-be-named ${urn("aws:iam/rolePolicy:RolePolicy", "role")}: could not be checked: policy is not known or not a policy document`,
      `talos-api-must-admit-administrators-only ${urn(INGRESS_RULE_TOKEN, "hidden")}: could not be checked: opens 50000/tcp (Talos API) to a source that is not known at this point; only administrators and management functions may reach it`,
      `talos-api-must-admit-administrators-only ${urn(INGRESS_RULE_TOKEN, "open")}: opens 50000/tcp (Talos API) to every IPv4 address; only administrators and management functions may reach it`,
      `volumes-must-be-encrypted-with-own-key ${template}: doesn't configure its root volume, so the AMI decides whether that is encrypted, and with which key`,
    ]);
    expect(listOfflineMessages(state, rules)).toEqual(answer.findings);
  });
});

it("evaluates what the program stated where the provider hides it", async () => {
  const inputs = {
    securityGroupId: toResourceId("worker"),
    ipProtocol: "tcp",
    fromPort: 50000,
    toPort: 50000,
    cidrIpv4: "0.0.0.0/0",
  };
  const open = createResource(INGRESS_RULE_TOKEN, "open", inputs);
  const worker = createSecurityGroupResource("worker", { tags: { "palisade:role": "worker" } });
  const { findings } = await analyzed(
    createState(NODES, worker, { ...open, outputs: { ...open.outputs, cidrIpv4: UNKNOWN_STRING } }),
  );
  expect(findings).toContainEqual(expect.stringContaining("opens 50000/tcp (Talos API) to every IPv4 address"));
  expect(findings).toEqual(listOfflineMessages(createState(NODES, worker, open)));
});

describe("a file that becomes an object", () => {
  const asset = (more: FixtureProperties) => ({ [SECRET_SIGNATURE_KEY]: "c44067f5952c0a294b673a41bacd8c17", ...more });

  it.each([
    ["a file", asset({ path: "secrets.yaml" })],
    ["text", asset({ text: "nothing secret" })],
  ])("is undecided both in the engine and offline: %s", async (_, source) => {
    const state = createState(
      createResource("aws:s3/bucketObjectv2:BucketObjectv2", "object", { source, tags: REQUIRED_TAG_VALUES }),
    );
    const answer = await analyzed(state);
    expect(answer.findings).toHaveLength(2);
    expect(answer.findings).toEqual(listOfflineMessages(state));
    expect(answer.levels).toEqual(MANDATORY);
  });
});

describe("an error inside a rule", () => {
  const facts = {
    id: "CMP-09",
    statement: "Breaks",
    severity: "low",
    level: "mandatory",
    references: [],
    remediation: "None.",
  } as const;
  class MarkerError extends Error {}
  const broken = (): never => {
    throw new MarkerError("marker-of-a-secret");
  };
  const brokenResource: ResourceScopedPolicy = {
    ...facts,
    name: "one-must-break",
    scope: "resource",
    evaluate: broken,
  };
  const brokenStack: StackScopedPolicy = { ...facts, name: "all-must-break", scope: "stack", evaluate: broken };

  it("makes only that rule undecided, which is a violation", async () => {
    const state = createState(createResource("aws:ec2/vpc:Vpc", "vpc", { tags: REQUIRED_TAG_VALUES }));
    const rules = [brokenResource, brokenStack, ...POLICIES];
    const answer = await analyzed(state, rules);
    const failure =
      "could not be checked: the policy stopped with an error (MarkerError)\nThis is a bug in Palisade. Report it with the resource's type and the policy's name.";
    const urn = "urn:pulumi:test::palisade::aws:ec2/vpc:Vpc::vpc";
    expect(answer.findings.map((text) => (text.includes("-must-break ") ? text : text.split("\n")[0]))).toEqual([
      `all-must-break ${urn}: ${failure}`,
      `default-security-group-must-be-empty ${urn}: its default security group is not managed by this stack, so it keeps the rules that AWS gave it`,
      `flow-log-must-record-all-traffic ${urn}: has no flow log`,
      `one-must-break ${urn}: ${failure}`,
    ]);
    expect(listOfflineMessages(state, rules)).toEqual(answer.findings);
    expect(answer.levels).toEqual(MANDATORY);
    expect(JSON.stringify(answer.findings)).not.toContain("marker-of-a-secret");
  });

  it("fails the offline verdict, with or without other rules", () => {
    const state = createState(createResource("aws:ec2/vpc:Vpc", "vpc", { tags: REQUIRED_TAG_VALUES }));
    for (const rule of [brokenResource, brokenStack]) {
      const verdict = evaluatePoliciesOnState(state, [rule]);
      expect(verdict.passed).toBe(false);
      expect(verdict.rules[0]).toMatchObject({ outcome: "inconclusive", checked: 1, inconclusive: 1 });
    }
  });
});

describe("the policies", () => {
  it("say that they ignore resources of other types", async () => {
    const answer = await analyzed(createState(createResource("random:index/randomPet:RandomPet", "pet")));
    expect(answer.findings).toEqual([]);
    expect(answer.notApplicable).toEqual(
      POLICIES.filter((rule) => rule.scope === "resource" && rule.types !== undefined).map(({ name }) => name),
    );
  });
});

describe("a refreshed security group", () => {
  const listNames = async (...resources: readonly UntypedStateResource[]): Promise<readonly string[]> =>
    (await analyzed(createState(NODES, ...resources))).findings
      .filter((finding) => finding.startsWith("outgoing-traffic"))
      .map((finding) => finding.replace(/^.*::([\w-]+): .*/s, "$1"));

  it.each(listOpeningVariants("team", { protocol: "-1", peer: { cidr: "10.0.0.0/16" } }, "egress"))(
    "has one finding for a rule, where the program declares it: $spelling",
    async ({ resources, at }) => {
      expect(await listNames(...copyMembersIntoOutputs(resources))).toEqual([at]);
    },
  );
});
