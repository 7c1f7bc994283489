/** Stands in for Lambda: runs a function's code in a process of its own, on this machine or in another network. */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { awsVariables } from "./aws-api";

export interface FunctionCall {
  /** Path of the bundle. */
  readonly bundle: string;
  /** Its export; `handler` by default. */
  readonly handler?: string;
  readonly payload: unknown;
  /** The function's environment variables. */
  readonly variables: Readonly<Record<string, string>>;
  /** Socket of the simulated AWS API. */
  readonly aws: string;
  /** Seconds after which the function is killed, as Lambda does. */
  readonly timeout: number;
  /** The command that runs a program in the function's network. Without it the program runs here. */
  readonly inside?: (program: string, args: readonly string[]) => [program: string, args: readonly string[]];
  /** Called with each line of the function's standard output, while it runs. */
  readonly onLog?: (line: string, kill: () => void) => void;
}

export interface FunctionResult {
  /** The handler's result. */
  readonly answer?: unknown;
  /** The handler's error, or how the process ended. */
  readonly error?: { readonly type: string; readonly message: string };
  readonly log: readonly string[];
  readonly seconds: number;
}

export async function runFunction(call: FunctionCall): Promise<FunctionResult> {
  const start = Date.now();
  const child = started(call);
  const kill = () => {
    // The function's process may be a child of the command that runs it in another network.
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, "SIGKILL");
  };
  const timer = setTimeout(kill, call.timeout * 1000);
  const log: string[] = [];
  createInterface(child.stderr as Readable).on("line", (line) => void log.push(line));
  createInterface(child.stdout as Readable).on("line", (line) => {
    log.push(line);
    call.onLog?.(line, kill);
  });
  let result = "";
  (child.stdio[3] as Readable).on("data", (chunk: Buffer) => {
    result += chunk;
  });
  child.stdin?.end(JSON.stringify(call.payload));
  const signal = await new Promise((resolve, reject) => child.on("error", reject).on("close", (_, by) => resolve(by)));
  clearTimeout(timer);
  const ended = { log, seconds: (Date.now() - start) / 1000 };
  if (result !== "") return { ...(JSON.parse(result) as object), ...ended };
  return { error: { type: "Runtime.ExitError", message: `the process ended without an answer (${signal})` }, ...ended };
}

function started({ bundle, handler = "handler", aws, variables, inside }: FunctionCall): ChildProcess {
  const words = [join(__dirname, "function-process.cjs"), bundle, aws, handler];
  const [program, args] = inside?.(process.execPath, words) ?? [process.execPath, words];
  return spawn(program, args, {
    // Passes on nothing from this process, neither credentials nor a proxy.
    env: { PATH: process.env["PATH"], ...awsVariables("http://127.0.0.1:9"), ...variables },
    stdio: ["pipe", "pipe", "pipe", "pipe"],
    detached: true,
  });
}
