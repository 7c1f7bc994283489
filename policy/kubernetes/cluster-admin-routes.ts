/** Tells whether a binding's subject is, or can become, an administrator of the whole cluster. */

import type { CheckResult } from "../definition";
import type { StackView } from "../stack/stack";
import { getAtPath, toArrayOrEmpty } from "../stack/value";
import { checkGrantForEscalation } from "./cluster-administrators";
import { findBindingScope, listBoundRoles, RoleBindingScope, type RoleGrant } from "./role-bindings";

/** Returns whether a grant is cluster-admin, or another role that allows everything in all namespaces. */
export function equalsClusterAdmin(stack: StackView, { binding, role }: RoleGrant): boolean {
  if (binding.kind !== "ClusterRoleBinding") return false;
  return (
    role.value === "cluster-admin" ||
    listBoundRoles(stack, binding)
      .flatMap(({ body }) => toArrayOrEmpty(body["rules"]))
      .some(
        (rule) =>
          toArrayOrEmpty(getAtPath(rule, "resourceNames")).length === 0 &&
          ["apiGroups", "resources", "verbs"].every((name) => toArrayOrEmpty(getAtPath(rule, name)).includes("*")),
      )
  );
}

/**
 * Returns whether a grant equals cluster-admin, or allows privilege escalation beyond a team's namespace. A wildcard
 * alone doesn't count, because it may cover only an operator's own kinds.
 */
export function leadsToClusterAdmin(stack: StackView, grant: RoleGrant): boolean {
  if (equalsClusterAdmin(stack, grant)) return true;
  if (findBindingScope(stack, grant.binding) === RoleBindingScope.namespace) return false;
  const isWildcard = ({ choices }: CheckResult): boolean => choices?.every((one) => one.grant === undefined) === true;
  return checkGrantForEscalation(stack, grant).some((check) => check.outcome === "fail" && !isWildcard(check));
}
