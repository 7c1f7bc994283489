import { noRbacEscalationPolicy } from "../../../policy/kubernetes/role-escalation";
import { type FixtureProperties, getPolicyReport, PASSED_REPORT, UNKNOWN_STRING } from "../../support/policy/fixture";
import { createObjectResource } from "../../support/policy/kubernetes-fixture";
import { describeObjectPolicy, findings, hidden } from "../kubernetes-cases";

const role = (fields: FixtureProperties, name = "role", kind = "ClusterRole") =>
  createObjectResource(
    "rbac.authorization.k8s.io/v1",
    kind,
    name,
    fields,
    kind === "Role" ? { namespace: "apps" } : {},
  );
const rule = (group: string, resource: string, ...verbs: readonly string[]) => ({
  apiGroups: [group],
  resources: [resource],
  verbs,
});

describeObjectPolicy(noRbacEscalationPolicy, {
  clean: [role({ rules: [rule("", "pods", "get", "list")] }), role({}, "r", "Role")],
});

describe("kubernetes-roles", () => {
  test.each<[FixtureProperties, string]>([
    [{ apiGroups: ["*"], resources: ["pods"], verbs: ["get"] }, "apiGroups"],
    [{ apiGroups: [""], resources: ["*"], verbs: ["get"] }, "resources"],
    [{ apiGroups: [""], resources: ["*/exec"], verbs: ["get"] }, "resources"],
    [{ apiGroups: [""], resources: ["pods"], verbs: ["get", "*"] }, "verbs"],
    [{ nonResourceURLs: ["*"], verbs: ["get"] }, "nonResourceURLs"],
  ])("rejects the wildcard of %j", (given, field) => {
    expect(getPolicyReport(noRbacEscalationPolicy, role({ rules: [given] }, "role", "Role"))).toEqual(
      findings("role", [`rules.0.${field} must have no wildcard`]),
    );
  });

  test.each<[FixtureProperties, string]>([
    [rule("rbac.authorization.k8s.io", "clusterroles", "bind"), "bind other roles (the verb bind)"],
    [rule("rbac.authorization.k8s.io", "roles", "escalate"), "add any permission to roles (the verb escalate)"],
    [rule("", "users", "impersonate"), "impersonate users, groups or service accounts"],
    [rule("", "nodes/proxy", "get"), "reach kubelets through nodes/proxy"],
    [rule("", "pods/exec", "create"), "run commands in pods"],
    [rule("", "pods/exec", "get"), "run commands in pods"],
    [rule("", "serviceaccounts/token", "create"), "create service account tokens"],
    [rule("certificates.k8s.io", "certificatesigningrequests/approval", "update"), "approve certificates"],
    [
      rule("admissionregistration.k8s.io", "validatingwebhookconfigurations", "patch"),
      "change admission webhooks or admission policies",
    ],
    [rule("", "pods/ephemeralcontainers", "patch"), "add ephemeral containers to pods"],
    [
      rule("admissionregistration.k8s.io", "mutatingadmissionpolicybindings", "create"),
      "change admission webhooks or admission policies",
    ],
  ])("rejects %j", (given, what) => {
    expect(getPolicyReport(noRbacEscalationPolicy, role({ rules: [rule("", "pods", "get"), given] }))).toEqual(
      findings("role", [`rules.1 must not give permission to ${what}`]),
    );
  });

  test("passes for read access, and for the same name in another API group", () => {
    const rules = [
      rule("admissionregistration.k8s.io", "mutatingwebhookconfigurations", "get"),
      rule("a.io", "nodes/proxy", "get"),
    ];
    expect(getPolicyReport(noRbacEscalationPolicy, role({ rules }))).toEqual(PASSED_REPORT);
  });

  test("allows a listed component its one permission, by exact name", () => {
    const approve = rule("certificates.k8s.io", "certificatesigningrequests/approval", "update");
    expect(getPolicyReport(noRbacEscalationPolicy, role({ rules: [approve] }, "kubelet-csr-approver"))).toEqual(
      PASSED_REPORT,
    );
    expect(getPolicyReport(noRbacEscalationPolicy, role({ rules: [approve] }, "kubelet-csr-approver-x")).outcome).toBe(
      "fail",
    );
    expect(
      getPolicyReport(noRbacEscalationPolicy, role({ rules: [rule("", "pods/exec", "get")] }, "kubelet-csr-approver"))
        .outcome,
    ).toBe("fail");
    expect(
      getPolicyReport(noRbacEscalationPolicy, role({ rules: [rule("", "*", "get")] }, "kubelet-csr-approver")).outcome,
    ).toBe("fail");
  });

  test("cannot evaluate unknown values", () => {
    expect(getPolicyReport(noRbacEscalationPolicy, role({ rules: UNKNOWN_STRING }))).toEqual(
      hidden("role", ["rules is not known"]),
    );
    expect(
      getPolicyReport(
        noRbacEscalationPolicy,
        role({ rules: [{ ...rule("", "pods", "get"), verbs: ["get", UNKNOWN_STRING] }] }),
      ),
    ).toEqual(hidden("role", ["rules.0.verbs is not known"]));
  });
});
