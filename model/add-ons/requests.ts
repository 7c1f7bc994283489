/** The CPU and memory that the planned pods of add-ons request, with the stack file's Helm values. */
import { partOf } from "../../config/read/schema-walk";
import { parseQuantity } from "../../policy/admission/quantity";
import { ADD_ON_WORKLOADS, type AddOnWorkload } from "./catalog";
import { type AddOnsPlan, isRelease } from "./plan";

/** CPU in millicores, memory in MiB. */
export type Amounts = Readonly<Record<"cpu" | "memory", number>>;

export interface PlannedPods extends Pick<AddOnWorkload, "addOn" | "kind" | "name" | "nodes"> {
  /** 1 for a DaemonSet. */
  readonly replicas: number;
  /** Of one pod. */
  readonly requests: Amounts;
}

export function listPlannedPods({ certificateApprover: approver, parts }: AddOnsPlan): readonly PlannedPods[] {
  return ADD_ON_WORKLOADS.flatMap(({ addOn, kind, name, nodes, replicas, condition, containers }) => {
    const part = parts.find((one) => one.name === addOn);
    if (part === undefined && addOn !== approver.name) return [];
    const values = part !== undefined && isRelease(part) ? part.values : {};
    const read = (path: string | undefined): unknown => path?.split(".").reduce<unknown>(partOf, values);
    if (condition !== undefined && read(condition) !== true) return [];
    const requests = containers.map(({ path, defaults }) =>
      parseRequests({ ...defaults, ...(partOf(read(path), "requests") as object | undefined) }),
    );
    const count = Number(addOn === approver.name ? approver.replicas : read(replicas));
    return [{ addOn, kind, name, nodes, replicas: Number.isInteger(count) ? count : 1, requests: addUp(requests) }];
  });
}

export function addUp(amounts: readonly Amounts[]): Amounts {
  return amounts.reduce((sum, { cpu, memory }) => ({ cpu: sum.cpu + cpu, memory: sum.memory + memory }), {
    cpu: 0,
    memory: 0,
  });
}

/** What is no quantity counts as 0: release-values.ts reports it. */
export function parseRequests(requests: unknown): Amounts {
  return {
    cpu: Math.round((parseQuantity(partOf(requests, "cpu")) ?? 0) * 1000),
    memory: Math.round((parseQuantity(partOf(requests, "memory")) ?? 0) / 2 ** 20),
  };
}
