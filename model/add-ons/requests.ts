/** The CPU and memory that the planned pods of add-ons request, with the stack file's Helm values. */
import { getOwnProperty } from "../../config/read/schema-walk";
import { parseQuantity } from "../../policy/admission/quantity";
import { ADD_ON_WORKLOADS, type AddOnWorkload } from "./catalog";
import { type AddOnsPlan, isHelmRelease } from "./plan";

/** CPU in millicores, memory in MiB. */
export type CpuAndMemory = Readonly<Record<"cpu" | "memory", number>>;

export interface PlannedWorkloadRequests extends Pick<AddOnWorkload, "addOn" | "kind" | "name" | "nodes"> {
  /** 1 for a DaemonSet. */
  readonly replicas: number;
  /** Of one pod. */
  readonly requests: CpuAndMemory;
}

export function listPlannedWorkloadRequests({
  certificateApprover: approver,
  parts,
}: AddOnsPlan): readonly PlannedWorkloadRequests[] {
  return ADD_ON_WORKLOADS.flatMap(({ addOn, kind, name, nodes, replicas, condition, containers }) => {
    const part = parts.find((candidate) => candidate.name === addOn);
    if (part === undefined && addOn !== approver.name) return [];
    const values = part !== undefined && isHelmRelease(part) ? part.values : {};
    const read = (path: string | undefined): unknown => path?.split(".").reduce<unknown>(getOwnProperty, values);
    if (condition !== undefined && read(condition) !== true) return [];
    const requests = containers.map(({ path, defaults }) =>
      parseResourceRequests({ ...defaults, ...(getOwnProperty(read(path), "requests") as object | undefined) }),
    );
    const count = Number(addOn === approver.name ? approver.replicas : read(replicas));
    return [
      { addOn, kind, name, nodes, replicas: Number.isInteger(count) ? count : 1, requests: sumCpuAndMemory(requests) },
    ];
  });
}

export function sumCpuAndMemory(amounts: readonly CpuAndMemory[]): CpuAndMemory {
  return amounts.reduce((sum, { cpu, memory }) => ({ cpu: sum.cpu + cpu, memory: sum.memory + memory }), {
    cpu: 0,
    memory: 0,
  });
}

/** What is no quantity counts as 0: release-values.ts reports it. */
export function parseResourceRequests(requests: unknown): CpuAndMemory {
  return {
    cpu: Math.round((parseQuantity(getOwnProperty(requests, "cpu")) ?? 0) * 1000),
    memory: Math.round((parseQuantity(getOwnProperty(requests, "memory")) ?? 0) / 2 ** 20),
  };
}
