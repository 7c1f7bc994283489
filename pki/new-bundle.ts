/** Creates a secrets bundle with the same formats, subjects and lifetimes as `talosctl gen secrets` of Talos 1.13. */
import { generateKeyPair, randomBytes, randomInt } from "node:crypto";
import { promisify } from "node:util";
import { SERVICE_ACCOUNT_KEY_BITS, type SecretsBundle } from "./bundle";
import { createSelfSignedCa } from "./certificate-authority";

const KEY_BYTES = 32;

/**
 * Generates a new secrets bundle, whose CAs are valid for ten years from `now`. Finding the RSA key can take a few
 * seconds.
 */
export async function generateSecretsBundle(now: Date): Promise<SecretsBundle> {
  const [serviceAccount, etcd, k8s, k8sAggregator, os] = await Promise.all([
    generateRsaKey(),
    createSelfSignedCa({ algorithm: "ECDSA-P256", organization: "etcd", now }),
    createSelfSignedCa({ algorithm: "ECDSA-P256", organization: "kubernetes", now }),
    // The aggregator's CA has no organization, as in Talos. Talos intends to call it front-proxy, but its subject has
    // always been empty.
    createSelfSignedCa({ algorithm: "ECDSA-P256", now }),
    createSelfSignedCa({ algorithm: "Ed25519", organization: "talos", now }),
  ]);
  return {
    cluster: { id: encodeUrlSafeBase64(randomBytes(KEY_BYTES)), secret: randomBytes(KEY_BYTES).toString("base64") },
    bootstrapToken: generateToken(),
    secretboxEncryptionSecret: randomBytes(KEY_BYTES).toString("base64"),
    trustdToken: generateToken(),
    certs: { etcd, k8s, k8sAggregator, k8sServiceAccount: { key: serviceAccount }, os },
  };
}

async function generateRsaKey(): Promise<string> {
  const { privateKey } = await promisify(generateKeyPair)("rsa", {
    modulusLength: SERVICE_ACCOUNT_KEY_BITS,
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs1", format: "pem" },
  });
  return privateKey;
}

/** Encodes bytes as URL-safe base64 with padding. Node's own "base64url" encoding leaves out the padding. */
function encodeUrlSafeBase64(bytes: Buffer): string {
  return bytes.toString("base64").replaceAll("+", "-").replaceAll("/", "_");
}

const TOKEN_ALPHABET = "0123456789abcdefghijklmnopqrstuvwxyz";

function generateToken(): string {
  const characters = (count: number) =>
    Array.from({ length: count }, () => TOKEN_ALPHABET[randomInt(TOKEN_ALPHABET.length)]).join("");
  return `${characters(6)}.${characters(16)}`;
}
