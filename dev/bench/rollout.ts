/** Replaces simulated workers with the real `reconcile` code on a fake clock, with and without `surge`. */
import { formatHeading, renderTerminalTable, showProgressLine } from "../../cli/lib/terminal";
import { estimateRolloutMinutes } from "../../model/change/rollout-time";
import { SimulatedRollout } from "../../test/operations/simulated-rollout";

/** 500 workers are the largest pool. */
const POOLS = [
  { size: 100, surges: [undefined, 10, 25] },
  { size: 500, surges: [25] },
] as const;

export async function benchmarkRollout(): Promise<string> {
  const rows: string[][] = [];
  for (const { size, surges } of POOLS)
    for (const waitsForHook of [true, false])
      for (const surge of surges) rows.push(await measureRollout(size, surge, waitsForHook));
  const titles = ["WORKERS", "WAITS", "SURGE", "MINUTES", "ESTIMATE", "PEAK", "CALLS", "NODES", "THROTTLED"];
  return `${[
    formatHeading("Rollouts of simulated workers"),
    renderTerminalTable(
      titles.map((title) => ({ title, width: 10 })),
      rows,
    ),
    "WAITS: whether a batch waits for the termination hook. PEAK: the most instances at once.",
    "For each worker: the CALLS to AWS and Kubernetes, the NODES in lists, and the THROTTLED reads of ELB.",
  ].join("\n")}\n`;
}

async function measureRollout(size: number, surge: number | undefined, waitsForHook: boolean): Promise<string[]> {
  showProgressLine(`rollout of ${size} workers with surge ${surge ?? "unset"} ...`);
  // Each worker has ten pods, all behind disruption budgets.
  const applications = Array.from({ length: size }, (_, index) => ({
    name: `app${index}`,
    replicas: 10,
    maxUnavailable: 1,
  }));
  const pools = [{ name: "general", size, surge }];
  const { fleet, minutes, alarms, counts } = await SimulatedRollout.run({ seed: 1, pools, applications, waitsForHook });
  const problems = [...fleet.violations, ...alarms];
  if (counts.timeouts > 0) problems.push(`${counts.timeouts} requests missed their deadline`);
  if (!fleet.isSettled) problems.push("it did not end");
  if (problems.length > 0) throw new Error(`the simulated rollout failed: ${problems.join("; ")}`);
  const groups = fleet.groups.map((group) => ({ zone: group.zone, size: group.size, max: group.size, surge }));
  const totals = [minutes, estimateRolloutMinutes(groups, "size"), fleet.mostInstances];
  const perWorker = [counts.calls, counts.listedNodes, counts.throttled].map((count) => (count / size).toFixed(1));
  return [size, waitsForHook ? "yes" : "no", surge ?? "unset", ...totals, ...perWorker].map(String);
}
