/**
 * Reduces the stack's objects to what can meet the needs of one namespace's objects. `admission-rules` hands the result
 * to that namespace's team, so it has only the listed fields, and never a variable, an argument or a Secret.
 */
import { getApiGroup, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { CILIUM_POLICY_KINDS, NETWORK_POLICY_KIND } from "../kubernetes/network-policies";
import { ROLE_BINDING_KINDS } from "../kubernetes/role-bindings";
import {
  getAtPath,
  isObjectValue,
  listNestedStrings,
  type ResourceProperties,
  type ResourceValue,
} from "../stack/value";
import { AWS_ROLE_LABEL, DEFAULT_ACCOUNT_MUTATION } from "./api-access";
import { WEBHOOK_KINDS } from "./connections";
import { type ClusterFacts, findNamespaceForm } from "./facts";
import { ROUTE_KINDS } from "./references/routes";
import { findTemplatePath } from "./workloads";

const METADATA = ["metadata.name", "metadata.labels"];
const POD_FIELDS = ["metadata.labels", "spec.hostNetwork", "spec.serviceAccountName", "spec.containers.ports"];
const ROUTE_FIELDS = ["parentRefs", "hostnames", "rules.backendRefs.name", "rules.backendRefs.namespace"].map(
  (field) => `spec.${field}`,
);

/** The fields that are exported of the objects in all teams' namespaces and of cluster-scoped ones, by kind. */
const SHARED_FIELDS: ReadonlyMap<string, readonly string[]> = new Map<string, readonly string[]>([
  ["/Namespace", []],
  ["/Service", ["spec.selector", "spec.ports", "spec.clusterIP", "spec.type"]],
  ["gateway.networking.k8s.io/ReferenceGrant", ["spec"]],
  ...ROUTE_KINDS.map((kind) => [kind, ROUTE_FIELDS] as const),
  ...[NETWORK_POLICY_KIND, ...CILIUM_POLICY_KINDS].map(
    (kind) => [kind, ["metadata.annotations.palisade/destination", "spec", "specs"]] as const,
  ),
]);

/** Returns the outlines of the objects that the manifests of `namespace` may rely on. */
export function outlineNeighbors(
  objects: readonly KubernetesObject[],
  namespace: string,
  facts: ClusterFacts,
): readonly ResourceProperties[] {
  return objects.flatMap((object): readonly ResourceProperties[] => {
    const fields = listExportedFields(object, namespace, facts);
    if (fields === undefined) return [];
    const { apiVersion, kind, body } = object;
    const outline = pickFields(
      body,
      [...METADATA, ...fields].map((field) => field.split(".")),
    );
    const { metadata, ...rest } = isObjectValue(outline) ? outline : {};
    // A chart's object may have its namespace only from the release.
    const place: ResourceProperties = object.namespace === undefined ? {} : { namespace: object.namespace };
    return [{ apiVersion, kind, metadata: { ...(isObjectValue(metadata) ? metadata : {}), ...place }, ...rest }];
  });
}

/** Returns the fields to export besides the name and the labels, or undefined if the object isn't exported. */
function listExportedFields(
  object: KubernetesObject,
  namespace: string,
  facts: ClusterFacts,
): readonly string[] | undefined {
  const kind = `${getApiGroup(object)}/${object.kind}`;
  const mentionsNamespace = (field: string): boolean => listNestedStrings(object.body[field]).includes(namespace);
  if (kind === "gateway.networking.k8s.io/Gateway") return ["spec"];
  if (kind === DEFAULT_ACCOUNT_MUTATION.kind && object.name === DEFAULT_ACCOUNT_MUTATION.name) return [];
  if (WEBHOOK_KINDS.includes(kind) && mentionsNamespace("webhooks")) {
    return ["webhooks.clientConfig.service", "webhooks.failurePolicy", "webhooks.rules"];
  }
  const isOwn = object.namespace === namespace;
  if (ROLE_BINDING_KINDS.includes(kind) && (isOwn || mentionsNamespace("subjects"))) return ["subjects", "roleRef"];
  if (isOwn && kind === "/ServiceAccount") return ["automountServiceAccountToken"];
  if (isOwn && kind === "/ConfigMap" && getAtPath(object.body, "metadata", "labels", AWS_ROLE_LABEL)) {
    return ["data.serviceAccount"];
  }
  if (!isOwn && object.namespace !== undefined && findNamespaceForm(facts, object.namespace) === undefined)
    return undefined;
  const template = findTemplatePath(object);
  return template === undefined ? SHARED_FIELDS.get(kind) : POD_FIELDS.map((field) => [...template, field].join("."));
}

/** Copies the fields at the paths. A path through a list applies to each of its elements. */
function pickFields(value: ResourceValue, paths: readonly (readonly string[])[]): ResourceValue {
  if (paths.some(({ length }) => length === 0)) return value;
  if (Array.isArray(value)) return value.map((element: ResourceValue) => pickFields(element, paths));
  if (!isObjectValue(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, child]) => {
      const below = paths.filter(([first]) => first === key).map((path) => path.slice(1));
      return below.length === 0 ? [] : [[key, pickFields(child, below)]];
    }),
  );
}
