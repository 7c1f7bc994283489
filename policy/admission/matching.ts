/**
 * Decides whether an admission policy's `matchConstraints`, or a binding's `matchResources`, apply to the creation of
 * an object.
 */
import { groupOf, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { allOf, at, hasHidden, isHidden, isObject, type Known, listItems, UNKNOWN, type Value } from "../stack/value";
import { nameResource } from "./requests";

/** A function that returns the value of a Kubernetes label, or undefined if the label is not set. */
export type Labels = (key: string) => Value | undefined;

export function readLabels({ body }: Pick<KubernetesObject, "body">): Labels {
  return (key) => at(body, "metadata", "labels", key);
}

/**
 * Returns whether `matchConstraints` or `matchResources` apply to the creation of an object.
 *
 * @param namespaceLabels The labels of the object's namespace, or the object's own labels if it is a Namespace. It is
 * undefined for other cluster-scoped objects.
 */
export function matchesObject(
  match: Value | undefined,
  object: KubernetesObject,
  namespace: Labels | undefined,
): Known<boolean> {
  if (hasHidden(match)) return UNKNOWN;
  const included = listItems(at(match, "resourceRules"));
  const matches = (rule: Value): boolean => matchesRule(rule, object);
  if (included.length > 0 && !included.some(matches)) return false;
  if (listItems(at(match, "excludeResourceRules")).some(matches)) return false;
  return allOf([
    namespace === undefined || matchesSelector(at(match, "namespaceSelector"), namespace),
    matchesSelector(at(match, "objectSelector"), readLabels(object)),
  ]);
}

/**
 * Returns whether an entry of `resourceRules` or `excludeResourceRules` matches the creation of an object. API versions
 * are not compared, because by default a rule for one version of a resource also applies to its other versions.
 */
function matchesRule(rule: Value, object: KubernetesObject): boolean {
  const has = (list: string, ...wanted: readonly Value[]): boolean =>
    listItems(at(rule, list)).some((item) => item === "*" || wanted.includes(item));
  const scope = object.namespace === undefined ? "Cluster" : "Namespaced";
  return (
    has("apiGroups", groupOf(object)) &&
    has("resources", nameResource(object), "*/*") &&
    has("operations", "CREATE") &&
    (listItems(at(rule, "resourceNames")).length === 0 || has("resourceNames", object.name)) &&
    ["*", scope].includes(String(at(rule, "scope") ?? "*"))
  );
}

/** Returns whether labels satisfy a Kubernetes label selector, or `UNKNOWN` if that depends on an unknown label. */
export function matchesSelector(selector: Value | undefined, labels: Labels): Known<boolean> {
  const wanted = at(selector, "matchLabels");
  const conditions: readonly Value[] = [
    ...Object.entries(isObject(wanted) ? wanted : {}).map(
      ([key, value]): Value => ({ key, operator: "In", values: [value] }),
    ),
    ...listItems(at(selector, "matchExpressions")),
  ];
  return allOf(
    conditions.map((condition) => {
      const value = labels(String(at(condition, "key")));
      if (isHidden(value)) return UNKNOWN;
      const operator = at(condition, "operator");
      const isListed = value !== undefined && listItems(at(condition, "values")).includes(value);
      if (operator === "In" || operator === "NotIn") return isListed === (operator === "In");
      return (value !== undefined) === (operator === "Exists");
    }),
  );
}
