/**
 * Parses private keys under the PEM headers that Talos reads (siderolabs/crypto). Each key must have the structure that
 * its header names.
 */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { attempt } from "./attempt";
import type { Fault } from "./bundle-problem";
import { isOneElement } from "./der";
import type { PemBlock } from "./pem";

interface Header {
  readonly type: "pkcs1" | "sec1" | "pkcs8";
  /** Node's name for the type of key that the header requires. It is absent if the header allows any type of key. */
  readonly keyType?: "rsa" | "ec" | "ed25519";
}

/**
 * The format of the key under each supported PEM header. Node doesn't know "ED25519 PRIVATE KEY", so it is given only
 * the DER and its format, and never the header.
 */
const HEADERS: ReadonlyMap<string, Header> = new Map<string, Header>([
  ["RSA PRIVATE KEY", { type: "pkcs1", keyType: "rsa" }],
  ["EC PRIVATE KEY", { type: "sec1", keyType: "ec" }],
  ["ED25519 PRIVATE KEY", { type: "pkcs8", keyType: "ed25519" }],
  ["PRIVATE KEY", { type: "pkcs8" }],
]);

/** Parses a PEM block as a private key, or returns the fault that prevents it. */
export function readPrivateKey({ label, der }: PemBlock): KeyObject | { readonly fault: Fault } {
  const header = HEADERS.get(label);
  if (header === undefined) return { fault: headerFault(label) };
  const key = isOneElement(der) ? keyOf(der, header) : undefined;
  if (key !== undefined) return key;
  return {
    fault: {
      message: `is not the kind of key that its header names (${label})`,
      fix: "copy it again from the original",
    },
  };
}

function headerFault(label: string): Fault {
  if (label === "ENCRYPTED PRIVATE KEY") {
    return { message: "is encrypted with a passphrase", fix: "use the key without one: Talos can't ask for it" };
  }
  return { message: "must be a private key", got: `"${label}"`, fix: `use one of ${[...HEADERS.keys()].join(", ")}` };
}

function keyOf(der: Buffer, { type, keyType }: Header): KeyObject | undefined {
  // A PKCS#8 key under a PKCS#1 or SEC 1 header is rejected here, because OpenSSL accepts it but Go doesn't.
  if (type !== "pkcs8" && load(der, "pkcs8") !== undefined) return undefined;
  const key = load(der, type);
  return keyType === undefined || key?.asymmetricKeyType === keyType ? key : undefined;
}

function load(der: Buffer, type: Header["type"]): KeyObject | undefined {
  return attempt(() => createPrivateKey({ key: der, format: "der", type }));
}
