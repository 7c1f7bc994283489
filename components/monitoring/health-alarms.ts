import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import { describeAlarm, sendsOk } from "../../model/monitoring/alarm-messages";
import {
  HEALTH_METRICS_NAMESPACE,
  type HealthAlarm,
  listHealthAlarms,
  planGatewayAlarms,
  planVpnCertificateAlarms,
} from "../../model/monitoring/health";
import type { Plan } from "../../model/plan";
import { Component, tagged } from "../component";
import type { WebLoadBalancer } from "../network/web-load-balancer";
import { buildMissingDataAlarmArgs } from "./missing-data-alarm";

export interface HealthAlarmsArgs {
  readonly plan: Pick<Plan, "access" | "account" | "environment" | "hasRepositories" | "prefix" | "tags">;
  readonly web?: readonly WebLoadBalancer[];
  readonly topicArn: pulumi.Input<string>;
  /**
   * The resources that the alarms depend on. The alarms are created after them and deleted before them, so that neither
   * a first `up` nor a destroy raises an alarm.
   */
  readonly after: readonly pulumi.Resource[];
}

type AlarmCondition = Omit<cloudwatch.MetricAlarmArgs, "name" | "alarmDescription" | "alarmActions" | "tags">;

/**
 * The settings of the `FailedChecks` alarm, which also fires when the cluster's health check stops reporting. The alarm
 * has only two evaluation periods, because CloudWatch itself adds a delay: it looks back over a few additional periods
 * before it treats data as missing.
 */
const HEARTBEAT_CONDITION = { evaluationPeriods: 2, ...buildMissingDataAlarmArgs(10) } as const;

/**
 * The alarm conditions for the number of healthy and unhealthy load balancer targets. Each node of a load balancer
 * reports its own count. The alarms use the maximum of the healthy counts and the minimum of the unhealthy counts, so
 * they fire only if all load balancer nodes see the problem.
 */
const TARGET_CONDITIONS = {
  // Missing data raises this alarm, because a target group without targets publishes no metric.
  HealthyHostCount: { statistic: "Maximum", comparisonOperator: "LessThanThreshold", treatMissingData: "breaching" },
  UnHealthyHostCount: { comparisonOperator: "GreaterThanOrEqualToThreshold", treatMissingData: "notBreaching" },
} as const;

/**
 * CloudWatch alarms on the metrics of the cluster's health check, on the gateways' targets, and on the expiry of
 * certificates in ACM.
 */
export class HealthAlarms extends Component {
  constructor(
    name: string,
    { plan, web = [], topicArn, after }: HealthAlarmsArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("palisade:aws:HealthAlarms", name, opts);
    const createAlarm = ({ key }: Pick<HealthAlarm, "key">, condition: AlarmCondition): cloudwatch.MetricAlarm =>
      new cloudwatch.MetricAlarm(
        `${name}-${key}`,
        {
          name: `${plan.prefix}-${key}`,
          alarmDescription: describeAlarm(plan, key),
          statistic: "Minimum",
          ...condition,
          alarmActions: [topicArn],
          ...(sendsOk(key) && { okActions: [topicArn] }),
          tags: tagged(plan.tags, `${plan.prefix}-${key}`),
        },
        this.child({ dependsOn: [...after] }),
      );
    for (const alarm of listHealthAlarms(plan)) {
      const { metric, threshold, minutes = 3, withinMinutes } = alarm;
      createAlarm(alarm, {
        namespace: HEALTH_METRICS_NAMESPACE,
        metricName: metric,
        dimensions: { Environment: plan.environment },
        comparisonOperator: "GreaterThanOrEqualToThreshold",
        threshold,
        period: 60,
        ...(metric === "FailedChecks"
          ? HEARTBEAT_CONDITION
          : { evaluationPeriods: withinMinutes ?? minutes, treatMissingData: "missing" }),
        ...(withinMinutes !== undefined && { datapointsToAlarm: minutes }),
      });
    }
    for (const { kind, metricDimensions: dimensions } of web) {
      for (const alarm of planGatewayAlarms(kind)) {
        const metric = { namespace: "AWS/NetworkELB", metricName: alarm.metric, dimensions };
        createAlarm(alarm, {
          ...metric,
          threshold: 1,
          period: 60,
          evaluationPeriods: 3,
          ...TARGET_CONDITIONS[alarm.metric],
        });
      }
    }
    for (const alarm of planVpnCertificateAlarms(plan.access)) {
      createAlarm(alarm, {
        namespace: "AWS/CertificateManager",
        metricName: "DaysToExpiry",
        dimensions: { CertificateArn: alarm.certificateArn },
        comparisonOperator: "LessThanThreshold",
        threshold: alarm.days,
        // The period is one day, because ACM publishes `DaysToExpiry` only twice a day. Missing data is ignored, so
        // that the alarm stays raised when ACM stops publishing the metric for an expired certificate.
        period: 86_400,
        evaluationPeriods: 1,
        treatMissingData: "ignore",
      });
    }
    this.registerOutputs({});
  }
}
