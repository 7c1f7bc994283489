/** What the issuer signs and refuses. A local key stands in for KMS, and a table for STS. */

import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";
import type { StackConfig } from "../../config/schema/schema";
import { getSecretArnPattern } from "../../model/arns";
import { findIamProblems } from "../../model/iam/iam-problems";
import { buildArn } from "../../model/names";
import { buildPlan } from "../../model/plan";
import { SECRETS_BUNDLE_NAME_PREFIX } from "../../model/secrets";
import { planTalosAccess } from "../../model/talos-access";
import type { TalosRoleHolders } from "../../model/talos-roles";
import { buildIdentityProofTextToSign, issueClientCertificate } from "../../operations/certificates/issue";
import type { LogEntry } from "../../operations/log";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { generateClientKeyPair } from "../../pki/client-certificate";
import { createIntermediateCaCertificate, createRemoteSigner, extractCaPublicData } from "../../pki/issuer";
import { deriveControlPlaneJoinToken, digestControlPlaneToken } from "../../pki/join-tokens";
import { prodConfig } from "../support/model/environments";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";

const rolePrefix = "arn:aws:sts::111122223333:assumed-role/palisade-prod-talos-";
const CALLERS: Record<string, string> = {
  person: "arn:aws:iam::111122223333:user/a,O=os:admin",
  long: `arn:aws:sts::111122223333:assumed-role/AWSReservedSSO_Platform_0123456789abcdef/${"a".repeat(64)}`,
  quoted: 'arn:aws:iam::111122223333:user/"os:admin"/a\\b',
  stranger: "arn:aws:iam::999922223333:user/a",
  admin: `${rolePrefix}admin/a`,
  operator: `${rolePrefix}operator/a`,
  reader: `${rolePrefix}reader/a`,
  foreign: `${rolePrefix.replace("1111", "9999")}reader/a`,
  similar: `${rolePrefix}reader-talos-reader/a`,
};
const kms = generateKeyPairSync("ec", { namedCurve: "P-256" });
const half = kms.publicKey.export({ type: "spki", format: "der" }).toString("base64");
const { publicKey } = generateClientKeyPair();

const newRoot = () => createSelfSignedCa({ algorithm: "Ed25519", organization: "talos", now: new Date() });
const proof = (who: string, signed = "host;x-palisade-for") => ({
  authorization: `AWS4-HMAC-SHA256 Credential=${who}, SignedHeaders=${signed}, Signature=${"0".repeat(64)}`,
  "x-amz-date": "20261224T000000Z",
});

const NOW = new Date();
const KUBECTL = { api: "kubernetes", hours: 1 };

async function asked(change: object, holders?: TalosRoleHolders) {
  const bundle = await getCachedSecretsBundle(NOW);
  const readBundle = jest.fn(async () => bundle);
  const records: LogEntry[] = [];
  const signer = createRemoteSigner(await createIntermediateCaCertificate(await newRoot(), half), async (message) =>
    sign("sha256", message, kms.privateKey),
  );
  const issued = await issueClientCertificate(
    { role: "reader", hours: 24, publicKey, person: proof("person"), session: proof("reader"), ...change },
    {
      rolePrefix,
      holders,
      signer,
      readBundle,
      authorities: extractCaPublicData(bundle),
      kubectlRoles: ["admin", "reader"],
      log: (entry) => void records.push(entry),
      provenBy: async ({ authorization }, purpose) =>
        purpose === buildIdentityProofTextToSign(rolePrefix, publicKey)
          ? CALLERS[authorization.split(/[=,]/)[1] ?? ""]
          : undefined,
    },
  ).catch(() => undefined);
  return { crt: issued?.crt, issued, records, bundle, reads: readBundle.mock.calls.length };
}

it("signs one role for the person, whose name stays text", async () => {
  const { crt = "", records, reads } = await asked({});
  expect(reads).toBe(0);
  const certificate = new X509Certificate(crt);
  expect(certificate.verify(kms.publicKey)).toBe(true);
  expect(certificate.toLegacyObject().subject).toEqual({ CN: CALLERS["person"], O: ["os:reader", CALLERS["person"]] });
  expect(records).toMatchObject([{ what: "issued", person: CALLERS["person"], accessKeyId: "reader" }]);
});

it.each(["long", "quoted"])("gives Talos the %s ARN literally, so that no part of it becomes a role", async (who) => {
  const { crt = "" } = await asked({ person: proof(who) });
  expect(new X509Certificate(crt).toLegacyObject().subject.O).toEqual(["os:reader", CALLERS[who]]);
});

it.each([
  ["admin", "palisade:operators:"],
  ["reader", "palisade:developers:"],
])("signs the whole ARN and a revocable group for kubectl as %s", async (role, prefix) => {
  const {
    crt = "",
    issued,
    bundle,
    records,
  } = await asked({ ...KUBECTL, role, person: proof("long"), session: proof(role) });
  const certificate = new X509Certificate(crt);
  expect(certificate.verify(new X509Certificate(bundle.certs.k8s.crt).publicKey)).toBe(true);
  expect(certificate.toLegacyObject().subject).toEqual({
    CN: CALLERS["long"],
    O: prefix + digestControlPlaneToken(deriveControlPlaneJoinToken(bundle)),
  });
  expect(records).toMatchObject([{ what: "issued", api: "kubernetes" }]);
  expect(JSON.stringify([issued, records]).includes("PRIVATE")).toBe(false);
});

it.each([
  ["kubectl with a higher role", { ...KUBECTL, role: "admin" }, "does not grant os:admin"],
  ["kubectl for a role without it", { ...KUBECTL, role: "operator", session: proof("operator") }, "no access"],
  ["kubectl for two hours", { ...KUBECTL, hours: 2 }, "at most, got 2"],
  ["a name from another account", { ...KUBECTL, person: proof("stranger") }, "is in another account"],
  ["a higher role than the session's", { role: "admin", hours: 1 }, "does not grant os:admin"],
  ["a role of that name in another account", { session: proof("foreign") }, "does not grant"],
  ["a role whose name only begins alike", { session: proof("similar") }, "does not grant"],
  ["proofs for another key", { publicKey: generateClientKeyPair().publicKey }, "did not confirm"],
  ["a proof that is for anything", { session: proof("reader", "host;x-amz-date") }, "cannot be read"],
  ["the role's session in place of the person", { person: proof("reader") }, "is a Talos role, not a user"],
  ["more hours", { hours: 25 }, "24 hours at most"],
  ["os:impersonator", { role: "impersonator" }, "cannot be read"],
])("rejects and records %s", async (_, change, reason) => {
  expect(await asked(change)).toMatchObject({
    crt: undefined,
    reads: 0,
    records: [{ what: "refused", reason: expect.stringContaining(reason) }],
  });
});

describe("a certificate's name", () => {
  const IAM = "arn:aws:iam::111122223333:";
  const STS = "arn:aws:sts::111122223333:";
  const READERS = [
    "user/staff/a.b",
    "role/teams/developers",
    "role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_SRE_*",
  ];

  function configure(readers = READERS): StackConfig {
    const lists = { admin: [`${IAM}user/alice`], reader: readers.map((name) => IAM + name) };
    const access = { ...prodConfig.access, talos: { ...prodConfig.access.talos, ...lists } };
    return { ...prodConfig, access };
  }

  async function askAs(arn: string) {
    CALLERS["named"] = arn;
    const holders = JSON.parse(planTalosAccess(configure()).variables["ROLE_HOLDERS"] ?? "") as TalosRoleHolders;
    return (await asked({ person: proof("named") }, holders)).records;
  }

  it.each([
    `${IAM}user/staff/a.b`,
    `${STS}assumed-role/developers/anybody`,
    `${STS}assumed-role/AWSReservedSSO_SRE_0123456789abcdef/sam@example.com`,
    `${STS}assumed-role/palisade-prod-deploy/pipeline`,
  ])("may be %s", async (arn) => {
    const [record] = await askAs(arn);
    expect(record).toMatchObject({ what: "issued", person: arn });
  });

  it.each([
    `${IAM}user/alice`,
    `${IAM}user/a.b`,
    `${IAM}user/staff/a-b`,
    `${IAM}user/developers`,
    `${IAM}root`,
    `${STS}federated-user/staff/a.b`,
    `${STS}assumed-role/developers-old/bob`,
    `${STS}assumed-role/palisade-prod-bastion/AWSReservedSSO_SRE_0`,
  ])("is not %s", async (arn) => {
    const problem = expect.stringContaining(`${arn} is not in access.talos.reader`);
    expect(await askAs(arn)).toMatchObject([{ what: "refused", reason: problem }]);
  });

  it("from a list that is too long for Lambda is a warning", () => {
    const config = configure([..."abcdef"].map((letter) => `user/${letter.repeat(120)}`));
    const { talosAccess, warnings } = buildPlan(config);
    expect(findIamProblems(config)).toEqual([]);
    expect(warnings).toContainEqual(expect.stringContaining("palisade:access.talos: exceeds 700 characters"));
    expect(talosAccess.variables).not.toHaveProperty("ROLE_HOLDERS");
  });

  it.each([1, 30])("from the longest list of %i fits into Lambda's 4 KB during a rotation", async (count) => {
    const account = { ...prodConfig.account, region: "us-gov-west-1" };
    const configureLongest = (length: number): StackConfig => {
      const readers = [`user/${"a".repeat(length)}`, ...Array<string>(count - 1).fill("user/b")];
      return { ...configure(readers), account, environment: "e".repeat(30) };
    };
    let length = 700;
    while (length > 0 && !("ROLE_HOLDERS" in planTalosAccess(configureLongest(length)).variables)) length -= 1;
    const config = configureLongest(length);
    const bundle = await getCachedSecretsBundle(NOW);
    const variables = {
      ...planTalosAccess(config).variables,
      SIGNER_ARN: buildArn(config, "kms", `key/${"0".repeat(36)}`),
      ISSUER: await createIntermediateCaCertificate(bundle.certs.os, half),
      AUTHORITIES: JSON.stringify(extractCaPublicData({ ...bundle, accepted: bundle })),
      // Pulumi's provider adds 26 characters to the name's prefix, and Secrets Manager a dash and 6 more.
      BUNDLE_ARN: getSecretArnPattern(config, SECRETS_BUNDLE_NAME_PREFIX).replace("*", `-${"0".repeat(26)}-000000`),
    };
    expect(variables).toHaveProperty("ROLE_HOLDERS");
    // An imported Kubernetes CA with RSA 4096 adds 612 characters.
    expect(JSON.stringify(variables).length + 612).toBeLessThan(4096);
  });
});

it("the issuer's certificate is the same in every run, and has another name after a revoke", async () => {
  const root = await newRoot();
  const [one, again, later] = await Promise.all(
    [root, root, await newRoot()].map(
      async (by) => new X509Certificate(await createIntermediateCaCertificate(by, half)),
    ),
  );
  expect(again?.fingerprint256).toBe(one?.fingerprint256);
  expect(later?.subject).not.toBe(one?.subject);
});
