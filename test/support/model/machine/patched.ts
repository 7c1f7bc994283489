/** Plans machines with patches, which are read and checked like those of a stack file. */
import { formatProblem } from "../../../../config/error";
import { readPatches } from "../../../../config/talos/patches";
import { findPatchProblems } from "../../../../model/machine/patch-problems";
import type { MachinePlan } from "../../../../model/machine/plan";
import { type Contract, machinesOf, plain } from "./clusters";

export interface GivenPatches {
  readonly all?: readonly unknown[];
  readonly controlPlane?: readonly unknown[];
  readonly workers?: readonly unknown[];
  readonly pool?: readonly unknown[];
}

const plans = new Map<Contract, MachinePlan>();

/** Returns the plan of one control plane node and one pool with the patches, and the problems of the patches. */
export function planPatched(
  contract: Contract,
  { all, controlPlane, workers, pool }: GivenPatches,
): { readonly machines: MachinePlan; readonly problems: readonly string[] } {
  const { patches, problems } = readPatches({
    talos: { version: `v${contract}.9`, patches: all, workerPatches: workers },
    controlPlane: { patches: controlPlane },
    workers: [{ patches: pool }],
  });
  const base = plans.get(contract) ?? machinesOf(plain(contract));
  plans.set(contract, base);
  const machines = {
    cluster: base.cluster,
    controlPlanes: base.controlPlanes.slice(0, 1).map((node) => ({ ...node, patches: patches?.controlPlane ?? [] })),
    workers: base.workers.map((node) => ({ ...node, patches: patches?.pools[0] ?? [] })),
  };
  return { machines, problems: [...problems, ...findPatchProblems(machines)].map(formatProblem) };
}
