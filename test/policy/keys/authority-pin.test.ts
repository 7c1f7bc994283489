import { authorityPin } from "../../../policy/backups/scheduled-work";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { lambda, nightly } from "../schedules-fixture";

const FINGERPRINT = Array.from({ length: 32 }, () => "AB").join(":");
const stack = (outputs: Inputs = { caFingerprints: [FINGERPRINT] }) =>
  resource("pulumi:pulumi:Stack", "stack", {}, { outputs });
const monitor = (variables: Inputs, ...others: readonly ReturnType<typeof stack>[]) =>
  told(authorityPin, environment(), lambda("certificate-monitor", variables), ...nightly(), ...others);

describe("authority-pin", () => {
  test("passes if the stack exports the fingerprint and the monitor has it", () => {
    expect(monitor({ CA_FINGERPRINTS: FINGERPRINT }, stack())).toEqual(PASS);
    const plain = FINGERPRINT.replaceAll(":", "").toLowerCase();
    expect(monitor({ CA_FINGERPRINTS: `${plain}, ${FINGERPRINT}` }, stack())).toEqual(PASS);
    // Before the authority is made.
    expect(monitor({ CA_FINGERPRINTS: UNKNOWN }, stack())).toEqual(PASS);
  });

  test("fails without either; another rule reports a missing monitor", () => {
    expect(monitor({ CA_FINGERPRINTS: FINGERPRINT }, stack({ vpcId: "vpc-1" }))).toEqual(
      failed("environment: the stack must have the fingerprint as an output"),
    );
    expect(monitor({}, stack())).toEqual(failed("nightly: must have CA_FINGERPRINTS"));
    expect(monitor({ CA_FINGERPRINTS: "AB:CD" }, stack())).toEqual(
      failed("nightly: CA_FINGERPRINTS must list SHA-256 fingerprints"),
    );
    expect(told(authorityPin, environment(), stack())).toEqual(NOT_APPLICABLE);
  });

  test("is undecided if the variables are not known, and judges nothing without a cluster", () => {
    const hidden = lambda("certificate-monitor", {}, { environment: UNKNOWN });
    expect(told(authorityPin, environment(), hidden, ...nightly(), stack())).toEqual(
      undecided("nightly: CA_FINGERPRINTS is not known"),
    );
    expect(told(authorityPin, stack())).toEqual(NOT_APPLICABLE);
  });
});
