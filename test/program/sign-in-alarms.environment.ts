import { evaluatePoliciesOnState } from "../../cli/evaluate/evaluator";
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { listAlarmNames } from "../../model/monitoring/alarm-names";
import { securityEventsRaiseAlarmPolicy } from "../../policy/monitoring/account-alarms";
import { recordStackFile } from "../support/stack/recorded-environment";
import { readTestStackFile } from "../support/stack/test-environments";

const FILE = readTestStackFile("staging");
let state: Awaited<ReturnType<typeof recordStackFile>>["withSecrets"];

beforeAll(async () => {
  state = (await recordStackFile(FILE)).withSecrets;
});

/** Returns the findings of MON-07 after a change to every resource of a type. */
function evaluateAfter(type: string, change: object): readonly string[] {
  const resources = state.deployment.resources.map((resource) =>
    resource.type.endsWith(`:${type}`)
      ? { ...resource, inputs: { ...resource.inputs, ...change }, outputs: { ...resource.outputs, ...change } }
      : resource,
  );
  const changed = { ...state, deployment: { ...state.deployment, resources } };
  return evaluatePoliciesOnState(changed, [securityEventsRaiseAlarmPolicy]).findings.map(({ message }) => message);
}

test("the alarms need no resource in us-east-1, and satisfy MON-07", () => {
  const { resources } = state.deployment;
  expect(resources.filter(({ inputs }) => inputs?.["region"] === "us-east-1")).toEqual([]);
  const alarms = resources.filter(({ type }) => type.endsWith(":MetricAlarm")).map(({ inputs }) => inputs["name"]);
  expect(alarms.sort()).toEqual(listAlarmNames(validateAndPlanEnvironment(FILE).plan).toSorted());
  expect(evaluateAfter("Trail", {})).toEqual([]);
});

test.each([
  ["Trail", { isMultiRegionTrail: false }],
  ["Trail", { includeGlobalServiceEvents: false }],
  ["Trail", { enableLogging: false }],
  ["LogMetricFilter", { logGroupName: "/palisade/staging/nodes" }],
  ["LogMetricFilter", { pattern: '{ $.eventName = "StopLogging" }' }],
  ["LogMetricFilter", { pattern: "{ $.eventName NOT EXISTS }" }],
  ["LogMetricFilter", { pattern: "ERROR" }],
  ["MetricAlarm", { metricName: "other" }],
  ["MetricAlarm", { dimensions: { Region: "eu-west-1" } }],
  ["MetricAlarm", { threshold: 5 }],
  ["MetricAlarm", { actionsEnabled: false }],
])("MON-07 fails for a %s with %j", (type, change) => {
  expect(evaluateAfter(type, change).join()).toMatch(/no alarm is raised when the root user signs in.*without MFA/);
});
