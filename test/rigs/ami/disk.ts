/** A small disk in Talos' layout, written by the real partitioning, file system and signing tools (make-disk.sh). */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";

export const SIGNING_CERT = join(__dirname, "signing-cert.pem");

/** Talos v1.14.1 for AWS on amd64, 80 MiB. */
export function readSampleDisk(): Buffer {
  return brotliDecompressSync(readFileSync(join(__dirname, "disk.raw.br")));
}
