/** The effects of a worker pool that any pod may run on, although its nodes don't suit every pod. */
import { getOwnProperty } from "../read/schema-walk";
import { type SettingChange, type SettingsByKeyPath, type SettingValue, toSettingList } from "./change-conditions";
import { defineCapacityLossEffect, type StackFileKeyChangeEffect } from "./effects";
import { getInstanceArchitecture } from "./instance-type";

function repelsPods(taints: unknown): boolean {
  return toSettingList((taints ?? null) as SettingValue).some(
    (taint) => getOwnProperty(taint, "effect") !== "PreferNoSchedule",
  );
}

/** Returns whether only pods that tolerate a pool's taints can run on it. */
export function isReservedPool(pool: SettingValue): boolean {
  return repelsPods(getOwnProperty(pool, "taints"));
}

type RiskFinder = (change: SettingChange, after: SettingsByKeyPath) => readonly string[];

function listRisks(instanceType: unknown, spot: unknown, after: SettingsByKeyPath): readonly string[] {
  const architecture = getInstanceArchitecture(String(instanceType));
  return [
    ...(architecture !== after["talos.architecture"]
      ? [`on ${architecture}, where it crashes unless its images have that architecture`]
      : []),
    ...(Number(spot) > 0 ? ["on Spot Instances, which AWS may take back at any time"] : []),
  ];
}

function defineOpenPoolEffect(label: string, findRisks: RiskFinder): StackFileKeyChangeEffect {
  const effect = defineCapacityLossEffect(
    (change, after) => `lets any pod run ${findRisks(change, after).join(", and ")}`,
    { label, isMet: (change, after) => findRisks(change, after).length > 0 },
  );
  return { ...effect, summary: `puts any pod on its Spot Instances or other architecture ${label}` };
}

export const ADDS_OPEN_POOL = defineOpenPoolEffect("if a new pool has no taint", ({ after: pool }, after) =>
  getOwnProperty(pool, "instanceType") === undefined || isReservedPool(pool)
    ? []
    : listRisks(getOwnProperty(pool, "instanceType"), getOwnProperty(pool, "spot"), after),
);

export const OPENS_POOL = defineOpenPoolEffect("if no taint is left", (change, after) => {
  const read = (name: string): unknown => after[change.key.replace(/taints$/, name)];
  return repelsPods(change.before) && !repelsPods(change.after)
    ? listRisks(read("instanceType"), read("spot"), after)
    : [];
});
