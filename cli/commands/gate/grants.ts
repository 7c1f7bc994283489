/** Who gets what from a Kubernetes object, one grant on each line. A report keeps them, and the comment shows their difference. */

import { isObject } from "../../../config/read/schema-walk";
import { resourceName, typeOf } from "../../../model/state";
import { at, isHidden, listOf, properties, type Value } from "../../../policy/stack/value";
import type { StateResource } from "../../evaluate/state-view";
import { SIGNATURE_KEY, UNKNOWN } from "../../offline/deployment";
import { HIDDEN } from "./values";

export const APPLICATION_NAMESPACE = "palisade:kubernetes:ApplicationNamespace";

/** What Kubernetes' own ClusterRoles allow, where the name doesn't say it. */
const MEANINGS: Readonly<Record<string, string>> = { edit: " (reads Secrets)", admin: " (reads Secrets, binds roles)" };

/** Undefined for a type that grants nothing. */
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

/** An exported state can have the values of its secrets. */
function hideSecret(_: string, value: unknown): unknown {
  return isObject(value) && SIGNATURE_KEY in value ? UNKNOWN : value;
}

/** Returns the ApplicationNamespace among `urns` that has created a Namespace or a network policy. */
export function findOwningNamespace(urn: string, urns: readonly string[]): string | undefined {
  if (!urn.includes(`${APPLICATION_NAMESPACE}$`) || !/(?::Namespace|NetworkPolicy)$/.test(typeOf(urn)))
    return undefined;
  // A team can make the component the parent of a policy of its own, which has another name.
  const isChild = (owner: string): boolean =>
    resourceName(urn).startsWith(resourceName(owner)) &&
    (typeOf(urn).endsWith(":Namespace") ||
      /^-(?:allow-|default-deny$|deny-destinations$)/.test(resourceName(urn).slice(resourceName(owner).length)));
  return urns.filter(isChild).toSorted((one, other) => other.length - one.length)[0];
}
