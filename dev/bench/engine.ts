/** Times previews on Pulumi's real engine and offline previews in turn, with the same program and policy pack. */
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compilePolicyPack } from "../../cli/commands/policy/policy-pack";
import { loadEnvironment } from "../../cli/lib/environment";
import { ROOT } from "../../cli/lib/root";
import { heading, progress } from "../../cli/lib/terminal";
import { type EngineRun, EngineStack, engineFailure } from "../../test/rigs/engine/engine-stack";
import { findPulumi } from "../../test/rigs/engine/pulumi-command";
import { processRun, spreadOf } from "./process-run";
import { spreads } from "./spreads";

const ENVIRONMENTS = ["staging", "prod"] as const;
const USAGE_HOOK = join(ROOT, "dev", "bench", "program-usage.cjs");

/** The measured times of the engine benchmark, in milliseconds. */
export interface EngineTimes {
  readonly version: string;
  readonly previews: readonly {
    readonly environment: string;
    /** The times of the offline preview's whole process, from start to exit. */
    readonly offline: readonly number[];
    /** The times of the engine's preview alone, without Palisade's code around it. */
    readonly engine: readonly number[];
    /** The Pulumi program's share of each engine preview, without the time that it waits for the engine or a plugin. */
    readonly own: readonly number[];
    readonly processor: readonly number[];
  }[];
  /** The times of the first `up` of staging, and of the preview after it. */
  readonly rehearsal: readonly number[];
}

/** Runs the engine benchmark. Returns undefined if the Pulumi CLI isn't built (`npm run test:engine` builds it). */
export async function engineTimes(runs: number): Promise<EngineTimes | undefined> {
  if (!existsSync(join(ROOT, ".palisade", "tools", "pulumi"))) return undefined;
  const pulumi = await findPulumi("tools");
  compilePolicyPack({ silent: true });
  const previews: EngineTimes["previews"][number][] = [];
  let rehearsal: readonly number[] = [];
  for (const environment of ENVIRONMENTS) {
    const folder = mkdtempSync(join(tmpdir(), "palisade-bench-engine-"));
    const stack = await EngineStack.create(folder, pulumi, loadEnvironment({ environment }).stackFile);
    try {
      const usage = join(folder, "usage.jsonl");
      const variables = { NODE_OPTIONS: `--require ${USAGE_HOOK}`, PALISADE_BENCH_USAGE: usage };
      const offline: number[] = [];
      const engine: number[] = [];
      for (let round = 0; round <= runs; round++) {
        progress(`${environment} on the engine, round ${round} of ${runs} ...`);
        const ours = await processRun([join(ROOT, "cli", "start.mjs"), "preview", environment, "--json"]);
        const theirs = measured(await stack.preview({ variables }));
        // The first round only fills caches, and isn't counted.
        if (round === 0) continue;
        offline.push(ours.milliseconds);
        engine.push(theirs);
      }
      const used = readFileSync(usage, "utf8").trim().split("\n").slice(1).map(usageOf);
      previews.push({
        environment,
        offline,
        engine,
        own: used.map(({ own }) => own),
        processor: used.map(({ processor }) => processor),
      });
      if (environment === "staging") {
        progress("rehearsal of staging: up, no change ...");
        rehearsal = [measured(await stack.up()), measured(await stack.preview())];
      }
    } finally {
      stack.remove();
    }
  }
  return { version: pulumi.version, previews, rehearsal };
}

function measured(run: EngineRun): number {
  if (!run.succeeded) throw engineFailure(run);
  return run.milliseconds;
}

function usageOf(line: string): { readonly own: number; readonly processor: number } {
  return JSON.parse(line) as { own: number; processor: number };
}

export function engineReport(times: EngineTimes | undefined): string {
  if (times === undefined) return "\nEngine: the Pulumi CLI is not built; npm run test:engine builds it.\n";
  const rows = times.previews.flatMap(({ environment, offline, engine, own, processor }) => [
    [`${environment}, offline, whole process`, offline] as const,
    [`${environment}, the engine's preview`, engine] as const,
    ["  of that, the program itself", own] as const,
    ["  and its processor time", processor] as const,
  ]);
  const ratios = times.previews.map(({ environment, offline, engine }) => {
    const ratio = spreadOf(engine).median / spreadOf(offline).median;
    return `${environment}: offline ${ratio.toFixed(1)} times faster, by the medians.`;
  });
  const [up = 0, again = 0] = times.rehearsal;
  return `${[
    heading(`Pulumi ${times.version}, with the policy pack and simulated providers (ms)`),
    spreads(rows),
    ...ratios,
    `Rehearsal of staging: up ${(up / 1000).toFixed(1)} s, no change ${(again / 1000).toFixed(1)} s.`,
  ].join("\n")}\n`;
}
