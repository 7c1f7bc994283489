/** Checks that the pods of Talos and the add-ons fit on the nodes, by their requests. */
import type { Problem } from "../config/error";
import { render, renderPath } from "../config/read/secret-text";
import { architectureOf, estimateSize, familyOf, isBurstable } from "../config/schema/instance-type";
import type { StackConfig } from "../config/schema/schema";
import { planAddOns } from "./add-ons/plan";
import { type Amounts, addUp, listPlannedPods, type PlannedPods } from "./add-ons/requests";
import { planNetwork } from "./network/network";

/** Talos' `systemReserved` (KubeletSystemReserved* in its constants), and the kubelet's eviction threshold of 100 MiB. */
export const RESERVED = {
  controlPlane: { cpu: 50, memory: 512 + 100 },
  worker: { cpu: 50, memory: 384 + 100 },
} as const;
/** The API server, the controller manager and the scheduler (Talos' k8stemplates). */
export const STATIC_PODS: Amounts = { cpu: 200 + 50 + 10, memory: 512 + 256 + 64 };
/** The share of an instance's memory that the kernel doesn't report, as Karpenter estimates it. Only warnings use it. */
const MEMORY_OVERHEAD = 0.075;
/** Above this share of what is allocatable, the extra pod of a rollout may evict others. */
const TIGHT = 0.9;

/** Helm values and Talos patches that may move pods, or change what Talos requests and reserves. */
const MOVES_PODS = /"(?:nodeSelector|tolerations|affinity)"|"(?:enabled|create)":false/;
const CHANGES_TALOS = /resources|system-?reserved|eviction-?hard/i;

const RESOURCES = [
  { resource: "memory", unit: " MiB of memory" },
  { resource: "cpu", unit: "m of CPU" },
] as const;

interface NodeGroup {
  readonly path: readonly PropertyKey[];
  readonly instanceType: string;
  readonly reserved: Amounts;
  /** On the fullest node, at least, if each add-on has one pod. */
  readonly least: Amounts;
  /** The same with all replicas. */
  readonly planned: Amounts;
  readonly isPatched: boolean;
}

export interface PodFit {
  /** Nodes on which an add-on could never get a pod. */
  readonly problems: readonly Problem[];
  /** Tight fits, and those that depend on something that isn't known. */
  readonly warnings: readonly Problem[];
}

export function checkPodFit(config: StackConfig): PodFit {
  const mayMovePods = Object.values(config.addOns ?? {}).some(
    (addOn) => addOn !== undefined && "values" in addOn && MOVES_PODS.test(JSON.stringify(addOn.values ?? {})),
  );
  const [problems, warnings]: [Problem[], Problem[]] = [[], []];
  for (const group of listNodeGroups(config)) {
    const { path, instanceType, reserved, least, planned, isPatched } = group;
    const { isExact } = estimateSize(instanceType);
    const place = { path: renderPath(path), got: render(instanceType), fix: suggestType(group) };
    const most = computeAllocatable(instanceType, reserved, 0);
    const likely = computeAllocatable(instanceType, reserved, MEMORY_OVERHEAD);
    const excess = describeExcess(least, most, 1, "at most");
    const tight = describeExcess(planned, likely, TIGHT, isExact ? "about" : "at least");
    if (excess !== "" && isExact && !isPatched && !mayMovePods) {
      problems.push({ ...place, message: `is too small: Palisade's own pods request ${excess}` });
    } else if (tight !== "") {
      warnings.push({ ...place, message: `may be too small: Palisade's own pods request ${tight}` });
    }
  }
  return { problems, warnings };
}

function listNodeGroups(config: StackConfig): readonly NodeGroup[] {
  const { controlPlane, workers, patches } = config;
  const pods = listPlannedPods(planAddOns(config, planNetwork(config)));
  const daemons = pods.filter(({ kind }) => kind === "DaemonSet");
  const onWorkers = addUp(daemons.filter(({ nodes }) => nodes !== "control-plane").map(({ requests }) => requests));
  // CoreDNS can run on any node.
  const controllers = pods.filter(({ kind, nodes }) => kind === "Deployment" && nodes === "control-plane");
  const onControlPlane = (mostReplicas: number): Amounts =>
    addUp([
      STATIC_PODS,
      ...daemons.filter(({ nodes }) => nodes !== "workers").map(({ requests }) => requests),
      spread(controllers, mostReplicas, controlPlane.count),
    ]);
  const isPatched = (steps: unknown = []): boolean => CHANGES_TALOS.test(JSON.stringify(steps));
  return [
    {
      path: ["controlPlane", "instanceType"],
      instanceType: controlPlane.instanceType,
      reserved: RESERVED.controlPlane,
      least: onControlPlane(1),
      planned: onControlPlane(Number.POSITIVE_INFINITY),
      isPatched: isPatched(patches?.controlPlane),
    },
    // Additional types have the size of this one.
    ...workers.map(({ instanceType }, index) => ({
      path: ["workers", index, "instanceType"],
      instanceType,
      reserved: RESERVED.worker,
      least: onWorkers,
      planned: onWorkers,
      isPatched: isPatched(patches?.pools[index]),
    })),
  ];
}

/** However the pods are scheduled, one node gets at least the average, and one the largest pod. */
function spread(pods: readonly PlannedPods[], mostReplicas: number, nodes: number): Amounts {
  const compute = (resource: keyof Amounts): number => {
    const running = pods.filter(({ replicas }) => replicas > 0);
    const total = running.reduce((sum, pod) => sum + pod.requests[resource] * Math.min(pod.replicas, mostReplicas), 0);
    return Math.max(Math.ceil(total / nodes), ...running.map(({ requests }) => requests[resource]));
  };
  return { cpu: compute("cpu"), memory: compute("memory") };
}

function computeAllocatable(instanceType: string, reserved: Amounts, overhead: number): Amounts {
  const { vCpus, memoryMiB } = estimateSize(instanceType);
  return { cpu: vCpus * 1000 - reserved.cpu, memory: Math.floor(memoryMiB * (1 - overhead)) - reserved.memory };
}

/** Empty if the requests take no more than this share. */
function describeExcess(requests: Amounts, allocatable: Amounts, share: number, bound: string): string {
  return RESOURCES.filter(({ resource }) => requests[resource] > share * allocatable[resource])
    .map(
      ({ resource, unit }) => `${requests[resource]}${unit} on a node (${bound} ${allocatable[resource]} allocatable)`,
    )
    .join(" and ");
}

/** The smallest size that gets no warning: in the same family if its sizes are known, or else a general-purpose one. */
function suggestType({ instanceType, reserved, planned }: NodeGroup): string {
  const sizes = [...(isBurstable(instanceType) ? ["medium"] : []), "large", "xlarge", "2xlarge"];
  const general = architectureOf(instanceType) === "arm64" ? "m7g" : "m7i";
  const fitting = [
    ...sizes.map((size) => `${familyOf(instanceType)}.${size}`),
    ...["large", "xlarge", "2xlarge", "4xlarge", "8xlarge"].map((size) => `${general}.${size}`),
  ].find(
    (type) =>
      estimateSize(type).isExact &&
      describeExcess(planned, computeAllocatable(type, reserved, MEMORY_OVERHEAD), TIGHT, "") === "",
  );
  return fitting === undefined ? "lower the requests in palisade:addOns" : `use for example ${fitting}`;
}
