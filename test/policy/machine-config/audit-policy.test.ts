import { auditCoversAllRequestsPolicy } from "../../../policy/machine-config/control-plane";
import { getPolicyReport, PASSED_REPORT, toFailedReport } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  type DocumentChange,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(auditCoversAllRequestsPolicy, { roles: ["control-plane"] });

describe("audit-policy", () => {
  const judged = (contract: "1.13" | "1.14", ...changes: readonly DocumentChange[]) =>
    getPolicyReport(
      auditCoversAllRequestsPolicy,
      toMachineConfigResource(applyDocumentChanges(createHardenedDocuments(contract), ...changes)),
    );
  const rules = (...list: readonly unknown[]) => judged("1.14", ["KubeAuditPolicyConfig", "configuration/rules", list]);
  const everything = { level: "Metadata" };

  test("passes without a policy, because Talos has its own", () => {
    for (const value of [undefined, {}])
      expect(judged("1.13", ["", "cluster/apiServer/auditPolicy", value])).toEqual(PASSED_REPORT);
    expect(judged("1.14", ["KubeAuditPolicyConfig", "", undefined])).toEqual(PASSED_REPORT);
  });

  test("fails for a document without a policy", () => {
    expect(judged("1.14", ["KubeAuditPolicyConfig", "configuration", undefined])).toEqual(
      toFailedReport(
        "machine-configs: node: KubeAuditPolicyConfig.configuration.rules must end with a rule of level Metadata for everything: other requests are not recorded",
      ),
    );
  });

  test("ignores rules that no request reaches", () => {
    expect(rules(everything, { level: "None", users: ["mallory"] })).toEqual(PASSED_REPORT);
  });

  test("allows leaving out health checks, events and what kube-proxy watches", () => {
    const watches = {
      level: "None",
      users: ["system:kube-proxy"],
      verbs: ["watch"],
      resources: [{ group: "", resources: ["endpoints", "services", "services/status"] }],
    };
    const health = { level: "None", nonResourceURLs: ["/healthz*", "/version", "/livez*", "/readyz*"] };
    const events = { level: "None", resources: [{ group: "", resources: ["events"] }] };
    expect(rules(watches, health, events, everything)).toEqual(PASSED_REPORT);
    expect(rules({ ...watches, users: ["mallory"] }, everything).outcome).toBe("fail");
    expect(rules({ ...health, nonResourceURLs: ["*"] }, everything).outcome).toBe("fail");
    expect(rules({ ...events, resources: [{ group: "", resources: ["events", "secrets"] }] }, everything).outcome).toBe(
      "fail",
    );
  });

  test("allows leaving out lease renewals of Kubernetes' components, and nothing else of them", () => {
    const leases = [{ group: "coordination.k8s.io", resources: ["leases"] }];
    const renewals = { level: "None", verbs: ["get", "update", "patch"], resources: leases };
    const outcome = (rule: object) => rules(rule, everything).outcome;
    expect(outcome({ ...renewals, userGroups: ["system:nodes"] })).toBe("pass");
    expect(outcome({ ...renewals, users: ["system:kube-scheduler"] })).toBe("pass");
    expect(outcome(renewals)).toBe("fail");
    expect(outcome({ ...renewals, userGroups: ["system:nodes"], verbs: ["delete"] })).toBe("fail");
    expect(outcome({ ...renewals, userGroups: ["system:nodes"], resources: [{ group: "" }] })).toBe("fail");
  });

  test("allows recording the content of other objects after a rule for secrets and tokens", () => {
    const credentials = {
      level: "Metadata",
      resources: [
        { group: "", resources: ["secrets", "serviceaccounts/token"] },
        { group: "authentication.k8s.io", resources: ["tokenreviews"] },
      ],
    };
    const content = { level: "RequestResponse" };
    expect(rules(credentials, content)).toEqual(PASSED_REPORT);
    // It is for some requests only.
    for (const some of [{ users: ["alice"] }, { namespaces: ["shop"] }, { verbs: ["get"] }])
      expect(rules({ ...credentials, ...some }, content).outcome).toBe("fail");
  });
});
