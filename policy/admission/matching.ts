/** Decides whether `matchConstraints` of a policy, or `matchResources` of a binding, select the creation of an object. */
import { groupOf, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import { allOf, at, hasHidden, isHidden, isObject, type Known, listItems, UNKNOWN, type Value } from "../stack/value";
import { nameResource } from "./requests";

/** Returns the value of a label, or undefined if it is not set. */
export type Labels = (key: string) => Value | undefined;

export function readLabels({ body }: Pick<KubernetesObject, "body">): Labels {
  return (key) => at(body, "metadata", "labels", key);
}

/** `namespace`: the labels of the object's namespace, or its own if it is one. Undefined for other cluster-scoped objects. */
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

/** Versions are not compared: by default, a rule for one version of a resource applies to the others too. */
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
