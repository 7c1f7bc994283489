import { judge } from "../../../cli/evaluate/judge";
import { workerEgress } from "../../../policy/network/worker-egress";
import { Draft, IDS, recorded } from "../../support/policy/recorded";
import { OWN_GROUP_MUTATION } from "../mutations/team-resources";

test.each(IDS)("only a team's own group that the workers cannot reach gets advice, with ids %s", async (ids) => {
  const draft = new Draft(await recorded("staging", ids));
  const expected = OWN_GROUP_MUTATION.apply(draft);
  const { findings } = judge(draft.state, [workerEgress]);
  expect(findings.map(({ policy, urn, message }) => `${policy} ${urn.split("::").at(-1)}: ${message}`)).toEqual(
    expected,
  );
});
