/** Runs a command: sets the exit code, prints an error as one message, and cleans up after a signal. */

import { constants } from "node:os";
import { escapeControlCharacters } from "../../config/read/visible-text";
import { findFailedIamAction } from "../../operations/aws-client";
import { diagnoseAwsFailure } from "../../operations/aws-failure";
import { formatErrorMessage } from "../../operations/step-error";
import { removeShellPackVariables } from "../../policy/shell-variables";
import { ExitCode, ExpectedError } from "./exit";
import { settleNetworkVariables } from "./network-variables";
import { getSystemErrorCode } from "./system";

const UNFINISHED_MESSAGE =
  "palisade: stopped before the command was done, because it waited for a value that never came. This is a bug in Palisade; please report it.\n";

/**
 * Runs a command that sets `process.exitCode` itself, and reports its errors. If the process exits before the command
 * has finished, the exit code is set to at least 2. This covers a command that waits for a promise that never settles:
 * Node would then exit with code 0, which looks like success.
 */
export function runCommand(command: () => Promise<unknown>): void {
  process.exitCode = ExitCode.noResult;
  // This call removes the handler that guard.cjs installed to report errors during startup, because this function
  // reports errors from now on.
  (globalThis as { palisadeStarted?: () => void }).palisadeStarted?.();
  const ending = { done: false, failed: false };
  process.on("exit", (code) => {
    if (ending.failed || !ending.done) process.exitCode = Math.max(code, ExitCode.noResult);
    if (!ending.done && !ending.failed && code <= ExitCode.noResult) process.stderr.write(UNFINISHED_MESSAGE);
  });
  const fail = (error: unknown) => {
    ending.failed = true;
    reportError(error);
  };
  exitOnSignals();
  process.stdout.on("error", ({ code }: NodeJS.ErrnoException) => {
    const error = toStdoutError(code);
    if (error !== undefined) fail(error);
  });
  process.on("uncaughtException", (error) => {
    fail(error);
    process.exit();
  });
  settleNetworkVariables(process.env);
  removeShellPackVariables(process.env);
  command()
    .catch((error: unknown) => {
      if (!isCommanderError(error)) return fail(error);
      // Commander has already printed its message. It also throws after printing help, with exit code 0, which is not a
      // failure.
      ending.failed = error.exitCode !== 0;
      process.exitCode = error.exitCode === 0 ? ExitCode.passed : ExitCode.noResult;
    })
    .finally(() => {
      ending.done = true;
    });
}

/**
 * Returns whether commander threw the error. It checks the error's code instead of its class, because tests can't load
 * commander, which is an ES module.
 */
function isCommanderError(error: unknown): error is { readonly exitCode: number } {
  return getSystemErrorCode(error)?.startsWith("commander.") === true;
}

const cleanups = new Set<() => Promise<void>>();

/**
 * Registers `work` to run before a signal ends the process, and returns a function that unregisters it. A second signal
 * ends the process without waiting for `work`.
 */
export function cleanUpOnSignal(work: () => Promise<void>): () => void {
  cleanups.add(work);
  return () => cleanups.delete(work);
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs long synchronous work, and lets a signal such as Ctrl-C end the process immediately during that work. Node can't
 * call a signal listener until synchronous work has finished, so the listeners are removed for its duration. No cleanup
 * runs after such a signal, so the work must not write files or leave anything else behind.
 */
export function runInterruptibly<Result>(work: () => Result): Result {
  const listeners = SIGNALS.flatMap((signal) =>
    process.listeners(signal).map((listener) => [signal, listener] as const),
  );
  for (const signal of SIGNALS) process.removeAllListeners(signal);
  try {
    return work();
  } finally {
    for (const [signal, listener] of listeners) process.on(signal, listener);
  }
}

/**
 * Yields to the event loop, so that a signal that arrived during synchronous work ends the process now. Call this after
 * such work and before writing files.
 */
export function handlePendingSignals(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/**
 * Installs the signal listeners that run the registered cleanup functions and then exit. Node calls a listener only
 * between two turns of the event loop, so a signal doesn't interrupt synchronous work such as writing and renaming a
 * file.
 */
function exitOnSignals(): void {
  let ending = false;
  for (const signal of SIGNALS) {
    process.on(signal, () => {
      const exit = () => process.exit(128 + constants.signals[signal]);
      if (ending || cleanups.size === 0) exit();
      ending = true;
      // The cleanup functions run in reverse order of their registration, because a function that was registered later
      // may need something that an earlier one closes.
      [...cleanups].reduceRight((before, work) => before.then(work, work), Promise.resolve()).then(exit, exit);
    });
  }
}

function reportError(error: unknown): void {
  process.exitCode = ExitCode.noResult;
  // An AWS SDK error that the command didn't catch is explained with its cause and a fix, like any other failed AWS
  // call.
  const action = findFailedIamAction(error);
  if (action !== undefined) {
    const { cause, next } = diagnoseAwsFailure(action, error);
    process.stderr.write(`${cause}; ${next}\n`);
    return;
  }
  const message = formatErrorMessage(error);
  process.stderr.write(
    error instanceof ExpectedError ? `${message}\n` : `palisade: ${message}${describeBugLocation(error)}\n`,
  );
}

/**
 * Returns the text to append to the message of an unexpected Error, TypeError, RangeError or ReferenceError: its stack
 * trace if PALISADE_DEBUG is set. Otherwise, all but a plain Error get a hint to set that variable. An offline preview
 * records stack traces only on request, because they make it slower.
 */
function describeBugLocation(error: unknown): string {
  if (!(error instanceof Error) || !/^(?:Type|Range|Reference)?Error$/.test(error.name)) return "";
  if (process.env["PALISADE_DEBUG"] !== undefined) return `\n${(error.stack ?? "").split("\n").slice(1).join("\n")}`;
  return error.name === "Error"
    ? ""
    : "; this is probably a bug: run the command again with PALISADE_DEBUG=1 for a stack trace";
}

const written: string[] = [];
let outputIsOnlyCopy = false;

/**
 * Records the path of a file or folder that the command has written. If writing to standard output fails later, the
 * error message lists these paths. `path` is shown unchanged, so pass it in a form that the user recognizes.
 */
export function recordWrittenFileForErrorMessage(path: string): void {
  written.push(path);
}

/**
 * Records that the command's result exists only on standard output. A pipe whose reader stops early is then an error,
 * because the result is lost.
 */
export function treatClosedStdoutPipeAsError(): void {
  outputIsOnlyCopy = true;
}

/**
 * Returns the error to report when standard output can't be written, such as on a full disk. Returns undefined if the
 * reader of a pipe, such as `head`, merely stopped early and no result is lost.
 */
function toStdoutError(code: string | undefined): ExpectedError | undefined {
  if (code === "EPIPE" && !outputIsOnlyCopy) return undefined;
  return new ExpectedError(`standard output: cannot be written (${code})`, { next: adviseStdoutFix() });
}

function adviseStdoutFix(): string {
  if (outputIsOnlyCopy) return "nothing was kept: run the command again";
  if (written.length === 0) return "free some space on its disk, and run the command again";
  return `the command's files were written: ${written.map(escapeControlCharacters).join(", ")}`;
}
