import { isDeepStrictEqual } from "node:util";
import { REDACTED_SECRET } from "../../cli/offline/deployment";
import type { RecordingOptions } from "../../cli/offline/recorder";
import { PreviewPrivateKeyGenerator } from "../../cli/offline/throw-away-keys";
import { TalosSecrets } from "../../components/nodes/talos-secrets";
import type { SecretsBundle } from "../../pki/bundle";
import { parseSecretsBundle, renderBundle } from "../../pki/bundle-yaml";
import { ProgramRecording } from "../support/components/recording";
import {
  findBundleSecretsInText,
  getBundleValuesByPath,
  listBundleSecretPaths,
} from "../support/components/secret-texts";

const KEY = "tls:index/privateKey:PrivateKey";
const CERTIFICATE = "tls:index/selfSignedCert:SelfSignedCert";
const BYTES = "random:index/randomBytes:RandomBytes";
const WORD = "random:index/randomPassword:RandomPassword";
/** The module itself: an import would be a copy. */
const crypto = require("node:crypto") as typeof import("node:crypto");
const TYPES = [KEY, CERTIFICATE, BYTES, WORD];

/** One RSA key is enough for all tests. */
const keys = new PreviewPrivateKeyGenerator();
let recording: ProgramRecording;
let bundle: SecretsBundle;
let secret: boolean;

async function build(
  protect = true,
  options: Partial<RecordingOptions> = {},
): Promise<{
  readonly recording: ProgramRecording;
  readonly bundle: SecretsBundle | undefined;
  readonly secret: boolean;
}> {
  let made: SecretsBundle | undefined;
  let marked: Promise<boolean> | undefined;
  const recording = await ProgramRecording.of(
    () => {
      const secrets = new TalosSecrets("talos-secrets", { protect });
      secrets.bundle.apply((value) => {
        made = value;
      });
      marked = (secrets.bundle as unknown as { readonly isSecret: Promise<boolean> }).isSecret;
    },
    { keys, ...options },
  );
  return { recording, bundle: made, secret: (await marked) === true };
}

beforeAll(async () => {
  const built = await build();
  if (built.bundle === undefined) throw new Error("no bundle was made");
  ({ recording, secret } = built);
  bundle = built.bundle;
});

describe("the resources", () => {
  const inputsOf = (type: string) =>
    Object.fromEntries(recording.names(type).map((name) => [name, recording.inputs(type, name)]));

  it("have a key of the same kind as Talos' for each part", () => {
    const ecdsa = { algorithm: "ECDSA", ecdsaCurve: "P256" };
    expect(inputsOf(KEY)).toEqual({
      "talos-secrets-etcd": ecdsa,
      "talos-secrets-kubernetes": ecdsa,
      "talos-secrets-aggregator": ecdsa,
      "talos-secrets-service-account": { algorithm: "RSA", rsaBits: 4096 },
      "talos-secrets-talos": { algorithm: "ED25519" },
    });
  });

  it("have a CA for ten years for every part but service accounts, with Talos' subjects and usages and its own key", () => {
    const shared = {
      privateKeyPem: REDACTED_SECRET,
      isCaCertificate: true,
      validityPeriodHours: 87600,
      allowedUses: ["cert_signing", "digital_signature", "server_auth", "client_auth"],
      setSubjectKeyId: true,
    };
    expect(inputsOf(CERTIFICATE)).toEqual({
      "talos-secrets-etcd": { ...shared, subject: { organization: "etcd" } },
      "talos-secrets-kubernetes": { ...shared, subject: { organization: "kubernetes" } },
      "talos-secrets-aggregator": { ...shared, subject: { organization: "aggregator" } },
      "talos-secrets-talos": { ...shared, subject: { organization: "talos" } },
    });
    for (const name of recording.names(CERTIFICATE)) {
      expect(recording.inClear(CERTIFICATE, name).inputs["privateKeyPem"]).toBe(
        recording.inClear(KEY, name).outputs["privateKeyPem"],
      );
    }
  });

  it("have a marker and a password for IDs and keys, and 6 and 16 digits and lower-case letters for tokens", () => {
    const bytes = { length: 1 };
    expect(inputsOf(BYTES)).toEqual({
      "talos-secrets-cluster-id": bytes,
      "talos-secrets-cluster-secret": bytes,
      "talos-secrets-secretbox": bytes,
    });
    const word = (length: number) => ({ length, lower: true, numeric: true, upper: false, special: false });
    const password = { length: 64, special: false };
    expect(inputsOf(WORD)).toEqual({
      "talos-secrets-cluster-id": password,
      "talos-secrets-cluster-secret": password,
      "talos-secrets-secretbox": password,
      "talos-secrets-bootstrap-token-id": word(6),
      "talos-secrets-bootstrap-token-secret": word(16),
      "talos-secrets-trustd-token-id": word(6),
      "talos-secrets-trustd-token-secret": word(16),
    });
  });

  it("are all inside the component, and there are no others", () => {
    const custom = recording.stack.deployment.deployment.resources.filter((resource) => resource.custom);
    expect(new Set(custom.map(({ type }) => type))).toEqual(new Set(TYPES));
    expect(recording.orphans()).toEqual([]);
  });
});

describe("the bundle", () => {
  it("passes the checks for imported bundles", () => {
    const read = parseSecretsBundle(renderBundle(bundle), new Date());
    expect("bundle" in read && isDeepStrictEqual(read.bundle, bundle)).toBe(true);
    expect(read.warnings).toEqual([]);
    expect(read.keys.map(({ place, algorithm }) => [place, algorithm])).toEqual([
      ["certs.etcd", "ECDSA P-256"],
      ["certs.k8s", "ECDSA P-256"],
      ["certs.k8saggregator", "ECDSA P-256"],
      ["certs.k8sserviceaccount", "RSA 4096"],
      ["certs.os", "Ed25519"],
    ]);
  });

  it("takes each part from the resource with its name", () => {
    const key = (part: string) => recording.inClear(KEY, `talos-secrets-${part}`).outputs["privateKeyPem"];
    const crt = (part: string) => recording.inClear(CERTIFICATE, `talos-secrets-${part}`).outputs["certPem"];
    const certs = {
      etcd: { crt: crt("etcd"), key: key("etcd") },
      k8s: { crt: crt("kubernetes"), key: key("kubernetes") },
      k8sAggregator: { crt: crt("aggregator"), key: key("aggregator") },
      k8sServiceAccount: { key: key("service-account") },
      os: { crt: crt("talos"), key: key("talos") },
    };
    expect(isDeepStrictEqual(bundle.certs, certs)).toBe(true);
    const word = (part: string) => recording.inClear(WORD, `talos-secrets-${part}`).outputs["result"];
    expect(bundle.bootstrapToken).toBe(`${word("bootstrap-token-id")}.${word("bootstrap-token-secret")}`);
    expect(bundle.trustdToken).toBe(`${word("trustd-token-id")}.${word("trustd-token-secret")}`);
    const hash = (part: string) =>
      crypto
        .createHash("sha256")
        .update(String(word(part)))
        .digest("base64");
    expect(bundle.cluster.secret).toBe(hash("cluster-secret"));
    expect(bundle.secretboxEncryptionSecret).toBe(hash("secretbox"));
  });

  it("has only the cluster's ID in URL-safe base64, with padding", async () => {
    const spy = jest.spyOn(crypto, "randomBytes").mockImplementation(() => Buffer.alloc(32, 0xfb));
    const { bundle: made } = await build().finally(() => spy.mockRestore());
    expect(made?.cluster.id).toBe(`${"-_v7".repeat(10)}-_s=`);
    expect(made?.cluster.secret).toBe(`${"+/v7".repeat(10)}+/s=`);
    expect(made?.secretboxEncryptionSecret).toBe(made?.cluster.secret);
  });

  it("has PEM texts that end with a newline: Talos joins certificates as they are", () => {
    const pem = Object.entries(getBundleValuesByPath(bundle)).filter(([path]) => path.startsWith("certs."));
    expect(pem).toHaveLength(9);
    for (const [, text] of pem) expect(text).toMatch(/^-----BEGIN [^\n]+-----\n[^\r]+\n-----END [^\n]+-----\n$/);
  });

  it("is secret, so that the stored state has none of it in plain text, and policies get all but the derived keys", () => {
    expect(secret).toBe(true);
    expect(listBundleSecretPaths(bundle)).toHaveLength(10);
    expect(findBundleSecretsInText(JSON.stringify(recording.stack.deployment), bundle)).toEqual([]);
    const derived = ["cluster.id", "cluster.secret", "secrets.secretboxencryptionsecret"];
    expect(findBundleSecretsInText(JSON.stringify(recording.stack.withSecrets), bundle)).toEqual(
      listBundleSecretPaths(bundle).filter((path) => !derived.includes(path)),
    );
  });

  it("is unknown until the providers have created it", async () => {
    const { recording: first, bundle: made } = await build(true, { ids: "unknown" });
    expect(made).toBeUndefined();
    expect(TYPES.map((type) => first.names(type).length)).toEqual([5, 4, 3, 7]);
  });
});

it.each([true, false])("is protected from deletion if configured: %s", async (protect) => {
  const { recording: built } = protect ? { recording } : await build(false);
  const all = TYPES.flatMap((type) => built.all(type));
  expect(all).toHaveLength(19);
  expect(all.filter((resource) => (resource.protect === true) !== protect)).toEqual([]);
});
