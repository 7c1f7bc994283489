/** Estimates how much CPU and memory a node has for pods. */
import { estimateCpuAndMemory } from "../config/schema/instance-type";

/** An amount of CPU in millicores, and an amount of memory in MiB. */
export type CpuAndMemory = Readonly<Record<"cpu" | "memory", number>>;

/**
 * The CPU (millicores) and memory (MiB) that pods can't use on a node: Talos' `systemReserved` (KubeletSystemReserved*
 * in its constants), and the kubelet's eviction threshold of 100 MiB.
 */
export const RESERVED_NODE_RESOURCES = {
  controlPlane: { cpu: 50, memory: 512 + 100 },
  worker: { cpu: 50, memory: 384 + 100 },
} as const;

/** The fraction of memory that every node lacks: Linux describes each 4 KiB page with a `struct page` of 64 bytes. */
const LEAST_MEMORY_OVERHEAD = 64 / 4096;

/** Returns a node's allocatable resources, if the fraction `overhead` of the advertised memory is missing. */
export function computeAllocatable(instanceType: string, reserved: CpuAndMemory, overhead: number): CpuAndMemory {
  const { vCpus, memoryMiB } = estimateCpuAndMemory(instanceType);
  return { cpu: vCpus * 1000 - reserved.cpu, memory: Math.floor(memoryMiB * (1 - overhead)) - reserved.memory };
}

/** Returns whether the steps of Talos patches may change Talos' resource requests and reservations. */
export function mayChangeNodeResources(patchSteps: unknown = []): boolean {
  return /resources|system-?reserved|eviction-?hard/i.test(JSON.stringify(patchSteps));
}

/**
 * Returns an upper bound for a worker's allocatable resources. The result is undefined if the instance type's name
 * doesn't tell its size, or if a patch may change the reservations.
 */
export function findMaxWorkerAllocatable(instanceType: string, patchSteps: unknown): CpuAndMemory | undefined {
  if (!estimateCpuAndMemory(instanceType).isExact || mayChangeNodeResources(patchSteps)) return undefined;
  return computeAllocatable(instanceType, RESERVED_NODE_RESOURCES.worker, LEAST_MEMORY_OVERHEAD);
}
