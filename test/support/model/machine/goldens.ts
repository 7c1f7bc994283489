/** Machine configurations as files, with names in place of secrets, so that reviews show what changes. `UPDATE_GOLDEN=1 npm test -- golden` writes them. */
import { join } from "node:path";
import { ROOT } from "../../../../cli/lib/root";
import { renderMachineConfig } from "../../../../model/machine/documents";
import { allMachines, type MachineNodePlan, type MachinePlan } from "../../../../model/machine/plan";
import { NAMED_SECRETS } from "../../../../model/machine/redaction";
import { ownEnvironment } from "../../stack/own-environments";
import { full, machinesOf } from "./clusters";

export const GOLDEN_FOLDER = join(ROOT, "test", "golden", "machine");

export interface Golden {
  /** Below the folder: "prod/worker-general.yaml". */
  readonly file: string;
  readonly machines: MachinePlan;
  readonly node: MachineNodePlan;
}

/** The tests' two environments, one for each contract, and a node of each role with all settings. */
export function goldens(): readonly Golden[] {
  const clusters: readonly (readonly [string, MachinePlan])[] = [
    ["staging", ownEnvironment("staging").plan.machines],
    ["prod", ownEnvironment("prod").plan.machines],
    ["full-1.13", machinesOf(full("1.13"))],
    ["full-1.14", machinesOf(full("1.14"))],
  ];
  return clusters.flatMap(([name, machines]) =>
    allMachines(machines)
      // The other control planes differ only in their addresses.
      .filter(({ name: node }) => !/^control-plane-[b-z]$/.test(node))
      .map((node) => ({ file: `${name}/${node.name}.yaml`, machines, node })),
  );
}

export function textOf({ machines, node }: Golden): string {
  return renderMachineConfig(machines.cluster, node, NAMED_SECRETS);
}
