/** Finds PodDisruptionBudgets that allow no drain, and quotas that leave no room for a rollout. */
import { applyLimitRangeDefaults, exceedsLimit } from "../../admission/limit-ranges";
import { matchesLabelSelector } from "../../admission/matching";
import { formatQuantity } from "../../admission/quantity";
import { listHardLimits, measureUsage } from "../../admission/quotas";
import {
  countReplicas,
  isLongLivedKubernetesObject,
  listControllerCreatedPodsAndPvcs,
  REPLICATED_KINDS,
} from "../../admission/requests";
import { findPodSpec, isKind, type KubernetesObject } from "../../kubernetes/kubernetes-objects";
import { appendToMapList } from "../../stack/stack";
import { containsUnknownOrSecret, getAtPath, type MaybeUnknown, type ResourceValue, UNKNOWN } from "../../stack/value";
import { findNamespaceForm } from "../facts";
import { formatNamespaceSettings } from "../namespace-settings";
import type { NeedFinder, NeedsContext, UnmetNeed } from "../need";
import { formatObjectFields, isName } from "./object-fixes";

const BUDGET_KIND = "policy/PodDisruptionBudget";
/** The key of a namespace's `quota` that sets each entry of its ResourceQuota. */
const QUOTA_KEYS: ReadonlyMap<string, string> = new Map([
  ["requests.cpu", "cpu"],
  ["requests.memory", "memory"],
  ["limits.memory", "memory"],
  ["limits.ephemeral-storage", "ephemeralStorage"],
  ["pods", "pods"],
]);

/** An object whose pods keep running. */
interface Workload {
  readonly object: KubernetesObject;
  /** One of its pods, with the defaults of its namespace's LimitRanges. */
  readonly pod: KubernetesObject;
  /** The least number of its pods. It is unknown for an operator's kind, such as a Rollout. */
  readonly replicas: MaybeUnknown<number>;
}

/** Lists the workloads by namespace. DaemonSets are left out, because a drain leaves their pods. */
function indexWorkloads(context: NeedsContext): ReadonlyMap<unknown, readonly Workload[]> {
  const scalers = new Map<string, KubernetesObject[]>();
  for (const object of context.objects) {
    const target = getAtPath(object.body, "spec", "scaleTargetRef", "name");
    if (target !== undefined) appendToMapList(scalers, `${String(object.namespace)}/${String(target)}`, object);
  }
  const workloads = new Map<unknown, Workload[]>();
  for (const object of context.subjects) {
    const isShortLived = isKind(object, "batch/Job", "batch/CronJob") || !isLongLivedKubernetesObject(object);
    if (findPodSpec(object) === undefined || isShortLived || isKind(object, "apps/DaemonSet")) continue;
    const own = scalers.get(`${String(object.namespace)}/${String(object.name)}`) ?? [];
    const pod = isKind(object, "/Pod") ? object : listControllerCreatedPodsAndPvcs(object, own)[0]?.object;
    if (pod === undefined || typeof object.namespace !== "string") continue;
    const isCountable =
      isKind(object, "/Pod", ...REPLICATED_KINDS) && own.every(({ kind }) => kind === "HorizontalPodAutoscaler");
    appendToMapList(workloads, object.namespace, {
      object,
      pod: applyLimitRangeDefaults(pod, context.listInNamespace("/LimitRange", object.namespace)),
      replicas: isCountable ? countReplicas(object, own) : UNKNOWN,
    });
  }
  return workloads;
}

/** Resolves a number or a percentage of `total`. Returns NaN for any other value. */
function resolveCount(value: ResourceValue | undefined, total: number, round: (share: number) => number): number {
  if (typeof value === "number") return value;
  return typeof value === "string" && value.endsWith("%")
    ? round((Number(value.slice(0, -1)) * total) / 100)
    : Number.NaN;
}

export const findBlockedDisruptions: NeedFinder = (context) => {
  const workloads = indexWorkloads(context);
  const budgets = new Map<unknown, KubernetesObject[]>();
  for (const object of context.subjects)
    if (isKind(object, BUDGET_KIND)) appendToMapList(budgets, object.namespace, object);
  return [...workloads].flatMap(([namespace, own]) => [
    ...checkBudgets(budgets.get(namespace) ?? [], own),
    ...checkRollouts(context, String(namespace), own),
  ]);
};

/** Returns a function that selects workloads. It starts from the rarest label, so that no budget scans them all. */
function indexByPodLabel(workloads: readonly Workload[]): (selector: ResourceValue) => readonly Workload[] {
  const index = new Map<string, Workload[]>();
  const listPairs = (labels: ResourceValue | undefined): readonly string[] =>
    Object.entries(labels ?? {}).map(([key, value]) => `${key}=${String(value)}`);
  for (const workload of workloads) {
    for (const pair of listPairs(getAtPath(workload.pod.body, "metadata", "labels")))
      appendToMapList(index, pair, workload);
  }
  return (selector) => {
    const lists = listPairs(getAtPath(selector, "matchLabels")).map((pair) => index.get(pair) ?? []);
    const [candidates = workloads] = lists.sort((left, right) => left.length - right.length);
    return candidates.filter(
      ({ pod }) => matchesLabelSelector(selector, (key) => getAtPath(pod.body, "metadata", "labels", key)) === true,
    );
  };
}

function checkBudgets(budgets: readonly KubernetesObject[], workloads: readonly Workload[]): readonly UnmetNeed[] {
  const select = indexByPodLabel(workloads);
  const firstBudgets = new Map<Workload, KubernetesObject>();
  const effect = "so no node with one of them can be drained, which stops the upgrade of workers";
  return budgets.flatMap((object): readonly UnmetNeed[] => {
    const selector = getAtPath(object.body, "spec", "selector");
    const selected = selector === undefined || containsUnknownOrSecret(selector) ? [] : select(selector);
    if (selected.length === 0) return [];
    const [rival] = selected.flatMap((workload) => firstBudgets.get(workload) ?? []);
    if (rival !== undefined) {
      // The eviction API refuses a pod that has more than one budget.
      const other = isName(rival.name) ? `the budget ${rival.name}` : "another budget";
      return [
        {
          object,
          message: `selects pods of ${other} too, ${effect}; remove one of the two`,
          fixes: [],
          identity: "overlap",
        },
      ];
    }
    for (const workload of selected) firstBudgets.set(workload, object);
    const total = selected.reduce((sum, { replicas }) => sum + (replicas === UNKNOWN ? Number.NaN : replicas), 0);
    const minimum = getAtPath(object.body, "spec", "minAvailable");
    const isBlocking =
      resolveCount(getAtPath(object.body, "spec", "maxUnavailable"), 1, Math.ceil) === 0 ||
      minimum === "100%" ||
      resolveCount(minimum, total, Math.ceil) >= total;
    if (!isBlocking || total === 0) return [];
    const fix = formatObjectFields(object, minimum === undefined ? "spec" : "spec, in place of minAvailable", {
      maxUnavailable: 1,
    });
    const pods = total > 1 ? `any of its ${total} pods` : "its pods";
    return [{ object, message: `allows no eviction of ${pods}, ${effect}`, fixes: [fix], identity: "drain" }];
  });
}

/** Returns whether a Deployment must start a new pod before it may stop an old one (`ResolveFenceposts`). */
function needsExtraPod({ object, replicas }: Workload): boolean {
  const strategy = getAtPath(object.body, "spec", "strategy");
  if (!isKind(object, "apps/Deployment") || replicas === UNKNOWN) return false;
  if ((getAtPath(strategy, "type") ?? "RollingUpdate") !== "RollingUpdate") return false;
  const read = (key: string): ResourceValue => getAtPath(strategy, "rollingUpdate", key) ?? "25%";
  return (
    resolveCount(read("maxUnavailable"), replicas, Math.floor) === 0 &&
    resolveCount(read("maxSurge"), replicas, Math.ceil) > 0
  );
}

/**
 * Reports each Deployment whose extra pod doesn't fit beside the namespace's other pods. One such pod is enough for a
 * rollout to finish. A namespace that exceeds its quota without it is left to admission.
 */
function checkRollouts(context: NeedsContext, namespace: string, workloads: readonly Workload[]): readonly UnmetNeed[] {
  const measured = workloads.map((workload) => ({ ...workload, usage: measureUsage(workload.pod) }));
  const rolling = measured.filter(needsExtraPod);
  const limits = listHardLimits(context.listInNamespace("/ResourceQuota", namespace)).flatMap(([name, hard]) => {
    const used = measured.reduce(
      (sum, { usage, replicas }) => sum + (usage[name] ?? 0) * (replicas === UNKNOWN ? 0 : replicas),
      0,
    );
    const peak = rolling.reduce((most, { usage }) => Math.max(most, used + (usage[name] ?? 0)), used);
    return exceedsLimit(peak, hard) && !exceedsLimit(used, hard) ? { name, hard, used, peak } : [];
  });
  // Requests and limits of memory share a key, so the larger amount comes last.
  const quota = Object.fromEntries(
    limits
      .toSorted((left, right) => left.peak - right.peak)
      .map(({ name, peak }) => [QUOTA_KEYS.get(name) ?? "", formatQuantity(peak)]),
  );
  const form = "" in quota ? undefined : findNamespaceForm(context.facts, namespace);
  return rolling.flatMap(({ object, usage }): readonly UnmetNeed[] => {
    const limit = limits.find(({ name, hard, used }) => exceedsLimit(used + (usage[name] ?? 0), hard));
    if (limit === undefined) return [];
    const { name, hard, used } = limit;
    const message = `can't roll out: with one more pod, the namespace needs ${formatQuantity(used + (usage[name] ?? 0))} of ${name}, but its quota is ${formatQuantity(hard)}`;
    const fix = form
      ? formatNamespaceSettings(namespace, form, { quota })
      : formatObjectFields(object, "spec", { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } });
    return [{ object, message, fixes: [fix], identity: "rollout" }];
  });
}
