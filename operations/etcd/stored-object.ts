/**
 * Decrypts and decodes Kubernetes objects as the API server stores them in etcd. Custom resources are stored as JSON.
 * Built-in kinds are normally stored as protobuf, which the API server also accepts in requests.
 */
import { createDecipheriv } from "node:crypto";
import { xsalsa20poly1305 } from "@noble/ciphers/salsa.js";
import { parse } from "protobufjs";
import { ExpectedError } from "../expected-error";

/**
 * The protobuf type with the fields that every Kubernetes kind has in common (runtime.Unknown and ObjectMeta of
 * k8s.io/apimachinery).
 */
const ENVELOPE = parse(`
syntax = "proto3";
message Envelope { TypeMeta type = 1; Content content = 2; }
message TypeMeta { string api_version = 1; string kind = 2; }
message Content { ObjectMeta metadata = 1; }
message ObjectMeta {
  string name = 1; string namespace = 3; Time deletion_timestamp = 9; map<string, string> labels = 11;
  map<string, string> annotations = 12; repeated Owner owner_references = 13; repeated Fields managed_fields = 17;
}
message Time {}
message Owner { string kind = 1; string name = 3; string uid = 4; string api_version = 5; bool controller = 6; bool block_owner_deletion = 7; }
message Fields { string manager = 1; }
`).root.lookupType("Envelope");

const PROTOBUF_MAGIC = "k8s\0";
/**
 * Matches the prefix of an encrypted etcd value, and captures the encryption provider. AES-CBC is matched as well as
 * secretbox, because clusters that were created with Talos 1.2 or older use it.
 */
const ENCRYPTED_PREFIX = /^k8s:enc:(secretbox|aescbc):v1:[^:]+:/;
const NONCE_BYTES = 24;
const IV_BYTES = 16;

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
}

/**
 * A Kubernetes object that was read from etcd. Only its type and metadata are decoded. `body` has the whole object as
 * decrypted bytes, with their media type.
 */
export interface StoredObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly deletionTimestamp?: unknown;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly OwnerReference[];
    readonly managedFields?: readonly { readonly manager?: string }[];
  };
  readonly body: { readonly type: string; readonly content: Buffer };
}

/**
 * Decrypts an etcd value and decodes the metadata of the Kubernetes object in it. The encryption keys are in base64,
 * and are tried in turn. Throws an `ExpectedError` if none works.
 */
export function decodeStoredObject(
  key: string,
  value: Buffer,
  ...[encryptionKey = "", ...others]: readonly string[]
): StoredObject {
  try {
    const content = decrypt(value, encryptionKey);
    if (content.toString("latin1", 0, PROTOBUF_MAGIC.length) !== PROTOBUF_MAGIC) {
      const { apiVersion, kind, metadata } = JSON.parse(String(content)) as StoredObject;
      return { apiVersion, kind, metadata, body: { type: "application/json", content } };
    }
    const envelope = ENVELOPE.toObject(ENVELOPE.decode(content.subarray(PROTOBUF_MAGIC.length))) as {
      readonly type: Pick<StoredObject, "apiVersion" | "kind">;
      readonly content: Pick<StoredObject, "metadata">;
    };
    return { ...envelope.type, ...envelope.content, body: { type: "application/vnd.kubernetes.protobuf", content } };
  } catch {
    if (others.length > 0) return decodeStoredObject(key, value, ...others);
    // The original error is not passed on, because the parsers' error messages quote their input, which may be the
    // content of a Secret.
    throw new ExpectedError(
      `the object ${JSON.stringify(key)} in the etcd snapshot cannot be decoded: it is damaged, or encrypted with a key that is not in the secrets bundle`,
      {
        next: "check that the backup and the secrets bundle are from the same cluster, or use another backup",
      },
    );
  }
}

/** Returns whether an etcd value is encrypted with secretbox and one of the given keys. */
export function isEncryptedWithAnyKey(value: Buffer, keys: readonly string[]): boolean {
  return keys.some((key) => {
    try {
      return value.includes("k8s:enc:secretbox:") && decrypt(value, key) !== value;
    } catch {
      return false;
    }
  });
}

function decrypt(value: Buffer, key: string): Buffer {
  const [prefix, provider] = ENCRYPTED_PREFIX.exec(value.toString("latin1", 0, 128)) ?? [];
  if (prefix === undefined) return value;
  if (provider === "aescbc") {
    const secret = Buffer.from(key, "base64");
    const data = value.subarray(prefix.length);
    const cipher = createDecipheriv(`aes-${secret.length * 8}-cbc`, secret, data.subarray(0, IV_BYTES));
    return Buffer.concat([cipher.update(data.subarray(IV_BYTES)), cipher.final()]);
  }
  const start = prefix.length + NONCE_BYTES;
  const nonce = Uint8Array.from(value.subarray(prefix.length, start));
  return Buffer.from(
    xsalsa20poly1305(Uint8Array.from(Buffer.from(key, "base64")), nonce).decrypt(value.subarray(start)),
  );
}
