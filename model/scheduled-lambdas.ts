/** Plans the Lambda functions that run on a schedule. Each has its own IAM role, log group and CloudWatch alarm. */
import { NEW_ACCOUNT_LAMBDA_MAX_MEMORY_MIB } from "../config/schema/backups-schema";
import type { StackConfig } from "../config/schema/schema";
import { getLambdaFunctionName, type ScheduledLambdaShortName } from "./arns";
import { describeAlarm } from "./monitoring/alarm-messages";
import { buildArn } from "./names";

interface ScheduledLambdaSettings {
  readonly description: string;
  /** The name of the Lambda handler's export in operations/lambda/index.ts. */
  readonly handler: string;
  readonly schedule: string;
  readonly variables: Readonly<Record<string, string>>;
  /** The Lambda function's memory. The default is the amount that even a new AWS account allows. */
  readonly memoryMiB?: number;
  readonly diskMiB?: number;
  /**
   * The job's alarm. With `overdueHours`, it is raised when no run has succeeded for that long. Otherwise it is raised
   * when a run fails.
   */
  readonly alarm?: { readonly overdueHours: number };
}

export interface ScheduledLambdaPlan extends Omit<ScheduledLambdaSettings, "alarm"> {
  readonly key: ScheduledLambdaShortName;
  readonly name: string;
  readonly ruleArn: string;
  readonly memoryMiB: number;
  readonly alarm: { readonly text: string; readonly overdueHours?: number };
}

/** Plans a scheduled Lambda function from its settings. */
export function planScheduledLambda(
  config: StackConfig,
  key: ScheduledLambdaShortName,
  settings: ScheduledLambdaSettings,
): ScheduledLambdaPlan {
  const name = getLambdaFunctionName(config, key);
  const { alarm } = settings;
  const text = describeAlarm(config, key, alarm && `None has succeeded for at least ${alarm.overdueHours} hours`);
  const ruleArn = buildArn(config, "events", `rule/${name}`);
  return {
    memoryMiB: NEW_ACCOUNT_LAMBDA_MAX_MEMORY_MIB,
    ...settings,
    key,
    name,
    ruleArn,
    alarm: { ...alarm, text },
  };
}
