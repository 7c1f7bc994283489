import { installerPinnedPolicy, talosAndKubernetesSupportedPolicy } from "../../../policy/machine-config/node-features";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  createTalosEnvironmentResource,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(installerPinnedPolicy);
describeMachineConfigPolicy(talosAndKubernetesSupportedPolicy);

describe("machine-installation", () => {
  test.each([
    "ghcr.io/siderolabs/installer:v1.13.0",
    "localhost:5000/installer:v1.13.0",
    `ghcr.io/siderolabs/installer@sha256:${"0".repeat(64)}`,
    `ghcr.io/siderolabs/installer:latest@sha256:${"0".repeat(64)}`,
  ])("passes for %s", (image) => {
    const documents = applyDocumentChanges(createHardenedDocuments("1.13"), [
      "",
      "machine/install",
      { image, disk: "/dev/sda" },
    ]);
    expect(getPolicyReport(installerPinnedPolicy, toMachineConfigResource(documents))).toEqual(PASSED_REPORT);
  });

  test("passes for an installation that keeps the disk, and with discovery on", () => {
    const document = { installer: { image: "ghcr.io/siderolabs/installer:v1.14.1" }, provisioning: { wipe: false } };
    expect(
      getPolicyReport(
        installerPinnedPolicy,
        toMachineConfigResource(
          applyDocumentChanges(createHardenedDocuments("1.14"), ["UnattendedInstallConfig", "", document]),
        ),
      ),
    ).toEqual(PASSED_REPORT);
    expect(
      getPolicyReport(
        installerPinnedPolicy,
        toMachineConfigResource(
          applyDocumentChanges(createHardenedDocuments("1.13"), ["", "cluster/discovery", { enabled: true }]),
        ),
      ),
    ).toEqual(PASSED_REPORT);
  });

  test("treats missing discovery settings as off with Talos 1.14", () => {
    const documents = applyDocumentChanges(createHardenedDocuments("1.13"), ["", "cluster/discovery", undefined]);
    expect(
      getPolicyReport(
        installerPinnedPolicy,
        createTalosEnvironmentResource("1.14"),
        toMachineConfigResource(documents),
      ),
    ).toEqual(PASSED_REPORT);
  });
});
