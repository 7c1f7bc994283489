/** Plans the EventBridge rules for the AWS events that raise an alarm at once, such as use of the root user. */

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
  /** The EventBridge event pattern that the rule matches. */
  readonly pattern: Readonly<Record<string, unknown>>;
  /**
   * The rule's state. With "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS", the rule also matches read-only API calls.
   */
  readonly state: "ENABLED" | "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS";
  /** The input transformer that builds a message, which is sent instead of the event's JSON. */
  readonly message?: { readonly inputPaths: Readonly<Record<string, string>>; readonly inputTemplate: string };
}

/** An EventBridge rule in another region that forwards events to the default bus of the home region. */
export interface EventForwardingPlan {
  readonly region: string;
  readonly rule: EventRulePlan;
  readonly targetBusArn: string;
}

const API_CALL = "AWS API Call via CloudTrail";
const SIGN_IN = "AWS Console Sign In via CloudTrail";

/** Matches use of the root user, except for calls that AWS itself makes as that user. */
const ROOT_USE = {
  userIdentity: { type: ["Root"], invokedBy: [{ exists: false }] },
  eventType: [{ "anything-but": "AwsServiceEvent" }],
};

/**
 * Matches a successful console sign-in of an IAM user without MFA. Federated sign-ins are left out, because they always
 * report "No" for MFA: their identity provider asks for the second factor.
 */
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
  // The next two calls can change the security groups of an instance or a network interface, which opens as much as a
  // new rule. Changes to their other attributes are reported too.
  "ModifyInstanceAttribute",
  "ModifyNetworkInterfaceAttribute",
  "ModifySecurityGroupRules",
  "RevokeSecurityGroupEgress",
  "RevokeSecurityGroupIngress",
];

const TRAIL_CHANGES = ["DeleteTrail", "PutEventSelectors", "StopLogging", "UpdateTrail"];

/**
 * Returns an event pattern for the named API calls to an AWS service. `extraDetail` adds conditions to its `detail`.
 */
function calls(service: string, eventName: readonly string[], more: object = {}): EventRulePlan["pattern"] {
  const detail = { eventSource: [`${service}.amazonaws.com`], eventName, ...more };
  return { source: [`aws.${service}`], "detail-type": [API_CALL], detail };
}

/** Matches GuardDuty findings of medium or higher severity. On GuardDuty's scale, medium starts at 4. */
const THREATS = {
  source: ["aws.guardduty"],
  "detail-type": ["GuardDuty Finding"],
  detail: { severity: [{ numeric: [">=", 4] }] },
};

/**
 * Returns an event pattern for reads of the secrets that contain the cluster's CAs, by anyone whom the secrets'
 * resource policies don't allow. Such a reader has changed a resource policy, or is trying to. A call for several
 * secrets creates one event for each.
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

/**
 * Returns a pattern for the request parameters that identify a secret. A caller may give the secret's name or its ARN.
 */
function matchSecret(config: StackConfig, name: string) {
  const path = pathName(config, name);
  return { secretId: [path, arn(config, "secretsmanager", `secret:${path}`)].map((prefix) => ({ prefix })) };
}

/**
 * Plans the rule that reports when the deploy role reads the secrets bundle outside a pipeline. A pipeline is
 * recognized by the OIDC provider of its session, because a user can choose the session's name, but not its provider.
 */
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

/**
 * Returns a pattern for any caller that has no session of one of `roles`. That is another role, or an IAM user, whose
 * events have no session.
 */
function byOthersThan(roles: readonly string[]) {
  return { sessionContext: { sessionIssuer: { arn: [{ "anything-but": roles }, { exists: false }] } } };
}

/**
 * Returns an event pattern for changes of security groups by anyone but the roles that run Pulumi. Those roles are left
 * out, because an `up` makes a call for every group and rule, and some 90 messages at once would hide the one that
 * matters. Their changes are only in the trail, so stolen credentials of those roles raise no alarm here.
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
 * The rule state that also matches read-only API calls. These are management events too, and a stolen root key would
 * first be used for them. The rules' patterns keep the number of events small.
 */
const WITH_READS = "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS";

/** Plans the EventBridge rules of the home region, each of which publishes to the alarm topic. */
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
    // Reads of the secrets bundle are reported only from the pin 0.4.0 on. Until a team has moved to its own roles,
    // each of its kubectl calls would send a message.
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

/**
 * Plans the rules that forward events from other regions to the home region, where the rules of `planEventRules` match
 * them.
 */
export function planForwardings(config: StackConfig): readonly EventForwardingPlan[] {
  if (!isEnabled(config, "event-alarms")) return [];
  const targetBusArn = arn(config, "events", "event-bus/default");
  return [
    ...(forwardsGlobalEvents(config) && isEnabled(config, "sign-in-forwarding")
      ? [{ region: GLOBAL_EVENTS_REGION, rule: signInForwarding(config), targetBusArn }]
      : []),
    // Key changes are forwarded from each backup region, because a replica's key is as good a target for an attacker as
    // the key in the home region.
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
