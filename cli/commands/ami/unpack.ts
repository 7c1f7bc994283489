/** Decompresses a disk image into a sparse file, so that the whole image can be checked before the upload starts. */
import { spawn } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, ftruncateSync, openSync, unlinkSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { ExpectedError } from "../../lib/exit";
import { createDamagedDiskError, type RawDiskImage, SNAPSHOT_BLOCK_BYTES } from "./disk";

/** The bytes of a disk image, which may be compressed, and the file name or URL that they come from. */
export interface DiskImageStream {
  readonly name: string;
  /** The image's bytes. The iteration throws `ExpectedError` if the image cannot be read to its end. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** A decompressed disk image in a temporary file. */
export interface UnpackedDiskImage extends RawDiskImage {
  /** A digest of the disk's content, which doesn't depend on how the image was compressed. */
  readonly digest: string;
  /** The indexes of the disk's 512 KiB blocks that are not all zeros. */
  readonly filled: ReadonlySet<number>;
}

type Chunks = AsyncIterable<Uint8Array>;
type Sink = (chunks: Chunks) => Promise<void>;

const MAGIC_NUMBERS = { gzip: "1f8b", xz: "fd377a585a00", zstd: "28b52ffd" } as const;
const ZEROS = Buffer.alloc(SNAPSHOT_BLOCK_BYTES);

/**
 * Decompresses a disk image into a temporary file. The caller must close the returned descriptor.
 *
 * @param maxBytes The size of the smallest volume that the disk must fit into.
 */
export async function unpackDiskImage({ name, chunks }: DiskImageStream, maxBytes: number): Promise<UnpackedDiskImage> {
  const descriptor = openScratchFile();
  const content = createHash("sha256");
  const filled = new Set<number>();
  let bytes = 0;
  const write: Sink = async (raw) => {
    for await (const block of splitBlocks(raw)) {
      if (bytes + block.length > maxBytes) {
        throw new ExpectedError(
          `${name}: the unpacked disk image is larger than the smallest root volume (${maxBytes / 1024 ** 3} GiB) of the nodes that would use the AMI`,
          {
            next: "raise their volume.sizeGiB in the stack file",
          },
        );
      }
      if (!block.equals(ZEROS.subarray(0, block.length))) {
        filled.add(bytes / SNAPSHOT_BLOCK_BYTES);
        content.update(`${bytes}:`).update(block);
        writeBlock(descriptor, block, bytes);
      }
      bytes += block.length;
    }
  };
  const iterator = chunks[Symbol.asyncIterator]();
  try {
    const head = await readHead(iterator);
    const all = (async function* (): Chunks {
      for (let next: IteratorResult<Uint8Array> = { value: head }; !next.done; next = await iterator.next()) {
        yield next.value;
      }
    })();
    await decompress(name, head.toString("hex", 0, 6), all, write);
    ftruncateSync(descriptor, bytes);
    const digest = content.update(`${bytes}`).digest("hex");
    return { name, descriptor, bytes, filled, digest };
  } catch (error) {
    closeSync(descriptor);
    void iterator.return?.().catch(() => undefined);
    throw error;
  }
}

/** Opens a temporary file and unlinks it at once, so that nothing is left behind however the process ends. */
function openScratchFile(): number {
  const path = join(tmpdir(), `palisade-ami-${randomUUID()}`);
  try {
    const descriptor = openSync(path, "wx+", 0o600);
    unlinkSync(path);
    return descriptor;
  } catch (error) {
    throw createScratchFileError(error);
  }
}

function writeBlock(descriptor: number, block: Buffer, position: number): void {
  try {
    for (let done = 0; done < block.length;) {
      done += writeSync(descriptor, block, done, block.length - done, position + done);
    }
  } catch (error) {
    throw createScratchFileError(error);
  }
}

function createScratchFileError(error: unknown): ExpectedError {
  const { code } = error as NodeJS.ErrnoException;
  return new ExpectedError(`${tmpdir()}: cannot hold the unpacked image (${code})`, {
    next: "free some space, or set TMPDIR",
  });
}

/** Reads at least the first six bytes of a stream, which are enough to detect the compression format. */
async function readHead(iterator: AsyncIterator<Uint8Array>): Promise<Buffer> {
  let head = Buffer.alloc(0);
  while (head.length < 6) {
    const next = await iterator.next();
    if (next.done) break;
    head = Buffer.concat([head, next.value]);
  }
  return head;
}

/**
 * Splits a stream into blocks of the size that EBS snapshots use. Only the last block may be shorter. Every block
 * reuses the same buffer.
 */
async function* splitBlocks(chunks: Chunks): AsyncIterable<Buffer> {
  const block = Buffer.alloc(SNAPSHOT_BLOCK_BYTES);
  let used = 0;
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length;) {
      const part = chunk.subarray(offset, offset + SNAPSHOT_BLOCK_BYTES - used);
      block.set(part, used);
      offset += part.length;
      used = (used + part.length) % SNAPSHOT_BLOCK_BYTES;
      if (used === 0) yield block;
    }
  }
  if (used > 0) yield block.subarray(0, used);
}

/**
 * Decompresses xz, zstd or gzip data into `write`, and passes other data on unchanged. The decompressor also verifies
 * the checksum in the compressed data.
 */
async function decompress(name: string, magic: string, chunks: Chunks, write: Sink): Promise<void> {
  if (magic.startsWith(MAGIC_NUMBERS.xz)) return runDecompressor("xz", name, chunks, write);
  if (magic.startsWith(MAGIC_NUMBERS.zstd)) return runDecompressor("zstd", name, chunks, write);
  if (!magic.startsWith(MAGIC_NUMBERS.gzip)) return write(chunks);
  await pipeline(chunks, createGunzip({ chunkSize: SNAPSHOT_BLOCK_BYTES }), write).catch(
    (error: NodeJS.ErrnoException) => {
      throw error.code?.startsWith("Z_") ? createDamagedDiskError({ name }, `gzip: ${error.message}`) : error;
    },
  );
}

/** Decompresses with the external program `xz` or `zstd`, because Node 20 supports neither format. */
async function runDecompressor(program: string, name: string, chunks: Chunks, write: Sink): Promise<void> {
  const child = spawn(program, ["--decompress", "--stdout"], { stdio: ["pipe", "pipe", "ignore"] });
  await once(child, "spawn").catch(() => {
    throw new ExpectedError(`${name}: cannot be decompressed without the program ${program}`, {
      next: "install it, or decompress the file elsewhere",
    });
  });
  const closed = once(child, "close");
  const results = await Promise.allSettled([pipeline(chunks, child.stdin), write(child.stdout)]);
  const [code] = await closed;
  // If the stream into or out of the decompressor failed with an `ExpectedError`, throw that error, because it is the
  // real cause. The other stream's "broken pipe" error is only a consequence.
  for (const result of results) {
    if (result.status === "rejected" && result.reason instanceof ExpectedError) throw result.reason;
  }
  if (code !== 0 || results.some(({ status }) => status === "rejected")) {
    throw createDamagedDiskError({ name }, `${program} cannot decompress it`);
  }
}
