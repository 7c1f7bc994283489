/** Levels of an environment: what the file may say, and what the verdict makes of it. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { POLICIES } from "../../policy/catalog";
import { fail, PASS, type ResourceScopedPolicy, toPolicyResults } from "../../policy/definition";
import {
  ENFORCEMENT_LEVELS_FOLDER,
  type EnforcementLevels,
  findLevelsFileProblems,
  getEnforcementLevel,
  parseEnforcementLevels,
  readEnforcementLevels,
} from "../../policy/levels";
import { createResource, createState } from "../support/policy/fixture";

const createTestPolicy = (name: string, facts: Partial<ResourceScopedPolicy> = {}): ResourceScopedPolicy => ({
  id: "CMP-09",
  name,
  statement: "Holds",
  severity: "high",
  level: "mandatory",
  references: [],
  remediation: "Mend it.",
  scope: "resource",
  evaluate: ({ urn, props }) => toPolicyResults(urn, [props["wrong"] === true ? fail("is wrong") : PASS]),
  ...facts,
});
const COMMON = createTestPolicy("common-must-hold");
const ADVICE = createTestPolicy("advice-must-hold", { level: "advisory" });
const CRITICAL = createTestPolicy("critical-must-hold", { severity: "critical" });
const ALL = [COMMON, ADVICE, CRITICAL];

function levels(json: unknown): EnforcementLevels {
  const read = parseEnforcementLevels(JSON.stringify(json), ALL);
  if ("problems" in read) throw new Error(read.problems.join("\n"));
  return read;
}

test('a policy has the level of its own entry, or that of "all", or its rule\'s', () => {
  const of = (json: unknown) => ALL.map((one) => getEnforcementLevel(levels(json), one));
  expect(of({})).toEqual(["mandatory", "advisory", "mandatory"]);
  expect(of({ all: "mandatory" })).toEqual(["mandatory", "mandatory", "mandatory"]);
  expect(of({ "common-must-hold": { enforcementLevel: "disabled" }, all: "remediate" })).toEqual([
    "disabled",
    "remediate",
    "remediate",
  ]);
  expect(of({ all: "advisory", "critical-must-hold": "mandatory" })).toEqual(["advisory", "advisory", "mandatory"]);
});

test.each([
  ["no JSON", "{", 'is not JSON; write {"<policy>": "<level>"}'],
  ["a list", "[]", 'is no JSON object; write {"<policy>": "<level>"}'],
  [
    "a name that is no policy",
    '{"comon-must-hold": "advisory"}',
    '"comon-must-hold": is not the name of a policy; docs/reference/checklist.md lists their names',
  ],
  [
    "a level that is none",
    '{"common-must-hold": "warning"}',
    'common-must-hold: must be an enforcement level, got "warning"; use advisory, mandatory, remediate, disabled',
  ],
  [
    "a level that is none, of all",
    '{"all": 1}',
    "all: must be an enforcement level, got 1; use advisory, mandatory, remediate, disabled",
  ],
  [
    "a property that no policy takes",
    '{"common-must-hold": {"enforcementLevel": "advisory", "port": 1}}',
    'common-must-hold: must be an enforcement level, got {"enforcementLevel":"advisory","port":1}; use advisory, mandatory, remediate, disabled',
  ],
  [
    "a critical policy that is lowered",
    '{"critical-must-hold": "advisory"}',
    'critical-must-hold: is critical and cannot be lowered, got "advisory"; use mandatory',
  ],
  [
    "critical policies that are lowered with all the others",
    '{"all": "disabled"}',
    'all: would lower critical policies, got "disabled"; also set these to mandatory: critical-must-hold',
  ],
])("rejected: %s", (_, text, problem) => {
  expect(parseEnforcementLevels(text, ALL)).toEqual({ problems: [problem] });
});

test("every problem of a file is reported at once", () => {
  const read = parseEnforcementLevels('{"no-policy": "advisory", "common-must-hold": "", "all": "advisory"}', ALL);
  expect("problems" in read && read.problems).toHaveLength(3);
});

describe("the verdict", () => {
  const wrong = createState(createResource("a:b/c:D", "one", { wrong: true }), createResource("a:b/c:D", "two"));
  const right = createState(createResource("a:b/c:D", "two"));
  const counts = {
    rules: 2,
    pass: 0,
    fail: 0,
    inconclusive: 0,
    advice: 0,
    suppressed: 0,
    assumed: 0,
    "not-applicable": 0,
    disabled: 0,
  };

  it("passes with policies lowered to advice, and doesn't count them as passed", () => {
    const lowered = levels({ "common-must-hold": "advisory" });
    const verdict = evaluatePoliciesOnState(
      wrong,
      [COMMON, createTestPolicy("other-must-hold", { evaluate: ({ urn }) => toPolicyResults(urn, [PASS]) })],
      undefined,
      lowered,
    );
    expect(verdict).toMatchObject({ passed: true, counts: { ...counts, pass: 1, lowered: 1 } });
    expect(verdict.findings).toMatchObject([{ policy: "common-must-hold", level: "advisory", outcome: "fail" }]);
    expect(verdict.rules[0]).toMatchObject({ level: "advisory", lowered: true, outcome: "fail" });
    expect(evaluatePoliciesOnState(right, [COMMON, CRITICAL], undefined, lowered).counts).toEqual({
      ...counts,
      pass: 1,
      lowered: 1,
    });
  });

  it("lists disabled policies, and doesn't run them", () => {
    const verdict = evaluatePoliciesOnState(
      wrong,
      [COMMON, ADVICE],
      undefined,
      levels({ "common-must-hold": "disabled" }),
    );
    expect(verdict.counts).toEqual({ ...counts, advice: 1, disabled: 1, lowered: 0 });
    expect(verdict.rules[0]).toMatchObject({ outcome: "disabled", checked: 0 });
  });

  it("doesn't pass if only lowered policies evaluated anything, in a stack with Palisade's components", () => {
    const right = createState(createResource("palisade:aws:Network", "network"));
    for (const level of ["advisory", "disabled"]) {
      expect(evaluatePoliciesOnState(right, [COMMON], undefined, levels({ "common-must-hold": level })).passed).toBe(
        false,
      );
    }
  });

  it("fails for advice that the environment makes mandatory", () => {
    expect(evaluatePoliciesOnState(wrong, [ADVICE]).passed).toBe(true);
    expect(
      evaluatePoliciesOnState(wrong, [ADVICE], undefined, levels({ "advice-must-hold": "mandatory" })).passed,
    ).toBe(false);
  });
});

describe("the files", () => {
  let folder = "";
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), "palisade-levels-"));
    mkdirSync(join(folder, "config"));
    writeFileSync(join(folder, "config", "one.json"), '{"common-must-hold": "advisory"}');
    writeFileSync(join(folder, "config", "two.json"), '{"common-must-hold": "none"}');
    writeFileSync(join(folder, "outside.json"), "{");
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it("are found by the environment's name, which can't leave the folder", () => {
    const of = (name: string) => readEnforcementLevels(join(folder, "config"), name, ALL);
    expect(of("one")).toEqual({ policies: new Map([["common-must-hold", "advisory"]]) });
    expect(of("three")).toEqual({ policies: new Map() });
    expect(of("../outside")).toEqual({ policies: new Map() });
  });

  it("are reported with all their problems before the engine starts", () => {
    const problem =
      'policy/config/two.json: common-must-hold: must be an enforcement level, got "none"; use advisory, mandatory, remediate, disabled';
    expect(findLevelsFileProblems(join(folder, "config"), ALL)).toEqual([problem]);
    expect(findLevelsFileProblems(join(folder, "missing"), ALL)).toEqual([]);
  });

  it("of the repository are valid, one for each environment", () => {
    expect(findLevelsFileProblems(join(PALISADE_ROOT, ENFORCEMENT_LEVELS_FOLDER), POLICIES)).toEqual([]);
    const environments = readdirSync(PALISADE_ROOT).flatMap((name) => /^Pulumi\.(.+)\.yaml$/.exec(name)?.[1] ?? []);
    expect(readdirSync(join(PALISADE_ROOT, ENFORCEMENT_LEVELS_FOLDER)).sort()).toEqual(
      environments.map((name) => `${name}.json`).sort(),
    );
  });
});
