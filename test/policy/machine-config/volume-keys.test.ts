import { encryptedVolumes, volumeKeySource } from "../../../policy/machine-config/encryption";
import { PASS, told } from "../../support/policy/fixture";
import { type Change, carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { describeMachineConfigRule } from "../machine-config-cases";

describeMachineConfigRule(encryptedVolumes);
describeMachineConfigRule(volumeKeySource);

describe("volume-keys", () => {
  const luks = (key: object) => ({ provider: "luks2", keys: [{ slot: 0, ...key }] });
  const judged = (...changes: readonly Change[]) =>
    told(encryptedVolumes, carried(changed(hardened("1.14"), ...changes)));

  test.each([{ nodeID: {} }, { kms: { endpoint: "https://kms" } }, { tpm: {} }])("passes for a key of %j", (key) => {
    expect(judged(["VolumeConfig", "encryption", luks(key)])).toEqual(PASS);
  });

  test("passes for encryption in the v1alpha1 document, with a volume that has no settings", () => {
    expect(
      judged(["VolumeConfig", "encryption", undefined], ["", "machine/systemDiskEncryption/state", luks({ tpm: {} })]),
    ).toEqual(PASS);
  });

  test("passes for a directory on EPHEMERAL, and for an encrypted volume", () => {
    expect(judged(["VolumeConfig.2", "", { name: "ETCD", provisioning: {} }])).toEqual(PASS);
    expect(
      judged(["VolumeConfig.2", "", { name: "ETCD", provisioning: { grow: true }, encryption: luks({ tpm: {} }) }]),
    ).toEqual(PASS);
  });

  test("advises a better key", () => {
    expect(volumeKeySource.level).toBe("advisory");
    expect(encryptedVolumes.level).toBe("mandatory");
  });
});
