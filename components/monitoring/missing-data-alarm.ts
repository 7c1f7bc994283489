import type * as cloudwatch from "@pulumi/aws/cloudwatch";

/**
 * Returns the settings of a CloudWatch alarm that fires when data is missing. The periods before the alarm's creation
 * have no data, so without a warm-up it would fire at once. CloudWatch starts to evaluate it after `warmUpMinutes`, or
 * as soon as it has data for all of its periods.
 */
export function buildMissingDataAlarmArgs(
  warmUpMinutes: number,
): Pick<cloudwatch.MetricAlarmArgs, "treatMissingData" | "warmUpConfiguration"> {
  return { treatMissingData: "breaching", warmUpConfiguration: { warmUpPeriodDurationInMinutes: warmUpMinutes } };
}
