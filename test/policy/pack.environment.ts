/**
 * The rules through the SDK's own request handlers, which the engine calls over gRPC: what `pulumi preview --policy-pack policy` says is what the
 * offline judge says.
 */

import * as proto from "@pulumi/pulumi/proto/analyzer_pb";
import { judge, type State } from "../../cli/evaluate/judge";
import { RULES } from "../../policy/catalogue";
import { policiesOf } from "../../policy/pack";
import type { ResourceRule, Rule, StackRule } from "../../policy/rule";
import { findStackFileAdvice } from "../../policy/stack-file-advice";
import { judgeAccepted } from "../support/policy/accepted";
import { type Inputs, idOf, resource, stateOf, UNKNOWN } from "../support/policy/fixture";
import { group, INGRESS_RULE } from "../support/policy/openings";
import { recorded, TAGS, withoutSubject } from "../support/policy/recorded";
import { call, resourceRequest, SIGNATURE, server, stackRequest } from "../support/policy/sdk-handlers";

interface Answer {
  /** "<policy> <urn>: <message>", sorted. */
  readonly findings: readonly string[];
  readonly levels: ReadonlySet<number>;
  /** Policies that said of every resource that they do not look at it. */
  readonly notApplicable: readonly string[];
}

/** As the engine does it: every resource, then the stack. */
async function analyzed(state: State, rules: readonly Rule[] = RULES): Promise<Answer> {
  const policies = policiesOf(rules);
  const one = server.makeAnalyzeRpcFun("palisade", "0.1.0", "advisory", policies);
  const whole = server.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
  const responses = [
    ...(await Promise.all(state.deployment.resources.map((made) => call(one, resourceRequest(made))))),
    await call(whole, stackRequest(state)),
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
function told(state: State, rules: readonly Rule[] = RULES): readonly string[] {
  return judge(state, rules)
    .findings.map(({ policy, urn, outcome, message }) =>
      `${policy} ${urn}: ${outcome === "inconclusive" ? "could not be decided: " : ""}${message}\n${findStackFileAdvice(policy, urn) ?? ""}`.trimEnd(),
    )
    .sort();
}

const MANDATORY = new Set([proto.EnforcementLevel.MANDATORY]);
const of = (level: Rule["level"]) => RULES.filter((rule) => rule.level === level);

// npm run test:engine compares both environments, and every change that a rule refuses, with the real engine.
describe("staging", () => {
  let state: State;
  beforeAll(async () => {
    state = await recorded("staging", "recorded");
  });

  it("passes both in the engine and offline", async () => {
    expect(judgeAccepted(state, of("mandatory")).findings).toEqual([]);
    const { findings, notApplicable } = await analyzed(state, of("mandatory"));
    expect(findings).toEqual(told(state, of("mandatory")));
    const absent = withoutSubject("staging");
    expect(notApplicable).toEqual(
      RULES.flatMap((rule) =>
        rule.scope === "resource" && rule.types !== undefined && absent.includes(rule.name) ? [rule.name] : [],
      ),
    );
  });

  it("gets the same advice in the engine and offline", async () => {
    const advice = told(state, of("advisory"));
    expect(advice.length).toBeGreaterThan(0);
    const answer = await analyzed(state, of("advisory"));
    expect(answer.findings).toEqual(advice);
    expect(answer.levels).toEqual(new Set([proto.EnforcementLevel.ADVISORY]));
  });
});

describe("a value that is not known", () => {
  it("is a mandatory violation of every rule that needs it, and doesn't hide other violations", async () => {
    const why = { description: "Why", tags: TAGS };
    const opening = { ...why, securityGroupId: idOf("worker"), ipProtocol: "tcp", fromPort: 50000, toPort: 50000 };
    const roleOf = (role: string) => group(role, { ...why, tags: { ...TAGS, "palisade:role": role } });
    const admin = roleOf("admin");
    const state = stateOf(
      roleOf("worker"),
      admin,
      resource(INGRESS_RULE, "hidden", { ...opening, cidrIpv4: UNKNOWN }, { refersTo: { cidrIpv4: [admin] } }),
      resource(INGRESS_RULE, "open", { ...opening, cidrIpv4: "0.0.0.0/0" }),
      resource(
        "aws:ec2/launchTemplate:LaunchTemplate",
        "node",
        { imageId: "ami-1", metadataOptions: UNKNOWN, userData: UNKNOWN, tags: TAGS },
        { refersTo: { userData: [admin] } },
      ),
      resource("aws:iam/rolePolicy:RolePolicy", "role", { policy: UNKNOWN }),
    );
    const rules = of("mandatory");
    const answer = await analyzed(state, rules);
    expect(answer.levels).toEqual(MANDATORY);
    const urn = (type: string, name: string) => `urn:pulumi:test::palisade::${type}::${name}`;
    const template = urn("aws:ec2/launchTemplate:LaunchTemplate", "node");
    // Every rule about machine configurations says the same of it.
    const configuration = `${template}: could not be decided: userData is not known, so it cannot be evaluated`;
    expect(answer.findings).toContain(`anonymous-requests-must-be-refused ${configuration}`);
    expect(answer.findings.filter((finding) => !finding.endsWith(configuration))).toEqual([
      ...["httpPutResponseHopLimit", "httpTokens"].map(
        (option) =>
          `instance-metadata-must-need-a-session ${template}: could not be decided: metadataOptions.${option} is not known`,
      ),
      `permissions-must-be-named ${urn("aws:iam/rolePolicy:RolePolicy", "role")}: could not be decided: policy is not known or not a policy document`,
      `talos-api-must-admit-administrators-only ${urn(INGRESS_RULE, "hidden")}: could not be decided: opens 50000/tcp (Talos API) to a source that is not known; only administrators and management functions may reach it`,
      `talos-api-must-admit-administrators-only ${urn(INGRESS_RULE, "open")}: opens 50000/tcp (Talos API) to every IPv4 address; only administrators and management functions may reach it`,
      `volumes-must-be-encrypted-with-own-key ${template}: names no root volume, so the image decides whether it is encrypted and with which key`,
    ]);
    expect(told(state, rules)).toEqual(answer.findings);
  });
});

it("evaluates what the program stated where the provider hides it", async () => {
  const inputs = {
    securityGroupId: idOf("worker"),
    ipProtocol: "tcp",
    fromPort: 50000,
    toPort: 50000,
    cidrIpv4: "0.0.0.0/0",
  };
  const open = resource(INGRESS_RULE, "open", inputs);
  const worker = group("worker", { tags: { "palisade:role": "worker" } });
  const { findings } = await analyzed(stateOf(worker, { ...open, outputs: { ...open.outputs, cidrIpv4: UNKNOWN } }));
  expect(findings).toContainEqual(expect.stringContaining("opens 50000/tcp (Talos API) to every IPv4 address"));
  expect(findings).toEqual(told(stateOf(worker, open)));
});

describe("a file that becomes an object", () => {
  const asset = (more: Inputs) => ({ [SIGNATURE]: "c44067f5952c0a294b673a41bacd8c17", ...more });

  it.each([
    ["a file", asset({ path: "secrets.yaml" })],
    ["text", asset({ text: "nothing secret" })],
  ])("is undecided both in the engine and offline: %s", async (_, source) => {
    const state = stateOf(resource("aws:s3/bucketObjectv2:BucketObjectv2", "object", { source, tags: TAGS }));
    const answer = await analyzed(state);
    expect(answer.findings).toHaveLength(2);
    expect(answer.findings).toEqual(told(state));
    expect(answer.levels).toEqual(MANDATORY);
  });
});

describe("an error inside a rule", () => {
  const facts = {
    id: "CMP-09",
    since: "0.2.0",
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
  const brokenResource: ResourceRule = { ...facts, name: "one-must-break", scope: "resource", judge: broken };
  const brokenStack: StackRule = { ...facts, name: "all-must-break", scope: "stack", judge: broken };

  it("makes only that rule undecided, which is a violation", async () => {
    const state = stateOf(resource("aws:ec2/vpc:Vpc", "vpc", { tags: TAGS }));
    const rules = [brokenResource, brokenStack, ...RULES];
    const answer = await analyzed(state, rules);
    const failure = "could not be decided: the rule itself failed (MarkerError): please report it";
    const urn = "urn:pulumi:test::palisade::aws:ec2/vpc:Vpc::vpc";
    expect(answer.findings).toEqual([
      `all-must-break ${urn}: ${failure}`,
      `default-security-group-must-be-empty ${urn}: its default security group is not managed, so it keeps the rules that AWS gave it`,
      `flow-log-must-record-all-traffic ${urn}: it has no flow log`,
      `one-must-break ${urn}: ${failure}`,
    ]);
    expect(told(state, rules)).toEqual(answer.findings);
    expect(answer.levels).toEqual(MANDATORY);
    expect(JSON.stringify(answer.findings)).not.toContain("marker-of-a-secret");
  });

  it("fails the offline verdict, with or without other rules", () => {
    const state = stateOf(resource("aws:ec2/vpc:Vpc", "vpc", { tags: TAGS }));
    for (const rule of [brokenResource, brokenStack]) {
      const verdict = judge(state, [rule]);
      expect(verdict.passed).toBe(false);
      expect(verdict.rules[0]).toMatchObject({ outcome: "inconclusive", checked: 1, inconclusive: 1 });
    }
  });
});

describe("the policies", () => {
  it("say that they ignore resources of other types", async () => {
    const answer = await analyzed(stateOf(resource("random:index/randomPet:RandomPet", "pet")));
    expect(answer.findings).toEqual([]);
    expect(answer.notApplicable).toEqual(
      RULES.filter((rule) => rule.scope === "resource" && rule.types !== undefined).map(({ name }) => name),
    );
  });
});
