import * as cloudwatch from "@pulumi/aws/cloudwatch";
import * as lambda from "@pulumi/aws/lambda";
import type * as pulumi from "@pulumi/pulumi";
import type { JobPlan } from "../../model/jobs";
import { Component, tagged } from "../component";
import type { Foundation } from "../foundation";
import type { KubernetesProvider } from "../kubernetes/kubernetes-provider";
import { alarmOnSilence } from "../monitoring/silence-alarm";
import { buildFunctionSetting, callOnEvents, type FunctionSetting, functionInputs } from "./management-function";

export interface JobArgs extends FunctionSetting {
  readonly job: JobPlan;
  /** Environment variables of the Lambda function whose values the plan can't know. */
  readonly variables?: Readonly<Record<string, pulumi.Input<string>>>;
  /** ARN of the SNS topic for the job's alarm. If it is undefined, the job has no alarm. */
  readonly alarmTopicArn: pulumi.Input<string> | undefined;
  /**
   * Resources that the job's schedule and alarm wait for, because a `rate()` schedule first fires when it is created,
   * and missing data can raise the alarm.
   */
  readonly after?: readonly pulumi.Resource[];
}

/** The longest timeout that AWS Lambda allows. */
const TIMEOUT_SECONDS = 900;
const HOUR = 3600;

/** A Lambda function that runs on a schedule, with its EventBridge rule and its CloudWatch alarm. */
export class Job extends Component {
  readonly function: lambda.Function;

  constructor(name: string, args: JobArgs, opts?: pulumi.ComponentResourceOptions) {
    super("palisade:aws:Job", name, opts);
    const { job, tags } = args;
    const work = new lambda.Function(
      name,
      {
        ...functionInputs(args),
        name: job.name,
        description: job.description,
        handler: `index.${job.handler}`,
        memorySize: job.memoryMiB,
        timeout: TIMEOUT_SECONDS,
        ...(job.diskMiB === undefined ? {} : { ephemeralStorage: { size: job.diskMiB } }),
        environment: { variables: { ...job.variables, ...args.variables } },
        tags: tagged(tags, job.name, { "palisade:purpose": job.key }),
      },
      this.child({ dependsOn: [...args.rolePolicies] }),
    );
    this.function = work;
    const rule = {
      name: job.name,
      arn: job.ruleArn,
      description: job.description,
      when: { scheduleExpression: job.schedule },
    };
    const whenReady = this.child({ dependsOn: [work, ...(args.after ?? [])] });
    callOnEvents(name, { rule, target: work, targetId: job.key, tags }, whenReady);
    this.registerOutputs({});
    if (args.alarmTopicArn === undefined) return;
    const { text, overdueHours } = job.alarm;
    const topics = [args.alarmTopicArn];
    new cloudwatch.MetricAlarm(
      name,
      {
        name: job.name,
        alarmDescription: text,
        namespace: "AWS/Lambda",
        metricName: "Errors",
        dimensions: { FunctionName: job.name },
        comparisonOperator: "GreaterThanThreshold",
        threshold: 0,
        period: HOUR,
        alarmActions: topics,
        // Lambda's `Errors` metric is 0 or 1 for each run. So a minimum above 0, or no data, means that no run
        // succeeded in that hour.
        ...(overdueHours === undefined
          ? { statistic: "Maximum", evaluationPeriods: 1, treatMissingData: "notBreaching" }
          : {
              statistic: "Minimum",
              evaluationPeriods: overdueHours,
              ...alarmOnSilence(overdueHours * 60),
              okActions: topics,
            }),
        tags: tagged(tags, job.name),
      },
      whenReady,
    );
  }
}

/** The parts of the environment that a scheduled job needs. */
export interface JobSurroundings extends Foundation {
  readonly alarmTopicArn: JobArgs["alarmTopicArn"];
  readonly kubernetes: KubernetesProvider;
}

/**
 * Builds the arguments of a `ScheduledLambdaJob`. `files` are added to the Lambda function's archive, beside the
 * bundled code.
 */
export function buildJobArgs(base: JobSurroundings, job: JobPlan, files?: pulumi.asset.AssetMap): JobArgs {
  return {
    ...buildFunctionSetting(base, job.key, files),
    job,
    // The job's schedule waits for the Kubernetes provider, which is registered only when the Kubernetes API answers.
    after: [base.kubernetes.provider],
    alarmTopicArn: base.alarmTopicArn,
  };
}
