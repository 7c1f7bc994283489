import { keyPrincipals } from "../../../policy/keys/kms-keys";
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
import { ACCOUNT, document, ROOT } from "../../support/policy/policy-documents";

const KEY_POLICY = "aws:kms/keyPolicy:KeyPolicy";
const key = (inputs: Inputs = {}) => resource("aws:kms/key:Key", "key", inputs);
const use = { Action: "kms:Decrypt", Resource: "*" };
const administration = { ...use, Action: "kms:*", Principal: ROOT };
const judged = (statement: Inputs) =>
  told(keyPrincipals, key({ policy: document(administration, { ...use, ...statement }) }));
const EVERYBODY = failed("key: its policy allows every principal (*) without a condition on the caller");
const OWN = failed(
  "key: must have a policy: with the default one, IAM policies can let anybody in the account use the key",
);

describe("key-principals", () => {
  test.each<[string, Inputs]>([
    ["a role", { Principal: { AWS: `arn:aws:iam::${ACCOUNT}:role/r` } }],
    ["a service", { Principal: { Service: "logs.eu-central-1.amazonaws.com" } }],
    ["callers of an account", { Principal: "*", Condition: { StringEquals: { "kms:CallerAccount": ACCOUNT } } }],
    [
      "callers of a part of an organisation",
      { Principal: "*", Condition: { "ForAnyValue:StringLike": { "aws:PrincipalOrgPaths": "o-abc123/r-ab12/*" } } },
    ],
    ["nobody", { Effect: "Deny", Principal: "*" }],
  ])("passes for %s", (_, statement) => {
    expect(judged(statement)).toEqual(PASS);
  });

  test.each<[string, Inputs]>([
    ["*", { Principal: "*" }],
    ["AWS *", { Principal: { AWS: [ROOT.AWS, "*"] } }],
    ["all but one", { NotPrincipal: ROOT }],
    ["a condition on the way", { Principal: "*", Condition: { Bool: { "aws:SecureTransport": "true" } } }],
    ["any account", { Principal: "*", Condition: { StringLike: { "kms:CallerAccount": [ACCOUNT, "*"] } } }],
    [
      "roles of any account whose name has an account's number",
      { Principal: "*", Condition: { ArnLike: { "aws:PrincipalArn": `arn:aws:iam::*:role/${ACCOUNT}-r` } } },
    ],
    ["all accounts but one", { Principal: "*", Condition: { StringNotEquals: { "kms:CallerAccount": ACCOUNT } } }],
    [
      "a condition that a request without the key meets",
      { Principal: "*", Condition: { StringEqualsIfExists: { "aws:PrincipalOrgID": "o-1" } } },
    ],
  ])("fails for %s", (_, statement) => {
    expect(judged(statement)).toEqual(EVERYBODY);
  });

  test("reads a policy that is a resource of its own", () => {
    const beside = (policy: string) => resource(KEY_POLICY, "policy", { keyId: idOf("key"), policy });
    expect(told(keyPrincipals, key())).toEqual(OWN);
    expect(told(keyPrincipals, key(), beside(document(administration)))).toEqual(PASS);
    expect(told(keyPrincipals, key(), beside(document({ ...use, Principal: "*" })))).toEqual(EVERYBODY);
  });

  test("finds it before the key has an id", () => {
    const made = resource("aws:kms/key:Key", "key", {}, { id: null });
    const policy = { keyId: UNKNOWN, policy: document(administration) };
    expect(told(keyPrincipals, made, resource(KEY_POLICY, "policy", policy, { refersTo: { keyId: [made] } }))).toEqual(
      PASS,
    );
    expect(told(keyPrincipals, made, resource(KEY_POLICY, "policy", policy))).toEqual(
      undecided("key: its policy is not known or not a policy document"),
    );
  });

  test("cannot judge an unknown policy, or one in two resources", () => {
    const unclear = undecided("key: its policy is not known or not a policy document");
    expect(told(keyPrincipals, key({ policy: UNKNOWN }))).toEqual(unclear);
    const beside = (name: string) =>
      resource(KEY_POLICY, name, { keyId: idOf("key"), policy: document(administration) });
    expect(told(keyPrincipals, key(), beside("one"), beside("two"))).toEqual(unclear);
  });

  test("a key is enabled", () => {
    const policy = document(administration);
    expect(told(keyPrincipals, key({ policy, isEnabled: true }))).toEqual(PASS);
    expect(told(keyPrincipals, key({ policy, isEnabled: false }))).toEqual(
      failed("key: isEnabled must not be false: nothing encrypted with the key could be read, and no backup written"),
    );
    expect(told(keyPrincipals, key({ policy, isEnabled: UNKNOWN }))).toEqual(undecided("key: isEnabled is not known"));
  });

  test("ignores other policies", () => {
    const policy = document({ ...use, Principal: "*" });
    expect(told(keyPrincipals, resource("aws:sns/topic:Topic", "topic", { policy }))).toEqual(NOT_APPLICABLE);
  });
});
