import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { groupIdenticalFindings } from "../../cli/lib/render/findings";
import { POLICIES } from "../../policy/catalog";
import {
  findStackFileAdvice,
  listStackFileKeysForFinding,
  STACK_FILE_ADVICE,
  STACK_FILE_KEYS_BY_PULUMI_COMPONENT,
} from "../../policy/stack-file-advice";
import { readReleasedStack } from "../e2e/released/projects";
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
  expect(POLICIES.map(({ name }) => [name, listStackFileKeysForFinding(name, urn)])).toEqual(
    POLICIES.map(({ name, remediation }) => [name, listNamedStackFileKeys(remediation)]),
  );
});

test.each(Object.keys(STACK_FILE_KEYS_BY_PULUMI_COMPONENT))(
  "a rule without advice of its own names the keys of %s",
  (component) => {
    const urn = `urn:pulumi:prod::palisade::palisade:index:Environment$palisade:aws:${component}$aws:a/b:C::made`;
    const advice = findStackFileAdvice("nodes-must-be-in-private-subnets", urn) ?? "";
    expect(advice).toMatch(/^Use subnets without a route.+ The stack file configures this resource in /);
    expect(namesOnlyStackFileKeys(advice)).toBe(true);
    expect(listStackFileKeysForFinding("nodes-must-be-in-private-subnets", urn)).toEqual(
      listNamedStackFileKeys(advice),
    );
  },
);

test("every finding about a development stack that is named prod names a key", async () => {
  const { withSecrets: judged } = await recordStackFile({
    ...readReleasedStack("27369fb-init", "dev"),
    environment: "prod",
  });
  const { findings } = evaluatePoliciesOnState(judged);
  expect(new Set(findings.map(({ policy }) => policy)).size).toBeGreaterThanOrEqual(8);
  expect(findings.filter(({ remediation }) => !namesOnlyStackFileKeys(remediation))).toEqual([]);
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
