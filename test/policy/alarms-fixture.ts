/** Rules, topics, filters and alarms of small stacks that tell somebody of events. */
import type { StateResource } from "../../cli/evaluate/state-view";
import { type Inputs, resource, UNKNOWN } from "../support/policy/fixture";
import { document } from "../support/policy/policy-documents";
import { functionArn, topicArn } from "./schedules-fixture";

export const TARGET = "aws:cloudwatch/eventTarget:EventTarget";

/** An event rule called "watch" that sends to the topic "alarms". */
export function watch(eventPattern: unknown, inputs: Inputs = {}): readonly [StateResource, StateResource] {
  return [
    resource("aws:cloudwatch/eventRule:EventRule", "watch", {
      name: "watch",
      eventPattern: typeof eventPattern === "string" ? eventPattern : JSON.stringify(eventPattern),
      ...inputs,
    }),
    resource(TARGET, "watch", { rule: "watch", arn: topicArn("alarms") }),
  ];
}

export const topic = resource(
  "aws:sns/topic:Topic",
  "alarms",
  { name: "alarms", policy: document({ Principal: { Service: "events.amazonaws.com" }, Action: "sns:Publish" }) },
  { outputs: { arn: topicArn("alarms") } },
);
export const subscription = resource("aws:sns/topicSubscription:TopicSubscription", "alarms", {
  topic: topicArn("alarms"),
  protocol: "email",
  endpoint: "alarms@example.com",
});
/** A topic that somebody hears. */
export const heard = [topic, subscription] as const;

/** The same as before the first deployment: ids are not known, the engine says what refers to what. */
export function unmade(rule: StateResource): readonly StateResource[] {
  const before = { ...topic, outputs: { ...topic.inputs, arn: UNKNOWN } };
  return [
    before,
    resource(TARGET, "watch", { rule: UNKNOWN, arn: UNKNOWN }, { refersTo: { rule: [rule], arn: [before] } }),
    resource(subscription.type, "alarms", { topic: UNKNOWN }, { refersTo: { topic: [before] } }),
  ];
}

export const listener = resource(
  "aws:lambda/function:Function",
  "listener",
  { name: "listener" },
  { outputs: { arn: functionArn("listener") } },
);
