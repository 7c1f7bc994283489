/** The error for bad configuration. It lists every problem at once, each with its path, its value (unless that is secret) and a fix. */
import { visible } from "./read/visible-text";

export interface Problem {
  /** `palisade:network.vpcCidr`, as `pulumi config set --path` takes it; `aws:region`; `stack` for the stack's name; or a file. */
  readonly path: string;
  /** What is wrong, lower case, without a full stop: "must be private". */
  readonly message: string;
  /** The value as shortened JSON. Missing if there is none, or if it must not be shown. */
  readonly got?: string;
  /** What to do. */
  readonly fix: string;
}

export function formatProblem(problem: Problem): string {
  const got = problem.got === undefined ? "" : `, got ${problem.got}`;
  return visible(`${problem.path}: ${problem.message}${got}; ${problem.fix}`);
}

/** Nobody reads more before starting to fix things. The rest appears after that. */
const MOST_SHOWN = 50;

/**
 * An invalid configuration. The message lists the problems, each with its path, its value and a fix.
 * @param subject What was checked, for the first line of the message.
 * @param problems What is wrong with it.
 */
export class ConfigError extends Error {
  /** Always `"ConfigError"`. */
  override readonly name = "ConfigError";
  /** What was checked. */
  readonly subject: string;
  /** All problems, each with `path`, `message`, `fix` and possibly `got`. */
  readonly problems: readonly Problem[];

  constructor(subject: string, problems: readonly Problem[]) {
    const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
    const lines = problems.slice(0, MOST_SHOWN).map((problem) => `  ${formatProblem(problem)}`);
    const more = problems.length > MOST_SHOWN ? [`  and ${problems.length - MOST_SHOWN} more`] : [];
    super([`${visible(subject)} has ${count}:`, ...lines, ...more].join("\n"));
    this.subject = subject;
    this.problems = problems;
    // The mistake is in a stack file, not in this program. So if nobody catches the error, Node prints the list and no stack frames.
    this.stack = this.message;
  }
}
