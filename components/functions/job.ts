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
  /** Variables that the plan can't know. */
  readonly variables?: Readonly<Record<string, pulumi.Input<string>>>;
  /** Without it, the job has no alarm. */
  readonly alarmTopicArn: pulumi.Input<string> | undefined;
  /** Schedule and alarm wait for these: a `rate()` first fires when it is created, and missing data can raise the alarm. */
  readonly after?: readonly pulumi.Resource[];
}

/** The most that Lambda allows. */
const TIMEOUT_SECONDS = 900;
const HOUR = 3600;

/** A function with its schedule and its alarm. */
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
        // Lambda reports 0 or 1 for each run. So a minimum above 0, or no data, means that no run succeeded in that hour.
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

export interface JobSurroundings extends Foundation {
  readonly alarmTopicArn: JobArgs["alarmTopicArn"];
  readonly kubernetes: KubernetesProvider;
}

/** `files` go into the function's code, beside the bundle. */
export function buildJobArgs(base: JobSurroundings, job: JobPlan, files?: pulumi.asset.AssetMap): JobArgs {
  return {
    ...buildFunctionSetting(base, job.key, files),
    job,
    // It is registered when the Kubernetes API answers.
    after: [base.kubernetes.provider],
    alarmTopicArn: base.alarmTopicArn,
  };
}
