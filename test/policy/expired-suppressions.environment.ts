/** A suppression near its end and after it: in the preview and the gate, and in the pack as `up` starts it. */

import { listFindingsOfDeployedState } from "../../cli/commands/up/expired-suppressions";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { POLICIES } from "../../policy/catalog";
import { toCrossGuardPolicies } from "../../policy/pack";
import { findSuppression } from "../../policy/suppression-matching";
import { type FindingInDeployedStack, parseSuppressions } from "../../policy/suppressions";
import { createResource, createState, type FixtureProperties, UNKNOWN_STRING } from "../support/policy/fixture";
import { getRecordedState } from "../support/policy/recorded-states";
import {
  callSdkHandler,
  policySdkServer,
  toAnalyzeRequest,
  toAnalyzeStackRequest,
} from "../support/policy/sdk-handlers";

const POLICY = "resources-must-not-be-public";
/** With a resource policy that finds nothing here, because the pack learns the inputs from those. */
const TESTED_POLICIES = POLICIES.filter(
  (rule) => rule.name === POLICY || (rule.scope === "resource" && rule.types?.includes("aws:kms/key:Key")),
);
const ENTRY = {
  id: "INF-23",
  urn: "urn:pulumi:*::*::aws:rds/instance:Instance::*",
  reason: "the reporting tool has no VPN yet",
  owner: "shop team",
  created: "2026-11-01",
  expires: "2027-01-31",
};
const EXPIRED = "2027-02-01";

const STACK = createResource("pulumi:pulumi:Stack", "palisade-test", {}, { id: null });
const database = (name: string, publiclyAccessible: unknown, more: FixtureProperties = {}) =>
  createResource("aws:rds/instance:Instance", name, { publiclyAccessible, ...more });
const DEPLOYED = createState(STACK, database("orders", true), database("users", false));

const read = (today: string, deployed?: readonly FindingInDeployedStack[], change: FixtureProperties = {}) =>
  parseSuppressions(JSON.stringify({ suppressions: [{ ...ENTRY, ...change }] }), POLICIES, today, deployed);

/** The names of the resources for which the pack stops the engine. */
async function listStopped(
  planned: PulumiStateForPolicies,
  deployed: PulumiStateForPolicies | undefined,
  today = EXPIRED,
): Promise<readonly string[]> {
  const policies = toCrossGuardPolicies(
    TESTED_POLICIES,
    read(today, deployed && listFindingsOfDeployedState(deployed)),
  );
  const one = policySdkServer.makeAnalyzeRpcFun("palisade", "0.1.0", "advisory", policies);
  const whole = policySdkServer.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
  const responses = [
    ...(await Promise.all(planned.deployment.resources.map((each) => callSdkHandler(one, toAnalyzeRequest(each))))),
    await callSdkHandler(whole, toAnalyzeStackRequest(planned)),
  ];
  return responses.flatMap((each) => each.getDiagnosticsList()).map((each) => each.getUrn().replace(/.*::/, ""));
}

it.each([
  ["2026-12-31", 0],
  ["2027-01-01", 1],
  ["2027-01-31", 1],
])("on %s, the preview and the gate pass with %d warnings", (today, count) => {
  const { passed, warnings } = evaluatePoliciesOnState(DEPLOYED, TESTED_POLICIES, read(today));
  const warning = expect.stringMatching(/^policy\/suppressions\.yaml:1: .* INF-23 expires on 2027-01-31, /);
  expect({ passed, warnings }).toEqual({ passed: true, warnings: Array(count).fill(warning) });
});

it("fails the preview, the gate and plain Pulumi after its last day", async () => {
  expect(evaluatePoliciesOnState(DEPLOYED, TESTED_POLICIES, read(EXPIRED)).passed).toBe(false);
  expect(await listStopped(DEPLOYED, undefined)).toEqual(["orders", "palisade-test"]);
});

describe("in up", () => {
  it.each<[string, PulumiStateForPolicies, readonly string[]]>([
    ["accepts the deployed finding", DEPLOYED, []],
    ["accepts it while its value is unknown", createState(STACK, database("orders", UNKNOWN_STRING)), []],
    ["accepts no new resource", createState(STACK, database("orders", true), database("carts", true)), ["carts"]],
    ["accepts no violation of a resource that passed", createState(STACK, database("users", true)), ["users"]],
    [
      "accepts no unknown value of a resource that passed",
      createState(STACK, database("users", UNKNOWN_STRING)),
      ["users"],
    ],
  ])("an expired entry %s", async (_, planned, stopped) => {
    expect(await listStopped(planned, DEPLOYED)).toEqual(stopped);
  });

  it("an expired entry accepts nothing in a new stack, and is no violation itself", async () => {
    expect(await listStopped(DEPLOYED, createState())).toEqual(["orders"]);
  });

  it("an expired entry accepts no other failure of the same policy and resource", () => {
    const deployed = listFindingsOfDeployedState(DEPLOYED);
    const { urn = "", message } = deployed.find(({ policy }) => policy === POLICY) ?? {};
    const find = (text?: string) =>
      findSuppression(read(EXPIRED, deployed), { id: "INF-23", policy: POLICY, urn, message: text });
    expect(find(message)).toBeDefined();
    expect(find("another setting is public")).toBeUndefined();
  });

  it("a current entry still accepts new resources", async () => {
    expect(await listStopped(DEPLOYED, createState(), "2027-01-31")).toEqual([]);
  });

  it("an expired entry is warned of, and must still be well-formed", () => {
    expect(read(EXPIRED, []).expiryWarnings).toEqual([expect.stringContaining("INF-23 expired on 2027-01-31")]);
    expect(read(EXPIRED, [], { created: "2026-01-01" })).toEqual({
      entries: [],
      problems: [{ line: 1, message: expect.stringContaining("at most 180 days") }],
    });
  });

  it("a control plane node that a refresh has removed still counts as deployed", async () => {
    const { resources } = (await getRecordedState("staging", "recorded")).deployment;
    const lost = resources.find(({ urn }) => urn.endsWith("Instance::control-plane-b"));
    const deployed = listFindingsOfDeployedState(createState(...resources.filter((one) => one !== lost)));
    expect(deployed.filter(({ policy }) => policy === undefined)).toEqual([{ urn: lost?.urn }]);
    const suppressions = read(EXPIRED, deployed, { urn: "urn:pulumi:*::*aws:ec2/instance:Instance::*" });
    const find = (urn: string) => findSuppression(suppressions, { id: "INF-23", policy: POLICY, urn, message: "x" });
    expect(find(String(lost?.urn))).toBeDefined();
    expect(find(String(lost?.urn).replace(/b$/, "d"))).toBeUndefined();
  });
});
