/**
 * Times the installed package's `gate` command as whole processes, on a state and with a baseline, and compares it with
 * checkov and with a preview.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, showProgressLine } from "../../cli/lib/terminal";
import { ensureCheckovInstalled, runCheckov, writeCheckovInput } from "./checkov";
import { computeMinMedianMax, timeNodeProcess } from "./process-run";
import { recordStagingState } from "./recorded-staging";
import { renderTimingTable } from "./timing-table";

const START = join("node_modules", "palisade", "dist", "cli", "start.mjs");
/**
 * The benchmark's goals. A speedup is checkov's time divided by the gate's, and the overhead is the gate's time divided
 * by a preview's.
 */
const MIN_SPEEDUP = 5;
const MIN_SPEEDUP_WITH_BASELINE = 3;
const MAX_OVERHEAD = 1.2;

export async function benchmarkGate(runs: number): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-gate-"));
  try {
    return await compare(folder, runs);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Creates a project with the packed package and the sample `staging`, and returns its folder. The package is measured
 * because a pull request's workflow runs the package, not a checkout.
 */
function installProject(folder: string): string {
  showProgressLine("packing and installing the package, about a minute ...");
  const project = join(folder, "project");
  const npm = (cwd: string, ...args: readonly string[]): string =>
    execFileSync("npm", [...args, "--silent"], { cwd, encoding: "utf8" }).trim();
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  writeFileSync(join(project, ".npmrc"), "yes=false\n");
  for (const file of ["index.ts", "Pulumi.yaml"])
    cpSync(join(PALISADE_ROOT, "examples", "minimal", file), join(project, file));
  for (const path of ["Pulumi.staging.yaml", "policy/config"])
    cpSync(join(PALISADE_ROOT, path), join(project, path), { recursive: true });
  npm(project, "install", "--ignore-scripts", join(folder, npm(PALISADE_ROOT, "pack", "--pack-destination", folder)));
  return project;
}

async function compare(folder: string, runs: number): Promise<string> {
  const state = join(folder, "state.json");
  const baseline = join(folder, "baseline.json");
  const resources = join(folder, "checkov");
  const project = installProject(folder);
  const run = (...args: readonly string[]) => timeNodeProcess([START, ...args], {}, project);
  const time = async (...args: readonly string[]) => (await run(...args)).milliseconds;
  const staging = await recordStagingState();
  writeFileSync(state, JSON.stringify({ version: 3, deployment: staging.deployment }));
  writeFileSync(baseline, JSON.stringify((await run("gate", "staging", "--format", "json")).output));
  const version = ensureCheckovInstalled();
  if (version !== undefined) writeCheckovInput(resources, staging);

  const previews: number[] = [];
  const compared: number[] = [];
  const states: number[] = [];
  const checkov: number[] = [];
  const changed: number[] = [];
  const program = join(project, "index.ts");
  const source = readFileSync(program, "utf8");
  const timeGate = () =>
    time("gate", "staging", "--baseline", baseline, "--reports", join(folder, "reports"), "--format", "json");
  for (let round = 0; round <= runs; round++) {
    showProgressLine(`preview, gate and checkov, round ${round} of ${runs} ...`);
    previews.push(await time("preview", "staging", "--json"));
    compared.push(await timeGate());
    states.push(await time("gate", "--state", state, "--format", "json"));
    if (version !== undefined) checkov.push(runCheckov(resources).milliseconds);
  }
  for (let round = 0; round < runs; round++) {
    showProgressLine(`the gate with a changed program, round ${round + 1} of ${runs} ...`);
    writeFileSync(program, `${source}// Change ${round}\n`);
    changed.push(await timeGate());
  }
  // The first round only fills caches, so its times are dropped.
  for (const times of [previews, compared, states, checkov]) times.shift();

  const divide = (a: readonly number[], b: readonly number[]) =>
    (computeMinMedianMax(a).median / computeMinMedianMax(b).median).toFixed(2);
  return `${[
    formatHeading("The gate: whole processes, start to exit, in turn (ms)"),
    renderTimingTable([
      ["preview staging", previews],
      ["gate staging --baseline --reports", compared],
      ["the same with a changed program", changed],
      ["gate --state FILE", states],
      ...(version === undefined ? [] : [[`checkov ${version}, same resources`, checkov] as const]),
    ]),
    `With a baseline the gate takes ${divide(compared, previews)} times a preview (goal: at most ${MAX_OVERHEAD}).`,
    version === undefined
      ? "checkov could not be installed: it needs Python 3 and PyPI."
      : `With a baseline it is ${divide(checkov, compared)} times as fast as checkov (goal: at least ${MIN_SPEEDUP_WITH_BASELINE}).\nOn a state it is ${divide(checkov, states)} times as fast as checkov (goal: at least ${MIN_SPEEDUP}).`,
  ].join("\n")}\n`;
}
