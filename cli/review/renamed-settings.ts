/**
 * Finds the AWS settings that a rename deletes. Pulumi creates before it deletes. For a setting of another resource,
 * such as a bucket's policy, the creation succeeds by overwriting it, and deleting the old resource then removes it.
 */
import { getResourceNameFromUrn, getResourceTypeFromUrn } from "../../model/state";
import type { FieldEffect } from "./immutable-changes";
import type { BaselineResourceComparison, GateReportResourceData } from "./replacements";
import { addResourceOptionPrefix } from "./resource-changes";
import { toModuleAndTypeName } from "./resource-types";
import { HIDDEN_VALUE_PLACEHOLDER } from "./values";

/**
 * The types whose creation overwrites and whose deletion removes or resets a setting, by the inputs that say which one.
 * A type whose deletion leaves the setting, such as `s3:BucketAcl`, doesn't belong here.
 */
const SETTING_TYPES_BY_INPUTS: Readonly<Record<string, string>> = {
  "": `ebs:DefaultKmsKey ebs:EncryptionByDefault ebs:SnapshotBlockPublicAccess ec2:InstanceMetadataDefaults
    ecr:RegistryPolicy ecr:RegistryScanningConfiguration ecr:ReplicationConfiguration iam:AccountPasswordPolicy`,
  accountId: "s3:AccountPublicAccessBlock",
  alarmName: "cloudwatch:CompositeAlarm",
  arn: "sns:DataProtectionPolicy sns:TopicPolicy",
  "autoscalingGroupName elb lbTargetGroupArn": "autoscaling:Attachment",
  backupVaultName: "backup:VaultLockConfiguration backup:VaultNotifications backup:VaultPolicy",
  bucket: `s3:BucketAccelerateConfiguration s3:BucketCorsConfiguration s3:BucketLifecycleConfiguration s3:BucketLogging
    s3:BucketNotification s3:BucketObjectLockConfiguration s3:BucketOwnershipControls s3:BucketPolicy
    s3:BucketPublicAccessBlock s3:BucketReplicationConfig s3:BucketServerSideEncryptionConfiguration
    s3:BucketVersioning s3:BucketWebsiteConfiguration`,
  "bucket key": "s3:BucketObject s3:BucketObjectv2",
  "bucket name": "s3:BucketIntelligentTieringConfiguration s3:BucketMetric s3:Inventory",
  dashboardName: "cloudwatch:Dashboard",
  domainName: "opensearch:DomainPolicy",
  eventBusName: "cloudwatch:EventBusPolicy",
  "eventBusName name": "cloudwatch:EventRule",
  "eventBusName rule targetId": "cloudwatch:EventTarget",
  fileSystemId: "efs:BackupPolicy efs:FileSystemPolicy",
  "functionName qualifier": "lambda:FunctionEventInvokeConfig",
  "group name": "iam:GroupPolicy",
  "group policyArn": "iam:GroupPolicyAttachment",
  keyId: "kms:KeyPolicy",
  "listenerArn certificateArn": "lb:ListenerCertificate",
  "logGroup name": "cloudwatch:LogSubscriptionFilter",
  logGroupName: "cloudwatch:LogDataProtectionPolicy",
  "logGroupName name": "cloudwatch:LogMetricFilter",
  name: "cloudwatch:MetricAlarm",
  "policyName resourceArn": "cloudwatch:LogResourcePolicy",
  queueUrl: "sqs:QueuePolicy sqs:RedriveAllowPolicy sqs:RedrivePolicy",
  repository: "ecr:LifecyclePolicy ecr:RepositoryPolicy",
  resourceArn:
    "dynamodb:ResourcePolicy kinesis:ResourcePolicy wafv2:WebAclAssociation wafv2:WebAclLoggingConfiguration",
  "resourceId key": "ec2:Tag",
  "role name": "iam:RolePolicy",
  "role policyArn": "iam:RolePolicyAttachment",
  secretArn: "secretsmanager:SecretPolicy",
  secretId: "secretsmanager:SecretRotation",
  "targetGroupArn targetId port": "lb:TargetGroupAttachment",
  "topic protocol endpoint": "sns:TopicSubscription",
  "user groups": "iam:UserGroupMembership",
  "user name": "iam:UserPolicy",
  "user policyArn": "iam:UserPolicyAttachment",
  vpcEndpointId: "ec2:VpcEndpointPolicy",
};
export const IDENTIFYING_INPUTS_BY_TYPE: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(SETTING_TYPES_BY_INPUTS).flatMap(([inputs, types]) =>
    types.split(/\s+/).map((type) => [type, inputs.match(/\w+/g) ?? []] as const),
  ),
);
/** The identifying inputs that get a value of their own if the program sets none. */
const GENERATED_INPUTS = ["key", "name", "targetId"];
/**
 * Matches the types that give up their old setting before they write the new one, as do all with a fixed `name`.
 * See `DeleteBeforeReplace` in the AWS provider's resources.go.
 */
const DELETED_FIRST_TYPES = /(?:PolicyAttachment|:EventTarget|:LifecyclePolicy|:UserGroupMembership)$/;

/** Returns a type's key in `IDENTIFYING_INPUTS_BY_TYPE`, which it shares with its deprecated V2 form. */
const toSettingType = (urn: string): string => toModuleAndTypeName(getResourceTypeFromUrn(urn)).replace(/V2$/, "");

/**
 * Returns a text that is equal for two resources that write the same setting, or undefined if the resource is none.
 *
 * @param aliased The URNs of the resources with aliases, by their current and former names.
 */
function identifySetting(
  side: GateReportResourceData,
  urn: string,
  aliased: ReadonlyMap<string, string>,
): string | undefined {
  const inputs = IDENTIFYING_INPUTS_BY_TYPE.get(toSettingType(urn));
  const digests = side.properties?.[urn];
  const { fields, provider } = side.lifecycles?.[urn] ?? {};
  if (inputs === undefined || digests === undefined || fields === undefined) return undefined;
  if (inputs.some((input) => GENERATED_INPUTS.includes(input) && !(input in digests))) return undefined;
  const values = [...inputs, "region"].map((input) => {
    // An offline preview derives an output from the URN, so it changes with a rename that has an alias.
    const [, source = ""] = /^the \w+ of (.+)#/s.exec(String(fields[input])) ?? [];
    return aliased.get(source) ?? digests[input];
  });
  return JSON.stringify([toSettingType(urn), provider, values]);
}

function isDeletedWithResource({ properties, lifecycles }: GateReportResourceData, urn: string): boolean {
  const { guards = {} } = lifecycles?.[urn] ?? {};
  const isOff = /^(?:Disabled|Suspended)$/.test(String(guards["versioningConfiguration.status"]));
  return (
    !isOff && !guards["skipDestroy"] && properties?.[urn]?.[addResourceOptionPrefix("retainOnDelete")] === undefined
  );
}

/** Returns the alias with which the resource `urn` takes over from `former`, in a form that suits every stack. */
function formatAlias(former: string, urn: string): string {
  const name = JSON.stringify(getResourceNameFromUrn(former));
  const [formerTypes, types] = [former, urn].map((other) => other.split("::")[2]);
  return formerTypes === types ? `{ name: ${name} }` : `pulumi.createUrn(${name}, "${formerTypes}")`;
}

/** Returns the effect of each resource that gives up a setting which another one takes over, by the former's URN. */
export function findRenamedSettings({
  before,
  now,
  resources,
}: BaselineResourceComparison): ReadonlyMap<string, FieldEffect> {
  const isTarget = (urn: string): boolean =>
    urn.includes(":EventRule::") || (urn.includes("aws:") && !IDENTIFYING_INPUTS_BY_TYPE.has(toSettingType(urn)));
  const aliased = new Map(
    Object.entries(now.lifecycles ?? {}).flatMap(([urn, { aliases }]) =>
      aliases === undefined || !isTarget(urn)
        ? []
        : [urn, ...aliases].map((known) => [getResourceNameFromUrn(known), urn] as const),
    ),
  );
  // Resources that are named by their index in a list pass their settings on when the list shifts.
  const shifted = resources.changed.filter(
    (urn) => identifySetting(before, urn, aliased) !== identifySetting(now, urn, aliased),
  );
  const successors = new Map([...shifted, ...resources.added].map((urn) => [identifySetting(now, urn, aliased), urn]));
  const effects = [...resources.removed, ...shifted].flatMap((urn): readonly FieldEffect[] => {
    const setting = identifySetting(before, urn, aliased);
    const successor = setting && successors.get(setting);
    if (!successor || !isDeletedWithResource(before, urn)) return [];
    const name = getResourceNameFromUrn(successor);
    const isRename = !(urn in now.resources || successor in before.resources);
    const fix = isRename
      ? `add aliases: [${formatAlias(urn, successor)}] to the options of ${name}`
      : "name each resource after its target, with the name that has this target in the base as its alias";
    const effect = { urn, fix, causes: [], inputs: [] };
    const cause = isRename ? "renamed without an alias" : `its setting moves to ${name}`;
    const result = "up overwrites the setting, and then deletes it from AWS";
    const inputs = IDENTIFYING_INPUTS_BY_TYPE.get(toSettingType(urn)) ?? [];
    const warn = (text: string): readonly FieldEffect[] => [{ ...effect, kind: "capacity", isWarning: true, text }];
    if (inputs.some((input) => before.lifecycles?.[urn]?.guards?.[input] === HIDDEN_VALUE_PLACEHOLDER))
      return warn(`if ${isRename ? "it is renamed" : cause}, ${result}`);
    const isDeletedFirst = DELETED_FIRST_TYPES.test(toSettingType(urn)) || inputs.includes("name");
    if (urn in now.resources && isDeletedFirst) return warn(`${cause}: if that is deployed first, ${result}`);
    return [{ ...effect, kind: "rejected", key: getResourceNameFromUrn(urn), text: `${cause}: ${result}` }];
  });
  return new Map(effects.map((effect) => [effect.urn, effect]));
}
