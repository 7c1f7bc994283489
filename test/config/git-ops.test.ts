/** The sources, decryption and variables of gitOps.repositories. */
import { listMessagesAfterEdits } from "../support/config/sample";

const OCI = "oci://ghcr.io/example/shop";
const DIGEST = `sha256:${"0a".repeat(32)}`;

function check(settings: object): readonly string[] {
  const repositories = [{ namespace: "shop", url: "https://git.example.com/shop", ...settings }];
  return listMessagesAfterEdits(["gitOps", { repositories }]).map((text) =>
    text.replace("palisade:gitOps.repositories[0].", ""),
  );
}

test.each([
  { tag: "shop/v1.2.0+build.7" },
  { commit: "0a".repeat(20) },
  { url: OCI, digest: DIGEST, signIn: "registry" },
  { url: OCI, tag: "stable" },
  ...["1.x", "*", ">=1.0.0-0", ">= 1.2, < 3.0.0 || ^4", "~1.2.3", "1.2 - 1.4.5", ">=1.0.0 <2.0.0"].map((semver) => ({
    semver,
  })),
  { decryption: { provider: "sops", secretRef: { name: "sops-age" } } },
  { postBuild: { substitute: { stage: "prod" }, substituteFrom: [{ kind: "Secret", name: "vars", optional: true }] } },
])("accepts %j", (settings) => {
  expect(check(settings)).toEqual([]);
});

test.each([
  [{ branch: "main", tag: "v1" }, /^tag: cannot be used with branch, got "v1"; remove one/],
  [{ url: OCI, branch: "main", tag: "v1" }, /^branch: cannot be used with an OCI url.*use one of tag, semver, digest$/],
  [{ digest: DIGEST }, /^digest: cannot be used with a Git url/],
  [{ url: OCI, tag: "1.0.0+7" }, /^tag: must be an OCI tag/],
  [{ url: `${OCI}:v1` }, /^url: must be an https or oci address without a user name or a tag/],
  [{ url: "oci://registry.example.com:5000/shop" }, /^url: must be/],
  [{ semver: "latest" }, /^semver: must be a range/],
  [{ semver: "" }, /^semver: must be a range/],
  [{ commit: "0a1b2c3" }, /^commit: must be a full commit ID/],
  [{ decryption: {} }, /^decryption\.secretRef: is missing/],
  [
    { decryption: { secretRef: { name: "age", namespace: "flux-system" } } },
    /^decryption\.secretRef\.namespace: is not a known key/,
  ],
  [
    { decryption: { secretRef: { name: "age" }, serviceAccountName: "kms" } },
    /^decryption\.serviceAccountName: is not a known key/,
  ],
  [{ postBuild: { substituteFrom: [{ kind: "Secret", name: "other/vars" }] } }, /name: must be the name of an object/],
  [{ postBuild: { substitute: { "cluster-name": "a" } } }, /cluster-name: must be a variable name/],
  [{ postBuild: { substitute: { motd: "a\nb" } } }, /motd: must be one line/],
  [{ postBuild: { substitute: { replicas: 3 } } }, /replicas: must be .*quot/],
])("rejects %j", (settings, message) => {
  expect(check(settings)).toEqual([expect.stringMatching(message)]);
});

test.each([
  ["an age key", { decryption: { secretRef: { name: `AGE-SECRET-KEY-1${"Q".repeat(58)}` } } }, "QQQQ"],
  ["a password", { postBuild: { substitute: { DB_PASSWORD: "correct-horse" } } }, "horse"],
])("rejects %s, and doesn't show it", (_, settings, secret) => {
  const messages = check(settings);
  expect(messages).toEqual([expect.stringContaining("is a secret in plain text")]);
  expect(messages.join()).not.toContain(secret);
});

test("the Helm controller needs a repository", () => {
  expect(listMessagesAfterEdits(["gitOps", { helmController: true }])).toEqual([
    expect.stringMatching(/^palisade:gitOps\.helmController: has no effect.*add gitOps\.repositories/),
  ]);
});
