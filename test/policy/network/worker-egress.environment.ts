import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { workerEgressMatchesIngressRulesPolicy } from "../../../policy/network/worker-egress";
import { EditableState, getRecordedState, ID_RECORDING_MODES } from "../../support/policy/recorded-states";
import { OWN_GROUP_MUTATION } from "../mutations/team-resources";

test.each(ID_RECORDING_MODES)(
  "only a team's own group that the workers cannot reach gets advice, with ids %s",
  async (ids) => {
    const draft = new EditableState(await getRecordedState("staging", ids));
    const expected = OWN_GROUP_MUTATION.apply(draft);
    const { findings } = evaluatePoliciesOnState(draft.state, [workerEgressMatchesIngressRulesPolicy]);
    expect(findings.map(({ policy, urn, message }) => `${policy} ${urn.split("::").at(-1)}: ${message}`)).toEqual(
      expected,
    );
  },
);
