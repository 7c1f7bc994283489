import type { StateResource } from "../../../cli/evaluate/state-view";
import { authorityReaders } from "../../../policy/keys/authority";
import {
  environment,
  failed,
  type Inputs,
  idOf,
  NOT_APPLICABLE,
  PASS,
  resource,
  type Told,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { ACCOUNT, document, ROOT, roleArn } from "../../support/policy/policy-documents";
import { KEY as PRIVATE_KEY } from "../../support/policy/private-keys";

const SECRET = "aws:secretsmanager/secret:Secret";
const VERSION = "aws:secretsmanager/secretVersion:SecretVersion";
const KEY = "aws:kms/key:Key";
const READ = ["secretsmanager:GetSecretValue", "secretsmanager:BatchGetSecretValue"];
const unless = (...readers: readonly string[]) => ({ ArnNotEquals: { "aws:PrincipalArn": readers } });
const denial = (more: Inputs = {}) => ({
  Effect: "Deny",
  Principal: "*",
  Action: READ,
  Resource: "*",
  Condition: unless(roleArn("deploy")),
  ...more,
});
const secret = (inputs: Inputs = {}) =>
  resource(SECRET, "bundle", { name: "talos-secrets", policy: document(denial()), ...inputs });
const version = (secretString: unknown) => resource(VERSION, "value", { secretId: idOf("bundle"), secretString });
const judged = (...resources: readonly StateResource[]) => told(authorityReaders, environment(), ...resources);
const UNDENIED = failed("bundle: its policy must deny reading to all principals except named roles (aws:PrincipalArn)");

describe("secrets with the authority's key", () => {
  test("pass if a Deny leaves out only named roles", () => {
    expect(judged(secret())).toEqual(PASS);
    expect(judged(secret({ policy: document(denial({ Action: "secretsmanager:*" })) }))).toEqual(PASS);
  });

  test.each<[string, Inputs]>([
    ["an Allow", { Effect: "Allow" }],
    ["another action", { Action: "secretsmanager:DeleteSecret" }],
    ["one principal", { Principal: ROOT }],
    ["any service", { Principal: { Service: "*" } }],
    ["another secret", { Resource: `arn:aws:secretsmanager:eu-central-1:${ACCOUNT}:secret:other-*` }],
    ["one more condition", { Condition: { ...unless(roleArn("a")), Bool: { "aws:SecureTransport": "true" } } }],
    ["the roles themselves", { Condition: { ArnEquals: { "aws:PrincipalArn": roleArn("a") } } }],
    ["the account", { Condition: { StringNotEquals: { "aws:PrincipalAccount": ACCOUNT } } }],
    ["everything but reading", { Action: undefined, NotAction: READ }],
  ])("fail for %s", (_, more) => {
    expect(judged(secret({ policy: document(denial(more)) }))).toEqual(UNDENIED);
  });

  test("fail without a policy", () => {
    expect(judged(secret({ policy: undefined }))).toEqual(UNDENIED);
  });

  test.each([roleArn("*"), `arn:aws:iam::${ACCOUNT}:user/alice`, ROOT.AWS])("fail for reader %s", (reader) => {
    expect(judged(secret({ policy: document(denial({ Condition: unless(roleArn("deploy"), reader) })) }))).toEqual(
      failed("bundle: its policy lets more than named roles read it"),
    );
  });

  test("are those with a private key, or with the cluster's name and a hidden value", () => {
    const open = secret({ policy: undefined });
    expect(judged(open, version("a password"))).toEqual(NOT_APPLICABLE);
    expect(judged(secret({ name: "database", policy: undefined }))).toEqual(NOT_APPLICABLE);
    for (const value of [PRIVATE_KEY, Buffer.from(PRIVATE_KEY).toString("base64"), UNKNOWN, "[secret]", undefined])
      expect(judged(open, version(value))).toEqual(UNDENIED);
  });

  test("are those of a cluster's stack", () => {
    expect(told(authorityReaders, secret({ policy: undefined }))).toEqual(NOT_APPLICABLE);
  });

  test("have their policy beside them, before they have an ARN", () => {
    const made = resource(SECRET, "bundle", { name: "talos-secrets" }, { id: null });
    const inputs = { secretArn: UNKNOWN, policy: document(denial()) };
    const beside = (refersTo: object) =>
      resource("aws:secretsmanager/secretPolicy:SecretPolicy", "p", inputs, refersTo);
    expect(judged(made, beside({ refersTo: { secretArn: [made] } }))).toEqual(PASS);
    const unclear = undecided("bundle: its policy is not known or not a policy document");
    expect(judged(made, beside({}))).toEqual(unclear);
    expect(judged(secret({ policy: UNKNOWN }))).toEqual(unclear);
  });
});

describe("a role that reads them", () => {
  const reader = (trust: unknown, name = "deploy") =>
    judged(
      secret({ policy: document(denial({ Condition: unless(roleArn("provisioning"), roleArn("deploy")) })) }),
      resource("aws:iam/role:Role", "reader", { name, assumeRolePolicy: trust }),
    );
  const trust = (more: Inputs) => document({ Action: "sts:AssumeRole", ...more });

  test("requires MFA of people", () => {
    const asked = { Condition: { Bool: { "aws:MultiFactorAuthPresent": "true" } } };
    expect(reader(trust({ Principal: ROOT, ...asked }))).toEqual(PASS);
    expect(reader(trust({ Principal: { Service: "lambda.amazonaws.com" } }))).toEqual(PASS);
    expect(reader(trust({ Principal: { Federated: `arn:aws:iam::${ACCOUNT}:saml-provider/p` } }))).toEqual(PASS);
    expect(reader(trust({ Principal: ROOT }), "another")).toEqual(PASS);
    const unasked = failed(
      "bundle: users may assume role reader, which reads it, without MFA (aws:MultiFactorAuthPresent)",
    );
    expect(reader(trust({ Principal: { ...ROOT, Service: "lambda.amazonaws.com" } }))).toEqual(unasked);
    // A session of long-lived keys has no such key, and would get in.
    const lenient = { BoolIfExists: { "aws:MultiFactorAuthPresent": "true" } };
    expect(reader(trust({ Principal: ROOT, Condition: lenient }))).toEqual(unasked);
    expect(reader(trust({ Principal: ROOT, Condition: { Bool: { "aws:SecureTransport": "true" } } }))).toEqual(unasked);
    expect(reader(UNKNOWN)).toEqual(undecided("bundle: it is not known who may assume role reader, which reads it"));
  });
});

describe("their key", () => {
  const under = (policy: unknown) => judged(secret({ kmsKeyId: idOf("key") }), resource(KEY, "key", { policy }));
  const use = { Action: ["kms:Decrypt", "kms:GenerateDataKey"], Resource: "*" };
  const administration = { Action: ["kms:PutKeyPolicy", "kms:Describe*"], Resource: "*", Principal: ROOT };
  const OPEN = failed("bundle: its key key lets more than named roles decrypt");

  test.each<[string, Inputs]>([
    ["roles by name", { Principal: { AWS: [roleArn("deploy"), roleArn("backup")] } }],
    ["roles by condition", { Principal: ROOT, Condition: { ArnEquals: { "aws:PrincipalArn": roleArn("deploy") } } }],
  ])("may be used by %s", (_, who) => {
    expect(under(document(administration, { ...use, ...who }))).toEqual(PASS);
  });

  test.each<[string, Inputs, Told]>([
    ["everything for the account, as AWS sets it", { Action: "kms:*", Principal: ROOT }, OPEN],
    ["everything but one action", { Action: undefined, NotAction: "kms:Encrypt", Principal: ROOT }, OPEN],
    ["grants for the account", { Action: "kms:CreateGrant", Principal: ROOT }, OPEN],
    ["a service beside a role", { Principal: { Service: "ec2.amazonaws.com", AWS: roleArn("deploy") } }, OPEN],
    [
      "roles by name and by a pattern",
      { Principal: ROOT, Condition: { ArnLike: { "aws:PrincipalArn": [roleArn("deploy"), roleArn("*")] } } },
      OPEN,
    ],
  ])("fails for %s", (_, who, finding) => {
    expect(under(document(administration, { ...use, ...who }))).toEqual(finding);
  });

  test("has a policy, or is the AWS managed key", () => {
    expect(under(undefined)).toEqual(OPEN);
    expect(under(UNKNOWN)).toEqual(undecided("bundle: the policy of its key key is not known"));
    expect(judged(secret({ kmsKeyId: "alias/aws/secretsmanager" }))).toEqual(PASS);
    expect(judged(secret({ kmsKeyId: "key-elsewhere" }))).toEqual(
      undecided("bundle: kmsKeyId names no key of the stack"),
    );
  });

  test("is found by its alias, and before it has an id", () => {
    const key = resource(KEY, "key", { policy: document({ ...use, Principal: ROOT }) }, { id: null });
    const alias = resource(
      "aws:kms/alias:Alias",
      "alias",
      { name: "alias/a", targetKeyId: UNKNOWN },
      {
        refersTo: { targetKeyId: [key] },
      },
    );
    expect(judged(secret({ kmsKeyId: "alias/a" }), alias, key)).toEqual(OPEN);
    const inputs = { name: "talos-secrets", policy: document(denial()), kmsKeyId: UNKNOWN };
    expect(judged(resource(SECRET, "bundle", inputs, { refersTo: { kmsKeyId: [key] } }), key)).toEqual(OPEN);
    expect(judged(resource(SECRET, "bundle", inputs))).toEqual(undecided("bundle: kmsKeyId is not known"));
  });
});
