/** A policy that is newer than the pin, in every place that evaluates it. */
import { differenceOf, readBaseline } from "../../cli/commands/gate/baseline";
import { formOf } from "../../cli/commands/gate/forms";
import { type GateReport, gateReport } from "../../cli/commands/gate/report";
import { assessmentResults } from "../../cli/commands/report/oscal";
import { reportPage } from "../../cli/commands/report/page";
import { judge, type State } from "../../cli/evaluate/judge";
import { describeOlderPin } from "../../cli/lib/render/pin";
import { renderVerdict } from "../../cli/lib/render/verdict";
import { type Levels, OWN_LEVELS, readLevels } from "../../policy/levels";
import { policiesOf } from "../../policy/pack";
import { eachRule, type GivenFacts, must, type Rule } from "../../policy/rule";
import { NO_SUPPRESSIONS, readSuppressions, type Suppressions } from "../../policy/suppressions";
import { accepted, STACK, TYPE } from "../cli/gate/reports";
import { environment, resource, stateOf } from "../support/policy/fixture";
import { call, resourceRequest, server, stackRequest } from "../support/policy/sdk-handlers";

const createRule = (name: string, field: string, facts: Pick<GivenFacts, "since"> & Partial<GivenFacts>): Rule =>
  eachRule({
    id: "BCK-01",
    name,
    statement: "It holds",
    severity: "high",
    remediation: "Correct it.",
    types: [TYPE],
    check: ({ props }) => [must(props[field] !== true, "it is wrong")],
    ...facts,
  });
const OLD = createRule("old-must-hold", "old", { since: "0.2.0" });
const NEW = createRule("new-must-hold", "new", { since: "0.3.0" });
const CRITICAL = createRule("new-must-hold", "new", { since: "0.3.0", severity: "critical" });

/** `wrong` names the resources that fail the new policy. */
function createState(requirements: string | undefined, ...wrong: readonly string[]): State {
  const failing = wrong.map((name) => resource(TYPE, name, { new: true }));
  return stateOf(STACK, environment({ requirements }), resource(TYPE, "right", { new: false }), ...failing);
}

function parseLevels(json: object): Levels {
  const levels = readLevels(JSON.stringify(json), [OLD, NEW]);
  if ("problems" in levels) throw new Error(levels.problems.join("\n"));
  return levels;
}

function createReport(state: State, rules = [OLD, NEW], suppressions = NO_SUPPRESSIONS, levels = OWN_LEVELS) {
  return gateReport("test", "Pulumi.test.yaml", state, judge(state, rules, suppressions, levels));
}

async function runPack(state: State, rule: Rule, levels: Levels, suppressions: Suppressions = NO_SUPPRESSIONS) {
  const notices: string[] = [];
  const policies = policiesOf(
    [OLD, rule],
    suppressions,
    (notice) => notices.push(notice),
    (stack) => (stack === "test" ? levels : OWN_LEVELS),
  );
  const args = ["palisade", "0.1.0", "mandatory", policies] as const;
  for (const one of state.deployment.resources) await call(server.makeAnalyzeRpcFun(...args), resourceRequest(one));
  const response = await call(server.makeAnalyzeStackRpcFun(...args), stackRequest(state));
  return {
    violations: response.getDiagnosticsList().length,
    warnings: notices.filter((notice) => notice.startsWith("warning")),
  };
}

describe("offline and in the pack", () => {
  const withoutEnvironment = stateOf(STACK, resource(TYPE, "a", { new: true }));
  const second = { ...environment({ requirements: "0.2.0" }), urn: `${environment().urn}-2` };

  it.each<[string, State, object, Rule?]>([
    ["an older pin", createState("0.2.0", "a"), {}],
    ["the state of a release without pins", createState(undefined, "a"), {}],
    ["a stack without an environment", withoutEnvironment, {}],
    ["all: mandatory", createState("0.2.0", "a"), { all: "mandatory" }],
    ["all: remediate", createState("0.2.0", "a"), { all: "remediate" }],
    ["a critical policy", createState("0.2.0", "a"), {}, CRITICAL],
  ])("it only warns with %s", async (_, state, json, rule = NEW) => {
    expect(judge(state, [OLD, rule], undefined, parseLevels(json))).toMatchObject({
      passed: true,
      requirements: "0.2.0",
      counts: { rules: 2, pass: 1, fail: 0, advice: 0, lowered: 0, deferred: 1 },
      findings: [{ level: "advisory", deferred: "0.3.0" }],
    });
    expect(await runPack(state, rule, parseLevels(json))).toEqual({
      violations: 0,
      warnings: ["warning: BCK-01 new-must-hold (enforced from requirements.version 0.3.0): a: it is wrong"],
    });
  });

  it.each<[string, State, object]>([
    ["its own version", createState("0.3.0", "a"), {}],
    ["a later pin", createState("0.4.0", "a"), {}],
    ["levels that name it", createState("0.2.0", "a"), { "new-must-hold": "mandatory" }],
    ["a second environment's lower pin", stateOf(second, ...createState("0.3.0", "a").deployment.resources), {}],
  ])("it fails with %s", async (_, state, json) => {
    expect(judge(state, [OLD, NEW], undefined, parseLevels(json)).passed).toBe(false);
    expect(await runPack(state, NEW, parseLevels(json))).toEqual({ violations: 1, warnings: [] });
  });

  it("a suppression still applies", async () => {
    const state = createState("0.2.0", "a");
    const verdict = judge(state, [OLD, NEW], accepted("a"));
    expect(verdict).toMatchObject({ warnings: [], findings: [{ suppression: { owner: "platform team" } }] });
    expect(await runPack(state, NEW, OWN_LEVELS, accepted("a"))).toEqual({ violations: 0, warnings: [] });
  });
});

describe("a newer critical policy", () => {
  it("makes all: advisory an error only once it is enforced", () => {
    const read = (pin: "0.2.0" | "0.3.0") => readLevels('{"all": "advisory"}', [OLD, CRITICAL], pin);
    expect(read("0.2.0")).toMatchObject({ all: "advisory" });
    expect(read("0.3.0")).toEqual({ problems: [expect.stringContaining("would lower critical policies")] });
  });

  it("leaves the suppression of its item valid, and is not suppressed by it", () => {
    const { line: _, ...entry } = { line: 0, ...accepted("a").entries[0] };
    const read = (more: object) =>
      readSuppressions(JSON.stringify({ suppressions: [{ ...entry, ...more }] }), [OLD, CRITICAL], "2026-12-01");
    expect(read({}).problems).toEqual([]);
    expect(judge(createState("0.3.0", "a"), [OLD, CRITICAL], read({})).passed).toBe(false);
    expect(read({ policy: CRITICAL.name }).problems).toMatchObject([{ message: expect.stringContaining("critical") }]);
  });
});

describe("a pull request", () => {
  function compare(before: GateReport, report: GateReport) {
    const baseline = readBaseline(JSON.stringify(before), "test");
    if ("wrong" in baseline) throw new Error(baseline.wrong);
    return differenceOf(report, baseline);
  }
  const listFailing = (before: GateReport, report: GateReport): readonly (string | undefined)[] => {
    const { fresh, worsened } = compare(before, report);
    return [...fresh, ...worsened].map(({ urn }) => urn.split("::").at(-1));
  };
  const known = createReport(createState("0.2.0", "a"));
  const added = createReport(createState("0.2.0", "a", "b"));

  it("fails only for the finding that it adds", () => {
    expect(listFailing(known, known)).toEqual([]);
    expect(listFailing(known, added)).toEqual(["b"]);
  });

  it("shows that failure in every format", () => {
    const verdict = judge(createState("0.2.0", "a", "b"), [OLD, NEW]);
    const judged = { report: added, verdict, difference: compare(known, added), passed: false, disposable: false };
    expect(formOf("markdown", judged)).toMatch(/\*\*Findings\*\*\n- .*`b`: .*only a new finding fails/);
    expect(formOf("junit", judged)).toContain("<failure");
    const { results } = JSON.parse(formOf("sarif", judged)).runs[0];
    expect(results).toMatchObject([{ level: "note" }, { level: "error" }]);
    expect(formOf("junit", { ...judged, difference: undefined })).toMatch(/<skipped\/>/);
    expect(formOf("markdown", { ...judged, difference: undefined })).toMatch(/\*\*Warnings\*\*\n- .*new-must-hold/);
  });

  it("passes with a warning if the baseline's release lacks the policy", () => {
    const before = createReport(createState(undefined, "a"), [OLD]);
    expect(compare(before, known)).toMatchObject({ fresh: [], worsened: [], advice: [{ policy: NEW.name }] });
  });

  it("shows a new suppression, and passes with it", () => {
    const suppressed = createReport(createState("0.2.0", "a", "b"), [OLD, NEW], accepted("b"));
    expect(compare(known, suppressed)).toMatchObject({ fresh: [], accepted: [{ policy: NEW.name }] });
  });

  it("cannot hide a finding by lowering the pin, which it reports", () => {
    const before = createReport(createState("0.4.0"));
    expect(listFailing(before, known)).toEqual(["a"]);
    expect(compare(before, known).lowered).toEqual([{ policy: NEW.name, to: "advisory" }]);
  });

  it("fails if it raises the pin over a finding, as up would", () => {
    expect(listFailing(known, createReport(createState("0.3.0", "a")))).toEqual(["a"]);
  });

  it("passes if the levels lower the policy", () => {
    const lowered = createReport(
      createState("0.2.0", "a", "b"),
      [OLD, NEW],
      undefined,
      parseLevels({ all: "advisory" }),
    );
    expect(listFailing(known, lowered)).toEqual([]);
  });
});

test("the preview says what raising the pin would enforce", () => {
  const describe = (pin: string) => describeOlderPin(judge(createState(pin, "a"), [OLD, NEW]));
  expect(describe("0.2.0")).toEqual([
    expect.stringMatching(/^0.2.0\. .* 0.5.0 would enforce 1 more policy \(1 finding: new-must-hold\); see docs/),
  ]);
  expect(describe("0.5.0")).toEqual([]);
  expect(renderVerdict(judge(createState("0.2.0", "a"), [OLD, NEW]), "with-findings")).toContain(
    "\n  a: it is wrong\n  Enforced from requirements.version 0.3.0.",
  );
});

test.each([
  ["0.2.0", "not-satisfied"],
  ["0.3.0", "satisfied"],
])("the report names the pin %s, and an item whose newer policy finds nothing is %s", (pin, state) => {
  const subject = { report: createReport(createState(pin)), made: new Date(0) };
  const [result] = assessmentResults(subject, "0.4.0")["assessment-results"].results;
  expect(result?.props).toMatchObject([{ name: "requirements-version", value: pin }]);
  expect(result?.findings.find(({ title }) => title === "BCK-01")?.target.status.state).toBe(state);
  expect(reportPage(subject).includes(`requirements of ${pin}. This report attests none`)).toBe(true);
  expect(subject.report.requirements).toBe(pin);
});
