import { checkedEnvironment } from "../../cli/lib/environment";
import { ECR_EXTENSION } from "../../config/schema/image-contents";
import { describeConfiguration } from "../../model/change/configuration";
import { type Edit, messagesAfter } from "../support/config/sample";
import { changed } from "../support/stack/changed-settings";
import { ownStackFile } from "../support/stack/own-environments";

const ID = "ami-0f1e2d3c4b5a69788";
const FITTING = { version: "v1.14.1", architecture: "amd64", extensions: [] };
const ECR = ["111122223333.dkr.ecr.eu-central-1.amazonaws.com/shop/"];
const record = (more: object, key = "talos.image"): Edit => [key, { id: ID, contents: { ...FITTING, ...more } }];
const withTpm: Edit = ["encryption", { diskKey: "tpm" }];
const withEcr: Edit = ["applications", { images: ECR }];

test.each<[string, readonly Edit[], readonly string[]]>([
  ["everything fits", [record({ extensions: [ECR_EXTENSION], secureBoot: true, tpm: true }), withTpm, withEcr], []],
  ["release and architecture", [record({ version: "v1.13.9", architecture: "arm64" })], ["version", "architecture"]],
  ["a pool's release", [record({ version: "v1.14.0" }, "workers.0.image")], ["version"]],
  ["no TPM", [record({ secureBoot: true }), withTpm], ["tpm"]],
  ["no Secure Boot", [record({ tpm: true }), withTpm], ["secureBoot"]],
  ["no ECR credential provider", [record({}), withEcr], ["extensions"]],
  ["unknown extensions", [record({ extensions: undefined }), withEcr], []],
  ["ECR with pull secrets", [record({}), ["applications", { images: ECR, ecrCredentialProvider: false }]], []],
])("an AMI's record: %s", (_, edits, fields) => {
  const messages = messagesAfter(...edits);
  expect(messages.map((message) => /\.contents\.(\w+): .*npm run ami/.exec(message)?.[1] ?? message)).toEqual(fields);
});

test("a record changes no node, and replaces the warning about ECR", () => {
  const base = changed(ownStackFile("staging"), "applications", { images: ECR });
  const [before, after] = [{}, { contents: { ...FITTING, extensions: [ECR_EXTENSION] } }].map((more) => {
    const { config, plan } = checkedEnvironment(
      changed(base, "talos", { image: { id: ID, ...more }, schematic: "0".repeat(64) }),
    );
    const isWarned = plan.warnings.some((warning) => warning.includes(ECR_EXTENSION));
    return { isWarned, described: describeConfiguration(config, plan, { secrets: {}, types: [] }) };
  });
  expect([before?.isWarned, after?.isWarned]).toEqual([true, false]);
  expect({ ...after?.described, warnings: [] }).toEqual({ ...before?.described, warnings: [] });
});
