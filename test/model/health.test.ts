import { controlPlaneSchema } from "../../config/schema/node-schema";
import { buildMachineConfigDocuments } from "../../model/machine/documents";
import { PLACEHOLDER_SECRETS_BUNDLE } from "../../model/machine/redaction";
import { buildPlan } from "../../model/plan";
import { matchesEventPattern } from "../../policy/monitoring/security-events";
import { prodConfig, stagingConfig } from "../support/model/environments";

test("a failed instance refresh alerts only its own environment", () => {
  const rule = buildPlan(prodConfig).audit.rules.find(({ key }) => key === "refresh-failed");
  const matches = [prodConfig, stagingConfig].map(({ environment }) =>
    matchesEventPattern(JSON.parse(JSON.stringify(rule?.pattern)), {
      source: "aws.autoscaling",
      "detail-type": "EC2 Auto Scaling Instance Refresh Failed",
      detail: { AutoScalingGroupName: `palisade-${environment}-worker-general-a` },
    }),
  );
  expect(matches).toEqual([true, false]);
});

test.each([
  [undefined, undefined],
  [4, "4294967296"],
])("etcdQuotaGiB %s gives etcd the quota %s", (etcdQuotaGiB, bytes) => {
  const { machines } = buildPlan({ ...prodConfig, controlPlane: { ...prodConfig.controlPlane, etcdQuotaGiB } });
  const documents = machines.controlPlanes.map((node) =>
    buildMachineConfigDocuments(machines.cluster, node, PLACEHOLDER_SECRETS_BUNDLE),
  );
  expect(/"quota-backend-bytes":"(.*?)"/.exec(JSON.stringify(documents))?.[1]).toBe(bytes);
});

test.each([
  [5, "more than a backup"],
  [1, "at least etcd's default"],
  [2.5, "whole number"],
])("etcdQuotaGiB %s is rejected", (etcdQuotaGiB, message) => {
  expect(controlPlaneSchema.safeParse({ ...prodConfig.controlPlane, etcdQuotaGiB }).error?.message).toContain(message);
});
