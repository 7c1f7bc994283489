/** The causes that no mock of a service produces. test/e2e/package checks the others in every command. */
import { diagnoseAwsFailure } from "../../operations/aws-failure";

it.each([
  [{ name: "CredentialsProviderError", message: "Token is expired. To refresh this SSO session" }, "have expired"],
  [{ name: "CredentialsProviderError", message: "but no MFA code callback was provided" }, "asks for an MFA code"],
  [{ name: "InvalidSignatureException", message: "Signature expired: 2026" }, "clock"],
  [{ name: "AuthFailure" }, "has enabled the region"],
  [{ name: "AccessDenied", message: "with an explicit deny in a service control policy" }, "organization"],
  [{ name: "SubscriptionRequiredException" }, "Free plan"],
  [{ name: "RequestLimitExceeded" }, "AWS throttled ec2:DescribeImages"],
  [{ name: "AggregateError", code: "ECONNREFUSED" }, "network connection"],
  [{ name: "Error", code: "ENOTFOUND" }, "network connection"],
])("%j: %s", (error, expected) => {
  const { cause, next } = diagnoseAwsFailure("ec2:DescribeImages", error);
  expect(`${cause}; ${next}`).toContain(expected);
});

it("never quotes AWS' message, which may repeat a secret", () => {
  expect(JSON.stringify(diagnoseAwsFailure("s3:PutObject", new Error("bad value hunter2")))).not.toContain("hunter2");
});
