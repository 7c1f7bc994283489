import { admissionPluginsEnabledPolicy } from "../../../policy/machine-config/control-plane";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(admissionPluginsEnabledPolicy, { roles: ["control-plane"] });

describe("admission-plugins", () => {
  const judged = (args: object) =>
    getPolicyReport(
      admissionPluginsEnabledPolicy,
      toMachineConfigResource(
        applyDocumentChanges(createHardenedDocuments("1.13"), ["", "cluster/apiServer/extraArgs", args]),
      ),
    );

  test("allows changes of other plugins", () => {
    expect(
      judged({ "enable-admission-plugins": "AlwaysPullImages", "disable-admission-plugins": "DefaultIngressClass" }),
    ).toEqual(PASSED_REPORT);
  });
});
