/** Checks that the pods of Talos and of the add-ons fit on the nodes, by their resource requests. */
import type { Problem } from "../config/error";
import { formatConfigPath, formatRedactedValue } from "../config/read/redacted-text";
import {
  estimateCpuAndMemory,
  getInstanceArchitecture,
  getInstanceFamily,
  isBurstableInstanceType,
} from "../config/schema/instance-type";
import type { StackConfig } from "../config/schema/schema";
import type { AddOnsPlan } from "./add-ons/plan";
import { listPlannedWorkloadRequests, type PlannedWorkloadRequests, sumCpuAndMemory } from "./add-ons/requests";
import { type CpuAndMemory, computeAllocatable, mayChangeNodeResources, RESERVED_NODE_RESOURCES } from "./node-size";

/** The summed requests of the API server, the controller manager and the scheduler (from Talos' k8stemplates). */
export const STATIC_POD_REQUESTS: CpuAndMemory = { cpu: 200 + 50 + 10, memory: 512 + 256 + 64 };
/**
 * The fraction of an instance's advertised memory that is missing from the node's capacity, as Karpenter estimates it.
 * It affects only warnings and the suggested instance type.
 */
const MEMORY_OVERHEAD = 0.075;
/**
 * If pods request more than this fraction of a node's allocatable CPU or memory, the user gets a warning, because the
 * additional pod of a rolling update may then evict other pods.
 */
const TIGHT_FIT_SHARE = 0.9;

/**
 * Matches Helm values that may move or remove pods. Palisade can't compute their effect on a node's free resources, nor
 * that of some Talos patches. With either, an instance type that seems too small causes a warning instead of an error.
 */
const POD_MOVING_VALUES = /"(?:nodeSelector|tolerations|affinity)"|"(?:enabled|create)":false/;

const RESOURCES = [
  { resource: "memory", unit: " MiB of memory" },
  { resource: "cpu", unit: "m of CPU" },
] as const;

interface NodeGroup {
  readonly path: readonly PropertyKey[];
  readonly instanceType: string;
  readonly reserved: CpuAndMemory;
  /** A lower bound for the requests on the fullest node, if each add-on runs one pod. */
  readonly least: CpuAndMemory;
  /** A lower bound for the requests on the fullest node, if each add-on runs all its replicas. */
  readonly planned: CpuAndMemory;
  readonly isPatched: boolean;
}

export interface PodFitResult {
  /** An error for each instance type that is known to be too small to run even one pod of every add-on. */
  readonly problems: readonly Problem[];
  /** A warning for each instance type on which the pods barely fit, or may not fit. */
  readonly warnings: readonly Problem[];
}

/** Checks that Palisade's own pods fit on the instance types of the control plane and of each worker pool. */
export function checkPodFit(config: StackConfig, addOns: AddOnsPlan): PodFitResult {
  const mayMovePods = Object.values(config.addOns ?? {}).some(
    (addOn) => addOn !== undefined && "values" in addOn && POD_MOVING_VALUES.test(JSON.stringify(addOn.values ?? {})),
  );
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  for (const group of listNodeGroups(config, addOns)) {
    const { path, instanceType, reserved, least, planned, isPatched } = group;
    const { isExact } = estimateCpuAndMemory(instanceType);
    const location = {
      path: formatConfigPath(path),
      got: formatRedactedValue(instanceType),
      fix: suggestFittingType(group),
    };
    const maxAllocatable = computeAllocatable(instanceType, reserved, 0);
    const likelyAllocatable = computeAllocatable(instanceType, reserved, MEMORY_OVERHEAD);
    const excess = describeExcess(least, maxAllocatable, 1, "at most");
    const tight = describeExcess(planned, likelyAllocatable, TIGHT_FIT_SHARE, isExact ? "about" : "at least");
    if (excess !== "" && isExact && !isPatched && !mayMovePods) {
      problems.push({ ...location, message: `is too small: Palisade's own pods request ${excess}` });
    } else if (tight !== "") {
      warnings.push({ ...location, message: `may be too small: Palisade's own pods request ${tight}` });
    }
  }
  return { problems, warnings };
}

function listNodeGroups(config: StackConfig, addOns: AddOnsPlan): readonly NodeGroup[] {
  const { controlPlane, workers, patches } = config;
  const pods = listPlannedWorkloadRequests(addOns);
  const daemons = pods.filter(({ kind }) => kind === "DaemonSet");
  const onWorkers = sumCpuAndMemory(
    daemons.filter(({ nodes }) => nodes !== "control-plane").map(({ requests }) => requests),
  );
  // Of the Deployments, only those that must run on control plane nodes count toward these nodes' requests. CoreDNS
  // doesn't count, because it can run on any node.
  const controllers = pods.filter(({ kind, nodes }) => kind === "Deployment" && nodes === "control-plane");
  const onControlPlane = (maxReplicas: number): CpuAndMemory =>
    sumCpuAndMemory([
      STATIC_POD_REQUESTS,
      ...daemons.filter(({ nodes }) => nodes !== "workers").map(({ requests }) => requests),
      estimateFullestNode(controllers, maxReplicas, controlPlane.count),
    ]);
  return [
    {
      path: ["controlPlane", "instanceType"],
      instanceType: controlPlane.instanceType,
      reserved: RESERVED_NODE_RESOURCES.controlPlane,
      least: onControlPlane(1),
      planned: onControlPlane(Number.POSITIVE_INFINITY),
      isPatched: mayChangeNodeResources(patches?.controlPlane),
    },
    // Only a pool's main instance type is checked, because its additional types have the same size.
    ...workers.map(({ instanceType }, index) => ({
      path: ["workers", index, "instanceType"],
      instanceType,
      reserved: RESERVED_NODE_RESOURCES.worker,
      least: onWorkers,
      planned: onWorkers,
      isPatched: mayChangeNodeResources(patches?.pools[index]),
    })),
  ];
}

/**
 * Returns a lower bound for the pods' requests on the fullest node. However the pods are scheduled, some node gets at
 * least the average, and some node gets the largest pod.
 */
function estimateFullestNode(
  pods: readonly PlannedWorkloadRequests[],
  maxReplicas: number,
  nodes: number,
): CpuAndMemory {
  const compute = (resource: keyof CpuAndMemory): number => {
    const running = pods.filter(({ replicas }) => replicas > 0);
    const total = running.reduce((sum, pod) => sum + pod.requests[resource] * Math.min(pod.replicas, maxReplicas), 0);
    return Math.max(Math.ceil(total / nodes), ...running.map(({ requests }) => requests[resource]));
  };
  return { cpu: compute("cpu"), memory: compute("memory") };
}

/** Describes the requests that exceed `share` of the allocatable resources. Returns an empty string if none does. */
function describeExcess(requests: CpuAndMemory, allocatable: CpuAndMemory, share: number, bound: string): string {
  return RESOURCES.filter(({ resource }) => requests[resource] > share * allocatable[resource])
    .map(
      ({ resource, unit }) => `${requests[resource]}${unit} on a node (${bound} ${allocatable[resource]} allocatable)`,
    )
    .join(" and ");
}

/**
 * Returns advice that names the smallest instance type on which the pods fit without a warning. It prefers the same
 * family, if its sizes are known, to a general-purpose family. If no type fits, it advises lowering the requests.
 */
function suggestFittingType({ instanceType, reserved, planned }: NodeGroup): string {
  const sizes = [...(isBurstableInstanceType(instanceType) ? ["medium"] : []), "large", "xlarge", "2xlarge"];
  const general = getInstanceArchitecture(instanceType) === "arm64" ? "m7g" : "m7i";
  const candidates = [
    ...sizes.map((size) => `${getInstanceFamily(instanceType)}.${size}`),
    ...["large", "xlarge", "2xlarge", "4xlarge", "8xlarge"].map((size) => `${general}.${size}`),
  ];
  const fitting = candidates.find((type) => {
    if (!estimateCpuAndMemory(type).isExact) return false;
    const allocatable = computeAllocatable(type, reserved, MEMORY_OVERHEAD);
    return describeExcess(planned, allocatable, TIGHT_FIT_SHARE, "") === "";
  });
  return fitting === undefined ? "lower the requests in palisade:addOns" : `use for example ${fitting}`;
}
