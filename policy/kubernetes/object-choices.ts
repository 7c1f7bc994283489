/**
 * Describes the choices behind findings about Kubernetes objects. Users' suppressions list IDs that are computed from
 * these fields and grants, so they must not change.
 */
import { findBundle } from "../acceptance/finding-ids";
import { type CheckResult, type Choice, offerChoices } from "../definition";
import { getOrCompute, memoizePerStack, type StackView } from "../stack/stack";
import {
  containsUnknownOrSecret,
  getAtPath,
  isObjectValue,
  type ResourceValue,
  toArrayOrEmpty,
  UNKNOWN,
} from "../stack/value";
import { collectKubernetesObjects, type KubernetesObject, type WorkloadPodSpec } from "./kubernetes-objects";

/**
 * Adds a choice to a failed check of an object, so that a lasting suppression can accept it.
 *
 * @param field The path of a field as `getObjectField` returns it, or a fixed name for what the check is about.
 */
export function offerObjectChoice(
  object: KubernetesObject,
  check: CheckResult,
  field: string,
  grant?: ResourceValue,
): CheckResult {
  return check.outcome === "fail" ? placeChoices(object, offerChoices(check, { field, grant })) : check;
}

/**
 * Ties the choices of a check to an object. A patch gets no choices, because the object that it changes may be
 * Palisade's.
 */
export function placeChoices(object: KubernetesObject, check: CheckResult): CheckResult {
  if (check.choices === undefined) return check;
  return { ...check, choices: object.partial ? undefined : check.choices.map((choice) => placeChoice(object, choice)) };
}

export function placeChoice(object: KubernetesObject, choice: Choice): Choice {
  const path = parsePath(object, String(choice.field));
  // A list index is replaced by the element's name or by "*", because it changes when the list is reordered.
  const keys = path.map((key, depth) =>
    typeof key === "string" ? key : (getAtPath(object.body, ...path.slice(0, depth + 1), "name") ?? "*"),
  );
  const field = containsUnknownOrSecret(keys) ? UNKNOWN : keys.map(String).join(".");
  return { ...choice, object, field, description: removePrefix(object, choice.description) };
}

/** Removes the object's position in its resource, such as "<kind>/<name>." in a Helm Release, from paths in a text. */
function removePrefix({ field }: KubernetesObject, text: string): string {
  return field === "" ? text : text.replaceAll(`${field}.`, "");
}

/** Returns the keys and indexes of a field in an object. */
export function parsePath(object: KubernetesObject, field: string): readonly (string | number)[] {
  return removePrefix(object, field)
    .split(".")
    .map((key) => (/^\d+$/.test(key) ? Number(key) : key));
}

/** Adds the value of a pod's field, which a Pod Security Standard forbids, as the choice of a check. */
export function offerPodSecurityChoice(
  { object, containers }: WorkloadPodSpec,
  check: CheckResult & { readonly field: string },
): CheckResult {
  if (check.outcome !== "fail") return check;
  const offer = (grant: ResourceValue): CheckResult => offerObjectChoice(object, check, check.field, grant);
  const path = parsePath(object, check.field);
  const value = getAtPath(object.body, ...path);
  if (!isObjectValue(value)) return offer(value ?? null);
  // The value is a volume of a forbidden type, or the `hostPath` of a volume.
  if (path.at(-1) !== "hostPath") return offer(Object.keys(value));
  const volume = getAtPath(object.body, ...path.slice(0, -1), "name");
  const isWritable = containers
    .flatMap((container) => toArrayOrEmpty(getAtPath(container.value, "volumeMounts")))
    .some((mount) => getAtPath(mount, "name") === volume && getAtPath(mount, "readOnly") !== true);
  return offer({ path: value["path"] ?? null, isWritable });
}

const SECRET_TYPE = "kubernetes:core/v1:Secret";

/** Returns the Pulumi names of the stack's Secrets, by their URNs and by their names in each namespace. */
const indexSecrets = memoizePerStack((stack) => {
  const byUrn = new Map<string, string>();
  const byNamespace = new Map<unknown, Map<unknown, string>>();
  for (const { resource, namespace, name } of collectKubernetesObjects(stack).objects) {
    if (resource.type !== SECRET_TYPE || findBundle(stack, resource) !== undefined) continue;
    byUrn.set(resource.urn, resource.name);
    getOrCompute(byNamespace, namespace, () => new Map()).set(name, resource.name);
  }
  return { byUrn, byNamespace };
});

/**
 * Identifies the Secret that a workload names. A Secret of the program is identified by its Pulumi name, because its
 * name in Kubernetes may be generated, and is then unknown in a first preview.
 */
export function identifySecret(
  stack: StackView,
  { namespace, resource }: KubernetesObject,
  name: ResourceValue | undefined,
): ResourceValue {
  const { byUrn, byNamespace } = indexSecrets(stack);
  if (name !== UNKNOWN) return byNamespace.get(namespace)?.get(name) ?? name ?? null;
  const [only, ...others] = (resource.propertyDependencies["spec"] ?? []).flatMap((urn) => byUrn.get(urn) ?? []);
  return only !== undefined && others.length === 0 ? only : UNKNOWN;
}
