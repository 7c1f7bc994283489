/** A tunnel through the bastion by `aws ssm start-session`, which needs the AWS CLI and its session-manager-plugin. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../pki/attempt";
import { spellDocs } from "../../policy/spelling";
import { ExpectedError } from "../expected-error";
import type { Place } from "./relay";

export interface SessionTarget {
  readonly region: string;
  /** Instance ids; at least one. */
  readonly bastions: readonly string[];
  /** Name of the environment's tunnel document. */
  readonly document: string;
  /** Name or address, as seen from the bastion. */
  readonly host: string;
  readonly port: number;
}

const TOOLS: Readonly<Record<string, string>> = {
  aws: "the AWS CLI 2 (https://docs.aws.amazon.com/cli/latest/userguide/getting-started-install.html)",
  "session-manager-plugin":
    "the Session Manager plugin (https://docs.aws.amazon.com/systems-manager/latest/userguide/session-manager-working-with-install-plugin.html)",
};

/** The tools for a tunnel that are not on PATH, each with a link to its installation. */
export function missingTools(): readonly string[] {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return Object.entries(TOOLS)
    .filter(([name]) => !folders.some((folder) => folder !== "" && existsSync(join(folder, name))))
    .map(([, text]) => text);
}

const OPENED = /\bPort (\d+) opened for session/i;
const OPENING_MILLISECONDS = 15_000;
/** How long a bastion may take before the next one is tried too. */
const HEAD_START_MILLISECONDS = 3_000;
const ENDING_MILLISECONDS = 3_000;

export class Session {
  /** On this machine. */
  readonly place: Place;
  readonly close: () => Promise<void>;
  private readonly child: ChildProcess;

  private constructor(port: number, child: ChildProcess, ended: Promise<unknown>) {
    // The plugin listens on "localhost", which may be IPv4 or IPv6.
    this.place = { host: "localhost", port };
    this.child = child;
    this.close = () => endGroup(child, ended);
  }

  get isOpen(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /**
   * Uses the first bastion that opens a port: a session to one in a lost zone may hang instead of failing. Rejects with
   * ExpectedError, which quotes the AWS CLI.
   */
  static async open(target: SessionTarget): Promise<Session> {
    const decided = new AbortController();
    const attempts: Promise<Session>[] = [];
    for (const bastion of target.bastions) {
      if (decided.signal.aborted) break;
      attempts.push(Session.openThrough(bastion, target, decided));
      await Promise.race([Promise.allSettled(attempts), sleep(HEAD_START_MILLISECONDS, undefined, { ref: false })]);
    }
    // Waits for the other attempts to end, so that no process is left behind.
    await Promise.allSettled(attempts);
    return await Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
  }

  private static async openThrough(bastion: string, target: SessionTarget, decided: AbortController): Promise<Session> {
    const parameters = { host: [target.host], portNumber: [String(target.port)], localPortNumber: ["0"] };
    const child = spawn(
      "aws",
      [
        ...["ssm", "start-session", "--region", target.region, "--target", bastion],
        ...["--document-name", target.document, "--parameters", JSON.stringify(parameters)],
      ],
      // In its own process group, so that the CLI and the plugin that it starts can be ended together. Jest replaces process.env, so it is passed on.
      { env: process.env, stdio: ["ignore", "pipe", "pipe"], detached: true },
    );
    const ended = once(child, "exit").catch(() => undefined);
    try {
      const port = await openedPort(child, decided.signal);
      decided.signal.throwIfAborted();
      decided.abort();
      return new Session(port, child, ended);
    } catch (error) {
      await endGroup(child, ended);
      throw error;
    }
  }
}

/** The port that the plugin opened. Later output is read and dropped, because a full pipe would block the plugin. */
function openedPort(child: ChildProcess, signal: AbortSignal): Promise<number> {
  return new Promise((resolve, reject) => {
    let printed = "";
    const fail = (what: string) => {
      clearTimeout(timer);
      const said = printed.trim().split("\n").at(-1) ?? "";
      reject(
        new ExpectedError(
          `aws ssm start-session ${what}${said === "" ? "" : `: ${said}`}; check that the role may open sessions (${spellDocs("docs/guides/iam.md")}), and that the bastion is running`,
        ),
      );
    };
    const timer = setTimeout(
      () => fail(`opened no port within ${OPENING_MILLISECONDS / 1000} s`),
      OPENING_MILLISECONDS,
    );
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding("utf8").on("data", (text: string) => {
        printed = `${printed}${text}`.slice(-4096);
        const port = OPENED.exec(printed)?.[1];
        if (port === undefined) return;
        clearTimeout(timer);
        resolve(Number(port));
      });
    }
    child.once("error", ({ message }) => fail(`could not be started (${message})`));
    signal.addEventListener("abort", () => fail("was cancelled"));
    child.once("close", (code) => fail(`exited with code ${code}`));
  });
}

/** Interrupts first, so that the plugin can close the session in AWS, and kills what still runs after that. */
async function endGroup(child: ChildProcess, ended: Promise<unknown>): Promise<void> {
  signalGroup(child, "SIGINT");
  const timer = setTimeout(() => signalGroup(child, "SIGKILL"), ENDING_MILLISECONDS);
  await ended;
  clearTimeout(timer);
  // The plugin may still run after the CLI has exited.
  signalGroup(child, "SIGKILL");
}

function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  // The group may have no process left.
  if (pid !== undefined) attempt(() => process.kill(-pid, signal));
}
