/** Every Kubernetes object of a stack, from typed and custom resources, lists and manifests, and the pods that they create. */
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

/** A name that is not known yet is the URN of the resource that will have it, where the engine says which. */
export type ObjectName = string | typeof UNKNOWN;

export interface KubernetesObject {
  /** "apps/v1"; "v1" for the core group. */
  readonly apiVersion: string;
  readonly kind: string;
  /** Where Kubernetes puts it: "default" for an object that names none. Undefined: an object of the whole cluster. */
  readonly namespace: ObjectName | undefined;
  readonly name: ObjectName;
  readonly body: Properties;
  /** The resource that findings are about. */
  readonly resource: ResourceView;
  /** Place in the resource, "objs.2" or, for the third document of a text, "yaml.2". Empty where the resource is the object. */
  readonly field: string;
  /** A patch: what it does not say is left as it is. */
  readonly partial: boolean;
}

export const NAMESPACE = "kubernetes:core/v1:Namespace";
export const DEFAULT_NAMESPACE = "default";

/** "kubernetes:apps/v1:Deployment", "kubernetes:core/v1:PodPatch", and custom resources by their own version and kind. */
const TYPE = /^kubernetes:(?:core\/)?([^:]+):(\w+)$/;

/** Of Kubernetes' own groups, by their API references. */
const OF_THE_CLUSTER =
  /^(?:APIService|CSIDriver|CertificateSigningRequest|Cluster(?:Role|RoleBinding|TrustBundle)|CustomResourceDefinition|DeviceClass|FlowSchema|GatewayClass|IngressClass|(?:Mutating|Validating)(?:AdmissionPolicy|AdmissionPolicyBinding|WebhookConfiguration)|Namespace|Node|PersistentVolume|PriorityClass|PriorityLevelConfiguration|RuntimeClass|StorageClass|Volume(?:AttributesClass|SnapshotClass|SnapshotContent))$/;

/** Cluster-scoped kinds that the add-ons' charts define, as "group/kind". */
const OF_ADD_ONS =
  /^(?:cert-manager\.io\/ClusterIssuer|groupsnapshot\.storage\.k8s\.io\/VolumeGroupSnapshot(?:Class|Content)|cilium\.io\/Cilium(?:BGP\w+|CIDRGroup|Clusterwide\w+|DatapathPlugin|EgressGatewayPolicy|EndpointSlice|Identity|L2AnnouncementPolicy|LoadBalancerIPPool|Node|PodIPPool))$/;

const listClusterScopedCrds = oncePerStack((stack): readonly string[] =>
  stack
    .ofType("kubernetes:apiextensions.k8s.io/v1:CustomResourceDefinition")
    .filter(({ props }) => at(props, "spec", "scope") === "Cluster")
    .map(({ props }) => `${String(at(props, "spec", "group"))}/${String(at(props, "spec", "names", "kind"))}`),
);

/** `metadata.namespace` cannot tell: the provider sets it to "default" on every kind that it cannot look up yet. */
export function isClusterScoped(stack: StackView, object: Pick<KubernetesObject, "apiVersion" | "kind">): boolean {
  const group = groupOf(object);
  const kind = `${group}/${object.kind}`;
  // A CRD cannot change the scope of a built-in kind.
  const isCustom = group.includes(".") && !group.endsWith(".k8s.io");
  return (
    OF_THE_CLUSTER.test(object.kind) ||
    OF_ADD_ONS.test(kind) ||
    (isCustom && listClusterScopedCrds(stack).includes(kind))
  );
}

/** Group of "apps/v1"; "" for the core group. */
export function groupOf({ apiVersion }: Pick<KubernetesObject, "apiVersion">): string {
  return apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "";
}

/** `kind` is "apps/Deployment", or "/Pod" for the core group. */
export function isKind(object: KubernetesObject, ...kinds: readonly string[]): boolean {
  return kinds.includes(`${groupOf(object)}/${object.kind}`);
}

export function isNamespace(object: KubernetesObject): boolean {
  return isKind(object, "/Namespace");
}

/** A part of the object, named by its place in the resource. */
export function part({ field, body }: KubernetesObject, ...path: readonly (string | number)[]): Section {
  return within({ field, value: body }, ...path);
}

/** Elements with their places. A hidden list stands for its elements: whatever a rule asks of them is not known. */
export function listed(section: Section): readonly Section[] {
  const list = elements(section.value);
  return isHidden(list) ? [section] : list.map((value, index) => ({ ...within(section, index), value }));
}

/** An index of objects by namespace: searching the list for each of them would take quadratic time. */
export function byNamespace(
  objects: readonly KubernetesObject[],
): (namespace: ObjectName | undefined) => readonly KubernetesObject[] {
  const found = new Map<ObjectName | undefined, KubernetesObject[]>();
  for (const object of objects) push(found, object.namespace, object);
  return (namespace) => found.get(namespace) ?? [];
}

/** Where an object is in its resource, and what its place says about it. */
export interface Place {
  readonly stack: StackView;
  readonly resource: ResourceView;
  readonly field: string;
  /** Version and kind, where the object does not say its own. */
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly partial?: boolean;
}

/** The objects that a value is: one, or those of a list. In place of an object a text says why there is none. */
export function objectsIn(value: Value, place: Place): readonly (KubernetesObject | string)[] {
  if (isHidden(value)) return ["is not known"];
  const apiVersion = at(value, "apiVersion") ?? place.apiVersion;
  const kind = at(value, "kind") ?? place.kind;
  if (isHidden(apiVersion) || isHidden(kind)) return ["is of a kind that is not known"];
  if (!isObject(value) || typeof apiVersion !== "string" || typeof kind !== "string")
    return ["is no Kubernetes object"];
  if (!kind.endsWith("List") || value["items"] === undefined) return [objectOf(value, { ...place, apiVersion, kind })];
  // Elements of a typed list need not say what they are.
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
  return {
    ...object,
    // With generateName there is no name before Kubernetes gives one.
    name: typeof name === "string" ? name : field === "" ? resource.urn : UNKNOWN,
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
  // Only the cluster knows whether a custom kind is in namespaces: it is in one where it names it.
  const group = groupOf(object);
  return !group.includes(".") || group.endsWith(".k8s.io") ? DEFAULT_NAMESPACE : undefined;
}

/** The engine says which resources a property refers to: a namespace whose name is not known yet is known by that. */
function referredNamespace(
  stack: StackView,
  { resource, field }: Pick<KubernetesObject, "resource" | "field">,
): ObjectName {
  const urns = resource.propertyDependencies[field === "" ? "metadata" : (field.split(".")[0] ?? "")] ?? [];
  const [namespace, ...others] = stack.ofType(NAMESPACE).filter(({ urn }) => urns.includes(urn));
  if (namespace === undefined || others.length > 0) return UNKNOWN;
  const name = at(namespace.props, "metadata", "name");
  return typeof name === "string" ? name : namespace.urn;
}

/** The object that a resource of the Kubernetes provider is; nothing for other types. */
export function objectsOfResource(stack: StackView, resource: ResourceView): readonly (KubernetesObject | string)[] {
  const [, apiVersion, kind = ""] = TYPE.exec(resource.type) ?? [];
  if (apiVersion === undefined) return [];
  // A custom kind may end in "Patch" itself, and says so.
  const partial = kind.endsWith("Patch") && resource.props["kind"] !== kind;
  const place = { stack, resource, field: "", apiVersion, kind: partial ? kind.slice(0, -"Patch".length) : kind };
  return objectsIn(resource.props, { ...place, partial });
}

export interface KubernetesObjects {
  readonly objects: readonly KubernetesObject[];
  /** What brings objects to the cluster, and why some of them cannot be judged. */
  readonly sources: readonly { readonly resource: ResourceView; readonly unseen: readonly (Check & Digests)[] }[];
}

/** Components whose children are the objects. */
const GROUP = /^kubernetes:(?:yaml(?:\/v2)?:Config(?:Group|File)|kustomize(?:\/v2)?:Directory|helm\.sh\/v[34]:Chart)$/;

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

type Found = KubernetesObject | (Check & Digests);

function readResource(stack: StackView, resource: ResourceView, hasChildren: boolean): readonly Found[] {
  if (resource.type === HELM_RELEASE) return findReviewedChart(resource) ? [] : readChart(stack, resource);
  if (resource.type === HELM_CHART && !hasChildren) return readChart(stack, resource);
  if (!GROUP.test(resource.type)) return objectsOfResource(stack, resource).map((item) => foundIn("the object", item));
  return hasChildren ? [] : readGroup(stack, resource);
}

/** Matches no suppression: a chart that can change unnoticed cannot be accepted. */
const NO_DIGEST = "none";

function readChart(stack: StackView, resource: ResourceView): readonly Found[] {
  const rendered = renderChart(resource, stack);
  if ("problem" in rendered) {
    const { problem, digest = NO_DIGEST, earlierDigest } = rendered;
    return [{ ...inconclusive(`the chart was not checked: ${problem} (digest: ${digest})`), digest, earlierDigest }];
  }
  const { documents, namespace } = rendered;
  // Helm creates it without labels, quota or network policy, unless it exists.
  const createsNamespace =
    resource.props["createNamespace"] === true &&
    !stack.ofType(NAMESPACE).some(({ props }) => at(props, "metadata", "name") === namespace);
  const created = createsNamespace ? [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }] : [];
  return [...created, ...documents]
    .flatMap((document) => objectsIn(document, { stack, resource, field: "" }))
    .map((item) => (typeof item === "string" ? foundIn("a document", item) : adoptObject(stack, item, namespace)));
}

/**
 * Gives a rendered object the release's namespace, and the URN that the provider gives a Chart's child. So one suppression
 * covers one object, both offline and in the engine.
 */
function adoptObject(stack: StackView, object: KubernetesObject, releaseNamespace: string): KubernetesObject {
  const { resource: chart, kind, apiVersion, body } = object;
  const hasNamespace = isClusterScoped(stack, object) || Boolean(at(body, "metadata", "namespace"));
  const namespace = hasNamespace ? object.namespace : releaseNamespace;
  const given = at(body, "metadata", "name");
  const ownName = typeof given === "string" ? given : "";
  const prefix = chart.props["resourcePrefix"] ?? chart.name;
  const name = `${prefix === "" ? "" : `${String(prefix)}:`}${typeof namespace === "string" ? `${namespace}/` : ""}${ownName}`;
  const type = `kubernetes:${groupOf(object) === "" ? "core/" : ""}${apiVersion}:${kind}`;
  const urn = `${chart.urn.split("::").slice(0, 3).join("::")}$${type}::${name}`;
  const resource = { urn, type, name, props: body, protect: false, parent: chart.urn, propertyDependencies: {} };
  // The engine reports a URN that it doesn't know as the stack's, so a Release's messages name the object.
  const field = chart.type === HELM_RELEASE ? `${kind}/${ownName}` : "";
  return { ...object, name: ownName || UNKNOWN, namespace, resource, field };
}

function foundIn(what: string, item: KubernetesObject | string): Found {
  return typeof item === "string" ? inconclusive(`${what} ${item}, so it cannot be evaluated`) : item;
}

/** A group whose children are not in the state has its objects in its inputs, unless they are in files. */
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

/** Documents of one text or several, numbered through. Kubernetes ignores empty ones, too. */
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

export interface Pod {
  readonly object: KubernetesObject;
  readonly spec: Section;
  /** Of every list: initContainers, containers, ephemeralContainers. */
  readonly containers: readonly Section[];
}

/** Where the pod is, by "group/kind"; `spec.template` in every other kind that has containers there, such as Argo's Rollout. */
const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  "/Pod": [],
  "/PodTemplate": ["template"],
  "batch/CronJob": ["spec", "jobTemplate", "spec", "template"],
};
const WORKLOADS = /^(?:\/ReplicationController|apps\/(?:DaemonSet|Deployment|ReplicaSet|StatefulSet)|batch\/Job)$/;

const LISTS = ["initContainers", "containers", "ephemeralContainers"] as const;

/** Undefined for an object that makes no pods. */
export function podOf(object: KubernetesObject): Pod | undefined {
  const kind = `${groupOf(object)}/${object.kind}`;
  const spec = part(object, ...(TEMPLATES[kind] ?? ["spec", "template"]), "spec");
  const isPod = kind in TEMPLATES || WORKLOADS.test(kind) || Array.isArray(within(spec, "containers").value);
  return isPod ? { object, spec, containers: LISTS.flatMap((name) => listed(within(spec, name))) } : undefined;
}

/** As Kubernetes reads a whole number; a program may write it as text. NaN: none. */
export function wholeNumber(value: Value | undefined): number {
  return typeof value === "number" ? value : decimal(value);
}

export const CONTROL_PLANE = "node-role.kubernetes.io/control-plane";
/** `spec` of a pod: it tolerates their taint, and no selector keeps it on workers. */
export function runsOnControlPlanes(spec: Section): Known<boolean> {
  const tolerations = within(spec, "tolerations");
  const selector = within(spec, "nodeSelector").value;
  return allOf([
    isHidden(tolerations.value) ? UNKNOWN : listed(tolerations).some(({ value }) => isTolerant(value)),
    isHidden(selector)
      ? UNKNOWN
      : Object.keys(selector ?? {}).every((key) => /^kubernetes\.io\/|control-plane$/.test(key)),
  ]);
}

/** Of the taint that Kubernetes gives control planes, which has no value. */
function isTolerant(toleration: Value | undefined): boolean {
  const [key, operator, effect, value] = ["key", "operator", "effect", "value"].map(
    (name) => at(toleration, name) || undefined,
  );
  const isTheirs = key === undefined ? operator === "Exists" : key === CONTROL_PLANE && value === undefined;
  return isTheirs && (effect === undefined || effect === "NoSchedule");
}
