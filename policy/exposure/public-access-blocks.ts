/**
 * The policy for AWS's Block Public Access settings, which also keep resources outside the stack from becoming public.
 */
import { auditBuckets, backupBuckets, bucketsAt } from "../backups/buckets";
import { admitsEverybody, policyOn } from "../identity/iam";
import { type Check, fail, inconclusive, PASS, stackRule } from "../rule";
import { isBlockedInAccount } from "../stack/account-defaults";
import { BUCKET } from "../stack/aws-types";
import type { ResourceView, StackView } from "../stack/stack";
import { flag, isHidden } from "../stack/value";
import { PUBLIC_SETTINGS } from "./public-access";
import { type AwsResource, checkSettings, judgeSettings, listAwsResources, type Unsafe } from "./settings";

const ACL_BLOCKS = ["blockPublicAcls", "ignorePublicAcls"];
const S3_BLOCKS = [...ACL_BLOCKS, "blockPublicPolicy", "restrictPublicBuckets"];

/** The Block Public Access settings of an S3 access point, which are on unless they are set to false. */
const OF_ACCESS_POINT: Unsafe = [/\.(?:block|ignore|restrict)Public\w+$/, /^false$/];

/** The Block Public Access setting of each type, with the value that turns it off. */
export const BLOCK_SETTINGS: Readonly<Record<string, Unsafe>> = {
  "ebs/snapshotBlockPublicAccess": [/^state$/, /^unblocked$/],
  "ec2/imageBlockPublicAccess": [/^state$/, /^unblocked$/],
  "ec2/vpcBlockPublicAccessOptions": [/^internetGatewayBlockMode$/, /^off$/],
  "emr/blockPublicAccessConfiguration": [/^blockPublicSecurityGroupRules$/, /^false$/],
  "s3/accessPoint": OF_ACCESS_POINT,
  "s3control/multiRegionAccessPoint": OF_ACCESS_POINT,
};

export const publicAccessBlocks = stackRule({
  id: "INF-23",
  name: "public-access-blocks-must-stay-on",
  since: "0.3.0",
  statement: "No resource turns off Block Public Access for buckets, snapshots, AMIs, VPCs, EMR or SSM documents",
  severity: "high",
  references: ["AWS FSBP S3.1", "AWS FSBP S3.8", "AWS FSBP S3.19", "AWS FSBP EMR.2"],
  remediation: "Turn the block on. S3's four settings are false unless you set them to true.",
  judge: (stack) => judgeSettings(stack, checkResource),
});

function checkResource(stack: StackView, { resource, kind, settings }: AwsResource): readonly Check[] {
  if (kind === "s3/bucketPublicAccessBlock") return [checkBucketBlock(stack, resource)];
  if (kind === "s3/accountPublicAccessBlock") {
    // If a bucket has a public policy, only the account's ACL settings are required. The full block would also hide the
    // documents of the cluster's OIDC issuer.
    const hasPublicBucket = stack.ofType(BUCKET).some((bucket) => hasPublicPolicy(stack, bucket));
    return [checkSwitches(resource, hasPublicBucket ? ACL_BLOCKS : S3_BLOCKS)];
  }
  if (kind === "ssm/serviceSetting" && String(resource.props["settingId"]).endsWith("/public-sharing-permission"))
    return checkSettings(settings, [[/^settingValue$/, /^Enable$/]], "turns Block Public Access off");
  const unsafe = BLOCK_SETTINGS[kind];
  return unsafe === undefined ? [] : checkSettings(settings, [unsafe], "turns Block Public Access off");
}

function checkBucketBlock(stack: StackView, block: ResourceView): Check {
  const [bucket] = bucketsAt(stack, { on: block, path: ["bucket"] }).resources;
  if (bucket !== undefined && isEvaluatedElsewhere(stack, bucket)) return PASS;
  // A setting that is on for the account isn't needed on the bucket, because S3 applies the stricter of the two.
  return checkSwitches(
    block,
    S3_BLOCKS.filter((name) => !isBlockedInAccount(stack, name)),
  );
}

/**
 * Returns whether another policy covers a bucket's public access. Checklist items MON-03 and BCK-05 require the block
 * on audit and backup buckets, and other policies evaluate a bucket that is already public.
 */
function isEvaluatedElsewhere(stack: StackView, bucket: ResourceView): boolean {
  if ([...backupBuckets(stack).all, ...auditBuckets(stack)].includes(bucket)) return true;
  return hasPublicPolicy(stack, bucket) || hasPublicAcl(stack, bucket);
}

function hasPublicPolicy(stack: StackView, bucket: ResourceView): boolean {
  const statements = policyOn(stack, bucket);
  return typeof statements !== "string" && statements.some(admitsEverybody);
}

function hasPublicAcl(stack: StackView, bucket: ResourceView): boolean {
  const parts = [bucket, ...stack.referrers(bucket, "aws:s3/bucketAcl:BucketAcl", "bucket").resources];
  return listAwsResources(stack)
    .filter(({ resource }) => parts.includes(resource))
    .some(({ settings }) => checkSettings(settings, PUBLIC_SETTINGS, "").some(({ outcome }) => outcome === "fail"));
}

function checkSwitches({ props }: ResourceView, names: readonly string[]): Check {
  const off = names.filter((name) => (flag(props[name]) ?? false) === false);
  if (off.length > 0) return fail(`turns Block Public Access off; set ${off.join(", ")} to true`);
  const unknown = names.find((name) => isHidden(props[name]));
  return unknown === undefined ? PASS : inconclusive(`${unknown} is not known`);
}
