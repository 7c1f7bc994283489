/** The objects that reach admission when one is created: itself, and the pods and PVCs that controllers create for it. */
import { groupOf, isKind, type KubernetesObject, listed, part, podOf } from "../kubernetes/kubernetes-objects";
import { within } from "../machine-config/machine-config";
import { at, isHidden, isObject, type Known, listItems, type Properties, UNKNOWN, type Value } from "../stack/value";

/** An object that a controller creates. Its `field` is the place of its template in the owner. */
export interface Dependent {
  readonly object: KubernetesObject;
  /** How many exist at the same time, at least. It is 0 for those that come and go, such as the pods of a Job. */
  readonly count: number;
  /** An operator that Palisade doesn't know may change the template. */
  readonly isCertain: boolean;
}

const REPLICATED = ["/ReplicationController", "apps/Deployment", "apps/ReplicaSet", "apps/StatefulSet"];
const BUILT_IN = [...REPLICATED, "apps/DaemonSet", "batch/CronJob", "batch/Job"];

/** `autoscalers`: the HorizontalPodAutoscalers of the owner's namespace. */
export function listDependents(
  owner: KubernetesObject,
  autoscalers: readonly KubernetesObject[],
): readonly Dependent[] {
  const pod = podOf(owner);
  if (pod === undefined || owner.partial || isKind(owner, "/PodTemplate")) return [];
  const replicas = isKind(owner, ...REPLICATED) ? countReplicas(owner, autoscalers) : 1;
  if (replicas === 0 || at(owner.body, "spec", "suspend") === true) return [];
  // A deployed workload has the number that an autoscaler or a person has set since, which must not fail an update.
  const isDeployed = typeof at(owner.body, "status", "observedGeneration") === "number";
  const isCounted = isKind(owner, "/Pod", ...REPLICATED) && isLasting(owner) && !isDeployed;
  const create = (kind: string, field: string, template: Value | undefined): Dependent => {
    const given = at(template, "metadata");
    // A StatefulSet gives its PVCs the labels of its selector.
    const selected = kind === "Pod" ? undefined : at(owner.body, "spec", "selector", "matchLabels");
    const labels = at(given, "labels") ?? {};
    const added: Properties = {
      labels: isObject(labels) && isObject(selected) ? { ...labels, ...selected } : labels,
      name: UNKNOWN,
      generateName: UNKNOWN,
      ownerReferences: UNKNOWN,
    };
    const metadata: Value = isHidden(given) ? given : { ...(isObject(given) && given), ...added };
    const body: Properties = { apiVersion: "v1", kind, metadata, spec: at(template, "spec") ?? {} };
    return {
      object: { ...owner, apiVersion: "v1", kind, name: UNKNOWN, body, field },
      count: isCounted && replicas !== UNKNOWN ? replicas : 0,
      isCertain: isKind(owner, "/Pod", ...BUILT_IN),
    };
  };
  const claims = [
    ...(isKind(owner, "apps/StatefulSet") ? listed(part(owner, "spec", "volumeClaimTemplates")) : []),
    ...listed(within(pod.spec, "volumes")).map((volume) => within(volume, "ephemeral", "volumeClaimTemplate")),
  ].flatMap(({ field, value }) => (isObject(value) ? create("PersistentVolumeClaim", field, value) : []));
  if (isKind(owner, "/Pod")) return claims;
  const path = isKind(owner, "batch/CronJob") ? ["spec", "jobTemplate", "spec", "template"] : ["spec", "template"];
  const template = part(owner, ...path);
  return [create("Pod", template.field, isHidden(template.value) ? { spec: UNKNOWN } : template.value), ...claims];
}

/** False for a pod that runs to its end, and for a Helm hook. */
export function isLasting(object: KubernetesObject): boolean {
  const ends = isKind(object, "/Pod") && (at(object.body, "spec", "restartPolicy") ?? "Always") !== "Always";
  return !ends && at(object.body, "metadata", "annotations", "helm.sh/hook") === undefined;
}

function countReplicas(
  { body, kind, name }: KubernetesObject,
  autoscalers: readonly KubernetesObject[],
): Known<number> {
  const autoscaler = autoscalers.find((one) => {
    const target = at(one.body, "spec", "scaleTargetRef");
    return at(target, "kind") === kind && at(target, "name") === name;
  });
  const given = at(body, "spec", "replicas");
  // An autoscaler leaves a workload without replicas alone.
  const replicas = (autoscaler === undefined || given === 0 ? given : at(autoscaler.body, "spec", "minReplicas")) ?? 1;
  return typeof replicas === "number" ? replicas : UNKNOWN;
}

/** Returns the body of the request that creates the object, with the defaults that Palisade's policies depend on. */
export function describeCreation(object: KubernetesObject): Properties {
  const { apiVersion, kind, namespace, body } = object;
  const { status, spec, metadata, ...rest } = body;
  const named = isObject(metadata)
    ? { ...metadata, name: spellName(object.name), ...(namespace !== undefined && { namespace: spellName(namespace) }) }
    : (metadata ?? {});
  const created: Properties = { ...rest, apiVersion, kind, metadata: named };
  if (!isObject(spec)) return spec === undefined ? created : { ...created, spec };
  // The outputs of a deployed Pod have the scheduler's choice.
  if (isKind(object, "/Pod") && listItems(at(status, "conditions")).length > 0)
    return { ...created, spec: { ...spec, nodeName: null } };
  return { ...created, spec: groupOf(object) === "gateway.networking.k8s.io" ? addWeights(spec) : spec };
}

/** Gateway API's CRDs give each backend of a route the weight 1. */
function addWeights(spec: Properties): Properties {
  const mapList = (holder: Value, key: string, change: (item: Value) => Value): Value =>
    isObject(holder) && Array.isArray(holder[key]) ? { ...holder, [key]: listItems(holder[key]).map(change) } : holder;
  const addWeight = (backend: Value): Value =>
    isObject(backend) ? { ...backend, weight: backend["weight"] ?? 1 } : backend;
  return mapList(spec, "rules", (rule) => mapList(rule, "backendRefs", addWeight)) as Properties;
}

/** An object that Pulumi has yet to name has its URN as its name. It gets the resource's name and a random suffix. */
export function spellName(name: KubernetesObject["name"]): KubernetesObject["name"] {
  return typeof name === "string" && name.startsWith("urn:") ? `${name.split("::").at(-1)}-00000000` : name;
}

/** Returns the resource of a kind, such as "networkpolicies", by the convention that built-in kinds and most CRDs follow. */
export function nameResource({ kind }: Pick<KubernetesObject, "kind">): string {
  const singular = kind.toLowerCase();
  if (singular === "endpoints") return singular;
  return /[^aeiou]y$/.test(singular)
    ? `${singular.slice(0, -1)}ies`
    : singular + (/(?:s|x|ch)$/.test(singular) ? "es" : "s");
}
