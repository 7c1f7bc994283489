import { secretStorage } from "../../../policy/keys/secrets-bundle";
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
import { key } from "../storage-fixture";

const own = key("secrets");
const BUNDLE = "trustdinfo:\n  token: x\n";
const NO_KEY = "must be a customer-managed key: without it AWS's own key is used";
const saysOf = (type: string, inputs: Inputs, extras = {}) =>
  told(secretStorage, own, resource(type, "it", inputs, extras));

describe("in Secrets Manager", () => {
  const says = (inputs: Inputs, extras = {}) => saysOf("aws:secretsmanager/secret:Secret", inputs, extras);

  test("passes with a key of the stack, also for replicas", () => {
    expect(says({ kmsKeyId: idOf("secrets") })).toEqual(PASS);
    expect(says({ kmsKeyId: idOf("secrets"), replicas: [{ region: "eu-west-1", kmsKeyId: idOf("secrets") }] })).toEqual(
      PASS,
    );
    expect(says({ kmsKeyId: UNKNOWN }, { refersTo: { kmsKeyId: [own] } })).toEqual(PASS);
  });

  test("fails with the AWS managed key", () => {
    expect(says({})).toEqual(failed(`it: kmsKeyId ${NO_KEY}`));
    expect(says({ kmsKeyId: "alias/aws/secretsmanager" })).toEqual(
      failed("it: kmsKeyId must be a customer-managed key, not AWS's own"),
    );
    expect(says({ kmsKeyId: idOf("secrets"), replicas: [{ region: "eu-west-1" }] })).toEqual(
      failed(`it: replicas.0.kmsKeyId ${NO_KEY}`),
    );
  });

  test("cannot judge an unknown key", () => {
    expect(says({ kmsKeyId: UNKNOWN, replicas: UNKNOWN })).toEqual(
      undecided(
        "it: kmsKeyId names a key outside the stack, whose owner is not known",
        "it: replicas names a key outside the stack, whose owner is not known",
      ),
    );
  });
});

describe("in parameters", () => {
  const says = (inputs: Inputs) => saysOf("aws:ssm/parameter:Parameter", inputs);

  test("requires a key only for secret types", () => {
    expect(says({ type: "SecureString", value: "x", keyId: idOf("secrets") })).toEqual(PASS);
    expect(says({ type: "SecureString", value: "x" })).toEqual(failed(`it: keyId ${NO_KEY}`));
    expect(says({ type: "String", value: "x" })).toEqual(NOT_APPLICABLE);
    expect(says({ type: UNKNOWN, value: "x" })).toEqual(undecided("it: type is not known"));
  });

  test("refuses a bundle in plain text", () => {
    const plain = "it: holds a secrets bundle that is not encrypted with age";
    expect(says({ type: "SecureString", value: BUNDLE, keyId: idOf("secrets") })).toEqual(failed(plain));
    expect(says({ type: "String", value: BUNDLE })).toEqual(failed(plain, "it: type must be SecureString"));
  });
});
