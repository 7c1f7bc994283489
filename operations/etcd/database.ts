/**
 * Reads etcd's database from a snapshot or from a member's `member/snap/db` file, so that recovery needs no etcd
 * binary. The database is a bbolt file of format 2 (go.etcd.io/bbolt, internal/common). A snapshot is that file
 * followed by its SHA-256 digest.
 */
import { createHash } from "node:crypto";
import { parse } from "protobufjs";
import type { ByteStream } from "../../pki/age-stream";
import { DamagedError } from "../backup/snapshot-check";
import { createScratchFile, type ScratchFile } from "./scratch-file";

/** The size of a database page. bbolt uses the kernel's page size, which is 4 KiB on Talos for both architectures. */
const PAGE_BYTES = 4096;
/**
 * The combined size in bytes of the two meta pages at the start of a bbolt file. Every transaction rewrites one of the
 * two pages.
 */
export const BBOLT_META_PAGES_BYTES = 2 * PAGE_BYTES;
/** The size in bytes of a bbolt page header, which is also the size of each page element and of a bucket header. */
const HEADER_BYTES = 16;
const BRANCH_PAGE = 1;
const LEAF_PAGE = 2;
const MAGIC = 0xed0cdaed;
const DIGEST_BYTES = 32;
const CHUNK_BYTES = 64 * 1024;
const UNREADABLE_DATA_MESSAGE = "part of the etcd data is corrupt, and cannot be read";
/**
 * The length in bytes of a revision number as etcd stores it in bbolt. etcd records each change under such a number. If
 * the change is a deletion, etcd appends one more byte as a marker.
 */
const REVISION_BYTES = 17;

const KEY_VALUE = parse('syntax = "proto3"; message KeyValue { bytes key = 1; bytes value = 5; }').root.lookupType(
  "KeyValue",
);

type Entry = readonly [key: Buffer, value: Buffer];

/**
 * A read-only etcd database. Its methods throw a `DamagedError` if the file is damaged. Data pages have no checksums,
 * so a changed byte in a value goes unnoticed unless the file ends with a snapshot's SHA-256 digest.
 */
export class EtcdDatabase {
  readonly #file: ScratchFile;
  readonly #root: number;
  /** The size of the database in bytes, without the space that bbolt has allocated in advance. */
  readonly bytes: number;
  #digest: Buffer = Buffer.alloc(0);

  private constructor(file: ScratchFile, meta: Buffer) {
    this.#file = file;
    this.#root = readNumber(meta, 16);
    this.bytes = readNumber(meta, 40) * PAGE_BYTES;
  }

  /**
   * Copies an etcd snapshot or a member's db file to a temporary file, and verifies its size. If the data ends with a
   * SHA-256 digest, that is verified too.
   */
  static async open(content: ByteStream): Promise<EtcdDatabase> {
    const file = await createScratchFile(content);
    const database = new EtcdDatabase(file, findCurrentMetaPage(await file.read(0, BBOLT_META_PAGES_BYTES)));
    const hasDigest = file.size === database.bytes + DIGEST_BYTES;
    if (!hasDigest && (file.size < database.bytes || file.size % PAGE_BYTES !== 0))
      throw new DamagedError(
        `the etcd data is truncated or corrupt: it has ${file.size} bytes, but its header says ${database.bytes}`,
      );
    const hash = createHash("sha256");
    for await (const chunk of database.#readPages()) hash.update(chunk);
    database.#digest = hash.digest();
    if (hasDigest && !database.#digest.equals(await file.read(database.bytes, DIGEST_BYTES)))
      throw new DamagedError("the etcd data is corrupt: it does not match its checksum");
    return database;
  }

  get sha256(): string {
    return this.#digest.toString("hex");
  }

  /**
   * Streams the database as an etcd snapshot. The SHA-256 digest is appended even if the source had none, so that Talos
   * verifies the upload.
   */
  async *readSnapshot(): ByteStream {
    yield* this.#readPages();
    yield this.#digest;
  }

  /**
   * Returns the index of the last Raft entry that was applied to this file. Later entries are only in the member's
   * write-ahead log.
   */
  async readRaftIndex(): Promise<number> {
    for await (const [key, value] of this.#readBucket("meta")) {
      if (String(key) === "consistent_index" && value.length === 8) return Number(value.readBigUInt64BE());
    }
    throw new DamagedError(UNREADABLE_DATA_MESSAGE);
  }

  /**
   * Returns the current value of each etcd key that `isWanted` accepts. It reads every revision of every key, including
   * the unwanted ones, so it also detects damage to the pages that store them.
   */
  async readValues(isWanted: (key: string) => boolean): Promise<ReadonlyMap<string, Buffer>> {
    const values = new Map<string, Buffer>();
    for await (const [revision, record] of this.#readBucket("key")) {
      const [key, value] = decodeRecord(record);
      if (revision.length > REVISION_BYTES) values.delete(String(key));
      else if (isWanted(String(key))) values.set(String(key), value);
    }
    return values;
  }

  async *#readPages(): ByteStream {
    for (let at = 0; at < this.bytes; at += CHUNK_BYTES)
      yield await this.#file.read(at, Math.min(CHUNK_BYTES, this.bytes - at));
  }

  async *#readBucket(name: string): AsyncIterable<Entry> {
    const visitedPages = new Set<number>();
    for await (const [key, value] of this.#walk(await this.#readPage(this.#root, visitedPages), visitedPages)) {
      if (String(key) !== name) continue;
      const root = readNumber(value, 0);
      // A root page ID of 0 marks a small bucket, whose page is stored inline after the bucket header.
      return yield* this.#walk(
        root === 0 ? value.subarray(HEADER_BYTES) : await this.#readPage(root, visitedPages),
        visitedPages,
      );
    }
    throw new DamagedError(UNREADABLE_DATA_MESSAGE);
  }

  /** Yields the keys and values of a B+tree page and of all pages below it, in order. */
  async *#walk(page: Buffer, visitedPages: Set<number>): AsyncIterable<Entry> {
    const kind = slice(page, 0, HEADER_BYTES).readUInt16LE(8);
    if (kind !== BRANCH_PAGE && kind !== LEAF_PAGE) throw new DamagedError(UNREADABLE_DATA_MESSAGE);
    const elementCount = page.readUInt16LE(10);
    for (let at = HEADER_BYTES; at <= elementCount * HEADER_BYTES; at += HEADER_BYTES) {
      const element = slice(page, at, HEADER_BYTES);
      if (kind === BRANCH_PAGE)
        yield* this.#walk(await this.#readPage(readNumber(element, 8), visitedPages), visitedPages);
      else {
        const start = at + element.readUInt32LE(4);
        const key = slice(page, start, element.readUInt32LE(8));
        yield [key, slice(page, start + key.length, element.readUInt32LE(12))];
      }
    }
  }

  async #readPage(id: number, visitedPages: Set<number>): Promise<Buffer> {
    if (visitedPages.has(id) || id * PAGE_BYTES >= this.bytes) throw new DamagedError(UNREADABLE_DATA_MESSAGE);
    visitedPages.add(id);
    const page = await this.#file.read(id * PAGE_BYTES, PAGE_BYTES);
    const length = (1 + page.readUInt32LE(12)) * PAGE_BYTES;
    if (readNumber(page, 0) !== id || id * PAGE_BYTES + length > this.bytes)
      throw new DamagedError(`${UNREADABLE_DATA_MESSAGE} (page ${id} of the etcd database is invalid)`);
    return length === PAGE_BYTES ? page : await this.#file.read(id * PAGE_BYTES, length);
  }
}

/**
 * Returns the valid meta page with the later transaction ID, as bbolt does. A power failure can leave the other meta
 * page partly written.
 */
function findCurrentMetaPage(pages: Buffer): Buffer {
  const candidates =
    pages.length < BBOLT_META_PAGES_BYTES
      ? []
      : [pages.subarray(HEADER_BYTES), pages.subarray(PAGE_BYTES + HEADER_BYTES)];
  const readTransactionId = (candidate: Buffer): number => readNumber(candidate, 48);
  const [meta] = candidates.filter(isValidMetaPage).toSorted((a, b) => readTransactionId(b) - readTransactionId(a));
  if (meta === undefined) throw new DamagedError("the file is neither an etcd snapshot nor a member's db file");
  return meta;
}

/** Checks a meta page's magic number, format version, page size and checksum. */
function isValidMetaPage(meta: Buffer): boolean {
  const hasKnownFormat =
    meta.readUInt32LE(0) === MAGIC && meta.readUInt32LE(4) === 2 && meta.readUInt32LE(8) === PAGE_BYTES;
  return hasKnownFormat && hashFnv1a(meta.subarray(0, 56)) === meta.readBigUInt64LE(56);
}

function hashFnv1a(bytes: Buffer): bigint {
  return bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n);
}

function decodeRecord(record: Buffer): Entry {
  try {
    const { key, value } = KEY_VALUE.decode(record) as unknown as { readonly key: Buffer; readonly value: Buffer };
    return [key, value];
  } catch {
    throw new DamagedError(UNREADABLE_DATA_MESSAGE);
  }
}

function slice(bytes: Buffer, start: number, length: number): Buffer {
  if (start + length > bytes.length) throw new DamagedError(UNREADABLE_DATA_MESSAGE);
  return bytes.subarray(start, start + length);
}

function readNumber(bytes: Buffer, at: number): number {
  return Number(slice(bytes, at, 8).readBigUInt64LE());
}
