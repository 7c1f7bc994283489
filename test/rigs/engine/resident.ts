/**
 * Runs the real engine many times on one stack. The program and the mock providers stay in one process, to which the
 * engine attaches, as it does to an inline program of the Automation API. That saves most of a run's time, which is
 * the loading and compiling of JavaScript.
 */
import { type ChildProcess, execFile, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { EngineRun } from "./engine-stack";
import { engineVariables } from "./engine-variables";
import { EngineLog } from "./operations";
import type { ResidentPorts } from "./resident-process";

const NODE_OPTIONS = ["--stack-trace-limit=0", "--min-semi-space-size=64", "--require", "./cli/loader.cjs"];
/** The engine is short-lived, and has memory to spare. */
const GO_OPTIONS = { GOGC: "off", GOMEMLIMIT: "1GiB" };
const COMMANDS = { preview: ["preview"], up: ["up", "--yes", "--skip-preview"] } as const;

export class ResidentEngine {
  private readonly folder: string;
  private readonly stack: string;
  private child: ChildProcess | undefined;

  /** `folder`: of an EngineStack. */
  constructor(folder: string, stack: string) {
    this.folder = folder;
    this.stack = stack;
  }

  /** Without policies. */
  async run(operation: keyof typeof COMMANDS): Promise<EngineRun> {
    const start = performance.now();
    const { program, providers } = await this.prepare();
    const events = join(this.folder, "events.jsonl");
    rmSync(events, { force: true });
    const options = ["--stack", this.stack, `--client=127.0.0.1:${program}`, "--event-log", events];
    const own = { PULUMI_DEBUG_COMMANDS: "true", PULUMI_DEBUG_PROVIDERS: providers, PULUMI_SKIP_CHECKPOINTS: "true" };
    const { succeeded, printed } = await new Promise<Pick<EngineRun, "succeeded" | "printed">>((resolve) => {
      execFile(
        "pulumi",
        [...COMMANDS[operation], ...options, "--non-interactive", "--color=never", "--suppress-outputs"],
        { cwd: join(this.folder, "project"), env: { ...this.listVariables(), ...own }, maxBuffer: 2 ** 28 },
        (error, stdout, stderr) => resolve({ succeeded: error === null, printed: stdout + stderr }),
      );
    });
    // A program that has failed may go on.
    if (!succeeded) this.stop();
    const log = new EngineLog();
    for (const line of readFileSync(events, { encoding: "utf8", flag: "a+" }).split("\n")) {
      if (line !== "") log.add(JSON.parse(line));
    }
    return { log, succeeded, printed, milliseconds: performance.now() - start };
  }

  stop(): void {
    this.child?.kill("SIGKILL");
    this.child = undefined;
  }

  private listVariables(): NodeJS.ProcessEnv {
    return { ...process.env, ...engineVariables(this.folder), ...GO_OPTIONS, PULUMI_HOME: join(this.folder, "home") };
  }

  private async prepare(): Promise<ResidentPorts> {
    if (this.child === undefined) {
      const cwd = join(this.folder, "project");
      this.child = fork(join(__dirname, "resident-process.ts"), {
        cwd,
        env: this.listVariables(),
        execArgv: NODE_OPTIONS,
      });
      await receivePorts(this.child);
    }
    this.child.send("next");
    return await receivePorts(this.child);
  }
}

async function receivePorts(child: ChildProcess): Promise<ResidentPorts> {
  const ended = new AbortController();
  const abort = (): void => ended.abort(new Error("the resident program has ended"));
  child.once("exit", abort);
  const [ports] = await once(child, "message", { signal: ended.signal });
  child.off("exit", abort);
  return ports;
}
