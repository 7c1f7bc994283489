import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConfigError, formatProblem } from "../../config/error";
import { checkConfig } from "../../config/read/check";
import { SECRET_PLACEHOLDER } from "../../config/read/secret-values";
import { listEnvironmentsInFolder, parseStackFile, readStackFile } from "../../config/read/stack-file";
import { readReleasedSample } from "../support/stack/released-samples";

function messages(run: () => unknown): readonly string[] {
  try {
    run();
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(formatProblem);
    throw error;
  }
}

function load(environment: string) {
  const file = readReleasedSample(environment);
  return checkConfig({ ...file, isSecret: (key) => file.secretKeys.includes(key) });
}

test("the released samples load, and only the names of secrets are known", () => {
  const { config: staging } = load("staging");
  const { config: prod, secretKeys } = load("prod");
  expect([staging.environment, prod.environment]).toEqual(["staging", "prod"]);
  expect(secretKeys).toEqual(["alarmWebhook"]);
});

test("values become the flat map of the Pulumi runtime, without ciphertexts", () => {
  const text =
    "config:\n  palisade:a: {b: [1, x]}\n  c: 12\n  aws:region: eu-central-1\n  palisade:s: {secure: v1:YWJj:YWJj}\n  palisade:n: {deep: {secure: v1:YWJj:YWJj}}\n  palisade:e:\n";
  expect(parseStackFile("Pulumi.dev.yaml", "dev", text)).toEqual({
    environment: "dev",
    digests: {
      "palisade:n": expect.stringMatching(/^[0-9a-f]{8}$/),
      "palisade:s": expect.stringMatching(/^[0-9a-f]{8}$/),
    },
    values: {
      "palisade:a": '{"b":[1,"x"]}',
      "palisade:c": "12",
      "aws:region": "eu-central-1",
      "palisade:s": SECRET_PLACEHOLDER,
      "palisade:n": SECRET_PLACEHOLDER,
      "palisade:e": "",
    },
    secretKeys: ["palisade:s", "palisade:n"],
  });
});

describe("a stack file that is missing", () => {
  const directory = mkdtempSync(join(tmpdir(), "palisade-stack-file-"));
  afterAll(() => rmSync(directory, { recursive: true }));

  test("lists the environments that have one", () => {
    expect(messages(() => readStackFile(directory, "qa"))).toEqual([
      "Pulumi.qa.yaml: there is no such stack file; create it with npx palisade init qa",
    ]);
    for (const name of ["prod", "dev"]) writeFileSync(join(directory, `Pulumi.${name}.yaml`), "config: {}\n");
    writeFileSync(join(directory, "Pulumi.yaml"), "name: palisade\n");
    // Names that are refused, and what is no file, are no way out.
    for (const name of ["production-platform-eu-central-1", "a-", "1st", "tools"])
      writeFileSync(join(directory, `Pulumi.${name}.yaml`), "config: {}\n");
    mkdirSync(join(directory, "Pulumi.folder.yaml"));
    expect(listEnvironmentsInFolder(directory)).toEqual(["dev", "prod"]);
    expect(messages(() => readStackFile(directory, "qa"))).toEqual([
      "Pulumi.qa.yaml: there is no such stack file; use one of dev, prod, or create it with npx palisade init qa",
    ]);
  });

  test("an invalid name reads no file", () => {
    expect(messages(() => readStackFile(directory, "../prod"))).toEqual([
      'stack: must be a name of 1 to 30 characters, got "../prod"; use lower-case letters, digits and dashes, a letter first and no dash at the end',
    ]);
  });
});

test.each([
  [
    "config:\n\tpalisade:a: 1\n",
    ["Pulumi.dev.yaml:2:1: is not valid YAML (a tab in the indentation); indent with spaces"],
  ],
  ["config:\n  a: 1\n  a: 2\n", ["Pulumi.dev.yaml:3:3: is not valid YAML (a key given twice); merge the two"]],
  [
    'config: "a\n',
    [
      "Pulumi.dev.yaml:2:1: is not valid YAML (a missing quote, colon or bracket); correct the line or the one above it",
    ],
  ],
  [
    "config:\n  a: *nothing\n",
    ["Pulumi.dev.yaml:2:6: has an alias without an anchor; define it above, or put * in quotes"],
  ],
  ["[]", ["Pulumi.dev.yaml: must be a map with the key config; write the settings below config:"]],
  [
    "confg:\n  a: 1\n",
    [
      'Pulumi.dev.yaml: confg: is not a key of a stack file; did you mean "config"?',
      "Pulumi.dev.yaml: config: must be a map of settings; write the settings below config:",
    ],
  ],
])("%j is reported with its place", (text, told) => {
  expect(messages(() => parseStackFile("Pulumi.dev.yaml", "dev", text))).toEqual(told);
});
