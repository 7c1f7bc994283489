import { auditLogRetainedPolicy } from "../../../policy/machine-config/control-plane";
import { getPolicyReport, PASSED_REPORT } from "../../support/policy/fixture";
import {
  applyDocumentChanges,
  createHardenedDocuments,
  toMachineConfigResource,
} from "../../support/policy/machine-config-fixture";
import { describeMachineConfigPolicy } from "../machine-config-cases";

describeMachineConfigPolicy(auditLogRetainedPolicy, { roles: ["control-plane"] });

test("audit-log passes for higher limits, as numbers or texts, and for another file", () => {
  const given = {
    "audit-log-maxage": 90,
    "audit-log-maxbackup": "20",
    "audit-log-maxsize": "100",
    "audit-log-path": "/var/log/audit/kube/other.log",
  };
  expect(
    getPolicyReport(
      auditLogRetainedPolicy,
      toMachineConfigResource(
        applyDocumentChanges(createHardenedDocuments("1.13"), ["", "cluster/apiServer/extraArgs", given]),
      ),
    ),
  ).toEqual(PASSED_REPORT);
  const lists = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, ["1", String(value)]]));
  expect(
    getPolicyReport(
      auditLogRetainedPolicy,
      toMachineConfigResource(
        applyDocumentChanges(createHardenedDocuments("1.14"), ["KubeAPIServerConfig", "extraArgs", lists]),
      ),
    ),
  ).toEqual(PASSED_REPORT);
});
