import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import { sendsOk } from "../../model/monitoring/alarm-messages";
import type { LogAlarmPlan } from "../../model/monitoring/log-alarms";
import { Component, tagged } from "../component";
import { buildMissingDataAlarmArgs } from "./missing-data-alarm";

export interface LogAlarmsArgs {
  readonly alarms: readonly LogAlarmPlan[];
  readonly topicArn: pulumi.Input<string>;
  /** Name of the log group of Kubernetes' audit log, for the alarms that have a pattern. */
  readonly auditLogGroupName?: pulumi.Input<string> | undefined;
  /**
   * The resources that send the logs. The alarm on missing logs depends on these resources, so that it is created after
   * them and deleted before them.
   */
  readonly sources?: readonly pulumi.Resource[];
  readonly tags: Readonly<Record<string, string>>;
}

const ANY_EVENT_CONDITION = {
  comparisonOperator: "GreaterThanThreshold",
  period: 300,
  evaluationPeriods: 1,
  treatMissingData: "notBreaching",
} as const;
/**
 * The hour is made of short periods, because CloudWatch looks back over about two more before it treats data as
 * missing. With one period of an hour, the alarm would fire after three.
 */
const NO_EVENT_CONDITION = {
  comparisonOperator: "LessThanOrEqualToThreshold",
  period: 300,
  evaluationPeriods: 12,
  ...buildMissingDataAlarmArgs(60),
} as const;

export interface MetricFilterAlarmArgs extends Pick<LogAlarmsArgs, "topicArn" | "tags"> {
  readonly alarm: Pick<LogAlarmPlan, "name" | "text">;
  readonly pattern: string;
  readonly logGroupName: pulumi.Input<string>;
  /** The CloudWatch namespace of the metric. */
  readonly namespace: string;
}

/** Creates a metric filter on a log group, and an alarm on its first match. */
export function createMetricFilterAlarm(
  name: string,
  { alarm, pattern, logGroupName, namespace, topicArn, tags }: MetricFilterAlarmArgs,
  opts: pulumi.CustomResourceOptions,
): void {
  new cloudwatch.LogMetricFilter(
    name,
    { name: alarm.name, logGroupName, pattern, metricTransformation: { namespace, name: alarm.name, value: "1" } },
    opts,
  );
  new cloudwatch.MetricAlarm(
    name,
    {
      name: alarm.name,
      alarmDescription: alarm.text,
      namespace,
      metricName: alarm.name,
      statistic: "Sum",
      threshold: 0,
      ...ANY_EVENT_CONDITION,
      alarmActions: [topicArn],
      tags: tagged(tags, alarm.name),
    },
    opts,
  );
}

/**
 * CloudWatch alarms on the number of events that reach a log group. Only those with a pattern need a metric filter,
 * because CloudWatch publishes `IncomingLogEvents` by itself.
 */
export class LogAlarms extends Component {
  constructor(
    name: string,
    { alarms, topicArn, auditLogGroupName, sources = [], tags }: LogAlarmsArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("palisade:aws:LogAlarms", name, opts);
    for (const alarm of alarms) {
      const { pattern } = alarm;
      if (pattern !== undefined) {
        const logGroupName = auditLogGroupName ?? alarm.logGroup;
        // The filter waits for the add-ons, so that it doesn't count most writes of the first deployment.
        createMetricFilterAlarm(
          `${name}-${alarm.key}`,
          { alarm, pattern, logGroupName, namespace: "Palisade/Kubernetes", topicArn, tags },
          this.child({ dependsOn: [...sources] }),
        );
        continue;
      }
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
          ...(alarm.key === "alert-silence" ? NO_EVENT_CONDITION : ANY_EVENT_CONDITION),
          alarmActions: [topicArn],
          ...(sendsOk(alarm.key) && { okActions: [topicArn] }),
          tags: tagged(tags, alarm.name),
        },
        this.child(alarm.key === "alert-silence" ? { dependsOn: [...sources] } : {}),
      );
    }
    this.registerOutputs({});
  }
}
