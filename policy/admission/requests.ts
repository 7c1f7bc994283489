/**
 * Derives the admission requests that follow from creating an object: one for the object itself, and those for the pods
 * and PVCs that controllers create for it.
 */
import {
  findPodSpec,
  getApiGroup,
  getObjectField,
  isKind,
  type KubernetesObject,
  listElementsOrUnknownPlaceholder,
} from "../kubernetes/kubernetes-objects";
import { getNestedField } from "../machine-config/machine-config";
import {
  getAtPath,
  isObjectValue,
  isUnknownOrSecret,
  type MaybeUnknown,
  type ResourceProperties,
  type ResourceValue,
  toArrayOrEmpty,
  UNKNOWN,
} from "../stack/value";

/**
 * A pod or a PVC that a controller creates from a template in another object, such as a Deployment's pod.
 * `object.field` is the path of the template in that other object.
 */
export interface ControllerCreatedPodOrPvc {
  readonly object: KubernetesObject;
  /**
   * The number of copies of the object that count against quotas. It is 0, so that none count, in these cases:
   *
   * - The object is short-lived, such as a Job's pod.
   * - The owner is a DaemonSet or a custom kind, or is already deployed.
   * - The number of replicas is unknown.
   */
  readonly count: number;
  /**
   * Whether the object is sure to match its template. It is false if the template is in a custom resource, because that
   * resource's operator may change the object in ways that Palisade doesn't know.
   */
  readonly isCertain: boolean;
}

export const REPLICATED_KINDS = ["/ReplicationController", "apps/Deployment", "apps/ReplicaSet", "apps/StatefulSet"];
const BUILT_IN_WORKLOAD_KINDS = [...REPLICATED_KINDS, "apps/DaemonSet", "batch/CronJob", "batch/Job"];

/**
 * Returns the pod and the PVCs that controllers create for a workload, or the ephemeral PVCs of a Pod. The list is
 * empty for a patch, and for a workload that is suspended or has 0 replicas.
 *
 * @param autoscalers The HorizontalPodAutoscalers of the owner's namespace.
 */
export function listControllerCreatedPodsAndPvcs(
  owner: KubernetesObject,
  autoscalers: readonly KubernetesObject[],
): readonly ControllerCreatedPodOrPvc[] {
  const pod = findPodSpec(owner);
  if (pod === undefined || owner.partial || isKind(owner, "/PodTemplate")) return [];
  const replicas = isKind(owner, ...REPLICATED_KINDS) ? countReplicas(owner, autoscalers) : 1;
  if (replicas === 0 || getAtPath(owner.body, "spec", "suspend") === true) return [];
  // The pods and PVCs of a workload that is already deployed aren't counted against quotas. An autoscaler or a user may
  // have changed the number of replicas since the deployment, and such a change must not make a later Pulumi update
  // fail.
  const isDeployed = typeof getAtPath(owner.body, "status", "observedGeneration") === "number";
  const isCounted = isKind(owner, "/Pod", ...REPLICATED_KINDS) && isLongLivedKubernetesObject(owner) && !isDeployed;
  const create = (kind: string, field: string, template: ResourceValue | undefined): ControllerCreatedPodOrPvc => ({
    object: { ...owner, apiVersion: "v1", kind, name: UNKNOWN, body: buildDependentBody(owner, kind, template), field },
    count: isCounted && replicas !== UNKNOWN ? replicas : 0,
    isCertain: isKind(owner, "/Pod", ...BUILT_IN_WORKLOAD_KINDS),
  });
  const pvcs = [
    ...(isKind(owner, "apps/StatefulSet")
      ? listElementsOrUnknownPlaceholder(getObjectField(owner, "spec", "volumeClaimTemplates"))
      : []),
    ...listElementsOrUnknownPlaceholder(getNestedField(pod.spec, "volumes")).map((volume) =>
      getNestedField(volume, "ephemeral", "volumeClaimTemplate"),
    ),
  ].flatMap(({ field, value }) => (isObjectValue(value) ? create("PersistentVolumeClaim", field, value) : []));
  if (isKind(owner, "/Pod")) return pvcs;
  const path = isKind(owner, "batch/CronJob") ? ["spec", "jobTemplate", "spec", "template"] : ["spec", "template"];
  const template = getObjectField(owner, ...path);
  return [
    create("Pod", template.field, isUnknownOrSecret(template.value) ? { spec: UNKNOWN } : template.value),
    ...pvcs,
  ];
}

/** Builds the pod or PVC that a controller creates from a template. Its name and owner references are unknown. */
function buildDependentBody(
  owner: KubernetesObject,
  kind: string,
  template: ResourceValue | undefined,
): ResourceProperties {
  const templateMetadata = getAtPath(template, "metadata");
  // A StatefulSet gives its PVCs the labels of its selector.
  const selectorLabels = kind === "Pod" ? undefined : getAtPath(owner.body, "spec", "selector", "matchLabels");
  const labels = getAtPath(templateMetadata, "labels") ?? {};
  const added: ResourceProperties = {
    labels: isObjectValue(labels) && isObjectValue(selectorLabels) ? { ...labels, ...selectorLabels } : labels,
    name: UNKNOWN,
    generateName: UNKNOWN,
    ownerReferences: UNKNOWN,
  };
  const metadata: ResourceValue = isUnknownOrSecret(templateMetadata)
    ? templateMetadata
    : { ...(isObjectValue(templateMetadata) && templateMetadata), ...added };
  return { apiVersion: "v1", kind, metadata, spec: getAtPath(template, "spec") ?? {} };
}

/**
 * Returns whether an object stays in the cluster, which is false for a Pod that runs to completion and for a Helm hook.
 */
export function isLongLivedKubernetesObject(object: KubernetesObject): boolean {
  const runsToCompletion =
    isKind(object, "/Pod") && (getAtPath(object.body, "spec", "restartPolicy") ?? "Always") !== "Always";
  return !runsToCompletion && getAtPath(object.body, "metadata", "annotations", "helm.sh/hook") === undefined;
}

/** Returns a workload's number of replicas, or `minReplicas` of the HorizontalPodAutoscaler that scales it. */
export function countReplicas(
  { body, kind, name }: KubernetesObject,
  autoscalers: readonly KubernetesObject[],
): MaybeUnknown<number> {
  const autoscaler = autoscalers.find((candidate) => {
    const target = getAtPath(candidate.body, "spec", "scaleTargetRef");
    return getAtPath(target, "kind") === kind && getAtPath(target, "name") === name;
  });
  const declared = getAtPath(body, "spec", "replicas");
  // A HorizontalPodAutoscaler doesn't scale a workload that has 0 replicas.
  const replicas =
    (autoscaler === undefined || declared === 0 ? declared : getAtPath(autoscaler.body, "spec", "minReplicas")) ?? 1;
  return typeof replicas === "number" ? replicas : UNKNOWN;
}

/**
 * Returns the body of the request that creates an object, with the defaults that Palisade's admission policies depend
 * on.
 */
export function buildCreateRequestBody(object: KubernetesObject): ResourceProperties {
  const { apiVersion, kind, namespace, body } = object;
  const { status, spec, metadata, ...rest } = body;
  const named = isObjectValue(metadata)
    ? {
        ...metadata,
        name: predictObjectNameInCluster(object.name),
        ...(namespace !== undefined && { namespace: predictObjectNameInCluster(namespace) }),
      }
    : (metadata ?? {});
  const created: ResourceProperties = { ...rest, apiVersion, kind, metadata: named };
  if (!isObjectValue(spec)) return spec === undefined ? created : { ...created, spec };
  // `nodeName` is cleared for a Pod that is already deployed. Its Pulumi outputs contain the node that the scheduler
  // chose, which was not part of the request that created the Pod.
  if (isKind(object, "/Pod") && toArrayOrEmpty(getAtPath(status, "conditions")).length > 0)
    return { ...created, spec: { ...spec, nodeName: null } };
  return { ...created, spec: getApiGroup(object) === "gateway.networking.k8s.io" ? addWeights(spec) : spec };
}

/**
 * Sets `weight` to 1 on each `backendRefs` entry of a route that doesn't set it, as the defaults in Gateway API's CRDs
 * do.
 */
function addWeights(spec: ResourceProperties): ResourceProperties {
  const mapList = (
    holder: ResourceValue,
    key: string,
    change: (item: ResourceValue) => ResourceValue,
  ): ResourceValue =>
    isObjectValue(holder) && Array.isArray(holder[key])
      ? { ...holder, [key]: toArrayOrEmpty(holder[key]).map(change) }
      : holder;
  const addWeight = (backend: ResourceValue): ResourceValue =>
    isObjectValue(backend) ? { ...backend, weight: backend["weight"] ?? 1 } : backend;
  return mapList(spec, "rules", (rule) => mapList(rule, "backendRefs", addWeight)) as ResourceProperties;
}

/**
 * Returns the name that an object would have in the cluster. If Pulumi will auto-name the object but hasn't done so
 * yet, `name` is the resource's URN. The result is then the Pulumi resource's name with zeros in place of the random
 * suffix, such as "web-00000000".
 */
export function predictObjectNameInCluster(name: KubernetesObject["name"]): KubernetesObject["name"] {
  return typeof name === "string" && name.startsWith("urn:") ? `${name.split("::").at(-1)}-00000000` : name;
}

/**
 * Returns the plural resource name of a kind, such as "networkpolicies", by the convention that built-in kinds and most
 * CRDs follow.
 */
export function toPluralResourceName({ kind }: Pick<KubernetesObject, "kind">): string {
  const singular = kind.toLowerCase();
  if (singular === "endpoints") return singular;
  if (/[^aeiou]y$/.test(singular)) return `${singular.slice(0, -1)}ies`;
  return singular + (/(?:s|x|ch)$/.test(singular) ? "es" : "s");
}
