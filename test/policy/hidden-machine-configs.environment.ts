/** The real environments with a weak configuration where a rule might not look: no such stack passes. */
import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { EditableState, getRecordedState, toFirstPreviewState } from "../support/policy/recorded-states";
import { evaluateWithSuppressions } from "../support/policy/suppressed-evaluation";
import { TEST_ENVIRONMENT_NAMES } from "../support/stack/recorded-environment";
import { HIDDEN_CONFIGS, type Moment } from "./hidden-machine-configs";

describe.each(TEST_ENVIRONMENT_NAMES)("%s does not pass", (environment) => {
  const states = new Map<Moment, PulumiStateForPolicies>();

  beforeAll(async () => {
    states.set("deployed", await getRecordedState(environment, "recorded"));
    states.set("first preview", toFirstPreviewState(await getRecordedState(environment, "unknown")));
  });

  /** Of the stack, and of the rule that the configuration breaks: another may have something to say of it, too. */
  const passes = (moment: Moment, change: (draft: EditableState) => void): boolean => {
    const state = states.get(moment);
    if (state === undefined) throw new Error(`${moment}: is not recorded`);
    const draft = new EditableState(state);
    change(draft);
    const { passed, rules } = evaluateWithSuppressions(draft.state);
    const outcome = rules.find(({ policy }) => policy === "anonymous-requests-must-be-refused")?.outcome;
    expect(passed).toBe(outcome === "pass");
    return passed;
  };

  test("but passes unchanged", () => {
    expect(passes("deployed", () => undefined)).toBe(true);
    expect(passes("first preview", () => undefined)).toBe(true);
  });

  test.each(HIDDEN_CONFIGS)("with $change", ({ moments, apply }) => {
    expect(moments.length).toBeGreaterThan(0);
    for (const moment of moments) expect(passes(moment, apply)).toBe(false);
  });
});
