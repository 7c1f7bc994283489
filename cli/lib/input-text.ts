/** Reads the file that an option names, or standard input. */
import { readFileSync, readSync, statSync } from "node:fs";
import { isatty } from "node:tty";
import { visible } from "../../config/read/visible-text";
import { ExpectedError } from "./exit";
import { callersPath } from "./root";
import { codeOf } from "./system";

/** The file name that stands for standard input. */
export const STANDARD_INPUT = "-";
/** Bytes to read at a time. */
const PART = 64 * 1024;
/** Milliseconds to wait for a pipe that has no data yet. */
const PAUSE = 10;

/** The input's name in messages. */
export function inputName(file: string): string {
  return file === STANDARD_INPUT ? "standard input" : visible(file);
}

/** Without a byte order mark. Windows PowerShell writes UTF-16 when it redirects output. */
function decodedText(bytes: Buffer): string {
  return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
}

/** `file`: "-" for standard input. `fix`: what to do if it can't be read. Throws ExpectedError then. */
export function inputText(file: string, fix: string): string {
  const name = inputName(file);
  if (file === STANDARD_INPUT && isatty(0)) {
    throw new ExpectedError(`${name}: is a terminal; pipe something into the command, or name its file`);
  }
  try {
    if (file === STANDARD_INPUT) return decodedText(standardInput());
    const path = callersPath(file);
    if (!statSync(path).isFile()) throw new ExpectedError(`${name}: is not a regular file; ${fix}`);
    return decodedText(readFileSync(path));
  } catch (error) {
    const code = codeOf(error);
    if (code === undefined) throw error;
    throw new ExpectedError(`${name}: cannot be read (${code}); ${fix}`);
  }
}

/** Waits while a non-blocking pipe has no data (EAGAIN). readFileSync would fail then. */
function standardInput(): Buffer {
  const parts: Buffer[] = [];
  const part = Buffer.alloc(PART);
  for (;;) {
    try {
      const length = readSync(0, part);
      if (length === 0) return Buffer.concat(parts);
      parts.push(Buffer.from(part.subarray(0, length)));
    } catch (error) {
      if (codeOf(error) !== "EAGAIN") throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE);
    }
  }
}
