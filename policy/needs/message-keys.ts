/**
 * Finds the AWS services that may send to a team's queue or topic, but can't use its KMS key. `up` succeeds, and the
 * messages are lost. A service needs kms:GenerateDataKey and kms:Decrypt from the key's policy, which can't be edited for
 * an AWS managed key.
 */
import { type CheckResult, evaluateEachResource, fail, offerChoices, PASS, type PolicyResult } from "../definition";
import { type ParsedIamStatement, readResourcePolicyStatements, statementCoversAction } from "../identity/iam";
import { isAwsManagedKey, resolveKmsKeyReference } from "../keys/kms-keys";
import { SNS_TOPIC, SQS_QUEUE } from "../stack/aws-types";
import { isResourceAddedByUserCode } from "../stack/origin";
import type { ResourceView, StackView } from "../stack/stack";
import { formatNeedFixes, type NeedFix } from "./need";

const KEY_ACTIONS = ["kms:Decrypt", "kms:GenerateDataKey"];

/** The resources that make a service send, each with the property that names the recipient. */
const SENDING_RESOURCES = [
  ["aws:sns/topicSubscription:TopicSubscription", "endpoint", "sns.amazonaws.com"],
  ["aws:cloudwatch/metricAlarm:MetricAlarm", "alarmActions", "cloudwatch.amazonaws.com"],
] as const;

export function evaluateMessageKeys(stack: StackView): readonly PolicyResult[] {
  const recipients = stack.ofType(SQS_QUEUE, SNS_TOPIC).filter((one) => isResourceAddedByUserCode(stack, one));
  return evaluateEachResource(recipients, (recipient) => {
    const senders = recipient.props["kmsMasterKeyId"] ? listSenders(stack, recipient) : [];
    return senders.length === 0 ? undefined : senders.map((sender) => checkSender(stack, recipient, sender));
  });
}

function listSenders(stack: StackView, recipient: ResourceView): readonly string[] {
  const statements = readResourcePolicyStatements(stack, recipient);
  const action = recipient.type === SQS_QUEUE ? "sqs:SendMessage" : "sns:Publish";
  const allowed = (typeof statements === "string" ? [] : statements)
    .filter((statement) => allowsAction(statement, action))
    .flatMap(({ principals }) => principals.flatMap(({ kind, name }) => (kind === "Service" ? name : [])));
  const connected = SENDING_RESOURCES.flatMap(([type, property, service]) =>
    stack.referrers(recipient, type, property).resources.length > 0 ? service : [],
  );
  return [...new Set([...allowed, ...connected])];
}

function allowsAction(statement: ParsedIamStatement, action: string): boolean {
  return statement.effect === "Allow" && !statement.allPrincipalsBut && statementCoversAction(statement, action);
}

/** A key that is outside the stack or not known passes. */
function checkSender(stack: StackView, recipient: ResourceView, sender: string): CheckResult {
  const isQueue = recipient.type === SQS_QUEUE;
  const report = (problem: string, fix: NeedFix): CheckResult => {
    const message = `${isQueue ? "Queue" : "Topic"} ${recipient.name} gets no messages from ${sender}, which ${problem}`;
    const lines = [message, ...formatNeedFixes([fix])].map((line) => line.replaceAll(/[\r\n]/g, " "));
    const check = offerChoices(fail(lines[0] ?? ""), { field: "kmsMasterKeyId", grant: sender });
    return { ...check, message: lines.join("\n") };
  };
  const allowSender = (instruction: string): NeedFix => ({
    instruction,
    lines: [
      "{",
      '  Effect: "Allow",',
      `  Principal: { Service: ${JSON.stringify(sender)} },`,
      '  Action: ["kms:Decrypt", "kms:GenerateDataKey*"],',
      '  Resource: "*",',
      "},",
    ],
  });
  if (isAwsManagedKey(recipient.props["kmsMasterKeyId"]))
    return report(
      "can't use an AWS managed key",
      isQueue
        ? { instruction: "Replace the queue's kmsMasterKeyId with", lines: ["sqsManagedSseEnabled: true,"] }
        : allowSender("Set kmsMasterKeyId to a key of your own, with this statement in its policy"),
    );
  const [key] = resolveKmsKeyReference(stack, { on: recipient, path: ["kmsMasterKeyId"] }).resources;
  if (key === undefined || mayUseKey(stack, key, sender)) return PASS;
  return report(`may not use the key ${key.name}`, allowSender(`Add to the policy of the key ${key.name}`));
}

/** Matches the condition keys that only an IAM principal of an account has. */
const ACCOUNT_CONDITION_KEY = /^aws:principal(?:account|arn|orgid)$/;

function mayUseKey(stack: StackView, key: ResourceView, service: string): boolean {
  const statements = readResourcePolicyStatements(stack, key);
  if (statements === "unknown" || stack.referrers(key, "aws:kms/grant:Grant", "keyId").resources.length > 0)
    return true;
  const admitsService = ({ principals, conditions }: ParsedIamStatement): boolean =>
    principals.some(
      ({ name }) =>
        name === service || (name === "*" && !conditions.some((one) => ACCOUNT_CONDITION_KEY.test(one.key))),
    );
  const granted = statements === "absent" ? [] : statements.filter(admitsService);
  return KEY_ACTIONS.every((action) => granted.some((statement) => allowsAction(statement, action)));
}
