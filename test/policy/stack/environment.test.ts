import { outputsView } from "../../../cli/evaluate/state-view";
import { policyFacts } from "../../../components/policy-facts";
import { buildPlan } from "../../../model/plan";
import { policyFactsOf } from "../../../policy/stack/environment";
import { StackView } from "../../../policy/stack/stack";
import { disposable, prod } from "../../support/model/environments";
import { environment } from "../../support/policy/fixture";

const stackOf = (...made: readonly ReturnType<typeof environment>[]) =>
  new StackView(made.map((resource) => outputsView(resource)));

test.each([
  ["disposable", disposable],
  ["prod", prod],
])("every fact that the program of %s writes is read", (_, config) => {
  const facts = policyFacts(buildPlan(config));
  expect(policyFactsOf(stackOf(environment({ ...facts })))).toEqual(facts);
});

test("a fact that is hidden, or of another form, hides no other; of two environments none is read", () => {
  const facts = { trail: "existing", isolated: "yes", disposable: true };
  expect(policyFactsOf(stackOf(environment(facts)))).toMatchObject({ trail: "existing", disposable: true });
  expect(policyFactsOf(stackOf(environment(facts)))).not.toHaveProperty("isolated");
  expect(policyFactsOf(stackOf(environment(facts), environment({ trail: "own" })))).toEqual({});
  expect(policyFactsOf(stackOf())).toEqual({});
});
