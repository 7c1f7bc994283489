/** Functions, alarms, the dashboard and scheduled snapshots. They go into policies with room: a role can have ten. */
import type { StackConfig } from "../../config/schema/schema";
import { FUNCTIONS, functionArn, JOBS } from "../arns";
import { arn, physicalName } from "../names";
import { calledIn, type Grant, granting, limitToNew, made, own } from "./grant";

const grant = granting((service) => (service === "dlm" ? "incidents" : "stores"));

export function functionGrants(config: StackConfig): readonly Grant[] {
  const schedules = arn(config, "dlm", "policy/*");
  return [
    grant(
      "Functions",
      "lambda",
      "AddPermission CreateFunction DeleteFunction GetFunction GetFunctionCodeSigningConfig GetPolicy InvokeFunction ListTags ListVersionsByFunction RemovePermission TagResource UntagResource UpdateFunctionCode UpdateFunctionConfiguration",
      FUNCTIONS.map((key) => functionArn(config, key)),
    ),
    // The provider always sends a qualifier, and Lambda authorizes such a call against the qualified ARN.
    grant("InvokeLatest", "lambda", "InvokeFunction", `${functionArn(config, "reconcile")}:$LATEST`),
    grant(
      "Alarms",
      "cloudwatch",
      "DeleteAlarms DescribeAlarms ListTagsForResource PutMetricAlarm TagResource UntagResource",
      [...JOBS, "alert-*"].map((key) => arn(config, "cloudwatch", `alarm:${physicalName(config, key)}`)),
    ),
    // A dashboard's ARN has no region.
    grant(
      "Dashboard",
      "cloudwatch",
      "DeleteDashboards GetDashboard PutDashboard",
      arn(config, "cloudwatch", `dashboard/${physicalName(config)}`, ""),
      calledIn([config.account.region]),
    ),
    grant(
      "ScheduleMake",
      "dlm",
      "CreateLifecyclePolicy",
      "*",
      made(config, { "aws:RequestedRegion": config.account.region }),
    ),
    grant("ScheduleTagMade", "dlm", "TagResource", "*", limitToNew(config, [config.account.region])),
    grant(
      "Schedules",
      "dlm",
      "DeleteLifecyclePolicy GetLifecyclePolicy TagResource UntagResource UpdateLifecyclePolicy",
      schedules,
      own(config),
    ),
  ];
}
