/**
 * Decides whether an admission policy's `matchConstraints`, or a binding's `matchResources`, apply to the creation of
 * an object.
 */
import { getApiGroup, type KubernetesObject } from "../kubernetes/kubernetes-objects";
import {
  areAllTrue,
  containsUnknownOrSecret,
  getAtPath,
  isObjectValue,
  isUnknownOrSecret,
  type MaybeUnknown,
  type ResourceValue,
  toArrayOrEmpty,
  UNKNOWN,
} from "../stack/value";
import { toPluralResourceName } from "./requests";

/** A function that returns the value of a Kubernetes label, or undefined if the label is not set. */
export type LabelLookup = (key: string) => ResourceValue | undefined;

export function createLabelLookup({ body }: Pick<KubernetesObject, "body">): LabelLookup {
  return (key) => getAtPath(body, "metadata", "labels", key);
}

/**
 * Returns whether `matchConstraints` or `matchResources` apply to the creation of an object.
 *
 * @param namespaceLabels The labels of the object's namespace, or the object's own labels if it is a Namespace. It is
 * undefined for other cluster-scoped objects.
 */
export function admissionRulesMatchObjectCreation(
  match: ResourceValue | undefined,
  object: KubernetesObject,
  namespaceLabels: LabelLookup | undefined,
): MaybeUnknown<boolean> {
  if (containsUnknownOrSecret(match)) return UNKNOWN;
  const included = toArrayOrEmpty(getAtPath(match, "resourceRules"));
  const matches = (rule: ResourceValue): boolean => matchesRule(rule, object);
  if (included.length > 0 && !included.some(matches)) return false;
  if (toArrayOrEmpty(getAtPath(match, "excludeResourceRules")).some(matches)) return false;
  return areAllTrue([
    namespaceLabels === undefined || matchesLabelSelector(getAtPath(match, "namespaceSelector"), namespaceLabels),
    matchesLabelSelector(getAtPath(match, "objectSelector"), createLabelLookup(object)),
  ]);
}

/**
 * Returns whether an entry of `resourceRules` or `excludeResourceRules` matches the creation of an object. API versions
 * are not compared, because by default a rule for one version of a resource also applies to its other versions.
 */
function matchesRule(rule: ResourceValue, object: KubernetesObject): boolean {
  const has = (list: string, ...wanted: readonly ResourceValue[]): boolean =>
    toArrayOrEmpty(getAtPath(rule, list)).some((item) => item === "*" || wanted.includes(item));
  const scope = object.namespace === undefined ? "Cluster" : "Namespaced";
  return (
    has("apiGroups", getApiGroup(object)) &&
    has("resources", toPluralResourceName(object), "*/*") &&
    has("operations", "CREATE") &&
    (toArrayOrEmpty(getAtPath(rule, "resourceNames")).length === 0 || has("resourceNames", object.name)) &&
    ["*", scope].includes(String(getAtPath(rule, "scope") ?? "*"))
  );
}

/** Returns whether labels satisfy a Kubernetes label selector, or `UNKNOWN` if that depends on an unknown label. */
export function matchesLabelSelector(selector: ResourceValue | undefined, labels: LabelLookup): MaybeUnknown<boolean> {
  const wanted = getAtPath(selector, "matchLabels");
  const conditions: readonly ResourceValue[] = [
    ...Object.entries(isObjectValue(wanted) ? wanted : {}).map(
      ([key, value]): ResourceValue => ({ key, operator: "In", values: [value] }),
    ),
    ...toArrayOrEmpty(getAtPath(selector, "matchExpressions")),
  ];
  return areAllTrue(
    conditions.map((condition) => {
      const value = labels(String(getAtPath(condition, "key")));
      if (isUnknownOrSecret(value)) return UNKNOWN;
      const operator = getAtPath(condition, "operator");
      const isListed = value !== undefined && toArrayOrEmpty(getAtPath(condition, "values")).includes(value);
      if (operator === "In" || operator === "NotIn") return isListed === (operator === "In");
      return (value !== undefined) === (operator === "Exists");
    }),
  );
}
