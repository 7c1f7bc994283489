import { replaceNodes, rotateKeys } from "../busy-cluster/replacements";
import { restoreBackup } from "../busy-cluster/restore";
import { listPools, prepareAws } from "../busy-cluster/setup";
import type { Drill, Scenario } from "../drill";

export const populated = true;
export const pulumi = {};
export const settings = { workers: listPools(2) };

export async function run(drill: Drill): Promise<void> {
  await prepareAws(drill);
  for (const phase of [restoreBackup, replaceNodes, rotateKeys]) await phase(drill);
}

function runAlone(phase: Scenario["run"], controlPlanes: number, workers: number): Scenario {
  return {
    populated,
    pulumi,
    settings: {
      "controlPlane.count": controlPlanes,
      "protection.disposable": controlPlanes === 1,
      workers: listPools(workers),
    },
    run: async (drill) => {
      await prepareAws(drill);
      await phase(drill);
    },
  };
}

/** Each has the fewest nodes that it needs. A single control plane node can't be replaced, which a rotation needs too. */
export const phases = {
  restore: runAlone(restoreBackup, 1, 2),
  replace: runAlone(replaceNodes, 3, 1),
  rotate: runAlone(rotateKeys, 3, 1),
};
