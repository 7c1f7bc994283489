/** Backups in a bucket. docs/guides/backups.md describes the format. */
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import {
  GetObjectCommand,
  ListObjectVersionsCommand,
  type ObjectVersion,
  paginateListObjectsV2,
  S3Client,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { z } from "zod";
import { BACKUPS, GENERATIONS, type Generation } from "../../model/arns";
import { RESTORE_TEST_RECORD } from "../../model/iam/bucket-policies";
import { AgeError, type Decrypter } from "../../pki/age";
import { type Bytes, checkHeader, decryptedStream, type KeyService } from "../../pki/age-stream";
import { asked, awsProblem } from "../aws-call";
import { createClient } from "../aws-client";
import { diagnose, nameOf } from "../aws-failure";
import { DamagedError, SnapshotCheck } from "./snapshot-check";

export const FILES = {
  snapshot: "snapshot.db.age",
  secrets: "secrets.yaml.age",
  signature: "signature.json",
  manifest: "manifest.json",
} as const;
type File = keyof typeof FILES;

export interface BackupName {
  /** Its time, and a suffix for two at once: "20261224T031500Z-4f2a". */
  readonly id: string;
  readonly generation: Generation;
}

interface StoredFile {
  /** Undefined if the caller may not list versions. */
  readonly version: string | undefined;
  readonly bytes: number;
  readonly stored: Date;
}

export interface Backup extends BackupName {
  /** According to its ID. */
  readonly taken: Date;
  /** According to S3. Replication keeps this time. */
  readonly stored: Date;
  readonly files: { readonly [Name in File]?: StoredFile | undefined };
  /** Of the encrypted snapshot. */
  readonly bytes: number;
  /** Whether snapshot, bundle and manifest are there. Replication may deliver them in any order. */
  readonly isWhole: boolean;
}

const format1 = z.object({
  version: z.literal(1),
  environment: z.string(),
  /** Digest of the cluster's ID. */
  cluster: z.string(),
  talos: z.string(),
  kubernetes: z.string(),
  snapshot: z.object({ bytes: z.int(), raftIndex: z.int(), sha256: z.string(), recipients: z.array(z.string()) }),
  secrets: z.object({ recipients: z.array(z.string()) }),
});
const format2 = format1.extend({
  version: z.literal(2),
  id: z.string(),
  /** The digest is of the encrypted file. */
  secrets: format1.shape.secrets.extend({ sha256: z.string() }),
});
export const manifestSchema = z.discriminatedUnion("version", [format1, format2]);
export type Manifest = z.infer<typeof manifestSchema>;

const testRecordSchema = z.object({
  at: z.iso.datetime(),
  /** A run that Lambda stopped stays "started". */
  state: z.enum(["started", "passed", "failed"]),
  detail: z.string(),
});
export type TestRecord = z.infer<typeof testRecordSchema>;

/** Limit for files that are read into memory. The largest, the bundle, has about 10 KiB. */
const SMALL_FILE_BYTES = 2 ** 20;

/** With four parts on their way, an upload holds about 50 MiB, and S3's 10,000 parts are ten times etcd's limit. */
const PART_BYTES = 8 * 1024 * 1024;
/** Enough for age's header, which has under 2 KiB for each recipient. */
const HEAD_BYTES = 256 * 1024;
/** In a row, without a new byte. */
const DOWNLOAD_RETRIES = 3;
const ID = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-[0-9a-f]{4}$/;

/** Methods reject with a StepError if S3 fails. */
export class BackupStore {
  readonly bucket: string;
  readonly #s3: S3Client;
  readonly #transfers: S3Client;

  constructor(bucket: string, where: { readonly region: string; readonly profile?: string }) {
    this.bucket = bucket;
    this.#s3 = createClient(S3Client, where, { attempts: 3, idleSeconds: 10 });
    // A stream also stands still while its other end, such as a node, is busy.
    this.#transfers = createClient(S3Client, where, { attempts: 3, idleSeconds: 120 });
  }

  /** Newest first. Each file is written once, so only its first version counts: overwrites and delete markers don't. */
  async list(generation?: Generation): Promise<readonly Backup[]> {
    const files = new Map<string, StoredFile>();
    await asked("list-backups", undefined, `s3:ListBucketVersions of ${this.bucket}`, async () => {
      // S3 lists the versions of a key from newest to oldest.
      for await (const one of this.#listVersions(`${BACKUPS}${generation ?? ""}`)) {
        files.set(one.Key ?? "", {
          version: one.VersionId,
          bytes: one.Size ?? 0,
          stored: one.LastModified ?? new Date(),
        });
      }
    });
    const folders = new Set([...files.keys()].map((key) => key.slice(BACKUPS.length, key.lastIndexOf("/"))));
    return (
      [...folders]
        .flatMap((folder) => backupIn(folder, files))
        .toSorted((a, b) => b.id.localeCompare(a.id) || a.stored.getTime() - b.stored.getTime())
        // The same goes for an ID that is used again in the other generation.
        .filter(({ id }, index, all) => id !== all[index - 1]?.id)
    );
  }

  async *#listVersions(Prefix: string): AsyncIterable<ObjectVersion> {
    const query = { Bucket: this.bucket, Prefix };
    try {
      for (let markers = {}; ; ) {
        const page = await this.#s3.send(new ListObjectVersionsCommand({ ...query, ...markers }));
        yield* page.Versions ?? [];
        if (!page.IsTruncated) return;
        markers = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
      }
    } catch (error) {
      if (diagnose("", error).kind !== "denied") throw error;
      // A deploy role of an earlier release lacks the permission, and must still restore.
      for await (const { Contents = [] } of paginateListObjectsV2({ client: this.#s3 }, query)) {
        yield* Contents.map(({ Key, Size, LastModified }) => ({ Key, Size, LastModified }));
      }
    }
  }

  /** All or nothing. An error of `content` passes as it is. */
  async write(backup: BackupName, file: File, content: Bytes | string): Promise<void> {
    let failure: unknown;
    async function* watched(source: Bytes): Bytes {
      try {
        yield* source;
      } catch (error) {
        if (!isAbort(error)) failure = error;
        throw error;
      }
    }
    const Body = typeof content === "string" ? content : Readable.from(watched(content));
    // A bucket with object lock refuses uploads without a checksum.
    const params = { Bucket: this.bucket, Key: keyOf(backup, file), Body, ChecksumAlgorithm: "CRC32" } as const;
    await new Upload({ client: this.#transfers, params, partSize: PART_BYTES }).done().catch((error: unknown) => {
      throw failure ?? awsProblem("upload", undefined, `s3:PutObject of ${FILES[file]}`, error);
    });
  }

  /** Continues after a broken connection: a rebuild reads as slowly as it uploads, which can take half an hour. */
  async *read(backup: BackupName & Partial<Backup>, file: File): Bytes {
    const object = { Bucket: this.bucket, Key: keyOf(backup, file), VersionId: backup.files?.[file]?.version };
    const action = `s3:GetObject${object.VersionId ? "Version" : ""} of ${object.Key}`;
    let etag: string | undefined;
    for (let received = 0, retries = 0; ; retries += 1) {
      const rest = received === 0 ? {} : { Range: `bytes=${received}-`, IfMatch: etag };
      const { Body, ETag } = await asked("download", undefined, action, () =>
        this.#transfers.send(new GetObjectCommand({ ...object, ...rest })),
      );
      etag = ETag;
      try {
        for await (const chunk of Body as Bytes) {
          received += chunk.length;
          retries = 0;
          yield chunk;
        }
        return;
      } catch (error) {
        if (retries === DOWNLOAD_RETRIES || diagnose("", error).kind !== "unreachable")
          throw awsProblem("download", undefined, action, error);
      }
    }
  }

  /** Empty if the file is missing or too large. */
  async readText(backup: Backup, file: "manifest" | "signature"): Promise<string> {
    return String(await this.#readSmall(backup, file));
  }

  async #readSmall(backup: Backup, file: File): Promise<Buffer> {
    return (backup.files[file]?.bytes ?? Infinity) > SMALL_FILE_BYTES
      ? Buffer.of()
      : await buffer(this.read(backup, file));
  }

  /** Throws a DamagedError, at the end at the latest, or an AgeError if the file is for somebody else. */
  async *snapshot(backup: Backup, { snapshot }: Manifest, by: Decrypter | KeyService): Bytes {
    const check = new SnapshotCheck();
    yield* check.of(decrypt(this.read(backup, "snapshot"), "snapshot", by));
    if (check.sha256 !== snapshot.sha256) throw new DamagedError("its snapshot is not the one that its manifest names");
  }

  /** Reads only the start of a snapshot, which shows whether the identity fits. Throws the errors of `snapshot`. */
  async tryIdentity(backup: Backup, by: Decrypter): Promise<void> {
    let head = Buffer.of();
    for await (const chunk of this.read(backup, "snapshot")) {
      head = Buffer.concat([head, chunk]);
      if (head.length >= HEAD_BYTES) break;
    }
    await checkHeader(head, by).catch((error: unknown) => {
      throw explainDamage(error, "snapshot");
    });
  }

  /** The same as `snapshot`, for the secrets bundle. */
  async *secrets(backup: Backup, manifest: Manifest, by: Decrypter): Bytes {
    const encrypted = await this.#readSmall(backup, "secrets");
    if (manifest.version !== 1 && createHash("sha256").update(encrypted).digest("hex") !== manifest.secrets.sha256) {
      throw new DamagedError("its secrets bundle is not the one that its manifest names");
    }
    yield* decrypt(Readable.from(encrypted), "secrets", by);
  }

  async writeTestRecord(record: TestRecord): Promise<void> {
    const params = {
      Bucket: this.bucket,
      Key: RESTORE_TEST_RECORD,
      Body: JSON.stringify(record),
      ChecksumAlgorithm: "CRC32",
    } as const;
    await asked("upload", undefined, `s3:PutObject of ${params.Key}`, () =>
      new Upload({ client: this.#s3, params }).done(),
    );
  }

  /** Undefined if no restore test has left a readable record. */
  async readTestRecord(): Promise<TestRecord | undefined> {
    try {
      const { Body } = await this.#s3.send(new GetObjectCommand({ Bucket: this.bucket, Key: RESTORE_TEST_RECORD }));
      return parseJson(testRecordSchema, await text(Body as Readable));
    } catch (error) {
      if (nameOf(error) === "NoSuchKey") return undefined;
      throw awsProblem("download", undefined, `s3:GetObject of ${RESTORE_TEST_RECORD}`, error);
    }
  }
}

async function* decrypt(source: Bytes, file: File, by: Decrypter | KeyService): Bytes {
  try {
    yield* decryptedStream(source, by);
  } catch (error) {
    throw explainDamage(error, file);
  }
}

function explainDamage(error: unknown, file: File): unknown {
  const isDamaged = error instanceof AgeError && error.about === "file";
  return isDamaged ? new DamagedError(`${FILES[file]} has changed since it was written`) : error;
}

export function keyOf({ generation, id }: BackupName, file: File): string {
  return `${BACKUPS}${generation}/${id}/${FILES[file]}`;
}

/** A stream tells its source in this way that nobody reads any more. */
function isAbort(error: unknown): boolean {
  return (error as Error).name === "AbortError";
}

function backupIn(folder: string, all: ReadonlyMap<string, StoredFile>): readonly Backup[] {
  const [first, id = ""] = folder.split("/");
  const generation = GENERATIONS.find((one) => one === first);
  const taken = new Date(id.replace(ID, "$1-$2-$3T$4:$5:$6Z"));
  if (generation === undefined || !ID.test(id) || Number.isNaN(taken.getTime())) return [];
  const find = (file: File): StoredFile | undefined => all.get(keyOf({ generation, id }, file));
  const required = { snapshot: find("snapshot"), secrets: find("secrets"), manifest: find("manifest") };
  const times = Object.values(required).flatMap((file) => file?.stored.getTime() ?? []);
  if (times.length === 0) return [];
  const files = { ...required, signature: find("signature") };
  const stored = new Date(Math.max(...times));
  return [{ id, generation, taken, stored, files, bytes: files.snapshot?.bytes ?? 0, isWhole: times.length === 3 }];
}

export function parseJson<T>(schema: z.ZodType<T>, text: string): T | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
