/**
 * Plans the alarms that read the trail's log group: on the root user, on sign-ins without MFA, on the snapshot
 * schedule's role, and on the OIDC issuer's distribution. AWS records a console sign-in in a region that depends on the
 * sign-in URL and the browser's cookies (CloudTrail User Guide, "AWS Management Console sign-in events"). An
 * EventBridge rule sees one region, whereas the trail records all of them.
 */
import { canHaveSignInAlarms } from "../../config/schema/protections";
import type { StackConfig } from "../../config/schema/schema";
import { getRoleName } from "../arns";
import { getPhysicalName } from "../names";
import { describeAlarm } from "./alarm-messages";
import type { AlarmKey } from "./alarm-table";
import { ROLE_CHANGES } from "./data-events";
import { listDistributionFilterConditions, listGlobalWatchedResources } from "./trusted-resource-events";

export interface SignInAlarmPlan {
  readonly key: string;
  /** The name of the alarm, and of its metric filter and metric. */
  readonly name: string;
  readonly text: string;
  /** The filter pattern, in the syntax of CloudWatch Logs. */
  readonly pattern: string;
}

interface TrailAlarm {
  readonly key: AlarmKey;
  readonly conditions: readonly string[];
}

/** The conditions are those that the CIS AWS Foundations Benchmark recommends for these alarms. */
const ALARMS: readonly TrailAlarm[] = [
  {
    key: "alert-root-use",
    conditions: [
      '$.userIdentity.type = "Root"',
      "$.userIdentity.invokedBy NOT EXISTS",
      '$.eventType != "AwsServiceEvent"',
    ],
  },
  {
    key: "alert-sign-in-without-mfa",
    conditions: [
      '$.eventName = "ConsoleLogin"',
      '$.additionalEventData.MFAUsed != "Yes"',
      '$.userIdentity.type = "IAMUser"',
      '$.responseElements.ConsoleLogin = "Success"',
    ],
  },
];

/** Describes the alarm on the snapshot schedule's role. IAM's events don't occur in the home region either. */
function describeScheduleRoleAlarm(config: StackConfig): TrailAlarm {
  const role = getRoleName(config, "volume-snapshots");
  // IAM accepts a role's name in any case, and a filter's regular expression has no flag for that.
  const inAnyCase = role.replace(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`);
  return {
    key: "alert-snapshot-role",
    conditions: [
      `$.requestParameters.roleName = %^${inAnyCase}$%`,
      `(${ROLE_CHANGES.map((name) => `$.eventName = "${name}"`).join(" || ")})`,
    ],
  };
}

/** Returns whether these alarms replace the forwarding rule in us-east-1. By default they do wherever they can exist. */
export function readsSignInsFromTrail(config: StackConfig): boolean {
  const { trail } = config.logs;
  return trail.mode === "own" && (trail.signInAlarms ?? canHaveSignInAlarms(config));
}

export function planSignInAlarms(config: StackConfig): readonly SignInAlarmPlan[] {
  if (!readsSignInsFromTrail(config) || !canHaveSignInAlarms(config)) return [];
  const alarms = config.backups === undefined ? ALARMS : [...ALARMS, describeScheduleRoleAlarm(config)];
  const ofDistribution = listGlobalWatchedResources(config).map(
    (resource): TrailAlarm => ({
      key: "alert-issuer-distribution",
      conditions: listDistributionFilterConditions(config, resource),
    }),
  );
  return [...alarms, ...ofDistribution].map(({ key, conditions }) => ({
    key,
    name: getPhysicalName(config, key),
    text: describeAlarm(config, key),
    pattern: `{ ${conditions.join(" && ")} }`,
  }));
}
