import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import { POLICIES } from "../../../policy/catalog";
import {
  clusterAdminsRequireMfaPolicy,
  noRolesForEverybodyPolicy,
} from "../../../policy/kubernetes/cluster-administrators";
import { parseSuppressions } from "../../../policy/suppressions";
import {
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  PASSED_REPORT,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createObjectResource } from "../../support/policy/kubernetes-fixture";
import { describeObjectPolicy, findings, hidden } from "../kubernetes-cases";

const group = (name: unknown) => ({ kind: "Group", name, apiGroup: "rbac.authorization.k8s.io" });
const binding = (role: unknown, subjects: unknown, kind = "ClusterRoleBinding") =>
  createObjectResource(
    "rbac.authorization.k8s.io/v1",
    kind,
    "binding",
    { roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role }, subjects },
    kind === "RoleBinding" ? { namespace: "apps" } : {},
  );

describeObjectPolicy(clusterAdminsRequireMfaPolicy, {
  clean: [binding("cluster-admin", [group("palisade:administrators")])],
  // Nobody is an administrator of a cluster without bindings.
  needsAddOns: false,
});

describeObjectPolicy(noRolesForEverybodyPolicy, {
  clean: [binding("cluster-admin", [group("oidc:platform-admins")])],
  needsAddOns: false,
});

const UNLISTED = "subjects.0 must not have cluster-admin";

describe("cluster-administrators", () => {
  test.each<FixtureProperties>([
    group("developers"),
    { kind: "User", name: "palisade:administrators" },
    { kind: "ServiceAccount", name: "deployer", namespace: "apps" },
  ])("rejects cluster-admin for %j, in every namespace or in one", (subject) => {
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding("cluster-admin", [subject]))).toEqual(
      findings("binding", [UNLISTED]),
    );
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding("cluster-admin", [subject], "RoleBinding"))).toEqual(
      findings("binding", [UNLISTED]),
    );
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding("view", [subject]))).toEqual(PASSED_REPORT);
  });

  const leads = (role: string) => `subjects.0 must not have ${role}: the role lets its holder become cluster-admin`;
  const account = { kind: "ServiceAccount", name: "deployer", namespace: "apps" };

  test.each([
    "system:controller:clusterrole-aggregation-controller",
    "system:kube-controller-manager",
    "system:kubelet-api-admin",
    "system:node",
  ])("rejects %s for others than administrators, in every namespace or in one", (role) => {
    for (const kind of ["ClusterRoleBinding", "RoleBinding"]) {
      expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding(role, [account], kind))).toEqual(
        findings("binding", [leads(role)]),
      );
    }
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding(role, [group("palisade:administrators")]))).toEqual(
      PASSED_REPORT,
    );
  });

  test.each(["admin", "edit"])("allows an account %s in a single namespace", (role) => {
    const bound = binding(role, [account], "RoleBinding");
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, bound)).toEqual(PASSED_REPORT);
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding(role, [account]))).toEqual(
      findings("binding", [leads(role)]),
    );
    const inputs = { ...bound.inputs, metadata: { name: "binding", namespace: "kube-system" } };
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, { ...bound, inputs, outputs: inputs })).toEqual(
      findings("binding", [leads(role)]),
    );
  });

  test("lets a team accept its own group for one binding, because the rule isn't critical", () => {
    const own = binding("cluster-admin", [group("oidc:platform-admins")]);
    expect(clusterAdminsRequireMfaPolicy.severity).not.toBe("critical");
    const { urn } = own;
    const entry = `
suppressions:
  - id: ACC-08
    policy: ${clusterAdminsRequireMfaPolicy.name}
    urn: "${urn}"
    reason: the platform team signs in with a second factor
    owner: platform team
    created: 2026-12-01
    expires: 2027-03-01
`;
    const suppressions = parseSuppressions(entry, POLICIES, "2026-12-22");
    expect(suppressions.problems).toEqual([]);
    const other = { ...own, urn: `${urn}-2` };
    const { findings: found } = evaluatePoliciesOnState(
      createState(own, other),
      [clusterAdminsRequireMfaPolicy],
      suppressions,
    );
    expect(found.filter(({ suppression }) => suppression === undefined).map((finding) => finding.urn)).toEqual([
      other.urn,
    ]);
  });

  test("cannot evaluate unknown subjects or roles", () => {
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding("view", UNKNOWN_STRING))).toEqual(
      hidden("binding", ["subjects is not known"]),
    );
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding("view", [group(UNKNOWN_STRING)]))).toEqual(
      hidden("binding", ["subjects.0.name is not known"]),
    );
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding(UNKNOWN_STRING, [group("developers")]))).toEqual(
      hidden("binding", ["roleRef.name is not known"]),
    );
  });

  test("cannot evaluate a patch that adds subjects without naming the role", () => {
    const patch = (fields: FixtureProperties) =>
      createResource("kubernetes:rbac.authorization.k8s.io/v1:ClusterRoleBindingPatch", "patch", {
        metadata: { name: "cluster-admin" },
        ...fields,
      });
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, patch({ subjects: [account] }))).toEqual(
      hidden("patch", ["roleRef.name is not known"]),
    );
    expect(
      getPolicyReport(clusterAdminsRequireMfaPolicy, patch({ subjects: [account], roleRef: { name: "view" } })),
    ).toEqual(PASSED_REPORT);
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, patch({}))).toEqual(PASSED_REPORT);
  });
});

describe("permissions for everybody", () => {
  test.each([
    "system:authenticated",
    "system:unauthenticated",
    "system:anonymous",
    "system:serviceaccounts",
    "system:serviceaccounts:apps",
  ])("are rejected for %s, whatever the role", (name) => {
    const refused = findings("binding", [`subjects.0.name must not be everybody (${name})`]);
    expect(getPolicyReport(noRolesForEverybodyPolicy, binding("cluster-admin", [group(name)]))).toEqual(refused);
    expect(getPolicyReport(noRolesForEverybodyPolicy, binding("view", [{ kind: "User", name }]))).toEqual(refused);
    expect(getPolicyReport(clusterAdminsRequireMfaPolicy, binding("cluster-admin", [group(name)]))).toEqual(
      PASSED_REPORT,
    );
  });

  test("are allowed for Kubernetes' own discovery roles", () => {
    const discovery = (name: string) =>
      getPolicyReport(noRolesForEverybodyPolicy, binding("system:discovery", [group(name)]));
    expect(discovery("system:authenticated")).toEqual(PASSED_REPORT);
    expect(discovery("system:unauthenticated").outcome).toBe("fail");
  });

  test("are rejected for system:masters", () => {
    expect(getPolicyReport(noRolesForEverybodyPolicy, binding("view", [group("system:masters")]))).toEqual(
      findings("binding", ["subjects.0.name must not be system:masters: the group bypasses RBAC"]),
    );
  });
});
