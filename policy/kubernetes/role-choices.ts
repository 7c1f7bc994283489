/**
 * Describes the choices behind findings about RBAC roles. Users' suppressions list IDs that are computed from these
 * grants, so they must not change.
 */
import { isDeepStrictEqual } from "node:util";
import { normalizeGrant } from "../acceptance/finding-ids";
import type { CheckResult } from "../definition";
import type { StackView } from "../stack/stack";
import { getAtPath, type ResourceValue, toArrayOrEmpty, toListKeepingUnknownAsElement } from "../stack/value";
import { collectKubernetesObjects, type KubernetesObject } from "./kubernetes-objects";
import { parsePath, placeChoice, placeChoices } from "./object-choices";
import { indexBindingsByRole } from "./role-bindings";

/** Returns the kind, namespace and name of a binding's subject. The API server fills in its other field. */
export function identifySubject({ namespace }: KubernetesObject, subject: ResourceValue | undefined): ResourceValue {
  const kind = getAtPath(subject, "kind") ?? null;
  const accountNamespace = kind === "ServiceAccount" ? getAtPath(subject, "namespace") || namespace : undefined;
  return { kind, namespace: accountNamespace ?? null, name: getAtPath(subject, "name") ?? null };
}

/**
 * Completes the choices of a check of an RBAC role with who has the role and where, because another binding widens a
 * permission without a new finding. A choice that names no permission is about a wildcard or an aggregation rule. It
 * can grant anything, so it covers the whole rule.
 */
export function placeRoleChoices(stack: StackView, role: KubernetesObject, check: CheckResult): CheckResult {
  if (check.choices === undefined || role.partial) return placeChoices(role, check);
  const choices = check.choices.map((choice) => {
    const rule = getAtPath(role.body, ...parsePath(role, String(choice.field)).slice(0, 2)) ?? null;
    const object = findRoleThatDeclares(stack, role, rule) ?? role;
    const holders = (indexBindingsByRole(stack).get(object) ?? []).flatMap((binding) =>
      toListKeepingUnknownAsElement(binding.body["subjects"]).map(
        (subject): ResourceValue => ({ scope: binding.namespace ?? null, subject: identifySubject(binding, subject) }),
      ),
    );
    const names = getAtPath(rule, "resourceNames") ?? null;
    const grant: ResourceValue =
      choice.grant === undefined ? { holders, rule } : { holders, permission: choice.grant, names };
    return { ...placeChoice(role, choice), object, grant };
  });
  return { ...check, choices };
}

/**
 * Returns the ClusterRole with the same parent from which an aggregated ClusterRole has a rule. Kubernetes copies such
 * rules, so a deployed stack has findings on the aggregated role that an offline preview has only on their source.
 */
function findRoleThatDeclares(
  stack: StackView,
  aggregated: KubernetesObject,
  rule: ResourceValue,
): KubernetesObject | undefined {
  if (!getAtPath(aggregated.body, "aggregationRule")) return undefined;
  const bindings = indexBindingsByRole(stack);
  return collectKubernetesObjects(stack).objects.find(
    (role) =>
      role.kind === "ClusterRole" &&
      role.resource.parent === aggregated.resource.parent &&
      !getAtPath(role.body, "aggregationRule") &&
      (bindings.get(aggregated) ?? []).every((binding) => bindings.get(role)?.includes(binding)) &&
      toArrayOrEmpty(role.body["rules"]).some((own) => isDeepStrictEqual(normalizeGrant(own), normalizeGrant(rule))),
  );
}
