import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { findOptionalPartByUrn } from "../../config/schema/optional-parts";
import { NAMESPACE_LOG_GROUP_PREFIX } from "../../policy/monitoring/logs";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { getLogicalResourceName, getRecordedEnvironment, recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

test("a logged namespace with a short retention adds only optional resources, and no finding", async () => {
  // The name "audit" must not make the forwarder look like one that ships the Kubernetes audit log.
  const file = changeStackFileSection(readTestStackFile("prod"), "logs", {
    namespaces: [{ name: "audit", retentionDays: 14 }],
  });
  const before = (await getRecordedEnvironment("prod")).withSecrets;
  const after = (await recordStackFile(file)).withSecrets;
  const known = new Set(before.deployment.resources.map(({ urn }) => urn));
  const added = after.deployment.resources.filter(({ urn }) => !known.has(urn));
  expect(added.map(getLogicalResourceName).sort()).toEqual([
    ...Array(3).fill("add-ons-application-logs-log-forwarder-apps"),
    "log-groups-namespace-audit",
    "roles-pod-log-forwarder-apps",
    "roles-pod-log-forwarder-apps-write",
  ]);
  // The policy pack recognizes the log group by its own copy of the name.
  expect(added.map(getLogicalResourceName)).toContain(`${NAMESPACE_LOG_GROUP_PREFIX}audit`);
  expect(added.filter(({ urn }) => findOptionalPartByUrn(urn) === undefined)).toEqual([]);
  expect(added.find(({ type }) => type.endsWith(":LogGroup"))).toMatchObject({
    protect: true,
    inputs: { name: "/palisade/prod/namespaces/audit", kmsKeyId: expect.any(String), retentionInDays: 14 },
  });
  expect(evaluatePoliciesOnState(after).findings).toEqual(evaluatePoliciesOnState(before).findings);
});
