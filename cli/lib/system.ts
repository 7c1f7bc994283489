/** Interprets the operating system's error codes, processes and file permissions. */

export { codeOf, isRunning } from "../../operations/processes";

/** The mode of a file that contains secrets, which gives access only to its owner. */
export const PRIVATE_FILE = 0o600;
/** The mode of a folder that contains secrets, which gives access only to its owner. */
export const PRIVATE_FOLDER = 0o700;

const OTHERS = 0o077;

/**
 * Returns whether users other than a file's owner have access to it. It always returns false on Windows, where the mode
 * doesn't show permissions.
 */
export function isOpenToOthers({ mode }: { readonly mode: number }): boolean {
  return process.platform !== "win32" && (mode & OTHERS) !== 0;
}

/** Formats a file mode in the octal form that `chmod` takes, such as "0644". */
export function modeText({ mode }: { readonly mode: number }): string {
  return (mode & 0o777).toString(8).padStart(4, "0");
}

/** The problem to report for a disk that gives all files the same permissions. */
export const NO_RIGHTS = "could be read by others, because its disk stores no file permissions (FAT, exFAT)";
export const NO_RIGHTS_FIX = "use another disk, or mount this one with umask=077";

const PERMISSION = "get permission to write to its parent folder";
const SPACE = "free some space on the disk";

/** The advice for a file or folder that can't be written, by the operating system's error code. */
export const WRITE_FIXES: Readonly<Record<string, string>> = {
  EACCES: PERMISSION,
  EDQUOT: SPACE,
  ENAMETOOLONG: "give it a shorter name",
  ENOSPC: SPACE,
  EPERM: PERMISSION,
  EROFS: "use another disk: this one is read-only",
};
