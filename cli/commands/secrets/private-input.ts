/** Reads secrets from files, pipes and standard input, completely or not at all. */
import { closeSync, constants, fstatSync, openSync, readFileSync, readSync, type Stats } from "node:fs";
import { Socket } from "node:net";
import { isatty } from "node:tty";
import { ExpectedError } from "../../lib/exit";
import { inputName, STANDARD_INPUT } from "../../lib/input-text";
import { callersPath } from "../../lib/root";
import { codeOf, modeText } from "../../lib/system";
import { holdsIdentity } from "./identity-text";

/** The content of a file or pipe with secrets. */
export interface PrivateInput {
  readonly bytes: Buffer;
  /** The file's mode, such as "0644", if users other than its owner can read it. */
  readonly openMode?: string;
}

/** The size limit of an input with secrets. A secrets bundle has 9 kB, or a third more if it is ASCII-armored. */
const LARGEST = 2 * 1024 * 1024;

/**
 * Reads a file or pipe with secrets. `file` is relative to the user's folder, or "-" for standard input. Throws
 * ExpectedError if it can't be read.
 */
export async function readPrivateInput(file: string): Promise<PrivateInput> {
  if (holdsIdentity(file)) {
    throw new ExpectedError(
      "a file's name: is an identity, a secret that is now in your shell's history; name the file that holds it, and consider making a new identity",
    );
  }
  try {
    return await (file === STANDARD_INPUT ? readStandardInput() : readNamed(file));
  } catch (error) {
    const code = codeOf(error);
    if (code === undefined) throw error;
    throw refusal(file, `cannot be read (${code})`, FIXES[code] ?? "check the file and its folder");
  }
}

/** Returns a warning for standard error if other users can read the file, or else an empty list. */
export function openModeWarning(file: string, { openMode }: PrivateInput): readonly string[] {
  if (openMode === undefined) return [];
  const fix = "remove that permission (chmod 600), and consider who may have read it";
  return [`${inputName(file)}: can be read by others than its owner, got mode ${openMode}; ${fix}`];
}

async function readStandardInput(): Promise<PrivateInput> {
  // A terminal is rejected, because the command would wait for input that nobody expects to type, and a typed key would
  // show on the screen.
  if (isatty(0)) throw refusal(STANDARD_INPUT, "is a terminal", "pipe the file into the command, or name the file");
  const status = fstatSync(0);
  if (status.isFIFO() || status.isSocket()) return { bytes: await wholeOf(STANDARD_INPUT, [], process.stdin) };
  return readRegular(STANDARD_INPUT, 0, status);
}

async function readNamed(file: string): Promise<PrivateInput> {
  refuseLost(file);
  // Without O_NONBLOCK, opening a pipe without a writer would block forever, and Ctrl-C couldn't end it.
  const handle = openSync(callersPath(file), constants.O_RDONLY | (constants.O_NONBLOCK ?? 0));
  let rest: Socket | undefined;
  try {
    const status = fstatSync(handle);
    if (!status.isFIFO()) return readRegular(file, handle, status);
    const { parts, ended } = partsThere(file, handle);
    if (!ended) rest = new Socket({ fd: handle, readable: true, writable: false });
    return { bytes: await wholeOf(file, parts, rest) };
  } finally {
    if (rest === undefined) closeSync(handle);
    else rest.destroy();
  }
}

function readRegular(file: string, handle: number, status: Stats): PrivateInput {
  if (!status.isFile()) throw refusal(file, "is neither a file nor a pipe", "name a file");
  if (status.size > LARGEST) throw tooLarge(file);
  const open = process.platform !== "win32" && (status.mode & 0o044) !== 0;
  return { bytes: readFileSync(handle), ...(open ? { openMode: modeText(status) } : {}) };
}

/**
 * Reads what is in a pipe now, and returns whether the pipe has ended, which it has if no process has it open for
 * writing. A later writer isn't awaited, because it may never come. If there is a writer, the caller waits for the rest
 * in the event loop, where Ctrl-C can end the wait.
 */
function partsThere(file: string, handle: number): { readonly parts: Buffer[]; readonly ended: boolean } {
  const parts: Buffer[] = [];
  try {
    for (;;) {
      const buffer = Buffer.alloc(64 * 1024);
      const count = readSync(handle, buffer);
      if (count > 0) parts.push(buffer.subarray(0, count));
      if (count === 0 && parts.length > 0) return { parts, ended: true };
      if (count === 0) throw refusal(file, "is a pipe without a writer", "check the command that should write into it");
      if (parts.length * buffer.length > LARGEST) return { parts, ended: false };
    }
  } catch (error) {
    if (codeOf(error) !== "EAGAIN") throw error;
    return { parts, ended: false };
  }
}

/** Appends the rest of a pipe to the parts that were already read. Throws if the content is empty or too large. */
async function wholeOf(file: string, parts: Buffer[], rest: AsyncIterable<Buffer> | undefined): Promise<Buffer> {
  let size = Buffer.concat(parts).length;
  for await (const part of rest ?? []) {
    parts.push(part);
    size += part.length;
    if (size > LARGEST) break;
  }
  if (size > LARGEST) throw tooLarge(file);
  if (size === 0) throw refusal(file, "is empty", "check the command that should have written it");
  return Buffer.concat(parts);
}

/**
 * Rejects the paths /dev/fd/3 to /dev/fd/15. Node closes the descriptors 3 to 15 that it inherits, and npm runs on
 * Node, so such a number now refers to another file or to none.
 */
function refuseLost(file: string): void {
  const [, number] = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(file) ?? [];
  if (number !== undefined && Number(number) > 2 && Number(number) < 16) {
    throw refusal(file, "was closed before it reached this command", "pipe it into the command, and use - instead");
  }
}

function tooLarge(file: string): ExpectedError {
  return refusal(file, "is larger than 2 MiB", "name a secrets bundle or an identity file");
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
export function refusal(file: string, what: string, fix: string): ExpectedError {
  return new ExpectedError(`${inputName(file)}: ${what}; ${fix}`);
}
