import { functionCallers, functionRuntime } from "../../../policy/monitoring/functions";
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
import { ACCOUNT, awsProvider, OTHER_ACCOUNT, roleArn } from "../../support/policy/policy-documents";

const FUNCTION = "aws:lambda/function:Function";
const PERMISSION = "aws:lambda/permission:Permission";
const key = resource("aws:kms/key:Key", "key", {}, { id: null });

describe("what a function runs on and who may call it", () => {
  const judged = (type: string, inputs: Inputs) => told(functionRuntime, resource(type, "made", inputs));

  test("passes for a supported runtime, and for an image", () => {
    for (const runtime of ["nodejs24.x", "python3.14", "provided.al2023"])
      expect(judged(FUNCTION, { runtime })).toEqual(PASS);
    expect(judged(FUNCTION, { packageType: "Image" })).toEqual(PASS);
  });

  test.each(["nodejs18.x", "nodejs20.x", "python3.9", "provided.al2", "go1.x", undefined])(
    "fails for %s",
    (runtime) => {
      expect(judged(FUNCTION, { runtime })).toEqual(failed("made: runtime must be one that AWS maintains"));
    },
  );

  test("fails for a URL that anybody may call", () => {
    const url = "aws:lambda/functionUrl:FunctionUrl";
    expect(judged(url, { authorizationType: "AWS_IAM" })).toEqual(PASS);
    expect(judged(url, { authorizationType: "NONE" })).toEqual(
      failed("made: authorizationType must be AWS_IAM: the URL is open to the internet"),
    );
    expect(judged(url, { authorizationType: UNKNOWN })).toEqual(undecided("made: authorizationType is not known"));
  });

  test("cannot judge an unknown runtime, and ignores other types", () => {
    expect(judged(FUNCTION, { runtime: UNKNOWN })).toEqual(undecided("made: runtime is not known"));
    expect(judged("aws:lambda/layerVersion:LayerVersion", {})).toEqual(NOT_APPLICABLE);
  });
});

describe("a function's environment", () => {
  const environment = { variables: { LEVEL: "info", STRIPE_KEY: "made-up" } };
  const NEEDS_KEY = "made: kmsKeyArn must name a key: an environment variable may hold a credential";
  const judged = (inputs: Inputs) => told(functionCallers, resource(FUNCTION, "made", inputs));

  test("needs a key if a variable is sensitive", () => {
    expect(judged({})).toEqual(PASS);
    expect(judged({ environment: { variables: {} } })).toEqual(PASS);
    expect(judged({ environment, kmsKeyArn: "arn:aws:kms:r:1:key/k" })).toEqual(PASS);
    expect(judged({ environment })).toEqual(failed(NEEDS_KEY));
    expect(judged({ environment: UNKNOWN })).toEqual(undecided(`${NEEDS_KEY}; whether it is so is not known`));
  });

  test.each<Inputs>([
    { QUEUE_URL: "https://sqs.eu-central-1.amazonaws.com/123456789012/jobs", LOG_LEVEL: "info" },
    { QUEUE_URL: UNKNOWN, AUTHOR: "shop" },
    { DB_SECRET: "arn:aws:secretsmanager:eu-central-1:123456789012:secret:db" },
    { SECRET_ARN: UNKNOWN, tokenParameter: "/shop/token" },
  ])("needs no key for %j", (variables) => {
    expect(judged({ environment: { variables } })).toEqual(PASS);
  });

  test.each<Inputs>([
    { DB_PASS: "x" },
    { githubToken: UNKNOWN },
    { SLACK_WEBHOOK_URL: "https://hooks.example.com/x" },
    { DATABASE_URL: "postgres://shop:made-up@db.example.com/shop" },
  ])("needs a key for %j", (variables) => {
    expect(judged({ environment: { variables } })).toEqual(failed(NEEDS_KEY));
  });

  test("is undecided for a hidden secret, and needs a key in Palisade's own functions", () => {
    expect(judged({ environment: { variables: { A: "[secret]" } } }).outcome).toBe("inconclusive");
    const own = resource(FUNCTION, "made", { environment: { variables: { LEVEL: "info" } } });
    const urn = `urn:pulumi:test::palisade::palisade:index:Environment$${FUNCTION}::made`;
    expect(told(functionCallers, { ...own, urn })).toEqual(failed(NEEDS_KEY));
  });

  test("may have a key without an ARN yet", () => {
    const inputs = { environment, kmsKeyArn: UNKNOWN };
    expect(told(functionCallers, resource(FUNCTION, "made", inputs, { refersTo: { kmsKeyArn: [key] } }), key)).toEqual(
      PASS,
    );
    expect(judged(inputs)).toEqual(undecided(`${NEEDS_KEY}; whether it is so is not known`));
  });
});

describe("a permission to call", () => {
  const judged = (inputs: Inputs) => told(functionCallers, awsProvider(), resource(PERMISSION, "made", inputs));
  const SOURCE =
    "made: sourceArn must say which resource the service calls for: otherwise any account's resource can invoke it";

  test.each<Inputs>([
    { principal: ACCOUNT },
    { principal: "events.amazonaws.com", sourceArn: "arn:aws:events:r:1:rule/r" },
    { principal: "s3.amazonaws.com", sourceAccount: ACCOUNT },
    { principal: "*", principalOrgId: "o-1" },
  ])("passes for %j", (inputs) => {
    expect(judged(inputs)).toEqual(PASS);
  });

  test("fails for a service without a source, and for everybody", () => {
    expect(judged({ principal: "events.amazonaws.com" })).toEqual(failed(SOURCE));
    const anybodys = { principal: "s3.amazonaws.com", sourceArn: "arn:aws:s3:::*" };
    expect(judged(anybodys)).toEqual(failed(SOURCE));
    expect(judged({ ...anybodys, sourceAccount: ACCOUNT })).toEqual(PASS);
    expect(judged({ principal: "*", functionUrlAuthType: "NONE" })).toEqual(
      failed("made: principal allows every caller; name a service, a role or an account"),
    );
  });

  test("fails for another account outside the organisation", () => {
    const theirs = roleArn("theirs", OTHER_ACCOUNT);
    for (const principal of [OTHER_ACCOUNT, theirs])
      expect(judged({ principal })).toEqual(failed("made: principal allows another account"));
    expect(judged({ principal: theirs, principalOrgId: "o-1" })).toEqual(PASS);
    const sourceArn = `arn:aws:events:eu-central-1:${OTHER_ACCOUNT}:rule/r`;
    expect(judged({ principal: "events.amazonaws.com", sourceArn })).toEqual(
      failed("made: sourceArn allows another account"),
    );
    expect(judged({ principal: "s3.amazonaws.com", sourceAccount: OTHER_ACCOUNT })).toEqual(
      failed("made: sourceAccount allows another account"),
    );
    expect(told(functionCallers, resource(PERMISSION, "made", { principal: ACCOUNT }))).toEqual(
      undecided("made: principal names an account, and it is not known whether that is the stack's own"),
    );
  });

  test("accepts a source without an ARN yet", () => {
    const rule = resource("aws:cloudwatch/eventRule:EventRule", "rule", {}, { id: null });
    const inputs = { principal: "events.amazonaws.com", sourceArn: UNKNOWN };
    const made = resource(PERMISSION, "made", inputs, { refersTo: { sourceArn: [rule] } });
    expect(told(functionCallers, made, rule)).toEqual(PASS);
    expect(judged(inputs)).toEqual(undecided("made: sourceArn is not known"));
    expect(judged({ principal: UNKNOWN })).toEqual(undecided("made: principal is not known"));
  });
});
