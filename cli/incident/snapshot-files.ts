/**
 * Reads etcd snapshots from a backup or from a local file, and saves a snapshot on this machine when `rebuild` can't
 * use the bucket.
 */
import { createReadStream, existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { StackConfig } from "../../config/schema/schema";
import { DamagedError } from "../../operations/backup/snapshot-check";
import type { AuthenticatedBackup } from "../../operations/backup/source";
import { EtcdDatabase } from "../../operations/etcd/database";
import { toRestorableSnapshot } from "../../operations/incidents/rebuild-snapshot";
import type { RestorableSnapshot } from "../../operations/incidents/rebuild-source";
import { AgeError, createAgeDecrypter, isAgeFile, loadAgeLibrary } from "../../pki/age";
import { type ByteStream, decryptAgeStream, encryptAgeStream } from "../../pki/age-stream";
import { readAgeIdentities } from "../lib/bundle-file";
import { formatFileNameOrStdin } from "../lib/input-text";
import { streamToNewPrivateFile } from "../lib/private-file";
import { createInputFileError } from "../lib/private-input";
import { PROJECT_FOLDER, toAbsolutePathFromUserCwd } from "../lib/root";
import { getSystemErrorCode } from "../lib/system";
import { type BackupSelectionOptions, readNewestValidBackup } from "./backup-source";
import { type SnapshotKeyOptions, withSnapshotKey } from "./snapshot-key";

const FOLDER = join(PROJECT_FOLDER, ".palisade", "rebuild");

/** The options that select an etcd snapshot: a backup, or a local file. */
export interface EtcdSnapshotOptions extends BackupSelectionOptions {
  readonly file?: string;
}

/** Calls `read` with the etcd database of `--file`, or else of the newest valid backup that the options select. */
export async function readEtcdDatabase<T>(
  loadConfig: () => StackConfig,
  options: EtcdSnapshotOptions,
  read: (database: EtcdDatabase, source?: AuthenticatedBackup) => Promise<T>,
): Promise<T> {
  const open = async (content: ByteStream, source?: AuthenticatedBackup): Promise<T> =>
    await read(await EtcdDatabase.open(content), source);
  if (options.file !== undefined) return await readSnapshotFile(loadConfig, options.file, options, open);
  let result: T | undefined;
  await readNewestValidBackup(loadConfig(), options, async (source) => {
    result = await open(toRestorableSnapshot(source).read(), source);
  });
  return result as T;
}

/** Calls `open` with the content of a snapshot file, which is decrypted first if it is an age file. */
export async function readSnapshotFile<T>(
  loadConfig: () => StackConfig,
  file: string,
  options: SnapshotKeyOptions,
  open: (content: ByteStream) => Promise<T>,
): Promise<T> {
  const path = toAbsolutePathFromUserCwd(file);
  const head = await buffer(createReadStream(path, { end: 63 })).catch((error: unknown) => {
    const code = getSystemErrorCode(error);
    throw createInputFileError(
      file,
      code === "ENOENT" ? "does not exist" : `cannot be read (${code})`,
      "name an etcd snapshot, a member's db file or a backup's snapshot.db.age",
    );
  });
  try {
    const snapshot = { name: formatFileNameOrStdin(file), loadOwner: loadConfig, listRecipients: () => [] };
    return await withSnapshotKey(options, snapshot, (key) =>
      open(isAgeFile(head) ? decryptAgeStream(createReadStream(path), key) : createReadStream(path)),
    );
  } catch (error) {
    if (error instanceof AgeError) throw createInputFileError(file, error.message, error.fix);
    throw error instanceof DamagedError
      ? createInputFileError(file, `cannot be restored: ${error.message}`, "use another copy")
      : error;
  }
}

/** Returns the path of the snapshot with this ID that `rebuild` saved on this machine, or undefined. */
export function findSavedSnapshotFile(id: string): string | undefined {
  if (!existsSync(FOLDER)) return undefined;
  const name = readdirSync(FOLDER)
    .toSorted()
    .findLast((file) => file.endsWith(`-${id}.db.age`));
  return name && join(FOLDER, name);
}

/**
 * Saves an etcd snapshot in `.palisade/rebuild`, reads it back, and returns its path. The file is encrypted to the user's
 * own age identity, which is available even in an environment without backups.
 */
export async function saveSnapshotFile(
  environment: string,
  identity: string,
  snapshot: RestorableSnapshot,
): Promise<string> {
  const { identities } = await readAgeIdentities(identity);
  const [key = ""] = /(?<=^\s*)AGE-SECRET-KEY-\S+/m.exec(identities) ?? [];
  const recipient = await loadAgeLibrary()
    .identityToRecipient(key)
    .catch(() => {
      throw createInputFileError(identity, "is not an age identity", "use a file that age-keygen wrote");
    });
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const path = join(FOLDER, `${environment}-${time}-${snapshot.id}.db.age`);
  mkdirSync(FOLDER, { recursive: true });
  await streamToNewPrivateFile(path, encryptAgeStream(snapshot.read(), [recipient]));
  await ReadableStream.from(decryptAgeStream(createReadStream(path), createAgeDecrypter(key))).pipeTo(
    new WritableStream(),
  );
  return path;
}
