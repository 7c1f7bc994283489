/** Rules, topics, filters and alarms of small stacks that tell somebody of events. */
import type { UntypedStateResource } from "../../cli/evaluate/state-view";
import { createResource, type FixtureProperties, UNKNOWN_STRING } from "../support/policy/fixture";
import { createIamPolicyJson } from "../support/policy/policy-documents";
import { functionArn, topicArn } from "./schedules-fixture";

export const TARGET = "aws:cloudwatch/eventTarget:EventTarget";

/** An event rule called "watch" that sends to the topic "alarms". */
export function watch(
  eventPattern: unknown,
  inputs: FixtureProperties = {},
): readonly [UntypedStateResource, UntypedStateResource] {
  return [
    createResource("aws:cloudwatch/eventRule:EventRule", "watch", {
      name: "watch",
      eventPattern: typeof eventPattern === "string" ? eventPattern : JSON.stringify(eventPattern),
      ...inputs,
    }),
    createResource(TARGET, "watch", { rule: "watch", arn: topicArn("alarms") }),
  ];
}

export const topic = createResource(
  "aws:sns/topic:Topic",
  "alarms",
  {
    name: "alarms",
    policy: createIamPolicyJson({ Principal: { Service: "events.amazonaws.com" }, Action: "sns:Publish" }),
  },
  { outputs: { arn: topicArn("alarms") } },
);
export const subscription = createResource("aws:sns/topicSubscription:TopicSubscription", "alarms", {
  topic: topicArn("alarms"),
  protocol: "email",
  endpoint: "alarms@example.com",
});
/** A topic that somebody hears. */
export const heard = [topic, subscription] as const;

/** The same as before the first deployment: ids are not known, the engine says what refers to what. */
export function unmade(rule: UntypedStateResource): readonly UntypedStateResource[] {
  const before = { ...topic, outputs: { ...topic.inputs, arn: UNKNOWN_STRING } };
  return [
    before,
    createResource(
      TARGET,
      "watch",
      { rule: UNKNOWN_STRING, arn: UNKNOWN_STRING },
      { refersTo: { rule: [rule], arn: [before] } },
    ),
    createResource(subscription.type, "alarms", { topic: UNKNOWN_STRING }, { refersTo: { topic: [before] } }),
  ];
}

export const listener = createResource(
  "aws:lambda/function:Function",
  "listener",
  { name: "listener" },
  { outputs: { arn: functionArn("listener") } },
);
