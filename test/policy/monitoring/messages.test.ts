import { messageEncryption, messagePrincipals } from "../../../policy/monitoring/functions";
import {
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, document, ROOT } from "../../support/policy/policy-documents";

const TOPIC = "aws:sns/topic:Topic";
const QUEUE = "aws:sqs/queue:Queue";
const key = resource("aws:kms/key:Key", "key", {}, { id: null });

describe("message encryption", () => {
  const judged = (type: string, inputs: Inputs) => told(messageEncryption, resource(type, "made", inputs));

  test("passes with a key, and with SQS' default encryption", () => {
    for (const type of [TOPIC, QUEUE]) expect(judged(type, { kmsMasterKeyId: "alias/a" })).toEqual(PASS);
    expect(judged(QUEUE, {})).toEqual(PASS);
    expect(judged(QUEUE, { sqsManagedSseEnabled: true })).toEqual(PASS);
    expect(judged(QUEUE, { sqsManagedSseEnabled: false, kmsMasterKeyId: "alias/a" })).toEqual(PASS);
  });

  test("fails for a topic without a key, and for a queue without encryption", () => {
    for (const inputs of [{}, { kmsMasterKeyId: "" }])
      expect(judged(TOPIC, inputs)).toEqual(failed("made: kmsMasterKeyId must name a key"));
    expect(judged(QUEUE, { sqsManagedSseEnabled: false })).toEqual(failed("made: kmsMasterKeyId must name a key"));
  });

  test("accepts a key without an id yet, and no other unknown value", () => {
    const refersTo = { kmsMasterKeyId: [key] };
    const made = resource(TOPIC, "made", { kmsMasterKeyId: UNKNOWN }, { refersTo });
    expect(told(messageEncryption, made, key)).toEqual(PASS);
    const open = undecided("made: kmsMasterKeyId must name a key; whether it is so is not known");
    expect(judged(TOPIC, { kmsMasterKeyId: UNKNOWN })).toEqual(open);
    expect(judged(QUEUE, { sqsManagedSseEnabled: false, kmsMasterKeyId: UNKNOWN })).toEqual(open);
  });

  test("ignores subscriptions", () => {
    expect(judged("aws:sns/topicSubscription:TopicSubscription", {})).toEqual(NOT_APPLICABLE);
  });
});

describe.each([TOPIC, QUEUE, "aws:sns/topicPolicy:TopicPolicy", "aws:sqs/queuePolicy:QueuePolicy"])(
  "policy of %s",
  (type) => {
    const judged = (...statements: readonly Inputs[]) =>
      told(messagePrincipals, resource(type, "made", { policy: document(...statements) }));
    const publish = { Action: "sns:Publish", Resource: "*" };

    test("passes if it names who may use it", () => {
      expect(
        judged(
          { ...publish, Principal: ROOT },
          { ...publish, Principal: { Service: "events.amazonaws.com" } },
          { ...publish, Principal: "*", Condition: { StringEquals: { "aws:SourceOwner": ACCOUNT } } },
          { ...publish, Effect: "Deny", Principal: "*" },
        ),
      ).toEqual(PASS);
    });

    test.each<Inputs>([{ Principal: "*" }, { Principal: { AWS: "*" } }, { NotPrincipal: ROOT }])(
      "fails for %j",
      (who) => {
        expect(judged({ ...publish, Principal: ROOT }, { ...publish, Principal: undefined, ...who })).toEqual(
          failed("made: policy allows every principal (*) without a condition on the caller"),
        );
      },
    );

    test("cannot judge an unknown policy", () => {
      expect(told(messagePrincipals, resource(type, "made", { policy: UNKNOWN }))).toEqual(
        undecided("made: policy is not known or not a policy document"),
      );
    });
  },
);

test("messages need no policy, and other policies are ignored", () => {
  expect(told(messagePrincipals, resource(TOPIC, "made"), resource(QUEUE, "made"))).toEqual(PASS);
  const policy = document({ Action: "s3:GetObject", Resource: "*", Principal: "*" });
  expect(told(messagePrincipals, resource("aws:s3/bucketPolicy:BucketPolicy", "made", { policy }))).toEqual(
    NOT_APPLICABLE,
  );
});
