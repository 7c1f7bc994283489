/** The `secrets` command creates, checks and encrypts a secrets bundle, which contains the keys of a cluster. */
import { formatProblem } from "../../../config/error";
import { visible } from "../../../config/read/visible-text";
import { AgeError, checkRecipients, encryptFor } from "../../../pki/age";
import type { KeyFacts } from "../../../pki/bundle-authority";
import { type BadBundle, readBundle, renderBundle } from "../../../pki/bundle-yaml";
import { newBundle } from "../../../pki/new-bundle";
import { spellCommand } from "../../../policy/spelling";
import { ExitCode, ExpectedError } from "../../lib/exit";
import { inputName, STANDARD_INPUT } from "../../lib/input-text";
import { rememberOnlyCopy } from "../../lib/run-command";
import { broken, formatJson, paint, progress, progressDone, table } from "../../lib/terminal";
import { problemList, readBundleText, readPlainBundleText } from "./bundle-file";
import { refuseExisting, writeNewFile } from "./private-file";

const STANDARD_OUTPUT = "-";

export interface WriteOptions {
  readonly recipient?: readonly string[];
  /** The new file to write, or "-" for standard output. */
  readonly output?: string;
  readonly plainText?: boolean;
}

export interface CheckOptions {
  readonly identity?: string | undefined;
  readonly json?: true;
}

/** Creates a secrets bundle. The bundle is encrypted with age, unless the user passes `--plain-text` and a file. */
export async function secretsNew(options: WriteOptions): Promise<number> {
  const { recipient: recipients = [], output = STANDARD_OUTPUT, plainText } = options;
  if (plainText && recipients.length > 0) {
    throw new ExpectedError("--plain-text: contradicts --recipient; leave one of them out");
  }
  if (plainText && output === STANDARD_OUTPUT) {
    throw new ExpectedError("--plain-text: needs a file; add -o FILE, because printed text stays in logs");
  }
  if (!plainText) telling(() => checkRecipients(recipients));
  if (output !== STANDARD_OUTPUT) refuseExisting(output);
  progress("making keys ...");
  const text = renderBundle(await newBundle(new Date()).finally(progressDone));
  put(output, plainText ? text : await encryptFor(text, recipients), recipients);
  if (plainText) {
    warn(
      `${visible(output)}: holds every key of the cluster in plain text; encrypt it (${spellCommand("secrets encrypt")}), and remove it`,
    );
  }
  return ExitCode.passed;
}

/** Validates a secrets bundle, and prints its public details. Returns the exit code. */
export async function secretsCheck(file: string, { identity, json }: CheckOptions): Promise<number> {
  const read = await readBundleText(file, identity);
  for (const warning of read.warnings) warn(warning);
  const reading = readBundle(read.text, new Date());
  if ("problems" in reading && !reading.isBundle) throw new ExpectedError(problemList(file, reading.problems));
  const { keys, warnings } = reading;
  const problems = "problems" in reading ? reading.problems : [];
  const summary = { file, encrypted: read.encrypted, passed: problems.length === 0, keys, problems, warnings };
  process.stdout.write(json ? formatJson(summary) : verdict(file, summary));
  return summary.passed ? ExitCode.passed : ExitCode.failed;
}

/** Encrypts a plain secrets bundle with age, if the bundle is valid. Returns the exit code. */
export async function secretsEncrypt(file: string, options: WriteOptions): Promise<number> {
  const { recipient: recipients = [], output = `${file}.age` } = options;
  if (file === STANDARD_INPUT && options.output === undefined) {
    throw new ExpectedError(
      "-o: is missing; name a file, or use - for standard output, because standard input has no name",
    );
  }
  telling(() => checkRecipients(recipients));
  if (output !== STANDARD_OUTPUT) refuseExisting(output);
  const { text, warnings } = await readPlainBundleText(file);
  for (const warning of warnings) warn(warning);
  const reading = readBundle(text, new Date());
  if ("problems" in reading) {
    if (!reading.isBundle) throw new ExpectedError(problemList(file, reading.problems));
    warn(`${problemList(file, reading.problems)}\nnothing was encrypted`);
    return ExitCode.failed;
  }
  for (const warning of reading.warnings) warn(formatProblem(warning));
  put(output, await encryptFor(text, recipients), recipients);
  if (file !== STANDARD_INPUT) {
    warn(
      `${visible(file)}: still exists in plain text; delete it and every copy, once you have checked that the encrypted file can be decrypted`,
    );
  }
  return ExitCode.passed;
}

function verdict(file: string, { keys, problems, warnings }: Omit<BadBundle, "isBundle">): string {
  const problemCount = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
  const lines = [
    ...(keys.length === 0 ? [] : [keyTable(keys), "", fingerprintTable(keys), ""]),
    ...warnings.map((warning) => `${paint.yellow("warning")} ${formatProblem(warning)}`),
    ...problems.map((problem) => `${paint.red("problem")} ${formatProblem(problem)}`),
    ...(warnings.length + problems.length === 0 ? [] : [""]),
    problems.length === 0
      ? `${paint.green("PASSED")} ${inputName(file)}: all keys of a cluster, each with its certificate`
      : `${paint.red("FAILED")} ${inputName(file)}: ${problemCount}`,
  ];
  return `${lines.join("\n")}\n`;
}

/** Writes a bundle to standard output or to a new file. */
function put(output: string, content: string, recipients: readonly string[]): void {
  if (output === STANDARD_OUTPUT) {
    rememberOnlyCopy();
    process.stdout.write(content);
    return;
  }
  writeNewFile(output, content, { encrypted: recipients.length > 0 });
  const count = new Set(recipients).size;
  const recipientCount = count === 1 ? "1 recipient" : `${count} recipients`;
  const readers = count === 0 ? "plain text" : `encrypted to ${recipientCount}`;
  process.stdout.write(`written: ${visible(output)} (${readers})\n`);
}

/** Runs a check of the age recipients, and reports its AgeError as a problem of `--recipient`. */
function telling(work: () => void): void {
  try {
    work();
  } catch (error) {
    throw error instanceof AgeError ? new ExpectedError(`--recipient: ${error.message}; ${error.fix}`) : error;
  }
}

function warn(line: string): void {
  process.stderr.write(`${line}\n`);
}

const SUBJECT_WIDTH = 24;

function keyTable(keys: readonly KeyFacts[]): string {
  return table(
    [
      { title: "PART", width: 24 },
      { title: "ALGORITHM", width: 12 },
      { title: "SUBJECT", width: SUBJECT_WIDTH },
      { title: "EXPIRES", width: 11 },
      { title: "DAYS", width: 6 },
    ],
    keys.map(({ place, algorithm, certificate }) => [
      place,
      algorithm,
      certificate === undefined ? "-" : broken(visible(certificate.subject || "empty"), SUBJECT_WIDTH - 1),
      certificate?.notAfter.toISOString().slice(0, 10) ?? "-",
      certificate === undefined ? "-" : String(certificate.daysLeft),
    ]),
  );
}

/**
 * Renders a table of certificate fingerprints as `openssl x509 -fingerprint -sha256` prints them, but without the
 * colons, which would make them wider than a terminal.
 */
function fingerprintTable(keys: readonly KeyFacts[]): string {
  return table(
    [
      { title: "PART", width: 15 },
      { title: "SHA-256 OF THE CERTIFICATE", width: 65 },
    ],
    keys.flatMap(({ place, certificate }) =>
      certificate === undefined ? [] : [[place.replace(/^certs\./, ""), certificate.fingerprint]],
    ),
  );
}
