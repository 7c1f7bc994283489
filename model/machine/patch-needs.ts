/** Compares what patches need with what the nodes have: open ports, disks, memory and CPUs. */
import type { StackConfig } from "../../config/schema/schema";
import { planNetwork } from "../network/network";
import { planFlows } from "../network/ports";
import { machineDocuments } from "./documents";
import { KubeletSettings } from "./kubelet-settings";
import { warnOfKubelet } from "./kubelet-warnings";
import { checkEndpoints } from "./patch-endpoints";
import { checkCapacity, checkDisks } from "./patch-hardware";
import { listDistinct } from "./patch-problems";
import type { PatchedNode, PatchFindings } from "./patched-node";
import type { MachineNodePlan, MachinePlan } from "./plan";
import { NAMED_SECRETS } from "./redaction";

/**
 * Checks that nodes have the open ports, disks, memory and CPUs that their patches need. Call it only for patches in
 * which `findPatchProblems` finds nothing. Each finding is reported once, however many nodes have it.
 */
export function checkPatchNeeds(config: StackConfig, { cluster, controlPlanes, workers }: MachinePlan): PatchFindings {
  if (config.patches === undefined) return { problems: [], warnings: [] };
  const planned = { config, network: planNetwork(config), flows: planFlows(config) };
  // Only the first control plane node is checked, because all share their patches, instance type and security group.
  const findings = [...controlPlanes.slice(0, 1), ...workers].flatMap((node): readonly PatchFindings[] => {
    if (node.patches === undefined) return [];
    const documents = machineDocuments(cluster, node, NAMED_SECRETS);
    const instanceTypes = listInstanceTypes(config, node);
    const patched: PatchedNode = { cluster, node, steps: node.patches, documents, instanceTypes };
    const kubelet = new KubeletSettings(cluster, node, documents);
    return [
      { problems: checkCapacity(patched, kubelet), warnings: warnOfKubelet(kubelet) },
      checkEndpoints(patched, planned),
      checkDisks(patched),
    ];
  });
  return {
    problems: listDistinct(findings.flatMap(({ problems }) => problems)),
    warnings: listDistinct(findings.flatMap(({ warnings }) => warnings)),
  };
}

function listInstanceTypes({ controlPlane, workers }: StackConfig, node: MachineNodePlan): readonly string[] {
  if (node.role === "control-plane") return [controlPlane.instanceType];
  return workers
    .filter(({ name }) => name === node.pool)
    .flatMap(({ instanceType, additionalInstanceTypes = [] }) => [instanceType, ...additionalInstanceTypes]);
}
