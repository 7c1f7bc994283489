/** Plans machines with patches, which are read and checked like those of a stack file. */
import { formatProblem } from "../../../../config/error";
import { readTalosPatches } from "../../../../config/talos/patches";
import { findPatchProblems } from "../../../../model/machine/patch-problems";
import type { MachinePlan } from "../../../../model/machine/plan";
import { createMinimalConfig, planMachinesForConfig, type TalosMinorVersion } from "./clusters";

export interface PatchesByTarget {
  readonly all?: readonly unknown[];
  readonly controlPlane?: readonly unknown[];
  readonly workers?: readonly unknown[];
  readonly pool?: readonly unknown[];
}

const plans = new Map<TalosMinorVersion, MachinePlan>();

/** Returns the plan of one control plane node and one pool with the patches, and the problems of the patches. */
export function planPatchedMachines(
  contract: TalosMinorVersion,
  { all, controlPlane, workers, pool }: PatchesByTarget,
): { readonly machines: MachinePlan; readonly problems: readonly string[] } {
  const { patches, problems } = readTalosPatches({
    talos: { version: `v${contract}.9`, patches: all, workerPatches: workers },
    controlPlane: { patches: controlPlane },
    workers: [{ patches: pool }],
  });
  const base = plans.get(contract) ?? planMachinesForConfig(createMinimalConfig(contract));
  plans.set(contract, base);
  const machines = {
    cluster: base.cluster,
    controlPlanes: base.controlPlanes.slice(0, 1).map((node) => ({ ...node, patches: patches?.controlPlane ?? [] })),
    workers: base.workers.map((node) => ({ ...node, patches: patches?.pools[0] ?? [] })),
  };
  return { machines, problems: [...problems, ...findPatchProblems(machines)].map(formatProblem) };
}
