/**
 * Describes the access that RBAC roles, role bindings and ApplicationNamespaces grant, as one line of text for each
 * grant. The gate's report stores these lines, so that the pull request comment can show which ones a change adds or
 * removes.
 */

import { isObject } from "../../../config/read/schema-walk";
import { resourceName, typeOf } from "../../../model/state";
import { at, isHidden, listOf, properties, type Value } from "../../../policy/stack/value";
import type { StateResource } from "../../evaluate/state-view";
import { SIGNATURE_KEY, UNKNOWN } from "../../offline/deployment";
import { HIDDEN } from "./values";

export const APPLICATION_NAMESPACE = "palisade:kubernetes:ApplicationNamespace";

/** Notes on what Kubernetes' built-in ClusterRoles allow, where the role's name doesn't make that obvious. */
const MEANINGS: Readonly<Record<string, string>> = { edit: " (reads Secrets)", admin: " (reads Secrets, binds roles)" };

/**
 * Returns one line for each grant of an RBAC role, a role binding or an ApplicationNamespace, such as "get list on pods
 * in shop". Returns undefined for other resource types.
 */
export function listGrants({ type, inputs, outputs }: StateResource): readonly string[] | undefined {
  if (type === APPLICATION_NAMESPACE) {
    const { access } = outputs;
    return Array.isArray(access) ? access.map(String) : undefined;
  }
  const [, kind] = /^kubernetes:rbac\.authorization\.k8s\.io\/\w+:((?:Cluster)?Role(?:Binding)?)$/.exec(type) ?? [];
  if (kind === undefined) return undefined;
  const object = properties(JSON.parse(JSON.stringify(inputs), hideSecret));
  const show = (value: Value | undefined): string => (isHidden(value) ? HIDDEN : String(value ?? ""));
  const place = kind.startsWith("Cluster") ? "" : ` in ${show(at(object, "metadata", "namespace") ?? "default")}`;
  if (kind.endsWith("Binding")) {
    const [roleKind, role] = [show(at(object, "roleRef", "kind")), show(at(object, "roleRef", "name"))];
    const meaning = (roleKind === "ClusterRole" && Object.hasOwn(MEANINGS, role) && MEANINGS[role]) || "";
    return listOf(object["subjects"]).map((subject) => {
      const name = ["namespace", "name"]
        .map((key) => show(at(subject, key)))
        .filter(Boolean)
        .join("/");
      return `${show(at(subject, "kind"))} ${name} gets ${role}${meaning}${place || " in all namespaces"}`;
    });
  }
  return listOf(object["rules"]).flatMap((rule) => {
    const list = (key: string): readonly string[] => listOf(at(rule, key)).map(show);
    const named = list("resourceNames").length === 0 ? "" : ` named ${list("resourceNames").join(" ")}`;
    const resources = list("apiGroups").flatMap((group) =>
      list("resources").map((resource) => [resource, group].filter(Boolean).join(".")),
    );
    const verbs = list("verbs").toSorted().join(" ");
    return [...resources, ...list("nonResourceURLs")].map((target) => `${verbs} on ${target}${named}${place}`);
  });
}

/**
 * A JSON replacer that hides secrets and other special Pulumi values, because an exported state can contain the values
 * of its secrets.
 */
function hideSecret(_: string, value: unknown): unknown {
  return isObject(value) && SIGNATURE_KEY in value ? UNKNOWN : value;
}

/**
 * Returns the ApplicationNamespace among `urns` that created the Namespace or network policy `urn`, if there is one.
 */
export function findOwningNamespace(urn: string, urns: readonly string[]): string | undefined {
  if (!urn.includes(`${APPLICATION_NAMESPACE}$`) || !/(?::Namespace|NetworkPolicy)$/.test(typeOf(urn)))
    return undefined;
  // The name is checked too, because a team can make the component the parent of its own network policy, which has
  // another name.
  const isChild = (owner: string): boolean =>
    resourceName(urn).startsWith(resourceName(owner)) &&
    (typeOf(urn).endsWith(":Namespace") ||
      /^-(?:allow-|default-deny$|deny-destinations$)/.test(resourceName(urn).slice(resourceName(owner).length)));
  return urns.filter(isChild).toSorted((one, other) => other.length - one.length)[0];
}
