import { noNodeIdVolumeKeysPolicy, systemVolumesEncryptedPolicy } from "../../../policy/machine-config/encryption";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  type DocumentChange,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(systemVolumesEncryptedPolicy);
describeMachineConfigPolicy(noNodeIdVolumeKeysPolicy);

describe("volume-keys", () => {
  const luks = (key: object) => ({ provider: "luks2", keys: [{ slot: 0, ...key }] });
  const judged = (...changes: readonly DocumentChange[]) =>
    getPolicyReport(
      systemVolumesEncryptedPolicy,
      toMachineConfigResource(applyDocumentChanges(createHardenedDocuments("1.14"), ...changes)),
    );

  test.each([{ nodeID: {} }, { kms: { endpoint: "https://kms" } }, { tpm: {} }])("passes for a key of %j", (key) => {
    expect(judged(["VolumeConfig", "encryption", luks(key)])).toEqual(PASSED_REPORT);
  });

  test("passes for encryption in the v1alpha1 document, with a volume that has no settings", () => {
    expect(
      judged(["VolumeConfig", "encryption", undefined], ["", "machine/systemDiskEncryption/state", luks({ tpm: {} })]),
    ).toEqual(PASSED_REPORT);
  });

  test("passes for a directory on EPHEMERAL, and for an encrypted volume", () => {
    expect(judged(["VolumeConfig.2", "", { name: "ETCD", provisioning: {} }])).toEqual(PASSED_REPORT);
    expect(
      judged(["VolumeConfig.2", "", { name: "ETCD", provisioning: { grow: true }, encryption: luks({ tpm: {} }) }]),
    ).toEqual(PASSED_REPORT);
  });

  test("advises a better key", () => {
    expect(noNodeIdVolumeKeysPolicy.level).toBe("advisory");
    expect(systemVolumesEncryptedPolicy.level).toBe("mandatory");
  });
});
