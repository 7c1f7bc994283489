import { parseScheduleIntervalHours } from "../../../policy/backups/jobs";

test.each([
  ["rate(30 minutes)", 0.5],
  ["rate(12 hours)", 12],
  ["rate(30 days)", 30 * 24],
  ["cron(0 3 * * ? *)", 24],
  ["cron(0 8,20 * * ? *)", 24],
  ["cron(0 3 ? * MON-FRI *)", 7 * 24],
  ["cron(0 3 1 * ? *)", 31 * 24],
  ["cron(0 9 ? * 3#1 *)", 31 * 24],
  ["cron(0 9 ? * 6L *)", 31 * 24],
])("%s runs every %d hours or more often", (expression, hours) => {
  expect(parseScheduleIntervalHours(expression)).toBe(hours);
});

test.each(["at(2027-01-01T03:00:00)", "cron(0 3 * * ? 2027)", "cron(0 3 1 1,7 ? *)"])(
  "%s ends, or skips months",
  (expression) => {
    expect(parseScheduleIntervalHours(expression)).toBe(Number.POSITIVE_INFINITY);
  },
);

test.each(["rate(5 weeks)", "every day", "0 3 * *", "@every 1h30m", "cron(3)"])("%s cannot be read", (expression) => {
  expect(parseScheduleIntervalHours(expression)).toBeUndefined();
});
