/**
 * Generates keys for each test run, as PEM and in the encodings that programs use. The repository therefore contains no
 * key, and no header that a secret scan would mistake for one.
 */
import { generateKeyPairSync } from "node:crypto";
import { gzipSync } from "node:zlib";
import { detectSecretsInText } from "../../../policy/keys/plain-secrets";

const DASHES = "-".repeat(5);

/** Returns the first or last line of a PEM block. */
export function createPemBoundary(edge: "BEGIN" | "END", kind: string): string {
  return `${DASHES}${edge} ${kind}${DASHES}`;
}

const P256 = generateKeyPairSync("ec", { namedCurve: "P-256" });
const ED25519 = generateKeyPairSync("ed25519");
const RSA = generateKeyPairSync("rsa", { modulusLength: 2048 });

/** An Ed25519 key in PKCS #8, the kind that Talos generates. */
export const ED25519_PRIVATE_KEY_PEM = pem(ED25519.privateKey.export({ type: "pkcs8", format: "pem" }));

export const PRIVATE_KEYS_BY_FORMAT: Readonly<Record<string, string>> = {
  "PKCS #8": ED25519_PRIVATE_KEY_PEM,
  "PKCS #1": pem(RSA.privateKey.export({ type: "pkcs1", format: "pem" })),
  SEC1: pem(P256.privateKey.export({ type: "sec1", format: "pem" })),
  encrypted: pem(
    P256.privateKey.export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "of this run" }),
  ),
  "Talos' own kind": relabelKey("ED25519 PRIVATE KEY"),
  OpenSSH: relabelKey("OPENSSH PRIVATE KEY"),
  OpenPGP: relabelKey("PGP PRIVATE KEY BLOCK"),
  "Windows lines": ED25519_PRIVATE_KEY_PEM.replaceAll("\n", "\r\n"),
  "one line": ED25519_PRIVATE_KEY_PEM.replaceAll("\n", "\\n"),
  "its first line alone": createPemBoundary("BEGIN", "PRIVATE KEY"),
  "an age identity": ["AGE", "SECRET", "KEY", `1${"QPZRY9X8".repeat(7)}`].join("-"),
  "a post-quantum age identity": ["AGE", "SECRET", "KEY", "PQ", `1${"QPZRY9X8".repeat(7)}`].join("-"),
};

export const PUBLIC_KEYS_BY_FORMAT: Readonly<Record<string, string>> = {
  "PKCS #1": pem(RSA.publicKey.export({ type: "pkcs1", format: "pem" })),
  SPKI: pem(P256.publicKey.export({ type: "spki", format: "pem" })),
  // The certificate below has the bytes of a public key, because only the first line identifies a certificate.
  "DER of RSA": RSA.publicKey.export({ type: "pkcs1", format: "der" }).toString("base64"),
  "DER of ECDSA": P256.publicKey.export({ type: "spki", format: "der" }).toString("base64"),
  "JSON Web Keys": JSON.stringify({
    keys: [P256, RSA, ED25519].map((pair) => pair.publicKey.export({ format: "jwk" })),
  }),
  "a certificate": pem(RSA.publicKey.export({ type: "spki", format: "pem" })).replaceAll("PUBLIC KEY", "CERTIFICATE"),
};

export const encodeTextAsBase64 = (text: string): string => Buffer.from(text).toString("base64");

export const gzipToBase64 = (text: string): string => gzipSync(text).toString("base64");

export function wrapAtWidth(text: string, width: number, indent = ""): string {
  return (text.match(new RegExp(`.{1,${width}}`, "g")) ?? []).map((line) => `${indent}${line}`).join("\n");
}

function pem(text: string | Buffer): string {
  return text.toString();
}

function relabelKey(kind: string): string {
  return ED25519_PRIVATE_KEY_PEM.replace(
    createPemBoundary("BEGIN", "PRIVATE KEY"),
    createPemBoundary("BEGIN", kind),
  ).replace(createPemBoundary("END", "PRIVATE KEY"), createPemBoundary("END", kind));
}

/**
 * Returns whether the policy pack finds a private key in the text. "unread" means that compressed data is damaged or
 * too large to search.
 */
export const scanForPrivateKey = (text: string) => {
  const found = detectSecretsInText(text);
  if (found.has("private key")) return "found";
  return found.has("unread") ? "unread" : "none";
};
