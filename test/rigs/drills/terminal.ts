/** Runs shell commands with a terminal as input, and answers confirmation prompts as their user would. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Lab } from "../lab/lab";
import { PRIORITIZE_SHELL } from "../lab/priority";

export interface ShellResult {
  readonly code: number | null;
  /** Standard output and standard error. */
  readonly output: string;
}

export function quote(...words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
}

export async function runInTerminal(
  lab: Lab,
  commands: string,
  env: NodeJS.ProcessEnv,
  onLine: (line: string) => void = () => {},
  /** Presses Ctrl-C. */
  interruption?: AbortSignal,
): Promise<ShellResult> {
  const file = join(lab.folder, "commands.sh");
  // Output goes through a pipe, so that it has no colors or spinners.
  writeFileSync(file, `${PRIORITIZE_SHELL}\nset -eo pipefail\n{\n${commands}\n} 2>&1 | cat\n`);
  // Like an interactive shell, this outlives Ctrl-C: a closed terminal would kill Pulumi. Node doesn't inherit the trap.
  const line = `${interruption ? "trap '' INT; " : ""}${quote(...lab.inside("bash", [file]).flat())}`;
  const child = spawn("script", ["-qec", line, "/dev/null"], { env });
  interruption?.addEventListener("abort", () => child.stdin.write("\x03"));
  let output = "";
  child.stdout.on("data", (text) => {
    if (process.env["PALISADE_DRILL_VERBOSE"] === "1") process.stderr.write(text);
    output += String(text).replaceAll("\r", "");
    const [, answer] = /Type (\S+) to [^\n]*: $/.exec(output) ?? [];
    if (answer !== undefined) child.stdin.write(`${answer}\n`);
  });
  createInterface({ input: child.stdout }).on("line", onLine);
  const [code] = (await once(child, "close")) as [number | null];
  return { code, output };
}
