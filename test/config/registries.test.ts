/** ECR sources, registry logins and their passwords in a stack file. */
import { randomBytes } from "node:crypto";
import { stringify } from "yaml";
import { parseStackFile } from "../../config/read/stack-file";
import { REGISTRIES_REQUIRING_MIRRORS } from "../../config/schema/registry-schema";
import { toFlatConfigMap } from "../support/config/arbitrary";
import {
  type ConfigEdit,
  createEditedSample,
  listMessagesAfterEdits,
  listValidationMessages,
} from "../support/config/sample";

const KEY = "palisade:registryPasswords";
const ECR = "111122223333.dkr.ecr.eu-central-1.amazonaws.com";
const MIRROR = { endpoint: "https://mirror.example.com:8443/v2", cidrs: ["10.20.112.0/28"] };
const mirrors = (...more: string[]): ConfigEdit => [
  "registryMirrors",
  [...REGISTRIES_REQUIRING_MIRRORS, ...more].map((registry) => ({ registry, ...MIRROR })),
];
const ISOLATED: readonly ConfigEdit[] = [["network.mode", "isolated"], mirrors()];
const ELSEWHERE = ECR.replace("eu-central-1", "us-east-1");

it.each<[string, readonly ConfigEdit[], string | undefined]>([
  [`${ELSEWHERE}/`, [], undefined],
  [`${ECR.replace("1111", "4444")}/base/`, ISOLATED, undefined],
  [`${ELSEWHERE}/`, [...ISOLATED, mirrors(ELSEWHERE)], undefined],
  [`${ELSEWHERE}/`, ISOLATED, `replicate the repositories to eu-central-1, and use ${ECR}`],
  ["111122223333.dkr-ecr.eu-central-1.on.aws/", ISOLATED, `; use ${ECR}`],
  [`${ECR.replace("eu-central-1", "us-gov-west-1")}/`, [], "workers cannot sign in to"],
  [`${ECR.replace("eu-central-1", "eu-central")}/`, [], "correct the region"],
  [`${ECR.slice(1)}/`, [], "write the 12 digits"],
])("the source %s, case %#", (source, edits, message) => {
  expect(listMessagesAfterEdits(["applications.images", [source]], ...edits)).toEqual(
    message === undefined ? [] : [expect.stringContaining(message)],
  );
});

describe("registryLogins", () => {
  const password = randomBytes(12).toString("hex");
  const logins = (...registries: string[]): ConfigEdit => [
    "registryLogins",
    registries.map((registry) => ({ registry, username: "robot$shop+pull" })),
  ];
  const check = (passwords: unknown, ...edits: readonly ConfigEdit[]): readonly string[] =>
    listValidationMessages(
      {
        ...toFlatConfigMap(createEditedSample(edits)),
        ...(passwords === undefined ? {} : { [KEY]: JSON.stringify(passwords) }),
      },
      [KEY],
    );

  it.each<[unknown, string]>([
    [undefined, `has no password for docker.io; run pulumi config set --secret --path '${KEY}["docker.io"]'`],
    [password, "must be a map"],
    [{ "docker.io": `${password}\n` }, "must have one line"],
    [{ "docker.io": password.repeat(100) }, "at most 2048 characters"],
    [{ "docker.io": password, [password]: "x" }, "has an entry that registryLogins does not name"],
  ])("rejects passwords %# without quoting them", (passwords, message) => {
    const messages = check(passwords, logins("docker.io"));
    expect(messages).toEqual([expect.stringContaining(message)]);
    expect(messages.join()).not.toContain(password);
  });

  it.each<[string, readonly ConfigEdit[], string | undefined]>([
    ["ghcr.io", [], undefined],
    ["mirror.example.com:8443", [mirrors()], undefined],
    ["mirror.example.com", [mirrors()], 'write "mirror.example.com:8443"'],
    ["docker.io", [mirrors()], 'write "mirror.example.com:8443"'],
    [ECR, [], "list the repositories in applications.images"],
  ])("a login for %s, case %#", (registry, edits, message) => {
    expect(check({ [registry]: password }, logins(registry), ...edits)).toEqual(
      message === undefined ? [] : [expect.stringContaining(message)],
    );
  });

  it("are compared with the encrypted map of a stack file, and a plain password is rejected", () => {
    const secure = { secure: `v1:${randomBytes(12).toString("base64")}:${randomBytes(30).toString("base64")}` };
    const checkFile = (passwords: object): readonly string[] => {
      const sections = Object.entries(createEditedSample([logins("docker.io", "ghcr.io")]));
      const config = {
        ...Object.fromEntries(sections.map(([name, value]) => [`palisade:${name}`, value])),
        [KEY]: passwords,
      };
      const text = stringify({ config }, { aliasDuplicateObjects: false });
      const { values, secretKeys } = parseStackFile("Pulumi.staging.yaml", "staging", text);
      return listValidationMessages({ ...values }, secretKeys);
    };
    expect(checkFile({ "docker.io": secure, "ghcr.io": secure })).toEqual([]);
    expect(checkFile({ "docker.io": secure })).toEqual([expect.stringContaining("has no password for ghcr.io")]);
    for (const first of [secure, password]) {
      const messages = checkFile({ "docker.io": first, "ghcr.io": password }).join();
      expect(messages).toContain("is a secret in plain text");
      expect(messages).not.toContain(password);
    }
  });
});
