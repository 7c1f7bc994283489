import { anonymousRequestsRejectedPolicy } from "../../../policy/machine-config/control-plane";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  createTalosEnvironmentResource,
  type DocumentChange,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(anonymousRequestsRejectedPolicy, { roles: ["control-plane"] });

describe("anonymous-requests", () => {
  const judged = (contract: "1.13" | "1.14", ...changes: readonly DocumentChange[]) =>
    getPolicyReport(
      anonymousRequestsRejectedPolicy,
      createTalosEnvironmentResource(contract),
      toMachineConfigResource(applyDocumentChanges(createHardenedDocuments(contract), ...changes)),
    );

  test.each(["false", false, "F", "0"])("passes for the argument %j", (value) => {
    expect(judged("1.13", ["", "cluster/apiServer/extraArgs/anonymous-auth", value])).toEqual(PASSED_REPORT);
  });

  test("passes on Talos 1.14 for a v1alpha1 document, whose probes and file Talos leaves out", () => {
    const old = toMachineConfigResource(createHardenedDocuments("1.13"));
    expect(getPolicyReport(anonymousRequestsRejectedPolicy, createTalosEnvironmentResource("1.14"), old)).toEqual(
      PASSED_REPORT,
    );
  });

  test("treats a missing setting for anonymous users as off", () => {
    expect(judged("1.14", ["KubeAuthenticationConfig", "configuration/anonymous", {}])).toEqual(PASSED_REPORT);
  });
});
