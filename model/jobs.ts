/** Functions that run on a schedule, each with a role, a log group and an alarm of the same name. */
import { NEW_ACCOUNT_MEMORY_MIB } from "../config/schema/backups-schema";
import type { StackConfig } from "../config/schema/schema";
import { functionName, type JobKey, logGroupName } from "./arns";
import { arn } from "./names";

interface JobSettings {
  readonly description: string;
  /** Its export in operations/lambda/index.ts. */
  readonly handler: string;
  readonly schedule: string;
  readonly variables: Readonly<Record<string, string>>;
  /** By default, as much as every account allows. */
  readonly memoryMiB?: number;
  readonly diskMiB?: number;
  /** With `overdueHours`, the alarm is raised when no run has succeeded for so long. Otherwise when a run fails. */
  readonly alarm: { readonly text: string; readonly overdueHours?: number };
}

export interface JobPlan extends JobSettings {
  readonly key: JobKey;
  readonly name: string;
  readonly ruleArn: string;
  readonly memoryMiB: number;
}

export function planJob(config: StackConfig, key: JobKey, settings: JobSettings): JobPlan {
  const name = functionName(config, key);
  const text = `${settings.alarm.text}. The log group ${logGroupName(config, key)} has the reason.`;
  const ruleArn = arn(config, "events", `rule/${name}`);
  return { memoryMiB: NEW_ACCOUNT_MEMORY_MIB, ...settings, key, name, ruleArn, alarm: { ...settings.alarm, text } };
}
