export { ExpectedError } from "../../operations/expected-error";

/** Exit codes of every command. */
export const ExitCode = {
  /** Judged and passed. For commands that judge nothing: done. */
  passed: 0,
  /** Judged and failed. */
  failed: 1,
  /** Could not be judged: bad configuration, wrong usage, a tool's error. */
  notJudged: 2,
} as const;
