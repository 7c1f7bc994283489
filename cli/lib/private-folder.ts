/** Writes a folder of secret files that only its owner can read. The folder is written completely or not at all. */
import { lstatSync, mkdtempSync, readdirSync, renameSync, rmSync, type Stats, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { visible } from "../../config/read/visible-text";
import { ExpectedError } from "./exit";
import { callersPath } from "./root";
import { rememberWritten } from "./run-command";
import { codeOf, isOpenToOthers, modeText, NO_RIGHTS, NO_RIGHTS_FIX, PRIVATE_FILE, WRITE_FIXES } from "./system";

/**
 * Writes all files to a folder that only its owner can read. `folder` is relative to the user's folder.
 *
 * The files are written to a temporary folder beside the target, which then replaces the target. The function is
 * synchronous, so that no signal handler can end the process in between. It throws `ExpectedError` and changes nothing
 * if the target isn't empty, is readable by others, is the user's current folder, or can't be written.
 */
export function writePrivateFolder(folder: string, files: Readonly<Record<string, string>>): void {
  const target = callersPath(folder);
  let fresh: string | undefined;
  try {
    checkTarget(folder, target);
    fresh = mkdtempSync(join(dirname(target), `.${basename(target)}.`));
    // `mkdtempSync` creates the folder with mode 0700. A disk that stores no permissions reports another mode, and
    // chmod would fail or do nothing there.
    if (isOpenToOthers(statSync(fresh))) throw problem(folder, NO_RIGHTS, NO_RIGHTS_FIX);
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(fresh, name), text, { mode: PRIVATE_FILE, flag: "wx" });
    }
    // A rename can replace an empty folder, but fails if the target folder has any content.
    renameSync(fresh, target);
    fresh = undefined;
    rememberWritten(folder);
  } catch (error) {
    throw refused(folder, error);
  } finally {
    if (fresh !== undefined) rmSync(fresh, { recursive: true, force: true });
  }
}

const NEW = "name a new folder";
const MOUNT_POINT = "name a new folder below it: a mount point cannot be replaced";

/**
 * Throws `ExpectedError` unless the target is a new folder in an existing one, or an empty private folder that can be
 * replaced.
 */
function checkTarget(folder: string, target: string): void {
  const status = lstatSync(target, { throwIfNoEntry: false });
  const above = statSync(dirname(target), { throwIfNoEntry: false });
  if (status === undefined) {
    // Missing parent folders aren't created, because a failure would leave them behind.
    if (above?.isDirectory() !== true) {
      throw problem(folder, "is in a folder that does not exist", "create that folder first");
    }
    return;
  }
  if (!status.isDirectory()) throw problem(folder, "is not a folder", NEW);
  if (readdirSync(target).length > 0) {
    throw problem(folder, "is not empty", `${NEW}: existing files are never overwritten`);
  }
  if (isOpenToOthers(status)) {
    const fix = `remove that permission (chmod 700), or ${NEW}`;
    throw problem(folder, `can be read by others than its owner, got mode ${modeText(status)}`, fix);
  }
  if (isSame(status, statSync(callersPath("."), { throwIfNoEntry: false }))) {
    throw problem(folder, "is your current folder, which would be replaced", NEW);
  }
  // A mount point is rejected before anything is written. If it is a memory file system, the user doesn't want keys in
  // a temporary folder on the parent's disk.
  if (above !== undefined && above.dev !== status.dev) throw problem(folder, "is a mount point", MOUNT_POINT);
}

function isSame(one: Stats, other: Stats | undefined): boolean {
  return one.ino === other?.ino && one.dev === other.dev;
}

function problem(folder: string, what: string, fix: string): ExpectedError {
  return new ExpectedError(`--out: ${visible(folder)} ${what}; ${fix}`);
}

const FIXES: Readonly<Record<string, string>> = {
  ...WRITE_FIXES,
  // A mount point on the same disk as its parent is only detected when the rename fails with EBUSY.
  EBUSY: MOUNT_POINT,
  ENOTDIR: "use another path: a part of this one is a file",
  ENOTEMPTY: NEW,
};

/** Converts an operating system error to an `ExpectedError` with a fix. Any other error is returned unchanged. */
function refused(folder: string, error: unknown): unknown {
  const code = codeOf(error);
  if (code === undefined) return error;
  return problem(folder, `cannot be written (${code})`, FIXES[code] ?? "check the folder, and run the command again");
}
