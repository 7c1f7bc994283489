import { kubeSpanDisabledPolicy } from "../../../policy/machine-config/node-features";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(kubeSpanDisabledPolicy);

test.each([
  ["off", { enabled: false }],
  ["off by default", {}],
])("kube-span passes for a document that has it %s", (_, body) => {
  expect(
    getPolicyReport(
      kubeSpanDisabledPolicy,
      toMachineConfigResource(applyDocumentChanges(createHardenedDocuments("1.14"), ["KubeSpanConfig", "", body])),
    ),
  ).toEqual(PASSED_REPORT);
});
