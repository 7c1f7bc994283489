/**
 * Defines the error for an invalid configuration. The error collects all problems, each with its path, its value
 * (unless the value is secret) and a fix. Its message shows the first 50.
 */
import { escapeControlCharacters } from "./read/visible-text";

/** One mistake in the configuration, with its location and the advice for fixing it. */
export interface Problem {
  /**
   * The location of the problem: a key in the form that `pulumi config set --path` takes, such as
   * `palisade:network.vpcCidr` or `aws:region`, or `stack` for the stack's name, or a file.
   */
  readonly path: string;
  /** The description of what is wrong, in lower case and without a period, such as "must be private". */
  readonly message: string;
  /** The rejected value, as shortened JSON. It is absent if there is no value, or if the value must not be shown. */
  readonly got?: string;
  /** The advice that tells the user how to fix the problem. */
  readonly fix: string;
  /** Lines that follow the problem in the error's message, such as YAML to copy. */
  readonly details?: readonly string[];
}

/** Formats a problem as one line: "PATH: MESSAGE, got VALUE; FIX". */
export function formatProblem(problem: Problem): string {
  const got = problem.got === undefined ? "" : `, got ${problem.got}`;
  return escapeControlCharacters(`${problem.path}: ${problem.message}${got}; ${problem.fix}`);
}

/**
 * The most problems that the error message lists. The remaining problems are only counted, because users start to fix a
 * long list before they have read all of it.
 */
const MAX_PROBLEMS_SHOWN = 50;

/**
 * The error for an invalid configuration. The message lists up to 50 problems, each with its path, its value if it may
 * be shown, and a fix.
 * @param subject The name of what was validated, for the first line of the message.
 * @param problems The problems that the validation found.
 */
export class ConfigError extends Error {
  /** The name of the error, which is always `"ConfigError"`. */
  override readonly name = "ConfigError";
  /** The name of what was validated, as the first line of the message shows it. */
  readonly subject: string;
  /** The list of all problems, each with `path`, `message`, `fix` and possibly `got`. */
  readonly problems: readonly Problem[];

  constructor(subject: string, problems: readonly Problem[]) {
    const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
    const lines = problems
      .slice(0, MAX_PROBLEMS_SHOWN)
      .flatMap((problem) => [`  ${formatProblem(problem)}`, ...(problem.details ?? []).map(escapeControlCharacters)]);
    const more = problems.length > MAX_PROBLEMS_SHOWN ? [`  and ${problems.length - MAX_PROBLEMS_SHOWN} more`] : [];
    super([`${escapeControlCharacters(subject)} has ${count}:`, ...lines, ...more].join("\n"));
    this.subject = subject;
    this.problems = problems;
    // The stack trace is replaced by the message, because the mistake is in a stack file and not in this program. If
    // nothing catches the error, Node prints the list of problems without stack frames.
    this.stack = this.message;
  }
}
