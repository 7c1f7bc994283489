/** Regions and instance families that AWS adds after a release. */
import { formatProblem } from "../../config/error";
import { checkConfig } from "../../config/read/check";
import { estimateCpuAndMemory, getInstanceArchitecture } from "../../config/schema/instance-type";
import { warnOfUnknownRegionsAndTypes } from "../../model/unknown-names";
import { toFlatConfigMap } from "../support/config/arbitrary";
import { type ConfigEdit, createEditedSample, listMessagesAfterEdits } from "../support/config/sample";

function listWarnings(...edits: readonly ConfigEdit[]): readonly string[] {
  const { config } = checkConfig({
    environment: "staging",
    values: toFlatConfigMap(createEditedSample(edits)),
    isSecret: () => false,
  });
  return warnOfUnknownRegionsAndTypes(config).map(formatProblem);
}

const NEW_REGION: readonly ConfigEdit[] = [
  ["account.region", "nz-north-1"],
  ["account.zones", ["nz-north-1a", "nz-north-1b", "nz-north-1d"]],
];
const DATABASE = { name: "orders", subnets: "database", ports: [5432], reason: "The orders of the shop." };

test("known names get no warning", () => {
  expect(listWarnings(["account.backupRegions", ["eu-west-1"]])).toEqual([]);
});

test.each<[string, readonly ConfigEdit[]]>([
  ["account.region", NEW_REGION],
  ["account.backupRegions[1]", [["account.backupRegions", ["eu-west-1", "nz-north-1"]]]],
  ["applications.images[0]", [["applications.images", ["111122223333.dkr.ecr.nz-north-1.amazonaws.com/shop/"]]]],
  ["controlPlane.instanceType", [["controlPlane.instanceType", "m12i.large"]]],
  ["workers[0].instanceType", [["workers.0.instanceType", "trn9.2xlarge"]]],
  ["workers[0].additionalInstanceTypes[0]", [["workers.0.additionalInstanceTypes", ["m12a.xlarge"]]]],
  ["access.bastion.instanceType", [["access.bastion.instanceType", "t9i.micro"]]],
])("an unknown name in %s is a warning that names doctor", (path, edits) => {
  const [warning, ...others] = listWarnings(...edits);
  expect(warning).toContain(`palisade:${path}: `);
  expect(warning).toMatch(/not checked.*doctor/);
  expect(others).toEqual([]);
});

test("a warning suggests the near match", () => {
  expect(listWarnings(["workers.0.instanceType", "m7ii.large"], ["account.backupRegions", ["eu-wets-1"]])).toEqual([
    expect.stringContaining('did you mean "eu-west-1"?'),
    expect.stringContaining('did you mean "m7i.large"?'),
  ]);
});

test.each<[string, readonly ConfigEdit[], string]>([
  ["a zone of another region", [...NEW_REGION, ["account.zones", ["eu-west-1a", "nz-north-1b"]]], "not a zone of"],
  ["a backup region of GovCloud", [["account.backupRegions", ["us-gov-north-1"]]], "not in the AWS partition"],
  ["a new region of China", [["account.backupRegions", ["cn-south-1"]]], "does not support"],
  ["a zone as a region", [["account.backupRegions", ["eu-west-1a"]]], 'did you mean "eu-west-1"?'],
  ["a generation before Nitro", [["workers.0.instanceType", "m4a.large"]], "must be of a Nitro family"],
  ["a Graviton name on amd64", [["workers.0.instanceType", "m12g.large"]], "is arm64, but"],
  [
    "an Intel name on arm64",
    [
      ["workers.0.instanceType", "m12i.large"],
      ["workers.0.architecture", "arm64"],
      ["workers.0.image", { id: "ami-0f1e2d3c4b5a69789" }],
    ],
    "is amd64, but",
  ],
  ["a new T family for etcd", [["controlPlane.instanceType", "t9i.large"]], "must not be of a T family"],
  [
    "a second database zone that would be a guess",
    [
      ...NEW_REGION,
      ["account.zones", ["nz-north-1a"]],
      ["protection.disposable", true],
      ["network.destinations", [DATABASE]],
    ],
    "network.databaseZones: must be set",
  ],
])("%s stays an error", (_, edits, message) => {
  expect(listMessagesAfterEdits(...edits)).toEqual([expect.stringContaining(message)]);
});

test("a pool's architecture decides if the name of an unknown family has no processor", () => {
  const arm: readonly ConfigEdit[] = [
    ["workers.0.architecture", "arm64"],
    ["workers.0.image", { id: "ami-0f1e2d3c4b5a69789" }],
  ];
  expect(listMessagesAfterEdits(["workers.0.instanceType", "p9e-xy100.36xlarge"], ...arm)).toEqual([]);
  expect(getInstanceArchitecture("p9e-gb900.36xlarge")).toBe("arm64");
});

test("the size of an unknown family is an estimate, so it rejects nothing", () => {
  expect(estimateCpuAndMemory("c12i.large")).toEqual({ vCpus: 2, memoryMiB: 4096, isExact: false });
  expect(estimateCpuAndMemory("t9i.small").isExact).toBe(false);
});
