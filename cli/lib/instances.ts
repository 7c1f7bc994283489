/** The EC2 instances of a plan, by the key of the stack file that sets their type. */
import { isBurstable, sizeOf } from "../../config/schema/instance-type";
import type { Image } from "../../config/schema/schema";
import type { Plan } from "../../model/plan";

export interface PlannedInstances {
  /** "controlPlane", "workers[general]" or "access.bastion". */
  readonly key: string;
  readonly instanceType: string;
  readonly image: Image;
  readonly zone: string;
  readonly size: number;
  readonly max: number;
  readonly spotPercent: number;
}

export const BASTION = "access.bastion";

export function listInstances({ account, controlPlane, workers, access }: Plan): readonly PlannedInstances[] {
  const one = { size: 1, max: 1, spotPercent: 0 };
  const { bastion } = access;
  return [
    ...controlPlane.nodes.map(({ zone }) => ({ ...controlPlane, ...one, key: "controlPlane", zone })),
    ...workers.map((group) => ({ ...group, key: `workers[${group.pool}]` })),
    ...(bastion === undefined
      ? []
      : [bastion.zoneKey, bastion.standbyZoneKey ?? []]
          .flat()
          .map((zoneKey) => ({ ...bastion, ...one, key: BASTION, zone: account.region + zoneKey }))),
  ];
}

/** vCPUs at the start, from the types' names. Undefined if a name doesn't tell, as for bare metal. */
export function countVcpus(plan: Plan): number | undefined {
  const total = listInstances(plan).reduce((sum, { instanceType, size }) => sum + size * readVcpus(instanceType), 0);
  return Number.isNaN(total) ? undefined : total;
}

function readVcpus(instanceType: string): number {
  const size = sizeOf(instanceType);
  // HPC families have no hyperthreads, and don't follow the rule.
  if (size.startsWith("metal") || instanceType.startsWith("hpc")) return Number.NaN;
  if (size.endsWith("xlarge")) return 4 * (Number.parseInt(size, 10) || 1);
  return size === "large" || isBurstable(instanceType) ? 2 : 1;
}
