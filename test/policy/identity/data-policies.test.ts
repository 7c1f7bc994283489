import { dataPolicies } from "../../../policy/identity/data-policies";
import {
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
import { ACCOUNT, awsProvider, document, OTHER_ACCOUNT, ROOT, roleArn } from "../../support/policy/policy-documents";

const BUCKET = "aws:s3/bucket:Bucket";
const SECRET = "aws:secretsmanager/secret:Secret";
const KEY = "aws:kms/key:Key";
const TOPIC = "aws:sns/topic:Topic";
const QUEUE = "aws:sqs/queue:Queue";
const everything = { Effect: "Deny", Principal: "*", Action: "s3:*", Resource: ["arn:aws:s3:::b", "arn:aws:s3:::b/*"] };
const plain = { ...everything, Condition: { Bool: { "aws:SecureTransport": "false" } } };
const foreign = (more: Inputs = {}) => ({
  ...everything,
  Condition: { StringNotEquals: { "aws:PrincipalAccount": ACCOUNT }, ...more },
});
const NO_TLS = "made: its policy must deny everything without TLS (aws:SecureTransport)";
const NO_ACCOUNT = "made: its policy must deny everything to other accounts (aws:PrincipalAccount)";
const OTHERS = "made: its policy allows another account";
const NOT_KNOWN = "made: its policy is not known, is no policy document, or is set twice (AWS keeps the last one)";

const judged = (type: string, policy: unknown) => told(dataPolicies, awsProvider(), resource(type, "made", { policy }));
const bucket = (...statements: readonly Inputs[]) => judged(BUCKET, document(...statements));

describe("buckets and secrets", () => {
  test("pass with both denials", () => {
    expect(bucket(plain, foreign())).toEqual(PASS);
    expect(bucket({ ...plain, Action: ["s3:GetObject", "s3:*"] }, foreign())).toEqual(PASS);
    expect(bucket(plain, foreign({ BoolIfExists: { "aws:PrincipalIsAWSService": "false" } }))).toEqual(PASS);
    const delivery = { "aws:PrincipalServiceName": "logdelivery.elasticloadbalancing.amazonaws.com" };
    expect(bucket(plain, foreign({ StringNotEqualsIfExists: delivery }))).toEqual(PASS);
    for (const Resource of ["arn:aws:s3:::b*", "*", ["arn:aws:s3:::b/*", "arn:aws:s3:::*"]])
      expect(bucket({ ...plain, Resource }, foreign())).toEqual(PASS);
    const organisation = { Condition: { StringNotEqualsIfExists: { "aws:PrincipalOrgID": "o-abc123" } } };
    expect(bucket(plain, { ...everything, ...organisation })).toEqual(PASS);
    const ofSecret = { Action: "secretsmanager:*", Resource: "*" };
    expect(judged(SECRET, document({ ...plain, ...ofSecret }, { ...foreign(), ...ofSecret }))).toEqual(PASS);
  });

  test("of an identity provider's public keys may open named files to everybody", () => {
    const file = "aws:s3/bucketObject:BucketObject";
    const issuer = (statement: Inputs) =>
      told(
        dataPolicies,
        awsProvider(),
        resource(BUCKET, "made", { bucket: "b", policy: document(plain, statement) }),
        resource(file, "file", { bucket: "b", key: ".well-known/openid-configuration" }),
      );
    const open = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::b/keys" };
    expect(issuer(open)).toEqual(PASS);
    const wrong = failed("made: its policy may open nothing but named objects for reading");
    expect(issuer({ ...open, Resource: "arn:aws:s3:::b/*" })).toEqual(wrong);
    expect(issuer({ ...open, Action: ["s3:GetObject", "s3:PutObject"] })).toEqual(wrong);
  });

  test("fail without either", () => {
    expect(bucket(foreign())).toEqual(failed(NO_TLS));
    expect(bucket(plain)).toEqual(failed(NO_ACCOUNT));
    expect(judged(SECRET, undefined)).toEqual(
      failed("made: must have a policy that denies requests without TLS and from other accounts"),
    );
  });

  test.each<[string, Inputs]>([
    ["one action", { Action: "s3:GetObject" }],
    ["all actions but one", { Action: undefined, NotAction: "s3:*" }],
    ["all buckets but this", { Resource: undefined, NotResource: everything.Resource }],
    ["objects alone", { Resource: "arn:aws:s3:::b/*" }],
    ["the bucket alone", { Resource: "arn:aws:s3:::b" }],
    ["the bucket and some of its objects", { Resource: ["arn:aws:s3:::b", "arn:aws:s3:::b/nothing-here/*"] }],
    ["the objects of one bucket, and another bucket", { Resource: ["arn:aws:s3:::c", "arn:aws:s3:::b/*"] }],
    ["one principal", { Principal: ROOT }],
    ["all principals but one", { Principal: undefined, NotPrincipal: { AWS: roleArn("theirs", OTHER_ACCOUNT) } }],
    ["any service", { Principal: { Service: "*" } }],
    ["an Allow", { Effect: "Allow" }],
    ["TLS in place of its lack", { Condition: { Bool: { "aws:SecureTransport": "true" } } }],
    [
      "one more condition",
      { Condition: { Bool: { "aws:SecureTransport": "false" }, StringEquals: { "aws:PrincipalAccount": ACCOUNT } } },
    ],
  ])("fail for a denial about %s", (_, change) => {
    expect(bucket({ ...plain, ...change }, foreign())).toEqual(failed(NO_TLS));
  });

  test("fail for a Deny about another secret, which AWS accepts", () => {
    const arn = (name: string) => `arn:aws:secretsmanager:eu-central-1:${ACCOUNT}:secret:${name}`;
    const about = (Resource: string, made: Inputs) => {
      const ofSecret = { Action: "secretsmanager:*", Resource };
      const policy = document({ ...plain, ...ofSecret }, { ...foreign(), ...ofSecret });
      return told(dataPolicies, awsProvider(), resource(SECRET, "made", { policy, ...made }));
    };
    for (const made of [{ arn: arn("own-Xy1Zy2") }, { name: "own" }, { namePrefix: "own" }]) {
      expect(about(arn("own-*"), made)).toEqual(PASS);
      expect(about(arn("other-*"), made)).toEqual(failed(NO_TLS, NO_ACCOUNT));
    }
  });

  test("fail for a Deny that leaves out another account, or covers few callers", () => {
    const both = { StringNotEquals: { "aws:PrincipalAccount": [ACCOUNT, OTHER_ACCOUNT] } };
    expect(bucket(plain, foreign(both))).toEqual(failed(OTHERS));
    expect(bucket(plain, foreign({ Bool: { "aws:ViaAWSService": "true" } }))).toEqual(failed(NO_ACCOUNT));
    expect(bucket(plain, { ...foreign(), Condition: { StringEquals: { "aws:PrincipalAccount": ACCOUNT } } })).toEqual(
      failed(NO_ACCOUNT),
    );
  });

  test("have a policy beside them, before they have an id too", () => {
    const policy = document(plain, foreign());
    const made = resource(BUCKET, "made", {}, { id: null });
    const beside = (refersTo: object) =>
      resource("aws:s3/bucketPolicy:BucketPolicy", "policy", { bucket: UNKNOWN, policy }, refersTo);
    expect(told(dataPolicies, awsProvider(), made, beside({ refersTo: { bucket: [made] } }))).toEqual(PASS);
    expect(told(dataPolicies, awsProvider(), made, beside({}))).toEqual(undecided(NOT_KNOWN));
    const known = resource("aws:s3/bucketPolicy:BucketPolicy", "policy", { bucket: idOf("made"), policy });
    expect(told(dataPolicies, awsProvider(), resource(BUCKET, "made"), known)).toEqual(PASS);
  });

  test("cannot be judged if the policy or the own account is not known", () => {
    expect(judged(BUCKET, UNKNOWN)).toEqual(undecided(NOT_KNOWN));
    expect(told(dataPolicies, resource(BUCKET, "made", { policy: document(plain, foreign()) }))).toEqual(
      undecided("made: its policy names accounts, and it is not known whether they are the stack's own"),
    );
  });
});

describe("keys", () => {
  const use = { Action: "kms:Decrypt", Resource: "*" };

  test("pass if their policy names the own account, or is the default one", () => {
    expect(judged(KEY, document({ ...use, Principal: ROOT }))).toEqual(PASS);
    expect(judged(KEY, undefined)).toEqual(PASS);
  });

  test("fail for another account, as principal or in a condition", () => {
    const both = { AWS: [ROOT.AWS, roleArn("theirs", OTHER_ACCOUNT)] };
    expect(judged(KEY, document({ ...use, Principal: both }))).toEqual(failed(OTHERS));
    for (const key of ["kms:CallerAccount", "aws:PrincipalAccount"]) {
      const Condition = { StringEquals: { [key]: OTHER_ACCOUNT } };
      expect(judged(KEY, document({ ...use, Principal: "*", Condition }))).toEqual(failed(OTHERS));
    }
    const Condition = { ArnEquals: { "aws:PrincipalArn": roleArn("theirs", OTHER_ACCOUNT) } };
    expect(judged(KEY, document({ ...use, Principal: "*", Condition }))).toEqual(failed(OTHERS));
  });

  test("cannot be judged if the policy or the own account is not known", () => {
    expect(judged(KEY, UNKNOWN)).toEqual(undecided(NOT_KNOWN));
    expect(told(dataPolicies, resource(KEY, "made", { policy: document({ ...use, Principal: ROOT }) }))).toEqual(
      undecided("made: its policy names accounts, and it is not known whether they are the stack's own"),
    );
  });
});

describe("topics and queues", () => {
  const publish = { Action: "sns:Publish", Resource: "*" };

  test.each([TOPIC, QUEUE])("%s admits only the own account and services", (type) => {
    expect(judged(type, undefined)).toEqual(PASS);
    const events = { ...publish, Principal: { Service: "events.amazonaws.com" } };
    expect(judged(type, document(events, { ...publish, Principal: ROOT }))).toEqual(PASS);
    const theirs = { ...publish, Principal: { AWS: OTHER_ACCOUNT } };
    expect(judged(type, document(events, theirs))).toEqual(failed(OTHERS));
    const Condition = { StringEquals: { "aws:SourceOwner": OTHER_ACCOUNT } };
    expect(judged(type, document({ ...publish, Principal: "*", Condition }))).toEqual(failed(OTHERS));
  });
});

test.each([
  [TOPIC, "aws:sns/topicPolicy:TopicPolicy", "arn"],
  [QUEUE, "aws:sqs/queuePolicy:QueuePolicy", "queueUrl"],
  [KEY, "aws:kms/keyPolicy:KeyPolicy", "keyId"],
  [SECRET, "aws:secretsmanager/secretPolicy:SecretPolicy", "secretArn"],
  [BUCKET, "aws:s3/bucketPolicy:BucketPolicy", "bucket"],
])("two policies for one %s are undecided, because AWS keeps the last one", (type, beside, names) => {
  const policy = document({ ...plain, Action: "*", Resource: "*" }, { ...foreign(), Action: "*", Resource: "*" });
  const made = resource(type, "made");
  const first = resource(beside, "first", { [names]: idOf("made"), policy });
  const second = resource(beside, "second", { [names]: idOf("made"), policy: document() });
  expect(told(dataPolicies, awsProvider(), made, first)).toEqual(PASS);
  expect(told(dataPolicies, awsProvider(), made, first, second)).toEqual(undecided(NOT_KNOWN));
});

test("data-policies ignores log groups", () => {
  expect(judged("aws:cloudwatch/logGroup:LogGroup", undefined)).toEqual(NOT_APPLICABLE);
});
