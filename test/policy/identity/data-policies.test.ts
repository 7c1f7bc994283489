import { dataStoresTlsOnlyNoCrossAccountPolicy } from "../../../policy/identity/data-policies";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  ACCOUNT_ROOT_PRINCIPAL,
  createAwsProviderResource,
  createIamPolicyJson,
  createTestRoleArn,
  OTHER_ACCOUNT_ID,
  TEST_ACCOUNT_ID,
} from "../../support/policy/policy-documents";

const BUCKET = "aws:s3/bucket:Bucket";
const SECRET = "aws:secretsmanager/secret:Secret";
const KEY = "aws:kms/key:Key";
const TOPIC = "aws:sns/topic:Topic";
const QUEUE = "aws:sqs/queue:Queue";
const everything = { Effect: "Deny", Principal: "*", Action: "s3:*", Resource: ["arn:aws:s3:::b", "arn:aws:s3:::b/*"] };
const plain = { ...everything, Condition: { Bool: { "aws:SecureTransport": "false" } } };
const foreign = (more: FixtureProperties = {}) => ({
  ...everything,
  Condition: { StringNotEquals: { "aws:PrincipalAccount": TEST_ACCOUNT_ID }, ...more },
});
const NO_TLS = "made: its policy must deny all requests without TLS (aws:SecureTransport)";
const NO_ACCOUNT = "made: its policy must deny all requests from other accounts (aws:PrincipalAccount)";
const OTHERS = "made: its policy allows another account";
const NOT_KNOWN = "made: its policy is not known, is not a policy document, or is set twice (AWS keeps the last one)";

const getReport = (type: string, policy: unknown) =>
  getPolicyReport(
    dataStoresTlsOnlyNoCrossAccountPolicy,
    createAwsProviderResource(),
    createResource(type, "made", { policy }),
  );
const bucket = (...statements: readonly FixtureProperties[]) => getReport(BUCKET, createIamPolicyJson(...statements));

describe("buckets and secrets", () => {
  test("pass with both denials", () => {
    expect(bucket(plain, foreign())).toEqual(PASSED_REPORT);
    expect(bucket({ ...plain, Action: ["s3:GetObject", "s3:*"] }, foreign())).toEqual(PASSED_REPORT);
    expect(bucket(plain, foreign({ BoolIfExists: { "aws:PrincipalIsAWSService": "false" } }))).toEqual(PASSED_REPORT);
    const delivery = { "aws:PrincipalServiceName": "logdelivery.elasticloadbalancing.amazonaws.com" };
    expect(bucket(plain, foreign({ StringNotEqualsIfExists: delivery }))).toEqual(PASSED_REPORT);
    for (const Resource of ["arn:aws:s3:::b*", "*", ["arn:aws:s3:::b/*", "arn:aws:s3:::*"]])
      expect(bucket({ ...plain, Resource }, foreign())).toEqual(PASSED_REPORT);
    const organisation = { Condition: { StringNotEqualsIfExists: { "aws:PrincipalOrgID": "o-abc123" } } };
    expect(bucket(plain, { ...everything, ...organisation })).toEqual(PASSED_REPORT);
    const ofSecret = { Action: "secretsmanager:*", Resource: "*" };
    expect(getReport(SECRET, createIamPolicyJson({ ...plain, ...ofSecret }, { ...foreign(), ...ofSecret }))).toEqual(
      PASSED_REPORT,
    );
  });

  test("of an identity provider's public keys may open named files to everybody", () => {
    const file = "aws:s3/bucketObject:BucketObject";
    const issuer = (statement: FixtureProperties) =>
      getPolicyReport(
        dataStoresTlsOnlyNoCrossAccountPolicy,
        createAwsProviderResource(),
        createResource(BUCKET, "made", { bucket: "b", policy: createIamPolicyJson(plain, statement) }),
        createResource(file, "file", { bucket: "b", key: ".well-known/openid-configuration" }),
      );
    const open = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::b/keys" };
    expect(issuer(open)).toEqual(PASSED_REPORT);
    const wrong = toFailedReport(
      "made: is public, and serves an OIDC issuer's documents, so its policy must allow only s3:GetObject on named objects",
    );
    expect(issuer({ ...open, Resource: "arn:aws:s3:::b/*" })).toEqual(wrong);
    expect(issuer({ ...open, Action: ["s3:GetObject", "s3:PutObject"] })).toEqual(wrong);
  });

  test("fail without either", () => {
    expect(bucket(foreign())).toEqual(toFailedReport(NO_TLS));
    expect(bucket(plain)).toEqual(toFailedReport(NO_ACCOUNT));
    expect(getReport(SECRET, undefined)).toEqual(
      toFailedReport("made: must have a policy that denies both requests without TLS and requests from other accounts"),
    );
  });

  test.each<[string, FixtureProperties]>([
    ["one action", { Action: "s3:GetObject" }],
    ["all actions but one", { Action: undefined, NotAction: "s3:*" }],
    ["all buckets but this", { Resource: undefined, NotResource: everything.Resource }],
    ["objects alone", { Resource: "arn:aws:s3:::b/*" }],
    ["the bucket alone", { Resource: "arn:aws:s3:::b" }],
    ["the bucket and some of its objects", { Resource: ["arn:aws:s3:::b", "arn:aws:s3:::b/nothing-here/*"] }],
    ["the objects of one bucket, and another bucket", { Resource: ["arn:aws:s3:::c", "arn:aws:s3:::b/*"] }],
    ["one principal", { Principal: ACCOUNT_ROOT_PRINCIPAL }],
    [
      "all principals but one",
      { Principal: undefined, NotPrincipal: { AWS: createTestRoleArn("theirs", OTHER_ACCOUNT_ID) } },
    ],
    ["any service", { Principal: { Service: "*" } }],
    ["an Allow", { Effect: "Allow" }],
    ["TLS in place of its lack", { Condition: { Bool: { "aws:SecureTransport": "true" } } }],
    [
      "one more condition",
      {
        Condition: {
          Bool: { "aws:SecureTransport": "false" },
          StringEquals: { "aws:PrincipalAccount": TEST_ACCOUNT_ID },
        },
      },
    ],
  ])("fail for a denial about %s", (_, change) => {
    expect(bucket({ ...plain, ...change }, foreign())).toEqual(toFailedReport(NO_TLS));
  });

  test("fail for a Deny about another secret, which AWS accepts", () => {
    const arn = (name: string) => `arn:aws:secretsmanager:eu-central-1:${TEST_ACCOUNT_ID}:secret:${name}`;
    const about = (Resource: string, made: FixtureProperties) => {
      const ofSecret = { Action: "secretsmanager:*", Resource };
      const policy = createIamPolicyJson({ ...plain, ...ofSecret }, { ...foreign(), ...ofSecret });
      return getPolicyReport(
        dataStoresTlsOnlyNoCrossAccountPolicy,
        createAwsProviderResource(),
        createResource(SECRET, "made", { policy, ...made }),
      );
    };
    for (const made of [{ arn: arn("own-Xy1Zy2") }, { name: "own" }, { namePrefix: "own" }]) {
      expect(about(arn("own-*"), made)).toEqual(PASSED_REPORT);
      expect(about(arn("other-*"), made)).toEqual(toFailedReport(NO_TLS, NO_ACCOUNT));
    }
  });

  test("fail for a Deny that leaves out another account, or covers few callers", () => {
    const both = { StringNotEquals: { "aws:PrincipalAccount": [TEST_ACCOUNT_ID, OTHER_ACCOUNT_ID] } };
    expect(bucket(plain, foreign(both))).toEqual(toFailedReport(OTHERS));
    expect(bucket(plain, foreign({ Bool: { "aws:ViaAWSService": "true" } }))).toEqual(toFailedReport(NO_ACCOUNT));
    expect(
      bucket(plain, { ...foreign(), Condition: { StringEquals: { "aws:PrincipalAccount": TEST_ACCOUNT_ID } } }),
    ).toEqual(toFailedReport(NO_ACCOUNT));
  });

  test("have a policy beside them, before they have an id too", () => {
    const policy = createIamPolicyJson(plain, foreign());
    const made = createResource(BUCKET, "made", {}, { id: null });
    const beside = (refersTo: object) =>
      createResource("aws:s3/bucketPolicy:BucketPolicy", "policy", { bucket: UNKNOWN_STRING, policy }, refersTo);
    expect(
      getPolicyReport(
        dataStoresTlsOnlyNoCrossAccountPolicy,
        createAwsProviderResource(),
        made,
        beside({ refersTo: { bucket: [made] } }),
      ),
    ).toEqual(PASSED_REPORT);
    expect(
      getPolicyReport(dataStoresTlsOnlyNoCrossAccountPolicy, createAwsProviderResource(), made, beside({})),
    ).toEqual(toUndecidedReport(NOT_KNOWN));
    const known = createResource("aws:s3/bucketPolicy:BucketPolicy", "policy", {
      bucket: toResourceId("made"),
      policy,
    });
    expect(
      getPolicyReport(
        dataStoresTlsOnlyNoCrossAccountPolicy,
        createAwsProviderResource(),
        createResource(BUCKET, "made"),
        known,
      ),
    ).toEqual(PASSED_REPORT);
  });

  test("cannot be evaluated if the policy or the own account is not known", () => {
    expect(getReport(BUCKET, UNKNOWN_STRING)).toEqual(toUndecidedReport(NOT_KNOWN));
    expect(
      getPolicyReport(
        dataStoresTlsOnlyNoCrossAccountPolicy,
        createResource(BUCKET, "made", { policy: createIamPolicyJson(plain, foreign()) }),
      ),
    ).toEqual(toUndecidedReport("made: its policy names AWS accounts, but the stack's own account is not known"));
  });
});

describe("keys", () => {
  const use = { Action: "kms:Decrypt", Resource: "*" };

  test("pass if their policy names the own account, or is the default one", () => {
    expect(getReport(KEY, createIamPolicyJson({ ...use, Principal: ACCOUNT_ROOT_PRINCIPAL }))).toEqual(PASSED_REPORT);
    expect(getReport(KEY, undefined)).toEqual(PASSED_REPORT);
  });

  test("fail for another account, as principal or in a condition", () => {
    const both = { AWS: [ACCOUNT_ROOT_PRINCIPAL.AWS, createTestRoleArn("theirs", OTHER_ACCOUNT_ID)] };
    expect(getReport(KEY, createIamPolicyJson({ ...use, Principal: both }))).toEqual(toFailedReport(OTHERS));
    for (const key of ["kms:CallerAccount", "aws:PrincipalAccount"]) {
      const Condition = { StringEquals: { [key]: OTHER_ACCOUNT_ID } };
      expect(getReport(KEY, createIamPolicyJson({ ...use, Principal: "*", Condition }))).toEqual(
        toFailedReport(OTHERS),
      );
    }
    const Condition = { ArnEquals: { "aws:PrincipalArn": createTestRoleArn("theirs", OTHER_ACCOUNT_ID) } };
    expect(getReport(KEY, createIamPolicyJson({ ...use, Principal: "*", Condition }))).toEqual(toFailedReport(OTHERS));
  });

  test("cannot be evaluated if the policy or the own account is not known", () => {
    expect(getReport(KEY, UNKNOWN_STRING)).toEqual(toUndecidedReport(NOT_KNOWN));
    expect(
      getPolicyReport(
        dataStoresTlsOnlyNoCrossAccountPolicy,
        createResource(KEY, "made", { policy: createIamPolicyJson({ ...use, Principal: ACCOUNT_ROOT_PRINCIPAL }) }),
      ),
    ).toEqual(toUndecidedReport("made: its policy names AWS accounts, but the stack's own account is not known"));
  });
});

describe("topics and queues", () => {
  const publish = { Action: "sns:Publish", Resource: "*" };

  test.each([TOPIC, QUEUE])("%s admits only the own account and services", (type) => {
    expect(getReport(type, undefined)).toEqual(PASSED_REPORT);
    const events = { ...publish, Principal: { Service: "events.amazonaws.com" } };
    expect(getReport(type, createIamPolicyJson(events, { ...publish, Principal: ACCOUNT_ROOT_PRINCIPAL }))).toEqual(
      PASSED_REPORT,
    );
    const theirs = { ...publish, Principal: { AWS: OTHER_ACCOUNT_ID } };
    expect(getReport(type, createIamPolicyJson(events, theirs))).toEqual(toFailedReport(OTHERS));
    const Condition = { StringEquals: { "aws:SourceOwner": OTHER_ACCOUNT_ID } };
    expect(getReport(type, createIamPolicyJson({ ...publish, Principal: "*", Condition }))).toEqual(
      toFailedReport(OTHERS),
    );
  });
});

test.each([
  [TOPIC, "aws:sns/topicPolicy:TopicPolicy", "arn"],
  [QUEUE, "aws:sqs/queuePolicy:QueuePolicy", "queueUrl"],
  [KEY, "aws:kms/keyPolicy:KeyPolicy", "keyId"],
  [SECRET, "aws:secretsmanager/secretPolicy:SecretPolicy", "secretArn"],
  [BUCKET, "aws:s3/bucketPolicy:BucketPolicy", "bucket"],
])("two policies for one %s are undecided, because AWS keeps the last one", (type, beside, names) => {
  const policy = createIamPolicyJson(
    { ...plain, Action: "*", Resource: "*" },
    { ...foreign(), Action: "*", Resource: "*" },
  );
  const made = createResource(type, "made");
  const first = createResource(beside, "first", { [names]: toResourceId("made"), policy });
  const second = createResource(beside, "second", { [names]: toResourceId("made"), policy: createIamPolicyJson() });
  expect(getPolicyReport(dataStoresTlsOnlyNoCrossAccountPolicy, createAwsProviderResource(), made, first)).toEqual(
    PASSED_REPORT,
  );
  expect(
    getPolicyReport(dataStoresTlsOnlyNoCrossAccountPolicy, createAwsProviderResource(), made, first, second),
  ).toEqual(toUndecidedReport(NOT_KNOWN));
});

test("data-policies ignores log groups", () => {
  expect(getReport("aws:cloudwatch/logGroup:LogGroup", undefined)).toEqual(NOT_APPLICABLE_REPORT);
});
