/** The `doctor` checks for account settings and existing resources that would stop `up` halfway. */
import { AutoScaling, paginateDescribeAutoScalingGroups } from "@aws-sdk/client-auto-scaling";
import { CloudWatchLogs, paginateDescribeLogGroups } from "@aws-sdk/client-cloudwatch-logs";
import { GuardDuty } from "@aws-sdk/client-guardduty";
import { IAM, paginateListInstanceProfiles, paginateListRoles } from "@aws-sdk/client-iam";
import { KMS, paginateListAliases } from "@aws-sdk/client-kms";
import { Lambda, paginateListFunctions } from "@aws-sdk/client-lambda";
import { S3 } from "@aws-sdk/client-s3";
import { S3Control } from "@aws-sdk/client-s3-control";
import type { Plan } from "../../../model/plan";
import { AwsError, ignoreMissing } from "../../../operations/aws-error";
import { spellCommand } from "../../../policy/spelling";
import { collect, connect } from "../../lib/aws/client";
import { gather, type Results, report, type Surroundings } from "./result";

type GetManaged = Surroundings["getManaged"];
type ResourceNames = readonly (string | undefined)[];

/**
 * Checks that the account's S3 Block Public Access settings allow the public OIDC issuer bucket, if the plan has one.
 */
export async function checkPublicAccess({ account, disabledParts }: Plan): Promise<Results> {
  if (disabledParts.includes("irsa")) return report("pass", "no bucket is public");
  const found = await connect(S3Control, account).getPublicAccessBlock({ AccountId: account.id }).catch(ignoreMissing);
  const { BlockPublicPolicy, RestrictPublicBuckets } = found?.PublicAccessBlockConfiguration ?? {};
  if (!BlockPublicPolicy && !RestrictPublicBuckets)
    return report("pass", "the account allows the public OIDC issuer bucket");
  return report(
    "fail",
    "the account's S3 Block Public Access rejects the OIDC issuer bucket, whose two files must be public; turn off BlockPublicPolicy and RestrictPublicBuckets with aws s3control put-public-access-block, or in the organization's S3 policy",
  );
}

/** Checks that the region's GuardDuty detector, or the lack of one, fits `logs.threatDetection`. */
export async function checkGuardDuty({ account, audit }: Plan, getManaged: GetManaged): Promise<Results> {
  const guardDuty = connect(GuardDuty, account);
  const [DetectorId] = (await guardDuty.listDetectors()).DetectorIds ?? [];
  if (DetectorId === undefined) {
    return audit.ownDetector
      ? report("pass", "up creates the region's detector")
      : report("warn", "the region has no detector, so no threat raises an alarm; set logs.threatDetection to own");
  }
  if (audit.ownDetector && !(await getManaged()).has(DetectorId)) {
    return report("fail", `the region already has the detector ${DetectorId}; set logs.threatDetection to existing`);
  }
  return (await guardDuty.getDetector({ DetectorId })).Status === "ENABLED"
    ? report("pass", `detector ${DetectorId} is enabled`)
    : report(
        "warn",
        `the detector is suspended; run aws guardduty update-detector --enable --detector-id ${DetectorId}`,
      );
}

/**
 * Checks that no resource outside the stack's state has the name of a planned IAM role, instance profile, KMS alias,
 * log group, Lambda function, Auto Scaling group or bucket.
 */
export function checkNames(plan: Plan, getManaged: GetManaged): Promise<Results> {
  const { account, roles, storage, backups, talosAccess } = plan;
  const compare = (type: string, planned: ResourceNames, listing: Promise<ResourceNames>): Promise<Results> =>
    reportTakenNames(type, planned, listing, getManaged);
  const iam = { client: connect(IAM, account) };
  const listAliases = (region: string) =>
    collect(paginateListAliases({ client: connect(KMS, { region }) }, {}), (page) =>
      page.Aliases?.map((alias) => alias.AliasName),
    );
  const functions = [plan.reconcile, talosAccess, talosAccess.monitor, backups?.backup, backups?.restoreTest];
  const logGroupNamePrefix = `/${plan.project}/${plan.environment}/`;
  return gather(
    [
      compare(
        "IAM role",
        [...roles.map(({ name }) => name), `AWSServiceRoleForAutoScaling_${plan.autoscalingRoleSuffix}`],
        collect(paginateListRoles(iam, {}), (page) => page.Roles?.map((role) => role.RoleName)),
      ),
      compare(
        "instance profile",
        roles.map(({ instanceProfile }) => instanceProfile),
        collect(paginateListInstanceProfiles(iam, {}), (page) =>
          page.InstanceProfiles?.map((profile) => profile.InstanceProfileName),
        ),
      ),
      compare(
        "KMS",
        [...plan.keys.map(({ alias }) => alias), `alias/${talosAccess.name}`],
        listAliases(account.region),
      ),
      ...storage.replicas.map(({ key, region }) => compare(`KMS in ${region}`, [key.alias], listAliases(region))),
      compare(
        "log group",
        plan.audit.logGroups.map(({ name }) => name),
        collect(
          paginateDescribeLogGroups({ client: connect(CloudWatchLogs, account) }, { logGroupNamePrefix }),
          (page) => page.logGroups?.map((group) => group.logGroupName),
        ),
      ),
      compare(
        "Lambda function",
        functions.map((lambda) => lambda?.name),
        collect(paginateListFunctions({ client: connect(Lambda, account) }, {}), (page) =>
          page.Functions?.map((lambda) => lambda.FunctionName),
        ),
      ),
      compare(
        "Auto Scaling group",
        plan.workers.map(({ name }) => name),
        collect(paginateDescribeAutoScalingGroups({ client: connect(AutoScaling, account) }, {}), (page) =>
          page.AutoScalingGroups?.map((group) => group.AutoScalingGroupName),
        ),
      ),
      ...[...storage.buckets, ...storage.replicas.map(({ bucket }) => bucket)].map(({ name, region }) =>
        compare("bucket", [name], findBucket(name, region)),
      ),
    ],
    "no collision of roles, keys, buckets, log groups, functions or Auto Scaling groups",
  );
}

/** Reports the planned names of one resource type that are in the account's `listing` but not in the stack's state. */
async function reportTakenNames(
  type: string,
  planned: ResourceNames,
  listing: Promise<ResourceNames>,
  getManaged: GetManaged,
): Promise<Results> {
  const existing = (await listing).filter((name) => planned.includes(name));
  const managed = existing.length === 0 ? new Set() : await getManaged();
  const taken = existing.filter((name) => !managed.has(name));
  if (taken.length === 0) return [];
  return report(
    "fail",
    `${type} ${taken.join(", ")}: exists, but not in this stack's state; delete it, use another name for the environment, or after a killed up run ${spellCommand("recover")}`,
  );
}

/**
 * Returns a list with the bucket's name if the bucket exists in any account, and an empty list otherwise. Bucket names
 * are global, and S3 reports a missing bucket to any caller, so a denial or a redirect means that the bucket exists.
 */
export async function findBucket(Bucket: string, region: string): Promise<readonly string[]> {
  try {
    await connect(S3, { region }).getBucketVersioning({ Bucket });
    return [Bucket];
  } catch (error) {
    const exists = error instanceof AwsError && (error.kind === "denied" || error.code === "PermanentRedirect");
    return exists ? [Bucket] : (ignoreMissing(error) ?? []);
  }
}
