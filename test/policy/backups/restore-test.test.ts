import { restoreTest } from "../../../policy/backups/scheduled-work";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { heard } from "../alarms-fixture";
import { lambda, nightly, topicArn } from "../schedules-fixture";

const restore = lambda("restore-test", { ALARM_TOPIC_ARN: topicArn("alarms") });
const say = (rule: Inputs, run = restore) => told(restoreTest, environment(), run, ...nightly(rule), ...heard);

describe("restore-test", () => {
  test("passes if it runs every month and has a subscriber", () => {
    expect(say({ scheduleExpression: "cron(0 3 1 * ? *)" })).toEqual(PASS);
  });

  test("fails if it runs too seldom or never, or has no subscriber", () => {
    const seldom = failed("nightly: must run at least every 744 hours, without an end date");
    expect(say({ scheduleExpression: "rate(90 days)" })).toEqual(seldom);
    expect(say({ scheduleExpression: "rate(35 days)" })).toEqual(seldom);
    expect(say({ scheduleExpression: "cron(0 9 ? * 3#5 *)" })).toEqual(seldom);
    expect(say({ scheduleExpression: "at(2027-01-01T00:00:00)" })).toEqual(seldom);
    expect(say({ state: "DISABLED" })).toEqual(failed("nightly: is switched off"));
    expect(say({}, lambda("restore-test"))).toEqual(failed("nightly: raises no alarm"));
    expect(told(restoreTest, environment())).toEqual(failed("environment: has no scheduled restore test"));
  });

  test("is undecided if the schedule is not known, and judges nothing without a cluster", () => {
    expect(say({ scheduleExpression: UNKNOWN })).toEqual(
      undecided("nightly: must run at least every 744 hours, without an end date; whether it is so is not known"),
    );
    expect(told(restoreTest, ...heard)).toEqual(NOT_APPLICABLE);
  });
});
