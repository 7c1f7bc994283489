import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import type { SignInAlarmPlan } from "../../model/monitoring/sign-in-alarms";
import { Component, tagged } from "../component";
import { ANY_EVENT_CONDITION } from "./log-alarms";

export interface SignInAlarmsArgs {
  readonly alarms: readonly SignInAlarmPlan[];
  /** Name of the trail's log group. */
  readonly logGroupName: pulumi.Input<string>;
  readonly topicArn: pulumi.Input<string>;
  readonly tags: Readonly<Record<string, string>>;
}

const METRIC_NAMESPACE = "Palisade/CloudTrail";

/** Metric filters on the trail's log group, each with an alarm on its first match. */
export class SignInAlarms extends Component {
  constructor(name: string, args: SignInAlarmsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:SignInAlarms", name, opts);
    for (const alarm of args.alarms) {
      new cloudwatch.LogMetricFilter(
        `${name}-${alarm.key}`,
        {
          name: alarm.name,
          logGroupName: args.logGroupName,
          pattern: alarm.pattern,
          metricTransformation: { namespace: METRIC_NAMESPACE, name: alarm.name, value: "1" },
        },
        this.child(),
      );
      new cloudwatch.MetricAlarm(
        `${name}-${alarm.key}`,
        {
          name: alarm.name,
          alarmDescription: alarm.text,
          namespace: METRIC_NAMESPACE,
          metricName: alarm.name,
          statistic: "Sum",
          threshold: 0,
          evaluationPeriods: 1,
          ...ANY_EVENT_CONDITION,
          alarmActions: [args.topicArn],
          tags: tagged(args.tags, alarm.name),
        },
        this.child(),
      );
    }
    this.registerOutputs({});
  }
}
