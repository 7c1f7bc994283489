import { certificateLifetimes } from "../../../policy/keys/certificates";
import { failed, type Inputs, NOT_APPLICABLE, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";

const REQUEST = "tls:index/certRequest:CertRequest";
const request = (organization?: unknown) =>
  resource(REQUEST, "request", { subject: { commonName: "x", organization } });

const signed = (inputs: Inputs, extras = {}) =>
  resource(
    "tls:index/locallySignedCert:LocallySignedCert",
    "leaf",
    { certRequestPem: "somebody's", ...inputs },
    extras,
  );

describe.each([
  ["os:admin", 168],
  ["system:masters", 168],
  ["os:operator", 720],
  ["os:reader", 2160],
])("a certificate for %s", (organization, most) => {
  const tooLong = failed(`leaf: validityPeriodHours must be ${most} hours or less for ${organization}`);

  test("has a limited lifetime, according to its request", () => {
    const from = request(organization);
    const says = (hours: number) =>
      told(
        certificateLifetimes,
        from,
        signed({ certRequestPem: UNKNOWN, validityPeriodHours: hours }, { refersTo: { certRequestPem: [from] } }),
      );
    expect(says(most)).toEqual(PASS);
    expect(says(most + 1)).toEqual(tooLong);
  });
});

test("any other certificate lasts a year at most, and CAs are judged elsewhere", () => {
  expect(told(certificateLifetimes, signed({ validityPeriodHours: 8760 }))).toEqual(PASS);
  expect(told(certificateLifetimes, signed({ validityPeriodHours: 9000 }))).toEqual(
    failed("leaf: validityPeriodHours must be 8784 hours or less"),
  );
  expect(told(certificateLifetimes, signed({ validityPeriodHours: 87600, isCaCertificate: true }))).toEqual(
    NOT_APPLICABLE,
  );
  expect(told(certificateLifetimes, request("os:admin"))).toEqual(NOT_APPLICABLE);
});

test("certificates that sign themselves have the names in their subject", () => {
  const own = (organization: string, more = {}) =>
    resource("tls:index/selfSignedCert:SelfSignedCert", "own", {
      subject: { organization },
      validityPeriodHours: 1000,
      ...more,
    });
  expect(told(certificateLifetimes, own("example"))).toEqual(PASS);
  expect(told(certificateLifetimes, own("os:operator"))).toEqual(
    failed("own: validityPeriodHours must be 720 hours or less for os:operator"),
  );
  expect(told(certificateLifetimes, own("talos", { isCaCertificate: true }))).toEqual(NOT_APPLICABLE);
});
