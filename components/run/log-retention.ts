/**
 * Finds the log groups whose retention somebody has raised in AWS, as a responder does to keep evidence. Lowering it
 * again would expire those events. AWS is asked, because the program sees the state from before `--refresh`.
 */
import * as cloudwatch from "@pulumi/aws/cloudwatch";
import * as pulumi from "@pulumi/pulumi";
import { CLOUDWATCH_RETENTION_DAYS } from "../../config/schema/logs-schema";
import type { DeployedEnvironment } from "../../model/change/deployed";
import type { LogGroupPlan } from "../../model/monitoring/audit";
import { formatErrorMessage } from "../../operations/step-error";

const LONGEST_RETENTION_DAYS = Math.max(...CLOUDWATCH_RETENTION_DAYS);

/**
 * Returns the days to keep by the log group's name, and warns of them. A log group is left out if the stack file's
 * value has changed since the last run.
 */
export async function findRaisedLogRetentions(
  logGroups: readonly LogGroupPlan[],
  deployed: Pick<DeployedEnvironment, "logRetentions"> | undefined,
  opts: pulumi.InvokeOptions,
): Promise<Readonly<Record<string, number>>> {
  const raised: Record<string, number> = {};
  const warnings = await Promise.all(
    logGroups.map(async ({ name, retentionDays }): Promise<readonly string[]> => {
      const last = deployed?.logRetentions?.[name];
      if (last?.configured !== retentionDays) return [];
      const problems: string[] = [];
      const actual = await cloudwatch.getLogGroup({ name }, opts).then(
        ({ retentionInDays }) => retentionInDays,
        (error: unknown) => {
          const message = formatErrorMessage(error);
          // This is the provider's error for a log group that was deleted.
          if (message.includes("empty result")) return retentionDays;
          problems.push(`Cannot tell whether the retention of ${name} was raised: ${message}`);
          return last.applied;
        },
      );
      // 0 means that events never expire, which the policies don't allow.
      const days = actual === 0 ? LONGEST_RETENTION_DAYS : actual;
      if (days <= retentionDays) return problems;
      raised[name] = days;
      const reason = actual === 0 ? "turned its expiry off" : "raised its retention";
      return [
        ...problems,
        `${name} keeps its events for ${days} days instead of the stack file's ${retentionDays}, because somebody has ${reason} in AWS. To end that, lower it there, or change retentionDays in palisade:logs.`,
      ];
    }),
  );
  for (const warning of warnings.flat()) await pulumi.log.warn(warning);
  return raised;
}
