/** Writes a folder of secret files that only its owner can read. The folder is written completely or not at all. */
import { lstatSync, mkdtempSync, readdirSync, renameSync, rmSync, type Stats, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { escapeControlCharacters } from "../../config/read/visible-text";
import { ExpectedError } from "./exit";
import { toAbsolutePathFromUserCwd } from "./root";
import { recordWrittenFileForErrorMessage } from "./run-command";
import {
  DISK_LACKS_FILE_MODES_ADVICE,
  DISK_LACKS_FILE_MODES_MESSAGE,
  formatFileMode,
  getSystemErrorCode,
  isAccessibleToOtherUsers,
  PRIVATE_FILE_MODE,
  WRITE_ERROR_ADVICE_BY_CODE,
} from "./system";

/**
 * Writes all files to a folder that only its owner can read. `folder` is relative to the folder in which the user ran
 * the command.
 *
 * The files are written to a temporary folder beside the target, which then replaces the target. The function is
 * synchronous, so that no signal handler can end the process in between. It throws `ExpectedError` and changes nothing
 * if the target can't be used, for example because it isn't empty, is readable by others, or is the user's current
 * folder.
 */
export function writePrivateFolder(folder: string, files: Readonly<Record<string, string>>): void {
  const target = toAbsolutePathFromUserCwd(folder);
  let fresh: string | undefined;
  try {
    checkTarget(folder, target);
    fresh = mkdtempSync(join(dirname(target), `.${basename(target)}.`));
    // This detects a disk that stores no file permissions: `mkdtempSync` creates the folder with mode 0700, but such a
    // disk reports another mode. A chmod wouldn't help, because it would fail or do nothing there.
    if (isAccessibleToOtherUsers(statSync(fresh)))
      throw createFolderError(folder, DISK_LACKS_FILE_MODES_MESSAGE, DISK_LACKS_FILE_MODES_ADVICE);
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(fresh, name), text, { mode: PRIVATE_FILE_MODE, flag: "wx" });
    }
    // A rename can replace an empty folder, but fails if the target folder has any content.
    renameSync(fresh, target);
    fresh = undefined;
    recordWrittenFileForErrorMessage(folder);
  } catch (error) {
    throw toWriteError(folder, error);
  } finally {
    if (fresh !== undefined) rmSync(fresh, { recursive: true, force: true });
  }
}

const NEW_FOLDER_FIX = "name a new folder";
const MOUNT_POINT_FIX = "name a new folder below it: a mount point cannot be replaced";

/**
 * Throws `ExpectedError` unless the target either doesn't exist and has an existing parent folder, or is an empty
 * private folder that can be replaced.
 */
function checkTarget(folder: string, target: string): void {
  const status = lstatSync(target, { throwIfNoEntry: false });
  const parentStatus = statSync(dirname(target), { throwIfNoEntry: false });
  if (status === undefined) {
    // Missing parent folders aren't created, because a failure would leave them behind.
    if (parentStatus?.isDirectory() !== true) {
      throw createFolderError(folder, "is in a folder that does not exist", "create that folder first");
    }
    return;
  }
  if (!status.isDirectory()) throw createFolderError(folder, "is not a folder", NEW_FOLDER_FIX);
  if (readdirSync(target).length > 0) {
    throw createFolderError(folder, "is not empty", `${NEW_FOLDER_FIX}: existing files are never overwritten`);
  }
  if (isAccessibleToOtherUsers(status)) {
    const fix = `remove that permission (chmod 700), or ${NEW_FOLDER_FIX}`;
    throw createFolderError(folder, `can be read by other users, got mode ${formatFileMode(status)}`, fix);
  }
  if (isSameFile(status, statSync(toAbsolutePathFromUserCwd("."), { throwIfNoEntry: false }))) {
    throw createFolderError(
      folder,
      "is your current folder, but the command deletes and recreates its output folder",
      NEW_FOLDER_FIX,
    );
  }
  // The target folder must not be a mount point. The secret files are first written to a temporary folder beside the
  // target, so they would land on the parent folder's disk. That would defeat the purpose of mounting a memory file
  // system at the target, which is to keep the keys off the disk.
  if (parentStatus !== undefined && parentStatus.dev !== status.dev)
    throw createFolderError(folder, "is a mount point", MOUNT_POINT_FIX);
}

function isSameFile(stats: Stats, other: Stats | undefined): boolean {
  return stats.ino === other?.ino && stats.dev === other.dev;
}

function createFolderError(folder: string, what: string, fix: string): ExpectedError {
  return new ExpectedError(`--out: ${escapeControlCharacters(folder)} ${what}`, { next: fix });
}

const FIXES_BY_ERROR_CODE: Readonly<Record<string, string>> = {
  ...WRITE_ERROR_ADVICE_BY_CODE,
  // A mount point on the same disk as its parent is only detected when the rename fails with EBUSY.
  EBUSY: MOUNT_POINT_FIX,
  ENOTDIR: "use another path: a part of this one is a file",
  ENOTEMPTY: NEW_FOLDER_FIX,
};

/** Converts an operating system error to an `ExpectedError` with a fix. Any other error is returned unchanged. */
function toWriteError(folder: string, error: unknown): unknown {
  const code = getSystemErrorCode(error);
  if (code === undefined) return error;
  return createFolderError(
    folder,
    `cannot be written (${code})`,
    FIXES_BY_ERROR_CODE[code] ?? "check the folder, and run the command again",
  );
}
