/**
 * Checks the parts that can fail silently after a successful deployment: the OIDC issuer, notifications, metrics and
 * logs.
 */
import { CloudWatch } from "@aws-sdk/client-cloudwatch";
import { CloudWatchLogs, paginateFilterLogEvents } from "@aws-sdk/client-cloudwatch-logs";
import { S3 } from "@aws-sdk/client-s3";
import { SNS } from "@aws-sdk/client-sns";
import { eventRuleName, logGroupName } from "../../model/arns";
import { ISSUER_FILES } from "../../model/iam/bucket-policies";
import { HEALTH_ALARMS } from "../../model/monitoring/health";
import { issuerUrl } from "../../model/storage";
import { spellCommand } from "../../policy/spelling";
import { createClient } from "../aws-client";
import { callAws, explain, ignoreMissing, isFailure } from "../aws-error";
import { listAlarms } from "../status";
import { type Findings, passIfEmpty, reportAbsent } from "./finding";
import type { Subject } from "./subject";

const DAY_SECONDS = 86_400;

function warn(summary: string, next: string): Findings {
  return [{ status: "warn", summary, next }];
}

/**
 * Checks that the OIDC discovery document is public and names the right issuer. It reads the document anonymously, as
 * STS does.
 */
export async function checkIssuer({ config, plan }: Subject): Promise<Findings> {
  if (plan.disabledParts.includes("irsa")) return [];
  const Bucket = plan.storage.buckets.find(({ key }) => key === "issuer")?.name;
  const s3 = createClient(S3, config.account, { isAnonymous: true, explain });
  try {
    const { Body } = await s3.getObject({ Bucket, Key: ISSUER_FILES.configuration });
    const { issuer } = JSON.parse((await Body?.transformToString()) ?? "{}") as { readonly issuer?: string };
    if (issuer === issuerUrl(config)) return [{ status: "pass", summary: "the discovery document is public" }];
    return warn(`the discovery document names the issuer ${issuer}`, "Run up with --refresh.");
  } catch (error) {
    if (!isFailure(error, "denied")) return ignoreMissing(error) ?? reportAbsent("the discovery document", plan);
    return warn(
      "the discovery document is missing or not public, so no pod can assume a role",
      `If up has finished, ${spellCommand("doctor", plan.environment)} checks S3 Block Public Access.`,
    );
  }
}

/**
 * Checks that the alarm topic has confirmed subscriptions, and warns if security group changes raised alarms or failed
 * to reach the topic within the last day.
 */
export async function checkNotifications({ config, plan, now }: Subject): Promise<Findings> {
  if (plan.disabledParts.includes("alarm-topic")) return [];
  const cloudWatch = createClient(CloudWatch, config.account, { explain });
  const sum = async (MetricName: string): Promise<number> => {
    const { Datapoints = [] } = await cloudWatch.getMetricStatistics({
      Namespace: "AWS/Events",
      MetricName,
      Dimensions: [{ Name: "RuleName", Value: eventRuleName(config, "security-group-change") }],
      StartTime: new Date(now.getTime() - DAY_SECONDS * 1000),
      EndTime: now,
      Period: DAY_SECONDS,
      Statistics: ["Sum"],
    });
    return Datapoints.reduce((all, { Sum = 0 }) => all + Sum, 0);
  };
  const sns = createClient(SNS, config.account, { explain });
  const [topic, failed, triggered] = await Promise.all([
    sns.listSubscriptionsByTopic({ TopicArn: plan.audit.topic.arn }).catch(ignoreMissing),
    sum("FailedInvocations"),
    sum("TriggeredRules"),
  ]);
  if (topic === undefined) return reportAbsent("the SNS topic", plan);
  const { Subscriptions: all = [] } = topic;
  // Only the protocols of unconfirmed subscriptions are shown, not their endpoints, because a webhook's URL is a
  // secret.
  const open = all.filter(({ SubscriptionArn }) => !SubscriptionArn?.startsWith("arn:")).map((one) => one.Protocol);
  const warnOf = (count: number, summary: string, next: string) => (count > 0 ? warn(summary, next) : []);
  const ifOwn = "If only Palisade has changed them, this is a bug: please report it.";
  const findings = [
    ...(all.length === 0 ? warn("alarms reach nobody", "Set logs.alarmEmails.") : []),
    ...warnOf(
      open.length,
      `unconfirmed subscriptions: ${open.join(", ")}`,
      "Follow the link that AWS has sent to each.",
    ),
    ...warnOf(failed, `${failed} events did not reach the SNS topic`, "Run up with --refresh to restore its policy."),
    ...warnOf(triggered, `${triggered} changes of security groups raised an alarm within a day`, ifOwn),
  ];
  return passIfEmpty(findings, `${all.length} of ${all.length} subscriptions are confirmed`);
}

/** Checks that the cluster's health alarms exist and are in the state OK. */
export async function checkAlarms({ plan }: Subject): Promise<Findings> {
  if (plan.disabledParts.includes("metric-alarms")) return [];
  const names = HEALTH_ALARMS.map(({ key }) => `${plan.prefix}-${key}`);
  const alarms = (await callAws("cloudwatch:DescribeAlarms", listAlarms(plan))).filter(({ AlarmName = "" }) =>
    names.includes(AlarmName),
  );
  if (alarms.length < names.length) return reportAbsent("a health alarm", plan);
  const others = alarms.filter(({ StateValue }) => StateValue !== "OK");
  if (others.length === 0) return [{ status: "pass", summary: `${alarms.length} health alarms are OK` }];
  return warn(
    others
      .map(({ AlarmName = "", StateValue }) => `${AlarmName.slice(plan.prefix.length + 1)} ${StateValue}`)
      .join(", "),
    `New alarms need some minutes of data. Then run ${spellCommand("status", plan.environment)}.`,
  );
}

/** Checks that the nodes' logs have reached CloudWatch within the last day. */
export async function checkNodeLogs(subject: Subject): Promise<Findings> {
  const { config, plan, now } = subject;
  if (plan.disabledParts.includes("logs")) return [];
  const [newest] = await subject.listInstances("control-plane", "worker");
  if (newest === undefined) return reportAbsent("a node", plan);
  const startTime = now.getTime() - DAY_SECONDS * 1000;
  // Kernel lines are expected only if a node was launched within the last day, because the kernel may log nothing after
  // its boot.
  const hasBooted = (newest.LaunchTime?.getTime() ?? 0) > startTime;
  const group = logGroupName(config, "nodes");
  const query = { logGroupName: group, startTime, limit: 1, ...(hasBooted ? { filterPattern: '"/kernel.log"' } : {}) };
  const search = async (): Promise<boolean> => {
    for await (const { events = [] } of paginateFilterLogEvents(
      { client: createClient(CloudWatchLogs, config.account) },
      query,
    )) {
      if (events.length > 0) return true;
      subject.signal.throwIfAborted();
    }
    return false;
  };
  const isFound = await callAws("logs:FilterLogEvents", search()).catch(ignoreMissing);
  if (isFound === undefined) return reportAbsent(group, plan);
  const what = hasBooted ? "kernel lines" : "lines";
  if (isFound) return [{ status: "pass", summary: `${what} arrive` }];
  return warn(`${group} has no ${what} of the last day`, "Run kubectl -n kube-system logs daemonset/log-forwarder.");
}
