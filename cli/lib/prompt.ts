/** Questions on the terminal. */
import { createInterface } from "node:readline/promises";
import { ExpectedError } from "./exit";
import { progressDone } from "./terminal";

/** Ctrl-C and Ctrl-D give an empty answer. */
export async function ask(question: string): Promise<string> {
  progressDone();
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await terminal.question(question).catch(() => "");
  terminal.close();
  return answer.trim();
}

/** Rejects with ExpectedError unless the user types the environment's name. */
export async function confirm(environment: string): Promise<void> {
  if (process.stdin.isTTY !== true)
    throw new ExpectedError("Nothing was changed: there is no terminal to ask; add --yes.");
  if ((await ask(`Type ${environment} to go on: `)) !== environment) throw new ExpectedError("Nothing was changed.");
}
