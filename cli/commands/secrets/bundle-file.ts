/** Reads secrets bundles, plain or encrypted with age, and age identities from the files that the user names. */
import { formatProblem, type Problem } from "../../../config/error";
import { AgeError, decryptWith, isAgeFile, lineOfAge } from "../../../pki/age";
import type { SecretsBundle } from "../../../pki/bundle";
import { readBundle } from "../../../pki/bundle-yaml";
import { ExpectedError } from "../../lib/exit";
import { inputName, STANDARD_INPUT } from "../../lib/input-text";
import { openModeWarning, type PrivateInput, readPrivateInput, refusal } from "./private-input";

/** The text of a secrets bundle file, after decryption. */
export interface BundleText {
  readonly text: string;
  readonly encrypted: boolean;
  /** The warnings to print on standard error, such as that other users can read the file. */
  readonly warnings: readonly string[];
}

/** Reads and decrypts the text of a secrets bundle without validating it. Throws ExpectedError if it can't be read. */
export async function readBundleText(file: string, identityFile?: string): Promise<BundleText> {
  if (file === STANDARD_INPUT && identityFile === STANDARD_INPUT) {
    throw new ExpectedError(
      "--identity: is - like the bundle; name a file for one of them, because there is only one standard input",
    );
  }
  const read = await readPrivateInput(file);
  if (!isAgeFile(read.bytes)) {
    const unused =
      identityFile === undefined ? [] : [`${inputName(file)}: is not encrypted; --identity was not needed`];
    return plainText(file, read, unused);
  }
  if (identityFile === undefined) {
    throw refusal(file, "is encrypted", "name the file with the identity that decrypts it (--identity FILE)");
  }
  const { identities, warnings } = await readIdentities(identityFile);
  const text = await decryptWith(read.bytes, identities).catch((error: unknown) => {
    if (!(error instanceof AgeError)) throw error;
    throw refusal(error.about === "identity" ? identityFile : file, error.message, error.fix);
  });
  return { text, encrypted: true, warnings };
}

/** Reads the text of an unencrypted secrets bundle without validating it. Rejects an encrypted file. */
export async function readPlainBundleText(file: string): Promise<BundleText> {
  const read = await readPrivateInput(file);
  if (isAgeFile(read.bytes)) throw refusal(file, "is already encrypted", "name a plain file");
  return plainText(file, read);
}

/** Reads an age identity file, and returns its text with a warning if other users can read the file. */
export async function readIdentities(
  file: string,
): Promise<{ readonly identities: string; readonly warnings: readonly string[] }> {
  const read = pipedIdentities.get(file) ?? (await readPrivateInput(file));
  if (file === STANDARD_INPUT || /^\/(?:dev|proc)\//.test(file)) pipedIdentities.set(file, read);
  // An encrypted identity file isn't UTF-8 text. It is passed on as Latin-1, so that the later error can report that it
  // is encrypted.
  const identities = isAgeFile(read.bytes) ? read.bytes.toString("latin1") : decoded(file, read.bytes);
  return { identities, warnings: openModeWarning(file, read) };
}

/**
 * The age identities that were read from pipes, by file name. They are cached because a pipe can be read only once, and
 * a command may open several snapshots.
 */
const pipedIdentities = new Map<string, PrivateInput>();

/**
 * Rejects a file that has text before its age-encrypted part. npm adds such lines if its output is redirected to a
 * file.
 */
function refuseTextBefore(file: string, { bytes }: PrivateInput): void {
  const line = lineOfAge(bytes);
  if (line === undefined) return;
  throw refusal(
    file,
    `has text before line ${line}, where the encrypted part begins, such as npm's own output`,
    "delete that text, or write the file again with -o FILE",
  );
}

function plainText(file: string, read: PrivateInput, warnings: readonly string[] = []): BundleText {
  refuseTextBefore(file, read);
  return {
    text: decoded(file, read.bytes),
    encrypted: false,
    warnings: [...openModeWarning(file, read), ...warnings],
  };
}

/**
 * Reads and validates a secrets bundle, and returns it with one-line warnings for standard error. Paths are relative to
 * the user's folder. Throws ExpectedError with every problem.
 */
export async function readBundleFile(
  file: string,
  identityFile: string | undefined,
  now: Date,
): Promise<{ readonly bundle: SecretsBundle; readonly warnings: readonly string[] }> {
  const { text, warnings } = await readBundleText(file, identityFile);
  const reading = readBundle(text, now);
  if ("problems" in reading) throw new ExpectedError(problemList(file, reading.problems));
  return { bundle: reading.bundle, warnings: [...warnings, ...reading.warnings.map(formatProblem)] };
}

/** Formats a bundle's problems as a heading, such as "secrets.yaml has 2 problems:", and one line for each. */
export function problemList(file: string, problems: readonly Problem[]): string {
  const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
  return [`${inputName(file)} has ${count}:`, ...problems.map((problem) => `  ${formatProblem(problem)}`)].join("\n");
}

function decoded(file: string, bytes: Buffer): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw refusal(file, "is not UTF-8 text", "name a secrets bundle or an identity file");
  }
}
