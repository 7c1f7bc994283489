import { kubeSpan } from "../../../policy/machine-config/node-features";
import { PASS, told } from "../../support/policy/fixture";
import { carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(kubeSpan);

test.each([
  ["off", { enabled: false }],
  ["off by default", {}],
])("kube-span passes for a document that has it %s", (_, body) => {
  expect(told(kubeSpan, carried(changed(hardened("1.14"), ["KubeSpanConfig", "", body])))).toEqual(PASS);
});
