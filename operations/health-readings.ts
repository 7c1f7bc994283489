/**
 * Converts the results of the health check to readings (a number with a description), for the CloudWatch metrics and
 * the `status` command.
 */

import type { HealthMetric, HealthMetricReading } from "../model/monitoring/health";
import { omitUndefined } from "../model/optional-properties";
import type { NodeHealthSummary } from "./kubernetes/agents";

/** The readings of one health check, by metric name. */
export type HealthMetricReadings = Readonly<Partial<Record<HealthMetric, HealthMetricReading>>>;

/**
 * Returns a reading whose value is the number of problems, or undefined if the problems couldn't be read. `none` is the
 * description to use when there are no problems.
 */
export function toProblemCountMetric(
  problems: readonly string[] | undefined,
  none: string,
): HealthMetricReading | undefined {
  return problems && { value: problems.length, detail: abbreviateList(problems) || none };
}

/**
 * Computes the health readings for etcd's quota, missing node agents and broken add-ons. They have their own function
 * so that the `status` command can compute them itself when a Lambda function of an earlier Palisade release returns no
 * readings.
 */
export function computeBasicHealthMetrics(
  nodes: NodeHealthSummary | undefined,
  addOnOutages: readonly string[] | undefined,
  quotaPercent: number | undefined,
): HealthMetricReadings {
  const lacking = nodes?.missingAgents.map(({ node, agents }) => `${node} lacks ${agents.join(" and ")}`);
  return omitUndefined({
    EtcdQuotaPercent:
      quotaPercent === undefined ? undefined : { value: quotaPercent, detail: `${quotaPercent}% of its quota` },
    NodesWithoutAgent: toProblemCountMetric(lacking, "none missing"),
    BrokenAddOns: toProblemCountMetric(addOnOutages, "none down"),
  });
}

/** Joins the first three items with commas and counts the rest, as in "a, b, c, and 2 more". */
export function abbreviateList(items: readonly string[]): string {
  return items.slice(0, 3).join(", ") + (items.length > 3 ? `, and ${items.length - 3} more` : "");
}
