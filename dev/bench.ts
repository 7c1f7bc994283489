/**
 * The `bench` command runs the benchmarks and only prints their figures. This file also times previews as whole
 * processes, alternating with the same program under Pulumi's own mocks.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { ExitCode, ExpectedError } from "../cli/lib/exit";
import { PALISADE_ROOT } from "../cli/lib/root";
import { clearProgressLine, formatHeading, renderTerminalTable, showProgressLine } from "../cli/lib/terminal";
import { listReleasedSampleArguments, locateReleasedSample } from "../test/support/stack/released-samples";
import { benchmarkAmiUpload } from "./bench/ami";
import { benchmarkApplicationPreviews } from "./bench/applications";
import { benchmarkBackups } from "./bench/backups";
import { benchmarkEngine } from "./bench/engine";
import { benchmarkGate } from "./bench/gate";
import { benchmarkLargeInputs } from "./bench/large-inputs";
import { buildLargeStackFile } from "./bench/large-stack";
import { type MachineConfigTimes, measureMachineConfigTimes } from "./bench/machine-configs";
import { BENCH_PARTS, type BenchPart } from "./bench/parts";
import { benchmarkPolicies } from "./bench/policies";
import { computeMinMedianMax, type TimedProcessResult, timeNodeProcess } from "./bench/process-run";
import { benchmarkReachability } from "./bench/reachability";
import { benchmarkRollout } from "./bench/rollout";
import { benchmarkStateUploads } from "./bench/state-traffic";

/** The approximate number of resources of the large stack, for which the goal of 1 ms a resource is set. */
const LARGE_STACK_RESOURCES = 5000;
/** The minimum number of runs for timing a machine configuration, which takes only a few milliseconds. */
const MACHINE_CONFIG_RUNS = 15;
/** The number of resources in the sample `staging`, besides its worker pools. */
const RESOURCES_BESIDE_POOLS = 290;

interface PreviewOutput {
  readonly resources: number;
  readonly peakMemoryMiB: number;
  readonly timings: Readonly<Record<string, number>>;
}

interface TimedCommand {
  readonly title: string;
  readonly args: readonly string[];
}

/** Runs all benchmarks, or the part that `--only` names, and prints their reports. Returns the exit code. */
export async function runBenchmarks(options: { readonly runs: string; readonly only?: BenchPart }): Promise<number> {
  const runs = parseRunCount(options.runs);
  const parts: Readonly<Record<BenchPart, () => Promise<string>>> = {
    previews: () => benchmarkPreviews(runs),
    applications: () => benchmarkApplicationPreviews(runs),
    "machine-configs": async () => {
      showProgressLine("machine configurations ...");
      return renderMachineConfigReport(await measureMachineConfigTimes(Math.max(runs, MACHINE_CONFIG_RUNS)));
    },
    inputs: async () => benchmarkLargeInputs(runs),
    policies: () => benchmarkPolicies(runs),
    gate: () => benchmarkGate(runs),
    reachability: async () => benchmarkReachability(runs),
    backups: benchmarkBackups,
    engine: () => benchmarkEngine(runs),
    state: benchmarkStateUploads,
    ami: benchmarkAmiUpload,
    rollout: benchmarkRollout,
  };
  for (const part of options.only === undefined ? BENCH_PARTS : [options.only]) {
    const text = await parts[part]().finally(clearProgressLine);
    process.stdout.write(text);
  }
  return ExitCode.passed;
}

async function benchmarkPreviews(runs: number): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-"));
  try {
    const large = join(folder, "Pulumi.bench.yaml");
    const staging = readFileSync(locateReleasedSample("staging"), "utf8");
    writeFileSync(large, buildLargeStackFile(staging, LARGE_STACK_RESOURCES - RESOURCES_BESIDE_POOLS));
    const commands = listTimedCommands(large);
    const measured = new Map(commands.map((command) => [command, [] as TimedProcessResult[]]));
    // The commands take turns, so that the machine's load affects all of them alike. The first round fills the compile
    // caches, and isn't counted.
    for (let round = 0; round <= runs; round++) {
      for (const [command, results] of measured) {
        showProgressLine(`round ${round} of ${runs}: ${command.title} ...`);
        const run = await timeNodeProcess(command.args);
        if (round > 0) results.push(run);
      }
    }
    return renderPreviewReport(runs, [...measured]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
    rmSync(join(PALISADE_ROOT, ".palisade", "bench"), { recursive: true, force: true });
  }
}

function parseRunCount(text: string): number {
  if (/^[1-9]\d?$/.test(text)) return Number(text);
  throw new ExpectedError(`--runs: must be a whole number from 1 to 99, got ${JSON.stringify(text)}`, {
    next: "write for example 5",
  });
}

function listTimedCommands(large: string): readonly TimedCommand[] {
  const preview = (...rest: readonly string[]) => [
    join(PALISADE_ROOT, "cli", "start.mjs"),
    "preview",
    "--json",
    ...rest,
  ];
  const mocks = (...rest: readonly string[]) => [
    "--require",
    join(PALISADE_ROOT, "cli", "loader.cjs"),
    join(PALISADE_ROOT, "dev", "bench", "mocked-program.ts"),
    ...rest,
  ];
  return [
    { title: "preview staging", args: preview(...listReleasedSampleArguments("staging")) },
    { title: "staging under Pulumi's mocks", args: mocks("staging") },
    { title: "preview prod", args: preview(...listReleasedSampleArguments("prod")) },
    { title: "prod under Pulumi's mocks", args: mocks("prod") },
    { title: "preview of many pools", args: preview("bench", "--config", large) },
    { title: "many pools under Pulumi's mocks", args: mocks("bench", large) },
  ];
}

function renderPreviewReport(
  runs: number,
  measured: readonly (readonly [TimedCommand, readonly TimedProcessResult[]])[],
): string {
  const rows = measured.map(([{ title }, results]) => {
    const { min, median, max } = computeMinMedianMax(results.map(({ milliseconds }) => milliseconds));
    const outputs = results.map(({ output }) => output as PreviewOutput);
    const resources = outputs[0]?.resources ?? 0;
    const peak = computeMinMedianMax(outputs.map(({ peakMemoryMiB }) => peakMemoryMiB)).max;
    return [title, resources, ...[min, median, max].map(Math.round), (median / resources).toFixed(2), peak].map(String);
  });
  const phases = measured
    .filter(([{ title }]) => title.startsWith("preview"))
    .map(([{ title }, results]) => [title, ...listPhaseMedians(results)]);
  return `${[
    `${runs} runs of each in turn, whole processes; ${cpus()[0]?.model.trim() ?? "unknown processor"}, ${availableParallelism()} cores, Node ${process.versions.node}`,
    formatHeading("Start to exit (ms), and the peak of memory (MiB)"),
    renderTerminalTable(
      [
        { title: "COMMAND", width: 33 },
        { title: "COUNT", width: 8 },
        { title: "MIN", width: 7 },
        { title: "MEDIAN", width: 8 },
        { title: "MAX", width: 7 },
        { title: "PER ONE", width: 9 },
        { title: "PEAK", width: 8 },
      ],
      rows,
    ),
    formatHeading("Where the time goes (ms, median)"),
    renderTerminalTable(
      [
        { title: "COMMAND", width: 33 },
        ...PHASES.map((phase) => ({ title: phase.toUpperCase(), width: 9 })),
        { title: "REST", width: 9 },
      ],
      phases,
    ),
    "start: process and modules; rest: rendering, files and exit.",
  ].join("\n")}\n`;
}

function renderMachineConfigReport(times: MachineConfigTimes | undefined): string {
  if (times === undefined) return "\nMachine configurations: talosctl is not built; npm run test:talos builds it.\n";
  const rows = Object.entries(times).map(([who, values]) => {
    const { min, median, max } = computeMinMedianMax(values);
    return [
      who === "ours" ? "one configuration" : "one talosctl gen config process",
      ...[min, median, max].map(formatMilliseconds),
    ];
  });
  const ratio = computeMinMedianMax(times.talosctl).median / computeMinMedianMax(times.ours).median;
  return `${[
    formatHeading("Machine configurations (ms)"),
    renderTerminalTable(
      [
        { title: "WHAT", width: 33 },
        { title: "MIN", width: 8 },
        { title: "MEDIAN", width: 8 },
        { title: "MAX", width: 8 },
      ],
      rows,
    ),
    `${ratio.toFixed(0)} times faster, by the medians.`,
  ].join("\n")}\n`;
}

function formatMilliseconds(milliseconds: number): string {
  return milliseconds.toFixed(2);
}

const PHASES = ["start", "plan", "record", "judge"] as const;

/** Returns the median milliseconds of each phase of a preview, followed by the rest of the process's time. */
function listPhaseMedians(results: readonly TimedProcessResult[]): readonly string[] {
  const median = (phase: (typeof PHASES)[number]) =>
    computeMinMedianMax(results.map(({ output }) => (output as PreviewOutput).timings[phase] ?? 0)).median;
  const parts = PHASES.map(median);
  const total = computeMinMedianMax(results.map(({ milliseconds }) => milliseconds)).median;
  const rest = total - parts.reduce((sum, part) => sum + part, 0);
  return [...parts, rest].map((part) => String(Math.round(part)));
}
