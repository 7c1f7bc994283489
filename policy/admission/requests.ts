/**
 * Derives the admission requests that follow from creating an object: one for the object itself, and those for the pods
 * and PVCs that controllers create for it.
 */
import { groupOf, isKind, type KubernetesObject, listed, part, podOf } from "../kubernetes/kubernetes-objects";
import { within } from "../machine-config/machine-config";
import { at, isHidden, isObject, type Known, listItems, type Properties, UNKNOWN, type Value } from "../stack/value";

/**
 * A pod or a PVC that a controller creates for an owner. The object's `field` is the path of its template in the owner.
 */
export interface Dependent {
  readonly object: KubernetesObject;
  /**
   * The minimum number of copies that exist at the same time. It is 0 for short-lived objects, such as the pods of a
   * Job.
   */
  readonly count: number;
  /**
   * Whether the object is sure to match its template. It is false for a custom kind of owner, because an operator that
   * Palisade doesn't know may change the template.
   */
  readonly isCertain: boolean;
}

const REPLICATED = ["/ReplicationController", "apps/Deployment", "apps/ReplicaSet", "apps/StatefulSet"];
const BUILT_IN = [...REPLICATED, "apps/DaemonSet", "batch/CronJob", "batch/Job"];

/**
 * Returns the pod and the PVCs that controllers create for a workload, or the ephemeral PVCs of a Pod.
 *
 * @param autoscalers The HorizontalPodAutoscalers of the owner's namespace.
 */
export function listDependents(
  owner: KubernetesObject,
  autoscalers: readonly KubernetesObject[],
): readonly Dependent[] {
  const pod = podOf(owner);
  if (pod === undefined || owner.partial || isKind(owner, "/PodTemplate")) return [];
  const replicas = isKind(owner, ...REPLICATED) ? countReplicas(owner, autoscalers) : 1;
  if (replicas === 0 || at(owner.body, "spec", "suspend") === true) return [];
  // The replicas of a deployed workload don't count for quotas. An autoscaler or a user may have changed their number
  // since, and that must not fail an update.
  const isDeployed = typeof at(owner.body, "status", "observedGeneration") === "number";
  const isCounted = isKind(owner, "/Pod", ...REPLICATED) && isLasting(owner) && !isDeployed;
  const create = (kind: string, field: string, template: Value | undefined): Dependent => ({
    object: { ...owner, apiVersion: "v1", kind, name: UNKNOWN, body: buildDependentBody(owner, kind, template), field },
    count: isCounted && replicas !== UNKNOWN ? replicas : 0,
    isCertain: isKind(owner, "/Pod", ...BUILT_IN),
  });
  const claims = [
    ...(isKind(owner, "apps/StatefulSet") ? listed(part(owner, "spec", "volumeClaimTemplates")) : []),
    ...listed(within(pod.spec, "volumes")).map((volume) => within(volume, "ephemeral", "volumeClaimTemplate")),
  ].flatMap(({ field, value }) => (isObject(value) ? create("PersistentVolumeClaim", field, value) : []));
  if (isKind(owner, "/Pod")) return claims;
  const path = isKind(owner, "batch/CronJob") ? ["spec", "jobTemplate", "spec", "template"] : ["spec", "template"];
  const template = part(owner, ...path);
  return [create("Pod", template.field, isHidden(template.value) ? { spec: UNKNOWN } : template.value), ...claims];
}

/** Builds the pod or PVC that a controller creates from a template. Its name and owner references are unknown. */
function buildDependentBody(owner: KubernetesObject, kind: string, template: Value | undefined): Properties {
  const templateMetadata = at(template, "metadata");
  // A StatefulSet gives its PVCs the labels of its selector.
  const selectorLabels = kind === "Pod" ? undefined : at(owner.body, "spec", "selector", "matchLabels");
  const labels = at(templateMetadata, "labels") ?? {};
  const added: Properties = {
    labels: isObject(labels) && isObject(selectorLabels) ? { ...labels, ...selectorLabels } : labels,
    name: UNKNOWN,
    generateName: UNKNOWN,
    ownerReferences: UNKNOWN,
  };
  const metadata: Value = isHidden(templateMetadata)
    ? templateMetadata
    : { ...(isObject(templateMetadata) && templateMetadata), ...added };
  return { apiVersion: "v1", kind, metadata, spec: at(template, "spec") ?? {} };
}

/**
 * Returns whether an object stays in the cluster, which is false for a Pod that runs to completion and for a Helm hook.
 */
export function isLasting(object: KubernetesObject): boolean {
  const ends = isKind(object, "/Pod") && (at(object.body, "spec", "restartPolicy") ?? "Always") !== "Always";
  return !ends && at(object.body, "metadata", "annotations", "helm.sh/hook") === undefined;
}

/** Returns a workload's number of replicas, or `minReplicas` of the HorizontalPodAutoscaler that scales it. */
function countReplicas(
  { body, kind, name }: KubernetesObject,
  autoscalers: readonly KubernetesObject[],
): Known<number> {
  const autoscaler = autoscalers.find((one) => {
    const target = at(one.body, "spec", "scaleTargetRef");
    return at(target, "kind") === kind && at(target, "name") === name;
  });
  const given = at(body, "spec", "replicas");
  // A HorizontalPodAutoscaler doesn't scale a workload that has 0 replicas.
  const replicas = (autoscaler === undefined || given === 0 ? given : at(autoscaler.body, "spec", "minReplicas")) ?? 1;
  return typeof replicas === "number" ? replicas : UNKNOWN;
}

/**
 * Returns the body of the request that creates an object, with the defaults that Palisade's admission policies depend
 * on.
 */
export function describeCreation(object: KubernetesObject): Properties {
  const { apiVersion, kind, namespace, body } = object;
  const { status, spec, metadata, ...rest } = body;
  const named = isObject(metadata)
    ? { ...metadata, name: spellName(object.name), ...(namespace !== undefined && { namespace: spellName(namespace) }) }
    : (metadata ?? {});
  const created: Properties = { ...rest, apiVersion, kind, metadata: named };
  if (!isObject(spec)) return spec === undefined ? created : { ...created, spec };
  // The outputs of a deployed Pod have the `nodeName` that the scheduler chose, which was not in the request.
  if (isKind(object, "/Pod") && listItems(at(status, "conditions")).length > 0)
    return { ...created, spec: { ...spec, nodeName: null } };
  return { ...created, spec: groupOf(object) === "gateway.networking.k8s.io" ? addWeights(spec) : spec };
}

/** Sets the weight 1 on each backend of a route that has no weight, as the defaults in Gateway API's CRDs do. */
function addWeights(spec: Properties): Properties {
  const mapList = (holder: Value, key: string, change: (item: Value) => Value): Value =>
    isObject(holder) && Array.isArray(holder[key]) ? { ...holder, [key]: listItems(holder[key]).map(change) } : holder;
  const addWeight = (backend: Value): Value =>
    isObject(backend) ? { ...backend, weight: backend["weight"] ?? 1 } : backend;
  return mapList(spec, "rules", (rule) => mapList(rule, "backendRefs", addWeight)) as Properties;
}

/**
 * Returns the name that an object would have in the cluster. An object that Pulumi has yet to auto-name has its URN as
 * its name, and will get the resource's name and a random suffix, for which zeros are used here.
 */
export function spellName(name: KubernetesObject["name"]): KubernetesObject["name"] {
  return typeof name === "string" && name.startsWith("urn:") ? `${name.split("::").at(-1)}-00000000` : name;
}

/**
 * Returns the plural resource name of a kind, such as "networkpolicies", by the convention that built-in kinds and most
 * CRDs follow.
 */
export function nameResource({ kind }: Pick<KubernetesObject, "kind">): string {
  const singular = kind.toLowerCase();
  if (singular === "endpoints") return singular;
  if (/[^aeiou]y$/.test(singular)) return `${singular.slice(0, -1)}ies`;
  return singular + (/(?:s|x|ch)$/.test(singular) ? "es" : "s");
}
