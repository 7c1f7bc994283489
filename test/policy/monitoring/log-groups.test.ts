import { logEncryption, logRetention } from "../../../policy/monitoring/logs";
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

const group = (inputs: Inputs, stack = "test") => {
  const made = resource("aws:cloudwatch/logGroup:LogGroup", "group", inputs);
  return { ...made, urn: made.urn.replace(":test:", `:${stack}:`) };
};

describe("retention", () => {
  test.each([
    ["prod", 365],
    ["acme-production", 400],
    ["staging", 1],
    ["product-test", 7],
  ])("in %s passes %i days", (stack, retentionInDays) => {
    expect(told(logRetention, group({ retentionInDays }, stack))).toEqual(PASS);
  });

  test.each(["prod", "prod-eu", "live", "prd2"])("must be a year in %s", (stack) => {
    expect(told(logRetention, group({ retentionInDays: 180 }, stack))).toEqual(
      failed("group: retentionInDays must be 365 or more in production"),
    );
  });

  test.each([{}, { retentionInDays: 0 }])("refuses %j", (inputs) => {
    expect(told(logRetention, group(inputs))).toEqual(
      failed("group: retentionInDays must be set: without it events are never deleted"),
    );
  });

  test("is undecided if it is not known, and ignores other types", () => {
    expect(told(logRetention, group({ retentionInDays: UNKNOWN }))).toEqual(
      undecided("group: retentionInDays is not known"),
    );
    expect(told(logRetention, key("key"))).toEqual(NOT_APPLICABLE);
  });
});

describe("encryption", () => {
  const logs = key("logs");

  test("passes with a key of the stack, known or not", () => {
    expect(told(logEncryption, logs, group({ kmsKeyId: idOf("logs") }))).toEqual(PASS);
    const first = resource(
      "aws:cloudwatch/logGroup:LogGroup",
      "group",
      { kmsKeyId: UNKNOWN },
      { refersTo: { kmsKeyId: [logs] } },
    );
    expect(told(logEncryption, logs, first)).toEqual(PASS);
  });

  test("fails with the AWS managed key, and cannot judge other keys", () => {
    expect(told(logEncryption, logs, group({}))).toEqual(
      failed("group: kmsKeyId must be a customer-managed key: without it AWS's own key is used"),
    );
    expect(told(logEncryption, logs, group({ kmsKeyId: UNKNOWN }))).toEqual(
      undecided("group: kmsKeyId names a key outside the stack, whose owner is not known"),
    );
    expect(told(logEncryption, logs)).toEqual(NOT_APPLICABLE);
  });
});
