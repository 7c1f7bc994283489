import * as cloudwatch from "@pulumi/aws/cloudwatch";
import type * as pulumi from "@pulumi/pulumi";
import { HEALTH_ALARMS, HEALTH_NAMESPACE } from "../model/monitoring/health";
import type { Plan } from "../model/plan";
import { Component, tagged } from "./component";
import { alarmOnSilence } from "./silence-alarm";

export interface HealthAlarmsArgs {
  readonly plan: Pick<Plan, "environment" | "prefix" | "tags">;
  readonly topicArn: pulumi.Input<string>;
  /** The alarms are created after these and deleted before them, so that a first `up` and a destroy raise none. */
  readonly after: readonly pulumi.Resource[];
}

const SUSTAINED = { evaluationPeriods: 3, treatMissingData: "missing" } as const;
/** Shorter, because CloudWatch looks back some more periods before it treats data as missing. */
const HEARTBEAT = { evaluationPeriods: 2, ...alarmOnSilence(10) } as const;

/** Alarms on the metrics of the health check. */
export class HealthAlarms extends Component {
  constructor(name: string, { plan, topicArn, after }: HealthAlarmsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:HealthAlarms", name, opts);
    for (const { key, metric, threshold, text, runbook } of HEALTH_ALARMS) {
      new cloudwatch.MetricAlarm(
        `${name}-${key}`,
        {
          name: `${plan.prefix}-${key}`,
          alarmDescription: `${text}. Runbook: ${runbook}`,
          namespace: HEALTH_NAMESPACE,
          metricName: metric,
          dimensions: { Environment: plan.environment },
          statistic: "Minimum",
          comparisonOperator: "GreaterThanOrEqualToThreshold",
          threshold,
          period: 60,
          ...(metric === "FailedChecks" ? HEARTBEAT : SUSTAINED),
          alarmActions: [topicArn],
          tags: tagged(plan.tags, `${plan.prefix}-${key}`),
        },
        this.child({ dependsOn: [...after] }),
      );
    }
    this.registerOutputs({});
  }
}
