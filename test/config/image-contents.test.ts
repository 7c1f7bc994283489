import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { ECR_CREDENTIAL_EXTENSION_NAME } from "../../config/schema/image-contents";
import { compareConfigurations } from "../../model/change/compare";
import { buildConfigSnapshot } from "../../model/change/config-snapshot";
import { type ConfigEdit, listMessagesAfterEdits } from "../support/config/sample";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { readTestStackFile } from "../support/stack/test-environments";

const ID = "ami-0f1e2d3c4b5a69788";
const FITTING = { version: "v1.14.1", architecture: "amd64", extensions: [] };
const ECR = ["111122223333.dkr.ecr.eu-central-1.amazonaws.com/shop/"];
const record = (more: object, key = "talos.image"): ConfigEdit => [key, { id: ID, contents: { ...FITTING, ...more } }];
const withTpm: ConfigEdit = ["encryption", { diskKey: "tpm" }];
const withEcr: ConfigEdit = ["applications", { images: ECR }];

test.each<[string, readonly ConfigEdit[], readonly string[]]>([
  [
    "everything fits",
    [record({ extensions: [ECR_CREDENTIAL_EXTENSION_NAME], secureBoot: true, tpm: true }), withTpm, withEcr],
    [],
  ],
  ["release and architecture", [record({ version: "v1.13.9", architecture: "arm64" })], ["version", "architecture"]],
  ["a pool's release", [record({ version: "v1.14.0" }, "workers.0.image")], ["version"]],
  ["no TPM", [record({ secureBoot: true }), withTpm], ["tpm"]],
  ["no Secure Boot", [record({ tpm: true }), withTpm], ["secureBoot"]],
  ["no ECR credential provider", [record({}), withEcr], ["extensions"]],
  ["unknown extensions", [record({ extensions: undefined }), withEcr], []],
  ["ECR with pull secrets", [record({}), ["applications", { images: ECR, ecrCredentialProvider: false }]], []],
])("an AMI's record: %s", (_, edits, fields) => {
  const messages = listMessagesAfterEdits(...edits);
  expect(messages.map((message) => /\.contents\.(\w+): .*npx palisade ami/.exec(message)?.[1] ?? message)).toEqual(
    fields,
  );
});

test("a record changes no node, and replaces the warning about ECR", () => {
  const base = changeStackFileSection(readTestStackFile("staging"), "applications", { images: ECR });
  const [before, after] = [{}, { contents: { ...FITTING, extensions: [ECR_CREDENTIAL_EXTENSION_NAME] } }].map(
    (more) => {
      const { config, plan } = validateAndPlanEnvironment(
        changeStackFileSection(base, "talos", { image: { id: ID, ...more }, schematic: "0".repeat(64) }),
      );
      const isWarned = plan.warnings.some((warning) => warning.includes(ECR_CREDENTIAL_EXTENSION_NAME));
      return { isWarned, described: buildConfigSnapshot(config, plan, { secrets: {}, types: [] }) };
    },
  );
  expect([before?.isWarned, after?.isWarned]).toEqual([true, false]);
  // The record only adds the Talos version of the nodes' AMI, with which the gate compares `talos.version`.
  const [unrecorded, recorded] = [before, after].map((one) =>
    JSON.parse(
      JSON.stringify({ ...one?.described, warnings: [] }, (key, value) => (key === "imageVersion" ? undefined : value)),
    ),
  );
  expect(recorded).toEqual(unrecorded);
  expect(before && after && compareConfigurations(before.described, after.described)).toEqual([]);
});
