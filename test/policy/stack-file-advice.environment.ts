import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { groupIdenticalFindings } from "../../cli/lib/render/findings";
import { POLICIES } from "../../policy/catalog";
import { chooseAdvice, STACK_FILE_ADVICE, STACK_FILE_KEYS_BY_PULUMI_COMPONENT } from "../../policy/stack-file-advice";
import { readUpdatedStack } from "../e2e/released/projects";
import { createResource, createState } from "../support/policy/fixture";
import { listNamedStackFileKeys, namesOnlyStackFileKeys } from "../support/policy/stack-file-keys";
import { recordStackFile } from "../support/stack/recorded-environment";

test.each(Object.entries(STACK_FILE_ADVICE))("the advice for %s names a rule and keys that exist", (policy, advice) => {
  expect(POLICIES.map(({ name }) => name)).toContain(policy);
  expect(namesOnlyStackFileKeys(advice.text)).toBe(true);
  expect(advice.keys).toEqual(listNamedStackFileKeys(advice.text));
});

test("each policy lists the stack file keys that its remediation names", () => {
  const urn = "urn:pulumi:prod::palisade::aws:a/b:C::own";
  expect(POLICIES.map((policy) => [policy.name, chooseAdvice(policy, { urn }).keys])).toEqual(
    POLICIES.map(({ name, remediation }) => [name, listNamedStackFileKeys(remediation)]),
  );
});

test.each(Object.keys(STACK_FILE_KEYS_BY_PULUMI_COMPONENT))(
  "a rule without advice of its own names the keys of %s",
  (component) => {
    const urn = `urn:pulumi:prod::palisade::palisade:index:Environment$palisade:aws:${component}$aws:a/b:C::made`;
    const { text, keys } = chooseAdvice({ name: "a-must-hold", remediation: "Correct it." }, { urn });
    expect(text).toMatch(/^Correct it\. The stack file configures this resource in /);
    expect(namesOnlyStackFileKeys(text)).toBe(true);
    expect(keys).toEqual(listNamedStackFileKeys(text));
  },
);

describe("a check's own advice", () => {
  const policy = { name: "log-groups-must-be-kept-long-enough", remediation: "General.", stackFileKeys: ["tags"] };
  const both = { program: "Set the input.", stackFile: "Set logs.siem.", keys: ["logs.siem"] };
  const [team, own] = ["", "palisade:index:Environment$palisade:aws:LogGroups$"];

  it.each([
    ["the team's resource gets the text for the program", team, both, "Set the input.", []],
    ["Palisade's resource gets the text for the stack file", own, both, "Set logs.siem.", ["logs.siem"]],
    ["the team's resource never gets the text for the stack file", team, { stackFile: "Key." }, "General.", ["tags"]],
    [
      "Palisade's resource gets the policy's key",
      own,
      "Set the input.",
      "Set logs.retentionDays to 365 or more.",
      ["logs.retentionDays"],
    ],
  ])("%s", (_, parent, advice, text, keys) => {
    expect(chooseAdvice(policy, { urn: `urn:pulumi:prod::palisade::${parent}aws:a/b:C::x`, advice })).toEqual({
      text,
      keys,
    });
  });
});

test("every finding about a development stack that is named prod names a key", async () => {
  const { withSecrets: judged } = await recordStackFile({
    ...readUpdatedStack("27369fb-init", "dev"),
    environment: "prod",
  });
  const { findings } = evaluatePoliciesOnState(judged);
  expect(new Set(findings.map(({ policy }) => policy)).size).toBeGreaterThanOrEqual(8);
  expect(findings.filter(({ remediation }) => !namesOnlyStackFileKeys(remediation))).toEqual([]);
  expect(findings.map(({ stackFileKeys }) => stackFileKeys)).toEqual(
    findings.map(({ remediation }) => listNamedStackFileKeys(remediation)),
  );
});

test("the same finding about a resource of the team is shown apart, with advice about the resource", () => {
  const type = "aws:cloudwatch/logGroup:LogGroup";
  const groups = ["palisade:index:Environment$", ""].map((parent) => ({
    ...createResource(type, "logs", { retentionInDays: 30 }),
    urn: `urn:pulumi:prod::palisade::${parent}${type}::logs`,
  }));
  const { findings } = evaluatePoliciesOnState(
    createState(...groups),
    POLICIES.filter(({ name }) => name === "log-groups-must-be-kept-long-enough"),
  );
  expect(groupIdenticalFindings(findings).map(({ first }) => first.remediation)).toEqual([
    "Set logs.retentionDays to 365 or more.",
    expect.stringMatching(/^Set retentionInDays: 365 or more in production\./),
  ]);
});

test.each([
  ["Workers", "aws:ec2/launchTemplate:LaunchTemplate", "userData", "password=not-a-real-one", /^Workers need the/],
  ["Workers", "aws:ec2/launchTemplate:LaunchTemplate", "userData", `AKIA${"A".repeat(16)}`, /^Remove the access key/],
  ["AddOns", "kubernetes:helm.sh/v3:Release", "values", { password: "not-a-real-one" }, /^Move the .*palisade:addOns/],
])("a credential in %s of the type %s gets the advice for its own case", (component, type, input, value, advice) => {
  const urn = `urn:pulumi:prod::palisade::palisade:index:Environment$palisade:aws:${component}$${type}::made`;
  const { findings } = evaluatePoliciesOnState(
    createState({ ...createResource(type, "made", { [input]: value }), urn }),
    POLICIES.filter(({ name }) => name === "credentials-must-not-be-in-plain-text"),
  );
  expect(findings.map(({ remediation }) => remediation)).toEqual([expect.stringMatching(advice)]);
  expect(findings[0]?.stackFileKeys).toEqual(listNamedStackFileKeys(findings[0]?.remediation ?? ""));
});
