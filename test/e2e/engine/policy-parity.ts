/** Suite of one environment: so that two run at a time, each with an engine of its own. */
import type { State } from "../../../cli/evaluate/judge";
import type { RecordedStack } from "../../../cli/offline/recorder";
import { type ViolatingState, violatingStates } from "../../policy/violating-states";
import { UNKNOWN } from "../../support/policy/fixture";
import { asInFirstPreview, Draft, IDS } from "../../support/policy/recorded";
import { type EnvironmentName, recordedEnvironment } from "../../support/stack/recorded-environment";
import { engineOfGroup } from "./engine-evaluator";
import { withOrigins } from "./exported-state";
import { compare } from "./parity";

/** `least`: states that there are at least, so that a list that lost its entries fails. */
export function describePolicyParity(environment: EnvironmentName, least: number): void {
  const engine = engineOfGroup();
  const compared = new Set<string>();

  async function expectParity(name: string, state: State): Promise<void> {
    const { engine: said, offline } = await compare(engine(), state);
    compared.add(name);
    expect(said).toEqual(offline);
  }

  let listed = 0;

  describe.each(IDS)(`${environment} with ids %s`, (ids) => {
    let stack: RecordedStack | undefined;
    const recording = (): RecordedStack => {
      if (stack === undefined) throw new Error(`${environment}: is not recorded`);
      return stack;
    };
    const state = (): State => recording().judged;

    beforeAll(async () => {
      stack = await recordedEnvironment(environment, ids);
    });

    const cases: readonly ViolatingState[] = [
      { change: "as it is", make: state },
      { change: "as the file that a preview writes", make: () => recording().deployment },
      { change: "as in its first preview", make: () => asInFirstPreview(state()) },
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

function rootless(state: State): State {
  const draft = new Draft(asInFirstPreview(state));
  const instance = draft.first("aws:ec2/instance:Instance", { "palisade:role": "control-plane" });
  draft.change(instance, { userDataBase64: UNKNOWN }, { propertyDependencies: {} });
  return draft.state;
}
