import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { caSecretReadableByNamedRolesPolicy } from "../../../policy/keys/ca-secrets";
import {
  createEnvironmentResource,
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  type PolicyReport,
  toFailedReport,
  toResourceId,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  ACCOUNT_ROOT_PRINCIPAL,
  createIamPolicyJson,
  createTestRoleArn,
  TEST_ACCOUNT_ID,
} from "../../support/policy/policy-documents";
import { ED25519_PRIVATE_KEY_PEM as PRIVATE_KEY } from "../../support/policy/private-keys";

const SECRET = "aws:secretsmanager/secret:Secret";
const VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
const KEY = "aws:kms/key:Key";
const READ = ["secretsmanager:GetSecretValue", "secretsmanager:BatchGetSecretValue"];
const unless = (...readers: readonly string[]) => ({ ArnNotEquals: { "aws:PrincipalArn": readers } });
const denial = (more: FixtureProperties = {}) => ({
  Effect: "Deny",
  Principal: "*",
  Action: READ,
  Resource: "*",
  Condition: unless(createTestRoleArn("deploy")),
  ...more,
});
const secret = (inputs: FixtureProperties = {}) =>
  createResource(SECRET, "bundle", { name: "talos-secrets", policy: createIamPolicyJson(denial()), ...inputs });
const version = (secretString: unknown) =>
  createResource(VERSION, "value", { secretId: toResourceId("bundle"), secretString });
const getReport = (...resources: readonly UntypedStateResource[]) =>
  getPolicyReport(caSecretReadableByNamedRolesPolicy, createEnvironmentResource(), ...resources);
const UNDENIED = toFailedReport(
  "bundle: holds a CA's private key, so its policy must deny reading to all principals except named roles (aws:PrincipalArn)",
);

describe("secrets with the CA's key", () => {
  test("pass if a Deny leaves out only named roles", () => {
    expect(getReport(secret())).toEqual(PASSED_REPORT);
    expect(getReport(secret({ policy: createIamPolicyJson(denial({ Action: "secretsmanager:*" })) }))).toEqual(
      PASSED_REPORT,
    );
  });

  test.each<[string, FixtureProperties]>([
    ["an Allow", { Effect: "Allow" }],
    ["another action", { Action: "secretsmanager:DeleteSecret" }],
    ["one principal", { Principal: ACCOUNT_ROOT_PRINCIPAL }],
    ["any service", { Principal: { Service: "*" } }],
    ["another secret", { Resource: `arn:aws:secretsmanager:eu-central-1:${TEST_ACCOUNT_ID}:secret:other-*` }],
    [
      "one more condition",
      { Condition: { ...unless(createTestRoleArn("a")), Bool: { "aws:SecureTransport": "true" } } },
    ],
    ["the roles themselves", { Condition: { ArnEquals: { "aws:PrincipalArn": createTestRoleArn("a") } } }],
    ["the account", { Condition: { StringNotEquals: { "aws:PrincipalAccount": TEST_ACCOUNT_ID } } }],
    ["everything but reading", { Action: undefined, NotAction: READ }],
  ])("fail for %s", (_, more) => {
    expect(getReport(secret({ policy: createIamPolicyJson(denial(more)) }))).toEqual(UNDENIED);
  });

  test.each([
    ["talos-secrets", PASSED_REPORT],
    ["Talos-Secrets", UNDENIED],
  ])("count a Deny on %s only in the secret's own case", (name, expected) => {
    const Resource = `arn:aws:secretsmanager:eu-central-1:${TEST_ACCOUNT_ID}:secret:${name}-*`;
    expect(getReport(secret({ policy: createIamPolicyJson(denial({ Resource })) }))).toEqual(expected);
  });

  test("fail without a policy", () => {
    expect(getReport(secret({ policy: undefined }))).toEqual(UNDENIED);
  });

  test.each([createTestRoleArn("*"), `arn:aws:iam::${TEST_ACCOUNT_ID}:user/alice`, ACCOUNT_ROOT_PRINCIPAL.AWS])(
    "fail for reader %s",
    (reader) => {
      expect(
        getReport(
          secret({ policy: createIamPolicyJson(denial({ Condition: unless(createTestRoleArn("deploy"), reader) })) }),
        ),
      ).toEqual(
        toFailedReport(
          "bundle: holds a CA's private key, but its policy lets principals other than named roles read it",
        ),
      );
    },
  );

  test("are those with a private key, or with the cluster's name and a hidden value", () => {
    const open = secret({ policy: undefined });
    expect(getReport(open, version("a password"))).toEqual(NOT_APPLICABLE_REPORT);
    expect(getReport(secret({ name: "database", policy: undefined }))).toEqual(NOT_APPLICABLE_REPORT);
    for (const value of [
      PRIVATE_KEY,
      Buffer.from(PRIVATE_KEY).toString("base64"),
      UNKNOWN_STRING,
      "[secret]",
      undefined,
    ])
      expect(getReport(open, version(value))).toEqual(UNDENIED);
  });

  test("are those of a cluster's stack", () => {
    expect(getPolicyReport(caSecretReadableByNamedRolesPolicy, secret({ policy: undefined }))).toEqual(
      NOT_APPLICABLE_REPORT,
    );
  });

  test("have their policy beside them, before they have an ARN", () => {
    const made = createResource(SECRET, "bundle", { name: "talos-secrets" }, { id: null });
    const inputs = { secretArn: UNKNOWN_STRING, policy: createIamPolicyJson(denial()) };
    const beside = (refersTo: object) =>
      createResource("aws:secretsmanager/secretPolicy:SecretPolicy", "p", inputs, refersTo);
    expect(getReport(made, beside({ refersTo: { secretArn: [made] } }))).toEqual(PASSED_REPORT);
    const unclear = toUndecidedReport("bundle: its policy is not known or not a policy document");
    expect(getReport(made, beside({}))).toEqual(unclear);
    expect(getReport(secret({ policy: UNKNOWN_STRING }))).toEqual(unclear);
  });
});

describe("a role that reads them", () => {
  const reader = (trust: unknown, name = "deploy") =>
    getReport(
      secret({
        policy: createIamPolicyJson(
          denial({ Condition: unless(createTestRoleArn("provisioning"), createTestRoleArn("deploy")) }),
        ),
      }),
      createResource("aws:iam/role:Role", "reader", { name, assumeRolePolicy: trust }),
    );
  const trust = (more: FixtureProperties) => createIamPolicyJson({ Action: "sts:AssumeRole", ...more });

  test("requires MFA of users", () => {
    const asked = { Condition: { Bool: { "aws:MultiFactorAuthPresent": "true" } } };
    expect(reader(trust({ Principal: ACCOUNT_ROOT_PRINCIPAL, ...asked }))).toEqual(PASSED_REPORT);
    expect(reader(trust({ Principal: { Service: "lambda.amazonaws.com" } }))).toEqual(PASSED_REPORT);
    expect(reader(trust({ Principal: { Federated: `arn:aws:iam::${TEST_ACCOUNT_ID}:saml-provider/p` } }))).toEqual(
      PASSED_REPORT,
    );
    expect(reader(trust({ Principal: ACCOUNT_ROOT_PRINCIPAL }), "another")).toEqual(PASSED_REPORT);
    const unasked = toFailedReport(
      "bundle: role reader can read this secret, and users can assume that role without MFA",
    );
    expect(reader(trust({ Principal: { ...ACCOUNT_ROOT_PRINCIPAL, Service: "lambda.amazonaws.com" } }))).toEqual(
      unasked,
    );
    // A session of long-lived keys has no such key, and would get in.
    const lenient = { BoolIfExists: { "aws:MultiFactorAuthPresent": "true" } };
    expect(reader(trust({ Principal: ACCOUNT_ROOT_PRINCIPAL, Condition: lenient }))).toEqual(unasked);
    expect(
      reader(trust({ Principal: ACCOUNT_ROOT_PRINCIPAL, Condition: { Bool: { "aws:SecureTransport": "true" } } })),
    ).toEqual(unasked);
    expect(reader(UNKNOWN_STRING)).toEqual(
      toUndecidedReport("bundle: role reader can read this secret, and its assumeRolePolicy is not known"),
    );
  });
});

describe("their key", () => {
  const under = (policy: unknown) =>
    getReport(secret({ kmsKeyId: toResourceId("key") }), createResource(KEY, "key", { policy }));
  const use = { Action: ["kms:Decrypt", "kms:GenerateDataKey"], Resource: "*" };
  const administration = {
    Action: ["kms:PutKeyPolicy", "kms:Describe*"],
    Resource: "*",
    Principal: ACCOUNT_ROOT_PRINCIPAL,
  };
  const OPEN = toFailedReport("bundle: its KMS key key lets principals other than named roles decrypt");

  test.each<[string, FixtureProperties]>([
    ["roles by name", { Principal: { AWS: [createTestRoleArn("deploy"), createTestRoleArn("backup")] } }],
    [
      "roles by condition",
      {
        Principal: ACCOUNT_ROOT_PRINCIPAL,
        Condition: { ArnEquals: { "aws:PrincipalArn": createTestRoleArn("deploy") } },
      },
    ],
  ])("may be used by %s", (_, who) => {
    expect(under(createIamPolicyJson(administration, { ...use, ...who }))).toEqual(PASSED_REPORT);
  });

  test.each<[string, FixtureProperties, PolicyReport]>([
    ["everything for the account, as AWS sets it", { Action: "kms:*", Principal: ACCOUNT_ROOT_PRINCIPAL }, OPEN],
    [
      "everything but one action",
      { Action: undefined, NotAction: "kms:Encrypt", Principal: ACCOUNT_ROOT_PRINCIPAL },
      OPEN,
    ],
    ["grants for the account", { Action: "kms:CreateGrant", Principal: ACCOUNT_ROOT_PRINCIPAL }, OPEN],
    [
      "a service beside a role",
      { Principal: { Service: "ec2.amazonaws.com", AWS: createTestRoleArn("deploy") } },
      OPEN,
    ],
    [
      "roles by name and by a pattern",
      {
        Principal: ACCOUNT_ROOT_PRINCIPAL,
        Condition: { ArnLike: { "aws:PrincipalArn": [createTestRoleArn("deploy"), createTestRoleArn("*")] } },
      },
      OPEN,
    ],
  ])("fails for %s", (_, who, finding) => {
    expect(under(createIamPolicyJson(administration, { ...use, ...who }))).toEqual(finding);
  });

  test("has a policy, or is the AWS managed key", () => {
    expect(under(undefined)).toEqual(OPEN);
    expect(under(UNKNOWN_STRING)).toEqual(toUndecidedReport("bundle: the policy of its key key is not known"));
    expect(getReport(secret({ kmsKeyId: "alias/aws/secretsmanager" }))).toEqual(PASSED_REPORT);
    expect(getReport(secret({ kmsKeyId: "key-elsewhere" }))).toEqual(
      toUndecidedReport("bundle: kmsKeyId names no key of the stack"),
    );
  });

  test("is found by its alias, and before it has an id", () => {
    const key = createResource(
      KEY,
      "key",
      { policy: createIamPolicyJson({ ...use, Principal: ACCOUNT_ROOT_PRINCIPAL }) },
      { id: null },
    );
    const alias = createResource(
      "aws:kms/alias:Alias",
      "alias",
      { name: "alias/a", targetKeyId: UNKNOWN_STRING },
      {
        refersTo: { targetKeyId: [key] },
      },
    );
    expect(getReport(secret({ kmsKeyId: "alias/a" }), alias, key)).toEqual(OPEN);
    const inputs = { name: "talos-secrets", policy: createIamPolicyJson(denial()), kmsKeyId: UNKNOWN_STRING };
    expect(getReport(createResource(SECRET, "bundle", inputs, { refersTo: { kmsKeyId: [key] } }), key)).toEqual(OPEN);
    expect(getReport(createResource(SECRET, "bundle", inputs))).toEqual(
      toUndecidedReport("bundle: kmsKeyId is not known"),
    );
  });
});
