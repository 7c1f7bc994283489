/** Reads a stack's Pulumi state from the Pulumi CLI or from an exported file. No error message quotes the state. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text as readText } from "node:stream/consumers";
import { type ExportedState, isExportedState } from "../model/state";
import { ExpectedError } from "./expected-error";

export const STACK_EXPORT_COMMAND = "pulumi stack export";
/** The advice that the user gets for a file that isn't an exported Pulumi state. */
export const INVALID_STATE_FILE_ADVICE = "use a file that pulumi stack export --file wrote";
const TIMEOUT_MILLISECONDS = 120_000;

/** The options for running `pulumi stack export`. */
export interface StateExportOptions {
  readonly stack: string;
  readonly cwd?: string | undefined;
  /**
   * All environment variables for the Pulumi CLI, including the backend and the credentials. The default is the
   * environment of this process.
   */
  readonly env?: NodeJS.ProcessEnv;
  readonly showSecrets?: boolean;
  /** Whether the Pulumi CLI may prompt the user. If so, it has no timeout and prints its errors itself. */
  readonly isInteractive?: boolean;
  /** Ends the wait for the backend. The default is a timeout of two minutes. */
  readonly signal?: AbortSignal | undefined;
}

/** The error that is thrown when the Pulumi CLI isn't installed or `pulumi stack export` fails. */
export class StateExportError extends ExpectedError {
  /**
   * The first line of the Pulumi CLI's error output, or else a short description of the failure, such as "exit code 1".
   * It is undefined if `pulumi` isn't on PATH.
   */
  readonly reason: string | undefined;

  constructor(reason: string | undefined) {
    super(reason === undefined ? "pulumi is not on PATH" : `${STACK_EXPORT_COMMAND} failed (${reason})`);
    this.reason = reason;
  }
}

/** Runs `pulumi stack export` and returns the stack's state. Rejects with a `StateExportError`. */
export async function exportPulumiStackState(request: StateExportOptions): Promise<ExportedState> {
  const { stack, cwd, env = process.env, showSecrets, isInteractive } = request;
  const flags = [...(showSecrets ? ["--show-secrets"] : []), ...(isInteractive ? [] : ["--non-interactive"])];
  const child = spawn("pulumi", ["stack", "export", "--stack", stack, ...flags], {
    cwd,
    env: { ...env, PULUMI_SKIP_UPDATE_CHECK: "true" },
    stdio: isInteractive ? ["inherit", "pipe", "inherit"] : ["ignore", "pipe", "pipe"],
    signal: isInteractive ? undefined : (request.signal ?? AbortSignal.timeout(TIMEOUT_MILLISECONDS)),
    killSignal: "SIGKILL",
  });
  const outputs = [child.stdout, child.stderr].map((stream) => (stream === null ? "" : readText(stream)));
  const [, stdout = "", stderr = ""] = await Promise.all([once(child, "close"), ...outputs]).catch(
    ({ code = "" }: NodeJS.ErrnoException) => {
      throw new StateExportError(
        code === "ENOENT" ? undefined : code.replace("ABORT_ERR", "the backend did not answer in time"),
      );
    },
  );
  if (child.exitCode !== 0) {
    // Warnings may precede the error, such as one about the files of other stacks in a shared backend.
    const [line] = /^error: .*/m.exec(stderr) ?? stderr.trim().split("\n");
    throw new StateExportError(line || (child.signalCode ?? `exit code ${child.exitCode}`));
  }
  try {
    const state = JSON.parse(stdout) as { version?: unknown; deployment?: unknown };
    // The export of a stack that was never updated may have no `deployment` field.
    if (state.version !== undefined) state.deployment ??= {};
    if (isExportedState(state)) return state;
  } catch {
    // The JSON parser's error is dropped, because its message quotes the state.
  }
  throw new StateExportError("its output is not an exported state");
}

/**
 * Parses the text of a file that `pulumi stack export` wrote. If the text isn't an exported state, it throws an
 * `ExpectedError` whose message begins with `name`.
 */
export function parseExportedState(text: string, name: string): ExportedState {
  if (text.trim() === "") {
    throw new ExpectedError(`${name}: is empty, probably because exporting the Pulumi state failed`, {
      next: INVALID_STATE_FILE_ADVICE,
    });
  }
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new ExpectedError(`${name}: is not JSON`, { next: INVALID_STATE_FILE_ADVICE });
  }
  if (!isExportedState(value))
    throw new ExpectedError(`${name}: is not an exported state`, { next: INVALID_STATE_FILE_ADVICE });
  return value;
}
