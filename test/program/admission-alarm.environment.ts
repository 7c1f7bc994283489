/** The resources of `logs.admissionAlarm`. test/e2e/lab/admission-changes.lab.ts tries its pattern on a real audit log. */
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { compareConfigurations } from "../../model/change/compare";
import { IAM_ACTIONS_BY_RESOURCE_TYPE } from "../../model/deploy-role/type-actions";
import { listAlarmNames } from "../../model/monitoring/alarm-names";
import { BASE_STACK_FILES } from "../support/model/change/base-stack-files";
import { planEditedSample } from "../support/model/change/edited-configs";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

const NAME = "palisade-staging-alert-admission";
const file = readTestStackFile("staging");

test("an environment has a filter on the audit log, and an alarm on its metric", async () => {
  const { resources } = (await recordStackFile(file)).withSecrets.deployment;
  const read = (type: string) =>
    resources.find((resource) => resource.type.endsWith(type) && resource.inputs["name"] === NAME)?.inputs;
  expect(read(":LogMetricFilter")).toMatchObject({
    logGroupName: "/palisade/staging/kubernetes-audit",
    pattern: expect.stringContaining("admissionregistration.k8s.io"),
    metricTransformation: { namespace: "Palisade/Kubernetes", name: NAME, value: "1" },
  });
  expect(read(":MetricAlarm")).toMatchObject({
    namespace: "Palisade/Kubernetes",
    metricName: NAME,
    comparisonOperator: "GreaterThanThreshold",
    threshold: 0,
    alarmActions: [expect.stringContaining(":sns:")],
  });
  expect(listAlarmNames(validateAndPlanEnvironment(file).plan)).toContain(NAME);
});

test("an environment that turns the key off has no such alarm", () => {
  const off = changeStackFileSection(file, "logs", { admissionAlarm: false });
  expect(listAlarmNames(validateAndPlanEnvironment(off).plan)).not.toContain(NAME);
});

test("the key is named as the reason for bootstrap, if the stack had no metric filter", () => {
  const withoutFilters = Object.keys(IAM_ACTIONS_BY_RESOURCE_TYPE).filter((type) => !type.endsWith(":LogMetricFilter"));
  const before = planEditedSample(
    { ...BASE_STACK_FILES.small, "logs.admissionAlarm": false },
    withoutFilters,
  ).configuration;
  const after = planEditedSample(BASE_STACK_FILES.small).configuration;
  expect(compareConfigurations(before, after).filter(({ kind }) => kind === "bootstrap")).toMatchObject([
    { causes: [{ key: "logs.admissionAlarm" }] },
  ]);
});
