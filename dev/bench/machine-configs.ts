/** Compares Palisade's machine configurations with `talosctl gen config`, in turn. Milliseconds for one configuration, and for one process. */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { loadEnvironment } from "../../cli/lib/environment";
import { ExpectedError } from "../../cli/lib/exit";
import { ROOT } from "../../cli/lib/root";
import { renderMachineConfig } from "../../model/machine/documents";
import { allMachines } from "../../model/machine/plan";
import { renderBundle } from "../../pki/bundle-yaml";
import { newBundle } from "../../pki/new-bundle";

const TALOSCTL = join(ROOT, ".palisade", "tools", "talosctl");
/** Configurations for one figure, because the time for a single one is too short to measure. */
const REPEATS = 20;

export interface MachineConfigTimes {
  /** Average for one configuration over all nodes of both environments. Documents that nodes share are built again for each. */
  readonly ours: readonly number[];
  /** One talosctl process for one configuration, from start to exit. */
  readonly talosctl: readonly number[];
}

/** Undefined if talosctl isn't built (npm run test:talos builds it). */
export async function machineConfigTimes(runs: number): Promise<MachineConfigTimes | undefined> {
  if (!existsSync(TALOSCTL)) return undefined;
  const bundle = await newBundle(new Date());
  const secrets = renderBundle(bundle);
  const plans = ["staging", "prod"].map((environment) => loadEnvironment({ environment }).plan.machines);
  const ours: number[] = [];
  const talosctl: number[] = [];
  for (let round = 0; round <= runs; round++) {
    const start = performance.now();
    let rendered = 0;
    for (let repeat = 0; repeat < REPEATS; repeat++) {
      for (const machines of plans) {
        // A new cluster object, so that nothing cached from an earlier round is used.
        const cluster = structuredClone(machines.cluster);
        for (const node of allMachines(machines)) {
          renderMachineConfig(cluster, node, bundle);
          rendered++;
        }
      }
    }
    const perConfig = (performance.now() - start) / rendered;
    const process = await talosctlRun(secrets);
    // The first round warms both up.
    if (round > 0) {
      ours.push(perConfig);
      talosctl.push(process);
    }
  }
  return { ours, talosctl };
}

/** Passes the bundle through a shell's pipe. Node would pass a socket, and /dev/stdin can't be opened then. */
async function talosctlRun(secrets: string): Promise<number> {
  const args = ["gen", "config", "bench", "https://api.bench.internal:6443", "--with-secrets", "/dev/stdin"];
  const more = ["--with-docs=false", "--with-examples=false", "--output-types", "controlplane", "-o", "-"];
  const child = spawn("sh", ["-c", 'cat | "$0" "$@"', TALOSCTL, ...args, ...more], {
    stdio: ["pipe", "ignore", "ignore"],
  });
  const start = performance.now();
  child.stdin.end(secrets);
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", resolve);
  });
  if (code !== 0) throw new ExpectedError(`talosctl gen config: must exit with 0, got ${code}; run npm run test:talos`);
  return performance.now() - start;
}
