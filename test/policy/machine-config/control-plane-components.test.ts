import { controlPlaneHardenedPolicy } from "../../../policy/machine-config/control-plane";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(controlPlaneHardenedPolicy, { roles: ["control-plane"] });

test("control-plane-components passes for Talos' own values", () => {
  const documents = applyDocumentChanges(
    createHardenedDocuments("1.13"),
    ["", "cluster/controllerManager/extraArgs", { "bind-address": "::1", "use-service-account-credentials": "" }],
    ["", "cluster/scheduler/extraArgs", { profiling: "f" }],
    ["", "cluster/scheduler/config/enableProfiling", false],
    [
      "",
      "cluster/apiServer/extraArgs/feature-gates",
      "UserNamespacesSupport=true, RotateKubeletServerCertificate = true",
    ],
  );
  expect(getPolicyReport(controlPlaneHardenedPolicy, toMachineConfigResource(documents))).toEqual(PASSED_REPORT);
});
