/** Checks what CloudTrail records, and that the bucket it writes to is protected. */
import {
  auditBuckets,
  backupBuckets,
  bucketsAt,
  lockedDays,
  mustBePrivate,
  mustKeepVersions,
  settingOf,
} from "../backups/buckets";
import { customerKey } from "../keys/kms-keys";
import { best, type Check, fail, inconclusive, isTrue, judged, judgedIf, must, property, stackRule } from "../rule";
import { TRAIL } from "../stack/aws-types";
import { clusterOf } from "../stack/cluster";
import { policyFactsOf } from "../stack/environment";
import { isGiven, type ResourceView, type StackView } from "../stack/stack";
import { allOf, anyOf, at, elements, flag, isHidden, type Known, listOf, UNKNOWN, type Value } from "../stack/value";

/** Returns whether a CloudTrail trail has logging enabled, which it has by default. */
export function isLogging({ props }: ResourceView): Known<boolean> {
  const enabled = flag(props["enableLogging"]);
  return isHidden(enabled) ? UNKNOWN : enabled !== false;
}

/** One field selector in an advanced event selector of CloudTrail. */
interface Field {
  readonly name: string;
  /** The values that the field selector lists for each operator, such as equals, startsWiths or notEquals. */
  readonly operators: Readonly<Record<string, readonly Value[]>>;
}

/**
 * Returns the advanced event selectors of a trail, each as a list of field selectors. Returns `UNKNOWN` if they are not
 * known, or if the trail uses the older `eventSelectors`, which are not parsed.
 */
function selectorsOf({ props }: ResourceView): Known<readonly (readonly Field[])[]> {
  const selectors = elements(props["advancedEventSelectors"]);
  if (isHidden(selectors) || listOf(props["eventSelectors"]).length > 0) return UNKNOWN;
  return selectors.map((selector) =>
    listOf(at(selector, "fieldSelectors")).map((field) => ({
      name: String(at(field, "field")),
      operators: Object.fromEntries(
        Object.entries(field ?? {}).flatMap(([name, values]) =>
          Array.isArray(values) && values.length > 0 ? [[name, values]] : [],
        ),
      ),
    })),
  );
}

/** Returns whether the field selector called `name` uses `operator` and no other, with values that all pass a test. */
function has(fields: readonly Field[], name: string, operator: string, holds: (value: Value) => Known<boolean>) {
  const found = fields.find((field) => field.name === name);
  const values = found?.operators[operator];
  return values !== undefined && Object.keys(found?.operators ?? {}).length === 1 && allOf(values.map(holds));
}

/**
 * Returns whether a trail records all management events, including reads and those of KMS. A trail without selectors
 * does so by default.
 */
export function recordsManagement(cloudTrail: ResourceView): Known<boolean> {
  const selectors = selectorsOf(cloudTrail);
  if (selectors === UNKNOWN) return UNKNOWN;
  if (selectors.length === 0) return true;
  return anyOf(
    selectors.map(
      (fields) => fields.length === 1 && has(fields, "eventCategory", "equals", (one) => one === "Management"),
    ),
  );
}

/**
 * Returns whether a trail records reads and changes of a bucket's objects. For its own bucket the trail may leave out
 * PutObject, because recording each of its deliveries would cause another event.
 */
function recordsObjects(stack: StackView, cloudTrail: ResourceView, bucket: ResourceView): Known<boolean> {
  const selectors = selectorsOf(cloudTrail);
  if (selectors === UNKNOWN) return UNKNOWN;
  const isOwn = bucketsAt(stack, { on: cloudTrail, path: ["s3BucketName"] }).resources.includes(bucket);
  const isNamed = (cloudTrail.propertyDependencies["advancedEventSelectors"] ?? []).includes(bucket.urn);
  // The selector's values are ARN prefixes, and a prefix that names only a part of the bucket doesn't cover it.
  const isBucket = (prefix: Value) =>
    isHidden(prefix)
      ? isNamed || UNKNOWN
      : `:::${String(bucket.props["bucket"])}/`.startsWith(String(prefix).replace(/^arn:[\w-]+:s3/, ""));
  return anyOf(
    selectors.map((fields) =>
      allOf([
        has(fields, "resources.type", "equals", (one) => one === "AWS::S3::Object"),
        ...fields.map(({ name }) => {
          if (name === "resources.ARN") return has(fields, name, "startsWiths", isBucket);
          if (name === "eventName") return isOwn && has(fields, name, "notEquals", (one) => one === "PutObject");
          return name === "eventCategory" || name === "resources.type";
        }),
      ]),
    ),
  );
}

export const trail = stackRule({
  id: "MON-02",
  name: "trail-must-record-the-account",
  since: "0.2.0",
  statement: "CloudTrail records management events of all regions and access to backups, validated and encrypted",
  severity: "high",
  references: ["AWS FSBP CloudTrail.1", "AWS FSBP CloudTrail.2", "AWS FSBP CloudTrail.4", "AWS FSBP CloudTrail.5"],
  remediation:
    "Add an aws.cloudtrail.Trail with isMultiRegionTrail, enableLogFileValidation, kmsKeyId and cloudWatchLogsGroupArn, and selectors for all management events and for the objects of the backups.",
  judge: (stack) => {
    const trails = stack.ofType(TRAIL).filter((candidate) => isLogging(candidate) !== false);
    if (trails.length === 0) {
      // The stack file may declare that the trail exists elsewhere, for example in the organization. Such a trail can't
      // be checked here.
      const isElsewhere = policyFactsOf(stack).trail === "existing";
      return isElsewhere ? [] : judgedIf(clusterOf(stack), [fail("has no trail that is switched on")]);
    }
    const judgements = trails.map((one) => ({ urn: one.urn, checks: checkTrail(stack, one, trails) }));
    // One compliant trail is enough, so only the best one is reported and the other trails may record less.
    const enough = best(judgements.map(({ checks }) => checks));
    return judgements.filter(({ checks }) => checks === enough).flatMap(({ urn, checks }) => judged(urn, checks));
  },
});

/**
 * Checks the settings of one trail. Any of `trails` may record the access to backup objects, because such data events
 * are numerous and may have a trail of their own.
 */
function checkTrail(stack: StackView, one: ResourceView, trails: readonly ResourceView[]): readonly Check[] {
  return [
    must(isLogging(one), "enableLogging must be true"),
    property(one, "isMultiRegionTrail", isTrue, "be true"),
    property(one, "enableLogFileValidation", isTrue, "be true"),
    customerKey(stack, { on: one, path: ["kmsKeyId"] }, "kmsKeyId"),
    must(
      isGiven(one, "cloudWatchLogsGroupArn") ?? UNKNOWN,
      "cloudWatchLogsGroupArn must be set: alarms read the group",
    ),
    must(recordsManagement(one), "must record all management events: reads and changes, and those of KMS"),
    ...backupBuckets(stack).home.map((bucket) =>
      must(
        anyOf(trails.map((candidate) => recordsObjects(stack, candidate, bucket))),
        `must record what happens to the objects of bucket ${bucket.name}`,
      ),
    ),
  ];
}

/**
 * Requires the trail's bucket to be private, versioned and locked, with access to it recorded. S3 blocks public access
 * to a new bucket by default, but an explicit resource is required because nothing else maintains that setting.
 */
export const auditBucket = stackRule({
  id: "MON-03",
  name: "audit-bucket-must-be-private-and-locked",
  since: "0.2.0",
  statement: "The trail's bucket is private, versioned and locked, and access to it is recorded",
  severity: "high",
  references: ["AWS FSBP S3.8", "AWS FSBP S3.9", "AWS FSBP S3.14", "AWS FSBP S3.15"],
  remediation:
    "Give the bucket an aws.s3.BucketPublicAccessBlock, BucketVersioning and a BucketObjectLockConfiguration with a default retention, and let CloudTrail record its data events, except PutObject.",
  judge: (stack) => [
    ...auditBuckets(stack).flatMap((bucket) => judged(bucket.urn, checkBucket(stack, bucket))),
    ...stack
      .ofType(TRAIL)
      .filter((on) => bucketsAt(stack, { on, path: ["s3BucketName"] }).resources.length === 0)
      .flatMap(({ urn }) => judged(urn, [inconclusive("its bucket is not in the stack, so it cannot be looked at")])),
  ],
});

function checkBucket(stack: StackView, bucket: ResourceView): readonly Check[] {
  const trails = stack.ofType(TRAIL).filter((one) => isLogging(one) !== false);
  const days = lockedDays(stack, bucket);
  return [
    mustBePrivate(stack, bucket),
    mustKeepVersions(stack, bucket),
    days === UNKNOWN
      ? inconclusive("its object lock is not known")
      : must((days ?? 0) > 0, "must lock its objects by default (object lock with a default retention)"),
    must(
      anyOf([
        settingOf(stack, bucket, "logging") !== undefined,
        ...trails.map((one) => recordsObjects(stack, one, bucket)),
      ]),
      "access to its objects must be recorded, by CloudTrail or by access logs in another bucket",
    ),
  ];
}
