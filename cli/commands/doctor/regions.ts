/** Implements the `doctor` check that the account can use each region in which `up` creates resources. */
import { CloudWatchLogs } from "@aws-sdk/client-cloudwatch-logs";
import { describeHowToDisablePart } from "../../../config/schema/optional-parts";
import type { Plan } from "../../../model/plan";
import { isAwsErrorOfKind } from "../../../operations/aws-error";
import { createRetryingAwsClient } from "../../lib/aws/client";
import { collectDoctorResults, type DoctorResults, toDoctorResults } from "./result";

/**
 * Checks that the account can use each region in which `up` creates resources, by making one call to CloudWatch Logs in
 * that region. CloudWatch Logs is used because Control Tower's Region deny control blocks it, as it blocks EventBridge.
 * A call to KMS or STS would not detect that control, because those services are exempt from it.
 */
export function checkRegionAccess({ account, audit, storage }: Plan): Promise<DoctorResults> {
  const signInFix =
    audit.trail.mode === "own"
      ? "set logs.trail to { mode: own, signInAlarms: true }"
      : describeHowToDisablePart("sign-in-forwarding");
  const uses = [
    { region: account.region, fix: "change account.region" },
    ...storage.replicas.map(({ region }) => ({ region, fix: "remove it from account.backupRegions" })),
    ...audit.forwardings
      .filter(({ rule }) => rule.key === "account-sign-in-forwarding")
      .map(({ region }) => ({ region, fix: signInFix })),
  ];
  const tried = uses.map(async ({ region, fix }) => {
    try {
      await createRetryingAwsClient(CloudWatchLogs, { region }).describeLogGroups({ limit: 1 });
      return [];
    } catch (error) {
      if (isAwsErrorOfKind(error, "denied") && error.isDeniedByScp) {
        return toDoctorResults(
          "fail",
          `a service control policy denies calls in ${region}; have the region allowed, or ${fix}`,
        );
      }
      // `doctor` has already verified these credentials with STS. So if a region rejects them, that region isn't
      // enabled for the account.
      if (!isAwsErrorOfKind(error, "credentials")) throw error;
      return toDoctorResults("fail", `${region} rejects the credentials; enable the region for the account, or ${fix}`);
    }
  });
  return collectDoctorResults(
    tried,
    `the account can use ${[...new Set(uses.map(({ region }) => region))].join(", ")}`,
  );
}
