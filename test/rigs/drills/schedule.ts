/** EventBridge's health schedule for a drill. Waiting times are skipped by backdating what the function reads. */
import { HEALTH_ALARMS } from "../../../model/monitoring/health";
import type { LogEntry } from "../../../operations/log";
import type { HealthCheckResult } from "../../../operations/reconcile/health";
import { until } from "../lab/until";
import type { Drill } from "./drill";
import { askMoto } from "./moto";
import type { Site } from "./site";

/** Neither alarms nor healing apply to a new instance, so EC2 reports launch times an hour earlier. */
export function backdateInstances(site: Site, answerOthers?: Site["fault"]): void {
  site.fault = async (call) => {
    if (call.action !== "ec2:DescribeInstances") return await answerOthers?.(call);
    const reply = await askMoto(site.account.settings, call);
    return { ...reply, text: reply.text.replaceAll(/(?<=<launchTime>)[^<]+/g, (time) => backdate(time, 60)) };
  };
}

/** Sends the schedule's event. Returns the metrics, and healing's decision or failure. */
export async function runHealthSchedule(
  drill: Drill,
): Promise<{ metrics: HealthCheckResult["metrics"]; healing: string }> {
  const { site } = drill;
  const resources = site.plan.reconcile.triggers.flatMap(({ key, arn }) => (key === "reconcile-health" ? arn : []));
  let healing = "";
  const { answer, error } = await site.call("reconcile", { source: "aws.events", resources, detail: {} }, (line) => {
    const { step, what, node, reason, ...values } = JSON.parse(line) as LogEntry;
    for (const { key, metric, threshold } of HEALTH_ALARMS)
      if (Number(values[metric]) >= threshold) drill.say("metric", `${metric} is ${values[metric]}: breaches ${key}`);
    if (step !== "heal") return drill.log(line);
    const text = node === undefined ? `${what}: ${reason}` : `${what} ${node}`;
    if (healing === "" || what === "failed") healing = text;
    drill.say("healing", text);
  });
  if (error !== undefined) throw new Error(error.message);
  return { metrics: (answer as HealthCheckResult).metrics, healing };
}

/** Sends the schedule's event until healing logs a line that starts with `expected`. A Lease takes a minute to go stale. */
export async function awaitHealing(drill: Drill, expected: string): Promise<void> {
  const hasHappened = async (): Promise<boolean> => (await runHealthSchedule(drill)).healing.startsWith(expected);
  if (!(await until(hasHappened, 150, 5))) throw new Error(`healing did not log "${expected}"`);
}

export async function skipMinutes(drill: Drill, minutes: number): Promise<void> {
  const { s3 } = drill.site.account;
  const { markerBucket: Bucket, markerPrefix } = drill.site.plan.reconcile.target;
  const { Contents = [] } = await s3.listObjectsV2({ Bucket, Prefix: `${markerPrefix}healing/` });
  for (const { Key } of Contents) {
    const text = (await (await s3.getObject({ Bucket, Key })).Body?.transformToString()) ?? "";
    await s3.putObject({ Bucket, Key, Body: text.replace(/(?<="at":")[^"]+/, (time) => backdate(time, minutes)) });
  }
  drill.say("clock", `${minutes} minutes are skipped`);
}

function backdate(time: string, minutes: number): string {
  return new Date(Date.parse(time) - minutes * 60_000).toISOString();
}
