/** Interprets the operating system's error codes, processes and file permissions. */

export { getSystemErrorCode, isProcessRunning } from "../../operations/processes";

/** The mode of a file that contains secrets, which gives access only to its owner. */
export const PRIVATE_FILE_MODE = 0o600;
/** The mode of a folder that contains secrets, which gives access only to its owner. */
export const PRIVATE_FOLDER_MODE = 0o700;

const GROUP_AND_OTHER_BITS = 0o077;

/**
 * Returns whether users other than a file's owner have access to it. It always returns false on Windows, where the mode
 * doesn't show permissions.
 */
export function isAccessibleToOtherUsers({ mode }: { readonly mode: number }): boolean {
  return process.platform !== "win32" && (mode & GROUP_AND_OTHER_BITS) !== 0;
}

/** Formats a file mode in the octal form that `chmod` takes, such as "0644". */
export function formatFileMode({ mode }: { readonly mode: number }): string {
  return (mode & 0o777).toString(8).padStart(4, "0");
}

/** The problem to report for a disk that gives all files the same permissions. */
export const DISK_LACKS_FILE_MODES_MESSAGE =
  "could be read by others, because its disk stores no file permissions (FAT, exFAT)";
export const DISK_LACKS_FILE_MODES_ADVICE = "use another disk, or mount this one with umask=077";

const PERMISSION_FIX = "get permission to write to its parent folder";
const DISK_SPACE_FIX = "free some space on the disk";

/** The advice for a file or folder that can't be written, by the operating system's error code. */
export const WRITE_ERROR_ADVICE_BY_CODE: Readonly<Record<string, string>> = {
  EACCES: PERMISSION_FIX,
  EDQUOT: DISK_SPACE_FIX,
  ENAMETOOLONG: "give it a shorter name",
  ENOSPC: DISK_SPACE_FIX,
  EPERM: PERMISSION_FIX,
  EROFS: "use another disk: this one is read-only",
};
