/**
 * Reads etcd's database from a snapshot or from a member's `member/snap/db` file, so that recovery needs no etcd
 * binary. The database is a bbolt file of format 2 (go.etcd.io/bbolt, internal/common). A snapshot is that file
 * followed by its SHA-256 digest.
 */
import { createHash } from "node:crypto";
import { parse } from "protobufjs";
import type { Bytes } from "../../pki/age-stream";
import { DamagedError } from "../backup/snapshot-check";
import { createScratchFile, type ScratchFile } from "./scratch-file";

/** The size of a database page. bbolt uses the kernel's page size, which is 4 KiB on Talos for both architectures. */
const PAGE = 4096;
/** The size of the two meta pages at the start of a bbolt file. Every transaction rewrites one of the two. */
export const META_BYTES = 2 * PAGE;
/** The size in bytes of a bbolt page header, which is also the size of each page element and of a bucket header. */
const HEADER = 16;
const BRANCH_PAGE = 1;
const LEAF_PAGE = 2;
const MAGIC = 0xed0cdaed;
const DIGEST = 32;
const CHUNK = 64 * 1024;
/** The length of a revision key in etcd's "key" bucket. The revision key of a deletion is one byte longer. */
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
    this.bytes = readNumber(meta, 40) * PAGE;
  }

  /**
   * Copies a snapshot or a member's db file to a scratch file, and verifies its size and, if it has one, its digest.
   */
  static async open(content: Bytes): Promise<EtcdDatabase> {
    const file = await createScratchFile(content);
    const database = new EtcdDatabase(file, findMeta(await file.read(0, META_BYTES)));
    const hasDigest = file.size === database.bytes + DIGEST;
    if (!hasDigest && (file.size < database.bytes || file.size % PAGE !== 0))
      throw new DamagedError(`it has ${file.size} bytes, and its header says ${database.bytes}`);
    const hash = createHash("sha256");
    for await (const chunk of database.#readPages()) hash.update(chunk);
    database.#digest = hash.digest();
    if (hasDigest && !database.#digest.equals(await file.read(database.bytes, DIGEST)))
      throw new DamagedError("it does not match its checksum");
    return database;
  }

  get sha256(): string {
    return this.#digest.toString("hex");
  }

  /**
   * Streams the database as an etcd snapshot. The SHA-256 digest is appended even if the source had none, so that Talos
   * verifies the upload.
   */
  async *readSnapshot(): Bytes {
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
    throw new DamagedError("it has no Raft index");
  }

  /**
   * Returns the current value of each key that `isWanted` accepts. Every revision of every key is decoded, which also
   * verifies their pages.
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

  async *#readPages(): Bytes {
    for (let at = 0; at < this.bytes; at += CHUNK) yield await this.#file.read(at, Math.min(CHUNK, this.bytes - at));
  }

  async *#readBucket(name: string): AsyncIterable<Entry> {
    const seen = new Set<number>();
    for await (const [key, value] of this.#walk(await this.#readPage(this.#root, seen), seen)) {
      if (String(key) !== name) continue;
      const root = readNumber(value, 0);
      // A root page ID of 0 marks a small bucket, whose page is stored inline after the bucket header.
      return yield* this.#walk(root === 0 ? value.subarray(HEADER) : await this.#readPage(root, seen), seen);
    }
    throw new DamagedError(`it has no bucket "${name}"`);
  }

  /** Yields the keys and values of a B+tree page and of all pages below it, in order. */
  async *#walk(page: Buffer, seen: Set<number>): AsyncIterable<Entry> {
    const kind = slice(page, 0, HEADER).readUInt16LE(8);
    if (kind !== BRANCH_PAGE && kind !== LEAF_PAGE) throw new DamagedError("a page has an invalid type");
    const elementCount = page.readUInt16LE(10);
    for (let at = HEADER; at <= elementCount * HEADER; at += HEADER) {
      const element = slice(page, at, HEADER);
      if (kind === BRANCH_PAGE) yield* this.#walk(await this.#readPage(readNumber(element, 8), seen), seen);
      else {
        const start = at + element.readUInt32LE(4);
        const key = slice(page, start, element.readUInt32LE(8));
        yield [key, slice(page, start + key.length, element.readUInt32LE(12))];
      }
    }
  }

  async #readPage(id: number, seen: Set<number>): Promise<Buffer> {
    if (seen.has(id) || id * PAGE >= this.bytes) throw new DamagedError(`a reference to page ${id} is invalid`);
    seen.add(id);
    const page = await this.#file.read(id * PAGE, PAGE);
    const length = (1 + page.readUInt32LE(12)) * PAGE;
    if (readNumber(page, 0) !== id || id * PAGE + length > this.bytes) throw new DamagedError(`page ${id} is invalid`);
    return length === PAGE ? page : await this.#file.read(id * PAGE, length);
  }
}

/**
 * Returns the valid meta page with the later transaction ID, as bbolt does. A power failure can leave the other meta
 * page partly written.
 */
function findMeta(pages: Buffer): Buffer {
  const candidates = pages.length < META_BYTES ? [] : [pages.subarray(HEADER), pages.subarray(PAGE + HEADER)];
  const readTransactionId = (candidate: Buffer): number => readNumber(candidate, 48);
  const [meta] = candidates.filter(isValidMetaPage).toSorted((a, b) => readTransactionId(b) - readTransactionId(a));
  if (meta === undefined) throw new DamagedError("it is neither an etcd snapshot nor a member's db file");
  return meta;
}

/** Checks a meta page's magic number, format version, page size and checksum. */
function isValidMetaPage(meta: Buffer): boolean {
  const hasKnownFormat = meta.readUInt32LE(0) === MAGIC && meta.readUInt32LE(4) === 2 && meta.readUInt32LE(8) === PAGE;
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
    throw new DamagedError("a record cannot be decoded");
  }
}

function slice(bytes: Buffer, start: number, length: number): Buffer {
  if (start + length > bytes.length) throw new DamagedError("an entry exceeds its page");
  return bytes.subarray(start, start + length);
}

function readNumber(bytes: Buffer, at: number): number {
  return Number(slice(bytes, at, 8).readBigUInt64LE());
}
