/** Asks the Pulumi engine's own analysis, with the pack in the SDK's runner. Secrets of a state pass through a pipe only. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import type { PulumiStateForPolicies } from "../../../cli/evaluate/evaluator";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { parseStackAndProject } from "../../../model/state";
import { getOrCompute } from "../../../policy/stack/stack";
import { writeMockPlugins } from "../../rigs/engine/mock-plugins";
import { exportedState } from "./exported-state";

const PROGRAM = join(PALISADE_ROOT, ".palisade", "tools", "engine-evaluator");

export interface Violation {
  readonly policy: string;
  readonly urn: string;
  readonly level: string;
  readonly severity: string;
  readonly message: string;
}

export interface Answer {
  /** Whether the engine would stop a deployment. */
  readonly stops: boolean;
  readonly violations: readonly Violation[];
}

/**
 * Evaluates any number of states, with one process for each stack name. In a preview or an update, Pulumi's language
 * host for Node.js starts the pack with the stack's name in PULUMI_NODEJS_STACK (`RunPlugin` of
 * pulumi-language-nodejs). The engine's analysis of a state passes no name, so the rig sets that variable.
 */
export class EngineEvaluator {
  private readonly args: readonly string[];
  private readonly processes = new Map<string, EvaluatorProcess>();

  /** `levels`: file of the policies' levels, as `--policy-pack-config` names it. `pack`: the pack's folder. */
  constructor(levels?: string, pack: string = join(PALISADE_ROOT, "policy")) {
    this.args = [pack, ...(levels === undefined ? [] : [levels])];
  }

  /** Evaluates one state at a time. Throws if the engine could not analyze it. */
  async analyze(state: PulumiStateForPolicies): Promise<Answer> {
    const { stack = "" } = parseStackAndProject(state.deployment.resources[0]?.urn ?? "") ?? {};
    return getOrCompute(this.processes, stack, () => new EvaluatorProcess(this.args, stack)).analyze(state);
  }

  async close(): Promise<void> {
    await Promise.all([...this.processes.values()].map((one) => one.close()));
  }
}

/** One process with one runner, for the states of one stack; `close` ends it. */
class EvaluatorProcess {
  private readonly folder: string;
  private readonly child: ChildProcessWithoutNullStreams;
  private readonly answers: AsyncIterator<string>;
  private readonly ended: Promise<void>;
  private said = "";

  constructor(args: readonly string[], stack: string) {
    if (!existsSync(PROGRAM)) {
      throw new Error(
        ".palisade/tools/engine-evaluator: is not there; build it with node dev/tools/build.mjs engine-evaluator",
      );
    }
    this.folder = mkdtempSync(join(tmpdir(), "palisade-engine-"));
    const standIns = join(this.folder, "stand-ins");
    writeMockPlugins(standIns, PROGRAM);
    this.child = spawn(PROGRAM, args, {
      env: {
        ...process.env,
        PATH: [standIns, process.env["PATH"]].join(delimiter),
        PULUMI_HOME: join(this.folder, "home"),
        PULUMI_NODEJS_STACK: stack,
        PULUMI_IGNORE_AMBIENT_PLUGINS: "",
        PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      },
    });
    this.child.stderr.on("data", (data: Buffer) => {
      this.said += data.toString();
    });
    // That it has ended is told by the answer that does not come.
    this.child.stdin.on("error", () => undefined);
    this.ended = new Promise((resolve, reject) => {
      this.child.on("error", reject);
      this.child.on("close", () => resolve());
    });
    this.answers = createInterface({ input: this.child.stdout })[Symbol.asyncIterator]();
  }

  /** One state at a time: the next answer is this state's. Throws where the engine could not analyse it. */
  async analyze(state: PulumiStateForPolicies): Promise<Answer> {
    this.child.stdin.write(`${JSON.stringify(exportedState(state))}\n`);
    const { done, value } = await this.answers.next();
    if (done === true) {
      await this.ended;
      throw new Error(`engine-evaluator: ended without an answer; ${this.said.trim()}`);
    }
    const { failure, ...answer } = JSON.parse(value) as Answer & { readonly failure?: string };
    if (failure !== undefined) throw new Error(`engine-evaluator: ${failure}`);
    return answer;
  }

  async close(): Promise<void> {
    this.child.stdin.end();
    await this.ended;
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** An engine for all tests of the group that calls this. */
export function engineOfGroup(): () => EngineEvaluator {
  let engine: EngineEvaluator | undefined;
  beforeAll(() => {
    engine = new EngineEvaluator();
  });
  afterAll(async () => {
    await engine?.close();
  });
  return () => {
    if (engine === undefined) throw new Error("engine-evaluator: asked before the tests of its group");
    return engine;
  };
}
