/** Runs a program to its end and captures its output. */
import { spawn } from "node:child_process";

export interface Captured {
  /** Exit code; undefined if the program didn't start or was killed. */
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CaptureOptions {
  /** Milliseconds after which the program is killed. Default: 30 s. */
  readonly timeout?: number;
  readonly input?: string;
}

export function capture(
  program: string,
  args: readonly string[],
  { timeout = 30_000, input = "" }: CaptureOptions = {},
): Promise<Captured> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { timeout, killSignal: "SIGKILL" });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on("data", (chunk: Buffer) => stderr.push(chunk));
    const end = (code: number | undefined) =>
      resolve({ code, stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() });
    child.on("error", ({ message }) => {
      stderr.push(Buffer.from(message));
      end(undefined);
    });
    child.on("close", (code) => end(code ?? undefined));
    // Ignores the error if the program doesn't read its input.
    child.stdin.on("error", () => {});
    child.stdin.end(input);
  });
}
