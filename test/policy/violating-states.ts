/**
 * Every change to a real stack that the tests of the pack apply, one state each, made when it is asked for. The engine takes most of a second for a
 * whole stack, so each change stands in one environment, and with ids or without; PALISADE_PARITY=all has each in all.
 */
import type { State } from "../../cli/evaluate/judge";
import { mutationsOf, withConfiguration } from "../support/policy/machine-config-states";
import { asInFirstPreview, Draft, IDS } from "../support/policy/recorded";
import { ENVIRONMENTS, type EnvironmentName } from "../support/stack/recorded-environment";
import { HIDDEN_CONFIGS } from "./hidden-machine-configs";
import { MUTATIONS } from "./mutations";

export interface ViolatingState {
  readonly change: string;
  make(): State;
}

type Ids = (typeof IDS)[number];

const ALL = process.env["PALISADE_PARITY"] === "all";

/** Whose turn the item at an index is: `turn` of `turns`. */
const inTurn =
  (turn: number, turns: number) =>
  (_: unknown, index: number): boolean =>
    ALL || index % turns === turn;

/** `stack` gives what `recorded(environment, ids)` resolves to: changes are listed before anything is recorded. */
export function violatingStates(environment: EnvironmentName, ids: Ids, stack: () => State): readonly ViolatingState[] {
  const drafted = (apply: (draft: Draft) => unknown, state: State): State => {
    const draft = new Draft(state);
    apply(draft);
    return draft.state;
  };
  const moment = ids === "recorded" ? "deployed" : "first preview";
  const atMoment = () => (moment === "deployed" ? stack() : asInFirstPreview(stack()));
  const [ofEnvironment, ofIds] = [ENVIRONMENTS.indexOf(environment), IDS.indexOf(ids)];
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
    ...mutationsOf(environment)
      .filter(inTurn(ofIds, 2))
      .map(({ rule, role, change, changes }) => ({
        change: `${rule}: ${change}`,
        make: () => withConfiguration(stack(), role, changes),
      })),
  ];
}
