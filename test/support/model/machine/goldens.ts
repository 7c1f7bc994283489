/**
 * Lists the golden files of machine configurations, which let reviews show what changes. They have names in place of
 * secrets. `UPDATE_GOLDEN=1 npm test -- golden` writes them.
 */
import { join } from "node:path";
import { ROOT } from "../../../../cli/lib/root";
import { renderMachineConfig } from "../../../../model/machine/documents";
import { allMachines, type MachineNodePlan, type MachinePlan } from "../../../../model/machine/plan";
import { NAMED_SECRETS } from "../../../../model/machine/redaction";
import { ownEnvironment } from "../../stack/own-environments";
import { full, machinesOf } from "./clusters";

export const GOLDEN_FOLDER = join(ROOT, "test", "golden", "machine");

export interface Golden {
  /** The path below the golden folder, such as "prod/worker-general.yaml". */
  readonly file: string;
  readonly machines: MachinePlan;
  readonly node: MachineNodePlan;
}

/**
 * Returns the golden files of the two test environments, one for each Talos minor version, and of a node of each role
 * with all settings.
 */
export function goldens(): readonly Golden[] {
  const clusters: readonly (readonly [string, MachinePlan])[] = [
    ["staging", ownEnvironment("staging").plan.machines],
    ["prod", ownEnvironment("prod").plan.machines],
    ["full-1.13", machinesOf(full("1.13"))],
    ["full-1.14", machinesOf(full("1.14"))],
  ];
  return clusters.flatMap(([name, machines]) =>
    allMachines(machines)
      // Only the first control plane node is kept, because the others differ only in their addresses.
      .filter(({ name: node }) => !/^control-plane-[b-z]$/.test(node))
      .map((node) => ({ file: `${name}/${node.name}.yaml`, machines, node })),
  );
}

export function textOf({ machines, node }: Golden): string {
  return renderMachineConfig(machines.cluster, node, NAMED_SECRETS);
}
