/** Reads secrets from files, pipes and standard input. It returns the complete content or throws. */
import { closeSync, constants, fstatSync, openSync, readFileSync, readSync, type Stats } from "node:fs";
import { Socket } from "node:net";
import { isatty } from "node:tty";
import { ExpectedError } from "./exit";
import { containsAgeIdentity } from "./identity-text";
import { formatFileNameOrStdin, STANDARD_INPUT_ARGUMENT } from "./input-text";
import { toAbsolutePathFromUserCwd } from "./root";
import { formatFileMode, getSystemErrorCode } from "./system";

/** The content of a file or pipe with secrets. */
export interface SecretInputContent {
  readonly bytes: Buffer;
  /** The file's mode, such as "0644", if users other than its owner can read it. */
  readonly openMode?: string;
}

/** The size limit of an input with secrets. A secrets bundle has 9 kB, or a third more if it is ASCII-armored. */
const MAX_INPUT_BYTES = 2 * 1024 * 1024;

/**
 * Reads a file or pipe with secrets. `file` is "-" for standard input, or a path relative to the folder in which the
 * user ran the command. Throws ExpectedError if it can't be read.
 */
export async function readSecretFileOrStdin(file: string): Promise<SecretInputContent> {
  if (containsAgeIdentity(file)) {
    throw new ExpectedError(
      "an age identity was given instead of a file name, so that secret key is now in your shell's history",
      {
        next: "name the file that holds it, and consider creating a new identity",
      },
    );
  }
  try {
    return await (file === STANDARD_INPUT_ARGUMENT ? readStandardInput() : readNamedFile(file));
  } catch (error) {
    const code = getSystemErrorCode(error);
    if (code === undefined) throw error;
    throw createInputFileError(file, `cannot be read (${code})`, FIXES[code] ?? "check the file and its folder");
  }
}

/** Returns a warning for standard error if other users can read the file, or else an empty list. */
export function listFilePermissionWarnings(file: string, { openMode }: SecretInputContent): readonly string[] {
  if (openMode === undefined) return [];
  const fix = "remove that permission (chmod 600), and consider who may have read it";
  return [`${formatFileNameOrStdin(file)}: can be read by other users, got mode ${openMode}; ${fix}`];
}

async function readStandardInput(): Promise<SecretInputContent> {
  // Standard input is rejected if it is a terminal. The command would wait for input although the user doesn't expect
  // to type any, and a private key that the user typed would be visible on the screen.
  if (isatty(0))
    throw createInputFileError(
      STANDARD_INPUT_ARGUMENT,
      "is a terminal",
      "pipe the file into the command, or name the file",
    );
  const status = fstatSync(0);
  if (status.isFIFO() || status.isSocket())
    return { bytes: await readToEnd(STANDARD_INPUT_ARGUMENT, [], process.stdin) };
  return readRegularFile(STANDARD_INPUT_ARGUMENT, 0, status);
}

async function readNamedFile(file: string): Promise<SecretInputContent> {
  rejectClosedDescriptor(file);
  // Without O_NONBLOCK, opening a pipe without a writer would block forever, and Ctrl-C couldn't end it.
  const handle = openSync(toAbsolutePathFromUserCwd(file), constants.O_RDONLY | (constants.O_NONBLOCK ?? 0));
  let rest: Socket | undefined;
  try {
    const status = fstatSync(handle);
    if (!status.isFIFO()) return readRegularFile(file, handle, status);
    const { parts, ended } = readAvailableParts(file, handle);
    if (!ended) rest = new Socket({ fd: handle, readable: true, writable: false });
    return { bytes: await readToEnd(file, parts, rest) };
  } finally {
    if (rest === undefined) closeSync(handle);
    else rest.destroy();
  }
}

function readRegularFile(file: string, handle: number, status: Stats): SecretInputContent {
  if (!status.isFile()) throw createInputFileError(file, "is neither a file nor a pipe", "name a file");
  if (status.size > MAX_INPUT_BYTES) throw createTooLargeError(file);
  const isReadableByOthers = process.platform !== "win32" && (status.mode & 0o044) !== 0;
  return { bytes: readFileSync(handle), ...(isReadableByOthers ? { openMode: formatFileMode(status) } : {}) };
}

/**
 * Reads the data that is in a pipe now, without waiting. `ended` is true if no process has the pipe open for writing
 * any more. Otherwise, the caller waits for the rest in the event loop, where Ctrl-C can end the wait. Throws if the
 * pipe is empty and has no writer, because a writer may never come.
 */
function readAvailableParts(file: string, handle: number): { readonly parts: Buffer[]; readonly ended: boolean } {
  const parts: Buffer[] = [];
  try {
    for (;;) {
      const buffer = Buffer.alloc(64 * 1024);
      const count = readSync(handle, buffer);
      if (count > 0) parts.push(buffer.subarray(0, count));
      if (count === 0 && parts.length > 0) return { parts, ended: true };
      if (count === 0)
        throw createInputFileError(file, "is a pipe without a writer", "check the command that should write into it");
      if (parts.length * buffer.length > MAX_INPUT_BYTES) return { parts, ended: false };
    }
  } catch (error) {
    if (getSystemErrorCode(error) !== "EAGAIN") throw error;
    return { parts, ended: false };
  }
}

/** Appends the rest of a pipe to the parts that were already read. Throws if the content is empty or too large. */
async function readToEnd(file: string, parts: Buffer[], rest: AsyncIterable<Buffer> | undefined): Promise<Buffer> {
  let size = Buffer.concat(parts).length;
  for await (const part of rest ?? []) {
    parts.push(part);
    size += part.length;
    if (size > MAX_INPUT_BYTES) break;
  }
  if (size > MAX_INPUT_BYTES) throw createTooLargeError(file);
  if (size === 0) throw createInputFileError(file, "is empty", "check the command that should have written it");
  return Buffer.concat(parts);
}

/**
 * Rejects the paths /dev/fd/3 to /dev/fd/15. Node closes these descriptors when it inherits them, and npm, which starts
 * this command, runs on Node. So the path no longer refers to the file that the user meant.
 */
function rejectClosedDescriptor(file: string): void {
  const [, number] = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(file) ?? [];
  if (number !== undefined && Number(number) > 2 && Number(number) < 16) {
    throw createInputFileError(
      file,
      "cannot be read, because Node closes the inherited file descriptors 3 to 15",
      "pipe the content into the command, and use - as the file name",
    );
  }
}

function createTooLargeError(file: string): ExpectedError {
  return createInputFileError(file, "is larger than 2 MiB", "name a secrets bundle or an identity file");
}

const FIXES: Readonly<Record<string, string>> = {
  EACCES: "get permission to read it",
  EISDIR: "name a file",
  ELOOP: "name the file that the links should lead to",
  ENOENT: "name an existing file",
  ENOTDIR: "name an existing file: a part of this path is a file and not a folder",
  EPERM: "get permission to read it",
};

/** Returns the error for an input file that can't be used, in the form "file: problem; fix". */
export function createInputFileError(file: string, problem: string, fix: string): ExpectedError {
  return new ExpectedError(`${formatFileNameOrStdin(file)}: ${problem}`, { next: fix });
}
