/** Lists, reads and writes the backups in an S3 bucket. docs/guides/backups.md describes the format. */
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
import { BACKUP_RETENTION_CLASSES, BACKUPS_S3_PREFIX, type BackupRetentionClass } from "../../model/arns";
import { RESTORE_TEST_RESULT_S3_KEY } from "../../model/iam/bucket-policies";
import { AgeError } from "../../pki/age";
import { type AgeKeySource, type ByteStream, checkAgeHeaderDecrypts, decryptAgeStream } from "../../pki/age-stream";
import { addOperationContextToAwsError, callAwsWithErrorContext } from "../aws-call";
import { createClient } from "../aws-client";
import { diagnoseAwsFailure, getErrorName } from "../aws-failure";
import { DamagedError, SnapshotChecksumVerifier } from "./snapshot-check";

/** The names of the files that a backup consists of. */
export const BACKUP_FILE_NAMES = {
  snapshot: "snapshot.db.age",
  secrets: "secrets.yaml.age",
  signature: "signature.json",
  manifest: "manifest.json",
} as const;
type BackupFile = keyof typeof BACKUP_FILE_NAMES;

/**
 * The ID of a backup and its generation ("recent" or "monthly"), which together determine the backup's folder in the
 * bucket.
 */
export interface BackupName {
  /** The time of the backup, and a random suffix in case two start at once, such as "20261224T031500Z-4f2a". */
  readonly id: string;
  readonly generation: BackupRetentionClass;
}

interface StoredFile {
  /** The S3 version ID of the file. It is undefined if the caller may not list object versions. */
  readonly version: string | undefined;
  readonly bytes: number;
  readonly stored: Date;
}

/** A backup as the bucket's listing shows it. It may be incomplete, and has not been authenticated. */
export interface Backup extends BackupName {
  /** The time at which the backup was taken, according to its ID. */
  readonly taken: Date;
  /**
   * The time at which S3 stored the last of the backup's three required files: the snapshot, the secrets bundle and the
   * manifest. S3 replication keeps this time, so it is the same in a replica bucket.
   */
  readonly stored: Date;
  readonly files: { readonly [Name in BackupFile]?: StoredFile | undefined };
  /** The size of the encrypted snapshot in bytes, or 0 if the snapshot is missing. */
  readonly bytes: number;
  /** Whether the snapshot, the secrets bundle and the manifest all exist. Replication may deliver them in any order. */
  readonly isWhole: boolean;
}

const format1Schema = z.object({
  version: z.literal(1),
  environment: z.string(),
  /** A digest of the cluster's ID. */
  cluster: z.string(),
  talos: z.string(),
  kubernetes: z.string(),
  snapshot: z.object({ bytes: z.int(), raftIndex: z.int(), sha256: z.string(), recipients: z.array(z.string()) }),
  secrets: z.object({ recipients: z.array(z.string()) }),
});
const format2Schema = format1Schema.extend({
  version: z.literal(2),
  id: z.string(),
  /** Describes the backup's secrets file. Manifest format 2 adds `sha256`, the digest of the encrypted file. */
  secrets: format1Schema.shape.secrets.extend({ sha256: z.string() }),
});
export const backupManifestSchema = z.discriminatedUnion("version", [format1Schema, format2Schema]);
/** The content of a backup's `manifest.json`, in format 1 (unsigned) or format 2 (signed). */
export type BackupManifest = z.infer<typeof backupManifestSchema>;

const testRecordSchema = z.object({
  at: z.iso.datetime(),
  /**
   * The state of the restore test. It stays "started" if the test's Lambda function is stopped before it records a
   * result, for example at its timeout.
   */
  state: z.enum(["started", "passed", "failed"]),
  detail: z.string(),
});
/** The outcome of the latest restore test, as it is stored in the bucket. */
export type RestoreTestRecord = z.infer<typeof testRecordSchema>;

/** The size limit for files that are read into memory. The largest such file, the secrets bundle, has about 10 KiB. */
const SMALL_FILE_BYTES = 2 ** 20;

/**
 * The part size of multipart uploads. With four parts in flight, an upload uses about 50 MiB of memory. At this size,
 * S3's maximum of 10,000 parts allows a file about ten times as large as etcd's suggested maximum of 8 GiB.
 */
const PART_BYTES = 8 * 1024 * 1024;
/**
 * How many bytes are read from the start of an age-encrypted file to get its whole header. The header takes less than 2
 * KiB for each recipient.
 */
const HEAD_BYTES = 256 * 1024;
/** How many times in a row a broken download is retried. The count starts again whenever new data arrives. */
const DOWNLOAD_RETRIES = 3;
const BACKUP_ID_PATTERN = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-[0-9a-f]{4}$/;

/** Reads and writes the backups in one S3 bucket. Its methods reject with a `StepError` if an S3 request fails. */
export class BackupStore {
  readonly bucket: string;
  readonly #s3: S3Client;
  readonly #transfers: S3Client;

  constructor(bucket: string, location: { readonly region: string; readonly profile?: string }) {
    this.bucket = bucket;
    this.#s3 = createClient(S3Client, location, { attempts: 3, idleSeconds: 10 });
    // The S3 client for uploads and downloads gets a longer idle timeout. A download can pause for a while because its
    // consumer, such as a Talos node, is busy, and an upload because its producer is.
    this.#transfers = createClient(S3Client, location, { attempts: 3, idleSeconds: 120 });
  }

  /**
   * Lists the backups, newest first. Palisade writes each file only once, so the first version of each S3 object is
   * used, and overwrites and delete markers are ignored. If the caller may not list versions, the current objects are
   * used.
   */
  async list(generation?: BackupRetentionClass): Promise<readonly Backup[]> {
    const files = new Map<string, StoredFile>();
    await callAwsWithErrorContext("list-backups", undefined, `s3:ListBucketVersions of ${this.bucket}`, async () => {
      // S3 lists the versions of a key from newest to oldest, so the map ends up with the oldest version.
      for await (const objectVersion of this.#listVersions(`${BACKUPS_S3_PREFIX}${generation ?? ""}`)) {
        files.set(objectVersion.Key ?? "", {
          version: objectVersion.VersionId,
          bytes: objectVersion.Size ?? 0,
          stored: objectVersion.LastModified ?? new Date(),
        });
      }
    });
    const folders = new Set([...files.keys()].map((key) => key.slice(BACKUPS_S3_PREFIX.length, key.lastIndexOf("/"))));
    return (
      [...folders]
        .flatMap((folder) => parseBackupFolder(folder, files))
        .toSorted((a, b) => b.id.localeCompare(a.id) || a.stored.getTime() - b.stored.getTime())
        // If a "recent" backup and a "monthly" backup have the same ID, only the backup that S3 stored first is kept.
        .filter(({ id }, index, all) => id !== all[index - 1]?.id)
    );
  }

  async *#listVersions(Prefix: string): AsyncIterable<ObjectVersion> {
    const query = { Bucket: this.bucket, Prefix };
    try {
      for (let markers = {}; ;) {
        const page = await this.#s3.send(new ListObjectVersionsCommand({ ...query, ...markers }));
        yield* page.Versions ?? [];
        if (!page.IsTruncated) return;
        markers = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
      }
    } catch (error) {
      if (diagnoseAwsFailure("", error).kind !== "denied") throw error;
      // A deploy role from an earlier release lacks s3:ListBucketVersions but must still be able to restore, so fall
      // back to the current versions.
      for await (const { Contents = [] } of paginateListObjectsV2({ client: this.#s3 }, query)) {
        yield* Contents.map(({ Key, Size, LastModified }) => ({ Key, Size, LastModified }));
      }
    }
  }

  /**
   * Uploads one file of a backup, either completely or not at all. An error that the `content` stream throws is
   * rethrown unchanged.
   */
  async write(backup: BackupName, file: BackupFile, content: ByteStream | string): Promise<void> {
    let failure: unknown;
    async function* recordFailure(source: ByteStream): ByteStream {
      try {
        yield* source;
      } catch (error) {
        if (!isAbort(error)) failure = error;
        throw error;
      }
    }
    const Body = typeof content === "string" ? content : Readable.from(recordFailure(content));
    // The checksum is required, because a bucket with Object Lock rejects uploads without one.
    const params = {
      Bucket: this.bucket,
      Key: toBackupObjectKey(backup, file),
      Body,
      ChecksumAlgorithm: "CRC32",
    } as const;
    await new Upload({ client: this.#transfers, params, partSize: PART_BYTES }).done().catch((error: unknown) => {
      throw (
        failure ??
        addOperationContextToAwsError("upload", undefined, `s3:PutObject of ${BACKUP_FILE_NAMES[file]}`, error)
      );
    });
  }

  /**
   * Streams one file of a backup, and resumes after a broken connection. Resuming is needed because a rebuild reads the
   * snapshot only as fast as it uploads it to a node, which can take half an hour.
   */
  async *read(backup: BackupName & Partial<Backup>, file: BackupFile): ByteStream {
    const object = {
      Bucket: this.bucket,
      Key: toBackupObjectKey(backup, file),
      VersionId: backup.files?.[file]?.version,
    };
    const action = `s3:GetObject${object.VersionId ? "Version" : ""} of ${object.Key}`;
    let etag: string | undefined;
    let received = 0;
    for (let retries = 0; ; retries += 1) {
      const rest = received === 0 ? {} : { Range: `bytes=${received}-`, IfMatch: etag };
      const { Body, ETag } = await callAwsWithErrorContext("download", undefined, action, () =>
        this.#transfers.send(new GetObjectCommand({ ...object, ...rest })),
      );
      etag = ETag;
      try {
        for await (const chunk of Body as ByteStream) {
          received += chunk.length;
          retries = 0;
          yield chunk;
        }
        return;
      } catch (error) {
        if (retries === DOWNLOAD_RETRIES || diagnoseAwsFailure("", error).kind !== "unreachable")
          throw addOperationContextToAwsError("download", undefined, action, error);
      }
    }
  }

  /** Returns the text of a backup's manifest or signature, or an empty string if the file is missing or too large. */
  async readText(backup: Backup, file: "manifest" | "signature"): Promise<string> {
    return String(await this.#readSmall(backup, file));
  }

  async #readSmall(backup: Backup, file: BackupFile): Promise<Buffer> {
    const bytes = backup.files[file]?.bytes;
    if (bytes === undefined || bytes > SMALL_FILE_BYTES) return Buffer.of();
    return await buffer(this.read(backup, file));
  }

  /**
   * Streams the decrypted snapshot of a backup. Throws a `DamagedError` if the data is invalid, at the latest after the
   * last chunk, or an `AgeError` if the file was encrypted for another identity.
   */
  async *snapshot(backup: Backup, { snapshot }: BackupManifest, identity: AgeKeySource): ByteStream {
    const check = new SnapshotChecksumVerifier();
    yield* check.of(decrypt(this.read(backup, "snapshot"), "snapshot", identity));
    if (check.sha256 !== snapshot.sha256)
      throw new DamagedError("the snapshot does not match the checksum in the backup's manifest");
  }

  /**
   * Checks that a key can decrypt a backup's snapshot, by reading only the start of the file. Throws a
   * `DamagedError` if the file's header is corrupt, or an `AgeError` if the file was encrypted for another identity.
   */
  async tryIdentity(backup: Backup, identity: AgeKeySource): Promise<void> {
    let head = Buffer.of();
    for await (const chunk of this.read(backup, "snapshot")) {
      head = Buffer.concat([head, chunk]);
      if (head.length >= HEAD_BYTES) break;
    }
    await checkAgeHeaderDecrypts(head, identity).catch((error: unknown) => {
      throw toDamagedError(error, "snapshot");
    });
  }

  /**
   * Streams the decrypted secrets bundle of a backup. Throws a `DamagedError` if the data is invalid, or an `AgeError`
   * if the file was encrypted for another age identity.
   */
  async *secrets(backup: Backup, manifest: BackupManifest, identity: AgeKeySource): ByteStream {
    const encrypted = await this.#readSmall(backup, "secrets");
    if (manifest.version !== 1 && createHash("sha256").update(encrypted).digest("hex") !== manifest.secrets.sha256) {
      throw new DamagedError("the secrets bundle does not match the checksum in the backup's manifest");
    }
    yield* decrypt(Readable.from(encrypted), "secrets", identity);
  }

  async writeTestRecord(record: RestoreTestRecord): Promise<void> {
    const params = {
      Bucket: this.bucket,
      Key: RESTORE_TEST_RESULT_S3_KEY,
      Body: JSON.stringify(record),
      ChecksumAlgorithm: "CRC32",
    } as const;
    await callAwsWithErrorContext("upload", undefined, `s3:PutObject of ${params.Key}`, () =>
      new Upload({ client: this.#s3, params }).done(),
    );
  }

  /**
   * Returns the record of the latest restore test, or undefined if the bucket has no record or the record is malformed.
   */
  async readTestRecord(): Promise<RestoreTestRecord | undefined> {
    try {
      const { Body } = await this.#s3.send(
        new GetObjectCommand({ Bucket: this.bucket, Key: RESTORE_TEST_RESULT_S3_KEY }),
      );
      return parseJsonWithSchema(testRecordSchema, await text(Body as Readable));
    } catch (error) {
      if (getErrorName(error) === "NoSuchKey") return undefined;
      throw addOperationContextToAwsError(
        "download",
        undefined,
        `s3:GetObject of ${RESTORE_TEST_RESULT_S3_KEY}`,
        error,
      );
    }
  }
}

async function* decrypt(source: ByteStream, file: BackupFile, identity: AgeKeySource): ByteStream {
  try {
    yield* decryptAgeStream(source, identity);
  } catch (error) {
    throw toDamagedError(error, file);
  }
}

/** Converts an age error about a corrupt file into a `DamagedError`, and returns other errors unchanged. */
function toDamagedError(error: unknown, file: BackupFile): unknown {
  const isDamaged = error instanceof AgeError && error.about === "file";
  return isDamaged ? new DamagedError(`${BACKUP_FILE_NAMES[file]} has changed since it was written`) : error;
}

/** Returns the S3 object key of one file of a backup. */
export function toBackupObjectKey({ generation, id }: BackupName, file: BackupFile): string {
  return `${BACKUPS_S3_PREFIX}${generation}/${id}/${BACKUP_FILE_NAMES[file]}`;
}

/** Checks for an `AbortError`, which a stream passes to its source when the reader has stopped reading. */
function isAbort(error: unknown): boolean {
  return (error as Error).name === "AbortError";
}

/**
 * Returns the backup in a "<generation>/<ID>" folder as a list with one item, or an empty list if the folder is no
 * backup.
 */
function parseBackupFolder(folder: string, all: ReadonlyMap<string, StoredFile>): readonly Backup[] {
  const [first, id = ""] = folder.split("/");
  const generation = BACKUP_RETENTION_CLASSES.find((candidate) => candidate === first);
  const taken = new Date(id.replace(BACKUP_ID_PATTERN, "$1-$2-$3T$4:$5:$6Z"));
  if (generation === undefined || !BACKUP_ID_PATTERN.test(id) || Number.isNaN(taken.getTime())) return [];
  const find = (file: BackupFile): StoredFile | undefined => all.get(toBackupObjectKey({ generation, id }, file));
  const required = { snapshot: find("snapshot"), secrets: find("secrets"), manifest: find("manifest") };
  const times = Object.values(required).flatMap((file) => file?.stored.getTime() ?? []);
  if (times.length === 0) return [];
  const files = { ...required, signature: find("signature") };
  const stored = new Date(Math.max(...times));
  return [{ id, generation, taken, stored, files, bytes: files.snapshot?.bytes ?? 0, isWhole: times.length === 3 }];
}

/** Parses JSON and validates it with a Zod schema. Returns undefined if either step fails. */
export function parseJsonWithSchema<T>(schema: z.ZodType<T>, text: string): T | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
