/** Creates teams' objects in namespaces as Palisade plans them, and applies the advice for their implied traffic. */
import { runInThisContext } from "node:vm";
import { parse } from "yaml";
import { getStackViewForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { type AllowEntry, validateNetworkAllowRules } from "../../../config/schema/allow";
import type { LoadBalancerConfig } from "../../../config/schema/load-balancer-schema";
import { buildNamespaceObjects, type NamespaceOptions } from "../../../model/kubernetes/namespace";
import { collectKubernetesObjects, type KubernetesObject } from "../../../policy/kubernetes/kubernetes-objects";
import type { ClusterFacts, NamespaceForm } from "../../../policy/needs/facts";
import { createNeedsContext, type UnmetNeed } from "../../../policy/needs/need";
import { findBlockedTraffic } from "../../../policy/needs/traffic";
import { toKubernetesResources } from "./admission-fixture";
import { createState, type FixtureProperties } from "./fixture";
import { createObjectResource } from "./kubernetes-fixture";

export type AllowByNamespace = Readonly<Record<string, Readonly<Record<string, AllowEntry>>>>;

export interface WorkloadOptions {
  readonly kind?: string;
  readonly namespace?: string;
  readonly labels?: FixtureProperties;
  readonly replicas?: unknown;
  readonly container?: FixtureProperties;
  readonly env?: FixtureProperties;
  readonly pod?: FixtureProperties;
}

/** Creates a workload in "shop" whose pods have the label `app` and the service account of that name. */
export function createWorkload(name: string, options: WorkloadOptions = {}): UntypedStateResource {
  const {
    kind = "Deployment",
    namespace = "shop",
    labels = { app: name },
    replicas,
    container,
    env = {},
    pod,
  } = options;
  const variables = Object.entries(env).map(([key, value]) => ({ name: key, value }));
  const spec = { serviceAccountName: name, containers: [{ name, env: variables, ...container }], ...pod };
  const fields = { spec: { replicas, template: { metadata: { labels }, spec } } };
  return createObjectResource(kind === "Job" ? "batch/v1" : "apps/v1", kind, name, fields, { namespace });
}

export function createService(
  name: string,
  ports: readonly FixtureProperties[],
  more: FixtureProperties = {},
  namespace = "shop",
): UntypedStateResource {
  return createObjectResource(
    "v1",
    "Service",
    name,
    { spec: { selector: { app: name }, ports, ...more } },
    { namespace },
  );
}

export function createRoleBinding(account: string, role = "view", namespace = "shop"): UntypedStateResource {
  const fields = {
    roleRef: { kind: "ClusterRole", name: role },
    subjects: [{ kind: "ServiceAccount", name: account }],
  };
  return createObjectResource("rbac.authorization.k8s.io/v1", "RoleBinding", account, fields, { namespace });
}

export function createAwsRole(serviceAccount: string, namespace = "shop"): UntypedStateResource {
  const metadata = { namespace, labels: { "palisade/aws-role": "true" } };
  return createObjectResource("v1", "ConfigMap", `aws-role-${serviceAccount}`, { data: { serviceAccount } }, metadata);
}

export function createWebhook(service: FixtureProperties, more: FixtureProperties = {}): UntypedStateResource {
  const webhooks = [
    { clientConfig: { service: { namespace: "shop", ...service } }, rules: [{ resources: ["services"] }], ...more },
  ];
  return createObjectResource(
    "admissionregistration.k8s.io/v1",
    "MutatingWebhookConfiguration",
    "hook",
    { webhooks },
    {},
  );
}

export function toObjects(resources: readonly UntypedStateResource[]): readonly KubernetesObject[] {
  return collectKubernetesObjects(getStackViewForPolicies(createState(...resources))).objects;
}

export interface TrafficSetup {
  readonly allow?: AllowByNamespace;
  readonly form?: NamespaceForm;
  readonly settings?: Partial<NamespaceOptions>;
  readonly facts?: Partial<ClusterFacts>;
  readonly loadBalancers?: readonly LoadBalancerConfig[];
  /** Further objects of the cluster, which get no warnings. */
  readonly known?: readonly UntypedStateResource[];
}

/** Returns the unmet traffic of objects in a cluster with the namespaces "shop" and "stock". */
export function findTraffic(
  resources: readonly UntypedStateResource[],
  setup: TrafficSetup = {},
): readonly UnmetNeed[] {
  const { allow = {}, form = "stack-file", settings, facts, known = [], loadBalancers = [] } = setup;
  const planned = ["shop", "stock"].flatMap((name) =>
    buildNamespaceObjects({ name, allow: allow[name], ...settings }, { loadBalancers }),
  );
  const others = toObjects([...toKubernetesResources(planned), ...known]);
  return findBlockedTraffic(
    createNeedsContext(toObjects(resources), others, { namespaces: { shop: form, stock: form }, ...facts }),
  );
}

/**
 * Pastes the printed lines together as a user would, and reads them as YAML or JavaScript. Throws if the result is not a
 * valid `allow`, or names an entry twice.
 */
export function readAdvisedEntries(needs: readonly UnmetNeed[], form: NamespaceForm = "stack-file"): AllowByNamespace {
  const entries = ["shop", "stock"].flatMap((namespace) => {
    const fixes = needs
      .flatMap((need) => need.fixes)
      .filter(({ instruction }) => new RegExp(`^Add to allow of .*\\b${namespace}\\b`).test(instruction));
    if (fixes.length === 0) return [];
    const text = fixes.flatMap(({ lines }) => lines).join("\n");
    const allow = JSON.parse(JSON.stringify(form === "program" ? runInThisContext(`({${text}})`) : parse(text)));
    const faults = validateNetworkAllowRules(allow, { namespace, destinations: [] });
    if (faults.length > 0 || Object.keys(allow).length !== fixes.length)
      throw new Error(`${text}\n${JSON.stringify(faults)}`);
    return [[namespace, allow] as const];
  });
  return Object.fromEntries(entries);
}
