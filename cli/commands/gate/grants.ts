/**
 * Describes the access that RBAC roles, role bindings and ApplicationNamespaces grant, as one line of text for each
 * grant. The gate's report stores these lines, so that the pull request comment can show which ones a change adds or
 * removes.
 */

import { isObject } from "../../../config/read/schema-walk";
import { resourceName, typeOf } from "../../../model/state";
import { at, isHidden, listOf, type Properties, properties, type Value } from "../../../policy/stack/value";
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
  const scope = kind.startsWith("Cluster")
    ? ""
    : ` in ${formatField(at(object, "metadata", "namespace") ?? "default")}`;
  if (kind.endsWith("Binding")) return listBindingGrants(object, scope);
  return listOf(object["rules"]).flatMap((rule) => listRuleGrants(rule, scope));
}

function formatField(value: Value | undefined): string {
  return isHidden(value) ? HIDDEN : String(value ?? "");
}

/** Returns one line for each subject of a role binding. `scope` is " in NAMESPACE", or empty for the whole cluster. */
function listBindingGrants(binding: Properties, scope: string): readonly string[] {
  const roleKind = formatField(at(binding, "roleRef", "kind"));
  const role = formatField(at(binding, "roleRef", "name"));
  const meaning = (roleKind === "ClusterRole" && Object.hasOwn(MEANINGS, role) && MEANINGS[role]) || "";
  return listOf(binding["subjects"]).map((subject) => {
    const name = ["namespace", "name"]
      .map((key) => formatField(at(subject, key)))
      .filter(Boolean)
      .join("/");
    return `${formatField(at(subject, "kind"))} ${name} gets ${role}${meaning}${scope || " in all namespaces"}`;
  });
}

/** Returns one line for each resource and each non-resource URL of an RBAC rule. */
function listRuleGrants(rule: Value, scope: string): readonly string[] {
  const list = (key: string): readonly string[] => listOf(at(rule, key)).map(formatField);
  const named = list("resourceNames").length === 0 ? "" : ` named ${list("resourceNames").join(" ")}`;
  const resources = list("apiGroups").flatMap((group) =>
    list("resources").map((resource) => [resource, group].filter(Boolean).join(".")),
  );
  const verbs = list("verbs").toSorted().join(" ");
  return [...resources, ...list("nonResourceURLs")].map((target) => `${verbs} on ${target}${named}${scope}`);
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
  return urns.filter(isChild).toSorted((a, b) => b.length - a.length)[0];
}
