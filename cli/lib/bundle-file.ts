/** Reads secrets bundles, plain or encrypted with age, and age identities from the files that the user names. */
import { formatProblem, type Problem } from "../../config/error";
import { AgeError, decryptAgeFile, isAgeFile } from "../../pki/age";
import type { SecretsBundle } from "../../pki/bundle";
import { parseSecretsBundle } from "../../pki/bundle-yaml";
import { ExpectedError } from "./exit";
import { decodeInput, formatFileNameOrStdin, STANDARD_INPUT_ARGUMENT } from "./input-text";
import {
  createInputFileError,
  listFilePermissionWarnings,
  readSecretFileOrStdin,
  type SecretInputContent,
} from "./private-input";

/** The text of a secrets bundle file, after decryption. */
export interface SecretsBundleFileText {
  readonly text: string;
  readonly encrypted: boolean;
  /** The warnings to print on standard error, such as that other users can read the file. */
  readonly warnings: readonly string[];
}

/** Reads and decrypts the text of a secrets bundle without validating it. Throws ExpectedError if it can't be read. */
export async function readBundleText(file: string, identityFile?: string): Promise<SecretsBundleFileText> {
  if (file === STANDARD_INPUT_ARGUMENT && identityFile === STANDARD_INPUT_ARGUMENT) {
    throw new ExpectedError(
      "--identity: the identity and the secrets bundle cannot both be read from standard input (-)",
      {
        next: "name a file for one of them",
      },
    );
  }
  const read = await readSecretFileOrStdin(file);
  if (!isAgeFile(read.bytes)) {
    const unused =
      identityFile === undefined ? [] : [`${formatFileNameOrStdin(file)}: is not encrypted; --identity was not needed`];
    return toPlainBundleText(file, read, unused);
  }
  if (identityFile === undefined) {
    throw createInputFileError(file, "is encrypted", "give the age key file that decrypts it (--identity FILE)");
  }
  const { identities, warnings } = await readAgeIdentities(identityFile);
  const text = await decryptAgeFile(read.bytes, identities).catch((error: unknown) => {
    if (!(error instanceof AgeError)) throw error;
    throw createInputFileError(error.about === "identity" ? identityFile : file, error.message, error.fix);
  });
  return { text, encrypted: true, warnings };
}

/** Reads the text of an unencrypted secrets bundle without validating it. Rejects an encrypted file. */
export async function readUnencryptedSecretsBundleText(file: string): Promise<SecretsBundleFileText> {
  const read = await readSecretFileOrStdin(file);
  if (isAgeFile(read.bytes)) throw createInputFileError(file, "is already encrypted", "name a plain file");
  return toPlainBundleText(file, read);
}

/** Reads an age identity file, and returns its text with a warning if other users can read the file. */
export async function readAgeIdentities(
  file: string,
): Promise<{ readonly identities: string; readonly warnings: readonly string[] }> {
  const read = pipedIdentities.get(file) ?? (await readSecretFileOrStdin(file));
  if (file === STANDARD_INPUT_ARGUMENT || /^\/(?:dev|proc)\//.test(file)) pipedIdentities.set(file, read);
  // An encrypted identity file may not be valid UTF-8. It is decoded as Latin-1, which can't fail, so that the later
  // error can say that the file is encrypted.
  const identities = isAgeFile(read.bytes) ? read.bytes.toString("latin1") : decodeInput(file, read.bytes);
  return { identities, warnings: listFilePermissionWarnings(file, read) };
}

/**
 * The contents of the age identity files (private keys) that were passed as pipes, by file name. They are cached
 * because a pipe can be read only once, but a command may need the same identity to decrypt several snapshots.
 */
const pipedIdentities = new Map<string, SecretInputContent>();

function toPlainBundleText(
  file: string,
  read: SecretInputContent,
  warnings: readonly string[] = [],
): SecretsBundleFileText {
  return {
    text: decodeInput(file, read.bytes),
    encrypted: false,
    warnings: [...listFilePermissionWarnings(file, read), ...warnings],
  };
}

/**
 * Reads and validates a secrets bundle, and returns it with one-line warnings for standard error. Paths are relative to
 * the folder in which the user ran the command. Throws ExpectedError with every problem.
 */
export async function readBundleFile(
  file: string,
  identityFile: string | undefined,
  now: Date,
): Promise<{ readonly bundle: SecretsBundle; readonly warnings: readonly string[] }> {
  const { text, warnings } = await readBundleText(file, identityFile);
  const reading = parseSecretsBundle(text, now);
  if ("problems" in reading) throw new ExpectedError(formatBundleProblems(file, reading.problems));
  return { bundle: reading.bundle, warnings: [...warnings, ...reading.warnings.map(formatProblem)] };
}

/** Formats a bundle's problems as a heading, such as "secrets.yaml has 2 problems:", and one line for each. */
export function formatBundleProblems(file: string, problems: readonly Problem[]): string {
  const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
  return [
    `${formatFileNameOrStdin(file)} has ${count}:`,
    ...problems.map((problem) => `  ${formatProblem(problem)}`),
  ].join("\n");
}
