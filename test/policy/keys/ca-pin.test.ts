import { caFingerprintPinnedPolicy } from "../../../policy/backups/job-policies";
import {
  createEnvironmentResource,
  createResource,
  type FixtureProperties,
  getPolicyReport,
  NOT_APPLICABLE_REPORT,
  PASSED_REPORT,
  toFailedReport,
  toUndecidedReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { lambda, nightly } from "../schedules-fixture";

const FINGERPRINT = Array.from({ length: 32 }, () => "AB").join(":");
const stack = (outputs: FixtureProperties = { caFingerprints: [FINGERPRINT] }) =>
  createResource("pulumi:pulumi:Stack", "stack", {}, { outputs });
const monitor = (variables: FixtureProperties, ...others: readonly ReturnType<typeof stack>[]) =>
  getPolicyReport(
    caFingerprintPinnedPolicy,
    createEnvironmentResource(),
    lambda("certificate-monitor", variables),
    ...nightly(),
    ...others,
  );

describe("the CA pin", () => {
  test("passes if the stack exports the fingerprint and the monitor has it", () => {
    expect(monitor({ CA_FINGERPRINTS: FINGERPRINT }, stack())).toEqual(PASSED_REPORT);
    const plain = FINGERPRINT.replaceAll(":", "").toLowerCase();
    expect(monitor({ CA_FINGERPRINTS: `${plain}, ${FINGERPRINT}` }, stack())).toEqual(PASSED_REPORT);
    // Before the authority is made.
    expect(monitor({ CA_FINGERPRINTS: UNKNOWN_STRING }, stack())).toEqual(PASSED_REPORT);
  });

  test("fails without either; another rule reports a missing monitor", () => {
    expect(monitor({ CA_FINGERPRINTS: FINGERPRINT }, stack({ vpcId: "vpc-1" }))).toEqual(
      toFailedReport("nightly: the stack has no output with the fingerprints of the cluster's CAs"),
    );
    expect(monitor({}, stack())).toEqual(
      toFailedReport("nightly: the job that monitors the CA certificates has no environment variable CA_FINGERPRINTS"),
    );
    expect(monitor({ CA_FINGERPRINTS: "AB:CD" }, stack())).toEqual(
      toFailedReport("nightly: CA_FINGERPRINTS must list SHA-256 fingerprints"),
    );
    expect(getPolicyReport(caFingerprintPinnedPolicy, createEnvironmentResource(), stack())).toEqual(
      NOT_APPLICABLE_REPORT,
    );
  });

  test("is undecided if the variables are not known, and evaluates nothing without a cluster", () => {
    const hidden = lambda("certificate-monitor", {}, { environment: UNKNOWN_STRING });
    expect(
      getPolicyReport(caFingerprintPinnedPolicy, createEnvironmentResource(), hidden, ...nightly(), stack()),
    ).toEqual(toUndecidedReport("nightly: CA_FINGERPRINTS is not known"));
    expect(getPolicyReport(caFingerprintPinnedPolicy, stack())).toEqual(NOT_APPLICABLE_REPORT);
  });
});
