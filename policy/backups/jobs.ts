/** Finds and checks scheduled jobs: the Lambda functions that EventBridge rules and EventBridge Scheduler start. */
import { actionsOf, EVENT_RULE, hasListener, isOn, nearest, targetsOf } from "../monitoring/security-alarms";
import { best, type Check, fail, inconclusive, type Judgement, judged, judgedIf, must } from "../rule";
import { FUNCTION, ROLE, TOPIC } from "../stack/aws-types";
import { clusterOf } from "../stack/cluster";
import { oncePerStack, type Path, type ResourceView, type StackView, tagOf } from "../stack/stack";
import { at, isHidden, isObject, type Known, type Properties, UNKNOWN, type Value } from "../stack/value";

/**
 * The name of each kind of job in messages, by the `palisade:purpose` tag of its Lambda function or its EventBridge
 * rule.
 */
const NAMES = {
  "etcd-backup": "etcd snapshot",
  "restore-test": "restore test",
  "certificate-monitor": "certificate monitor",
} as const;
export type Purpose = keyof typeof NAMES;

/** The target that a scheduled job runs, with its environment variables and IAM role. */
export interface Work {
  /** The Lambda function. It is undefined if the target is not a Lambda function of the stack. */
  readonly resource?: ResourceView;
  readonly variables: Properties;
  /** True if the target may have environment variables that are not known, and so are missing from `variables`. */
  readonly moreVariables: boolean;
  readonly role?: ResourceView | undefined;
}

export interface Job {
  /** The EventBridge rule or schedule, on which findings about the job are reported. */
  readonly resource: ResourceView;
  readonly enabled: Known<boolean>;
  /**
   * The longest time between two runs, in hours. It is Infinity if the schedule ends or skips months, and undefined if
   * the schedule cannot be parsed.
   */
  readonly hours: Known<number | undefined>;
  /** The targets that the job runs. The list is empty for a rule without a target. */
  readonly work: readonly Work[];
}

const jobsOf = oncePerStack((stack): readonly Job[] => [
  // An EventBridge rule without a schedule only reacts to events, so it is not a job.
  ...stack
    .ofType(EVENT_RULE)
    .filter(({ props }) => (at(props, "scheduleExpression") ?? "") !== "")
    .map((rule) =>
      jobOf(
        rule,
        targetsOf(stack, rule).map((target) => functionAt(stack, target, ["arn"])),
      ),
    ),
  ...stack
    .ofType("aws:scheduler/schedule:Schedule")
    .map((schedule) => jobOf(schedule, [functionAt(stack, schedule, ["target", "arn"])])),
]);

function jobOf(resource: ResourceView, work: readonly Work[]): Job {
  const expression = at(resource.props, "scheduleExpression");
  return {
    resource,
    enabled: isOn(resource),
    hours: isHidden(expression) ? UNKNOWN : hoursOf(String(expression)),
    work,
  };
}

const UNIT_HOURS: Readonly<Record<string, number>> = { minute: 1 / 60, hour: 1, day: 24 };
/**
 * Returns the longest time between two runs of an EventBridge schedule expression, in hours. A cron expression is
 * rounded up to a day, a week or a month. Returns Infinity if the schedule ends or skips months, and undefined if it
 * cannot be parsed.
 */
export function hoursOf(expression: string): number | undefined {
  const text = expression.trim();
  const [, number, unit = ""] = /^rate\((\d+) (minute|hour|day)s?\)$/.exec(text) ?? [];
  if (number !== undefined) return Number(number) * (UNIT_HOURS[unit] ?? 0);
  if (/^at\(/.test(text)) return Number.POSITIVE_INFINITY;
  const [, inside = ""] = /^cron\((.*)\)$/.exec(text) ?? [];
  const [minute, hour, date, month, weekday, year = "*"] = inside.split(/\s+/);
  if (weekday === undefined || !/^[\d*,/-]+$/.test(`${minute}${hour}`)) return undefined;
  if (month !== "*" || year !== "*") return Number.POSITIVE_INFINITY;
  if (!/^[*?]$/.test(date ?? "")) return 31 * 24;
  // The weekdays "3#1" (the month's first Tuesday) and "6L" (its last Friday) count as monthly. A fifth weekday such as
  // "3#5" doesn't, because most months have none.
  if (weekday.endsWith("#5")) return Number.POSITIVE_INFINITY;
  if (/#|.L$/.test(weekday)) return 31 * 24;
  return /^[*?]$/.test(weekday) ? 24 : 7 * 24;
}

/** Resolves the target ARN at `path` of a rule's target or a schedule to a Lambda function of the stack. */
function functionAt(stack: StackView, on: ResourceView, path: Path): Work {
  const arn = at(on.props, ...path);
  // The Lambda function is looked up by the name in the ARN, because the ARN may end with a version or an alias.
  const name = typeof arn === "string" ? /:function:([\w-]+)/.exec(arn)?.[1] : undefined;
  const resource = (name && stack.identified(name, [FUNCTION])) || stack.refer(on, path, FUNCTION).resources[0];
  if (resource === undefined) return { variables: {}, moreVariables: true };
  const variables = at(resource.props, "environment", "variables");
  return {
    resource,
    variables: isObject(variables) ? variables : {},
    moreVariables: isHidden(variables),
    role: stack.refer(resource, ["role"], ROLE).resources[0],
  };
}

/** Returns the scheduled jobs whose rule, schedule or Lambda function has the given `palisade:purpose` tag. */
export function jobsFor(stack: StackView, purpose: Purpose): readonly Job[] {
  return jobsOf(stack).filter(({ resource, work }) =>
    [resource, ...work.map((target) => target.resource)].some((part) => tagOf(part, "palisade:purpose") === purpose),
  );
}

/**
 * Returns the resources of a type that a job target's environment variables refer to. Resources that don't exist yet
 * are found through the engine's dependencies.
 */
export function namedBy(stack: StackView, work: Work, type: string): readonly ResourceView[] {
  const { resource, variables } = work;
  const paths = resource === undefined ? [] : Object.keys(variables).map((name) => ["environment", "variables", name]);
  return [
    ...valuesOf(work).flatMap((value) => stack.identified(value, [type]) ?? []),
    ...paths.flatMap((path) => (resource === undefined ? [] : stack.refer(resource, path, type).resources)),
  ];
}

export function valuesOf({ variables }: Work): readonly string[] {
  return Object.values(variables).filter((value) => typeof value === "string");
}

/** Returns the first environment variable of a job target whose name matches the pattern. */
export function variableOf({ variables }: Work, name: RegExp): readonly [name: string, value: Value] | undefined {
  return Object.entries(variables).find(([key]) => name.test(key));
}

/**
 * Checks that a job with the given purpose exists, is enabled, has a target, and runs at least every `hours` hours. One
 * good job is enough. Only one policy for each purpose calls this and reports a missing job. The other policies then
 * have nothing to evaluate.
 */
export function judgeSchedule(
  stack: StackView,
  purpose: Purpose,
  hours: number,
  check: (job: Job) => readonly Check[] = () => [],
): readonly Judgement[] {
  if (jobsFor(stack, purpose).length === 0)
    return judgedIf(clusterOf(stack), [fail(`has no scheduled ${NAMES[purpose]}`)]);
  return judgeBest(stack, purpose, (job) => [
    job.enabled === UNKNOWN ? inconclusive("it is not known whether it is on") : must(job.enabled, "is switched off"),
    must(job.work.length > 0, "has no target, so it runs nothing"),
    checkInterval(job, hours),
    ...check(job),
  ]);
}

function checkInterval(job: Job, maxHours: number): Check {
  if (job.hours === undefined) return inconclusive("its schedule cannot be read");
  const isFrequentEnough: Known<boolean> = job.hours === UNKNOWN ? UNKNOWN : job.hours <= maxHours;
  return must(isFrequentEnough, `must run at least every ${maxHours} hours, without an end date`);
}

/** Checks every job with the given purpose, and returns the results of the best one, because one good job is enough. */
export function judgeBest(stack: StackView, purpose: Purpose, check: (job: Job) => readonly Check[]) {
  const jobs = jobsFor(stack, purpose).map((job) => ({ urn: job.resource.urn, checks: check(job) }));
  const enough = best(jobs.map(({ checks }) => checks));
  return jobs.filter(({ checks }) => checks === enough).flatMap(({ urn, checks }) => judged(urn, checks));
}

/**
 * Checks that each target of a job can notify somebody, through an SNS topic in its environment variables or an alarm
 * on its Lambda function's metrics.
 */
export function raisesAlarm(stack: StackView, { work }: Job): readonly Check[] {
  return work.map((one) => {
    if (one.resource === undefined)
      return inconclusive("what it runs is not in the stack, so its alarms are not known");
    const topics = namedBy(stack, one, TOPIC);
    const name = at(one.resource.props, "name");
    const alarms = stack
      .ofType("aws:cloudwatch/metricAlarm:MetricAlarm")
      .filter(({ props }) => name !== undefined && at(props, "dimensions", "FunctionName") === name);
    const isElsewhere = one.moreVariables || valuesOf(one).some((value) => /^arn:[^:]+:sns:/.test(value));
    return nearest(
      [...topics.map((topic) => hasListener(stack, topic)), ...alarms.map((alarm) => actionsOf(stack, alarm))],
      isElsewhere ? inconclusive("the receiver of its alarms is not in the stack") : fail("raises no alarm"),
    );
  });
}
