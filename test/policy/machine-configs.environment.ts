/** The rules about machine configurations on the configurations that the real program makes: each weakening of them is refused. */

import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { POLICIES } from "../../policy/catalog";
import { changeMachineConfigInState, listMachineConfigMutations } from "../support/policy/machine-config-states";
import { getRecordedState } from "../support/policy/recorded-states";
import { TEST_ENVIRONMENT_NAMES } from "../support/stack/recorded-environment";

/** The rules that advise and are not content with the environments as they are. */
const ADVISED = ["volume-keys-must-not-follow-from-the-node", "images-must-be-signed-by-somebody-known"];

describe.each(TEST_ENVIRONMENT_NAMES)("configurations of %s", (environment) => {
  let state: PulumiStateForPolicies;

  beforeAll(async () => {
    state = await getRecordedState(environment, "unknown");
  });

  const failing = (changed: PulumiStateForPolicies, rule: string): readonly string[] =>
    evaluatePoliciesOnState(
      changed,
      POLICIES.filter((candidate) => candidate.name === rule),
    )
      .rules.filter(({ outcome }) => outcome === "fail")
      .map(({ policy }) => policy);

  test.each(
    listMachineConfigMutations(environment).map((mutation) => [mutation.rule, mutation.change, mutation] as const),
  )("%s rejects %s", (_, __, { rule, role, changes }) => {
    expect(failing(changeMachineConfigInState(state, role, []), rule)).toEqual(ADVISED.filter((name) => name === rule));
    expect(failing(changeMachineConfigInState(state, role, changes), rule)).toEqual([rule]);
  });
});
