/** A service that may send to a queue or topic needs its key too. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { renderUnmetNeeds } from "../../../cli/lib/render/needs";
import { objectsHaveWhatTheyNeedPolicy } from "../../../policy/needs/needs-policy";
import { createEnvironmentResource, createResource, createState, UNKNOWN_STRING } from "../../support/policy/fixture";

const SNS = { Effect: "Allow", Principal: { Service: "sns.amazonaws.com" } };
const ROOT = { Effect: "Allow", Principal: { AWS: "arn:aws:iam::123456789012:root" }, Action: "*" };
const USE = ["kms:Decrypt", "kms:GenerateDataKey*"];
const toPolicy = (...Statement: readonly object[]): string => JSON.stringify({ Statement });

function evaluate(...resources: readonly UntypedStateResource[]) {
  const state = createState(createEnvironmentResource(), ...resources);
  return evaluatePoliciesOnState(state, [objectsHaveWhatTheyNeedPolicy]).findings;
}

function createQueue(kmsMasterKeyId: string | undefined, statement: object = { ...SNS, Action: "sqs:SendMessage" }) {
  return createResource("aws:sqs/queue:Queue", "orders", { kmsMasterKeyId, policy: toPolicy(statement) });
}

function createQueueWithKey(policy: string | undefined): readonly UntypedStateResource[] {
  const key = createResource("aws:kms/key:Key", "messages", { policy });
  return [key, createQueue(key.id)];
}

it("warns of a queue whose AWS managed key SNS can't use, and prints the cure", () => {
  const findings = evaluate(createQueue("alias/aws/sqs"));
  expect(findings).toMatchObject([{ level: "advisory" }]);
  expect(renderUnmetNeeds(findings).join().replace(/\s+/g, " ")).toContain(
    "Queue orders gets no messages from sns.amazonaws.com, which can't use an AWS managed key. Replace the queue's kmsMasterKeyId with: sqsManagedSseEnabled: true,",
  );
});

it.each([
  ["is the default", undefined],
  ["names only the account", toPolicy(ROOT)],
  ["lacks kms:Decrypt", toPolicy(ROOT, { ...SNS, Action: "kms:GenerateDataKey*" })],
  ["names another service", toPolicy({ ...SNS, Principal: { Service: "s3.amazonaws.com" }, Action: USE })],
])("warns if the key's policy %s", (_, policy) => {
  expect(evaluate(...createQueueWithKey(policy))).toMatchObject([
    { message: expect.stringMatching(/may not use the key messages\n.*Service: "sns.amazonaws.com"/s) },
  ]);
});

it("warns of an alarm's topic, whose default policy names no service", () => {
  const topic = createResource("aws:sns/topic:Topic", "pages", { kmsMasterKeyId: "alias/aws/sns" });
  const alarm = createResource("aws:cloudwatch/metricAlarm:MetricAlarm", "errors", { alarmActions: [topic.id] });
  expect(evaluate(topic)).toEqual([]);
  expect(evaluate(topic, alarm)).toMatchObject([{ message: expect.stringContaining("cloudwatch.amazonaws.com") }]);
});

it.each([
  ["a key that admits the sender", createQueueWithKey(toPolicy(ROOT, { ...SNS, Action: USE }))],
  ["a key whose policy isn't known", createQueueWithKey(UNKNOWN_STRING)],
  ["a key outside the stack", [createQueue("alias/company")]],
  ["the key that SQS manages", [createQueue(undefined)]],
  ["senders that are roles", [createQueue("alias/aws/sqs", ROOT)]],
  ["a service that only reads", [createQueue("alias/aws/sqs", { ...SNS, Action: "sqs:GetQueueUrl" })]],
])("says nothing of %s", (_, resources) => {
  expect(evaluate(...resources)).toEqual([]);
});
