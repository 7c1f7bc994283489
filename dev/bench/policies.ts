/**
 * Times the whole policy pack, in this process and as a gate on a large stack, and compares its findings with
 * checkov's.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { evaluatePoliciesOnState, type PulumiStateForPolicies } from "../../cli/evaluate/evaluator";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { formatHeading, renderTerminalTable, showProgressLine } from "../../cli/lib/terminal";
import { POLICIES } from "../../policy/catalog";
import { locateReleasedSample } from "../../test/support/stack/released-samples";
import { type CheckovFinding, ensureCheckovInstalled, runCheckov, writeCheckovInput } from "./checkov";
import { enlargeStateWithCopies } from "./copied-state";
import { buildLargeStackFile } from "./large-stack";
import { PLANTED_DEFECTS, STACK_WITH_PLANTED_DEFECTS } from "./planted-defects";
import { computeMinMedianMax, timeNodeProcess } from "./process-run";
import { recordStagingState } from "./recorded-staging";
import { renderTimingTable } from "./timing-table";

/** The minimum number of runs for timing the pack in this process, which takes only a fraction of a second. */
const MIN_EVALUATION_RUNS = 15;
/** The number of worker pool resources that brings the sample `staging` to about 5,000 resources. */
const LARGE_POOL_RESOURCES = 4710;
const START = join(PALISADE_ROOT, "cli", "start.mjs");
const PEAK_HOOK = join(PALISADE_ROOT, "dev", "bench", "peak-memory.cjs");

export async function benchmarkPolicies(runs: number): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "palisade-bench-policies-"));
  try {
    const staging = await recordStagingState();
    return [
      measureInProcess(staging, Math.max(runs, MIN_EVALUATION_RUNS)),
      measureGrowth(staging),
      await measureLargeStack(folder, runs),
      `${comparePlantedDefects(folder)}\n`,
    ].join("\n");
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Times the policy pack on a state in this process. The state is copied for each round, because policies cache their
 * results by its objects.
 */
function measureInProcess(state: PulumiStateForPolicies, rounds: number): string {
  const text = JSON.stringify(state);
  const milliseconds: number[] = [];
  for (let round = 0; round <= rounds; round++) {
    showProgressLine(`evaluating staging, round ${round} of ${rounds} ...`);
    const fresh = JSON.parse(text) as PulumiStateForPolicies;
    const start = performance.now();
    evaluatePoliciesOnState(fresh);
    // The first round includes compilation, and isn't counted.
    if (round > 0) milliseconds.push(performance.now() - start);
  }
  const resources = state.deployment.resources.length;
  const each = (computeMinMedianMax(milliseconds).median * 1000) / resources / POLICIES.length;
  return [
    formatHeading(`The whole pack of ${POLICIES.length} policies in one process (ms)`),
    renderTimingTable([[`staging, ${resources} resources`, milliseconds]]),
    `${each.toFixed(1)} microseconds for one policy and resource, by the median.`,
  ].join("\n");
}

/** The numbers of resources of the growing states. The time for each resource must stay the same. */
const SIZES = [4_000, 8_000, 40_000];

function measureGrowth(state: PulumiStateForPolicies): string {
  const rows = SIZES.map((size) => {
    showProgressLine(`evaluating ${size} resources ...`);
    const large = enlargeStateWithCopies(state, size);
    const start = performance.now();
    evaluatePoliciesOnState(large);
    const seconds = (performance.now() - start) / 1000;
    const perResource = ((seconds * 1000) / size).toFixed(2);
    return [String(size), seconds.toFixed(1), perResource, String(Math.round(process.memoryUsage().rss / 2 ** 20))];
  });
  return [
    formatHeading("What more resources cost, in one process"),
    renderTerminalTable(
      [
        { title: "RESOURCES", width: 10 },
        { title: "SECONDS", width: 8 },
        { title: "MS EACH", width: 8 },
        { title: "MIB", width: 6 },
      ],
      rows,
    ),
  ].join("\n");
}

/** Times the gate on an exported state, and finds the peak memory of its processes. */
async function measureLargeStack(folder: string, runs: number): Promise<string> {
  const file = join(folder, "Pulumi.bench.yaml");
  writeFileSync(file, buildLargeStackFile(readFileSync(locateReleasedSample("staging"), "utf8"), LARGE_POOL_RESOURCES));
  const written = join(PALISADE_ROOT, ".palisade", "bench");
  try {
    showProgressLine("recording a stack of 5,000 resources ...");
    const { resources } = (await timeNodeProcess([START, "preview", "bench", "--config", file, "--json"])).output as {
      readonly resources: number;
    };
    const peaks = join(folder, "peaks");
    const milliseconds: number[] = [];
    for (let round = 1; round <= runs; round++) {
      showProgressLine(`gate over ${resources} resources, round ${round} of ${runs} ...`);
      const run = await timeNodeProcess([START, "gate", "--state", join(written, "state.json"), "--format", "json"], {
        NODE_OPTIONS: `--require ${JSON.stringify(PEAK_HOOK)}`,
        PALISADE_BENCH_PEAK: peaks,
      });
      milliseconds.push(run.milliseconds);
    }
    const peak = Math.max(...readFileSync(peaks, "utf8").trim().split("\n").map(Number));
    return [
      formatHeading("A large stack, start to exit (ms)"),
      renderTimingTable([[`gate --state, ${resources} resources`, milliseconds]]),
      `At most ${peak} MiB of memory.`,
    ].join("\n");
  } finally {
    rmSync(written, { recursive: true, force: true });
  }
}

/**
 * Returns a table that shows for each planted defect whether Palisade's policies and checkov find it on its resource.
 */
function comparePlantedDefects(folder: string): string {
  const version = ensureCheckovInstalled();
  if (version === undefined) return "checkov could not be installed: it needs Python 3 and PyPI.";
  writeCheckovInput(join(folder, "planted"), STACK_WITH_PLANTED_DEFECTS);
  const theirs = runCheckov(join(folder, "planted")).findings;
  const ours = evaluatePoliciesOnState(STACK_WITH_PLANTED_DEFECTS).findings;
  const rows = PLANTED_DEFECTS.map(({ item, resource, what }) => [
    item,
    what,
    ours.some(({ id, urn }) => id === item && urn.endsWith(`::${resource}`)) ? "found" : "missed",
    listFailedChecks(theirs, resource).join(" ") || "missed",
  ]);
  return [
    formatHeading("Planted defects"),
    renderTerminalTable(
      [
        { title: "ITEM", width: 8 },
        { title: "DEFECT", width: 46 },
        { title: "PALISADE", width: 10 },
        { title: `CHECKOV ${version}`, width: 16 },
      ],
      rows,
    ),
  ].join("\n");
}

/**
 * Lists checkov's failed checks on a resource, whatever they are about. checkov names resources like "aws_vpc.main" and
 * "Namespace.default.shop".
 */
function listFailedChecks(findings: readonly CheckovFinding[], resource: string): readonly string[] {
  const planted = STACK_WITH_PLANTED_DEFECTS.deployment.resources.find(({ urn }) => urn.endsWith(`::${resource}`));
  const { kind = "", metadata } = (planted?.inputs ?? {}) as { readonly kind?: string; readonly metadata?: Manifest };
  // checkov names a Kubernetes object by its `metadata.name`, not by the Pulumi resource's name.
  const name = metadata?.name ?? resource;
  return findings
    .filter((finding) => finding.resource.startsWith(kind) && finding.resource.endsWith(`.${name}`))
    .map(({ check }) => check);
}

interface Manifest {
  readonly name?: string;
}
