import { machineInstallation, supportedReleases } from "../../../policy/machine-config/node-features";
import { PASS, told } from "../../support/policy/fixture";
import { carried, changed, facts, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(machineInstallation);
describeMachineConfigRule(supportedReleases);

describe("machine-installation", () => {
  test.each([
    "ghcr.io/siderolabs/installer:v1.13.0",
    "localhost:5000/installer:v1.13.0",
    `ghcr.io/siderolabs/installer@sha256:${"0".repeat(64)}`,
    `ghcr.io/siderolabs/installer:latest@sha256:${"0".repeat(64)}`,
  ])("passes for %s", (image) => {
    const documents = changed(hardened("1.13"), ["", "machine/install", { image, disk: "/dev/sda" }]);
    expect(told(machineInstallation, carried(documents))).toEqual(PASS);
  });

  test("passes for an installation that keeps the disk, and with discovery on", () => {
    const document = { installer: { image: "ghcr.io/siderolabs/installer:v1.14.1" }, provisioning: { wipe: false } };
    expect(
      told(machineInstallation, carried(changed(hardened("1.14"), ["UnattendedInstallConfig", "", document]))),
    ).toEqual(PASS);
    expect(
      told(machineInstallation, carried(changed(hardened("1.13"), ["", "cluster/discovery", { enabled: true }]))),
    ).toEqual(PASS);
  });

  test("treats missing discovery settings as off with Talos 1.14", () => {
    const documents = changed(hardened("1.13"), ["", "cluster/discovery", undefined]);
    expect(told(machineInstallation, facts("1.14"), carried(documents))).toEqual(PASS);
  });
});
