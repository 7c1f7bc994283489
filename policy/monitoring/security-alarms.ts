/**
 * Checks that security events raise an alarm: an EventBridge rule must match the event and send it to a Lambda function
 * or to a topic with a subscriber.
 */
import { covers, policyOn, type Statement } from "../identity/iam";
import { isAwsKey, keysAt } from "../keys/kms-keys";
import { type Check, fail, inconclusive, judged, must, PASS, stackRule } from "../rule";
import { accountOf, accountsOf, decoded, regionIn, regionOf } from "../stack/accounts";
import { FUNCTION, TOPIC } from "../stack/aws-types";
import { clusterOf } from "../stack/cluster";
import { environmentFacts } from "../stack/environment";
import { oncePerStack, type Path, push, type ResourceView, type StackView } from "../stack/stack";
import { at, flag, isHidden, type Known, UNKNOWN, type Value } from "../stack/value";
import { matchesEvent, memberOf, type Sample, SECURITY_EVENTS } from "./security-events";

export const EVENT_RULE = "aws:cloudwatch/eventRule:EventRule";
const EVENT_TARGET = "aws:cloudwatch/eventTarget:EventTarget";
const SENDER = "events.amazonaws.com";
/**
 * The region of AWS's main partition that receives the events for root user sign-ins and for calls to global services.
 */
const GLOBAL_REGION = "us-east-1";
/** The state in which an EventBridge rule also receives read-only API calls. */
const WITH_READS = "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS";

export const securityAlarms = stackRule({
  id: "MON-07",
  name: "security-events-must-raise-an-alarm",
  since: "0.2.0",
  statement: "Alarms are raised for the root user, disabled keys, changed groups, sign-ins without MFA, and threats",
  severity: "high",
  remediation: "Add an aws.cloudwatch.EventRule that matches the event and sends it to a topic with a subscription.",
  judge: (stack) => {
    const cluster = clusterOf(stack);
    if (cluster === undefined) return [];
    const checks = SECURITY_EVENTS.map(({ when, events }) => ({
      what: when,
      check: worst(events.map((event) => alarmOn(stack, event))),
    }));
    return judged(cluster.urn, silences(checks, "when"));
  },
});

/** Returns the worst of several check results: a failure, else an undecided result, else a pass. */
export function worst(checks: readonly Check[]): Check {
  const order = ["fail", "inconclusive", "pass"];
  return checks.toSorted((a, b) => order.indexOf(a.outcome) - order.indexOf(b.outcome))[0] ?? PASS;
}

/**
 * Merges the results of alarm checks into one result for each reason why no alarm is raised. Its message lists every
 * event with that reason, after the introductory words in `when`.
 */
export function silences(checks: readonly { readonly what: string; readonly check: Check }[], when: string) {
  const reasons = new Set(checks.map(({ check }) => `${check.outcome} ${check.message}`));
  return [...reasons].flatMap((reason): readonly Check[] => {
    const same = checks.filter(({ check }) => `${check.outcome} ${check.message}` === reason);
    const { outcome = "pass", message = "" } = same[0]?.check ?? {};
    const what = `${when} ${same.map((one) => one.what).join(", ")}${message === "" ? "" : `: ${message}`}`;
    if (outcome === "pass") return [PASS];
    return [
      outcome === "fail"
        ? fail(`no alarm is raised ${what}`)
        : inconclusive(`it is not known whether an alarm is raised ${what}`),
    ];
  });
}

interface EventRule {
  readonly rule: ResourceView;
  readonly pattern: Value;
}

/**
 * Returns the EventBridge rules on the default event bus, where AWS sends its own events, with their parsed patterns.
 */
const eventRules = oncePerStack((stack): readonly EventRule[] =>
  stack.ofType(EVENT_RULE).flatMap((rule) => {
    const pattern = at(rule.props, "eventPattern");
    const isDefault = /(?:^|\/)default$/.test(String(at(rule.props, "eventBusName") ?? "default"));
    return pattern === undefined || !isDefault ? [] : [{ rule, pattern: decoded(pattern) ?? UNKNOWN }];
  }),
);

/**
 * Returns the EventBridge rules whose pattern may match a sample event. For many events that differ only in one detail,
 * call it once with `OWN_ACCOUNT_VALUE` in the place of that detail.
 */
export function rulesFor(stack: StackView, event: Sample): readonly EventRule[] {
  return eventRules(stack).filter(({ pattern }) => matchesEvent(pattern, event) !== false);
}

/**
 * Checks that an event raises an alarm through at least one EventBridge rule. If none does, it returns the result of
 * the rule that comes closest, or a failure with an empty message if no rule gives a result.
 */
export function alarmOn(stack: StackView, event: Sample, rules = eventRules(stack)): Check {
  const checks: Check[] = [];
  for (const one of rules) {
    checks.push(...alarmOfRule(stack, one, event));
    if (checks.some(({ outcome }) => outcome === "pass")) return PASS;
  }
  return nearest(checks, fail(""));
}

/**
 * Returns the best of several alternative check results: a pass, else an undecided result, else a failure. Returns
 * `otherwise` for an empty list.
 */
export function nearest(checks: readonly Check[], otherwise: Check): Check {
  const of = (outcome: Check["outcome"]) => checks.find((check) => check.outcome === outcome);
  return of("pass") ?? of("inconclusive") ?? of("fail") ?? otherwise;
}

/**
 * Checks whether one EventBridge rule turns an event into an alarm. Returns no result if the rule does not match the
 * event.
 */
function alarmOfRule(stack: StackView, { rule, pattern }: EventRule, event: Sample): readonly Check[] {
  const { name, props } = rule;
  const matches = matchesEvent(pattern, event);
  if (matches === false) return [];
  const enabled = isOn(rule);
  if (enabled === false) return [fail(`event rule ${name} is off`)];
  if (matches === UNKNOWN) return [inconclusive(`what event rule ${name} sees is not known`)];
  if (enabled === UNKNOWN) return [inconclusive(`whether event rule ${name} is on is not known`)];
  // EventBridge recognizes a read-only API call by the start of its name.
  const isRead = /^(?:Describe|Get|List)/.test(String(memberOf(memberOf(event, "detail"), "eventName")));
  if (isRead && at(props, "state") !== WITH_READS)
    return [fail(`event rule ${name} does not see calls that only read: its state must be ${WITH_READS}`)];
  const targets = targetsOf(stack, rule);
  if (targets.length === 0) return [fail(`event rule ${name} has no target`)];
  if (!comesTo(stack, rule, event))
    return [fail(`AWS sends the event in ${GLOBAL_REGION} only, and no rule there forwards it to event rule ${name}`)];
  return targets
    .filter((target) => !isOwnBus(stack, target))
    .map((target) => {
      const refusal = refusalOf(stack, target);
      return refusal === undefined ? reachesSomebody(stack, target, ["arn"]) : fail(refusal);
    });
}

/** Returns whether an EventBridge rule or a schedule is enabled, which it is by default. */
export function isOn({ props }: ResourceView): Known<boolean> {
  const state = at(props, "state");
  // `isEnabled` is deprecated in favor of `state`, but the AWS provider still accepts it.
  if (state === undefined && at(props, "isEnabled") === false) return false;
  if (state === "DISABLED") return false;
  return isHidden(state) ? UNKNOWN : true;
}

/** Indexes the stack's EventBridge targets by the name and region of their rule. */
const targetsByName = oncePerStack((stack) => {
  const targets = new Map<string, ResourceView[]>();
  for (const target of stack.ofType(EVENT_TARGET)) push(targets, keyOf(target, "rule"), target);
  return targets;
});

/**
 * Returns a map key for an EventBridge rule: the value of the property `name`, and the region, because each region may
 * have a rule of the same name.
 */
function keyOf({ props }: ResourceView, name: string): string {
  return `${String(at(props, name))} ${String(at(props, "region"))}`;
}

/**
 * Returns the targets of an EventBridge rule, found by the rule's name and region, or else by a reference to the rule.
 */
export function targetsOf(stack: StackView, rule: ResourceView): readonly ResourceView[] {
  const named = typeof at(rule.props, "name") === "string" ? targetsByName(stack).get(keyOf(rule, "name")) : undefined;
  const { resources } = stack.referrers(rule, EVENT_TARGET, "rule");
  return (
    named ?? resources.filter(({ props }) => isHidden(at(props, "rule")) || at(props, "rule") === rule.props["id"])
  );
}

/**
 * Returns whether an event arrives in the region of an EventBridge rule, directly or forwarded from us-east-1. If the
 * rule's region is not known, the event is assumed to arrive.
 */
function comesTo(stack: StackView, rule: ResourceView, event: Sample): boolean {
  const region = regionOf(stack, rule);
  const isGlobal = ["aws.signin", "aws.iam"].includes(String(memberOf(event, "source")));
  if (!isGlobal || region === undefined || region === GLOBAL_REGION || /^(?:us-gov|cn)-/.test(region)) return true;
  return eventRules(stack).some(
    ({ rule: other, pattern }) =>
      regionOf(stack, other) === GLOBAL_REGION &&
      isOn(other) !== false &&
      matchesEvent(pattern, event) === true &&
      targetsOf(stack, other).some((target) => isOwnBus(stack, target) && regionIn(at(target.props, "arn")) === region),
  );
}

/**
 * Returns whether an EventBridge target is an event bus in one of the stack's accounts. Such a target raises no alarm
 * itself: it forwards the event to another region, where a rule has to raise it.
 */
function isOwnBus(stack: StackView, { props }: ResourceView): boolean {
  const arn = at(props, "arn");
  return typeof arn === "string" && arn.includes(":event-bus/") && accountsOf(stack).has(accountOf(arn) ?? "");
}

/**
 * Returns why EventBridge cannot publish to a target's SNS topic, or undefined if nothing is known to prevent it.
 * EventBridge needs permission from both the topic and its KMS key, and no event reports that it was denied.
 */
function refusalOf(stack: StackView, target: ResourceView): string | undefined {
  const [topic] = stack.refer(target, ["arn"], TOPIC).resources;
  // A target with an IAM role is not checked, because EventBridge then calls like any other principal of the account.
  if (topic === undefined || at(target.props, "roleArn") !== undefined) return undefined;
  if (!mayAllowEventBridge(stack, topic, "sns:Publish")) return `topic ${topic.name} does not let ${SENDER} publish`;
  const key = at(topic.props, "kmsMasterKeyId");
  const keys = keysAt(stack, { on: topic, path: ["kmsMasterKeyId"] }).resources;
  if (key === undefined) return undefined;
  const mayEncrypt =
    !isAwsKey(key) && keys.every((keyResource) => mayAllowEventBridge(stack, keyResource, "kms:GenerateDataKey"));
  return mayEncrypt ? undefined : `the key of topic ${topic.name} does not let ${SENDER} encrypt`;
}

/** Returns whether the resource policy of a topic or KMS key allows EventBridge an action, or is not known. */
function mayAllowEventBridge(stack: StackView, resource: ResourceView, action: string): boolean {
  const statements = policyOn(stack, resource);
  const allowsAction = (statement: Statement) =>
    statement.effect === "Allow" &&
    covers(statement, action) &&
    // The principal "*" counts only without conditions, because a topic's default policy limits it to the account's
    // principals, which excludes AWS services.
    statement.principals.some(({ name }) => name === SENDER || (name === "*" && statement.conditions.length === 0));
  return statements === "unknown" || (statements !== "absent" && statements.some(allowsAction));
}

/** Checks that the property at `path` names a Lambda function, or an SNS topic that has a subscriber. */
export function reachesSomebody(stack: StackView, on: ResourceView, path: Path): Check {
  const [place] = stack.refer(on, path, TOPIC, FUNCTION).resources;
  if (place === undefined) return inconclusive(`what ${on.name} sends to is not in the stack`);
  return place.type === TOPIC ? hasListener(stack, place) : PASS;
}

/**
 * Checks that an SNS topic has a subscription without a filter policy. A disposable environment needs no subscriber.
 */
export function hasListener(stack: StackView, topic: ResourceView): Check {
  const { resources, unknown } = stack.referrers(topic, "aws:sns/topicSubscription:TopicSubscription", "topic");
  if (resources.some(({ props }) => (at(props, "filterPolicy") ?? "") === "")) return PASS;
  if (resources.length > 0)
    return inconclusive(`what subscriptions of topic ${topic.name} leave out is not known (filterPolicy)`);
  if (unknown) return inconclusive(`who subscribes to topic ${topic.name} is not known`);
  return must(environmentFacts(stack)?.disposable === true, `nobody subscribes to topic ${topic.name}`);
}

/** Checks that a CloudWatch alarm has enabled actions that notify a subscriber or a Lambda function. */
export function actionsOf(stack: StackView, alarm: ResourceView): Check {
  const enabled = flag(at(alarm.props, "actionsEnabled"));
  if (enabled === false) return fail(`the actions of alarm ${alarm.name} are off`);
  return at(alarm.props, "alarmActions") === undefined
    ? fail(`alarm ${alarm.name} has no action`)
    : reachesSomebody(stack, alarm, ["alarmActions"]);
}
