/**
 * Collects every Kubernetes object of a stack from typed and custom resources, lists, manifests and Helm charts, and
 * reads the pod specs in them.
 */
import { decimal, type Section, within } from "../machine-config/machine-config";
import { type Check, inconclusive } from "../rule";
import { oncePerStack, push, type ResourceView, type StackView } from "../stack/stack";
import {
  allOf,
  at,
  elements,
  isHidden,
  isObject,
  type Known,
  listOf,
  type Properties,
  UNKNOWN,
  type Value,
} from "../stack/value";
import { yamlDocuments } from "../stack/yaml-documents";
import { type Digests, HELM_CHART, HELM_RELEASE, renderChart } from "./helm-render";
import { findReviewedChart } from "./reviewed-charts";

export { HELM_RELEASE };

/**
 * The name of a Kubernetes object. A name that is not known yet is represented by the URN of the resource that will
 * have it, if the Pulumi engine identifies that resource.
 */
export type ObjectName = string | typeof UNKNOWN;

/** A Kubernetes object or patch that the stack declares, as a resource or inside a list, a manifest or a Helm chart. */
export interface KubernetesObject {
  /** The API group and version, such as "apps/v1", or "v1" for the core group. */
  readonly apiVersion: string;
  readonly kind: string;
  /**
   * The namespace that Kubernetes puts the object in, which is "default" if it names none. It is undefined for a
   * cluster-scoped object.
   */
  readonly namespace: ObjectName | undefined;
  readonly name: ObjectName;
  readonly body: Properties;
  /** The Pulumi resource to which findings about the object are attached. */
  readonly resource: ResourceView;
  /**
   * The object's path in its resource, such as "objs.2", or "yaml.2" for the third YAML document. It is empty if the
   * resource is the object itself.
   */
  readonly field: string;
  /** Whether the object is a patch, which leaves the fields that it doesn't set unchanged. */
  readonly partial: boolean;
}

export const NAMESPACE = "kubernetes:core/v1:Namespace";
export const DEFAULT_NAMESPACE = "default";

/**
 * Captures the API version and kind in a Pulumi type such as "kubernetes:apps/v1:Deployment" or
 * "kubernetes:core/v1:PodPatch". The types of custom resources have their own version and kind in the same form.
 */
const TYPE = /^kubernetes:(?:core\/)?([^:]+):(\w+)$/;

/** Matches the cluster-scoped kinds of Kubernetes' own API groups, taken from their API references. */
const OF_THE_CLUSTER =
  /^(?:APIService|CSIDriver|CertificateSigningRequest|Cluster(?:Role|RoleBinding|TrustBundle)|CustomResourceDefinition|DeviceClass|FlowSchema|GatewayClass|IngressClass|(?:Mutating|Validating)(?:AdmissionPolicy|AdmissionPolicyBinding|WebhookConfiguration)|Namespace|Node|PersistentVolume|PriorityClass|PriorityLevelConfiguration|RuntimeClass|StorageClass|Volume(?:AttributesClass|SnapshotClass|SnapshotContent))$/;

/** Matches the cluster-scoped kinds that the add-ons' charts define, written as "group/kind". */
const OF_ADD_ONS =
  /^(?:cert-manager\.io\/ClusterIssuer|groupsnapshot\.storage\.k8s\.io\/VolumeGroupSnapshot(?:Class|Content)|cilium\.io\/Cilium(?:BGP\w+|CIDRGroup|Clusterwide\w+|DatapathPlugin|EgressGatewayPolicy|EndpointSlice|Identity|L2AnnouncementPolicy|LoadBalancerIPPool|Node|PodIPPool))$/;

const listClusterScopedCrds = oncePerStack((stack): readonly string[] =>
  stack
    .ofType("kubernetes:apiextensions.k8s.io/v1:CustomResourceDefinition")
    .filter(({ props }) => at(props, "spec", "scope") === "Cluster")
    .map(({ props }) => `${String(at(props, "spec", "group"))}/${String(at(props, "spec", "names", "kind"))}`),
);

/**
 * Returns whether an object's kind is cluster-scoped. `metadata.namespace` is not used, because the Kubernetes provider
 * sets it to "default" for every kind that it can't look up yet.
 */
export function isClusterScoped(stack: StackView, object: Pick<KubernetesObject, "apiVersion" | "kind">): boolean {
  const group = groupOf(object);
  const kind = `${group}/${object.kind}`;
  // The stack's CRDs count only for custom API groups, because a CRD can't change the scope of a built-in kind.
  const isCustom = group.includes(".") && !group.endsWith(".k8s.io");
  return (
    OF_THE_CLUSTER.test(object.kind) ||
    OF_ADD_ONS.test(kind) ||
    (isCustom && listClusterScopedCrds(stack).includes(kind))
  );
}

/** Returns an object's API group, such as "apps" for "apps/v1", or "" for the core group. */
export function groupOf({ apiVersion }: Pick<KubernetesObject, "apiVersion">): string {
  return apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "";
}

/**
 * Returns whether an object has one of the kinds, which are written as "apps/Deployment", or "/Pod" for the core group.
 */
export function isKind(object: KubernetesObject, ...kinds: readonly string[]): boolean {
  return kinds.includes(`${groupOf(object)}/${object.kind}`);
}

export function isNamespace(object: KubernetesObject): boolean {
  return isKind(object, "/Namespace");
}

/** Returns the value at a path in a Kubernetes object, with its field path in the Pulumi resource for messages. */
export function part({ field, body }: KubernetesObject, ...path: readonly (string | number)[]): Section {
  return within({ field, value: body }, ...path);
}

/**
 * Returns the elements of a list, each with its field path. An unknown or secret list is returned as one hidden
 * element, so that every check of it is undecided.
 */
export function listed(section: Section): readonly Section[] {
  const list = elements(section.value);
  return isHidden(list) ? [section] : list.map((value, index) => ({ ...within(section, index), value }));
}

/**
 * Returns a function that looks up objects by namespace. An index is used, because searching the list for each
 * namespace would take quadratic time.
 */
export function byNamespace(
  objects: readonly KubernetesObject[],
): (namespace: ObjectName | undefined) => readonly KubernetesObject[] {
  const found = new Map<ObjectName | undefined, KubernetesObject[]>();
  for (const object of objects) push(found, object.namespace, object);
  return (namespace) => found.get(namespace) ?? [];
}

/** The location of a Kubernetes object in its Pulumi resource, and what that location implies about the object. */
export interface Place {
  readonly stack: StackView;
  readonly resource: ResourceView;
  readonly field: string;
  /** The API version to assume, like `kind` below, if the object doesn't state its own. */
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly partial?: boolean;
}

/**
 * Reads a value as one Kubernetes object, or as the items of a Kubernetes List. For a value that can't be read as an
 * object, the result has a string with the reason instead.
 */
export function objectsIn(value: Value, place: Place): readonly (KubernetesObject | string)[] {
  if (isHidden(value)) return ["is not known"];
  const apiVersion = at(value, "apiVersion") ?? place.apiVersion;
  const kind = at(value, "kind") ?? place.kind;
  if (isHidden(apiVersion) || isHidden(kind)) return ["is of a kind that is not known"];
  if (!isObject(value) || typeof apiVersion !== "string" || typeof kind !== "string")
    return ["is no Kubernetes object"];
  if (!kind.endsWith("List") || value["items"] === undefined) return [objectOf(value, { ...place, apiVersion, kind })];
  // The items of a typed list, such as a PodList, may leave out their API version and kind.
  const own = kind === "List" ? {} : { apiVersion, kind: kind.slice(0, -"List".length) };
  return listed(within({ field: place.field, value }, "items")).flatMap(({ field, value: item }) =>
    objectsIn(item ?? null, { stack: place.stack, resource: place.resource, field, ...own }),
  );
}

function objectOf(
  body: Properties,
  place: Place & { readonly apiVersion: string; readonly kind: string },
): KubernetesObject {
  const { stack, resource, field, apiVersion, kind, partial = false } = place;
  const object = { apiVersion, kind, body, resource, field, partial };
  const name = at(body, "metadata", "name");
  // An object without a known name, such as one with `generateName`, goes by its URN if it is a resource of its own.
  const fallbackName: ObjectName = field === "" ? resource.urn : UNKNOWN;
  return {
    ...object,
    name: typeof name === "string" ? name : fallbackName,
    namespace: isClusterScoped(stack, object) ? undefined : namespaceOf(stack, object),
  };
}

function namespaceOf(
  stack: StackView,
  object: Pick<KubernetesObject, "apiVersion" | "body" | "resource" | "field">,
): ObjectName | undefined {
  const given = at(object.body, "metadata", "namespace");
  if (typeof given === "string" && given !== "") return given;
  if (isHidden(given)) return referredNamespace(stack, object);
  // Only the cluster knows whether a custom kind is namespaced, so one that names no namespace counts as
  // cluster-scoped.
  const group = groupOf(object);
  return !group.includes(".") || group.endsWith(".k8s.io") ? DEFAULT_NAMESPACE : undefined;
}

/**
 * Resolves an object's unknown namespace through the property dependencies that the Pulumi engine reports. Returns the
 * name or URN of the Namespace resource that the object depends on, or `UNKNOWN` unless there is exactly one.
 */
function referredNamespace(
  stack: StackView,
  { resource, field }: Pick<KubernetesObject, "resource" | "field">,
): ObjectName {
  const inputName = field === "" ? "metadata" : (field.split(".")[0] ?? "");
  const urns = resource.propertyDependencies[inputName] ?? [];
  const [namespace, ...others] = stack.ofType(NAMESPACE).filter(({ urn }) => urns.includes(urn));
  if (namespace === undefined || others.length > 0) return UNKNOWN;
  const name = at(namespace.props, "metadata", "name");
  return typeof name === "string" ? name : namespace.urn;
}

/**
 * Returns the objects that a resource of the Kubernetes provider declares, or an empty list for other resource types.
 */
export function objectsOfResource(stack: StackView, resource: ResourceView): readonly (KubernetesObject | string)[] {
  const [, apiVersion, kind = ""] = TYPE.exec(resource.type) ?? [];
  if (apiVersion === undefined) return [];
  // A custom kind may itself end in "Patch". It is then no patch, and its `kind` property has the suffix too.
  const partial = kind.endsWith("Patch") && resource.props["kind"] !== kind;
  const place = { stack, resource, field: "", apiVersion, kind: partial ? kind.slice(0, -"Patch".length) : kind };
  return objectsIn(resource.props, { ...place, partial });
}

export interface KubernetesObjects {
  readonly objects: readonly KubernetesObject[];
  /**
   * The resources that install objects in the cluster, each with undecided results for the objects that can't be
   * evaluated.
   */
  readonly sources: readonly { readonly resource: ResourceView; readonly unseen: readonly (Check & Digests)[] }[];
}

/** Matches the types of the Kubernetes provider's components that create their objects as child resources. */
const GROUP = /^kubernetes:(?:yaml(?:\/v2)?:Config(?:Group|File)|kustomize(?:\/v2)?:Directory|helm\.sh\/v[34]:Chart)$/;

/**
 * Collects all Kubernetes objects of a stack, and the resources that they come from. The result is cached per stack.
 */
export const kubernetesObjects = oncePerStack((stack): KubernetesObjects => {
  const resources = stack.resources.filter(({ type }) => type.startsWith("kubernetes:"));
  const parents = new Set(resources.map(({ parent }) => parent));
  const read = resources.map((resource) => ({
    resource,
    found: readResource(stack, resource, parents.has(resource.urn)),
  }));
  return {
    objects: read.flatMap(({ found }) => found.filter((item) => "body" in item)),
    sources: read.map(({ resource, found }) => ({ resource, unseen: found.filter((item) => "outcome" in item) })),
  };
});

/** A Kubernetes object, or the undecided result for one that could not be read. */
type Found = KubernetesObject | (Check & Digests);

function readResource(stack: StackView, resource: ResourceView, hasChildren: boolean): readonly Found[] {
  if (resource.type === HELM_RELEASE) return findReviewedChart(resource) ? [] : readChart(stack, resource);
  if (resource.type === HELM_CHART && !hasChildren) return readChart(stack, resource);
  if (!GROUP.test(resource.type)) return objectsOfResource(stack, resource).map((item) => foundIn("the object", item));
  return hasChildren ? [] : readGroup(stack, resource);
}

/**
 * The digest of an unpinned chart. No suppression matches it, because a chart that can change unnoticed must not be
 * accepted.
 */
const NO_DIGEST = "none";

function readChart(stack: StackView, resource: ResourceView): readonly Found[] {
  const rendered = renderChart(resource, stack);
  if ("problem" in rendered) {
    const { problem, digest = NO_DIGEST, earlierDigest } = rendered;
    return [{ ...inconclusive(`the chart was not checked: ${problem} (digest: ${digest})`), digest, earlierDigest }];
  }
  const { documents, namespace } = rendered;
  // With `createNamespace`, Helm creates a missing namespace without labels, a quota or a network policy.
  const createsNamespace =
    resource.props["createNamespace"] === true &&
    !stack.ofType(NAMESPACE).some(({ props }) => at(props, "metadata", "name") === namespace);
  const created = createsNamespace ? [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }] : [];
  return [...created, ...documents]
    .flatMap((document) => objectsIn(document, { stack, resource, field: "" }))
    .map((item) => (typeof item === "string" ? foundIn("a document", item) : adoptObject(stack, item, namespace)));
}

/**
 * Gives an object that Helm rendered the release's namespace if it has none, and the URN that the provider gives a
 * Chart's child. That way, one suppression covers one object, both in an offline preview and in the engine.
 */
function adoptObject(stack: StackView, object: KubernetesObject, releaseNamespace: string): KubernetesObject {
  const { resource: chart, kind, apiVersion, body } = object;
  const hasNamespace = isClusterScoped(stack, object) || Boolean(at(body, "metadata", "namespace"));
  const namespace = hasNamespace ? object.namespace : releaseNamespace;
  const given = at(body, "metadata", "name");
  const ownName = typeof given === "string" ? given : "";
  const prefix = chart.props["resourcePrefix"] ?? chart.name;
  const chartPrefix = prefix === "" ? "" : `${String(prefix)}:`;
  const namespacePrefix = typeof namespace === "string" ? `${namespace}/` : "";
  const name = `${chartPrefix}${namespacePrefix}${ownName}`;
  const type = `kubernetes:${groupOf(object) === "" ? "core/" : ""}${apiVersion}:${kind}`;
  const urn = `${chart.urn.split("::").slice(0, 3).join("::")}$${type}::${name}`;
  const resource = { urn, type, name, props: body, protect: false, parent: chart.urn, propertyDependencies: {} };
  // Messages name a Release's object by kind and name, because the engine reports a finding with an unknown URN on the
  // stack.
  const field = chart.type === HELM_RELEASE ? `${kind}/${ownName}` : "";
  return { ...object, name: ownName || UNKNOWN, namespace, resource, field };
}

function foundIn(what: string, item: KubernetesObject | string): Found {
  return typeof item === "string" ? inconclusive(`${what} ${item}, so it cannot be evaluated`) : item;
}

/**
 * Reads the objects of a component such as a ConfigGroup from its `yaml` and `objs` inputs, for when its children are
 * not in the state. Objects in files can't be read.
 */
function readGroup(stack: StackView, resource: ResourceView): readonly Found[] {
  const { yaml, objs } = resource.props;
  const found = [
    ...textsOf(yaml, { stack, resource, field: "yaml" }),
    ...objectsOfList(objs, { stack, resource, field: "objs" }),
  ];
  return found.length > 0 ? found : [inconclusive("its objects are not in the stack, so they cannot be evaluated")];
}

function objectsOfList(value: Value | undefined, place: Place): readonly Found[] {
  return listed({ field: place.field, value }).flatMap(({ field, value: item = null }) =>
    objectsIn(item, { ...place, field }).map((object) => foundIn(field, object)),
  );
}

/**
 * Reads the objects in one or more YAML strings, and numbers their documents consecutively. Empty documents are
 * skipped, as Kubernetes does.
 */
function textsOf(value: Value | undefined, place: Place): readonly Found[] {
  const read = listOf(value).map((text) =>
    typeof text === "string" ? yamlDocuments(text, "parsed") : { problem: "is not known" },
  );
  const documents = read.flatMap((text) => ("documents" in text ? text.documents : []));
  return [
    ...read.flatMap((text) => ("problem" in text ? [foundIn(place.field, text.problem)] : [])),
    ...objectsOfList(
      documents.filter((document) => document !== null),
      place,
    ),
  ];
}

/** The pod spec of a Pod or of a workload's template, with the object that contains it. */
export interface Pod {
  readonly object: KubernetesObject;
  readonly spec: Section;
  /** All containers of the pod, from `initContainers`, `containers` and `ephemeralContainers`. */
  readonly containers: readonly Section[];
}

/**
 * The path of the pod template in an object, by "group/kind". Every other kind that has containers, such as Argo's
 * Rollout, is expected to have its template at `spec.template`.
 */
const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  "/Pod": [],
  "/PodTemplate": ["template"],
  "batch/CronJob": ["spec", "jobTemplate", "spec", "template"],
};
const WORKLOADS = /^(?:\/ReplicationController|apps\/(?:DaemonSet|Deployment|ReplicaSet|StatefulSet)|batch\/Job)$/;

const LISTS = ["initContainers", "containers", "ephemeralContainers"] as const;

/** Returns the pod spec of a Pod or a workload, or undefined for an object that creates no pods. */
export function podOf(object: KubernetesObject): Pod | undefined {
  const kind = `${groupOf(object)}/${object.kind}`;
  const spec = part(object, ...(TEMPLATES[kind] ?? ["spec", "template"]), "spec");
  const isPod = kind in TEMPLATES || WORKLOADS.test(kind) || Array.isArray(within(spec, "containers").value);
  return isPod ? { object, spec, containers: LISTS.flatMap((name) => listed(within(spec, name))) } : undefined;
}

/** Returns a number, or parses a decimal integer that a program wrote as a string. Returns NaN for any other value. */
export function wholeNumber(value: Value | undefined): number {
  return typeof value === "number" ? value : decimal(value);
}

/** The key of the label and the taint that mark a control plane node. */
export const CONTROL_PLANE = "node-role.kubernetes.io/control-plane";
/**
 * Returns whether a pod spec can run on control plane nodes: it tolerates their taint, and no `nodeSelector` keeps it
 * on workers.
 */
export function runsOnControlPlanes(spec: Section): Known<boolean> {
  const tolerations = within(spec, "tolerations");
  const selector = within(spec, "nodeSelector").value;
  const toleratesTaint: Known<boolean> = isHidden(tolerations.value)
    ? UNKNOWN
    : listed(tolerations).some(({ value }) => isTolerant(value));
  const selectsControlPlaneNodes: Known<boolean> = isHidden(selector)
    ? UNKNOWN
    : Object.keys(selector ?? {}).every((key) => /^kubernetes\.io\/|control-plane$/.test(key));
  return allOf([toleratesTaint, selectsControlPlaneNodes]);
}

/** Returns whether a toleration matches the NoSchedule taint of control plane nodes, which has no value. */
function isTolerant(toleration: Value | undefined): boolean {
  const readField = (name: string): Value | undefined => at(toleration, name) || undefined;
  const key = readField("key");
  const operator = readField("operator");
  const effect = readField("effect");
  const value = readField("value");
  const isTheirs = key === undefined ? operator === "Exists" : key === CONTROL_PLANE && value === undefined;
  return isTheirs && (effect === undefined || effect === "NoSchedule");
}
