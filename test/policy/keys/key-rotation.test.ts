import { keyRotation } from "../../../policy/keys/kms-keys";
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

const judged = (inputs: Inputs, type = "aws:kms/key:Key") => told(keyRotation, resource(type, "made", inputs));
const rotated = { enableKeyRotation: true };
const PAIR = "enableKeyRotation must be left out: KMS cannot rotate such a key";

describe("key-rotation", () => {
  test.each<[string, Inputs]>([
    ["a key that rotates, with AWS's own window", rotated],
    ["the longest window", { ...rotated, deletionWindowInDays: 30 }],
    ["a shorter rotation", { ...rotated, rotationPeriodInDays: 90 }],
    ["the symmetric kind by its name", { ...rotated, customerMasterKeySpec: "SYMMETRIC_DEFAULT" }],
    ["a pair of keys", { customerMasterKeySpec: "ECC_NIST_P256", keyUsage: "SIGN_VERIFY" }],
    ["a key for MACs, with rotation off", { customerMasterKeySpec: "HMAC_256", enableKeyRotation: false }],
    ["a key in an HSM of one's own", { customKeyStoreId: "cks-1" }],
  ])("passes for %s", (_, inputs) => {
    expect(judged(inputs)).toEqual(PASS);
  });

  test.each<[Inputs, string]>([
    [{}, "enableKeyRotation must be true"],
    [{ enableKeyRotation: false }, "enableKeyRotation must be true"],
    [{ ...rotated, rotationPeriodInDays: 366 }, "rotationPeriodInDays must be 365 or less"],
    [{ ...rotated, deletionWindowInDays: 29 }, "deletionWindowInDays must be 30"],
    [{ ...rotated, customerMasterKeySpec: "RSA_4096" }, PAIR],
    [{ ...rotated, customKeyStoreId: "cks-1" }, PAIR],
  ])("fails for %j", (inputs, message) => {
    expect(judged(inputs)).toEqual(failed(`made: ${message}`));
  });

  test("checks only the deletion window of a replica", () => {
    const type = "aws:kms/replicaKey:ReplicaKey";
    expect(judged({}, type)).toEqual(PASS);
    expect(judged({ deletionWindowInDays: 7 }, type)).toEqual(failed("made: deletionWindowInDays must be 30"));
  });

  test.each<[Inputs, string]>([
    [{ enableKeyRotation: UNKNOWN }, "enableKeyRotation is not known"],
    [{ ...rotated, rotationPeriodInDays: UNKNOWN }, "rotationPeriodInDays is not known"],
    [{ ...rotated, deletionWindowInDays: UNKNOWN }, "deletionWindowInDays is not known"],
  ])("cannot judge %j", (inputs, message) => {
    expect(judged(inputs)).toEqual(undecided(`made: ${message}`));
  });

  test("ignores aliases", () => {
    expect(judged({}, "aws:kms/alias:Alias")).toEqual(NOT_APPLICABLE);
  });
});
