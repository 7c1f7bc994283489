/** Makes deployed AWS resources look as if a killed run had created them, and follows `recover` up to the next `up`. */
import { parseResourceIdFromLookupOutput } from "../../../cli/commands/recovery/found-ids";
import { RESOURCE_LOOKUPS_BY_TYPE } from "../../../cli/commands/recovery/lookups";
import { listPendingOperations } from "../../../cli/commands/recovery/pending";
import { repairPendingOperationsInState } from "../../../cli/commands/recovery/repair";
import { listRecoverySteps } from "../../../cli/commands/recovery/steps";
import { formatShellCommand } from "../../../cli/lib/terminal";
import type { ExportedState, StateResource } from "../../../model/state";
import type { EngineStack } from "../../rigs/engine/engine-stack";

export function isAdoptable({ type }: StateResource): boolean {
  return type in RESOURCE_LOOKUPS_BY_TYPE;
}

/**
 * Returns the state in which the creation of each adoptable resource is pending. Each replaces a deleted predecessor,
 * so that its dependents can stay in the state.
 */
function interruptCreations({ version, deployment }: ExportedState): ExportedState {
  const { resources = [] } = deployment;
  return {
    version,
    deployment: {
      ...deployment,
      resources: resources.map((one) => (isAdoptable(one) ? { ...one, id: "deleted", pendingReplacement: true } : one)),
      pending_operations: resources
        .filter(isAdoptable)
        .map(({ id: _, outputs: __, ...resource }) => ({ type: "creating", resource })),
    },
  };
}

/** The IDs that AWS has assigned come from `deployed`, in place of the lookup commands. Throws if the refresh fails. */
export async function recoverEveryResource(stack: EngineStack, deployed: ExportedState): Promise<void> {
  const state = interruptCreations(deployed);
  const pending = listPendingOperations(state);
  const assigned = new Map(deployed.deployment.resources?.map(({ urn, id }) => [urn, id]));
  const found = new Map(pending.map(({ urn, label, id }) => [label, id ?? assigned.get(urn) ?? ""]));
  const repair = repairPendingOperationsInState(state, pending, { found, absent: [] }, parseResourceIdFromLookupOutput);
  for (const command of listRecoverySteps(stack.name, stack.name, pending).flatMap(({ commands }) => commands)) {
    if (command[2] === "import") await stack.import(repair.state);
    if (command[1] === "refresh") await runRefresh(stack, command);
  }
}

export async function runRefresh(stack: EngineStack, command: readonly string[]): Promise<void> {
  // The preview would read every resource once more.
  const { succeeded, printed } = await stack.runPulumi(formatShellCommand([...command, "--skip-preview"]));
  if (!succeeded) throw new Error(`the refresh failed:\n${printed.slice(-4000)}`);
}
