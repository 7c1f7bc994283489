import { podTalosApiAccessLimitedPolicy } from "../../../policy/machine-config/node-features";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(podTalosApiAccessLimitedPolicy);

describe("talos-api-from-pods", () => {
  const backup = { allowedRoles: ["os:etcd:backup"], allowedKubernetesNamespaces: ["backup"] };
  const PATH = "machine/features/kubernetesTalosAPIAccess";

  test.each([
    ["off", { enabled: false, allowedRoles: ["os:admin"] }],
    ["off by default", { allowedRoles: ["os:admin"] }],
    ["of one role in one namespace", { enabled: true, ...backup }],
  ])("passes for access %s", (_, value) => {
    expect(
      getPolicyReport(
        podTalosApiAccessLimitedPolicy,
        toMachineConfigResource(applyDocumentChanges(createHardenedDocuments("1.13"), ["", PATH, value])),
      ),
    ).toEqual(PASSED_REPORT);
  });

  test("passes for a document of one role in one namespace", () => {
    expect(
      getPolicyReport(
        podTalosApiAccessLimitedPolicy,
        toMachineConfigResource(
          applyDocumentChanges(createHardenedDocuments("1.14"), ["KubeTalosAPIAccessConfig", "", backup]),
        ),
      ),
    ).toEqual(PASSED_REPORT);
  });
});
