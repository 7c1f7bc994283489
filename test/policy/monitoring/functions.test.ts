import {
  lambdaEnvEncryptedAndCallersNamedPolicy,
  lambdaRuntimeSupportedAndNotPublicPolicy,
} from "../../../policy/monitoring/functions";
import {
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createAwsProviderResource,
  createTestRoleArn,
  OTHER_ACCOUNT_ID,
  TEST_ACCOUNT_ID,
} from "../../support/policy/policy-documents";

const FUNCTION = "aws:lambda/function:Function";
const PERMISSION = "aws:lambda/permission:Permission";
const key = createResource("aws:kms/key:Key", "key", {}, { id: null });

describe("what a function runs on and who may call it", () => {
  const judged = (type: string, inputs: FixtureProperties) =>
    getPolicyReport(lambdaRuntimeSupportedAndNotPublicPolicy, createResource(type, "made", inputs));

  test("passes for a supported runtime, and for an image", () => {
    for (const runtime of ["nodejs24.x", "python3.14", "provided.al2023"])
      expect(judged(FUNCTION, { runtime })).toEqual(PASSED_REPORT);
    expect(judged(FUNCTION, { packageType: "Image" })).toEqual(PASSED_REPORT);
  });

  test.each(["nodejs18.x", "nodejs20.x", "python3.9", "provided.al2", "go1.x", undefined])(
    "fails for %s",
    (runtime) => {
      expect(judged(FUNCTION, { runtime })).toEqual(toFailedReport("made: runtime must be one that AWS maintains"));
    },
  );

  test.each(["nodejs98.x", "python3.99", "provided.al2099"])("says that %s needs a newer Palisade", (runtime) => {
    expect(judged(FUNCTION, { runtime })).toEqual(
      toFailedReport("made: runtime is too new for this version of Palisade to check whether AWS maintains it"),
    );
  });

  test("fails for a URL that anybody may call", () => {
    const url = "aws:lambda/functionUrl:FunctionUrl";
    expect(judged(url, { authorizationType: "AWS_IAM" })).toEqual(PASSED_REPORT);
    expect(judged(url, { authorizationType: "NONE" })).toEqual(
      toFailedReport("made: authorizationType must be AWS_IAM: the URL is open to the internet"),
    );
    expect(judged(url, { authorizationType: UNKNOWN_STRING })).toEqual(
      toUndecidedReport("made: authorizationType is not known"),
    );
  });

  test("cannot evaluate an unknown runtime, and ignores other types", () => {
    expect(judged(FUNCTION, { runtime: UNKNOWN_STRING })).toEqual(toUndecidedReport("made: runtime is not known"));
    expect(judged("aws:lambda/layerVersion:LayerVersion", {})).toEqual(NOT_APPLICABLE_REPORT);
  });
});

describe("a function's environment", () => {
  const environment = { variables: { LEVEL: "info", STRIPE_KEY: "made-up" } };
  const NEEDS_KEY = "made: kmsKeyArn must name a key: an environment variable may hold a credential";
  const judged = (inputs: FixtureProperties) =>
    getPolicyReport(lambdaEnvEncryptedAndCallersNamedPolicy, createResource(FUNCTION, "made", inputs));

  test("needs a key if a variable is sensitive", () => {
    expect(judged({})).toEqual(PASSED_REPORT);
    expect(judged({ environment: { variables: {} } })).toEqual(PASSED_REPORT);
    expect(judged({ environment, kmsKeyArn: "arn:aws:kms:r:1:key/k" })).toEqual(PASSED_REPORT);
    expect(judged({ environment })).toEqual(toFailedReport(NEEDS_KEY));
    expect(judged({ environment: UNKNOWN_STRING })).toEqual(
      toUndecidedReport(`${NEEDS_KEY}; this depends on an unknown value`),
    );
  });

  test.each<FixtureProperties>([
    { QUEUE_URL: "https://sqs.eu-central-1.amazonaws.com/123456789012/jobs", LOG_LEVEL: "info" },
    { QUEUE_URL: UNKNOWN_STRING, AUTHOR: "shop" },
    { DB_SECRET: "arn:aws:secretsmanager:eu-central-1:123456789012:secret:db" },
    { SECRET_ARN: UNKNOWN_STRING, tokenParameter: "/shop/token" },
  ])("needs no key for %j", (variables) => {
    expect(judged({ environment: { variables } })).toEqual(PASSED_REPORT);
  });

  test.each<FixtureProperties>([
    { DB_PASS: "x" },
    { githubToken: UNKNOWN_STRING },
    { SLACK_WEBHOOK_URL: "https://hooks.example.com/x" },
    { DATABASE_URL: "postgres://shop:made-up@db.example.com/shop" },
  ])("needs a key for %j", (variables) => {
    expect(judged({ environment: { variables } })).toEqual(toFailedReport(NEEDS_KEY));
  });

  test("is undecided for a hidden secret, and needs a key in Palisade's own functions", () => {
    expect(judged({ environment: { variables: { A: "[secret]" } } }).outcome).toBe("inconclusive");
    const own = createResource(FUNCTION, "made", { environment: { variables: { LEVEL: "info" } } });
    const urn = `urn:pulumi:test::palisade::palisade:index:Environment$${FUNCTION}::made`;
    expect(getPolicyReport(lambdaEnvEncryptedAndCallersNamedPolicy, { ...own, urn })).toEqual(
      toFailedReport(NEEDS_KEY),
    );
  });

  test("may have a key without an ARN yet", () => {
    const inputs = { environment, kmsKeyArn: UNKNOWN_STRING };
    expect(
      getPolicyReport(
        lambdaEnvEncryptedAndCallersNamedPolicy,
        createResource(FUNCTION, "made", inputs, { refersTo: { kmsKeyArn: [key] } }),
        key,
      ),
    ).toEqual(PASSED_REPORT);
    expect(judged(inputs)).toEqual(toUndecidedReport(`${NEEDS_KEY}; this depends on an unknown value`));
  });
});

describe("a permission to call", () => {
  const judged = (inputs: FixtureProperties) =>
    getPolicyReport(
      lambdaEnvEncryptedAndCallersNamedPolicy,
      createAwsProviderResource(),
      createResource(PERMISSION, "made", inputs),
    );
  const SOURCE =
    "made: sourceArn is missing or matches everything, so any AWS account can invoke the function through this service";

  test.each<FixtureProperties>([
    { principal: TEST_ACCOUNT_ID },
    { principal: "events.amazonaws.com", sourceArn: "arn:aws:events:r:1:rule/r" },
    { principal: "s3.amazonaws.com", sourceAccount: TEST_ACCOUNT_ID },
    { principal: "*", principalOrgId: "o-1" },
  ])("passes for %j", (inputs) => {
    expect(judged(inputs)).toEqual(PASSED_REPORT);
  });

  test("fails for a service without a source, and for everybody", () => {
    expect(judged({ principal: "events.amazonaws.com" })).toEqual(toFailedReport(SOURCE));
    const anybodys = { principal: "s3.amazonaws.com", sourceArn: "arn:aws:s3:::*" };
    expect(judged(anybodys)).toEqual(toFailedReport(SOURCE));
    expect(judged({ ...anybodys, sourceAccount: TEST_ACCOUNT_ID })).toEqual(PASSED_REPORT);
    expect(judged({ principal: "*", functionUrlAuthType: "NONE" })).toEqual(
      toFailedReport("made: principal is *, so anyone can invoke the function"),
    );
  });

  test("fails for another account outside the organisation", () => {
    const theirs = createTestRoleArn("theirs", OTHER_ACCOUNT_ID);
    for (const principal of [OTHER_ACCOUNT_ID, theirs])
      expect(judged({ principal })).toEqual(toFailedReport("made: principal allows another account"));
    expect(judged({ principal: theirs, principalOrgId: "o-1" })).toEqual(PASSED_REPORT);
    const sourceArn = `arn:aws:events:eu-central-1:${OTHER_ACCOUNT_ID}:rule/r`;
    expect(judged({ principal: "events.amazonaws.com", sourceArn })).toEqual(
      toFailedReport("made: sourceArn allows another account"),
    );
    expect(judged({ principal: "s3.amazonaws.com", sourceAccount: OTHER_ACCOUNT_ID })).toEqual(
      toFailedReport("made: sourceAccount allows another account"),
    );
    expect(
      getPolicyReport(
        lambdaEnvEncryptedAndCallersNamedPolicy,
        createResource(PERMISSION, "made", { principal: TEST_ACCOUNT_ID }),
      ),
    ).toEqual(toUndecidedReport("made: principal names an AWS account, but the stack's own account is not known"));
  });

  test("accepts a source without an ARN yet", () => {
    const rule = createResource("aws:cloudwatch/eventRule:EventRule", "rule", {}, { id: null });
    const inputs = { principal: "events.amazonaws.com", sourceArn: UNKNOWN_STRING };
    const made = createResource(PERMISSION, "made", inputs, { refersTo: { sourceArn: [rule] } });
    expect(getPolicyReport(lambdaEnvEncryptedAndCallersNamedPolicy, made, rule)).toEqual(PASSED_REPORT);
    expect(judged(inputs)).toEqual(toUndecidedReport("made: sourceArn is not known"));
    expect(judged({ principal: UNKNOWN_STRING })).toEqual(toUndecidedReport("made: principal is not known"));
  });
});
