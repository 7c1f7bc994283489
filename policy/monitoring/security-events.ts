/**
 * Defines samples of the AWS security events that must raise an alarm, and matches EventBridge patterns against them.
 */
import { allOf, anyOf, isHidden, isObject, type Known, UNKNOWN, type Value } from "../stack/value";

/**
 * A placeholder in a sample event for a value that is specific to the account, such as its ID or region. It matches
 * whichever value an event pattern names there, because the pattern is assumed to name the right one.
 */
export const OWN: unique symbol = Symbol("own");

/** A sample EventBridge event, or a part of one, in which `OWN_ACCOUNT_VALUE` may take the place of a value. */
export type Sample = Value | typeof OWN | readonly Sample[] | { readonly [key: string]: Sample };

/**
 * Returns whether an EventBridge event pattern matches a sample event. Returns `UNKNOWN` if the pattern is not known,
 * or uses a filter that is not implemented here, such as suffix, wildcard or cidr.
 */
export function matchesEvent(pattern: Value, event: Sample | undefined): Known<boolean> {
  if (!isObject(pattern)) return isHidden(pattern) ? UNKNOWN : false;
  return allOf(
    Object.entries(pattern).map(([key, wanted]) => {
      const list = Array.isArray(wanted) ? (wanted as readonly Value[]) : undefined;
      if (key === "$or" && list !== undefined) return anyOf(list.map((branch) => matchesEvent(branch, event)));
      const found = memberOf(event, key);
      return list === undefined ? matchesEvent(wanted, found) : anyOf(list.map((one) => matchesValue(one, found)));
    }),
  );
}

/** Returns a field of a sample event, or undefined if the event has no such field. */
export function memberOf(event: Sample | undefined, key: string): Sample | undefined {
  if (typeof event !== "object" || event === null || !Object.hasOwn(event, key)) return undefined;
  return (event as Readonly<Record<string, Sample>>)[key];
}

/** Returns whether one entry of an event pattern's list, a literal value or a filter, matches the event's value. */
function matchesValue(wanted: Value, found: Sample | undefined): Known<boolean> {
  if (isHidden(wanted)) return UNKNOWN;
  if (!isObject(wanted)) return found === OWN || found === wanted;
  const [firstEntry, ...others] = Object.entries(wanted);
  const name = firstEntry?.[0] ?? "";
  const value = firstEntry?.[1] ?? null;
  if (name === "exists") return value === (found !== undefined);
  if (found === undefined) return false;
  if (found === OWN) return true;
  if (others.length > 0) return UNKNOWN;
  if (name === "prefix" && typeof value === "string") return String(found).startsWith(value);
  if (name === "anything-but" && !isObject(value)) {
    const refused: readonly Value[] = Array.isArray(value) ? value : [value];
    return refused.some((one) => isHidden(one)) ? UNKNOWN : !refused.some((one) => one === found);
  }
  const [operator, limit, ...more] = name === "numeric" && Array.isArray(value) ? (value as readonly Value[]) : [];
  if (typeof limit !== "number" || more.length > 0 || !String(operator).startsWith(">")) return UNKNOWN;
  return Number(found) > limit || (operator === ">=" && found === limit);
}

/** A security incident that must raise an alarm, with samples of the events that AWS sends for it. */
export interface SecurityEvent {
  /** The description of the incident in messages, such as "the root user makes a call". */
  readonly when: string;
  /** The sample events for the incident, each of which must raise an alarm. */
  readonly events: readonly Sample[];
}

type Fields = Readonly<Record<string, Sample>>;

/** Wraps a service's own record in the envelope of an EventBridge event. */
function buildEvent(source: string, type: string, detail: Fields): Sample {
  return { source, "detail-type": type, account: OWN, region: OWN, detail };
}

const ACCOUNT: Fields = { accountId: OWN, principalId: "AIDAEXAMPLE" };
/** The CloudTrail identity of an arbitrary assumed role, which no EventBridge rule could have excluded on purpose. */
const SOMEBODY: Fields = {
  ...ACCOUNT,
  type: "AssumedRole",
  arn: "arn:aws:sts::000000000000:assumed-role/somebody/session",
  sessionContext: {
    sessionIssuer: { ...ACCOUNT, type: "Role", userName: "somebody", arn: "arn:aws:iam::000000000000:role/somebody" },
    attributes: { mfaAuthenticated: "false" },
  },
};
const USER: Fields = {
  ...ACCOUNT,
  type: "IAMUser",
  userName: "somebody",
  arn: "arn:aws:iam::000000000000:user/somebody",
};
const ROOT: Fields = { ...ACCOUNT, type: "Root", arn: "arn:aws:iam::000000000000:root" };

/** Builds the CloudTrail record of an API call or sign-in. */
const record = (service: string, eventName: string, userIdentity: Fields, more: Fields): Fields => ({
  eventSource: `${service}.amazonaws.com`,
  eventName,
  awsRegion: OWN,
  recipientAccountId: OWN,
  userIdentity,
  ...more,
});

function call(service: string, eventName: string, userIdentity = SOMEBODY, more: Fields = {}): Sample {
  const readOnly = /^(?:Describe|Get|List|Decrypt)/.test(eventName);
  const detail = record(service, eventName, userIdentity, { eventType: "AwsApiCall", readOnly, ...more });
  return buildEvent(`aws.${service}`, "AWS API Call via CloudTrail", detail);
}

function signIn(userIdentity: Fields, mfa: "Yes" | "No"): Sample {
  return buildEvent(
    "aws.signin",
    "AWS Console Sign In via CloudTrail",
    record("signin", "ConsoleLogin", userIdentity, {
      eventType: "AwsConsoleSignIn",
      readOnly: false,
      additionalEventData: { MFAUsed: mfa, MobileVersion: "No" },
      responseElements: { ConsoleLogin: "Success" },
    }),
  );
}

const SECURITY_GROUP_CALLS = [
  "AuthorizeSecurityGroupIngress",
  "AuthorizeSecurityGroupEgress",
  "RevokeSecurityGroupIngress",
  "RevokeSecurityGroupEgress",
  "ModifySecurityGroupRules",
  "CreateSecurityGroup",
  "DeleteSecurityGroup",
];

export const SECURITY_EVENTS: readonly SecurityEvent[] = [
  { when: "the root user signs in", events: [signIn(ROOT, "Yes")] },
  { when: "the root user makes a call", events: [call("iam", "CreateUser", ROOT)] },
  { when: "a KMS key is disabled", events: [call("kms", "DisableKey")] },
  { when: "a KMS key is scheduled for deletion", events: [call("kms", "ScheduleKeyDeletion")] },
  { when: "a security group changes", events: SECURITY_GROUP_CALLS.map((name) => call("ec2", name)) },
  { when: "an IAM user signs in to the console without MFA", events: [signIn(USER, "No")] },
  {
    when: "GuardDuty finds a threat",
    events: [
      buildEvent("aws.guardduty", "GuardDuty Finding", {
        accountId: OWN,
        region: OWN,
        type: "UnauthorizedAccess:EC2/MaliciousIPCaller.Custom",
        severity: 8,
        service: { archived: false },
      }),
    ],
  },
];

/**
 * Builds sample events for reading a secret: one by an assumed role, and one by an IAM user, whose record has no
 * session. Both readers are arbitrary, so no EventBridge rule could have excluded them on purpose.
 */
export function readsOf(secretId: string | typeof OWN): readonly Sample[] {
  return [SOMEBODY, USER].map((reader) =>
    call("secretsmanager", "GetSecretValue", reader, { requestParameters: { secretId } }),
  );
}
