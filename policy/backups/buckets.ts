/** Buckets of a stack with the settings beside them, and which of them hold backups. */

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

/** Buckets that a value refers to: by name or ARN, also with a path, or through a setting of the bucket, so that this is made first. */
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

const settings = oncePerStack((stack) => {
  const found = new Map<ResourceView, ResourceView[]>();
  for (const setting of stack.ofType(...SETTING_TYPES))
    for (const bucket of bucketsAt(stack, { on: setting, path: ["bucket"] }).resources) push(found, bucket, setting);
  return found;
});

/** UNKNOWN: several resources set it, and S3 keeps the last that is written. */
export function settingOf(
  stack: StackView,
  bucket: ResourceView,
  setting: keyof typeof SETTINGS,
): Known<ResourceView | undefined> {
  const own = (settings(stack).get(bucket) ?? []).filter(({ type }) => type === SETTINGS[setting]);
  return own.length > 1 ? UNKNOWN : own[0];
}

const BLOCKS = ["blockPublicAcls", "blockPublicPolicy", "ignorePublicAcls", "restrictPublicBuckets"];

export function mustBePrivate(stack: StackView, bucket: ResourceView): Check {
  // S3 applies the stricter of the account's and the bucket's setting.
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

/** Days for which new objects are locked by default; undefined without a default. */
export function lockedDays(stack: StackView, bucket: ResourceView): Known<number | undefined> {
  const setting = settingOf(stack, bucket, "objectLock");
  const retention: Value | undefined = setting === UNKNOWN ? UNKNOWN : at(setting?.props, "rule", "defaultRetention");
  const days = at(retention, "days");
  const years = at(retention, "years");
  if (isHidden(days) || isHidden(years)) return UNKNOWN;
  return typeof days === "number" ? days : typeof years === "number" ? years * 365 : undefined;
}

export function isLockable(stack: StackView, bucket: ResourceView): Known<boolean> {
  const own = flag(bucket.props["objectLockEnabled"]);
  return own === true || settingOf(stack, bucket, "objectLock") !== undefined || (isHidden(own) ? UNKNOWN : false);
}

/** Paths of the rules of a lifecycle or replication that are on; undefined: they are not known. */
export function rulesOf(setting: Known<ResourceView | undefined>): readonly Path[] | undefined {
  if (setting === UNKNOWN) return undefined;
  const rules = elements(at(setting?.props, "rules"));
  if (isHidden(rules)) return undefined;
  return rules.flatMap((rule, index) => (at(rule, "status") === "Disabled" ? [] : [["rules", index]]));
}

/** Whether a rule covers every object. Filters by size are ignored: "more than 0 bytes" covers every object. */
export function isForAll(rule: Value | undefined): boolean {
  const filter = at(rule, "filter");
  const isEmpty = (value: Value | undefined) =>
    (value ?? "") === "" || (isObject(value) && Object.keys(value).length === 0);
  const parts: readonly (Value | undefined)[] = [rule, filter, at(filter, "and")];
  return parts.every((part) => ["prefix", "tag", "tags"].every((name) => isEmpty(at(part, name))));
}

/** Where the key of a bucket's default encryption is named; undefined: S3's own key encrypts. */
export function encryptionKeyOf(stack: StackView, bucket: ResourceView): Known<ValuePlace | undefined> {
  const setting = settingOf(stack, bucket, "encryption");
  if (setting === undefined || setting === UNKNOWN) return setting;
  const path = ["rules", 0, "applyServerSideEncryptionByDefault"];
  const algorithm = at(setting.props, ...path, "sseAlgorithm");
  if (isHidden(algorithm)) return UNKNOWN;
  return String(algorithm).startsWith("aws:kms") ? { on: setting, path: [...path, "kmsMasterKeyId"] } : undefined;
}

/** `label` begins the message. */
export function mustHaveOwnKey(stack: StackView, bucket: ResourceView, label: string): Check {
  const place = encryptionKeyOf(stack, bucket);
  if (place === UNKNOWN) return inconclusive(`${label} is not known`);
  return place === undefined
    ? fail(`${label} must be a customer-managed key: S3's own is used`)
    : customerKey(stack, place, label);
}

/** Paths of the destinations of a bucket's replication; undefined: not known. */
export function copiesOf(stack: StackView, bucket: ResourceView): readonly ValuePlace[] | undefined {
  const setting = settingOf(stack, bucket, "replication");
  if (setting === undefined) return [];
  return setting === UNKNOWN ? undefined : rulesOf(setting)?.map((path) => ({ on: setting, path }));
}

function tagged(stack: StackView, role: string): readonly ResourceView[] {
  return stack.ofType(BUCKET).filter((bucket) => tagOf(bucket, "palisade:role") === role);
}

export function auditBuckets(stack: StackView): readonly ResourceView[] {
  const written = stack.ofType(TRAIL).flatMap((on) => bucketsAt(stack, { on, path: ["s3BucketName"] }).resources);
  return [...new Set([...tagged(stack, "audit"), ...written])];
}

/** Those that a job's variables name, also as a URL or an ARN. */
export function bucketsOf(stack: StackView, work: Work): readonly ResourceView[] {
  const names = valuesOf(work).map((value) => value.replace(/^(?:s3:\/\/|arn:[\w-]+:s3:::)/, "").split("/")[0] ?? "");
  return [...names.flatMap((name) => stack.identified(name, [BUCKET]) ?? []), ...namedBy(stack, work, BUCKET)];
}

/**
 * `home`: buckets that backups are written to, by tag or by the job's variables. `copies`: buckets that replication fills, perhaps with the same tag.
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
