import type { StateResource } from "../../../cli/evaluate/state-view";
import { securityAlarms } from "../../../policy/monitoring/security-alarms";
import { SECURITY_EVENTS } from "../../../policy/monitoring/security-events";
import {
  environment,
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, document, ROOT, roleArn } from "../../support/policy/policy-documents";
import { heard, listener, subscription, TARGET, topic, unmade, watch } from "../alarms-fixture";
import { functionArn } from "../schedules-fixture";

const EVERYTHING = { source: [{ prefix: "aws." }] };
const KINDS = SECURITY_EVENTS.map(({ when }) => when);
const silent = (kinds: readonly string[], why = "") =>
  failed(`environment: no alarm is raised when ${kinds.join(", ")}${why}`);
const all = (why = "") => silent(KINDS, why);
const nothingKnown = (why: string) =>
  undecided(`environment: it is not known whether an alarm is raised when ${KINDS.join(", ")}: ${why}`);

describe("security-alarms", () => {
  test("passes if a rule matches every event and has a subscriber", () => {
    expect(told(securityAlarms, environment(), ...watch(EVERYTHING), ...heard)).toEqual(PASS);
    const [rule] = watch(EVERYTHING);
    expect(told(securityAlarms, environment(), rule, ...unmade(rule))).toEqual(PASS);
    const toFunction = resource(TARGET, "watch", { rule: "watch", arn: functionArn("listener") });
    expect(told(securityAlarms, environment(), rule, toFunction, listener)).toEqual(PASS);
  });

  test("fails for a stack without rules, and lists the events", () => {
    expect(told(securityAlarms, environment())).toEqual(all());
    const others = {
      source: [{ "anything-but": ["aws.guardduty"] }],
      detail: { eventName: [{ "anything-but": "DisableKey" }] },
    };
    expect(told(securityAlarms, environment(), ...watch(others), ...heard)).toEqual(
      silent(["a KMS key is disabled", "GuardDuty finds a threat"]),
    );
  });

  test("fails if the rule is off, or has no target or subscriber", () => {
    const [rule, target] = watch(EVERYTHING);
    const off = watch(EVERYTHING, { state: "DISABLED" });
    expect(told(securityAlarms, environment(), ...off, ...heard)).toEqual(all(": event rule watch is off"));
    expect(told(securityAlarms, environment(), rule, ...heard)).toEqual(all(": event rule watch has no target"));
    expect(told(securityAlarms, environment(), rule, target, topic)).toEqual(
      all(": nobody subscribes to topic alarms"),
    );
    expect(told(securityAlarms, environment({ disposable: true }), rule, target, topic)).toEqual(PASS);
    expect(told(securityAlarms, environment(), ...watch(EVERYTHING, { eventBusName: "own" }), ...heard)).toEqual(all());
  });

  test("fails if EventBridge may not publish to the topic or use its key", () => {
    const [rule, target] = watch(EVERYTHING);
    const judged = (inputs: Inputs, ...more: readonly StateResource[]) => {
      const changed = { ...topic, inputs: { ...topic.inputs, ...inputs }, outputs: { ...topic.outputs, ...inputs } };
      return told(securityAlarms, environment(), rule, target, changed, subscription, ...more);
    };
    const everybody = { Principal: "*", Action: "sns:*" };
    const ofAccount = { ...everybody, Condition: { StringEquals: { "aws:SourceOwner": ACCOUNT } } };
    const closed = all(": topic alarms does not let events.amazonaws.com publish");
    expect(judged({ policy: undefined })).toEqual(closed);
    expect(judged({ policy: document(ofAccount) })).toEqual(closed);
    expect(judged({ policy: document(everybody) })).toEqual(PASS);
    expect(judged({ policy: UNKNOWN })).toEqual(PASS);

    const key = (Principal: unknown) =>
      resource("aws:kms/key:Key", "key", { policy: document({ Principal, Action: "kms:GenerateDataKey*" }) });
    const own = { kmsMasterKeyId: idOf("key") };
    const unreadable = all(": the key of topic alarms does not let events.amazonaws.com encrypt");
    expect(judged(own, key({ Service: "events.amazonaws.com" }))).toEqual(PASS);
    expect(judged(own, key(ROOT))).toEqual(unreadable);
    expect(judged({ kmsMasterKeyId: "alias/aws/sns" })).toEqual(unreadable);
    const role = { ...target, inputs: { ...target.inputs, roleArn: roleArn("events") } };
    expect(told(securityAlarms, environment(), rule, role, { ...topic, inputs: {} }, subscription)).toEqual(PASS);
  });

  test("is undecided if each subscription has a filter", () => {
    const inputs = { ...subscription.inputs, filterPolicy: '{"kind":["never"]}' };
    const filtering = { ...subscription, urn: `${subscription.urn}-filtered`, inputs, outputs: inputs };
    expect(told(securityAlarms, environment(), ...watch(EVERYTHING), topic, filtering)).toEqual(
      nothingKnown("what subscriptions of topic alarms leave out is not known (filterPolicy)"),
    );
    expect(told(securityAlarms, environment(), ...watch(EVERYTHING), ...heard, filtering)).toEqual(PASS);
  });

  test("is undecided if the pattern, state or target is not known", () => {
    const [rule, target] = watch(EVERYTHING);
    expect(told(securityAlarms, environment(), ...watch(UNKNOWN), ...heard)).toEqual(
      nothingKnown("what event rule watch sees is not known"),
    );
    expect(told(securityAlarms, environment(), ...watch(EVERYTHING, { state: UNKNOWN }), ...heard)).toEqual(
      nothingKnown("whether event rule watch is on is not known"),
    );
    const elsewhere = nothingKnown("what watch sends to is not in the stack");
    expect(told(securityAlarms, environment(), rule, target)).toEqual(elsewhere);
    const somebodys = { ...subscription, inputs: { topic: UNKNOWN }, outputs: { topic: UNKNOWN } };
    expect(told(securityAlarms, environment(), rule, target, topic, somebodys)).toEqual(
      nothingKnown("who subscribes to topic alarms is not known"),
    );
  });

  test("doesn't accept a rule that forwards events to a bus of the same account", () => {
    const bus = (account: string) =>
      resource(TARGET, "watch", { rule: "watch", arn: `arn:aws:events:eu-central-1:${account}:event-bus/default` });
    const provider = resource("pulumi:providers:aws", "aws", { allowedAccountIds: '["123456789012"]' });
    const stack = [environment(), provider, watch(EVERYTHING)[0], ...heard];
    expect(told(securityAlarms, ...stack, bus("123456789012"))).toEqual(all());
    expect(told(securityAlarms, ...stack, bus("999988887777"))).toEqual(
      nothingKnown("what watch sends to is not in the stack"),
    );
  });

  test("requires that sign-ins and calls of IAM are forwarded from us-east-1", () => {
    const provider = resource("pulumi:providers:aws", "aws", {
      allowedAccountIds: '["123456789012"]',
      region: "eu-central-1",
    });
    const stack = [environment(), provider, ...watch(EVERYTHING), ...heard];
    const why = ": AWS sends the event in us-east-1 only, and no rule there forwards it to event rule watch";
    const global = KINDS.filter((when) => /root user|signs in/.test(when));
    const missing = silent(global, why);
    const forwarding = (inputs: object = {}) => [
      resource("aws:cloudwatch/eventRule:EventRule", "forward", {
        name: "forward",
        region: "us-east-1",
        eventPattern: JSON.stringify(EVERYTHING),
        ...inputs,
      }),
      resource(TARGET, "forward", {
        rule: "forward",
        region: "us-east-1",
        arn: "arn:aws:events:eu-central-1:123456789012:event-bus/default",
      }),
    ];
    expect(told(securityAlarms, ...stack)).toEqual(missing);
    expect(told(securityAlarms, ...stack, ...forwarding())).toEqual(PASS);
    expect(told(securityAlarms, ...stack, ...forwarding({ state: "DISABLED" }))).toEqual(missing);
    expect(told(securityAlarms, ...stack, ...forwarding({ eventPattern: '{"source":["aws.ec2"]}' }))).toEqual(missing);
  });

  test("does not judge a stack without a cluster", () => {
    expect(told(securityAlarms, ...watch(EVERYTHING), ...heard)).toEqual(NOT_APPLICABLE);
  });
});
