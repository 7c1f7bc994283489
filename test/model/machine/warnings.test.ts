import { generateKeyPairSync } from "node:crypto";
import { checkedEnvironment } from "../../../cli/lib/environment";
import { formatProblem } from "../../../config/error";
import { warnOfMachines } from "../../../model/machine/warnings";
import { CONTRACTS, machinesOf, plain } from "../../support/model/machine/clusters";
import { createDocument } from "../../support/model/machine/merge-cases";
import { planPatched } from "../../support/model/machine/patched";
import { certificateOf } from "../../support/policy/certificates";
import { ownStackFile } from "../../support/stack/own-environments";

const createVolume = (kind: string, match: string, name = "data"): string =>
  createDocument(kind, `name: ${name}, provisioning: {diskSelector: {match: '${match}'}, maxSize: 1GiB}`);
const ON_SYSTEM_DISK = createVolume("UserVolumeConfig", "system_disk");
const LIMIT = createDocument("VolumeConfig", "name: EPHEMERAL, provisioning: {maxSize: 40GiB}");

describe.each(CONTRACTS)("volumes in Talos %s", (contract) => {
  function warn(patches: Parameters<typeof planPatched>[1]): readonly string[] {
    const { machines, problems } = planPatched(contract, patches);
    expect(problems).toEqual([]);
    return warnOfMachines(machines).map(formatProblem);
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
        createDocument("VolumeConfig", "name: EPHEMERAL, provisioning: {diskSelector: {match: '!system_disk'}}"),
      ],
    ],
    ["the volume is on another disk", [createVolume("UserVolumeConfig", "! system_disk")]],
    ["the volume may be on another disk", [createVolume("UserVolumeConfig", "system_disk || disk.size > 1u")]],
    ["the volume is a directory", [createDocument("UserVolumeConfig", "name: data, volumeType: directory")]],
  ])("is silent if %s", (_, all) => {
    expect(warn({ all })).toEqual([]);
  });
});

it("warns of a signer's key that cannot be parsed", () => {
  const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const key = publicKey.export({ type: "spki", format: "pem" }).toString();
  const withoutALine = key.split("\n").toSpliced(2, 1).join("\n");
  const imageVerification = [key, certificateOf(publicKey), withoutALine].map(
    (pem, index) => ({ image: `example.com/${index}`, verify: "public-key", publicKey: pem }) as const,
  );
  const config = plain("1.14");
  expect(warnOfMachines(machinesOf({ ...config, talos: { ...config.talos, imageVerification } }))).toMatchObject([
    { path: "palisade:talos.imageVerification[2].publicKey" },
  ]);
});

it("accepts a stack file with such a volume, and adds the warning to those of the preview", () => {
  const stackFile = ownStackFile("staging");
  const talos = { ...JSON.parse(stackFile.values["palisade:talos"] ?? "{}"), patches: [ON_SYSTEM_DISK] };
  const values = { ...stackFile.values, "palisade:talos": JSON.stringify(talos) };
  expect(checkedEnvironment({ ...stackFile, values }).plan.warnings).toContainEqual(
    expect.stringContaining("UserVolumeConfig[data] is never created"),
  );
});
