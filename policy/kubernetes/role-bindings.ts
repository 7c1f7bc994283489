/**
 * Finds the bindings that grant each RBAC role of the stack, directly or through ClusterRole aggregation. Also
 * determines each binding's subjects and its scope, such as one namespace or the whole cluster.
 */
import type { ValueWithFieldPath } from "../machine-config/machine-config";
import { readSettingsForPolicies } from "../stack/environment";
import { appendToMapList, getOrCompute, memoizePerStack, type StackView } from "../stack/stack";
import { getAtPath, isObjectValue, type ResourceValue, toListKeepingUnknownAsElement } from "../stack/value";
import {
  collectKubernetesObjects,
  getObjectField,
  isKind,
  type KubernetesObject,
  listElementsOrUnknownPlaceholder,
} from "./kubernetes-objects";
import { listObjectsOfKind } from "./object-evaluation";
import { isPrivilegedNamespace } from "./restricted-workloads";

const RBAC = "rbac.authorization.k8s.io";
export const ROLE_BINDING_KINDS = [`${RBAC}/RoleBinding`, `${RBAC}/ClusterRoleBinding`];
export const ROLE_KINDS = [`${RBAC}/Role`, `${RBAC}/ClusterRole`];

/**
 * The scopes in which a binding can grant a role, from narrowest to widest: an ordinary namespace, a privileged
 * namespace, a system namespace and the cluster. Each scope includes the risks of the narrower ones.
 */
export const RoleBindingScope = { namespace: 0, privileged: 1, system: 2, cluster: 3 } as const;
export type RoleBindingScope = (typeof RoleBindingScope)[keyof typeof RoleBindingScope];

/**
 * The namespaces that contain highly privileged service accounts, which may read every Secret or act as any other
 * account.
 */
export const SYSTEM_NAMESPACES: readonly unknown[] = ["kube-system", "cert-manager", "flux-system"];

const listPrivilegedNamespaces = memoizePerStack(
  (stack): ReadonlySet<unknown> =>
    new Set(
      collectKubernetesObjects(stack)
        .objects.filter(isPrivilegedNamespace)
        .map(({ name }) => name),
    ),
);

export function findBindingScope(stack: StackView, { kind, namespace }: KubernetesObject): RoleBindingScope {
  if (kind === "ClusterRoleBinding") return RoleBindingScope.cluster;
  if (SYSTEM_NAMESPACES.includes(namespace)) return RoleBindingScope.system;
  return listPrivilegedNamespaces(stack).has(namespace) ? RoleBindingScope.privileged : RoleBindingScope.namespace;
}

/** One subject of a RoleBinding or ClusterRoleBinding, with the name of the role that it gets. */
export interface RoleGrant {
  readonly binding: KubernetesObject;
  readonly subject: ValueWithFieldPath;
  readonly role: ValueWithFieldPath;
}

export function listGrants(binding: KubernetesObject): readonly RoleGrant[] {
  const role = getObjectField(binding, "roleRef", "name");
  const subjects = listElementsOrUnknownPlaceholder(getObjectField(binding, "subjects"));
  return subjects.map((subject) => ({ binding, subject, role }));
}

/** The Kubernetes group of the administrators who signed in with a second factor. */
export const ADMINISTRATORS = "palisade:administrators";

export function isAdministrator(stack: StackView, { value }: ValueWithFieldPath): boolean {
  const groups: readonly unknown[] = [ADMINISTRATORS, ...(readSettingsForPolicies(stack).administratorGroups ?? [])];
  return getAtPath(value, "kind") === "Group" && groups.includes(getAtPath(value, "name"));
}

function formatKey(kind: unknown, namespace: unknown, name: unknown): string {
  return [kind, kind === "Role" ? namespace : "", name].map(String).join(" ");
}

const indexRoles = memoizePerStack((stack): ReadonlyMap<string, readonly KubernetesObject[]> => {
  const index = new Map<string, KubernetesObject[]>();
  for (const role of listObjectsOfKind(stack, ...ROLE_KINDS)) {
    appendToMapList(index, formatKey(role.kind, role.namespace, role.name), role);
  }
  return index;
});

/**
 * Returns the role that a binding's `roleRef` names, and the patches of that role. A role whose name is not known yet
 * is looked up by its URN.
 */
export function findReferencedRoles(stack: StackView, binding: KubernetesObject): readonly KubernetesObject[] {
  const kind = getAtPath(binding.body, "roleRef", "kind");
  const name = getAtPath(binding.body, "roleRef", "name");
  const names = typeof name === "string" ? [name] : (binding.resource.propertyDependencies["roleRef"] ?? []);
  return names.flatMap((roleName) => indexRoles(stack).get(formatKey(kind, binding.namespace, roleName)) ?? []);
}

/** Kubernetes' built-in aggregated ClusterRoles, in ascending order: `admin` includes `edit`, which includes `view`. */
const AGGREGATED_ROLES = ["view", "edit", "admin"];

/**
 * Returns the label selectors with which the built-in ClusterRole `view`, `edit` or `admin` aggregates other roles, if
 * the binding refers to one of the three. Otherwise the list is empty.
 */
function listBuiltInSelectors({ body }: KubernetesObject): readonly ResourceValue[] {
  if (getAtPath(body, "roleRef", "kind") !== "ClusterRole") return [];
  const included = AGGREGATED_ROLES.slice(0, AGGREGATED_ROLES.indexOf(String(getAtPath(body, "roleRef", "name"))) + 1);
  return included.map((role) => ({ matchLabels: { [`${RBAC}/aggregate-to-${role}`]: "true" } }));
}

export function readAggregationSelectors({ body }: KubernetesObject): readonly ResourceValue[] {
  return toListKeepingUnknownAsElement(getAtPath(body, "aggregationRule", "clusterRoleSelectors"));
}

/**
 * Returns whether a ClusterRole has all the labels in an aggregation selector's `matchLabels`. The result is false if
 * the selector has no `matchLabels`. `matchExpressions` is ignored, because it can only narrow the selection.
 */
function isSelected({ body }: KubernetesObject, selector: ResourceValue): boolean {
  const labels = getAtPath(selector, "matchLabels");
  const wanted = isObjectValue(labels) ? Object.entries(labels) : [];
  return wanted.length > 0 && wanted.every(([key, value]) => getAtPath(body, "metadata", "labels", key) === value);
}

/** Returns a map from each RBAC role of the stack to the bindings that grant it, directly or through aggregation. */
export const indexBindingsByRole = memoizePerStack(
  (stack): ReadonlyMap<KubernetesObject, readonly KubernetesObject[]> => {
    const { objects } = collectKubernetesObjects(stack);
    const clusterRoles = objects.filter((object) => isKind(object, `${RBAC}/ClusterRole`));
    const selected = new Map<string, readonly KubernetesObject[]>();
    const select = (selector: ResourceValue): readonly KubernetesObject[] =>
      getOrCompute(selected, JSON.stringify(selector) ?? "", () =>
        clusterRoles.filter((role) => isSelected(role, selector)),
      );
    const index = new Map<KubernetesObject, KubernetesObject[]>();
    for (const binding of objects.filter((object) => isKind(object, ...ROLE_BINDING_KINDS))) {
      const roles = new Set([...findReferencedRoles(stack, binding), ...listBuiltInSelectors(binding).flatMap(select)]);
      // A Set's iterator also visits the elements added during the loop, so this follows role aggregation to any depth.
      for (const role of roles) {
        appendToMapList(index, role, binding);
        for (const part of readAggregationSelectors(role).flatMap(select)) roles.add(part);
      }
    }
    return index;
  },
);

const indexRolesByBinding = memoizePerStack((stack): ReadonlyMap<KubernetesObject, readonly KubernetesObject[]> => {
  const index = new Map<KubernetesObject, KubernetesObject[]>();
  for (const [role, bindings] of indexBindingsByRole(stack)) {
    for (const binding of bindings) appendToMapList(index, binding, role);
  }
  return index;
});

/** Returns the RBAC roles of the stack that a binding grants, directly or through aggregation. */
export function listBoundRoles(stack: StackView, binding: KubernetesObject): readonly KubernetesObject[] {
  return indexRolesByBinding(stack).get(binding) ?? [];
}
