/** No verdict fails without a finding that says why. */
import { withEmptiness } from "../../../cli/commands/gate/empty-stack";
import { judge } from "../../../cli/evaluate/judge";
import { stateOf } from "../../support/policy/fixture";
import { STACK } from "./reports";

it.each([
  ["has no resource", []],
  ["has nothing but itself", [STACK]],
])("a stack that %s", (_, resources) => {
  const verdict = judge(stateOf(...resources));
  expect(verdict).toMatchObject({ passed: false, findings: [] });
  const told = withEmptiness(verdict, "test", resources);
  expect(told).toMatchObject({ passed: false, counts: { fail: 1 }, findings: [{ id: "CMP-09", outcome: "fail" }] });
});
