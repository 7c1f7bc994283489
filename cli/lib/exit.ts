import { ExpectedError } from "../../operations/expected-error";

export { ExpectedError };

/** Whether Palisade wrote the message, in a command or in a program (components/palisade-error.ts). It then quotes no secret. */
export function isPalisadeError(error: unknown): error is Error {
  return (
    error instanceof ExpectedError ||
    (error instanceof Error && (error.name === "ConfigError" || "isSafeToPublish" in error))
  );
}

/** Exit codes of every command. */
export const ExitCode = {
  /** Judged and passed. For commands that judge nothing: done. */
  passed: 0,
  /** Judged and failed. */
  failed: 1,
  /** Could not be judged: bad configuration, wrong usage, a tool's error. */
  notJudged: 2,
} as const;
