/** What `logs.auditWrites` changes. test/e2e/lab/offboarding.lab.ts reads the log of a real API server. */
import type { StackConfig } from "../../../config/schema/schema";
import { AUDIT_POLICY, buildAuditPolicy } from "../../../model/machine/audit-policy";
import { buildMachineConfigDocuments } from "../../../model/machine/documents";
import { listAllMachinePlans } from "../../../model/machine/plan";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../../model/machine/redaction";
import { auditCoversAllRequestsPolicy } from "../../../policy/machine-config/control-plane";
import { createMinimalConfig, planMachinesForConfig, TALOS_MINOR_VERSIONS } from "../../support/model/machine/clusters";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";

const WITH_WRITES = buildAuditPolicy({ auditWrites: true }) as { readonly rules: readonly object[] };

function renderNodes(config: StackConfig, auditWrites: boolean): readonly (readonly [role: string, text: string])[] {
  const plan = planMachinesForConfig({ ...config, logs: { ...config.logs, auditWrites } });
  return listAllMachinePlans(plan).map((node) => [
    node.role,
    JSON.stringify(buildMachineConfigDocuments(plan.cluster, node, PLACEHOLDER_SECRETS_BUNDLE)),
  ]);
}

test.each(TALOS_MINOR_VERSIONS)("the key changes only the control plane's audit policy on Talos %s", (contract) => {
  const config = createMinimalConfig(contract);
  const without = renderNodes(config, false);
  expect(renderNodes(config, true)).not.toEqual(without);
  expect(renderNodes(config, true)).toEqual(
    without.map(([role, text]) => [role, text.replace(JSON.stringify(AUDIT_POLICY), JSON.stringify(WITH_WRITES))]),
  );
});

describe("the policy pack", () => {
  function evaluate(rules: readonly object[]) {
    const documents = createHardenedDocuments("1.14");
    const changed = applyDocumentChanges(documents, ["KubeAuditPolicyConfig", "configuration/rules", rules]);
    return getPolicyReport(auditCoversAllRequestsPolicy, toMachineConfigResource(changed));
  }

  test("accepts the audit policy", () => {
    expect(evaluate(WITH_WRITES.rules)).toEqual(PASSED_REPORT);
  });

  test("rejects it after a rule that logs what a group writes to Secrets", () => {
    const rule = { level: "Request", userGroups: ["sso:shop"], resources: [{ group: "", resources: ["secrets"] }] };
    expect(evaluate([rule, ...WITH_WRITES.rules]).findings).toEqual([
      expect.stringContaining("rules.0 records the content of secrets"),
    ]);
  });
});
