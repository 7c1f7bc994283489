/** What the operating system says about errors, processes and file permissions. */

export { codeOf, isRunning } from "../../operations/processes";

/** Modes for files and folders that hold secrets: only their owner has access. */
export const PRIVATE_FILE = 0o600;
export const PRIVATE_FOLDER = 0o700;

const OTHERS = 0o077;

/** Whether users other than the owner have access. Always false on Windows, where the mode doesn't show permissions. */
export function isOpenToOthers({ mode }: { readonly mode: number }): boolean {
  return process.platform !== "win32" && (mode & OTHERS) !== 0;
}

/** A mode as `chmod` takes it, such as "0644". */
export function modeText({ mode }: { readonly mode: number }): string {
  return (mode & 0o777).toString(8).padStart(4, "0");
}

/** The problem with a disk that gives all files the same permissions, and its fix. */
export const NO_RIGHTS = "could be read by others, because its disk stores no file permissions (FAT, exFAT)";
export const NO_RIGHTS_FIX = "use another disk, or mount this one with umask=077";

const PERMISSION = "get permission to write to its parent folder";
const SPACE = "free some space on the disk";

/** Fixes for a file or folder that can't be written, by the code of the system's error. */
export const WRITE_FIXES: Readonly<Record<string, string>> = {
  EACCES: PERMISSION,
  EDQUOT: SPACE,
  ENAMETOOLONG: "give it a shorter name",
  ENOSPC: SPACE,
  EPERM: PERMISSION,
  EROFS: "use another disk: this one is read-only",
};
