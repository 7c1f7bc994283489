/**
 * Finds the bindings of each RBAC role in the stack, also through ClusterRole aggregation, and the scope in which they
 * grant it.
 */
import { cached, oncePerStack, push, type StackView } from "../stack/stack";
import { at, isObject, listOf, type Value } from "../stack/value";
import { listObjects } from "./kubernetes-judgement";
import { isKind, type KubernetesObject, kubernetesObjects } from "./kubernetes-objects";
import { isPrivileged } from "./restricted-workloads";

const RBAC = "rbac.authorization.k8s.io";
export const BINDINGS = [`${RBAC}/RoleBinding`, `${RBAC}/ClusterRoleBinding`];
export const ROLES = [`${RBAC}/Role`, `${RBAC}/ClusterRole`];

/**
 * The scopes in which a binding can grant a role, from narrowest to widest: an ordinary namespace, a privileged
 * namespace, a system namespace and the cluster. Each scope includes the risks of the narrower ones.
 */
export const Scope = { namespace: 0, privileged: 1, system: 2, cluster: 3 } as const;
export type Scope = (typeof Scope)[keyof typeof Scope];

/** The namespaces with service accounts that may read every Secret, or act as any account. */
const SYSTEM_NAMESPACES: readonly unknown[] = ["kube-system", "cert-manager", "flux-system"];

const listPrivilegedNamespaces = oncePerStack(
  (stack): ReadonlySet<unknown> =>
    new Set(
      kubernetesObjects(stack)
        .objects.filter(isPrivileged)
        .map(({ name }) => name),
    ),
);

export function findScope(stack: StackView, { kind, namespace }: KubernetesObject): Scope {
  if (kind === "ClusterRoleBinding") return Scope.cluster;
  if (SYSTEM_NAMESPACES.includes(namespace)) return Scope.system;
  return listPrivilegedNamespaces(stack).has(namespace) ? Scope.privileged : Scope.namespace;
}

function formatKey(kind: unknown, namespace: unknown, name: unknown): string {
  return [kind, kind === "Role" ? namespace : "", name].map(String).join(" ");
}

const indexRoles = oncePerStack((stack): ReadonlyMap<string, readonly KubernetesObject[]> => {
  const index = new Map<string, KubernetesObject[]>();
  for (const role of listObjects(stack, ...ROLES)) {
    push(index, formatKey(role.kind, role.namespace, role.name), role);
  }
  return index;
});

/**
 * Returns the role that a binding's `roleRef` names, and the patches of that role. A role whose name is not known yet
 * is looked up by its URN.
 */
export function findNamedRoles(stack: StackView, binding: KubernetesObject): readonly KubernetesObject[] {
  const kind = at(binding.body, "roleRef", "kind");
  const name = at(binding.body, "roleRef", "name");
  const names = typeof name === "string" ? [name] : (binding.resource.propertyDependencies["roleRef"] ?? []);
  return names.flatMap((one) => indexRoles(stack).get(formatKey(kind, binding.namespace, one)) ?? []);
}

/** Kubernetes' built-in aggregated ClusterRoles, in ascending order: `admin` includes `edit`, which includes `view`. */
const AGGREGATED = ["view", "edit", "admin"];

/**
 * Returns the label selectors with which a binding's role aggregates other roles, if it is `view`, `edit` or `admin`.
 */
function listBuiltInSelectors({ body }: KubernetesObject): readonly Value[] {
  if (at(body, "roleRef", "kind") !== "ClusterRole") return [];
  const included = AGGREGATED.slice(0, AGGREGATED.indexOf(String(at(body, "roleRef", "name"))) + 1);
  return included.map((role) => ({ matchLabels: { [`${RBAC}/aggregate-to-${role}`]: "true" } }));
}

export function readSelectors({ body }: KubernetesObject): readonly Value[] {
  return listOf(at(body, "aggregationRule", "clusterRoleSelectors"));
}

/**
 * Returns whether an aggregation selector's `matchLabels` select a role. `matchExpressions` is ignored, because it can
 * only narrow the selection.
 */
function isSelected({ body }: KubernetesObject, selector: Value): boolean {
  const labels = at(selector, "matchLabels");
  const wanted = isObject(labels) ? Object.entries(labels) : [];
  return wanted.length > 0 && wanted.every(([key, value]) => at(body, "metadata", "labels", key) === value);
}

/** Returns a map from each RBAC role of the stack to the bindings that grant it, directly or through aggregation. */
export const indexBindings = oncePerStack((stack): ReadonlyMap<KubernetesObject, readonly KubernetesObject[]> => {
  const { objects } = kubernetesObjects(stack);
  const clusterRoles = objects.filter((object) => isKind(object, `${RBAC}/ClusterRole`));
  const selected = new Map<string, readonly KubernetesObject[]>();
  const select = (selector: Value): readonly KubernetesObject[] =>
    cached(selected, JSON.stringify(selector) ?? "", () => clusterRoles.filter((role) => isSelected(role, selector)));
  const index = new Map<KubernetesObject, KubernetesObject[]>();
  for (const binding of objects.filter((object) => isKind(object, ...BINDINGS))) {
    const roles = new Set([...findNamedRoles(stack, binding), ...listBuiltInSelectors(binding).flatMap(select)]);
    // A Set's iterator also visits the elements added during the loop, so this follows role aggregation to any depth.
    for (const role of roles) {
      push(index, role, binding);
      for (const part of readSelectors(role).flatMap(select)) roles.add(part);
    }
  }
  return index;
});
