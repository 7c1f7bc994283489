/**
 * Times the installed package's `gate` command as whole processes, on a state and on changed files, and compares it with
 * checkov and with a preview.
 */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, showProgressLine } from "../../cli/lib/terminal";
import { locateReleasedSample } from "../../test/support/stack/released-samples";
import { ensureCheckovInstalled, runCheckov, timeFirstCheckovRun, writeCheckovInput } from "./checkov";
import { installPackage, START } from "./installed-package";
import { computeMinMedianMax, timeNodeProcess } from "./process-run";
import { recordStagingState } from "./recorded-staging";
import { renderTimingTable } from "./timing-table";

/** The goal for the gate's time with a baseline, divided by a preview's. */
const MAX_OVERHEAD = 1.2;

/** A program that imports both SDKs as a whole, as real ones do. */
const PROGRAM_WITH_SDKS = `import * as aws from "@pulumi/aws";
import * as k8s from "@pulumi/kubernetes";
import { ApplicationNamespace, deploy } from "palisade";

export = async () => {
  const cluster = await deploy();
  const queue = new aws.sqs.Queue("orders", { kmsMasterKeyId: "alias/aws/sqs" }, { provider: cluster.aws });
  const opts = { ...cluster.kubernetes, dependsOn: new ApplicationNamespace("orders", { cluster }) };
  new k8s.core.v1.ConfigMap("orders", { metadata: { namespace: "orders" }, data: { queue: queue.url } }, opts);
  return cluster.outputs;
};
`;

interface Measurement {
  readonly title: string;
  /** Runs the command once, and returns its milliseconds. */
  readonly measure: () => Promise<number>;
  /** The goal for checkov's time divided by the command's. */
  readonly minSpeedup?: number;
  /** Whether the command has no caches of earlier runs, and is compared with such a run of checkov. */
  readonly isFirstRun?: boolean;
}

export async function benchmarkGate(runs: number): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-gate-"));
  try {
    return await compare(folder, runs);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Commits a project with the packed package and the sample `staging`, and returns its folder. The package is measured
 * because a pull request's workflow runs the package, not a checkout.
 */
function installProject(folder: string): string {
  const project = installPackage(folder);
  for (const file of ["index.ts", "Pulumi.yaml"])
    cpSync(join(PALISADE_ROOT, "examples", "minimal", file), join(project, file));
  // The gate fails the changed program unless the deploy role may create its queue.
  const stackFile = parseDocument(readFileSync(locateReleasedSample("staging"), "utf8"));
  const account = ["config", "palisade:account"];
  const queues = `arn:aws:sqs:${stackFile.getIn([...account, "region"])}:${stackFile.getIn([...account, "id"])}:orders-*`;
  stackFile.setIn([...account, "deployPermissions"], [{ actions: ["sqs:*"], resources: [queues] }]);
  writeFileSync(join(project, "Pulumi.staging.yaml"), stackFile.toString());
  cpSync(join(PALISADE_ROOT, "policy/config"), join(project, "policy/config"), { recursive: true });
  writeFileSync(join(project, ".gitignore"), "node_modules\n.palisade\n");
  const settings = ["user.name=bench", "user.email=bench@example.com", "commit.gpgSign=false"];
  for (const args of [["init"], ["add", "."], ["commit", "--no-verify", "--message", "Base"]])
    execFileSync("git", [...settings.flatMap((setting) => ["-c", setting]), ...args], { cwd: project, stdio: "pipe" });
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

  // Times the gate for a changed file. As in a pull request's job, .palisade/ has no result of an earlier type check.
  const timeChange = async (comparison: readonly string[], file: string, text?: string): Promise<number> => {
    const [path, cache] = [join(project, file), join(project, ".palisade", "type-check.json")];
    const [original, cached] = [readFileSync(path, "utf8"), readFileSync(cache)];
    writeFileSync(path, `${text ?? original}${file.endsWith(".ts") ? "//" : "#"} ${randomUUID()}\n`);
    rmSync(cache);
    const milliseconds = await time(
      "gate",
      "staging",
      ...comparison,
      "--reports",
      join(folder, "reports"),
      "--format",
      "json",
    );
    writeFileSync(path, original);
    writeFileSync(cache, cached);
    return milliseconds;
  };
  const listChanges = (comparison: readonly string[], stackFileGoal: number, programGoal: number) =>
    [
      {
        title: `gate ${comparison[0]}, stack file`,
        measure: () => timeChange(comparison, "Pulumi.staging.yaml"),
        minSpeedup: stackFileGoal,
      },
      {
        title: `gate ${comparison[0]}, program`,
        measure: () => timeChange(comparison, "index.ts", PROGRAM_WITH_SDKS),
        minSpeedup: programGoal,
      },
    ] as const;
  // All caches of Palisade and Node are in node_modules/.cache, which `npm ci` deletes. They are put back afterwards.
  const toFirstRun = (warm: Measurement): Measurement => ({
    ...warm,
    title: `${warm.title}, first run`,
    isFirstRun: true,
    measure: async () => {
      const [caches, saved] = [join(project, "node_modules", ".cache"), join(folder, "caches")];
      renameSync(caches, saved);
      const milliseconds = await warm.measure();
      rmSync(caches, { recursive: true });
      renameSync(saved, caches);
      return milliseconds;
    },
  });
  const preview = { title: "preview staging", measure: () => time("preview", "staging", "--json") };
  const checkov = {
    title: `checkov ${version}, same resources`,
    measure: async () => runCheckov(resources).milliseconds,
  };
  const firstCheckov = { title: `checkov ${version}, first run`, measure: async () => timeFirstCheckovRun(resources) };
  const withBaseline = listChanges(["--baseline", baseline], 3, 1.5);
  const measurements: readonly Measurement[] = [
    preview,
    ...withBaseline,
    ...listChanges(["--against", "HEAD"], 2, 2),
    ...listChanges(["--against", "HEAD"], 1, 1).map(toFirstRun),
    { title: "gate --state", measure: () => time("gate", "--state", state, "--format", "json"), minSpeedup: 5 },
    ...(version === undefined ? [] : [checkov, firstCheckov]),
  ];
  const times = await measureInTurn(measurements, runs);

  const getMedian = (measurement: Measurement) => computeMinMedianMax(times.get(measurement) ?? []).median;
  const divide = (a: Measurement, b: Measurement) => (getMedian(a) / getMedian(b)).toFixed(2);
  const formatSpeedup = (one: Measurement) =>
    `  ${one.title}: ${divide(one.isFirstRun ? firstCheckov : checkov, one)} (goal: at least ${one.minSpeedup})`;
  return `${[
    formatHeading("The gate: whole processes, start to exit, in turn (ms)"),
    renderTimingTable([...times].map(([{ title }, values]) => [title, values])),
    `With a baseline the gate takes ${divide(withBaseline[0], preview)} times a preview (goal: at most ${MAX_OVERHEAD}).`,
    ...(version === undefined
      ? ["checkov could not be installed: it needs Python 3 and PyPI."]
      : ["Times as fast as checkov:", ...measurements.filter(({ minSpeedup }) => minSpeedup).map(formatSpeedup)]),
  ].join("\n")}\n`;
}

/** Returns the times of each measurement. An additional first round fills the compile caches, and isn't counted. */
async function measureInTurn(
  measurements: readonly Measurement[],
  runs: number,
): Promise<ReadonlyMap<Measurement, readonly number[]>> {
  const times = new Map<Measurement, number[]>(measurements.map((measurement) => [measurement, []]));
  for (let round = 0; round <= runs; round++) {
    for (const [{ title, measure }, values] of times) {
      showProgressLine(`round ${round} of ${runs}: ${title} ...`);
      const milliseconds = await measure();
      if (round > 0) values.push(milliseconds);
    }
  }
  return times;
}
