/** Finds the RoleBindings whose subjects can act as the service accounts of a team's namespace. */
import { memoizePerStack } from "../stack/stack";
import { getAtPath, type ResourceValue, toListKeepingUnknownAsElement } from "../stack/value";
import type { KubernetesObject } from "./kubernetes-objects";
import { listObjectsOfKind } from "./object-evaluation";
import { findBindingScope, indexBindingsByRole, ROLE_BINDING_KINDS, RoleBindingScope } from "./role-bindings";

const WRITE_VERBS = ["create", "update", "patch"];

/**
 * The permissions that lead to a service account's token. A workload may name any account of its namespace. Writing
 * Secrets is not among them, because an admission policy rejects the Secrets that would get a token.
 */
const PERMISSIONS: readonly (readonly [group: string, resources: readonly string[], verbs: readonly string[]])[] = [
  ["", ["pods", "pods/ephemeralcontainers", "replicationcontrollers"], WRITE_VERBS],
  ["apps", ["daemonsets", "deployments", "replicasets", "statefulsets"], WRITE_VERBS],
  ["batch", ["cronjobs", "jobs"], WRITE_VERBS],
  ["", ["pods/attach", "pods/exec"], ["create", "get"]],
  ["", ["serviceaccounts/token"], ["create"]],
  ["", ["serviceaccounts"], ["impersonate"]],
];

/** Kubernetes' own ClusterRoles that have these permissions, and are otherwise accepted in a team's namespace. */
const BUILT_IN_ROLES: readonly unknown[] = ["admin", "edit", "system:aggregate-to-edit"];

function leadsToAccounts(rule: ResourceValue): boolean {
  const has = (field: string, wanted: readonly string[]): boolean =>
    toListKeepingUnknownAsElement(getAtPath(rule, field)).some((given) =>
      wanted.some((name) => given === name || given === "*" || given === name.replace(/^.+\//, "*/")),
    );
  return PERMISSIONS.some(
    ([group, resources, verbs]) => has("apiGroups", [group]) && has("resources", resources) && has("verbs", verbs),
  );
}

/**
 * Returns the bindings that let their subjects act as each service account of the binding's namespace. Bindings with a
 * wider scope are left out, because these permissions are findings there in any case.
 */
export const findBindingsToAccounts = memoizePerStack((stack): ReadonlySet<KubernetesObject> => {
  const ofBuiltInRoles = listObjectsOfKind(stack, ...ROLE_BINDING_KINDS).filter(
    ({ body }) =>
      getAtPath(body, "roleRef", "kind") === "ClusterRole" &&
      BUILT_IN_ROLES.includes(getAtPath(body, "roleRef", "name")),
  );
  const ofOwnRoles = [...indexBindingsByRole(stack)].flatMap(([{ body }, bindings]) =>
    toListKeepingUnknownAsElement(body["rules"]).some(leadsToAccounts) ? bindings : [],
  );
  return new Set(
    [...ofBuiltInRoles, ...ofOwnRoles].filter(
      (binding) => findBindingScope(stack, binding) === RoleBindingScope.namespace,
    ),
  );
});
