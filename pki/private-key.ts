/**
 * Parses private keys under the PEM headers that Talos reads (siderolabs/crypto). Each key must have the structure that
 * its header names.
 */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { tryOrUndefined } from "./attempt";
import type { BundleIssueWithoutFieldPath } from "./bundle-problem";
import { isSingleDerElement } from "./der";
import type { PemBlock } from "./pem";

interface KeyFormat {
  readonly type: "pkcs1" | "sec1" | "pkcs8";
  /** Node's name for the type of key that the header requires. It is absent if the header allows any type of key. */
  readonly keyType?: "rsa" | "ec" | "ed25519";
}

/**
 * The format of the key under each supported PEM header. Node is given the DER and this format instead of the PEM text,
 * because it doesn't know the header "ED25519 PRIVATE KEY".
 */
const KEY_FORMATS_BY_HEADER: ReadonlyMap<string, KeyFormat> = new Map<string, KeyFormat>([
  ["RSA PRIVATE KEY", { type: "pkcs1", keyType: "rsa" }],
  ["EC PRIVATE KEY", { type: "sec1", keyType: "ec" }],
  ["ED25519 PRIVATE KEY", { type: "pkcs8", keyType: "ed25519" }],
  ["PRIVATE KEY", { type: "pkcs8" }],
]);

/** Parses a PEM block as a private key. If that fails, it returns what is wrong as `fault`. */
export function parsePrivateKeyBlock({
  label,
  der,
}: PemBlock): KeyObject | { readonly fault: BundleIssueWithoutFieldPath } {
  const header = KEY_FORMATS_BY_HEADER.get(label);
  if (header === undefined) return { fault: describeUnsupportedHeader(label) };
  const key = isSingleDerElement(der) ? parseKeyInFormat(der, header) : undefined;
  if (key !== undefined) return key;
  return {
    fault: {
      message: `is not the kind of key that its header names (${label})`,
      fix: "copy it again from the original",
    },
  };
}

function describeUnsupportedHeader(label: string): BundleIssueWithoutFieldPath {
  if (label === "ENCRYPTED PRIVATE KEY") {
    return { message: "is encrypted with a passphrase", fix: "use the key without one: Talos can't ask for it" };
  }
  return {
    message: "must be a private key",
    got: `"${label}"`,
    fix: `use one of ${[...KEY_FORMATS_BY_HEADER.keys()].join(", ")}`,
  };
}

function parseKeyInFormat(der: Buffer, { type, keyType }: KeyFormat): KeyObject | undefined {
  // A PKCS#8 key under a PKCS#1 or SEC 1 header is rejected here, because OpenSSL accepts it but Go doesn't.
  if (type !== "pkcs8" && tryCreatePrivateKey(der, "pkcs8") !== undefined) return undefined;
  const key = tryCreatePrivateKey(der, type);
  return keyType === undefined || key?.asymmetricKeyType === keyType ? key : undefined;
}

function tryCreatePrivateKey(der: Buffer, type: KeyFormat["type"]): KeyObject | undefined {
  return tryOrUndefined(() => createPrivateKey({ key: der, format: "der", type }));
}
