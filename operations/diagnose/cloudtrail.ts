/**
 * Finds denied calls and exceeded limits in CloudTrail's event history. This includes the errors of runs on other
 * machines, and errors that didn't stop a run.
 */
import { CloudTrail, type LookupAttribute, paginateLookupEvents } from "@aws-sdk/client-cloudtrail";
import { getAutoScalingRoleArn, listCloudTrailEventRegions, listDeployRoleArns } from "../../model/arns";
import { createClient } from "../aws-client";
import { isAwsErrorOfKind, rethrowAsAwsError } from "../aws-error";
import type { DiagnosisContext } from "./context";
import { type DiagnosisFindings, passIfNoFindings } from "./finding";
import { explainRunErrors } from "./run-errors";

const LOOKBACK_HOURS = 3;
/**
 * The maximum number of pages to read in one CloudTrail lookup. A page has 50 events, newest first. Reading more pages
 * would be slow, because CloudTrail allows only two requests a second.
 */
const MAX_PAGES = 15;

interface TrailEvent {
  readonly eventSource?: string;
  readonly eventName?: string;
  readonly errorCode?: string;
  readonly errorMessage?: string;
  readonly userIdentity?: { readonly arn?: string };
}

const WRITE_EVENTS: LookupAttribute = { AttributeKey: "ReadOnly", AttributeValue: "false" };
/**
 * The CloudTrail lookup attribute that selects KMS events. AWS services use KMS keys with the caller's permissions, but
 * those events count as read-only, so the lookup of write events misses them.
 */
const KMS_EVENTS: LookupAttribute = { AttributeKey: "EventSource", AttributeValue: "kms.amazonaws.com" };
/** The lookup attribute that selects reads of secrets, which `protection.functionBoundRoles` can deny. */
const SECRET_READS: LookupAttribute = { AttributeKey: "EventName", AttributeValue: "GetSecretValue" };

/**
 * Returns warnings for the access denials and known errors, such as exceeded limits, that CloudTrail recorded for the
 * environment's IAM roles. It reads the newest events of the last three hours.
 */
export async function diagnoseCloudTrailErrors(context: DiagnosisContext): Promise<DiagnosisFindings> {
  const { config, plan } = context;
  // If a service control policy denies the lookup in a region, that region is skipped instead of failing the check.
  // CloudTrail records the events of global services in one particular region, and Control Tower's "Region deny"
  // control can forbid the use of that region.
  const ignoreScp = (error: unknown) =>
    isAwsErrorOfKind(error, "denied") && error.isDeniedByScp ? [] : Promise.reject(error);
  const events = await Promise.all([
    ...listCloudTrailEventRegions(config).map((region) => lookUpEvents(context, region, WRITE_EVENTS).catch(ignoreScp)),
    lookUpEvents(context, plan.account.region, KMS_EVENTS),
    config.protection.functionBoundRoles ? lookUpEvents(context, plan.account.region, SECRET_READS) : [],
  ]);
  const arns = [...listDeployRoleArns(config), getAutoScalingRoleArn(config)];
  const roles = [...plan.roles.map(({ name }) => name), ...arns.map((arn) => arn.split("/").at(-1))];
  const environmentEvents = events
    .flat()
    .filter(({ userIdentity }) => roles.includes(userIdentity?.arn?.split("/")[1]));
  const errors = environmentEvents
    .filter(({ errorCode }) => errorCode !== undefined)
    .map(({ eventSource = "", eventName, errorCode, errorMessage = "" }) => {
      const [service = ""] = eventSource.split(".");
      return {
        message: `operation error ${service}: ${eventName}, ${errorCode}: ${errorMessage}`,
        call: eventName === undefined ? undefined : { service, operation: eventName },
      };
    });
  // The errors from CloudTrail are reported only as warnings. An event stays in the history after its cause is fixed,
  // and some errors are a normal part of how Pulumi's AWS provider works.
  const warnings = explainRunErrors(config, errors).causes.map((finding) => ({ ...finding, status: "warn" as const }));
  return passIfNoFindings(
    warnings,
    `no denial in the ${environmentEvents.length} newest events; one takes up to 15 minutes to appear`,
  );
}

async function lookUpEvents(
  { now, signal }: DiagnosisContext,
  region: string,
  attribute: LookupAttribute,
): Promise<TrailEvent[]> {
  const client = createClient(CloudTrail, { region }, { attempts: 6 });
  const query = { LookupAttributes: [attribute], StartTime: new Date(now.getTime() - LOOKBACK_HOURS * 3_600_000) };
  const pages = paginateLookupEvents({ client }, query);
  const events: TrailEvent[] = [];
  for (let count = 0; count < MAX_PAGES && !signal.aborted; count++) {
    const { value, done } = await rethrowAsAwsError("cloudtrail:LookupEvents", pages.next());
    if (done) break;
    events.push(...(value.Events ?? []).map(({ CloudTrailEvent = "{}" }) => JSON.parse(CloudTrailEvent) as TrailEvent));
  }
  return events;
}
