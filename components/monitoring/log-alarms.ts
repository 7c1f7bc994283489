import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import type { LogAlarmPlan } from "../../model/monitoring/log-alarms";
import { Component, tagged } from "../component";
import { buildMissingDataAlarmArgs } from "./missing-data-alarm";

export interface LogAlarmsArgs {
  readonly alarms: readonly LogAlarmPlan[];
  readonly topicArn: pulumi.Input<string>;
  /**
   * The resources that send the logs. The alarm on missing logs depends on these resources, so that it is created after
   * them and deleted before them.
   */
  readonly sources?: readonly pulumi.Resource[];
  readonly tags: Readonly<Record<string, string>>;
}

export const ANY_EVENT_CONDITION = {
  comparisonOperator: "GreaterThanThreshold",
  period: 300,
  treatMissingData: "notBreaching",
} as const;
const NO_EVENT_CONDITION = {
  comparisonOperator: "LessThanOrEqualToThreshold",
  period: 3600,
  ...buildMissingDataAlarmArgs(60),
} as const;

/**
 * CloudWatch alarms on the number of events that reach a log group. They need no metric filter, because CloudWatch
 * publishes `IncomingLogEvents` by itself.
 */
export class LogAlarms extends Component {
  constructor(
    name: string,
    { alarms, topicArn, sources = [], tags }: LogAlarmsArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("palisade:aws:LogAlarms", name, opts);
    for (const alarm of alarms) {
      new cloudwatch.MetricAlarm(
        `${name}-${alarm.key}`,
        {
          name: alarm.name,
          alarmDescription: alarm.text,
          namespace: "AWS/Logs",
          metricName: "IncomingLogEvents",
          dimensions: { LogGroupName: alarm.logGroup },
          statistic: "Sum",
          threshold: 0,
          evaluationPeriods: 1,
          ...(alarm.key === "alert-silence" ? NO_EVENT_CONDITION : ANY_EVENT_CONDITION),
          alarmActions: [topicArn],
          tags: tagged(tags, alarm.name),
        },
        this.child(alarm.key === "alert-silence" ? { dependsOn: [...sources] } : {}),
      );
    }
    this.registerOutputs({});
  }
}
