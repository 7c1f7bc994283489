/** Stands in for Lambda: runs a function's code in a process of its own, on this machine or in another network. */
import { type ChildProcess, spawn } from "node:child_process";
import { statSync } from "node:fs";
import type { Socket } from "node:net";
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
  /** Keeps the process for the next call with the same code and variables, as Lambda does. */
  readonly staysWarm?: boolean;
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

/** Starts the line of standard output that has the result, which so arrives after the log. */
const RESULT = "\0";

/** One idle process for each warm function, with the code and variables that it was started with. */
const idle = new Map<string, { readonly child: ChildProcess; readonly version: string }>();

export async function runFunction(call: FunctionCall): Promise<FunctionResult> {
  const start = Date.now();
  const key = `${call.bundle} ${call.handler}`;
  const version = JSON.stringify([statSync(call.bundle, { throwIfNoEntry: false })?.mtimeMs, call.variables]);
  const child = takeIdle(key, version) ?? started(call);
  const kill = () => {
    // The function's process may be a child of the command that runs it in another network.
    if (child.pid !== undefined && isRunning(child)) process.kill(-child.pid, "SIGKILL");
    child.stdin?.destroy();
  };
  // The timer keeps this process alive during a call. An idle function must not.
  const timer = setTimeout(kill, call.timeout * 1000);
  child.unref();
  for (const stream of child.stdio) (stream as Socket).unref();
  const log: string[] = [];
  const [output, errors] = [createInterface(child.stdout as Readable), createInterface(child.stderr as Readable)];
  let result: object | undefined;
  const signal = await new Promise((resolve, reject) => {
    errors.on("line", (line) => void log.push(line));
    output.on("line", (line) => {
      if (line.startsWith(RESULT)) {
        result = JSON.parse(line.slice(RESULT.length)) as object;
        return call.staysWarm === true ? resolve(undefined) : void child.stdin?.end();
      }
      log.push(line);
      call.onLog?.(line, kill);
    });
    child.on("error", reject).on("close", (_, by) => resolve(by));
    child.stdin?.write(`${JSON.stringify(call.payload)}\n`);
  }).finally(() => clearTimeout(timer));
  for (const lines of [output, errors]) lines.close();
  child.removeAllListeners("error").removeAllListeners("close");
  if (!idle.has(key) && isRunning(child) && child.stdin?.writable) idle.set(key, { child, version });
  else child.stdin?.end();
  result ??= { error: { type: "Runtime.ExitError", message: `the process ended without an answer (${signal})` } };
  return { ...result, log, seconds: (Date.now() - start) / 1000 };
}

function takeIdle(key: string, version: string): ChildProcess | undefined {
  const found = idle.get(key);
  idle.delete(key);
  if (found?.version === version && isRunning(found.child)) return found.child;
  found?.child.stdin?.end();
  return undefined;
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

function started({ bundle, handler = "handler", aws, variables, inside }: FunctionCall): ChildProcess {
  const words = [join(__dirname, "function-process.cjs"), bundle, aws, handler];
  const [program, args] = inside?.(process.execPath, words) ?? [process.execPath, words];
  const child = spawn(program, args, {
    // Passes on nothing from this process, neither credentials nor a proxy.
    env: { PATH: process.env["PATH"], ...awsVariables("http://127.0.0.1:9"), ...variables },
    detached: true,
  });
  // A process that has ended shows as a call without an answer.
  child.stdin.on("error", () => {});
  return child;
}
