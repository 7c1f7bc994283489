/**
 * Reads etcd snapshots from a backup or from a local file, and saves a snapshot on this machine when `rebuild` can't
 * use the bucket.
 */
import { createReadStream, existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { StackConfig } from "../../../config/schema/schema";
import { DamagedError } from "../../../operations/backup/snapshot-check";
import type { Source } from "../../../operations/backup/source";
import { EtcdDatabase } from "../../../operations/etcd/database";
import { describeBackup } from "../../../operations/incidents/rebuild-snapshot";
import type { Snapshot } from "../../../operations/incidents/rebuild-source";
import { AgeError, decrypterFor, isAgeFile, loadAge } from "../../../pki/age";
import { type Bytes, decryptedStream, encryptedStream } from "../../../pki/age-stream";
import { callersPath, PROJECT_FOLDER } from "../../lib/root";
import { codeOf } from "../../lib/system";
import { firstSound, type SourceOptions } from "../backups/source";
import { readIdentities } from "../secrets/bundle-file";
import { streamToNewFile } from "../secrets/private-file";
import { refusal } from "../secrets/private-input";

const FOLDER = join(PROJECT_FOLDER, ".palisade", "rebuild");

/** The options that select an etcd snapshot: a backup, or a local file. */
export interface DatabaseOptions extends Omit<SourceOptions, "identity"> {
  readonly identity?: string;
  readonly file?: string;
}

/** Calls `read` with the etcd database of `--file`, or else of the newest valid backup that the options select. */
export async function readDatabase<T>(
  loadConfig: () => StackConfig,
  options: DatabaseOptions,
  read: (database: EtcdDatabase, source?: Source) => Promise<T>,
): Promise<T> {
  const open = async (content: Bytes, source?: Source): Promise<T> =>
    await read(await EtcdDatabase.open(content), source);
  if (options.file !== undefined) return await readSnapshotFile(options.file, options.identity, open);
  let result: T | undefined;
  await firstSound(loadConfig(), { identity: "", ...options }, async (source) => {
    result = await open(describeBackup(source).read(), source);
  });
  return result as T;
}

/** Calls `open` with the content of a snapshot file, which is decrypted first if it is an age file. */
export async function readSnapshotFile<T>(
  file: string,
  identity: string | undefined,
  open: (content: Bytes) => Promise<T>,
): Promise<T> {
  const path = callersPath(file);
  const head = await buffer(createReadStream(path, { end: 63 })).catch((error: unknown) => {
    throw refusal(
      file,
      `cannot be read (${codeOf(error)})`,
      "name an etcd snapshot, a member's db file or a backup's snapshot.db.age",
    );
  });
  try {
    const decrypter = identity === undefined ? undefined : decrypterFor((await readIdentities(identity)).identities);
    if (!isAgeFile(head)) return await open(createReadStream(path));
    if (decrypter === undefined) throw refusal(file, "is encrypted", "name its age identity with --identity");
    return await open(decryptedStream(createReadStream(path), decrypter));
  } catch (error) {
    if (error instanceof AgeError)
      throw refusal(error.about === "file" ? file : (identity ?? file), error.message, error.fix);
    throw error instanceof DamagedError
      ? refusal(file, `cannot be restored: ${error.message}`, "use another copy")
      : error;
  }
}

/** Returns the path of the snapshot with this ID that `rebuild` saved on this machine, or undefined. */
export function findSavedFile(id: string): string | undefined {
  if (!existsSync(FOLDER)) return undefined;
  const name = readdirSync(FOLDER)
    .toSorted()
    .findLast((one) => one.endsWith(`-${id}.db.age`));
  return name && join(FOLDER, name);
}

/**
 * Saves an etcd snapshot in `.palisade/rebuild`, and returns its path. The file is encrypted to the user's own age
 * identity, which is available even in an environment without backups.
 */
export async function saveSnapshotFile(environment: string, identity: string, snapshot: Snapshot): Promise<string> {
  const [key] = /(?<=^\s*)AGE-SECRET-KEY-\S+/m.exec((await readIdentities(identity)).identities) ?? [];
  const recipient = await loadAge()
    .identityToRecipient(key ?? "")
    .catch(() => {
      throw refusal(identity, "is not an age identity", "use a file that age-keygen wrote");
    });
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const path = join(FOLDER, `${environment}-${time}-${snapshot.id}.db.age`);
  mkdirSync(FOLDER, { recursive: true });
  await streamToNewFile(path, encryptedStream(snapshot.read(), [recipient]));
  return path;
}
