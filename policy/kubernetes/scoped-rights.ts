/**
 * Checks for RBAC permissions that are harmless in a team's namespace, but lead to cluster-admin in a wider scope. See
 * also https://kubernetes.io/docs/concepts/security/rbac-good-practices.
 */
import type { Section } from "../machine-config/machine-config";
import { type Check, fail } from "../rule";
import { at, isObject, listOf, type Value } from "../stack/value";
import { type KubernetesObject, listed, part } from "./kubernetes-objects";
import { readSelectors, Scope } from "./role-bindings";

const UPDATE = ["update", "patch"];
const WRITE = ["create", ...UPDATE];

interface ScopedRight {
  /** The description of the permission, which follows "must not allow to" in a message. */
  readonly what: string;
  /** The narrowest scope of a role binding in which the permission is dangerous. */
  readonly from: Scope;
  /** The pattern for the API resources of the permission, which are written as "group/resource". */
  readonly resources: RegExp;
  readonly verbs: readonly string[];
  /** Returns whether an RBAC rule is still dangerous if `resourceNames` limits it to this name. By default it is. */
  readonly isDangerous?: (name: string) => boolean;
}

const SCOPED_RIGHTS: readonly ScopedRight[] = [
  {
    what: "create or change workloads",
    from: Scope.privileged,
    resources:
      /^(?:\/(?:pods|replicationcontrollers)|apps\/(?:daemonsets|deployments|replicasets|statefulsets)|batch\/(?:cronjobs|jobs))$/,
    verbs: WRITE,
  },
  {
    what: "read Secrets",
    from: Scope.system,
    resources: /^\/secrets$/,
    verbs: ["get", "list", "watch"],
    isDangerous: (name) => name.startsWith("bootstrap-token-"),
  },
  // Writing Secrets is dangerous, because Kubernetes fills a Secret of the token type with a token of any service
  // account in its namespace.
  { what: "write Secrets", from: Scope.system, resources: /^\/secrets$/, verbs: WRITE },
  {
    what: "change the add-ons' ConfigMaps",
    from: Scope.system,
    resources: /^\/configmaps$/,
    verbs: UPDATE,
    isDangerous: (name) =>
      /^(?:cilium-.*config|coredns|extension-apiserver-authentication|falco|falco-rules|log-forwarder.*)$/.test(name),
  },
  { what: "change Cilium's settings", from: Scope.system, resources: /^cilium\.io\/ciliumnodeconfigs$/, verbs: WRITE },
  {
    what: "have Flux act as any service account",
    from: Scope.system,
    resources: /^(?:kustomize\.toolkit\.fluxcd\.io\/kustomizations|helm\.toolkit\.fluxcd\.io\/helmreleases)$/,
    verbs: WRITE,
  },
  // Changing Namespaces is dangerous in any scope, because a RoleBinding grants it for the binding's own Namespace.
  { what: "change Pod Security labels", from: Scope.namespace, resources: /^\/namespaces$/, verbs: UPDATE },
  { what: "create privileged namespaces", from: Scope.cluster, resources: /^\/namespaces$/, verbs: ["create"] },
  // A PersistentVolume may be a directory of the node, and Pod Security doesn't check PersistentVolumes.
  { what: "write PersistentVolumes", from: Scope.cluster, resources: /^\/persistentvolumes$/, verbs: WRITE },
  // A Node's labels and taints decide which node gets a pod and its tokens, and its addresses decide where the API
  // server looks for the kubelet.
  { what: "write Nodes", from: Scope.cluster, resources: /^\/nodes(?:\/status)?$/, verbs: WRITE },
  {
    what: "redirect API requests with APIServices",
    from: Scope.cluster,
    resources: /^apiregistration\.k8s\.io\/apiservices$/,
    verbs: WRITE,
  },
  {
    what: "remove the network policies that protect the nodes",
    from: Scope.cluster,
    resources: /^cilium\.io\/ciliumclusterwidenetworkpolicies$/,
    verbs: [...UPDATE, "delete", "deletecollection"],
  },
];

/**
 * Checks that a role has no permission that is dangerous in the scope of its widest binding. Wildcards are not
 * expanded, because a rule with a wildcard is already a finding in any scope.
 */
export function checkScopedRights(role: KubernetesObject, binding: KubernetesObject, scope: Scope): readonly Check[] {
  const name = binding.field === "" ? binding.resource.name : String(binding.name);
  const where = `${describeScope(scope, binding)}, where ${binding.kind} ${name} grants it`;
  const rights = SCOPED_RIGHTS.filter(({ from }) => from <= scope);
  const checks = listed(part(role, "rules")).flatMap((rule) => {
    const allowed = rights.filter((right) => allows(rule, right)).map(({ what }) => what);
    return allowed.length === 0 ? [] : fail(`${rule.field} must not allow to ${allowed.join(" or ")} ${where}`);
  });
  if (scope === Scope.namespace || !readSelectors(role).some(selectsOthers)) return checks;
  const { field } = part(role, "aggregationRule");
  return [...checks, fail(`${field} must match labels of your own, not roles of Kubernetes or an add-on, ${where}`)];
}

function describeScope(scope: Scope, binding: KubernetesObject): string {
  if (scope === Scope.cluster) return "across the cluster";
  if (scope === Scope.system) return `in ${String(binding.namespace)}`;
  return scope === Scope.privileged ? "in a privileged namespace" : "in its namespace";
}

function allows({ value: rule }: Section, { resources, verbs, isDangerous = () => true }: ScopedRight): boolean {
  const read = (field: string): readonly string[] => listOf(at(rule, field)).map(String);
  const names = listOf(at(rule, "resourceNames"));
  return (
    read("apiGroups").some((group) => read("resources").some((name) => resources.test(`${group}/${name}`))) &&
    read("verbs").some((verb) => verbs.includes(verb)) &&
    (names.length === 0 || names.some((name) => typeof name !== "string" || isDangerous(name)))
  );
}

/**
 * Returns whether an aggregation selector may select a ClusterRole that is not in the stack, other than the parts of
 * `view`.
 */
function selectsOthers(selector: Value): boolean {
  const labels = at(selector, "matchLabels");
  const isCommon = (key: string): boolean => /^app$|^k8s-app$|(?:kubernetes\.io|k8s\.io|helm\.sh)\//.test(key);
  return !isObject(labels) || Object.keys(labels).every((key) => isCommon(key) && !key.endsWith("/aggregate-to-view"));
}
