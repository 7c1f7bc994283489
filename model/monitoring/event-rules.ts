/** EventBridge patterns for events of AWS: what people are alerted to at once. */

import { isEnabled } from "../../config/schema/add-ons-schema";
import { isEnforced } from "../../config/schema/requirements";
import type { StackConfig } from "../../config/schema/schema";
import { spellDocs } from "../../policy/spelling";
import { deployRoleArns, type EventRuleKey, eventRuleName, forwardsGlobalEvents, GLOBAL_EVENTS_REGION } from "../arns";
import { VOLUME_RUNBOOK } from "../backups/backup-alarms";
import { arn, pathName, physicalName } from "../names";
import { BUNDLE_SECRET, bundleReaders, MACHINE_CONFIG_SECRET, machineConfigReaders } from "../secrets";
import { REFRESH_RUNBOOK } from "./health";

export interface EventRulePlan {
  readonly key: string;
  readonly name: string;
  readonly description: string;
  /** EventBridge pattern. */
  readonly pattern: Readonly<Record<string, unknown>>;
  /** The second state also matches read-only calls. */
  readonly state: "ENABLED" | "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS";
  /** Sent instead of the event's JSON. */
  readonly message?: { readonly inputPaths: Readonly<Record<string, string>>; readonly inputTemplate: string };
}

/** A rule in another region that sends to the default bus of the home region. */
export interface EventForwardingPlan {
  readonly region: string;
  readonly rule: EventRulePlan;
  readonly targetBusArn: string;
}

const API_CALL = "AWS API Call via CloudTrail";
const SIGN_IN = "AWS Console Sign In via CloudTrail";

/** Leaves out calls that AWS itself makes as the root user. */
const ROOT_USE = {
  userIdentity: { type: ["Root"], invokedBy: [{ exists: false }] },
  eventType: [{ "anything-but": "AwsServiceEvent" }],
};

/** IAM users only: federated sign-ins always say "No", because their identity provider asked for the second factor. */
const SIGN_IN_WITHOUT_MFA = {
  eventName: ["ConsoleLogin"],
  userIdentity: { type: ["IAMUser"] },
  additionalEventData: { MFAUsed: ["No"] },
  responseElements: { ConsoleLogin: ["Success"] },
};

const KEY_CHANGES = [
  "CancelKeyDeletion",
  "DeleteAlias",
  "DeleteImportedKeyMaterial",
  "DisableKey",
  "DisableKeyRotation",
  "PutKeyPolicy",
  "ScheduleKeyDeletion",
  "UpdateAlias",
];

const SECURITY_GROUP_CHANGES = [
  "AuthorizeSecurityGroupEgress",
  "AuthorizeSecurityGroupIngress",
  "CreateSecurityGroup",
  "DeleteSecurityGroup",
  // Changing the groups of an interface or an instance opens as much as a new rule. Changes to other attributes are reported too.
  "ModifyInstanceAttribute",
  "ModifyNetworkInterfaceAttribute",
  "ModifySecurityGroupRules",
  "RevokeSecurityGroupEgress",
  "RevokeSecurityGroupIngress",
];

const TRAIL_CHANGES = ["DeleteTrail", "PutEventSelectors", "StopLogging", "UpdateTrail"];

function calls(service: string, eventName: readonly string[], more: object = {}): EventRulePlan["pattern"] {
  const detail = { eventSource: [`${service}.amazonaws.com`], eventName, ...more };
  return { source: [`aws.${service}`], "detail-type": [API_CALL], detail };
}

/** GuardDuty's own severity levels: medium starts at 4. */
const THREATS = {
  source: ["aws.guardduty"],
  "detail-type": ["GuardDuty Finding"],
  detail: { severity: [{ numeric: [">=", 4] }] },
};

/**
 * Reads of secrets that contain the cluster's CAs, by anyone whom the secrets' policies don't allow. Whoever reads one
 * anyway has changed a policy, or is trying to. A call for several secrets creates one event for each. The caller may
 * give a secret's name or its ARN.
 */
function secretReads(config: StackConfig): EventRulePlan["pattern"] {
  const by = (name: string, readers: readonly string[]) => ({
    requestParameters: matchSecret(config, name),
    userIdentity: byOthersThan(readers),
  });
  const secrets = [by(BUNDLE_SECRET, bundleReaders(config)), by(MACHINE_CONFIG_SECRET, machineConfigReaders(config))];
  return matchSecretReads({ $or: secrets });
}

const matchSecretReads = (detail: object) => calls("secretsmanager", ["GetSecretValue"], detail);

function matchSecret(config: StackConfig, name: string) {
  const path = pathName(config, name);
  return { secretId: [path, arn(config, "secretsmanager", `secret:${path}`)].map((prefix) => ({ prefix })) };
}

/** A pipeline's session comes from an OIDC provider. Unlike the session's name, a user cannot choose that. */
function planBundleReads(config: StackConfig): EventRulePlan {
  const sessionContext = {
    sessionIssuer: { arn: deployRoleArns(config) },
    webIdFederationData: { federatedProvider: [{ exists: false }] },
  };
  const detail = { requestParameters: matchSecret(config, BUNDLE_SECRET), userIdentity: { sessionContext } };
  const description = "The deploy role requested the secrets bundle outside a pipeline";
  return {
    ...rule(config, "bundle-read", description, matchSecretReads(detail), WITH_READS),
    message: {
      inputPaths: { session: "$.detail.userIdentity.arn", address: "$.detail.sourceIPAddress" },
      inputTemplate: `"<session> requested the keys of ${config.environment} from <address>. Unless that was a deployment or an emergency, see ${spellDocs("docs/runbooks/rotate-keys.md")}"`,
    },
  };
}

/** Anyone without a session of these roles: another role, or an IAM user, whose events have no session. */
function byOthersThan(roles: readonly string[]) {
  return { sessionContext: { sessionIssuer: { arn: [{ "anything-but": roles }, { exists: false }] } } };
}

/**
 * Changes by anyone but the roles that run Pulumi. An `up` makes a call for every group and rule, and some 90 messages
 * at once would hide the one that matters. Changes by those roles are only in the trail: stolen credentials of theirs
 * raise no alarm here.
 */
function securityGroupChanges(config: StackConfig): EventRulePlan["pattern"] {
  return calls("ec2", SECURITY_GROUP_CHANGES, { userIdentity: byOthersThan(deployRoleArns(config)) });
}

const KEY_CALLS = calls("kms", KEY_CHANGES);

function rule(
  config: StackConfig,
  key: EventRuleKey,
  description: string,
  pattern: EventRulePlan["pattern"],
  state: EventRulePlan["state"] = "ENABLED",
): EventRulePlan {
  return { key, name: eventRuleName(config, key), description, pattern, state };
}

/**
 * Read-only calls are management events too, and a stolen root key would first be used for them. The patterns keep the
 * number of events small.
 */
const WITH_READS = "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS";

/** Rules of the home region. Each one sends to the alarm topic. */
export function planEventRules(config: StackConfig): readonly EventRulePlan[] {
  return [
    rule(
      config,
      "root-use",
      "The account's root user signed in or made a call",
      { "detail-type": [API_CALL, SIGN_IN], detail: ROOT_USE },
      WITH_READS,
    ),
    rule(config, "console-sign-in-without-mfa", "An IAM user signed in to the console without MFA", {
      source: ["aws.signin"],
      "detail-type": [SIGN_IN],
      detail: SIGN_IN_WITHOUT_MFA,
    }),
    rule(
      config,
      "key-change",
      "A KMS key was disabled, scheduled for deletion, or its policy, alias or rotation changed",
      KEY_CALLS,
    ),
    rule(
      config,
      "security-group-change",
      "Somebody else than the deploy role changed a security group, one of its rules, or the groups of an interface",
      securityGroupChanges(config),
    ),
    rule(config, "trail-change", "A trail was stopped, deleted or changed", calls("cloudtrail", TRAIL_CHANGES)),
    rule(
      config,
      "secret-read",
      "A principal other than the allowed roles requested a secret with the cluster's CA keys",
      secretReads(config),
      WITH_READS,
    ),
    // Until a team has moved to its own roles, each of its kubectl calls would send a message.
    ...(isEnforced("0.4.0", config.requirements.version) ? [planBundleReads(config)] : []),
    rule(config, "threat-finding", "GuardDuty found a threat", THREATS),
    {
      ...rule(config, "snapshots-stopped", "A Data Lifecycle Manager policy stopped with an error", {
        source: ["aws.dlm"],
        "detail-type": ["DLM Policy State Change"],
        detail: { state: ["ERROR"] },
      }),
      message: {
        inputPaths: { policy: "$.detail.policy_id" },
        inputTemplate: `"<policy> takes no more snapshots. Runbook: ${VOLUME_RUNBOOK}"`,
      },
    },
    {
      ...rule(config, "refresh-failed", "An instance refresh of a worker group failed", {
        source: ["aws.autoscaling"],
        "detail-type": ["EC2 Auto Scaling Instance Refresh Failed"],
        detail: { AutoScalingGroupName: [{ prefix: `${physicalName(config, "worker")}-` }] },
      }),
      message: {
        inputPaths: { group: "$.detail.AutoScalingGroupName" },
        inputTemplate: `"The instance refresh of <group> failed. Runbook: ${REFRESH_RUNBOOK}"`,
      },
    },
  ];
}

/** What other regions forward to the home region, where the rules above see it. */
export function planForwardings(config: StackConfig): readonly EventForwardingPlan[] {
  if (!isEnabled(config, "event-alarms")) return [];
  const targetBusArn = arn(config, "events", "event-bus/default");
  return [
    ...(forwardsGlobalEvents(config) && isEnabled(config, "sign-in-forwarding")
      ? [{ region: GLOBAL_EVENTS_REGION, rule: signInForwarding(config), targetBusArn }]
      : []),
    // The replica's key is as good a target for an attacker as the key in the home region.
    ...config.account.backupRegions.map((region) => ({ region, rule: keyForwarding(config), targetBusArn })),
  ];
}

function signInForwarding(config: StackConfig): EventRulePlan {
  return rule(
    config,
    "account-sign-in-forwarding",
    "Root use and console sign-ins without MFA, forwarded to the home region",
    { "detail-type": [API_CALL, SIGN_IN], detail: { $or: [ROOT_USE, SIGN_IN_WITHOUT_MFA] } },
    WITH_READS,
  );
}

function keyForwarding(config: StackConfig): EventRulePlan {
  return rule(config, "key-change-forwarding", "Changes of KMS keys, forwarded to the home region", KEY_CALLS);
}
