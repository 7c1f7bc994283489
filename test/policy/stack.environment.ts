/** The pack on the real program: everything passes. mutations.environment.ts has the changes that each rule refuses. */

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { POLICIES } from "../../policy/catalog";
import type { PolicyDefinition } from "../../policy/definition";
import { noSecretsInAuditLogPolicy } from "../../policy/keys/logged-secrets";
import { noRulesAddedOutsidePulumiPolicy } from "../../policy/stack/additions";
import {
  getNonPassingOutcomes,
  getRecordedState,
  ID_RECORDING_MODES,
  listInapplicablePolicies,
} from "../support/policy/recorded-states";
import { evaluateWithSuppressions, PROJECT_SUPPRESSIONS } from "../support/policy/suppressed-evaluation";
import { getRedactedResources, TEST_ENVIRONMENT_NAMES } from "../support/stack/recorded-environment";
import { MACHINE_CONFIG_MUTATIONS } from "./machine-config-mutations";
import { MUTATIONS } from "./mutations";
import { DEPLOY_BOUNDARY_MUTATION } from "./mutations/deploy-role";
import { ADMISSION_WARNING_MUTATION } from "./mutations/kubernetes";
import { UNMET_NEED_MUTATION } from "./mutations/needs";
import { NODE_IMAGE_MUTATIONS } from "./mutations/node-images";
import { OWN_GROUP_MUTATION } from "./mutations/team-resources";
import { OPTIONAL_PART_MUTATION } from "./mutations/various";

const MANDATORY = POLICIES.filter(({ level }) => level === "mandatory");

describe.each(
  TEST_ENVIRONMENT_NAMES.flatMap((environment) => ID_RECORDING_MODES.map((ids) => [environment, ids] as const)),
)("%s with ids %s", (environment, ids) => {
  let state: PulumiStateForPolicies;
  beforeAll(async () => {
    state = await getRecordedState(environment, ids);
  });

  test("passes every rule, and every rule has something to look at", () => {
    const verdict = evaluateWithSuppressions(state);
    expect(verdict.findings.filter(({ level }) => level === "mandatory")).toEqual([]);
    expect(verdict.passed).toBe(true);
    const absent = listInapplicablePolicies(environment);
    expect(Object.keys(getNonPassingOutcomes(verdict.rules)).sort()).toEqual(absent.toSorted());
    for (const { policy, level, checked, passed, outcome } of verdict.rules) {
      if (absent.includes(policy) || outcome === "suppressed") continue;
      // The samples have no GPU pool, and no objects of their own.
      const isIdle = ["image-must-have-drivers-for-the-gpu", UNMET_NEED_MUTATION.rule].includes(policy);
      expect([policy, checked > 0]).toEqual([policy, !isIdle]);
      if (level === "mandatory") expect(passed).toBe(checked);
    }
  });
});

test.each(TEST_ENVIRONMENT_NAMES)(
  "the file that a preview of %s writes passes, even though its secrets have no values",
  async (environment) => {
    const resources = await getRedactedResources(environment);
    const { findings, passed } = evaluateWithSuppressions({ deployment: { resources } }, MANDATORY);
    expect({ findings, passed }).toEqual({ findings: [], passed: true });
  },
);

test("the accepted findings are valid", () => {
  expect(PROJECT_SUPPRESSIONS.problems).toEqual([]);
});

test("a stack without anything to evaluate doesn't pass", () => {
  const verdict = evaluatePoliciesOnState({ deployment: { resources: [] } });
  expect(verdict).toMatchObject({ passed: false, findings: [] });
  expect(verdict.counts).toEqual({
    rules: POLICIES.length,
    pass: 0,
    fail: 0,
    inconclusive: 0,
    advice: 0,
    assumed: 0,
    suppressed: 0,
    "not-applicable": POLICIES.length,
    disabled: 0,
    lowered: 0,
  });
});

describe("the catalog", () => {
  test("has a violating change for every rule", () => {
    // Those of machine configurations are applied in machine-configs.environment.ts.
    const changed = [
      ...MUTATIONS,
      ...MACHINE_CONFIG_MUTATIONS,
      ...NODE_IMAGE_MUTATIONS,
      OWN_GROUP_MUTATION,
      DEPLOY_BOUNDARY_MUTATION,
      OPTIONAL_PART_MUTATION,
      ADMISSION_WARNING_MUTATION,
      UNMET_NEED_MUTATION,
    ].map(({ rule }) => rule);
    // test/program/default-protections.environment.ts turns off each protection in a stack file.
    const others = POLICIES.map(({ name }) => name).filter((name) => !name.endsWith("-must-be-turned-on"));
    // keys/leaks.environment.ts has the changes for the policy that the policy pack can't evaluate.
    expect(new Set([...changed, noSecretsInAuditLogPolicy.name])).toEqual(new Set(others));
  });

  test("has unique names in the same form", () => {
    const names = POLICIES.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    for (const name of names) expect(name).toMatch(/^[a-z]+(-[a-z]+)*-must-[a-z]+(-[a-z]+)*$/);
    for (const { id } of POLICIES) expect(id).toMatch(/^(INF|CRT|ACC|K8S|MON|BCK|CMP)-\d\d$/);
    for (const { statement, remediation } of POLICIES) {
      expect(statement).toMatch(/^(etcd|[A-Z]).*[^.]$/);
      expect(remediation).toMatch(/^[A-Z].*\.$/);
    }
  });

  test("has every existing rule", async () => {
    const policy = join(__dirname, "..", "..", "policy");
    const modules = readdirSync(policy, { recursive: true, encoding: "utf8" }).filter((file) =>
      /^[a-z-]+\/.*\.ts$/.test(file),
    );
    const exported = await Promise.all(
      modules.map(async (file) => Object.values((await import(join(policy, file))) as object)),
    );
    // By name: a recording before this test has reset the modules, so the objects are others.
    const names = exported
      .flat()
      .flatMap((value) =>
        typeof value === "object" && value !== null && "severity" in value ? [(value as PolicyDefinition).name] : [],
      );
    // Only gate --state evaluates additions.
    expect([...POLICIES, noRulesAddedOutsidePulumiPolicy].map(({ name }) => name).sort()).toEqual(names.sort());
  });
});
