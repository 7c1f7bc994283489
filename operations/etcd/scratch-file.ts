/**
 * Provides a temporary file for random access to data that is too large for memory and must not be on a disk
 * unencrypted. The file is unlinked at once, and is encrypted with a key that only this process has, so even a killed
 * process leaves nothing behind. The file lasts until the process exits.
 */
import { createCipheriv, randomBytes, randomUUID } from "node:crypto";
import { createWriteStream, fstatSync, openSync, read, unlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import type { ByteStream } from "../../pki/age-stream";
import { ExpectedError } from "../expected-error";

const BLOCK = 16;

export interface ScratchFile {
  readonly size: number;
  /**
   * Reads and decrypts `length` bytes, or fewer at the end of the file. `position` must be a multiple of 16, the AES
   * block size.
   */
  read(position: number, length: number): Promise<Buffer>;
}

/** Writes a stream to a new encrypted temporary file, and returns a handle for reading it. */
export async function createScratchFile(content: ByteStream): Promise<ScratchFile> {
  const key = randomBytes(32);
  const createCipher = (position: number): ReturnType<typeof createCipheriv> => {
    const counter = Buffer.alloc(BLOCK);
    counter.writeBigUInt64BE(BigInt(position / BLOCK), 8);
    return createCipheriv("aes-256-ctr", key, counter);
  };
  const path = join(tmpdir(), `palisade-${randomUUID()}`);
  const fd = openSync(path, "wx+", 0o600);
  unlinkSync(path);
  await pipeline(content, createCipher(0), createWriteStream(path, { fd, autoClose: false })).catch(
    (error: NodeJS.ErrnoException) => {
      throw error.code === "ENOSPC"
        ? new ExpectedError(`${tmpdir()}: has too little free space for a temporary copy of the etcd database`, {
            next: "set TMPDIR to a folder with more space",
          })
        : error;
    },
  );
  return {
    size: fstatSync(fd).size,
    read: async (position, length) => {
      const { buffer, bytesRead } = await promisify(read)(fd, Buffer.alloc(length), 0, length, position);
      return createCipher(position).update(buffer.subarray(0, bytesRead));
    },
  };
}
