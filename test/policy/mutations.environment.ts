/** Each rule refuses the whole stack for one change: that of staging as it is deployed, and that of prod before anything exists. */

import type { PolicySummary } from "../../cli/evaluate/evaluation";
import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { POLICIES } from "../../policy/catalog";
import { readBehavior, replayBehavior } from "../e2e/providers/provider-behavior";
import { EditableState, getNonPassingOutcomes, getRecordedState } from "../support/policy/recorded-states";
import { evaluateWithSuppressions } from "../support/policy/suppressed-evaluation";
import { MUTATIONS, selectPoliciesToEvaluate } from "./mutations";
import { ADMISSION_WARNING_MUTATION } from "./mutations/kubernetes";
import { UNMET_NEED_MUTATION } from "./mutations/needs";
import { OPTIONAL_PART_MUTATION } from "./mutations/various";

const MANDATORY = POLICIES.filter(({ level }) => level === "mandatory");

/** What is not judged or only assumed passes no less: its own tests say where it is looked at. */
function failed(results: readonly PolicySummary[]): readonly string[] {
  return Object.entries(getNonPassingOutcomes(results))
    .filter(([, outcome]) => outcome !== "not-applicable" && outcome !== "assumed")
    .map(([name]) => name)
    .sort();
}

describe.each([
  ["staging", "recorded", "create"],
  ["prod", "unknown", "preview"],
] as const)("%s with ids %s", (environment, ids, phase) => {
  let state: PulumiStateForPolicies;
  beforeAll(async () => {
    state = await getRecordedState(environment, ids);
  });

  test("a part that is turned off gets advice", () => {
    const draft = new EditableState(state);
    OPTIONAL_PART_MUTATION.apply(draft);
    const { findings } = evaluateWithSuppressions(
      draft.state,
      POLICIES.filter(({ name }) => name === OPTIONAL_PART_MUTATION.rule),
    );
    expect(findings).toMatchObject([{ level: "advisory", message: "dashboard is turned off" }]);
  });

  test("an undecided object gets advice", () => {
    const draft = new EditableState(state);
    ADMISSION_WARNING_MUTATION.apply(draft);
    const { findings } = evaluateWithSuppressions(
      draft.state,
      POLICIES.filter(({ name }) => name === ADMISSION_WARNING_MUTATION.rule),
    );
    expect(findings).toMatchObject([{ level: "advisory", message: expect.stringContaining("is not known") }]);
  });

  test("a Service without a client gets advice", () => {
    const draft = new EditableState(state);
    const expected = UNMET_NEED_MUTATION.apply(draft);
    const { findings } = evaluateWithSuppressions(
      draft.state,
      POLICIES.filter(({ name }) => name === UNMET_NEED_MUTATION.rule),
    );
    expect(findings).toMatchObject(expected.map((message) => ({ level: "advisory", message })));
  });

  test.each(MUTATIONS)("$rule rejects $change", ({ rule, undecided, apply }) => {
    const draft = new EditableState(state);
    const findings = apply(draft);
    const rules = selectPoliciesToEvaluate(rule, MANDATORY);
    const verdict = evaluateWithSuppressions(draft.state, rules);
    const told = verdict.findings.map(
      ({ policy, urn, message }) => `${policy} ${urn.slice(urn.lastIndexOf("::") + 2)}: ${message}`,
    );
    expect(told.sort()).toEqual([...findings].sort());
    const expected = undecided ? "inconclusive" : "fail";
    expect(verdict.findings.every(({ outcome, level }) => outcome === expected && level === "mandatory")).toBe(true);
    const failing = new Set(findings.map((finding) => finding.split(" ")[0]));
    expect(failing).toContain(rule);
    expect(failed(verdict.rules)).toEqual([...failing].sort());
    expect(verdict.passed).toBe(false);
    // The same with the defaults and unknowns of the real providers.
    const replayed = replayBehavior(draft.state, readBehavior(phase));
    const own = rules.filter(({ name }) => failing.has(name));
    expect(evaluateWithSuppressions(replayed, own).findings).toEqual(verdict.findings);
  });
});
