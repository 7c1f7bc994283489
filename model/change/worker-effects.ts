/** Computes what a change does to the Auto Scaling groups of workers. */
import { groupByKey } from "../grouping";
import type { ConfigComparison } from "./comparison";
import type { WorkerGroupConfigSnapshot } from "./config-snapshot";
import { type ChangeEffect, joinWithAnd, type ResourceAction } from "./effect";
import { willDeferNodeChanges } from "./instance-effects";
import { describeLongRollout } from "./rollout-time";

interface GroupPair {
  readonly old: WorkerGroupConfigSnapshot;
  /** The Auto Scaling group after the change, or undefined if the change removes it. */
  readonly now: WorkerGroupConfigSnapshot | undefined;
}

/** Returns the effects of a change on workers: the nodes that it replaces, and the capacity that it removes. */
export function compareWorkers(comparison: ConfigComparison): readonly ChangeEffect[] {
  const before = comparison.before.groups;
  const after = comparison.after.groups;
  if (before === undefined || after === undefined) return [];
  const current = new Map(after.map((group) => [group.name, group]));
  const pairs = before.map((old) => ({ old, now: current.get(old.name) }));
  const pools = [...groupByKey(pairs, ({ old }) => old.pool)];
  const kept = pairs.flatMap(({ old, now }) => (now === undefined ? [] : [{ old, now }]));
  const refreshed = kept.filter(({ old, now }) => old.template !== now.template);
  const isDeferred = willDeferNodeChanges(comparison.before.controlPlane, comparison.after.controlPlane);
  const withChangedMix = kept.filter(
    ({ old, now }) => (isDeferred || old.template === now.template) && old.mix !== now.mix,
  );
  const verb = isDeferred ? "leaves for a later run the change of" : "replaces";
  const duration = isDeferred ? "" : describeLongRollout(refreshed.map(({ now }) => now));
  const describe = (
    groups: readonly GroupPair[],
    text: (pools: string) => string,
    hasSteps = false,
  ): readonly ChangeEffect[] => {
    const names = [...new Set(groups.map(({ old }) => old.pool))];
    if (names.length === 0) return [];
    return [
      {
        kind: "nodes",
        causes: comparison.findCauses("workers", names),
        text: text(`${names.length === 1 ? "pool" : "pools"} ${joinWithAnd(names)}`),
        ...(hasSteps && { steps: toSteps(groups, isDeferred ? "deferred" : "replaced") }),
      },
    ];
  };
  return [
    ...describe(refreshed, (names) => `${verb} the workers of ${names}${duration}`, true),
    ...describe(
      withChangedMix,
      (names) =>
        `replaces those workers of ${names} that no longer fit its instance types or its share of spot instances`,
    ),
    ...pools.flatMap(([pool, groups]) => compareBounds(comparison, pool, groups)),
  ];
}

function toSteps(groups: readonly GroupPair[], action: ResourceAction["action"]): readonly ResourceAction[] {
  return groups.map(({ old }) => ({ target: "workers", name: old.name, action }));
}

/**
 * Returns the effect of the capacity that a pool loses because its groups are removed or get a lower `max`. Lowering
 * `size` removes no capacity, because an existing group keeps its current size as long as that is within `min` and
 * `max`.
 */
function compareBounds(
  { findCauses }: ConfigComparison,
  pool: string,
  groups: readonly GroupPair[],
): readonly ChangeEffect[] {
  const removed = groups.filter(({ now }) => now === undefined);
  const cut = groups.filter(({ old, now }) => (now?.max ?? 0) < old.max);
  if (removed.length + cut.length === 0) return [];
  const effect = {
    kind: "capacity" as const,
    causes: findCauses("groups", [pool]),
    steps: toSteps(removed, "removed"),
  };
  if (removed.length === groups.length) {
    return [{ ...effect, text: `removes pool ${pool}: all its nodes drain at once` }];
  }
  const sum = (count: (pair: GroupPair) => number): number => groups.reduce((total, pair) => total + count(pair), 0);
  const countAbove = (field: "size" | "max"): number =>
    sum(({ old, now }) => Math.max(0, old[field] - (now?.max ?? 0)));
  const emptied = cut.filter(({ now }) => (now?.max ?? 0) === 0).map(({ old }) => old.zone);
  const texts = [
    `terminates up to ${countAbove("max")} of pool ${pool}'s nodes (${countAbove("size")} at its configured size)`,
    ...(emptied.length === 0
      ? []
      : [`leaves it none in ${joinWithAnd(emptied)}, where its pods with an EBS volume stay Pending`]),
  ];
  const keepsSize = countAbove("size") === 0 && emptied.length === 0;
  return [{ ...effect, text: texts.join(", and "), ...(keepsSize && { isRoutine: true }) }];
}
