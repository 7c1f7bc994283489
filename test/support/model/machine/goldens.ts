/**
 * Lists the golden files of machine configurations, which let reviews show what changes. They have names in place of
 * secrets. `UPDATE_GOLDEN=1 npm test -- golden` writes them.
 */
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../../cli/lib/root";
import { renderMachineConfig } from "../../../../model/machine/documents";
import {
  type ControlPlaneOrWorkerMachinePlan,
  listAllMachinePlans,
  type MachinePlan,
} from "../../../../model/machine/plan";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../../model/machine/redaction";
import { loadTestEnvironment } from "../../stack/test-environments";
import { createFullConfig, planMachinesForConfig } from "./clusters";

export const GOLDEN_FOLDER = join(PALISADE_ROOT, "test", "golden", "machine");

export interface GoldenMachineConfig {
  /** The path below the golden folder, such as "prod/worker-general.yaml". */
  readonly file: string;
  readonly machines: MachinePlan;
  readonly node: ControlPlaneOrWorkerMachinePlan;
}

/**
 * Returns the golden files of the two test environments, one for each Talos minor version, and of a node of each role
 * with all settings.
 */
export function listGoldenMachineConfigs(): readonly GoldenMachineConfig[] {
  const clusters: readonly (readonly [string, MachinePlan])[] = [
    ["staging", loadTestEnvironment("staging").plan.machines],
    ["prod", loadTestEnvironment("prod").plan.machines],
    ["full-1.13", planMachinesForConfig(createFullConfig("1.13"))],
    ["full-1.14", planMachinesForConfig(createFullConfig("1.14"))],
  ];
  return clusters.flatMap(([name, machines]) =>
    listAllMachinePlans(machines)
      // Only the first control plane node is kept, because the others differ only in their addresses.
      .filter(({ name: node }) => !/^control-plane-[b-z]$/.test(node))
      .map((node) => ({ file: `${name}/${node.name}.yaml`, machines, node })),
  );
}

export function renderGoldenMachineConfig({ machines, node }: GoldenMachineConfig): string {
  return renderMachineConfig(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE);
}
