/** Finds and checks scheduled jobs: the Lambda functions that EventBridge rules and EventBridge Scheduler start. */

import {
  type CheckResult,
  fail,
  type PolicyResult,
  pickCheckListClosestToPassing,
  requireThat,
  toPolicyResults,
  toPolicyResultsIfApplicable,
  undecided,
} from "../definition";
import {
  checkAlarmActions,
  checkTopicHasSubscriber,
  EVENTBRIDGE_RULE_TYPE,
  isRuleOrScheduleEnabled,
  listEventRuleTargets,
  pickBestCheckResult,
} from "../monitoring/security-alarms";
import { IAM_ROLE, LAMBDA_FUNCTION, SNS_TOPIC } from "../stack/aws-types";
import { findResourceRepresentingCluster } from "../stack/cluster";
import { hasPalisadeCluster } from "../stack/origin";
import { getResourceTag, memoizePerStack, type PropertyPath, type ResourceView, type StackView } from "../stack/stack";
import {
  getAtPath,
  isObjectValue,
  isUnknownOrSecret,
  type MaybeUnknown,
  type ResourceProperties,
  type ResourceValue,
  UNKNOWN,
} from "../stack/value";

/** The name that messages use for each kind of scheduled job. The keys are the values of the `palisade:purpose` tag. */
const JOB_NAMES = {
  "etcd-backup": "etcd snapshot",
  "restore-test": "restore test",
  "certificate-monitor": "certificate monitor",
} as const;
export type ScheduledJobPurpose = keyof typeof JOB_NAMES;

/** The target that a scheduled job runs, with its environment variables and IAM role. */
export interface ScheduledJobTarget {
  /** The Lambda function. It is undefined if the target is not a Lambda function of the stack. */
  readonly resource?: ResourceView;
  readonly variables: ResourceProperties;
  /** True if the target may have environment variables that are not known, and so are missing from `variables`. */
  readonly mayHaveMoreVariables: boolean;
  readonly role?: ResourceView | undefined;
}

export interface ScheduledJob {
  /** The EventBridge rule or schedule, on which findings about the job are reported. */
  readonly resource: ResourceView;
  readonly enabled: MaybeUnknown<boolean>;
  /**
   * The time between two runs, in hours, as `parseScheduleIntervalHours` estimates it: a cron schedule counts as daily,
   * weekly or monthly. It is Infinity if the schedule runs only once or is recognized as skipping months or years, and
   * undefined if it cannot be parsed.
   */
  readonly hours: MaybeUnknown<number | undefined>;
  /** The EventBridge targets that the job runs. The list is empty for an EventBridge rule without a target. */
  readonly targets: readonly ScheduledJobTarget[];
}

const listScheduledJobs = memoizePerStack((stack): readonly ScheduledJob[] => [
  // An EventBridge rule without a schedule only reacts to events, so it is not a job.
  ...stack
    .ofType(EVENTBRIDGE_RULE_TYPE)
    .filter(({ props }) => (getAtPath(props, "scheduleExpression") ?? "") !== "")
    .map((rule) =>
      toScheduledJob(
        rule,
        listEventRuleTargets(stack, rule).map((target) => resolveJobTarget(stack, target, ["arn"])),
      ),
    ),
  ...stack
    .ofType("aws:scheduler/schedule:Schedule")
    .map((schedule) => toScheduledJob(schedule, [resolveJobTarget(stack, schedule, ["target", "arn"])])),
]);

function toScheduledJob(resource: ResourceView, targets: readonly ScheduledJobTarget[]): ScheduledJob {
  const expression = getAtPath(resource.props, "scheduleExpression");
  return {
    resource,
    enabled: isRuleOrScheduleEnabled(resource),
    hours: isUnknownOrSecret(expression) ? UNKNOWN : parseScheduleIntervalHours(String(expression)),
    targets,
  };
}

const UNIT_HOURS: Readonly<Record<string, number>> = { minute: 1 / 60, hour: 1, day: 24 };
/**
 * Estimates the longest time between two runs of an EventBridge schedule expression, in hours. A cron expression counts
 * as daily, weekly or monthly, and any day of the month counts as monthly. Returns Infinity for `at(...)`, for a month
 * or year other than `*`, and for a fifth weekday (`#5`). Returns undefined if it cannot be parsed.
 */
export function parseScheduleIntervalHours(expression: string): number | undefined {
  const text = expression.trim();
  const [, number, unit = ""] = /^rate\((\d+) (minute|hour|day)s?\)$/.exec(text) ?? [];
  if (number !== undefined) return Number(number) * (UNIT_HOURS[unit] ?? 0);
  if (/^at\(/.test(text)) return Number.POSITIVE_INFINITY;
  const [, inside = ""] = /^cron\((.*)\)$/.exec(text) ?? [];
  const [minute, hour, date, month, weekday, year = "*"] = inside.split(/\s+/);
  if (weekday === undefined || !/^[\d*,/-]+$/.test(`${minute}${hour}`)) return undefined;
  if (month !== "*" || year !== "*") return Number.POSITIVE_INFINITY;
  if (!/^[*?]$/.test(date ?? "")) return 31 * 24;
  // A day-of-week field such as "3#1" (the month's first Tuesday) or "6L" (its last Friday) means one run a month. One
  // such as "3#5" (the fifth Tuesday) counts as skipping months, because most months have no fifth Tuesday.
  if (weekday.endsWith("#5")) return Number.POSITIVE_INFINITY;
  if (/#|.L$/.test(weekday)) return 31 * 24;
  return /^[*?]$/.test(weekday) ? 24 : 7 * 24;
}

/**
 * Finds the Lambda function that an EventBridge target or schedule invokes, from the ARN in the property at `path`.
 * Returns it with its environment variables and IAM role, if it is in the stack.
 */
function resolveJobTarget(stack: StackView, on: ResourceView, path: PropertyPath): ScheduledJobTarget {
  const arn = getAtPath(on.props, ...path);
  // The Lambda function is looked up by the name in the ARN, because the ARN may end with a version or an alias.
  const name = typeof arn === "string" ? /:function:([\w-]+)/.exec(arn)?.[1] : undefined;
  const resource =
    (name && stack.identified(name, [LAMBDA_FUNCTION])) || stack.refer(on, path, LAMBDA_FUNCTION).resources[0];
  if (resource === undefined) return { variables: {}, mayHaveMoreVariables: true };
  const variables = getAtPath(resource.props, "environment", "variables");
  return {
    resource,
    variables: isObjectValue(variables) ? variables : {},
    mayHaveMoreVariables: isUnknownOrSecret(variables),
    role: stack.refer(resource, ["role"], IAM_ROLE).resources[0],
  };
}

/** Returns the scheduled jobs whose rule, schedule or Lambda function has the given `palisade:purpose` tag. */
export function listJobsWithPurpose(stack: StackView, purpose: ScheduledJobPurpose): readonly ScheduledJob[] {
  return listScheduledJobs(stack).filter(({ resource, targets }) =>
    [resource, ...targets.map((target) => target.resource)].some(
      (part) => getResourceTag(part, "palisade:purpose") === purpose,
    ),
  );
}

/**
 * Returns the resources of a type that the environment variables of a scheduled job's Lambda function refer to. If a
 * variable's value isn't known yet, because the resource hasn't been created, the resource is found through the
 * property dependencies that the Pulumi engine reports.
 */
export function listResourcesNamedInJobEnvVars(
  stack: StackView,
  target: ScheduledJobTarget,
  type: string,
): readonly ResourceView[] {
  const { resource, variables } = target;
  const paths = resource === undefined ? [] : Object.keys(variables).map((name) => ["environment", "variables", name]);
  return [
    ...listJobEnvVarValues(target).flatMap((value) => stack.identified(value, [type]) ?? []),
    ...paths.flatMap((path) => (resource === undefined ? [] : stack.refer(resource, path, type).resources)),
  ];
}

export function listJobEnvVarValues({ variables }: ScheduledJobTarget): readonly string[] {
  return Object.values(variables).filter((value) => typeof value === "string");
}

/** Returns the first environment variable of a scheduled job's Lambda function whose name matches the pattern. */
export function findJobEnvVar(
  { variables }: ScheduledJobTarget,
  name: RegExp,
): readonly [name: string, value: ResourceValue] | undefined {
  return Object.entries(variables).find(([key]) => name.test(key));
}

const ENABLE_ADVICE = 'Set state: "ENABLED".';

/**
 * Checks that at least one job with the given purpose exists, is enabled, has a target, and runs at least every `hours`
 * hours. For each purpose, only one policy calls this function, so that a missing job is reported once. The other
 * policies about that job then have nothing to evaluate. A job may be missing beside a team's own cluster, whose jobs
 * can have any form.
 */
export function evaluateJobSchedule(
  stack: StackView,
  purpose: ScheduledJobPurpose,
  hours: number,
  check: (job: ScheduledJob) => readonly CheckResult[] = () => [],
): readonly PolicyResult[] {
  if (listJobsWithPurpose(stack, purpose).length === 0)
    return toPolicyResultsIfApplicable(
      findResourceRepresentingCluster(stack),
      hasPalisadeCluster(stack) ? [fail(`has no scheduled ${JOB_NAMES[purpose]}`)] : undefined,
    );
  return requireOnePassingScheduledJob(stack, purpose, (job) => [
    job.enabled === UNKNOWN
      ? undecided("its state is not known, so it may be disabled", ENABLE_ADVICE)
      : requireThat(job.enabled, `is disabled, so the ${JOB_NAMES[purpose]} never runs`, ENABLE_ADVICE),
    requireThat(
      job.targets.length > 0,
      "has no target, so it runs nothing",
      "Add an aws.cloudwatch.EventTarget that invokes the Lambda function.",
    ),
    checkInterval(job, hours),
    ...check(job),
  ]);
}

function checkInterval(job: ScheduledJob, maxHours: number): CheckResult {
  const advice = `Set scheduleExpression to rate(${maxHours} hours), or to a shorter interval.`;
  if (job.hours === undefined)
    return undecided("scheduleExpression is not a valid rate() or cron() expression", advice);
  const isFrequentEnough: MaybeUnknown<boolean> = job.hours === UNKNOWN ? UNKNOWN : job.hours <= maxHours;
  return requireThat(isFrequentEnough, `must run at least every ${maxHours} hours, without an end date`, advice);
}

/**
 * Checks every scheduled job with the given `palisade:purpose` tag, and returns the results of the job that comes
 * closest to passing. One job that passes is enough.
 */
export function requireOnePassingScheduledJob(
  stack: StackView,
  purpose: ScheduledJobPurpose,
  check: (job: ScheduledJob) => readonly CheckResult[],
) {
  return checkScheduledJobsAndKeepBestResult(stack, purpose, check).flatMap(({ urn, checks }) =>
    toPolicyResults(urn, checks),
  );
}

/**
 * Runs `check` on each scheduled job with the given purpose, and returns a list with the URN and check results of the
 * job that did best. A job that passes is better than an undecided one, which is better than one that fails. The list
 * is empty if there is no such job.
 */
export function checkScheduledJobsAndKeepBestResult(
  stack: StackView,
  purpose: ScheduledJobPurpose,
  check: (job: ScheduledJob) => readonly CheckResult[],
): readonly { readonly urn: string; readonly checks: readonly CheckResult[] }[] {
  const jobs = listJobsWithPurpose(stack, purpose).map((job) => ({ urn: job.resource.urn, checks: check(job) }));
  const bestChecks = pickCheckListClosestToPassing(jobs.map(({ checks }) => checks));
  return jobs.filter(({ checks }) => checks === bestChecks);
}

const ALARM_ADVICE =
  "Add an aws.cloudwatch.MetricAlarm on the function's errors that notifies an SNS topic of this stack, and subscribe to the topic.";

/**
 * Checks that each target of a job can notify somebody, through an SNS topic in its environment variables or an alarm
 * on its Lambda function's metrics.
 */
export function checkJobRaisesAlarm(stack: StackView, { targets }: ScheduledJob): readonly CheckResult[] {
  return targets.map((target) => {
    if (target.resource === undefined)
      return undecided(
        "its target is not a Lambda function of this stack, so the target's alarms are not known",
        "Create the Lambda function in this stack.",
      );
    const topics = listResourcesNamedInJobEnvVars(stack, target, SNS_TOPIC);
    const name = getAtPath(target.resource.props, "name");
    const alarms = stack
      .ofType("aws:cloudwatch/metricAlarm:MetricAlarm")
      .filter(({ props }) => name !== undefined && getAtPath(props, "dimensions", "FunctionName") === name);
    const isElsewhere =
      target.mayHaveMoreVariables || listJobEnvVarValues(target).some((value) => /^arn:[^:]+:sns:/.test(value));
    return pickBestCheckResult(
      [
        ...topics.map((topic) => checkTopicHasSubscriber(stack, topic)),
        ...alarms.map((alarm) => checkAlarmActions(stack, alarm)),
      ],
      isElsewhere
        ? undecided(
            "its Lambda function may send alarms to an SNS topic outside the stack, whose subscribers are not known",
            ALARM_ADVICE,
          )
        : fail(
            "its Lambda function has no CloudWatch alarm or SNS topic, so nobody is told of a failure",
            ALARM_ADVICE,
          ),
    );
  });
}
