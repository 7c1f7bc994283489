/** Whether an event raises an alarm: an EventBridge rule matches it and sends it to a target with a subscriber. */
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
/** Where sign-ins of the root user and calls of global services are events, in AWS's main partition. */
const GLOBAL_REGION = "us-east-1";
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

export function worst(checks: readonly Check[]): Check {
  const order = ["fail", "inconclusive", "pass"];
  return checks.toSorted((a, b) => order.indexOf(a.outcome) - order.indexOf(b.outcome))[0] ?? PASS;
}

/** One finding for each reason why no alarm is raised, with everything that has it. */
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

/** Rules on the default bus, where AWS sends its own events, with their patterns. */
const eventRules = oncePerStack((stack): readonly EventRule[] =>
  stack.ofType(EVENT_RULE).flatMap((rule) => {
    const pattern = at(rule.props, "eventPattern");
    const isDefault = /(?:^|\/)default$/.test(String(at(rule.props, "eventBusName") ?? "default"));
    return pattern === undefined || !isDefault ? [] : [{ rule, pattern: decoded(pattern) ?? UNKNOWN }];
  }),
);

/** Rules that may see an event whose details are left open (OWN): asked once, where many events differ in those alone. */
export function rulesFor(stack: StackView, event: Sample): readonly EventRule[] {
  return eventRules(stack).filter(({ pattern }) => matchesEvent(pattern, event) !== false);
}

/** The problem of the alarm that is nearest to a pass; `fail("")` if there is no alarm. */
export function alarmOn(stack: StackView, event: Sample, rules = eventRules(stack)): Check {
  const checks: Check[] = [];
  for (const one of rules) {
    checks.push(...alarmOfRule(stack, one, event));
    if (checks.some(({ outcome }) => outcome === "pass")) return PASS;
  }
  return nearest(checks, fail(""));
}

/** The check that is nearest to a pass: one way is enough. */
export function nearest(checks: readonly Check[], otherwise: Check): Check {
  const of = (outcome: Check["outcome"]) => checks.find((check) => check.outcome === outcome);
  return of("pass") ?? of("inconclusive") ?? of("fail") ?? otherwise;
}

function alarmOfRule(stack: StackView, { rule, pattern }: EventRule, event: Sample): readonly Check[] {
  const { name, props } = rule;
  const matches = matchesEvent(pattern, event);
  if (matches === false) return [];
  const enabled = isOn(rule);
  if (enabled === false) return [fail(`event rule ${name} is off`)];
  if (matches === UNKNOWN) return [inconclusive(`what event rule ${name} sees is not known`)];
  if (enabled === UNKNOWN) return [inconclusive(`whether event rule ${name} is on is not known`)];
  // EventBridge goes by the beginning of the call's name.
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

/** Of a rule or a schedule: on, unless something says otherwise. */
export function isOn({ props }: ResourceView): Known<boolean> {
  const state = at(props, "state");
  // The provider still accepts the deprecated isEnabled.
  if (state === undefined && at(props, "isEnabled") === false) return false;
  return state === "DISABLED" ? false : isHidden(state) ? UNKNOWN : true;
}

const targetsByName = oncePerStack((stack) => {
  const targets = new Map<string, ResourceView[]>();
  for (const target of stack.ofType(EVENT_TARGET)) push(targets, keyOf(target, "rule"), target);
  return targets;
});

/** Regions may each have a rule of the same name. */
function keyOf({ props }: ResourceView, name: string): string {
  return `${String(at(props, name))} ${String(at(props, "region"))}`;
}

export function targetsOf(stack: StackView, rule: ResourceView): readonly ResourceView[] {
  const named = typeof at(rule.props, "name") === "string" ? targetsByName(stack).get(keyOf(rule, "name")) : undefined;
  const { resources } = stack.referrers(rule, EVENT_TARGET, "rule");
  return (
    named ?? resources.filter(({ props }) => isHidden(at(props, "rule")) || at(props, "rule") === rule.props["id"])
  );
}

/** Whether the event comes to the rule's region, or is handed on to it. Where the region is not known, it counts as coming. */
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

/** What is forwarded to another region is an event there: the rules there raise the alarm, or none does. */
function isOwnBus(stack: StackView, { props }: ResourceView): boolean {
  const arn = at(props, "arn");
  return typeof arn === "string" && arn.includes(":event-bus/") && accountsOf(stack).has(accountOf(arn) ?? "");
}

/** EventBridge needs the permission of the topic and of the topic's key, and no event tells that it had none. */
function refusalOf(stack: StackView, target: ResourceView): string | undefined {
  const [topic] = stack.refer(target, ["arn"], TOPIC).resources;
  // With a role of its own EventBridge calls as any principal of the account.
  if (topic === undefined || at(target.props, "roleArn") !== undefined) return undefined;
  const admits = (resource: ResourceView, action: string) => {
    const statements = policyOn(stack, resource);
    const isMeant = (one: Statement) =>
      one.effect === "Allow" &&
      covers(one, action) &&
      // The policy that AWS gives a topic lets in everybody of the account, which a service is not.
      one.principals.some(({ name }) => name === SENDER || (name === "*" && one.conditions.length === 0));
    return statements === "unknown" || (statements !== "absent" && statements.some(isMeant));
  };
  if (!admits(topic, "sns:Publish")) return `topic ${topic.name} does not let ${SENDER} publish`;
  const key = at(topic.props, "kmsMasterKeyId");
  const keys = keysAt(stack, { on: topic, path: ["kmsMasterKeyId"] }).resources;
  if (key === undefined || (!isAwsKey(key) && keys.every((made) => admits(made, "kms:GenerateDataKey"))))
    return undefined;
  return `the key of topic ${topic.name} does not let ${SENDER} encrypt`;
}

/** What a value names must be a topic with a subscription, or a function. */
export function reachesSomebody(stack: StackView, on: ResourceView, path: Path): Check {
  const [place] = stack.refer(on, path, TOPIC, FUNCTION).resources;
  if (place === undefined) return inconclusive(`what ${on.name} sends to is not in the stack`);
  return place.type === TOPIC ? hasListener(stack, place) : PASS;
}

/** A disposable environment needs nobody who waits for its alarms. */
export function hasListener(stack: StackView, topic: ResourceView): Check {
  const { resources, unknown } = stack.referrers(topic, "aws:sns/topicSubscription:TopicSubscription", "topic");
  if (resources.some(({ props }) => (at(props, "filterPolicy") ?? "") === "")) return PASS;
  if (resources.length > 0)
    return inconclusive(`what subscriptions of topic ${topic.name} leave out is not known (filterPolicy)`);
  if (unknown) return inconclusive(`who subscribes to topic ${topic.name} is not known`);
  return must(environmentFacts(stack)?.disposable === true, `nobody subscribes to topic ${topic.name}`);
}

/** Whether a CloudWatch alarm tells anybody. */
export function actionsOf(stack: StackView, alarm: ResourceView): Check {
  const enabled = flag(at(alarm.props, "actionsEnabled"));
  if (enabled === false) return fail(`the actions of alarm ${alarm.name} are off`);
  return at(alarm.props, "alarmActions") === undefined
    ? fail(`alarm ${alarm.name} has no action`)
    : reachesSomebody(stack, alarm, ["alarmActions"]);
}
