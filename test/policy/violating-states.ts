/**
 * Every change to a real stack that the tests of the pack apply, one state each, made when it is asked for. The engine takes most of a second for a
 * whole stack, so each change stands in one environment, and with ids or without; PALISADE_PARITY=all has each in all.
 */
import type { PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { changeMachineConfigInState, listMachineConfigMutations } from "../support/policy/machine-config-states";
import { EditableState, ID_RECORDING_MODES, toFirstPreviewState } from "../support/policy/recorded-states";
import { TEST_ENVIRONMENT_NAMES, type TestEnvironmentName } from "../support/stack/recorded-environment";
import { HIDDEN_CONFIGS } from "./hidden-machine-configs";
import { MUTATIONS } from "./mutations";

export interface ViolatingState {
  readonly change: string;
  make(): PulumiStateForPolicies;
}

type Ids = (typeof ID_RECORDING_MODES)[number];

const ALL = process.env["PALISADE_PARITY"] === "all";

/** Whose turn the item at an index is: `turn` of `turns`. */
const inTurn =
  (turn: number, turns: number) =>
  (_: unknown, index: number): boolean =>
    ALL || index % turns === turn;

/** `stack` gives what `recorded(environment, ids)` resolves to: changes are listed before anything is recorded. */
export function violatingStates(
  environment: TestEnvironmentName,
  ids: Ids,
  stack: () => PulumiStateForPolicies,
): readonly ViolatingState[] {
  const drafted = (apply: (draft: EditableState) => unknown, state: PulumiStateForPolicies): PulumiStateForPolicies => {
    const draft = new EditableState(state);
    apply(draft);
    return draft.state;
  };
  const moment = ids === "recorded" ? "deployed" : "first preview";
  const atMoment = () => (moment === "deployed" ? stack() : toFirstPreviewState(stack()));
  const [ofEnvironment, ofIds] = [TEST_ENVIRONMENT_NAMES.indexOf(environment), ID_RECORDING_MODES.indexOf(ids)];
  return [
    ...MUTATIONS.filter(inTurn(2 * ofEnvironment + ofIds, 4)).map(({ rule, change, apply }) => ({
      change: `${rule}: ${change}`,
      make: () => drafted(apply, stack()),
    })),
    ...HIDDEN_CONFIGS.filter(({ moments }) => moments.includes(moment))
      .filter(inTurn(ofEnvironment, 2))
      .map(({ change, apply }) => ({
        change: `hidden: ${change}`,
        make: () => drafted(apply, atMoment()),
      })),
    ...listMachineConfigMutations(environment)
      .filter(inTurn(ofIds, 2))
      .map(({ rule, role, change, changes }) => ({
        change: `${rule}: ${change}`,
        make: () => changeMachineConfigInState(stack(), role, changes),
      })),
  ];
}
