/**
 * Compares what the objects of a namespace use with its ResourceQuotas (pkg/quota/v1/evaluator/core in Kubernetes). The
 * namespace may have further objects in the cluster, so the sums are lower bounds. A denial is therefore certain, but
 * objects that fit here may still exceed the quota.
 */
import { groupOf, isKind, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { at, listItems } from "../stack/value";
import type { Objection } from "./answer";
import {
  type Amounts,
  exceeds,
  findUnknownAmounts,
  listContainers,
  readAmounts,
  readResources,
  sumPod,
} from "./limit-ranges";
import { formatQuantity } from "./quantity";
import { type Dependent, nameResource } from "./requests";

const SOURCE = "ResourceQuota";
/** Matches the resources whose number a ResourceQuota can also limit without the prefix "count/". */
const COUNTED = /^(?:configmaps|persistentvolumeclaims|pods|replicationcontrollers|resourcequotas|secrets|services)$/;
/**
 * Matches the names of CPU and memory quotas. Such a quota rejects every container that doesn't set that request or
 * limit.
 */
const MUST_BE_STATED = /^(?:(requests|limits)\.)?(cpu|memory)$/;

/**
 * An object that counts against a ResourceQuota. The user wrote `origin`, and `object` is either that object or one
 * that a controller creates for it.
 */
export interface Consumer extends Pick<Dependent, "object" | "count"> {
  readonly origin: KubernetesObject;
}

interface MeasuredConsumer extends Consumer {
  /** The amounts that one copy of the object counts against quotas. */
  readonly usage: Amounts;
}

type Result = readonly [consumer: Consumer, objection: Objection];

/** Returns a denial for each object of a namespace that its ResourceQuotas would reject. */
export function checkQuotas(consumers: readonly Consumer[], quotas: readonly KubernetesObject[]): readonly Result[] {
  // A ResourceQuota with scopes is skipped, because it counts only some pods.
  const bounds = quotas
    .filter(({ body }) => listItems(at(body, "spec", "scopes")).length === 0 && !at(body, "spec", "scopeSelector"))
    .flatMap(({ body }) => Object.entries(readAmounts(at(body, "spec", "hard"))));
  if (bounds.length === 0) return [];
  const measured = consumers.map((consumer) => ({ ...consumer, usage: measure(consumer.object) }));
  return bounds.flatMap(([name, hard]) => checkHardLimit(measured, name, hard));
}

/** Returns the denials that one entry of a ResourceQuota's `spec.hard` causes. */
function checkHardLimit(consumers: readonly MeasuredConsumer[], name: string, hard: number): readonly Result[] {
  const deny = (consumer: Consumer, message: string): Result => [consumer, { action: "deny", source: SOURCE, message }];
  const unstated = consumers.flatMap((one) =>
    listUnstated(one.object, name).map((field) => deny(one, `${field} must be set, because the quota limits it`)),
  );
  const demands = consumers.flatMap((one) => {
    const amount = one.usage[name] ?? 0;
    return amount > 0 ? { ...one, lasting: amount * one.count, peak: amount * Math.max(one.count, 1) } : [];
  });
  const describe = (amount: number): string =>
    `${formatQuantity(amount)} of ${name}, above the quota of ${formatQuantity(hard)}`;
  const tooLarge = demands.filter(({ peak }) => exceeds(peak, hard));
  const fittingAlone = demands.filter((one) => one.lasting > 0 && !exceeds(one.peak, hard));
  const total = fittingAlone.reduce((sum, { lasting }) => sum + lasting, 0);
  // If objects exceed the quota only together, the order of creation decides which is rejected, so each gets the
  // denial.
  const tooLargeTogether = exceeds(total, hard) ? fittingAlone : [];
  return [
    ...unstated,
    ...tooLarge.map((one) => deny(one, `it needs ${describe(one.peak)}`)),
    ...tooLargeTogether.map((one) => deny(one, `the namespace's objects together need ${describe(total)}`)),
  ];
}

/** Returns the paths of the container requests or limits that a quota requires and that a Pod doesn't set. */
function listUnstated(object: KubernetesObject, quotaName: string): readonly string[] {
  const [, kind = "requests", name] = MUST_BE_STATED.exec(quotaName) ?? [];
  if (name === undefined || !isKind(object, "/Pod") || findUnknownAmounts(object) !== undefined) return [];
  return listContainers(object)
    .filter(({ value }) => at(value, "resources", kind, name) === undefined)
    .map(({ field }) => `${field}.resources.${kind}.${name}`);
}

/** Returns how much one object counts against quotas, keyed by the names in a ResourceQuota's `spec.hard`. */
function measure(object: KubernetesObject): Amounts {
  const group = groupOf(object);
  const resource = nameResource(object);
  const counts = {
    [`count/${resource}${group && `.${group}`}`]: 1,
    ...(group === "" && COUNTED.test(resource) && { [resource]: 1 }),
  };
  if (isKind(object, "/Service")) return { ...counts, ...measureService(object) };
  if (isKind(object, "/PersistentVolumeClaim")) return { ...counts, ...measureClaim(object) };
  if (!isKind(object, "/Pod") || findUnknownAmounts(object) !== undefined) return counts;
  const { requests, limits } = sumPod(object);
  const addPrefix = (prefix: string, amounts: Amounts): Amounts =>
    Object.fromEntries(Object.entries(amounts).map(([name, amount]) => [`${prefix}.${name}`, amount]));
  return { ...counts, ...requests, ...addPrefix("requests", requests), ...addPrefix("limits", limits) };
}

function measureService({ body }: KubernetesObject): Amounts {
  const type = at(body, "spec", "type");
  if (type !== "NodePort" && type !== "LoadBalancer") return {};
  const isAllocated = at(body, "spec", "allocateLoadBalancerNodePorts") !== false;
  const ports = listItems(at(body, "spec", "ports")).filter((port) => isAllocated || at(port, "nodePort"));
  return { "services.nodeports": ports.length, "services.loadbalancers": Number(type === "LoadBalancer") };
}

function measureClaim({ body }: KubernetesObject): Amounts {
  const storage = readResources(body["spec"]).requests["storage"] ?? 0;
  const storageClass = at(body, "spec", "storageClassName");
  const prefix = `${String(storageClass)}.storageclass.storage.k8s.io/`;
  return {
    "requests.storage": storage,
    ...(typeof storageClass === "string" && {
      [`${prefix}requests.storage`]: storage,
      [`${prefix}persistentvolumeclaims`]: 1,
    }),
  };
}
