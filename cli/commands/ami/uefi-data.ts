/**
 * Builds the UEFI variable store of an AMI with Secure Boot, in the format of AWS' python-uefivars. As in Talos'
 * secureboot/database package, the signing certificate is the platform key, the key exchange key and the only entry of
 * the signature database (db).
 */
import { createHash, type X509Certificate } from "node:crypto";
import { deflateSync } from "node:zlib";

/** The next three constants are GUIDs from the UEFI specification, in the byte order in which UEFI stores them. */
const GLOBAL_VARIABLE = Buffer.from("61dfe48bca93d211aa0d00e098032b8c", "hex");
const SECURITY_DATABASE = Buffer.from("cbb219d73a3d9645a3bcdad00e67656f", "hex");
const CERT_X509 = Buffer.from("a159c0a5e494a74a87b5ab155c2bf072", "hex");

/**
 * The attribute flags of each UEFI variable: non-volatile, accessible at boot and at run time, and with time-based
 * authenticated writes.
 */
const VARIABLE_ATTRIBUTES = 0x27;

/**
 * The zlib header of the compressed UEFI variable store. As in AWS' format, it declares a preset compression
 * dictionary, which it identifies by its Adler-32 checksum. Palisade compresses the data without that dictionary. The
 * result is still valid, because a zlib stream doesn't have to use the dictionary that it declares.
 */
const ZLIB_HEADER = Buffer.from("78f96bb7d9f7", "hex");

/**
 * Builds the UEFI variable store that trusts a signing certificate. Returns it in base64, as RegisterImage takes it.
 */
export function buildUefiVariableStore({ raw }: X509Certificate): string {
  const signature = Buffer.concat([createHash("sha256").update(raw).digest().subarray(0, 16), raw]);
  const list = Buffer.concat([CERT_X509, ...[28 + signature.length, 0, signature.length].map(encode32), signature]);
  const variables = [
    encodeVariable("PK", GLOBAL_VARIABLE, list),
    encodeVariable("KEK", GLOBAL_VARIABLE, list),
    encodeVariable("db", SECURITY_DATABASE, list),
  ];
  const packed = deflateSync(Buffer.concat([encode64(variables.length), ...variables])).subarray(2);
  const body = Buffer.concat([encode32(0), ZLIB_HEADER, packed]);
  return Buffer.concat([Buffer.from("AMZNUEFI"), encode32(computeCrc32c(body)), body]).toString("base64");
}

function encodeVariable(name: string, guid: Buffer, data: Buffer): Buffer {
  const sized = (bytes: Buffer): Buffer => Buffer.concat([encode64(bytes.length), bytes]);
  const timestamp = Buffer.alloc(16);
  const digest = Buffer.alloc(32);
  return Buffer.concat([
    sized(Buffer.from(name)),
    sized(data),
    guid,
    encode32(VARIABLE_ATTRIBUTES),
    timestamp,
    sized(digest),
  ]);
}

function encode32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

function encode64(value: number): Buffer {
  return Buffer.concat([encode32(value), encode32(0)]);
}

function computeCrc32c(data: Buffer): number {
  let crc = 0xffffffff;
  for (const byte of data) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}
