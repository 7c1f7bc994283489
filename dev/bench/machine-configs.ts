/** Times Palisade's rendering of one machine configuration and one `talosctl gen config` process, in turn. */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { loadEnvironment } from "../../cli/lib/environment";
import { ExpectedError } from "../../cli/lib/exit";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { renderMachineConfig } from "../../model/machine/documents";
import { listAllMachinePlans } from "../../model/machine/plan";
import { renderBundle } from "../../pki/bundle-yaml";
import { generateSecretsBundle } from "../../pki/new-bundle";
import { selectReleasedSample } from "../../test/support/stack/released-samples";

const TALOSCTL = join(PALISADE_ROOT, ".palisade", "tools", "talosctl");
/**
 * How often all machine configurations are rendered for one figure, because a single rendering is too short to measure.
 */
const REPEATS = 20;

/** The measured times of the machine configuration benchmark, in milliseconds, with one value for each run. */
export interface MachineConfigTimes {
  /**
   * Palisade's average time for one configuration, over all nodes of both environments. Documents that nodes share are
   * built again for each node.
   */
  readonly ours: readonly number[];
  /** The time of one talosctl process that generates one configuration, from start to exit. */
  readonly talosctl: readonly number[];
}

/**
 * Runs the machine configuration benchmark. Returns undefined if talosctl isn't built (`npm run test:talos` builds it).
 */
export async function measureMachineConfigTimes(runs: number): Promise<MachineConfigTimes | undefined> {
  if (!existsSync(TALOSCTL)) return undefined;
  const bundle = await generateSecretsBundle(new Date());
  const secrets = renderBundle(bundle);
  const plans = ["staging", "prod"].map(
    (environment) => loadEnvironment(selectReleasedSample(environment)).plan.machines,
  );
  const ours: number[] = [];
  const talosctl: number[] = [];
  for (let round = 0; round <= runs; round++) {
    const start = performance.now();
    let rendered = 0;
    for (let repeat = 0; repeat < REPEATS; repeat++) {
      for (const machines of plans) {
        // The cluster's plan is cloned, so that nothing that an earlier round has cached for it is used.
        const cluster = structuredClone(machines.cluster);
        for (const node of listAllMachinePlans(machines)) {
          renderMachineConfig(cluster, node, bundle);
          rendered++;
        }
      }
    }
    const perConfig = (performance.now() - start) / rendered;
    const talosctlMilliseconds = await timeTalosctl(secrets);
    // The first round only warms up Palisade and talosctl, and isn't counted.
    if (round > 0) {
      ours.push(perConfig);
      talosctl.push(talosctlMilliseconds);
    }
  }
  return { ours, talosctl };
}

/**
 * Runs `talosctl gen config`, and returns its time in milliseconds. The secrets bundle goes through a shell's pipe,
 * because Node would pass a socket, which can't be opened as /dev/stdin.
 */
async function timeTalosctl(secrets: string): Promise<number> {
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
  if (code !== 0)
    throw new ExpectedError(`talosctl gen config: must exit with 0, got ${code}`, { next: "run npm run test:talos" });
  return performance.now() - start;
}
