import { certificateMonitor } from "../../../policy/backups/scheduled-work";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { heard, subscription, topic } from "../alarms-fixture";
import { lambda, nightly, topicArn } from "../schedules-fixture";

const TO_TOPIC = { ALARM_TOPIC_ARN: topicArn("alarms") };
const monitor = (variables: Inputs = TO_TOPIC) => lambda("certificate-monitor", variables);
const alarm = (inputs: Inputs = {}) =>
  resource("aws:cloudwatch/metricAlarm:MetricAlarm", "errors", {
    dimensions: { FunctionName: "backup" },
    alarmActions: [topicArn("alarms")],
    ...inputs,
  });

describe("certificate-monitor", () => {
  test("passes if it runs every day and has a subscriber", () => {
    expect(told(certificateMonitor, environment(), monitor(), ...nightly(), ...heard)).toEqual(PASS);
    expect(told(certificateMonitor, environment(), monitor({}), ...nightly(), alarm(), ...heard)).toEqual(PASS);
  });

  test("passes before the topic has an ARN", () => {
    const before = { ...topic, outputs: { name: "alarms", arn: UNKNOWN } };
    const first = {
      ...monitor({ ALARM_TOPIC_ARN: UNKNOWN }),
      propertyDependencies: { environment: [topic.urn] },
    };
    const named = resource(subscription.type, "alarms", { topic: UNKNOWN }, { refersTo: { topic: [before] } });
    expect(told(certificateMonitor, environment(), first, ...nightly(), before, named)).toEqual(PASS);
  });

  test("fails without a subscriber", () => {
    const say = (...more: Parameters<typeof told>[1][]) =>
      told(certificateMonitor, environment(), monitor({}), ...nightly(), ...heard, ...more);
    expect(say()).toEqual(failed("nightly: raises no alarm"));
    expect(say(alarm({ actionsEnabled: false }))).toEqual(failed("nightly: the actions of alarm errors are off"));
    expect(say(alarm({ dimensions: { FunctionName: "other" } }))).toEqual(failed("nightly: raises no alarm"));
    expect(told(certificateMonitor, environment(), monitor(), ...nightly(), topic)).toEqual(
      failed("nightly: nobody subscribes to topic alarms"),
    );
  });

  test("fails if it is off, runs too seldom, or is missing", () => {
    const say = (rule: Inputs) => told(certificateMonitor, environment(), monitor(), ...nightly(rule), ...heard);
    expect(say({ state: "DISABLED" })).toEqual(failed("nightly: is switched off"));
    expect(say({ scheduleExpression: "rate(2 days)" })).toEqual(
      failed("nightly: must run at least every 24 hours, without an end date"),
    );
    expect(told(certificateMonitor, environment())).toEqual(
      failed("environment: has no scheduled certificate monitor"),
    );
  });

  test("is undecided if the subscriber is not known or not in the stack", () => {
    expect(told(certificateMonitor, environment(), monitor(), ...nightly())).toEqual(
      undecided("nightly: the receiver of its alarms is not in the stack"),
    );
    const hidden = lambda("certificate-monitor", {}, { environment: UNKNOWN });
    expect(told(certificateMonitor, environment(), hidden, ...nightly())).toEqual(
      undecided("nightly: the receiver of its alarms is not in the stack"),
    );
  });

  test("does not judge a stack without a cluster and without a monitor", () => {
    expect(told(certificateMonitor, ...heard)).toEqual(NOT_APPLICABLE);
  });
});
