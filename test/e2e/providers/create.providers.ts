/** `pulumi up --policy-pack policy` with the real AWS, TLS and random providers, on moto. Then the rest of its lifecycle. */

import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { selectResourcesForPolicies } from "../../../cli/lib/exported-state";
import { mockIdAndOutputs } from "../../../cli/offline/aws-resource-model";
import { noRulesAddedOutsidePulumiPolicy } from "../../../policy/stack/additions";
import { describeRequests, type Lifecycle } from "../../iam/lifecycle";
import type { Observer } from "../../rigs/drills/moto";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { removeStacks, succeeded } from "../engine/engine-run";
import { createMotoStack, type MotoStack } from "./moto-stack";
import { compareWithRecording } from "./provider-behavior";
import { reviseStackFile } from "./second-revision";

let created: MotoStack | undefined;
let run: EngineRun;
let refreshed: PulumiStateForPolicies;
let lifecycle: Lifecycle;
const observed: Parameters<Observer>[] = [];

beforeAll(async () => {
  created = await createMotoStack((...exchange) => {
    observed.push(exchange);
  });
  run = await created.stack.up();
});

afterAll(() => {
  created?.moto.stop();
  removeStacks();
});

test("the pack passes on the outputs of the created resources", () => {
  expect(run.log.violations.filter(({ level }) => level === "mandatory")).toEqual([]);
  expect(succeeded(run).log.policyPacks).toEqual(["palisade"]);
});

test("both gateways have a load balancer", () => {
  const balancers = succeeded(run).log.returned.filter(({ urn }) => /:LoadBalancer::.*web-load-balancer$/.test(urn));
  expect(balancers.map(({ outputs }) => `${outputs["name"]} ${outputs["internal"]}`).sort()).toEqual([
    "palisade-prod-web-public false",
    "palisade-prod-web2 true",
  ]);
});

test("the providers behave as recorded", () => {
  expect(compareWithRecording("create", succeeded(run).log.returned)).toEqual([]);
});

test("every output of the AWS mock exists in the real provider, with the same type", () => {
  const resources = run.log.returned.filter(({ type }) => type.startsWith("aws:"));
  const wrong = resources.flatMap(({ type, urn, id, inputs, outputs }) =>
    Object.entries(mockIdAndOutputs(type, urn, inputs).outputs)
      .filter(([name, value]) => typeof value !== typeof (name === "id" ? id : outputs[name]))
      .map(([name]) => `${type} ${name}`),
  );
  expect(resources.length).toBeGreaterThan(400);
  expect(new Set(wrong)).toEqual(new Set());
});

test("the stack can be updated, refreshed and destroyed", async () => {
  if (created === undefined) throw new Error("the stack was not created");
  const { stack, loaded } = created;
  const second = reviseStackFile(loaded.stackFile);
  const runs: EngineRun[] = [];
  const record = async (operation: "up" | "refresh" | "destroy"): Promise<typeof observed> => {
    runs.push(await stack[operation]({ policies: false }));
    if (operation === "refresh") refreshed = selectResourcesForPolicies(stack.exported());
    return observed.splice(0);
  };
  await stack.configure(second);
  const exchanges = {
    create: observed.splice(0),
    update: await record("up"),
    refresh: await record("refresh"),
    destroy: await record("destroy"),
  };
  lifecycle = { first: loaded.stackFile, second, exchanges };
  runs.forEach(succeeded);
  expect(stack.exported().deployment.resources ?? []).toEqual([]);
});

test("the refreshed stack has no additions", () => {
  const { findings, rules } = evaluatePoliciesOnState(refreshed, [noRulesAddedOutsidePulumiPolicy]);
  expect(findings.map(({ urn, message }) => `${urn}: ${message}`)).toEqual([]);
  expect(rules[0]?.checked).toBeGreaterThan(30);
});

describeRequests(() => lifecycle);
