import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { clusterAdminsRequireMfaPolicy } from "../../../policy/kubernetes/cluster-administrators";
import { noRbacEscalationPolicy } from "../../../policy/kubernetes/role-escalation";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  PASSED_REPORT,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createNamespaceResource,
  createObjectResource,
  placeInAddOnsComponent,
  RESTRICTED_NAMESPACE_LABELS,
} from "../../support/policy/kubernetes-fixture";
import { findings } from "../kubernetes-cases";

const RBAC = "rbac.authorization.k8s.io";
const WEB = { kind: "ServiceAccount", name: "web", namespace: "shop" };
const HOST = createNamespaceResource("host", {
  labels: { ...RESTRICTED_NAMESPACE_LABELS, "pod-security.kubernetes.io/enforce": "privileged" },
});
const EVERYWHERE = "across the cluster, where ClusterRoleBinding binding grants it";

function allow(resource: string, verb: string, ...resourceNames: readonly string[]): FixtureProperties {
  const [group, ...parts] = resource.split("/");
  return { apiGroups: [group], resources: [parts.join("/")], verbs: [verb], resourceNames };
}

function createRole(rule: FixtureProperties, metadata: FixtureProperties = {}, name = "role"): UntypedStateResource {
  return createObjectResource(
    `${RBAC}/v1`,
    "namespace" in metadata ? "Role" : "ClusterRole",
    name,
    { rules: [rule] },
    metadata,
  );
}

/** A ClusterRoleBinding without a namespace. */
function bind(
  name: string,
  namespace?: string,
  subject: FixtureProperties = WEB,
  kind = "ClusterRole",
): UntypedStateResource {
  const fields = { roleRef: { kind, name }, subjects: [subject] };
  return namespace === undefined
    ? createObjectResource(`${RBAC}/v1`, "ClusterRoleBinding", "binding", fields, {})
    : createObjectResource(`${RBAC}/v1`, "RoleBinding", "binding", fields, { namespace });
}

const READ_SECRETS = allow("/secrets", "list");
const SCOPES = ["shop", "host", "cert-manager", "flux-system", "kube-system", undefined];

test.each<[FixtureProperties, string | undefined]>([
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
    (scope) => getPolicyReport(noRbacEscalationPolicy, HOST, createRole(rule), bind("role", scope)).outcome === "fail",
  );
  expect(failing).toEqual(SCOPES.slice(SCOPES.indexOf(first)));
  expect(getPolicyReport(noRbacEscalationPolicy, createRole(rule))).toEqual(PASSED_REPORT);
});

test.each([
  allow("/pods", "list"),
  allow("/pods", "delete"),
  allow("apps/deployments/scale", "patch"),
  allow("example.com/secrets", "list"),
  allow("/secrets", "get", "registry"),
  allow("/configmaps", "update", "my-leader"),
])("%j passes across the cluster", (rule) => {
  expect(getPolicyReport(noRbacEscalationPolicy, createRole(rule), bind("role"))).toEqual(PASSED_REPORT);
});

test("the finding is on the role, once for each rule, and names the widest binding", () => {
  const role = createRole({ apiGroups: [""], resources: ["secrets", "pods"], verbs: ["get", "patch"] });
  expect(getPolicyReport(noRbacEscalationPolicy, role, bind("role", "kube-system"), bind("role"))).toEqual(
    findings("role", [
      `rules.0 must not give permission to create or change workloads or read Secrets or write Secrets ${EVERYWHERE}`,
    ]),
  );
});

test("a Role counts in its own namespace only", () => {
  const binding = bind("role", "kube-system", WEB, "Role");
  expect(
    getPolicyReport(noRbacEscalationPolicy, createRole(READ_SECRETS, { namespace: "kube-system" }), binding),
  ).toEqual(
    findings("role", [
      "rules.0 must not give permission to read Secrets in kube-system, where RoleBinding binding grants it",
    ]),
  );
  expect(getPolicyReport(noRbacEscalationPolicy, createRole(READ_SECRETS, { namespace: "shop" }), binding)).toEqual(
    PASSED_REPORT,
  );
  expect(getPolicyReport(noRbacEscalationPolicy, createRole(READ_SECRETS), binding)).toEqual(PASSED_REPORT);
});

test("administrators gain nothing, and Palisade's own roles may be bound", () => {
  const administrators = { kind: "Group", name: "palisade:administrators" };
  expect(
    getPolicyReport(noRbacEscalationPolicy, createRole(READ_SECRETS), bind("role", undefined, administrators)),
  ).toEqual(PASSED_REPORT);
  expect(
    getPolicyReport(noRbacEscalationPolicy, placeInAddOnsComponent(createRole(allow("/nodes", "patch"))), bind("role")),
  ).toEqual(PASSED_REPORT);
});

test("a role whose name is not known yet is found by the binding's dependencies", () => {
  const role = createRole(READ_SECRETS, { name: UNKNOWN_STRING });
  const { type, inputs } = bind(UNKNOWN_STRING);
  const binding = createResource(type, "binding", inputs, { refersTo: { roleRef: [role] } });
  expect(getPolicyReport(noRbacEscalationPolicy, role, binding).outcome).toBe("fail");
});

describe("aggregation", () => {
  const aggregate = (name: string, selector: FixtureProperties, labels: FixtureProperties = {}): UntypedStateResource =>
    createObjectResource(
      `${RBAC}/v1`,
      "ClusterRole",
      name,
      { aggregationRule: { clusterRoleSelectors: [selector] } },
      { labels },
    );
  const readsSecrets = findings("role", [`rules.0 must not give permission to read Secrets ${EVERYWHERE}`]);

  it("into view reaches Palisade's binding of view, and into edit doesn't", () => {
    const addTo = (role: string): UntypedStateResource =>
      createRole(READ_SECRETS, { labels: { [`${RBAC}/aggregate-to-${role}`]: "true" } });
    expect(getPolicyReport(noRbacEscalationPolicy, addTo("view"), placeInAddOnsComponent(bind("view")))).toEqual(
      readsSecrets,
    );
    expect(
      getPolicyReport(
        noRbacEscalationPolicy,
        addTo("edit"),
        placeInAddOnsComponent(bind("view")),
        bind("edit", "shop"),
      ),
    ).toEqual(PASSED_REPORT);
  });

  it("is followed through several roles, also in a circle", () => {
    const outer = aggregate("outer", { matchLabels: { to: "outer" } }, { to: "inner" });
    const inner = aggregate("inner", { matchLabels: { to: "inner" } }, { to: "outer" });
    const role = createRole(READ_SECRETS, { labels: { to: "inner" } });
    expect(getPolicyReport(noRbacEscalationPolicy, outer, inner, role, bind("outer"))).toEqual(readsSecrets);
  });

  it.each([{}, { matchLabels: { "kubernetes.io/bootstrapping": "rbac-defaults" } }, { matchExpressions: [] }])(
    "by %j may include roles that are not in the stack",
    (selector) => {
      expect(getPolicyReport(noRbacEscalationPolicy, aggregate("all", selector), bind("all")).findings).toEqual([
        expect.stringContaining("aggregationRule might select ClusterRoles other than your own"),
      ]);
    },
  );
});

describe("a role that is not in the stack", () => {
  it.each(["edit", "system:aggregate-to-edit", "cilium-operator", "crd-controller"])(
    "%s fails beyond a team's namespace",
    (role) => {
      const outcomes = SCOPES.map(
        (scope) => getPolicyReport(clusterAdminsRequireMfaPolicy, HOST, bind(role, scope)).outcome,
      );
      expect(outcomes).toEqual(["pass", "fail", "fail", "fail", "fail", "fail"]);
    },
  );

  it("is not confused with a team's own role of that name", () => {
    const role = createRole(allow("/pods", "list"), {}, "cluster-autoscaler");
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, role, bind("cluster-autoscaler"))).toEqual(PASSED_REPORT);
  });
});
