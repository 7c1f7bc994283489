/** Reads the frozen bytes in stored/, which README.md describes. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { bech32 } from "@scure/base";
import { type AgeDecrypter, createAgeDecrypter } from "../../../pki/age";

export const STORED_FOLDER = join(__dirname, "stored");

/** The files have only throw-away keys. They are encrypted because the repository must contain no private key. */
const PUBLIC_PHRASE = "Palisade's stored formats are public test data";

export function createStoredDataDecrypter(): AgeDecrypter {
  const key = createHash("sha256").update(PUBLIC_PHRASE).digest();
  return createAgeDecrypter(bech32.encodeFromBytes("AGE-SECRET-KEY-", key).toUpperCase());
}

/** Returns the text of a file, which is compressed with Brotli if its name ends with ".br". */
export function readStoredText(path: string): string {
  const bytes = readFileSync(join(STORED_FOLDER, path));
  return String(path.endsWith(".br") ? brotliDecompressSync(bytes) : bytes);
}

/** Returns the text of a file that was compressed with Brotli, and then encrypted. */
export async function decryptStoredText(path: string): Promise<string> {
  const bytes = new Uint8Array(readFileSync(join(STORED_FOLDER, path)));
  return String(brotliDecompressSync(await createStoredDataDecrypter().decrypt(bytes)));
}
