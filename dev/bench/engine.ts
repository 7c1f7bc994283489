/** Times previews on Pulumi's real engine and offline previews in turn, with the same program and policy pack. */
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, showProgressLine } from "../../cli/lib/terminal";
import { type EngineRun, EngineStack, engineFailure } from "../../test/rigs/engine/engine-stack";
import { findPulumi } from "../../test/rigs/engine/pulumi-command";
import { listReleasedSampleArguments, readReleasedSample } from "../../test/support/stack/released-samples";
import { computeMinMedianMax, timeNodeProcess } from "./process-run";
import { renderTimingTable } from "./timing-table";

const ENVIRONMENTS = ["staging", "prod"] as const;
const USAGE_HOOK = join(PALISADE_ROOT, "dev", "bench", "program-usage.cjs");

/** The measured times of the engine benchmark, in milliseconds. */
export interface EngineBenchmarkTimes {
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
  readonly lifecycle: readonly number[];
}

/** Runs the engine benchmark. Returns undefined if the Pulumi CLI isn't built (`npm run test:engine` builds it). */
export async function measureEngineTimes(runs: number): Promise<EngineBenchmarkTimes | undefined> {
  if (!existsSync(join(PALISADE_ROOT, ".palisade", "tools", "pulumi"))) return undefined;
  const pulumi = await findPulumi("tools");
  const previews: EngineBenchmarkTimes["previews"][number][] = [];
  let lifecycle: readonly number[] = [];
  for (const environment of ENVIRONMENTS) {
    const folder = mkdtempSync(join(tmpdir(), "palisade-bench-engine-"));
    const stack = await EngineStack.create(folder, pulumi, readReleasedSample(environment));
    try {
      const usage = join(folder, "usage.jsonl");
      const variables = { NODE_OPTIONS: `--require ${USAGE_HOOK}`, PALISADE_BENCH_USAGE: usage };
      const offline: number[] = [];
      const engine: number[] = [];
      for (let round = 0; round <= runs; round++) {
        showProgressLine(`${environment} on the engine, round ${round} of ${runs} ...`);
        const ours = await timeNodeProcess([
          join(PALISADE_ROOT, "cli", "start.mjs"),
          "preview",
          ...listReleasedSampleArguments(environment),
          "--json",
        ]);
        const theirs = requireDuration(await stack.preview({ variables }));
        // The first round only fills caches, and isn't counted.
        if (round === 0) continue;
        offline.push(ours.milliseconds);
        engine.push(theirs);
      }
      const used = readFileSync(usage, "utf8").trim().split("\n").slice(1).map(parseUsage);
      previews.push({
        environment,
        offline,
        engine,
        own: used.map(({ own }) => own),
        processor: used.map(({ processor }) => processor),
      });
      if (environment === "staging") {
        showProgressLine("lifecycle test of staging: up, no change ...");
        lifecycle = [requireDuration(await stack.up()), requireDuration(await stack.preview())];
      }
    } finally {
      stack.remove();
    }
  }
  return { version: pulumi.version, previews, lifecycle };
}

function requireDuration(run: EngineRun): number {
  if (!run.succeeded) throw engineFailure(run);
  return run.milliseconds;
}

function parseUsage(line: string): { readonly own: number; readonly processor: number } {
  return JSON.parse(line) as { own: number; processor: number };
}

export function renderEngineBenchmarkReport(times: EngineBenchmarkTimes | undefined): string {
  if (times === undefined) return "\nEngine: the Pulumi CLI is not built; npm run test:engine builds it.\n";
  const rows = times.previews.flatMap(({ environment, offline, engine, own, processor }) => [
    [`${environment}, offline, whole process`, offline] as const,
    [`${environment}, the engine's preview`, engine] as const,
    ["  of that, the program itself", own] as const,
    ["  and its processor time", processor] as const,
  ]);
  const ratios = times.previews.map(({ environment, offline, engine }) => {
    const ratio = computeMinMedianMax(engine).median / computeMinMedianMax(offline).median;
    return `${environment}: offline ${ratio.toFixed(1)} times faster, by the medians.`;
  });
  const [up = 0, again = 0] = times.lifecycle;
  return `${[
    formatHeading(`Pulumi ${times.version}, with the policy pack and simulated providers (ms)`),
    renderTimingTable(rows),
    ...ratios,
    `Rehearsal of staging: up ${(up / 1000).toFixed(1)} s, no change ${(again / 1000).toFixed(1)} s.`,
  ].join("\n")}\n`;
}
