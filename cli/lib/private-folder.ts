/** Writes folders with secrets. Only their owner can read them, and they are complete or don't exist. */
import { lstatSync, mkdtempSync, readdirSync, renameSync, rmSync, type Stats, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { visible } from "../../config/read/visible-text";
import { ExpectedError } from "./exit";
import { callersPath } from "./root";
import { rememberWritten } from "./run-command";
import { codeOf, isOpenToOthers, modeText, NO_RIGHTS, NO_RIGHTS_FIX, PRIVATE_FILE, WRITE_FIXES } from "./system";

/**
 * Writes all files to the folder, whose name is relative to the user's folder. They are written to another folder beside it, which replaces it at the end,
 * without an await, so that no signal can end the process in between. Throws ExpectedError, and changes nothing, if the folder isn't empty, others can read
 * it, the user is in it, or it can't be written.
 */
export function writePrivateFolder(folder: string, files: Readonly<Record<string, string>>): void {
  const target = callersPath(folder);
  let fresh: string | undefined;
  try {
    checkTarget(folder, target);
    fresh = mkdtempSync(join(dirname(target), `.${basename(target)}.`));
    // The folder should have mode 0700 now. A disk that stores no permissions gives it another one, and chmod would fail or do nothing there.
    if (isOpenToOthers(statSync(fresh))) throw problem(folder, NO_RIGHTS, NO_RIGHTS_FIX);
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(fresh, name), text, { mode: PRIVATE_FILE, flag: "wx" });
    }
    // This can replace an empty folder, but fails for any other.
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
  // Checked before anything is written. If memory is mounted there, the user doesn't want keys on the disk above it.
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
  // A mount of the same disk only shows when the folder is replaced.
  EBUSY: MOUNT_POINT,
  ENOTDIR: "use another path: a part of this one is a file",
  ENOTEMPTY: NEW,
};

function refused(folder: string, error: unknown): unknown {
  const code = codeOf(error);
  if (code === undefined) return error;
  return problem(folder, `cannot be written (${code})`, FIXES[code] ?? "check the folder, and run the command again");
}
