/** What policies mend at the level `remediate`: through the SDK's own request handler, as the engine calls it, and offline. */

import { judge } from "../../cli/evaluate/judge";
import { RULES } from "../../policy/catalogue";
import { keyRotation } from "../../policy/keys/kms-keys";
import { NAMESPACE } from "../../policy/kubernetes/kubernetes-objects";
import { namespaceLabels } from "../../policy/kubernetes/namespaces";
import { logRetention } from "../../policy/monitoring/logs";
import { descriptions } from "../../policy/network/security-groups";
import { policiesOf } from "../../policy/pack";
import { fail, judged, PASS, type ResourceRule, type Rule, type StackRule } from "../../policy/rule";
import { instanceMetadata } from "../../policy/stack/instances";
import { NO_SUPPRESSIONS, readSuppressions, type Suppressions } from "../../policy/suppressions";
import { type Inputs, resource, stateOf, UNKNOWN } from "../support/policy/fixture";
import { call, resourceRequest, SIGNATURE, server } from "../support/policy/sdk-handlers";

const INGRESS_RULE = "aws:vpc/securityGroupIngressRule:SecurityGroupIngressRule";
const LOG_GROUP = "aws:cloudwatch/logGroup:LogGroup";
const KEY = "aws:kms/key:Key";
const INSTANCE = "aws:ec2/instance:Instance";
const secret = (value: unknown) => ({ [SIGNATURE]: "1b47061264138c4ac30d75fd1eb44270", value });
const file = (name: string) => ({ [SIGNATURE]: "c44067f5952c0a294b673a41bacd8c17", path: name });
const archive = (assets: Inputs) => ({ [SIGNATURE]: "0def7320c3a5731c473e5ecbe6d01bc7", assets });

/** What the engine would give the provider; undefined where no policy changes anything. */
async function remediated(
  rule: Rule,
  inputs: Inputs,
  { type = INSTANCE, suppressions = NO_SUPPRESSIONS }: { type?: string; suppressions?: Suppressions } = {},
): Promise<unknown> {
  const policies = policiesOf([rule], suppressions).map((policy) => ({ ...policy, enforcementLevel: "remediate" }));
  const handler = server.makeRemediateRpcFun("palisade", "0.1.0", "advisory", policies);
  const response = await call(handler, resourceRequest(resource(type, "one", inputs)));
  const [remediation, ...more] = response.getRemediationsList();
  expect(more).toEqual([]);
  expect(remediation?.getDiagnostic() ?? "").toBe("");
  return remediation?.getProperties()?.toJavaScript();
}

/** The verdict offline, with the policy at the level `remediate`. */
function verdict(rule: Rule, inputs: Inputs, type = INSTANCE) {
  return judge(stateOf(resource(type, "one", inputs)), [rule], NO_SUPPRESSIONS, {
    policies: new Map([[rule.name, "remediate"]]),
  });
}

const SESSION = { httpTokens: "required", httpPutResponseHopLimit: 1 };

interface Case {
  readonly rule: Rule;
  readonly type: string;
  readonly wrong: Inputs;
  readonly right: Inputs;
}

const LABEL = "pod-security.kubernetes.io";
const LABELS = Object.fromEntries(
  ["enforce", "audit", "warn"].flatMap((mode) => [
    [`${LABEL}/${mode}`, "restricted"],
    [`${LABEL}/${mode}-version`, "v1.35"],
  ]),
);

const CASES: readonly Case[] = [
  { rule: instanceMetadata, type: INSTANCE, wrong: {}, right: { metadataOptions: SESSION } },
  {
    rule: instanceMetadata,
    type: "aws:ec2/launchTemplate:LaunchTemplate",
    wrong: { metadataOptions: { httpTokens: "optional", instanceMetadataTags: "enabled" } },
    right: { metadataOptions: { ...SESSION, instanceMetadataTags: "enabled" } },
  },
  { rule: descriptions, type: INGRESS_RULE, wrong: {}, right: { description: "one" } },
  {
    rule: descriptions,
    type: INGRESS_RULE,
    wrong: { description: "Managed by Pulumi" },
    right: { description: "one" },
  },
  {
    rule: namespaceLabels,
    type: NAMESPACE,
    wrong: { metadata: { name: "web", labels: { team: "a", [`${LABEL}/enforce`]: "restricted" } } },
    right: { metadata: { name: "web", labels: { team: "a", ...LABELS } } },
  },
  { rule: keyRotation, type: KEY, wrong: {}, right: { enableKeyRotation: true } },
  {
    rule: keyRotation,
    type: KEY,
    wrong: { enableKeyRotation: false, rotationPeriodInDays: 2560, deletionWindowInDays: 7 },
    right: { enableKeyRotation: true, rotationPeriodInDays: 365, deletionWindowInDays: 30 },
  },
  {
    rule: keyRotation,
    type: KEY,
    wrong: { enableKeyRotation: false, description: UNKNOWN },
    right: { enableKeyRotation: true, description: UNKNOWN },
  },
  {
    rule: keyRotation,
    type: KEY,
    wrong: { customerMasterKeySpec: "ECC_NIST_P256", deletionWindowInDays: 7 },
    right: { customerMasterKeySpec: "ECC_NIST_P256", deletionWindowInDays: 30 },
  },
];

describe.each(CASES)("$rule.name corrects $wrong of $type", ({ rule, type, wrong, right }) => {
  // One of each kind that a property set can hold beside what is mended.
  const others = {
    userData: UNKNOWN,
    password: secret("only-here"),
    nested: { list: [UNKNOWN, secret({ key: "value" }), 1, null], empty: {} },
    source: file("page.html"),
  };

  it("in the engine, and changes nothing else", async () => {
    expect(await remediated(rule, { ...others, ...wrong }, { type })).toEqual({ ...others, ...right });
  });

  it("offline, where the resource is judged as it will be", () => {
    expect(judge(stateOf(resource(type, "one", wrong)), [rule]).passed).toBe(false);
    const { passed, rules } = verdict(rule, wrong, type);
    expect({ passed, remedied: rules[0]?.remedied }).toEqual({ passed: true, remedied: [resource(type, "one").urn] });
  });

  it("and then changes nothing", async () => {
    expect(await remediated(rule, { ...others, ...right }, { type })).toBeUndefined();
    expect(verdict(rule, right, type).rules[0]?.remedied).toBeUndefined();
  });
});

describe("unchanged resources", () => {
  it.each([
    ["a property of which nothing is known", { metadataOptions: UNKNOWN }],
    ["what passes in another way", { metadataOptions: { httpEndpoint: "disabled" } }],
    ["a resource with an archive of single files, which the SDK would damage", { code: archive({ a: file("a") }) }],
  ])("%s", async (_, inputs) => {
    expect(await remediated(instanceMetadata, inputs)).toBeUndefined();
    expect(verdict(instanceMetadata, inputs).rules[0]?.remedied).toBeUndefined();
  });

  it("a log group without a retention, which would start to delete", async () => {
    expect(await remediated(logRetention, {}, { type: LOG_GROUP })).toBeUndefined();
  });

  it("a description that is not known yet", async () => {
    expect(await remediated(descriptions, { description: UNKNOWN }, { type: INGRESS_RULE })).toBeUndefined();
  });

  it("the description of a group, which AWS would replace", async () => {
    expect(await remediated(descriptions, {}, { type: "aws:ec2/securityGroup:SecurityGroup" })).toBeUndefined();
  });

  it("another type", async () => {
    expect(await remediated(instanceMetadata, {}, { type: "aws:ec2/vpc:Vpc" })).toBeUndefined();
  });

  it("what somebody accepted", async () => {
    const text = `suppressions:
  - { id: INF-16, urn: "urn:pulumi:*::*::*::one", reason: an agent that knows version 1 only, owner: team, created: 2026-01-01, expires: 2026-02-01 }`;
    const suppressions = readSuppressions(text, RULES, "2026-01-02");
    expect(suppressions.problems).toEqual([]);
    expect(await remediated(instanceMetadata, {}, { suppressions })).toBeUndefined();
  });

  it("everything, where the remediation itself fails", async () => {
    const broken: ResourceRule = {
      ...instanceMetadata,
      remediate: () => {
        throw new Error("broken");
      },
    };
    expect(await remediated(broken, {})).toBeUndefined();
    expect(verdict(broken, {}).passed).toBe(false);
  });
});

test("logs of production are kept for a year, and those of another stack as long as it says", () => {
  const levels = { all: "remediate", policies: new Map() } as const;
  const kept = (stack: string) => {
    const group = resource(LOG_GROUP, "one", { retentionInDays: 30 });
    const state = stateOf({ ...group, urn: group.urn.replace(":test:", `:${stack}:`) });
    return judge(state, [logRetention], NO_SUPPRESSIONS, levels).rules.map(({ outcome, remedied }) => [
      outcome,
      remedied?.length ?? 0,
    ]);
  };
  expect(kept("prod")).toEqual([["pass", 1]]);
  expect(kept("staging")).toEqual([["pass", 0]]);
});

test("a stack policy corrects single resources too", async () => {
  const named: StackRule = {
    ...instanceMetadata,
    scope: "stack",
    judge: ({ resources }) =>
      resources.flatMap(({ urn, props }) => judged(urn, [props["name"] === "right" ? PASS : fail("is wrong")])),
    remediate: () => [{ path: ["name"], value: "right" }],
  };
  expect(await remediated(named, { name: "wrong", other: UNKNOWN })).toEqual({ name: "right", other: UNKNOWN });
  expect(verdict(named, { name: "wrong" }).passed).toBe(true);
});

test("a corrected secret stays secret, and a corrected unknown value is judged", async () => {
  const given = { metadataOptions: { httpTokens: secret("optional"), httpPutResponseHopLimit: UNKNOWN } };
  expect(await remediated(instanceMetadata, given)).toEqual({
    metadataOptions: { httpTokens: secret("required"), httpPutResponseHopLimit: 1 },
  });
});

test("each policy sees the corrections of the previous ones", () => {
  const second: ResourceRule = {
    ...instanceMetadata,
    name: "second-must-hold",
    judge: ({ urn, props }) =>
      judged(urn, [
        {
          outcome: JSON.stringify(props) === JSON.stringify({ metadataOptions: SESSION }) ? "pass" : "fail",
          message: "",
        },
      ]),
    remediate: () => [{ path: ["never"], value: true }],
  };
  const { rules } = judge(stateOf(resource(INSTANCE, "one")), [instanceMetadata, second], NO_SUPPRESSIONS, {
    all: "remediate",
    policies: new Map(),
  });
  expect(rules.map(({ outcome, remedied }) => [outcome, remedied?.length])).toEqual([
    ["pass", 1],
    ["pass", undefined],
  ]);
});
