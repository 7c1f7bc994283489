/**
 * Replaces the `tls` and `random` provider plugins in an offline preview, which runs no plugins. The mocks create real
 * keys, certificates and random values, so that these have the right format and length, and pass the same checks as in
 * a deployment.
 */
import { createPrivateKey, createPublicKey, type KeyObject, randomBytes, randomInt, webcrypto } from "node:crypto";
import type { PropertyMap, PropertyValue } from "../../model/state";
import type { PreviewPrivateKeyGenerator, PrivateKeyRequest } from "./throw-away-keys";

/** A function that computes the mock outputs for one resource type of the `tls` or `random` provider. */
type OutputsMock = (
  urn: string,
  inputs: PropertyMap,
  keys: PreviewPrivateKeyGenerator,
) => Promise<PropertyMap> | PropertyMap;

const MOCKS_BY_TYPE: Readonly<Record<string, OutputsMock>> = {
  "tls:index/privateKey:PrivateKey": mockPrivateKey,
  "tls:index/selfSignedCert:SelfSignedCert": mockSelfSignedCert,
  "tls:index/certRequest:CertRequest": mockCertRequest,
  "tls:index/locallySignedCert:LocallySignedCert": mockLocallySignedCert,
  "random:index/randomBytes:RandomBytes": (_, inputs) => {
    const bytes = randomBytes(Number(inputs["length"]));
    return { base64: bytes.toString("base64"), hex: bytes.toString("hex") };
  },
  "random:index/randomPassword:RandomPassword": (_, inputs) => ({ result: generatePassword(inputs) }),
};

/** The resource types of the `tls` and `random` providers that have a mock. */
export const MOCKED_TLS_AND_RANDOM_TYPES: readonly string[] = Object.keys(MOCKS_BY_TYPE);

/**
 * Computes the outputs of a `tls` or `random` resource. Returns undefined for a type that has no mock here. `inputs`
 * must have their secrets in plain text.
 */
export function mockTlsOrRandomResourceOutputs(
  type: string,
  urn: string,
  inputs: PropertyMap,
  keys: PreviewPrivateKeyGenerator,
): Promise<PropertyMap> | undefined {
  const model = MOCKS_BY_TYPE[type];
  return model === undefined ? undefined : Promise.resolve(model(urn, inputs, keys));
}

/**
 * Returns the ID that Pulumi's `random` plugin gives a resource with these mock outputs, or undefined for any other
 * resource. The ID of a `RandomBytes` is its secret value (provider/resources.go in pulumi/pulumi-random).
 */
export function getRandomResourceId({ base64, result }: PropertyMap): string | undefined {
  if (typeof base64 === "string") return base64;
  return result === undefined ? undefined : "none";
}

async function mockPrivateKey(
  urn: string,
  inputs: PropertyMap,
  keys: PreviewPrivateKeyGenerator,
): Promise<PropertyMap> {
  const pem = await keys.privateKey(urn, inputs as unknown as PrivateKeyRequest);
  return {
    privateKeyPem: pem,
    publicKeyPem: createPublicKey(pem).export({ type: "spki", format: "pem" }).toString(),
  };
}

const ALPHABETS = {
  lower: "abcdefghijklmnopqrstuvwxyz",
  upper: "ABCDEFGHIJKLMNOPQRSTUVWXYZ",
  numeric: "0123456789",
  special: "!@#$%&*()-_=+[]{}<>:?",
} as const;

function generatePassword(inputs: PropertyMap): string {
  const alphabet = Object.entries(ALPHABETS)
    .filter(([kind]) => inputs[kind] !== false)
    .map(([, letters]) => letters)
    .join("");
  return Array.from({ length: Number(inputs["length"]) }, () => alphabet.charAt(randomInt(alphabet.length))).join("");
}

async function mockSelfSignedCert(_: string, inputs: PropertyMap): Promise<PropertyMap> {
  const key = createPrivateKey(toText(inputs["privateKeyPem"]));
  const name = toSubjectName(inputs["subject"]);
  return await signCertificate(inputs, { key, subject: name, publicKey: toPublicKey(key), issuer: name });
}

async function mockCertRequest(_: string, inputs: PropertyMap): Promise<PropertyMap> {
  const key = createPrivateKey(toText(inputs["privateKeyPem"]));
  const csr = await loadX509().Pkcs10CertificateRequestGenerator.create(
    {
      name: toSubjectName(inputs["subject"]),
      keys: { privateKey: toSigningKey(key), publicKey: toPublicKey(key) },
      signingAlgorithm: getSigningAlgorithm(key),
    },
    webcrypto,
  );
  return { certRequestPem: `${csr.toString("pem")}\n` };
}

async function mockLocallySignedCert(_: string, inputs: PropertyMap): Promise<PropertyMap> {
  const csr = new (loadX509().Pkcs10CertificateRequest)(toText(inputs["certRequestPem"]));
  const caCertificate = new (loadX509().X509Certificate)(toText(inputs["caCertPem"]));
  return await signCertificate(inputs, {
    key: createPrivateKey(toGenericPemHeader(toText(inputs["caPrivateKeyPem"]))),
    subject: csr.subject,
    publicKey: await csr.publicKey.export(webcrypto),
    issuer: caCertificate.subject,
    issuerKeyId: caCertificate.getExtension(loadX509().SubjectKeyIdentifierExtension)?.keyId,
  });
}

interface SigningInput {
  /** The issuer's private key, which signs the certificate. */
  readonly key: KeyObject;
  readonly subject: Name;
  readonly issuer: Name;
  readonly publicKey: webcrypto.CryptoKey;
  /**
   * The subject key identifier of the CA, in hexadecimal. It is undefined for a self-signed certificate, and if the
   * CA's certificate has none.
   */
  readonly issuerKeyId?: string | undefined;
}

type X509 = typeof import("@peculiar/x509");
type Name = ConstructorParameters<X509["Name"]>[0];

/**
 * Maps each name in the `tls` provider's `allowedUses` to its KeyUsage bit or its ExtendedKeyUsage object identifier
 * (RFC 5280).
 */
const KEY_USAGES: Readonly<Record<string, { readonly flag?: number; readonly extended?: string }>> = {
  digital_signature: { flag: 1 },
  key_encipherment: { flag: 4 },
  cert_signing: { flag: 32 },
  server_auth: { extended: "1.3.6.1.5.5.7.3.1" },
  client_auth: { extended: "1.3.6.1.5.5.7.3.2" },
};

async function signCertificate(inputs: PropertyMap, signingInput: SigningInput): Promise<PropertyMap> {
  const { X509CertificateGenerator, KeyUsagesExtension, ExtendedKeyUsageExtension, ...lib } = loadX509();
  const uses = (inputs["allowedUses"] as readonly string[]).map((use) => KEY_USAGES[use] ?? throwUnknownUse(use));
  const now = new Date(Math.floor(Date.now() / 1000) * 1000);
  const signed = await X509CertificateGenerator.create(
    {
      subject: signingInput.subject,
      issuer: signingInput.issuer,
      notBefore: now,
      notAfter: new Date(now.getTime() + Number(inputs["validityPeriodHours"]) * 3600_000),
      publicKey: signingInput.publicKey,
      signingKey: toSigningKey(signingInput.key),
      signingAlgorithm: getSigningAlgorithm(signingInput.key),
      extensions: [
        new KeyUsagesExtension(
          uses.reduce((flags, { flag = 0 }) => flags | flag, 0),
          true,
        ),
        new ExtendedKeyUsageExtension(uses.flatMap(({ extended }) => extended ?? [])),
        new lib.BasicConstraintsExtension(inputs["isCaCertificate"] === true, undefined, true),
        await lib.SubjectKeyIdentifierExtension.create(signingInput.publicKey, false, webcrypto),
        ...(signingInput.issuerKeyId === undefined
          ? []
          : [new lib.AuthorityKeyIdentifierExtension(signingInput.issuerKeyId)]),
      ],
    },
    webcrypto,
  );
  return { certPem: `${signed.toString("pem")}\n`, readyForRenewal: false };
}

function throwUnknownUse(use: string): never {
  throw new Error(`cli/offline/key-resource-model.ts: unknown certificate use "${use}"; add it`);
}

function toText(value: PropertyValue | undefined): string {
  return typeof value === "string" ? value : "";
}

/**
 * Gives an Ed25519 key the generic PEM header "PRIVATE KEY", because Node.js reads such keys only under that header.
 */
function toGenericPemHeader(pem: string): string {
  return pem.replaceAll("ED25519 PRIVATE", "PRIVATE");
}

function toSubjectName(value: PropertyValue | undefined): Name {
  const { organization, commonName, serialNumber } = (value ?? {}) as Readonly<Record<string, string>>;
  return [
    ...(organization === undefined ? [] : [{ O: [organization] }]),
    ...(commonName === undefined ? [] : [{ CN: [commonName] }]),
    ...(serialNumber === undefined ? [] : [{ "2.5.4.5": [serialNumber] }]),
  ];
}

function getSigningAlgorithm(key: KeyObject) {
  return key.asymmetricKeyType === "ed25519"
    ? { name: "Ed25519" }
    : { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
}

function toSigningKey(key: KeyObject): webcrypto.CryptoKey {
  return key.toCryptoKey(getSigningAlgorithm(key), true, ["sign"]);
}

function toPublicKey(key: KeyObject): webcrypto.CryptoKey {
  return createPublicKey(key).toCryptoKey(getSigningAlgorithm(key), true, ["verify"]);
}

/** Loads the X.509 library on first use. */
function loadX509(): X509 {
  require("reflect-metadata");
  return require("@peculiar/x509") as X509;
}
