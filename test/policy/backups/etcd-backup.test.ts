import { etcdBackup } from "../../../policy/backups/scheduled-work";
import {
  environment,
  failed,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { lambda, nightly } from "../schedules-fixture";

const backup = lambda("etcd-backup");

describe("etcd-backup", () => {
  test("passes for a function that runs every day", () => {
    expect(told(etcdBackup, environment(), backup, ...nightly())).toEqual(PASS);
    // One that is often enough will do.
    const monthly = resource("aws:scheduler/schedule:Schedule", "etcd-snapshot", {
      scheduleExpression: "rate(30 days)",
    });
    expect(told(etcdBackup, environment(), backup, ...nightly(), monthly)).toEqual(PASS);
  });

  test.each([
    ["must run at least every 24 hours, without an end date", { scheduleExpression: "rate(30 days)" }],
    ["must run at least every 24 hours, without an end date", { scheduleExpression: "cron(0 3 ? * MON-FRI *)" }],
    ["is switched off", { state: "DISABLED" }],
  ])("fails if it %s: %j", (message, rule) => {
    expect(told(etcdBackup, environment(), backup, ...nightly(rule))).toEqual(failed(`nightly: ${message}`));
  });

  test("fails for a rule without a target, and a cluster without a rule", () => {
    const [rule] = nightly({ tags: { "palisade:purpose": "etcd-backup" } });
    expect(told(etcdBackup, environment(), rule)).toEqual(failed("nightly: has no target, so it runs nothing"));
    expect(told(etcdBackup, environment(), backup)).toEqual(failed("environment: has no scheduled etcd snapshot"));
  });

  test("is undecided if the schedule is not known", () => {
    const schedule = (rule: object) => told(etcdBackup, environment(), backup, ...nightly({ ...rule }));
    expect(schedule({ scheduleExpression: UNKNOWN })).toEqual(
      undecided("nightly: must run at least every 24 hours, without an end date; whether it is so is not known"),
    );
    expect(schedule({ scheduleExpression: "daily" })).toEqual(undecided("nightly: its schedule cannot be read"));
    expect(schedule({ state: UNKNOWN })).toEqual(undecided("nightly: it is not known whether it is on"));
  });

  test("does not judge a stack without a cluster and without a backup", () => {
    expect(told(etcdBackup, lambda("reports"), ...nightly())).toEqual(NOT_APPLICABLE);
  });
});
