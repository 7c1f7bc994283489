import { generateKeyPairSync } from "node:crypto";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import { formatProblem } from "../../../config/error";
import { listMachineConfigWarnings } from "../../../model/machine/warnings";
import { createMinimalConfig, planMachinesForConfig, TALOS_MINOR_VERSIONS } from "../../support/model/machine/clusters";
import { createDocumentPatch } from "../../support/model/machine/merge-cases";
import { planPatchedMachines } from "../../support/model/machine/patched-plans";
import { createUnsignedCertificate } from "../../support/policy/certificates";
import { readTestStackFile } from "../../support/stack/test-environments";

const createVolume = (kind: string, match: string, name = "data"): string =>
  createDocumentPatch(kind, `name: ${name}, provisioning: {diskSelector: {match: '${match}'}, maxSize: 1GiB}`);
const ON_SYSTEM_DISK = createVolume("UserVolumeConfig", "system_disk");
const LIMIT = createDocumentPatch("VolumeConfig", "name: EPHEMERAL, provisioning: {maxSize: 40GiB}");

describe.each(TALOS_MINOR_VERSIONS)("volumes in Talos %s", (contract) => {
  function warn(patches: Parameters<typeof planPatchedMachines>[1]): readonly string[] {
    const { machines, problems } = planPatchedMachines(contract, patches);
    expect(problems).toEqual([]);
    return listMachineConfigWarnings(machines).map(formatProblem);
  }

  it.each(["UserVolumeConfig", "RawVolumeConfig", "SwapVolumeConfig"])("warns once of a %s without space", (kind) => {
    expect(warn({ all: [createVolume(kind, "disk.size > 1u && system_disk")] })).toEqual([
      `palisade:talos.patches[0] (line 1): ${kind}[data] is never created, because EPHEMERAL fills the system disk first; set provisioning.maxSize in a VolumeConfig named EPHEMERAL`,
    ]);
  });

  it("warns if only other nodes have the limit", () => {
    expect(warn({ all: [ON_SYSTEM_DISK], controlPlane: [LIMIT] })).toHaveLength(1);
  });

  it.each([
    ["EPHEMERAL has a limit", [ON_SYSTEM_DISK, LIMIT]],
    [
      "EPHEMERAL is on another disk",
      [
        ON_SYSTEM_DISK,
        createDocumentPatch("VolumeConfig", "name: EPHEMERAL, provisioning: {diskSelector: {match: '!system_disk'}}"),
      ],
    ],
    ["the volume is on another disk", [createVolume("UserVolumeConfig", "! system_disk")]],
    ["the volume may be on another disk", [createVolume("UserVolumeConfig", "system_disk || disk.size > 1u")]],
    ["the volume is a directory", [createDocumentPatch("UserVolumeConfig", "name: data, volumeType: directory")]],
  ])("is silent if %s", (_, all) => {
    expect(warn({ all })).toEqual([]);
  });
});

it("warns of a signer's key that cannot be parsed", () => {
  const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const key = publicKey.export({ type: "spki", format: "pem" }).toString();
  const withoutALine = key.split("\n").toSpliced(2, 1).join("\n");
  const imageVerification = [key, createUnsignedCertificate(publicKey), withoutALine].map(
    (pem, index) => ({ image: `example.com/${index}`, verify: "public-key", publicKey: pem }) as const,
  );
  const config = createMinimalConfig("1.14");
  expect(
    listMachineConfigWarnings(planMachinesForConfig({ ...config, talos: { ...config.talos, imageVerification } })),
  ).toMatchObject([{ path: "palisade:talos.imageVerification[2].publicKey" }]);
});

it("accepts a stack file with such a volume, and adds the warning to those of the preview", () => {
  const stackFile = readTestStackFile("staging");
  const talos = { ...JSON.parse(stackFile.values["palisade:talos"] ?? "{}"), patches: [ON_SYSTEM_DISK] };
  const values = { ...stackFile.values, "palisade:talos": JSON.stringify(talos) };
  expect(validateAndPlanEnvironment({ ...stackFile, values }).plan.warnings).toContainEqual(
    expect.stringContaining("UserVolumeConfig[data] is never created"),
  );
});
