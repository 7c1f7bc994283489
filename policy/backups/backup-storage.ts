/** Policies for the storage of backups: they are locked, kept long enough, and copied to another region. */

import { customerKey, keysAt } from "../keys/kms-keys";
import { bundleSecrets } from "../keys/secrets-bundle";
import { type Check, fail, inconclusive, judged, judgeEach, must, PASS, stackRule } from "../rule";
import { regionIn, regionOf } from "../stack/accounts";
import { clusterOf } from "../stack/cluster";
import { isProduction } from "../stack/environment";
import { type ResourceView, type StackView, type ValuePlace, valueAt } from "../stack/stack";
import { at, elements, isHidden, type Known, UNKNOWN, type Value } from "../stack/value";
import {
  backupBuckets,
  bucketsAt,
  copiesOf,
  isForAll,
  isLockable,
  lockedDays,
  mustBePrivate,
  mustKeepVersions,
  rulesOf,
  settingOf,
} from "./buckets";
import { jobsFor } from "./jobs";

/** The days for which backups must be kept: 30 for the daily generation, and 365 for the twelve monthly backups. */
const DAILY_DAYS = 30;
const MONTHLY_DAYS = 365;

export const backupRetention = stackRule({
  id: "BCK-05",
  name: "backups-must-be-locked-and-kept-by-generation",
  since: "0.2.0",
  statement: "Backups are private, versioned and locked, and lifecycle rules keep each generation long enough",
  severity: "high",
  references: ["AWS FSBP S3.8", "AWS FSBP S3.10", "AWS FSBP S3.13", "AWS FSBP S3.14", "AWS FSBP S3.15"],
  remediation:
    "Give the bucket a public access block and an object lock with a default retention, and expire the objects of each generation (prefix) with a lifecycle rule of its own.",
  judge: (stack) => {
    const { home, all } = backupBuckets(stack);
    return [
      ...judgeEach(all, (bucket) => [
        mustBePrivate(stack, bucket),
        mustKeepVersions(stack, bucket),
        must(isLockable(stack, bucket), "must have object lock"),
        ...checkExpiry(stack, bucket),
      ]),
      ...home.flatMap((bucket) => {
        const days = lockedDays(stack, bucket);
        // A missing default retention is reported on the cluster, and one that is too short on the bucket.
        return days === undefined
          ? judged((clusterOf(stack) ?? bucket).urn, [fail("has backups that are not locked by default")])
          : judged(bucket.urn, [
              must(isAtLeast(days, DAILY_DAYS), `its default retention must be ${DAILY_DAYS} days or more`),
            ]);
      }),
    ];
  },
});

/** Checks that a bucket's lifecycle rules keep backups and their older versions long enough. */
function checkExpiry(stack: StackView, bucket: ResourceView): readonly Check[] {
  const setting = settingOf(stack, bucket, "lifecycle");
  const rules = rulesOf(setting);
  if (rules === undefined || setting === UNKNOWN) return [inconclusive("its lifecycle rules are not known")];
  return rules.flatMap((path) => {
    const rule = at(setting?.props, ...path);
    // A rule with an expiration date counts as 0 days, because it deletes all its objects on that date. A `days` of 0
    // counts as unset, because the provider reads unset days as 0, which S3 would reject.
    const days = at(rule, "expiration", "days") || (at(rule, "expiration", "date") === undefined ? undefined : 0);
    const older = at(rule, "noncurrentVersionExpiration", "noncurrentDays");
    const isEvery = isForAll(rule);
    return [
      must(
        isAtLeast(days, isEvery ? MONTHLY_DAYS : DAILY_DAYS),
        isEvery
          ? `lifecycle rules for all objects must keep them for ${MONTHLY_DAYS} days or more`
          : `each lifecycle rule must keep objects for ${DAILY_DAYS} days or more`,
      ),
      must(isAtLeast(older, DAILY_DAYS), `each lifecycle rule must keep older versions for ${DAILY_DAYS} days or more`),
    ];
  });
}

/**
 * Returns whether a retention period is at least `minimumDays`. An unset period passes, because the objects are then
 * never deleted.
 */
function isAtLeast(days: Value | undefined, least: number): Known<boolean> {
  if (isHidden(days)) return UNKNOWN;
  return days === undefined || Number(days) >= least;
}

export const backupCopies = stackRule({
  id: "BCK-04",
  name: "backups-must-be-copied-to-another-region",
  since: "0.2.0",
  statement: "Production's backups are replicated to a bucket in another region, with a key of that region",
  severity: "medium",
  references: ["AWS FSBP S3.7"],
  remediation: "Set account.backupRegions, or add an aws.s3.BucketReplicationConfig with a replicaKmsKeyId.",
  judge: (stack) =>
    backupBuckets(stack).home.flatMap((bucket) => {
      const copies = copiesOf(stack, bucket);
      if (copies === undefined) return judged(bucket.urn, [inconclusive("it is not known whether it is replicated")]);
      if (copies.length === 0) {
        // Only production needs a copy, because other environments are rebuilt if their region is lost.
        const { urn } = clusterOf(stack) ?? bucket;
        return isProduction(bucket.urn) ? judged(urn, [fail("has no copy of its backups in another region")]) : [];
      }
      return judged(bucket.urn, [
        ...copies.flatMap((copy) => checkCopy(stack, bucket, copy)),
        copies.some((copy) => isForAll(valueAt(copy))) ? PASS : inconclusive("only some of its objects are replicated"),
      ]);
    }),
});

/**
 * Checks that a replication rule copies to another region, with a replica key, and includes objects encrypted with KMS.
 */
function checkCopy(stack: StackView, bucket: ResourceView, { on, path }: ValuePlace): readonly Check[] {
  const [destination] = bucketsAt(stack, { on, path: [...path, "destination", "bucket"] }).resources;
  const key = { on, path: [...path, "destination", "encryptionConfiguration", "replicaKmsKeyId"] };
  if (valueAt(key) === undefined)
    return [fail("its replica must be encrypted with a key of its own region (replicaKmsKeyId)")];
  const [made] = keysAt(stack, key).resources;
  const keyRegion = made === undefined ? regionIn(valueAt(key)) : regionOf(stack, made);
  const region = destination === undefined ? keyRegion : regionOf(stack, destination);
  const encrypted = at(on.props, ...path, "sourceSelectionCriteria", "sseKmsEncryptedObjects", "status");
  return [
    checkRegion(regionOf(stack, bucket), region, "the region of its replica"),
    must(
      isHidden(encrypted) ? UNKNOWN : encrypted !== "Disabled",
      "its replication must include objects encrypted with KMS (sseKmsEncryptedObjects)",
    ),
  ];
}

function checkRegion(home: string | undefined, away: string | undefined, label: string): Check {
  if (home === undefined || away === undefined)
    return inconclusive(`${label} must be another one, and it is not known`);
  return must(home !== away, `${label} must be another one`);
}

export const bundleCopies = stackRule({
  id: "BCK-04",
  name: "secrets-bundle-must-be-copied-to-another-region",
  since: "0.2.0",
  statement: "The secrets bundle is replicated to another region, because no snapshot can be read without it",
  severity: "medium",
  remediation:
    "Set palisade:backups, or add replicas to the aws.secretsmanager.Secret, each with a kmsKeyId of its region.",
  judge: (stack) =>
    bundleSecrets(stack).flatMap((secret) => {
      const replicas = elements(at(secret.props, "replicas"));
      if (isHidden(replicas)) return judged(secret.urn, [inconclusive("replicas is not known")]);
      // A secrets bundle that is saved with the backups needs no replica. It is copied with them, which
      // `backupsReplicatedPolicy` checks.
      const isSaved = jobsFor(stack, "etcd-backup").some(({ work }) =>
        work.some(({ variables }) => variables["SECRETS_RECIPIENTS"]),
      );
      const { urn } = clusterOf(stack) ?? secret;
      if (replicas.length === 0)
        return judged(urn, [must(isSaved, "has no copy of its secrets bundle in another region")]);
      return judged(
        secret.urn,
        replicas.flatMap((replica, index) => {
          const region = at(replica, "region");
          const key = ["replicas", index, "kmsKeyId"];
          const away = typeof region === "string" ? region : undefined;
          return [
            checkRegion(regionOf(stack, secret), away, `replicas.${index}.region`),
            customerKey(stack, { on: secret, path: key }, key.join(".")),
          ];
        }),
      );
    }),
});
