import { judge } from "../../../cli/evaluate/judge";
import { RULES } from "../../../policy/catalogue";
import { clusterAdministrators, rightsForEverybody } from "../../../policy/kubernetes/kubernetes-access";
import { readSuppressions } from "../../../policy/suppressions";
import { type Inputs, PASS, resource, stateOf, told, UNKNOWN } from "../../support/policy/fixture";
import { object } from "../../support/policy/kubernetes-fixture";
import { describeObjectRule, findings, hidden } from "../kubernetes-cases";

const group = (name: unknown) => ({ kind: "Group", name, apiGroup: "rbac.authorization.k8s.io" });
const binding = (role: unknown, subjects: unknown, kind = "ClusterRoleBinding") =>
  object(
    "rbac.authorization.k8s.io/v1",
    kind,
    "binding",
    { roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role }, subjects },
    kind === "RoleBinding" ? { namespace: "apps" } : {},
  );

describeObjectRule(clusterAdministrators, {
  clean: [binding("cluster-admin", [group("palisade:administrators")])],
  // Nobody is an administrator of a cluster without bindings.
  needsAddOns: false,
});

describeObjectRule(rightsForEverybody, {
  clean: [binding("cluster-admin", [group("oidc:platform-admins")])],
  needsAddOns: false,
});

const UNLISTED = "subjects.0 must not have cluster-admin";

describe("cluster-administrators", () => {
  test.each<Inputs>([
    group("developers"),
    { kind: "User", name: "palisade:administrators" },
    { kind: "ServiceAccount", name: "deployer", namespace: "apps" },
  ])("refuses cluster-admin for %j, in every namespace or in one", (subject) => {
    expect(told(clusterAdministrators, binding("cluster-admin", [subject]))).toEqual(findings("binding", [UNLISTED]));
    expect(told(clusterAdministrators, binding("cluster-admin", [subject], "RoleBinding"))).toEqual(
      findings("binding", [UNLISTED]),
    );
    expect(told(clusterAdministrators, binding("view", [subject]))).toEqual(PASS);
  });

  const leads = (role: string) => `subjects.0 must not have ${role}: the role leads to cluster-admin`;
  const account = { kind: "ServiceAccount", name: "deployer", namespace: "apps" };

  test.each([
    "system:controller:clusterrole-aggregation-controller",
    "system:kube-controller-manager",
    "system:kubelet-api-admin",
    "system:node",
  ])("refuses %s for others than administrators, in every namespace or in one", (role) => {
    for (const kind of ["ClusterRoleBinding", "RoleBinding"]) {
      expect(told(clusterAdministrators, binding(role, [account], kind))).toEqual(findings("binding", [leads(role)]));
    }
    expect(told(clusterAdministrators, binding(role, [group("palisade:administrators")]))).toEqual(PASS);
  });

  test.each(["admin", "edit"])("allows an account %s in a single namespace", (role) => {
    const bound = binding(role, [account], "RoleBinding");
    expect(told(clusterAdministrators, bound)).toEqual(PASS);
    expect(told(clusterAdministrators, binding(role, [account]))).toEqual(findings("binding", [leads(role)]));
    const inputs = { ...bound.inputs, metadata: { name: "binding", namespace: "kube-system" } };
    expect(told(clusterAdministrators, { ...bound, inputs, outputs: inputs })).toEqual(
      findings("binding", [leads(role)]),
    );
  });

  test("lets a team accept its own group for one binding, because the rule isn't critical", () => {
    const own = binding("cluster-admin", [group("oidc:platform-admins")]);
    expect(clusterAdministrators.severity).not.toBe("critical");
    const { urn } = own;
    const entry = `
suppressions:
  - id: ACC-08
    policy: ${clusterAdministrators.name}
    urn: "${urn}"
    reason: the platform team signs in with a second factor
    owner: platform team
    created: 2026-12-01
    expires: 2027-03-01
`;
    const suppressions = readSuppressions(entry, RULES, "2026-12-22");
    expect(suppressions.problems).toEqual([]);
    const other = { ...own, urn: `${urn}-2` };
    const { findings: found } = judge(stateOf(own, other), [clusterAdministrators], suppressions);
    expect(found.filter(({ suppression }) => suppression === undefined).map((finding) => finding.urn)).toEqual([
      other.urn,
    ]);
  });

  test("cannot judge unknown subjects or roles", () => {
    expect(told(clusterAdministrators, binding("view", UNKNOWN))).toEqual(hidden("binding", ["subjects is not known"]));
    expect(told(clusterAdministrators, binding("view", [group(UNKNOWN)]))).toEqual(
      hidden("binding", ["subjects.0.name is not known"]),
    );
    expect(told(clusterAdministrators, binding(UNKNOWN, [group("developers")]))).toEqual(
      hidden("binding", ["roleRef.name is not known"]),
    );
  });

  test("cannot judge a patch that adds subjects without naming the role", () => {
    const patch = (fields: Inputs) =>
      resource("kubernetes:rbac.authorization.k8s.io/v1:ClusterRoleBindingPatch", "patch", {
        metadata: { name: "cluster-admin" },
        ...fields,
      });
    expect(told(clusterAdministrators, patch({ subjects: [account] }))).toEqual(
      hidden("patch", ["roleRef.name is not known"]),
    );
    expect(told(clusterAdministrators, patch({ subjects: [account], roleRef: { name: "view" } }))).toEqual(PASS);
    expect(told(clusterAdministrators, patch({}))).toEqual(PASS);
  });
});

describe("rights for everybody", () => {
  test.each([
    "system:authenticated",
    "system:unauthenticated",
    "system:anonymous",
    "system:serviceaccounts",
    "system:serviceaccounts:apps",
  ])("are refused for %s, whatever the role", (name) => {
    const refused = findings("binding", [`subjects.0.name must not be everybody (${name})`]);
    expect(told(rightsForEverybody, binding("cluster-admin", [group(name)]))).toEqual(refused);
    expect(told(rightsForEverybody, binding("view", [{ kind: "User", name }]))).toEqual(refused);
    expect(told(clusterAdministrators, binding("cluster-admin", [group(name)]))).toEqual(PASS);
  });

  test("are allowed for Kubernetes' own discovery roles", () => {
    const discovery = (name: string) => told(rightsForEverybody, binding("system:discovery", [group(name)]));
    expect(discovery("system:authenticated")).toEqual(PASS);
    expect(discovery("system:unauthenticated").outcome).toBe("fail");
  });

  test("are refused for system:masters", () => {
    expect(told(rightsForEverybody, binding("view", [group("system:masters")]))).toEqual(
      findings("binding", ["subjects.0.name must not be system:masters: nothing limits its members"]),
    );
  });
});
