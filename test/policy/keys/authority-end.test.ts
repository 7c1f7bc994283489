import { generateKeyPairSync } from "node:crypto";
import { authorityWatch } from "../../../policy/backups/scheduled-work";
import { authorityEnd } from "../../../policy/keys/certificates";
import { certificateOf } from "../../support/policy/certificates";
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
import { carried, changed, hardened } from "../../support/policy/machine-config-fixture";
import { base64 } from "../../support/policy/private-keys";
import { lambda, nightly } from "../schedules-fixture";

describe("the life of an authority", () => {
  const made = (inputs: Inputs) =>
    told(authorityEnd, resource("tls:index/selfSignedCert:SelfSignedCert", "ca", { isCaCertificate: true, ...inputs }));

  test("is ten years at most if the program creates it", () => {
    expect(made({ validityPeriodHours: 87_600 })).toEqual(PASS);
    const tooLong = failed("ca: validityPeriodHours must be 10 years or less");
    expect(made({ validityPeriodHours: 100_000 })).toEqual(tooLong);
    expect(made({})).toEqual(tooLong);
    expect(made({ validityPeriodHours: UNKNOWN })).toEqual(undecided("ca: validityPeriodHours is not known"));
    expect(made({ isCaCertificate: false, validityPeriodHours: 100_000 })).toEqual(NOT_APPLICABLE);
  });

  test("is ten years at most in a machine configuration", () => {
    const { publicKey } = generateKeyPairSync("ed25519");
    const node = (certificate: string) =>
      told(authorityEnd, carried(changed(hardened("1.13"), ["", "machine/ca/crt", base64(certificate)])));
    expect(node(certificateOf(publicKey))).toEqual(PASS);
    expect(node(certificateOf(publicKey, [], "44"))).toEqual(
      failed("machine-configs: node: machine.ca.crt has a certificate that is valid for more than 10 years"),
    );
  });
});

describe("the watch over an authority", () => {
  const monitor = (variables: Inputs) =>
    told(authorityWatch, environment(), lambda("certificate-monitor", variables), ...nightly());

  test("begins 30 days before the end, or earlier", () => {
    expect(monitor({ WARNING_DAYS: "30" })).toEqual(PASS);
    expect(monitor({ EXPIRY_THRESHOLD_DAYS: 60 })).toEqual(PASS);
  });

  test("fails if it begins later; another rule reports a missing one", () => {
    expect(monitor({ WARNING_DAYS: "7" })).toEqual(failed("nightly: WARNING_DAYS must be 30 or more"));
    expect(monitor({ WARNING_DAYS: "soon" })).toEqual(failed("nightly: WARNING_DAYS must be 30 or more"));
    expect(monitor({})).toEqual(failed("nightly: must have WARNING_DAYS"));
    expect(told(authorityWatch, environment())).toEqual(NOT_APPLICABLE);
  });

  test("is undecided if the days are not known, and judges nothing without a cluster", () => {
    expect(monitor({ WARNING_DAYS: UNKNOWN })).toEqual(undecided("nightly: WARNING_DAYS is not known"));
    const hidden = lambda("certificate-monitor", {}, { environment: UNKNOWN });
    expect(told(authorityWatch, environment(), hidden, ...nightly())).toEqual(
      undecided("nightly: WARNING_DAYS is not known"),
    );
    expect(told(authorityWatch, lambda("reports"), ...nightly())).toEqual(NOT_APPLICABLE);
  });
});
