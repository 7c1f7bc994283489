import type { StateResource } from "../../../cli/evaluate/state-view";
import { clusterAdministrators, kubernetesRoles } from "../../../policy/kubernetes/kubernetes-access";
import { type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { LABELS, namespace, object, ofAddOns } from "../../support/policy/kubernetes-fixture";
import { findings } from "../kubernetes-cases";

const RBAC = "rbac.authorization.k8s.io";
const WEB = { kind: "ServiceAccount", name: "web", namespace: "shop" };
const HOST = namespace("host", { labels: { ...LABELS, "pod-security.kubernetes.io/enforce": "privileged" } });
const EVERYWHERE = "across the cluster, where ClusterRoleBinding binding grants it";

function allow(resource: string, verb: string, ...resourceNames: readonly string[]): Inputs {
  const [group, ...parts] = resource.split("/");
  return { apiGroups: [group], resources: [parts.join("/")], verbs: [verb], resourceNames };
}

function createRole(rule: Inputs, metadata: Inputs = {}, name = "role"): StateResource {
  return object(`${RBAC}/v1`, "namespace" in metadata ? "Role" : "ClusterRole", name, { rules: [rule] }, metadata);
}

/** A ClusterRoleBinding without a namespace. */
function bind(name: string, namespace?: string, subject: Inputs = WEB, kind = "ClusterRole"): StateResource {
  const fields = { roleRef: { kind, name }, subjects: [subject] };
  return namespace === undefined
    ? object(`${RBAC}/v1`, "ClusterRoleBinding", "binding", fields, {})
    : object(`${RBAC}/v1`, "RoleBinding", "binding", fields, { namespace });
}

const READ_SECRETS = allow("/secrets", "list");
const SCOPES = ["shop", "host", "cert-manager", "flux-system", "kube-system", undefined];

test.each<[Inputs, string | undefined]>([
  [allow("/namespaces", "patch"), "shop"],
  [allow("/pods", "create"), "host"],
  [allow("apps/daemonsets", "patch", "agent"), "host"],
  [allow("batch/jobs", "create"), "host"],
  [READ_SECRETS, "cert-manager"],
  [allow("/secrets", "get", "bootstrap-token-abcdef"), "cert-manager"],
  [allow("/secrets", "create"), "cert-manager"],
  [allow("/configmaps", "update"), "cert-manager"],
  [allow("/configmaps", "patch", "cilium-config"), "cert-manager"],
  [allow("cilium.io/ciliumnodeconfigs", "create"), "cert-manager"],
  [allow("kustomize.toolkit.fluxcd.io/kustomizations", "create"), "cert-manager"],
  [allow("helm.toolkit.fluxcd.io/helmreleases", "patch"), "cert-manager"],
  [allow("/namespaces", "create"), undefined],
  [allow("/persistentvolumes", "create"), undefined],
  [allow("/nodes/status", "patch"), undefined],
  [allow("apiregistration.k8s.io/apiservices", "update"), undefined],
  [allow("cilium.io/ciliumclusterwidenetworkpolicies", "delete"), undefined],
])("%j fails from the namespace %s on", (rule, first) => {
  const failing = SCOPES.filter(
    (scope) => told(kubernetesRoles, HOST, createRole(rule), bind("role", scope)).outcome === "fail",
  );
  expect(failing).toEqual(SCOPES.slice(SCOPES.indexOf(first)));
  expect(told(kubernetesRoles, createRole(rule))).toEqual(PASS);
});

test.each([
  allow("/pods", "list"),
  allow("/pods", "delete"),
  allow("apps/deployments/scale", "patch"),
  allow("example.com/secrets", "list"),
  allow("/secrets", "get", "registry"),
  allow("/configmaps", "update", "my-leader"),
])("%j passes across the cluster", (rule) => {
  expect(told(kubernetesRoles, createRole(rule), bind("role"))).toEqual(PASS);
});

test("the finding is on the role, once for each rule, and names the widest binding", () => {
  const role = createRole({ apiGroups: [""], resources: ["secrets", "pods"], verbs: ["get", "patch"] });
  expect(told(kubernetesRoles, role, bind("role", "kube-system"), bind("role"))).toEqual(
    findings("role", [
      `rules.0 must not allow to create or change workloads or read Secrets or write Secrets ${EVERYWHERE}`,
    ]),
  );
});

test("a Role counts in its own namespace only", () => {
  const binding = bind("role", "kube-system", WEB, "Role");
  expect(told(kubernetesRoles, createRole(READ_SECRETS, { namespace: "kube-system" }), binding)).toEqual(
    findings("role", ["rules.0 must not allow to read Secrets in kube-system, where RoleBinding binding grants it"]),
  );
  expect(told(kubernetesRoles, createRole(READ_SECRETS, { namespace: "shop" }), binding)).toEqual(PASS);
  expect(told(kubernetesRoles, createRole(READ_SECRETS), binding)).toEqual(PASS);
});

test("administrators gain nothing, and Palisade's own roles may be bound", () => {
  const administrators = { kind: "Group", name: "palisade:administrators" };
  expect(told(kubernetesRoles, createRole(READ_SECRETS), bind("role", undefined, administrators))).toEqual(PASS);
  expect(told(kubernetesRoles, ofAddOns(createRole(allow("/nodes", "patch"))), bind("role"))).toEqual(PASS);
});

test("a role whose name is not known yet is found by the binding's dependencies", () => {
  const role = createRole(READ_SECRETS, { name: UNKNOWN });
  const { type, inputs } = bind(UNKNOWN);
  const binding = resource(type, "binding", inputs, { refersTo: { roleRef: [role] } });
  expect(told(kubernetesRoles, role, binding).outcome).toBe("fail");
});

describe("aggregation", () => {
  const aggregate = (name: string, selector: Inputs, labels: Inputs = {}): StateResource =>
    object(`${RBAC}/v1`, "ClusterRole", name, { aggregationRule: { clusterRoleSelectors: [selector] } }, { labels });
  const readsSecrets = findings("role", [`rules.0 must not allow to read Secrets ${EVERYWHERE}`]);

  it("into view reaches Palisade's binding of view, and into edit doesn't", () => {
    const addTo = (role: string): StateResource =>
      createRole(READ_SECRETS, { labels: { [`${RBAC}/aggregate-to-${role}`]: "true" } });
    expect(told(kubernetesRoles, addTo("view"), ofAddOns(bind("view")))).toEqual(readsSecrets);
    expect(told(kubernetesRoles, addTo("edit"), ofAddOns(bind("view")), bind("edit", "shop"))).toEqual(PASS);
  });

  it("is followed through several roles, also in a circle", () => {
    const outer = aggregate("outer", { matchLabels: { to: "outer" } }, { to: "inner" });
    const inner = aggregate("inner", { matchLabels: { to: "inner" } }, { to: "outer" });
    const role = createRole(READ_SECRETS, { labels: { to: "inner" } });
    expect(told(kubernetesRoles, outer, inner, role, bind("outer"))).toEqual(readsSecrets);
  });

  it.each([{}, { matchLabels: { "kubernetes.io/bootstrapping": "rbac-defaults" } }, { matchExpressions: [] }])(
    "by %j may include roles that are not in the stack",
    (selector) => {
      expect(told(kubernetesRoles, aggregate("all", selector), bind("all")).findings).toEqual([
        expect.stringContaining("aggregationRule must match labels of your own"),
      ]);
    },
  );
});

describe("a role that is not in the stack", () => {
  it.each(["edit", "system:aggregate-to-edit", "cilium-operator", "crd-controller"])(
    "%s fails beyond a team's namespace",
    (role) => {
      const outcomes = SCOPES.map((scope) => told(clusterAdministrators, HOST, bind(role, scope)).outcome);
      expect(outcomes).toEqual(["pass", "fail", "fail", "fail", "fail", "fail"]);
    },
  );

  it("is not confused with a team's own role of that name", () => {
    const role = createRole(allow("/pods", "list"), {}, "cluster-autoscaler");
    expect(told(clusterAdministrators, role, bind("cluster-autoscaler"))).toEqual(PASS);
  });
});
