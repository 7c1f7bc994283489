/** Writes files with secrets: readable only by their owner, complete or not at all, and never over another file. */

import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { open, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { visible } from "../../../config/read/visible-text";
import type { Bytes } from "../../../pki/age-stream";
import { attempt } from "../../../pki/attempt";
import { ExpectedError } from "../../lib/exit";
import { callersPath } from "../../lib/root";
import { cleanUpOnSignal, rememberWritten } from "../../lib/run-command";
import { codeOf, isOpenToOthers, NO_RIGHTS, NO_RIGHTS_FIX, PRIVATE_FILE, WRITE_FIXES } from "../../lib/system";

/**
 * Throws ExpectedError if something already exists at this path. Call it before long work, to fail early. Writing the
 * file checks the path again.
 */
export function refuseExisting(file: string): void {
  if (/[/\\]$/.test(file)) throw refused(file, "is the name of a folder", "name a file in an existing folder");
  let there: boolean;
  try {
    there = lstatSync(callersPath(file), { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    throw systemRefusal(file, error);
  }
  if (there) throw exists(file);
}

/**
 * Writes a new file that only its owner can read, completely or not at all. The text goes to a temporary file in the
 * same folder, which is then renamed. Everything is synchronous, so that no signal handler can end the process in
 * between. If the disk stores no file permissions, only encrypted text is written. Throws ExpectedError if the
 * operating system reports an error.
 */
export function writeNewFile(file: string, text: string, { encrypted }: { readonly encrypted: boolean }): void {
  const target = callersPath(file);
  const fresh = join(dirname(target), `.${basename(target)}.${process.pid}.new`);
  let claimed = false;
  try {
    const handle = openSync(fresh, "wx", PRIVATE_FILE);
    try {
      if (!encrypted && isOpenToOthers(fstatSync(handle))) throw refused(file, NO_RIGHTS, NO_RIGHTS_FIX);
      writeFileSync(handle, text, { flush: true });
    } finally {
      closeSync(handle);
    }
    // An empty file reserves the name first, so that the rename can't replace a file that another process has just
    // written.
    closeSync(openSync(target, "wx", PRIVATE_FILE));
    claimed = true;
    renameSync(fresh, target);
    claimed = false;
    rememberWritten(file);
    // A failure to flush the folder is ignored, because the file has been written anyway.
    attempt(() => flushFolder(dirname(target)));
  } catch (error) {
    throw codeOf(error) === "EEXIST" ? exists(file) : systemRefusal(file, error);
  } finally {
    rmSync(fresh, { force: true });
    if (claimed) rmSync(target, { force: true });
  }
}

/**
 * Streams data that doesn't fit into memory to a new file that only its owner can read. Unlike `writeNewFile`, it
 * always rejects a disk that stores no file permissions. A signal or an error of `content` leaves no file behind.
 */
export async function streamToNewFile(file: string, content: Bytes): Promise<void> {
  const target = callersPath(file);
  const fresh = join(dirname(target), `.${basename(target)}.${process.pid}.new`);
  const remove = async () => rmSync(fresh, { force: true });
  const takeBack = cleanUpOnSignal(remove);
  try {
    const handle = await open(fresh, "wx", PRIVATE_FILE);
    try {
      if (isOpenToOthers(await handle.stat())) throw refused(file, NO_RIGHTS, NO_RIGHTS_FIX);
      await writeFile(handle, content);
      await handle.sync();
    } finally {
      await handle.close();
    }
    refuseExisting(file);
    renameSync(fresh, target);
  } catch (error) {
    throw systemRefusal(file, error);
  } finally {
    takeBack();
    await remove();
  }
}

/**
 * Flushes a folder, so that a new file's name is on the disk before the user is asked to delete the plain file. Throws
 * on systems that cannot flush folders.
 */
function flushFolder(folder: string): void {
  const handle = openSync(folder, constants.O_RDONLY);
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

const FIXES: Readonly<Record<string, string>> = {
  ...WRITE_FIXES,
  ENOENT: "name a file in an existing folder",
  ENOTDIR: "name a file in an existing folder",
};

/** Converts a file system error to an ExpectedError with a fix. Returns any other error unchanged. */
function systemRefusal(file: string, error: unknown): unknown {
  const code = codeOf(error);
  if (code === undefined) return error;
  return refused(file, `cannot be written (${code})`, FIXES[code] ?? "check its folder");
}

function exists(file: string): ExpectedError {
  return refused(
    file,
    "already exists",
    "name another file, or move this one away: existing files are never overwritten",
  );
}

function refused(file: string, what: string, fix: string): ExpectedError {
  return new ExpectedError(`${visible(file)}: ${what}; ${fix}`);
}
