/** Applies a namespace's LimitRanges to a pod or a PVC (plugin/pkg/admission/limitranger in Kubernetes). */
import { isKind, type KubernetesObject, listed, part } from "../kubernetes/kubernetes-objects";
import { type Section, within } from "../machine-config/machine-config";
import { at, hasHidden, isHidden, isObject, listItems, type Properties, type Value } from "../stack/value";
import type { Objection } from "./answer";
import { formatQuantity, parseQuantity } from "./quantity";

const SOURCE = "LimitRange";
const CONTAINER_LISTS = ["initContainers", "containers"];

/** Amounts of resources by the resource's name, such as "memory", in base units such as bytes or CPU cores. */
export type Amounts = Readonly<Record<string, number>>;
/** The resource requests and limits of a container, a pod or a PVC. */
export type Resources = Readonly<Record<"requests" | "limits", Amounts>>;

/** Returns an object's entries without the null ones, or an empty object for any other value. */
function asMap(value: Value | undefined): Properties {
  return isObject(value) ? Object.fromEntries(Object.entries(value).filter(([, one]) => one !== null)) : {};
}

/** Parses a map of Kubernetes quantities into numbers, and leaves out entries that are unknown or invalid. */
export function readAmounts(value: Value | undefined): Amounts {
  return Object.fromEntries(
    Object.entries(asMap(value)).flatMap(([name, text]) => {
      const amount = isHidden(text) ? undefined : parseQuantity(text);
      return amount === undefined ? [] : [[name, amount]];
    }),
  );
}

/** Reads `resources.requests` and `resources.limits` of a container or of a PVC's spec. */
export function readResources(holder: Value | undefined): Resources {
  const resources = at(holder, "resources");
  return { requests: readAmounts(at(resources, "requests")), limits: readAmounts(at(resources, "limits")) };
}

function listItemsOfType(ranges: readonly KubernetesObject[], type: string): readonly Value[] {
  return ranges.flatMap(({ body }) => listItems(at(body, "spec", "limits"))).filter((one) => at(one, "type") === type);
}

/**
 * Returns the pod with the default requests and limits that its containers get in the cluster. An object of another
 * kind is returned unchanged.
 */
export function addDefaults(pod: KubernetesObject, ranges: readonly KubernetesObject[]): KubernetesObject {
  const { spec } = pod.body;
  if (!isKind(pod, "/Pod") || !isObject(spec)) return pod;
  // The API server fills in a LimitRange's missing defaults. The default limit comes from `max`, and the default
  // request from the default limit or else from `min`.
  const defaults = listItemsOfType(ranges, "Container").map((item) => {
    const limits = { ...asMap(at(item, "max")), ...asMap(at(item, "default")) };
    return { limits, requests: { ...asMap(at(item, "min")), ...limits, ...asMap(at(item, "defaultRequest")) } };
  });
  const complete = (container: Value): Value => {
    const given = at(container, "resources");
    if (!isObject(container) || hasHidden(given, 1)) return container;
    const limits = asMap(at(given, "limits"));
    // A container's own limit becomes its missing request before the defaults of a LimitRange apply.
    const own = { limits, requests: { ...limits, ...asMap(at(given, "requests")) } };
    const merge = (kind: keyof Resources): Properties =>
      Object.assign({}, ...defaults.toReversed().map((one) => one[kind]), own[kind]);
    return { ...container, resources: { ...asMap(given), limits: merge("limits"), requests: merge("requests") } };
  };
  const lists = CONTAINER_LISTS.filter((name) => Array.isArray(spec[name])).map((name) => [
    name,
    listItems(spec[name]).map(complete),
  ]);
  return { ...pod, body: { ...pod.body, spec: { ...spec, ...Object.fromEntries(lists) } } };
}

/** Returns the init containers and the regular containers of a Pod, each with its field path. */
export function listContainers(pod: KubernetesObject): readonly Section[] {
  return CONTAINER_LISTS.flatMap((name) => listed(part(pod, "spec", name)));
}

/** Returns the reason why the requests and limits of a pod or a PVC can't be determined, or undefined if they can. */
export function findUnknownAmounts(object: KubernetesObject): string | undefined {
  const whole = part(object, "spec", "resources");
  if (!isKind(object, "/Pod")) return hasHidden(whole.value) ? `${whole.field} is not known` : undefined;
  const hidden = listContainers(object)
    .map((container) => within(container, "resources"))
    .find(({ value }) => hasHidden(value));
  if (hidden !== undefined) return `${hidden.field} is not known`;
  return Object.keys(asMap(whole.value)).length > 0 ? `${whole.field} of a whole pod are not evaluated` : undefined;
}

/**
 * Returns the requests and limits that a pod needs at its peak. Init containers run one at a time, but a sidecar keeps
 * running, so its resources add to those of the containers that start after it.
 */
export function sumPod({ body }: KubernetesObject): Resources {
  const sum = (kind: keyof Resources): Amounts => {
    const lasting: Record<string, number> = {};
    const peak: Record<string, number> = {};
    for (const list of CONTAINER_LISTS) {
      for (const container of listItems(at(body, "spec", list))) {
        const isLasting = list === "containers" || at(container, "restartPolicy") === "Always";
        for (const [name, amount] of Object.entries(readResources(container)[kind])) {
          const total = (lasting[name] ?? 0) + amount;
          if (isLasting) lasting[name] = total;
          peak[name] = Math.max(peak[name] ?? 0, total);
        }
      }
    }
    return peak;
  };
  return { requests: sum("requests"), limits: sum("limits") };
}

/**
 * Returns whether an amount is above a limit, with a small tolerance, because sums of fractions of a CPU are not exact.
 */
export function exceeds(amount: number, limit: number): boolean {
  return amount - limit > 1e-6;
}

/**
 * Returns the objections that the namespace's LimitRanges raise to a PVC or a pod. A pod must already have its defaults
 * from `applyLimitRangeDefaults`.
 */
export function checkLimits(object: KubernetesObject, ranges: readonly KubernetesObject[]): readonly Objection[] {
  if (!isKind(object, "/Pod", "/PersistentVolumeClaim")) return [];
  const unknown = findUnknownAmounts(object);
  if (unknown !== undefined)
    return ranges.length > 0 ? [{ action: "undecided", source: SOURCE, message: unknown }] : [];
  const check = (type: string, field: string, resources: Resources): readonly string[] =>
    listItemsOfType(ranges, type).flatMap((item) => checkRange(item, field, resources));
  const deny = (message: string): Objection => ({ action: "deny", source: SOURCE, message });
  const spec = part(object, "spec");
  if (object.kind !== "Pod") {
    const { requests } = readResources(spec.value);
    return check(object.kind, spec.field, { requests, limits: requests }).map(deny);
  }
  const problems = listContainers(object).flatMap(({ field, value }) => [
    ...checkRequests(field, readResources(value)),
    ...check("Container", field, readResources(value)),
  ]);
  const podProblems = check("Pod", spec.field, sumPod(object));
  return [...problems.map(deny), ...podProblems.map(deny), ...warnOfEvictions(object)];
}

/** Returns a message for each resource whose request is above its limit. */
function checkRequests(field: string, { requests, limits }: Resources): readonly string[] {
  return Object.entries(requests).flatMap(([name, amount]) => {
    const limit = limits[name];
    if (limit === undefined || !exceeds(amount, limit)) return [];
    return `${field} requests ${formatQuantity(amount)} of ${name}, above its limit of ${formatQuantity(limit)}; set resources.limits.${name} to at least the request`;
  });
}

/** Returns a message for each `min`, `max` or `maxLimitRequestRatio` of a LimitRange's entry that is violated. */
function checkRange(item: Value, field: string, { requests, limits }: Resources): readonly string[] {
  const listBounds = (key: string): readonly (readonly [string, number])[] =>
    Object.entries(readAmounts(at(item, key)));
  return [
    ...listBounds("min")
      .filter(([name, min]) => [requests[name] ?? -1, limits[name] ?? min].some((amount) => exceeds(min, amount)))
      .map(([name, min]) => `${field} must request at least ${formatQuantity(min)} of ${name}`),
    ...listBounds("max")
      .filter(([name, max]) => [limits[name] ?? Infinity, requests[name] ?? 0].some((amount) => exceeds(amount, max)))
      .map(([name, max]) => `${field} must be limited to at most ${formatQuantity(max)} of ${name}`),
    ...listBounds("maxLimitRequestRatio")
      .filter(([name, ratio]) => exceeds((limits[name] || Infinity) / (requests[name] ?? 0), ratio))
      .map(([name, ratio]) => `${field} must have a limit of ${name} that is at most ${ratio} times its request`),
  ];
}

/**
 * Warns of each emptyDir volume on disk whose `sizeLimit` is above the pod's limit of ephemeral storage. The kubelet
 * evicts a pod whose emptyDir volumes and containers together use more than the containers' limits.
 */
function warnOfEvictions(pod: KubernetesObject): readonly Objection[] {
  const limit = sumPod(pod).limits["ephemeral-storage"];
  return listed(part(pod, "spec", "volumes")).flatMap((volume): readonly Objection[] => {
    const { field, value } = within(volume, "emptyDir");
    const size = readAmounts(value)["sizeLimit"];
    if (limit === undefined || size === undefined || size <= limit || at(value, "medium")) return [];
    const message = `${field} may hold ${formatQuantity(size)}, but the pod is evicted above ${formatQuantity(limit)}; raise resources.limits.ephemeral-storage`;
    return [{ action: "warn", source: SOURCE, message }];
  });
}
