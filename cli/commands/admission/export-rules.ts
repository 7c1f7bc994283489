/** The `admission-rules` command exports the Kubernetes objects of a stack that decide what one namespace admits. */
import { render } from "../../../config/read/secret-text";
import type { StackConfig } from "../../../config/schema/schema";
import { FLUX_ACCOUNT } from "../../../model/add-ons/flux";
import { defined } from "../../../model/defined";
import { RBAC } from "../../../model/kubernetes/object";
import { isTeamMutation } from "../../../policy/admission/surroundings";
import { isParameter, POLICY } from "../../../policy/admission/validating-policies";
import {
  isKind,
  isNamespace,
  type KubernetesObject,
  kubernetesObjects,
} from "../../../policy/kubernetes/kubernetes-objects";
import {
  at,
  isHidden,
  isObject,
  listItems,
  listStrings,
  type Properties,
  type Value,
} from "../../../policy/stack/value";
import { stackOf } from "../../evaluate/judge";
import { recordProgram } from "../../evaluate/program";
import { type EnvironmentSelection, loadEnvironment } from "../../lib/environment";
import { ExpectedError } from "../../lib/exit";
import { writeOutputFile } from "../../lib/output-files";
import { progress, progressDone } from "../../lib/terminal";
import { UNKNOWN } from "../../offline/deployment";
import type { ThrowAwayKeys } from "../../offline/throw-away-keys";
import { type NamespaceRules, RULES_VERSION } from "./rules-file";

/** The resources that Kubernetes' ClusterRole `edit` may create (plugin/pkg/auth/authorizer/rbac/bootstrappolicy). */
const EDIT = [
  "configmaps",
  "events",
  "persistentvolumeclaims",
  "pods",
  "replicationcontrollers",
  "secrets",
  "serviceaccounts",
  "services",
  "daemonsets.apps",
  "deployments.apps",
  "replicasets.apps",
  "statefulsets.apps",
  "horizontalpodautoscalers.autoscaling",
  "cronjobs.batch",
  "jobs.batch",
  "leases.coordination.k8s.io",
  "events.events.k8s.io",
  "ingresses.networking.k8s.io",
  "networkpolicies.networking.k8s.io",
  "poddisruptionbudgets.policy",
  "resourceclaims.resource.k8s.io",
  "resourceclaimtemplates.resource.k8s.io",
];

/** Writes a namespace's admission rules as JSON, to the file `out` or else to standard output. */
export async function exportRules(
  source: EnvironmentSelection & { readonly keys: ThrowAwayKeys },
  namespace: string,
  out: string | undefined,
): Promise<void> {
  const { config, stackFile } = loadEnvironment(source);
  progress("recording the program's resources ...");
  // The rules are read from `deployment`, because it doesn't contain the values of secrets.
  const { deployment } = await recordProgram(stackFile, "recorded", source.keys).finally(progressDone);
  const rules = selectRules(config, kubernetesObjects(stackOf(deployment)).objects, namespace);
  const text = `${JSON.stringify(rules, (_, value: Value) => (isHidden(value) ? UNKNOWN : value), 2)}\n`;
  if (out === undefined) process.stdout.write(text);
  else writeOutputFile("--out", out, text);
}

/**
 * Selects what applies to one namespace from a stack's Kubernetes objects: admission policies, limits, quotas and
 * Flux's permissions. Throws ExpectedError if the stack has no such namespace.
 */
export function selectRules(config: StackConfig, all: readonly KubernetesObject[], namespace: string): NamespaceRules {
  const objects = all.filter(({ partial }) => !partial);
  const namespaces = objects.filter(isNamespace);
  const own = namespaces.find(({ name }) => name === namespace);
  if (own === undefined) {
    const known = namespaces.flatMap(({ name }) => (typeof name === "string" && !name.startsWith("urn:") ? name : []));
    const advice =
      known.length > 0
        ? `use one of ${known.sort().join(", ")}`
        : "add it as an ApplicationNamespace, or to gitOps.repositories";
    throw new ExpectedError(
      `namespace: is not in the stack ${config.environment}, got ${render(namespace)}; ${advice}`,
    );
  }
  const policies = objects.filter((one) => isKind(one, POLICY));
  const bindings = objects.filter((one) => isKind(one, `${POLICY}Binding`));
  const parameters = bindings.flatMap(({ body }) => {
    const reference = at(body, "spec", "paramRef");
    const policy = policies.find(({ name }) => name === at(body, "spec", "policyName"));
    const kind = at(policy?.body, "spec", "paramKind", "kind");
    if (reference === undefined || kind === "Secret") return [];
    return objects.filter((one) => one.kind === kind && isParameter(reference, one, namespace));
  });
  const limits = objects.filter((one) => one.namespace === namespace && isKind(one, "/LimitRange", "/ResourceQuota"));
  const repository = config.gitOps.repositories.find((candidate) => candidate.namespace === namespace);
  const variables = repository?.postBuild && { ...repository.postBuild.substitute };
  const selected = new Set([
    own,
    ...limits,
    ...policies,
    ...bindings,
    ...parameters,
    ...objects.filter(isTeamMutation),
  ]);
  return {
    admissionRulesVersion: RULES_VERSION,
    environment: config.environment,
    namespace,
    ...(repository && { flux: { ...describePermissions(objects, namespace), ...defined({ variables }) } }),
    objects: [...selected].map(describeObject),
  };
}

/**
 * Converts a Kubernetes object for the rules file, without its Pulumi ID and the addresses and certificates of
 * webhooks.
 */
function describeObject({ apiVersion, kind, body: { id: _, webhooks, ...body } }: KubernetesObject): Properties {
  const withoutClients = listItems(webhooks).map((one) => (isObject(one) ? { ...one, clientConfig: null } : one));
  return { apiVersion, kind, ...body, ...(webhooks !== undefined && { webhooks: withoutClients }) };
}

/** Returns the resources that Flux's service account may create in the namespace, according to its role bindings. */
function describePermissions(
  objects: readonly KubernetesObject[],
  namespace: string,
): NonNullable<NamespaceRules["flux"]> {
  const isAccount = (subject: Value): boolean =>
    at(subject, "name") === FLUX_ACCOUNT && (at(subject, "namespace") ?? namespace) === namespace;
  const granted = objects
    .filter((one) => isKind(one, `${RBAC}/RoleBinding`, `${RBAC}/ClusterRoleBinding`))
    .filter((one) => (one.namespace ?? namespace) === namespace && listItems(one.body["subjects"]).some(isAccount))
    .map((binding) => {
      const kind = at(binding.body, "roleRef", "kind");
      const name = at(binding.body, "roleRef", "name");
      // A ClusterRoleBinding counts as unknown, because it can also grant cluster-scoped resources, which the list
      // doesn't tell apart from namespaced ones.
      if (binding.namespace === undefined) return undefined;
      if (kind === "ClusterRole" && name === "edit") return EDIT;
      const role = objects.find(
        (one) => one.kind === kind && one.name === name && (one.namespace ?? namespace) === namespace,
      );
      return role && listItems(role.body["rules"]).flatMap(listCreatable);
    });
  const resources = [...new Set(granted.flatMap((ofBinding) => ofBinding ?? []))].sort();
  const hasOnlyKnownRoles = !granted.includes(undefined) && !resources.some((resource) => resource.includes("*"));
  return { serviceAccount: FLUX_ACCOUNT, resources, hasOnlyKnownRoles };
}

/** Returns the resources that an RBAC rule allows to create, as "resource.group". */
function listCreatable(rule: Value): readonly string[] {
  if (!listStrings(at(rule, "verbs")).some((verb) => verb === "create" || verb === "*")) return [];
  return listStrings(at(rule, "apiGroups")).flatMap((group) =>
    listStrings(at(rule, "resources")).map((resource) => (group === "" ? resource : `${resource}.${group}`)),
  );
}
