/** The whole program with the secrets bundle of a cluster that exists. */
import { isDeepStrictEqual } from "node:util";
import type { RecordedStack } from "../../cli/offline/recorder";
import { unwrapSecrets } from "../../cli/offline/secret-marks";
import type { StackFile } from "../../config/read/stack-file";
import type { PropertyMap } from "../../model/state";
import { encryptTextWithAge } from "../../pki/age";
import type { SecretsBundle } from "../../pki/bundle";
import { parseSecretsBundle, renderBundle } from "../../pki/bundle-yaml";
import { generateSecretsBundle } from "../../pki/new-bundle";
import { findBundleSecretsInText } from "../support/components/secret-texts";
import { evaluateWithSuppressions } from "../support/policy/suppressed-evaluation";
import { getLogicalResourceName, recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

const BUNDLE = "palisade:secretsBundle";
const IDENTITY = "palisade:secretsBundleIdentity";

let bundle: SecretsBundle;
let identity: string;
let encrypted: string;

beforeAll(async () => {
  const age = require("age-encryption") as typeof import("age-encryption");
  bundle = await generateSecretsBundle(new Date());
  identity = await age.generateX25519Identity();
  encrypted = await encryptTextWithAge(renderBundle(bundle), [await age.identityToRecipient(identity)]);
});

/** Staging with other values, as the engine gives them: secrets in clear, and known to be secrets. */
function stagingWith(secrets: Readonly<Record<string, string>>, marked = true): StackFile {
  const file = readTestStackFile("staging");
  return {
    ...file,
    values: { ...file.values, ...secrets },
    secretKeys: [...file.secretKeys, ...(marked ? Object.keys(secrets) : [])],
  };
}

function bundleOf({ withSecrets: judged }: RecordedStack): SecretsBundle | undefined {
  const version = judged.deployment.resources.find(
    (one) =>
      one.type === "aws:secretsmanager/secretVersion:SecretVersion" &&
      getLogicalResourceName(one) === "node-secrets-bundle",
  );
  const { secretString } = unwrapSecrets(version?.inputs ?? {}) as PropertyMap;
  const read = parseSecretsBundle(String(secretString), new Date());
  return "bundle" in read ? read.bundle : undefined;
}

/** Types of tls and random, with how many there are of each. */
function countGeneratedResources({ deployment }: RecordedStack): readonly string[] {
  return deployment.deployment.resources
    .filter(({ type }) => /^(?:tls|random):/.test(type))
    .map((resource) => `${resource.type.split(":").at(-1)} ${getLogicalResourceName(resource)}`)
    .sort();
}

const NEVER_IMPORTED = ["RandomBytes machine-configs-digest-key", "RandomPassword machine-configs-digest-key"];

it("encrypted with age: nodes get that bundle, no CA is created, and every policy passes", async () => {
  const stack = await recordStackFile(stagingWith({ [BUNDLE]: encrypted, [IDENTITY]: identity }));
  expect(isDeepStrictEqual(bundleOf(stack), bundle)).toBe(true);
  expect(countGeneratedResources(stack)).toEqual(NEVER_IMPORTED);
  expect(findBundleSecretsInText(JSON.stringify([stack.deployment, stack.outputs]), bundle)).toEqual([]);
  expect(JSON.stringify(stack.deployment)).not.toContain(identity.slice(20));
  expect(evaluateWithSuppressions(stack.withSecrets)).toMatchObject({ passed: true });
});

describe("an invalid one is rejected before anything is created, without its values", () => {
  const refusal = async (stackFile: StackFile): Promise<string> => {
    try {
      await recordStackFile(stackFile);
    } catch (error) {
      return error instanceof Error || (typeof error === "object" && error !== null && "message" in error)
        ? String(error.message)
        : String(error);
    }
    return "nothing was refused";
  };

  it("with a pair that does not match", async () => {
    const { crt } = bundle.certs.etcd;
    const mixed = { ...bundle, certs: { ...bundle.certs, etcd: { crt, key: bundle.certs.k8s.key } } };
    const message = await refusal(stagingWith({ [BUNDLE]: renderBundle(mixed) }));
    expect(message).toMatch(
      /^configuration of stack "staging" has \d problems?:\n {2}palisade:secretsBundle: certs\.etcd\.key is not the key of certs\.etcd\.crt; use a certificate and a key that belong together\n/,
    );
    expect(findBundleSecretsInText(message, bundle)).toEqual([]);
  });

  it("encrypted, without its identity", async () => {
    expect(await refusal(stagingWith({ [BUNDLE]: encrypted }))).toContain(
      "palisade:secretsBundle: is encrypted with age, and there is no secretsBundleIdentity",
    );
  });

  it("that Pulumi does not hold as a secret", async () => {
    const message = await refusal(stagingWith({ [BUNDLE]: renderBundle(bundle) }, false));
    expect(message).toContain("palisade:secretsBundle: is a secret in plain text");
    expect(findBundleSecretsInText(message, bundle)).toEqual([]);
  });
});
