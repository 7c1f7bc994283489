/** Suite of one environment: so that two run at a time, each with an engine of its own. */
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import type { RecordedStack } from "../../../cli/offline/recorder";
import { type ViolatingState, violatingStates } from "../../policy/violating-states";
import { UNKNOWN_STRING } from "../../support/policy/fixture";
import { EditableState, ID_RECORDING_MODES, toFirstPreviewState } from "../../support/policy/recorded-states";
import { getRecordedEnvironment, type TestEnvironmentName } from "../../support/stack/recorded-environment";
import { engineOfGroup } from "./engine-evaluator";
import { withOrigins } from "./exported-state";
import { compare } from "./parity";

/** `least`: states that there are at least, so that a list that lost its entries fails. */
export function describePolicyParity(environment: TestEnvironmentName, least: number): void {
  const engine = engineOfGroup();
  const compared = new Set<string>();

  async function expectParity(name: string, state: PulumiStateForPolicies): Promise<void> {
    const { engine: said, offline } = await compare(engine(), state);
    compared.add(name);
    expect(said).toEqual(offline);
  }

  let listed = 0;

  describe.each(ID_RECORDING_MODES)(`${environment} with ids %s`, (ids) => {
    let stack: RecordedStack | undefined;
    const recording = (): RecordedStack => {
      if (stack === undefined) throw new Error(`${environment}: is not recorded`);
      return stack;
    };
    const state = (): PulumiStateForPolicies => recording().withSecrets;

    beforeAll(async () => {
      stack = await getRecordedEnvironment(environment, ids);
    });

    const cases: readonly ViolatingState[] = [
      { change: "as it is", make: state },
      { change: "as the file that a preview writes", make: () => recording().deployment },
      { change: "as in its first preview", make: () => toFirstPreviewState(state()) },
      ...violatingStates(environment, ids, state).map(({ change, make }) => ({
        change,
        make: () => withOrigins(make()),
      })),
      ...(ids === "unknown"
        ? [{ change: "user data that is not known and comes from no resource", make: () => rootless(state()) }]
        : []),
    ];
    listed += cases.length;

    test.each(cases)("$change", async ({ change, make }) => {
      await expectParity(`${environment} with ids ${ids}: ${change}`, make());
    });

    test("the program says where every unknown value comes from", () => {
      expect(withOrigins(state()) === state()).toBe(true);
    });
  });

  test(`at least ${least} states with different names were compared`, () => {
    expect(compared.size).toBe(listed);
    expect(listed).toBeGreaterThanOrEqual(least);
  });
}

function rootless(state: PulumiStateForPolicies): PulumiStateForPolicies {
  const draft = new EditableState(toFirstPreviewState(state));
  const instance = draft.first("aws:ec2/instance:Instance", { "palisade:role": "control-plane" });
  draft.change(instance, { userDataBase64: UNKNOWN_STRING }, { propertyDependencies: {} });
  return draft.state;
}
