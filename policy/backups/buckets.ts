/** Reads a stack's S3 buckets with their separate configuration resources, and finds the backup and audit buckets. */

import { customerKey } from "../keys/kms-keys";
import { type Check, fail, inconclusive, isNotTrue, must, PASS } from "../rule";
import { isBlockedInAccount } from "../stack/account-defaults";
import { BUCKET, TRAIL } from "../stack/aws-types";
import {
  oncePerStack,
  type Path,
  push,
  type Reference,
  type ResourceView,
  type StackView,
  tagOf,
  type ValuePlace,
} from "../stack/stack";
import { at, elements, flag, isHidden, isObject, type Known, UNKNOWN, type Value } from "../stack/value";
import { jobsFor, namedBy, valuesOf, type Work } from "./jobs";

const SETTINGS = {
  versioning: "aws:s3/bucketVersioning:BucketVersioning",
  encryption: "aws:s3/bucketServerSideEncryptionConfiguration:BucketServerSideEncryptionConfiguration",
  publicAccess: "aws:s3/bucketPublicAccessBlock:BucketPublicAccessBlock",
  objectLock: "aws:s3/bucketObjectLockConfiguration:BucketObjectLockConfiguration",
  lifecycle: "aws:s3/bucketLifecycleConfiguration:BucketLifecycleConfiguration",
  logging: "aws:s3/bucketLogging:BucketLogging",
  replication: "aws:s3/bucketReplicationConfig:BucketReplicationConfig",
  policy: "aws:s3/bucketPolicy:BucketPolicy",
} as const;
const SETTING_TYPES = Object.values(SETTINGS);

/**
 * Returns the buckets that a value refers to. The value may be a name or an ARN, also with an object path. It may also
 * be an output of a bucket's configuration resource, which programs use so that the configuration is created first.
 */
export function bucketsAt(stack: StackView, { on, path }: ValuePlace): Reference {
  const value = at(on.props, ...path);
  const name = typeof value === "string" ? /^arn:[\w-]+:s3:::([^/]+)/.exec(value)?.[1] : undefined;
  const named = name === undefined ? undefined : stack.identified(name, [BUCKET]);
  if (named !== undefined) return { resources: [named], external: false, externalIds: [], unknown: false };
  const { resources, ...rest } = stack.refer(on, path, BUCKET, ...(isHidden(value) ? SETTING_TYPES : []));
  const buckets = resources.flatMap((found) =>
    found.type === BUCKET ? [found] : bucketsAt(stack, { on: found, path: ["bucket"] }).resources,
  );
  return { ...rest, resources: [...new Set(buckets)] };
}

/** Returns the configuration resources of each bucket in the stack. */
const settings = oncePerStack((stack) => {
  const found = new Map<ResourceView, ResourceView[]>();
  for (const setting of stack.ofType(...SETTING_TYPES))
    for (const bucket of bucketsAt(stack, { on: setting, path: ["bucket"] }).resources) push(found, bucket, setting);
  return found;
});

/**
 * Returns the resource that configures one aspect of a bucket, such as versioning. Returns `UNKNOWN` if several
 * resources do, because S3 keeps whichever is written last.
 */
export function settingOf(
  stack: StackView,
  bucket: ResourceView,
  setting: keyof typeof SETTINGS,
): Known<ResourceView | undefined> {
  const own = (settings(stack).get(bucket) ?? []).filter(({ type }) => type === SETTINGS[setting]);
  return own.length > 1 ? UNKNOWN : own[0];
}

const BLOCKS = ["blockPublicAcls", "blockPublicPolicy", "ignorePublicAcls", "restrictPublicBuckets"];

/** Checks that all four settings of S3 Block Public Access are on for a bucket. */
export function mustBePrivate(stack: StackView, bucket: ResourceView): Check {
  // A setting that is on for the account isn't needed on the bucket, because S3 applies the stricter of the two.
  const needed = BLOCKS.filter((name) => !isBlockedInAccount(stack, name));
  if (needed.length === 0) return PASS;
  const block = settingOf(stack, bucket, "publicAccess");
  if (block === undefined) return fail("has no public access block");
  const open = block === UNKNOWN ? needed : needed.filter((name) => isNotTrue(block.props[name]));
  if (block === UNKNOWN || open.some((name) => isHidden(block.props[name])))
    return inconclusive("its public access block is not known");
  return must(open.length === 0, `its public access block must have ${open.join(", ")} on`);
}

export function mustKeepVersions(stack: StackView, bucket: ResourceView): Check {
  const setting = settingOf(stack, bucket, "versioning");
  const status: Value | undefined =
    setting === UNKNOWN ? UNKNOWN : at(setting?.props, "versioningConfiguration", "status");
  return must(isHidden(status) ? UNKNOWN : status === "Enabled", "must keep versions of its objects");
}

/**
 * Returns the days for which Object Lock protects new objects by default, or undefined if there is no default
 * retention.
 */
export function lockedDays(stack: StackView, bucket: ResourceView): Known<number | undefined> {
  const setting = settingOf(stack, bucket, "objectLock");
  const retention: Value | undefined = setting === UNKNOWN ? UNKNOWN : at(setting?.props, "rule", "defaultRetention");
  const days = at(retention, "days");
  const years = at(retention, "years");
  if (isHidden(days) || isHidden(years)) return UNKNOWN;
  if (typeof days === "number") return days;
  return typeof years === "number" ? years * 365 : undefined;
}

export function isLockable(stack: StackView, bucket: ResourceView): Known<boolean> {
  const own = flag(bucket.props["objectLockEnabled"]);
  if (own === true || settingOf(stack, bucket, "objectLock") !== undefined) return true;
  return isHidden(own) ? UNKNOWN : false;
}

/**
 * Returns the paths of the enabled rules in a lifecycle or replication configuration, or undefined if the rules are not
 * known.
 */
export function rulesOf(setting: Known<ResourceView | undefined>): readonly Path[] | undefined {
  if (setting === UNKNOWN) return undefined;
  const rules = elements(at(setting?.props, "rules"));
  if (isHidden(rules)) return undefined;
  return rules.flatMap((rule, index) => (at(rule, "status") === "Disabled" ? [] : [["rules", index]]));
}

/**
 * Returns whether a lifecycle or replication rule covers every object. Filters by size are ignored, because "more than
 * 0 bytes" covers every object.
 */
export function isForAll(rule: Value | undefined): boolean {
  const filter = at(rule, "filter");
  const isEmpty = (value: Value | undefined) =>
    (value ?? "") === "" || (isObject(value) && Object.keys(value).length === 0);
  const parts: readonly (Value | undefined)[] = [rule, filter, at(filter, "and")];
  return parts.every((part) => ["prefix", "tag", "tags"].every((name) => isEmpty(at(part, name))));
}

/**
 * Returns the location of the property that names a bucket's default KMS key, or undefined if the bucket uses S3's own
 * key.
 */
export function encryptionKeyOf(stack: StackView, bucket: ResourceView): Known<ValuePlace | undefined> {
  const setting = settingOf(stack, bucket, "encryption");
  if (setting === undefined || setting === UNKNOWN) return setting;
  const path = ["rules", 0, "applyServerSideEncryptionByDefault"];
  const algorithm = at(setting.props, ...path, "sseAlgorithm");
  if (isHidden(algorithm)) return UNKNOWN;
  return String(algorithm).startsWith("aws:kms") ? { on: setting, path: [...path, "kmsMasterKeyId"] } : undefined;
}

/** Checks that a bucket is encrypted with a customer-managed key. `label` is the beginning of the message. */
export function mustHaveOwnKey(stack: StackView, bucket: ResourceView, label: string): Check {
  const place = encryptionKeyOf(stack, bucket);
  if (place === UNKNOWN) return inconclusive(`${label} is not known`);
  return place === undefined
    ? fail(`${label} must be a customer-managed key: S3's own is used`)
    : customerKey(stack, place, label);
}

/** Returns the locations of a bucket's enabled replication rules, or undefined if they are not known. */
export function copiesOf(stack: StackView, bucket: ResourceView): readonly ValuePlace[] | undefined {
  const setting = settingOf(stack, bucket, "replication");
  if (setting === undefined) return [];
  return setting === UNKNOWN ? undefined : rulesOf(setting)?.map((path) => ({ on: setting, path }));
}

function tagged(stack: StackView, role: string): readonly ResourceView[] {
  return stack.ofType(BUCKET).filter((bucket) => tagOf(bucket, "palisade:role") === role);
}

/** Returns the buckets that are tagged as audit buckets, or that a CloudTrail trail writes to. */
export function auditBuckets(stack: StackView): readonly ResourceView[] {
  const written = stack.ofType(TRAIL).flatMap((on) => bucketsAt(stack, { on, path: ["s3BucketName"] }).resources);
  return [...new Set([...tagged(stack, "audit"), ...written])];
}

/** Returns the buckets that a job target's environment variables refer to, by name, S3 URL or ARN. */
export function bucketsOf(stack: StackView, work: Work): readonly ResourceView[] {
  const names = valuesOf(work).map((value) => value.replace(/^(?:s3:\/\/|arn:[\w-]+:s3:::)/, "").split("/")[0] ?? "");
  return [...names.flatMap((name) => stack.identified(name, [BUCKET]) ?? []), ...namedBy(stack, work, BUCKET)];
}

/**
 * Returns the buckets that hold backups. `home` has those that backups are written to, found by their tag or by the
 * backup job's variables. `copies` has their replication destinations, which may have the same tag.
 */
export const backupBuckets = oncePerStack((stack) => {
  const written = jobsFor(stack, "etcd-backup").flatMap((job) => job.work.flatMap((work) => bucketsOf(stack, work)));
  const named = new Set([...tagged(stack, "backups"), ...written]);
  const copies = new Set(
    [...named]
      .flatMap((bucket) => copiesOf(stack, bucket) ?? [])
      .flatMap(({ on, path }) => bucketsAt(stack, { on, path: [...path, "destination", "bucket"] }).resources),
  );
  const home = [...named].filter((bucket) => !copies.has(bucket));
  return { home, copies: [...copies], all: [...home, ...copies] };
});
