/** Policies for the scheduled jobs: etcd snapshots, restore tests and the certificate monitor. */

import { mayDo, statementsOfRole } from "../identity/role-permissions";
import { type Check, fail, inconclusive, type Judgement, judged, must, PASS, stackRule } from "../rule";
import { spellDocs } from "../spelling";
import { environmentOf } from "../stack/environment";
import type { ResourceView, StackView } from "../stack/stack";
import { isHidden } from "../stack/value";
import { backupBuckets, bucketsOf, mustHaveOwnKey } from "./buckets";
import { jobsFor, judgeBest, judgeSchedule, raisesAlarm, valuesOf, variableOf, type Work } from "./jobs";

export const etcdBackup = stackRule({
  id: "BCK-01",
  name: "etcd-must-be-saved-on-a-schedule",
  since: "0.2.0",
  statement: "etcd is backed up at least once a day",
  severity: "high",
  remediation: `Set palisade:backups (${spellDocs("docs/guides/backups.md")}), or run a Lambda function tagged palisade:purpose etcd-backup daily.`,
  judge: (stack) => judgeSchedule(stack, "etcd-backup", 24),
});

const MONTH_HOURS = 31 * 24;

export const restoreTest = stackRule({
  id: "BCK-07",
  name: "restores-must-be-tested-on-a-schedule",
  since: "0.2.0",
  statement: "A restore is tested every month, and a failure raises an alarm",
  severity: "high",
  remediation:
    "Set palisade:backups and logs.alarmEmails, or schedule a Lambda function tagged palisade:purpose restore-test.",
  judge: (stack) => judgeSchedule(stack, "restore-test", MONTH_HOURS, (job) => raisesAlarm(stack, job)),
});

/**
 * Checks the targets of every etcd backup job, so that each faulty job is a finding. A missing job is reported by
 * `etcdBackupScheduledPolicy` instead.
 */
function judgeBackups(stack: StackView, check: (target: Work) => readonly Check[]): readonly Judgement[] {
  return jobsFor(stack, "etcd-backup").flatMap(({ resource, work }) => judged(resource.urn, work.flatMap(check)));
}

const RECIPIENTS = /^AGE_RECIPIENTS$/;
/** Matches a recipient of age or of an age plugin, or an SSH public key, which age accepts too. */
const RECIPIENT = /^(?:age1[a-z0-9]{50,}|ssh-(?:ed25519|rsa) \S.*)$/;

export const backupEncryption = stackRule({
  id: "BCK-02",
  name: "snapshots-must-be-encrypted",
  since: "0.2.0",
  statement: "etcd snapshots are encrypted with age before upload, and with a customer-managed key in the bucket",
  severity: "high",
  references: ["AWS FSBP S3.17"],
  remediation:
    "Set AGE_RECIPIENTS on the Lambda function that backs up etcd, and encrypt the bucket with a key of the stack.",
  judge: (stack) => {
    const backups = judgeBackups(stack, (work) => [
      recipients(work),
      bucketsOf(stack, work).length > 0 ? PASS : inconclusive("the bucket that it writes to is not in the stack"),
    ]);
    const others = backupBuckets(stack).home.flatMap((bucket) =>
      judged(bucket.urn, [mustHaveOwnKey(stack, bucket, `the key of bucket ${bucket.name}`)]),
    );
    // Without a backup job, a bucket's pass is left out, because an encrypted bucket proves nothing while there are no
    // snapshots.
    return backups.length > 0 ? [...backups, ...others] : others.filter(({ outcome }) => outcome !== "pass");
  },
});

function recipients(work: Work): Check {
  const [name, value] = variableOf(work, RECIPIENTS) ?? [];
  if (name === undefined)
    return work.moreVariables
      ? inconclusive("its age recipients are not known")
      : fail("has no age recipient, so whoever reads a snapshot has every secret of the cluster");
  if (isHidden(value)) return inconclusive(`${name} is not known`);
  const entries = String(value).split(/[,\n]/);
  const areAllValid = entries.every((entry) => RECIPIENT.test(entry.trim()));
  return must(areAllValid, `${name} must list age recipients (age1…)`);
}

const BACKUP_ROLE = "os:etcd:backup";

export const backupTalosconfig = stackRule({
  id: "ACC-02",
  name: "talosconfig-of-backups-must-be-for-backups-alone",
  since: "0.2.0",
  statement: `The etcd backup has the role ${BACKUP_ROLE} in the Talos API, and no other`,
  severity: "high",
  remediation: `Give the backup a client certificate with the role ${BACKUP_ROLE}, and set TALOS_ROLE to it.`,
  judge: (stack) =>
    judgeBackups(stack, (work) => {
      const roles = valuesOf(work).flatMap((text) => text.match(/\bos:[a-z:]+/g) ?? []);
      if (roles.length === 0) return [inconclusive("its role in the Talos API is not known")];
      const isAlone = roles.every((role) => role === BACKUP_ROLE);
      return [must(isAlone, `its role in the Talos API must be ${BACKUP_ROLE} alone`)];
    }),
});

/** The IAM actions that delete a backup, or that change what protects it. */
const DESTRUCTIVE = [
  "s3:BypassGovernanceRetention",
  "s3:DeleteBucket",
  "s3:DeleteBucketPolicy",
  "s3:DeleteObject",
  "s3:DeleteObjectVersion",
  "s3:PutBucketObjectLockConfiguration",
  "s3:PutBucketPolicy",
  "s3:PutBucketVersioning",
  "s3:PutLifecycleConfiguration",
  "s3:PutObjectLegalHold",
  "s3:PutObjectRetention",
  "s3:PutReplicationConfiguration",
  "kms:DisableKey",
  "kms:PutKeyPolicy",
  "kms:ScheduleKeyDeletion",
];
/** Matches the AWS managed policies that allow nothing on buckets and keys. */
const HARMLESS = /^AWSLambda(?:Basic|VPCAccess)ExecutionRole$/;

export const backupRole = stackRule({
  id: "BCK-06",
  name: "role-of-backups-must-not-delete",
  since: "0.2.0",
  statement: "The role that writes etcd snapshots can neither delete them nor change their retention",
  severity: "high",
  remediation: "Allow the role s3:PutObject and the use of the key, and nothing that deletes or changes retention.",
  judge: (stack) =>
    judgeBackups(stack, ({ role }) =>
      role === undefined ? [inconclusive("the role that it writes with is not in the stack")] : checkRole(stack, role),
    ),
});

function checkRole(stack: StackView, role: ResourceView): readonly Check[] {
  const rights = statementsOfRole(stack, role);
  const tooMuch = rights.ofAws.filter((name) =>
    /^(?:AdministratorAccess|AmazonS3FullAccess|PowerUserAccess)$/.test(name),
  );
  const found = [
    ...DESTRUCTIVE.filter((action) => mayDo(rights, action)).map((action) =>
      fail(`its role ${role.name} must not be allowed ${action}`),
    ),
    ...tooMuch.map((name) => fail(`its role ${role.name} must not have the AWS managed policy ${name}`)),
  ];
  if (found.length > 0) return found;
  const isClear = !rights.isPartial && rights.ofAws.every((name) => HARMLESS.test(name));
  return [isClear ? PASS : inconclusive(`not all permissions of its role ${role.name} are known`)];
}

export const certificateMonitor = stackRule({
  id: "MON-06",
  name: "certificates-must-be-watched-daily",
  since: "0.2.0",
  statement: "Certificates are checked every day, and problems raise an alarm",
  severity: "high",
  references: ["AWS FSBP ACM.1"],
  remediation:
    "Schedule a Lambda function tagged palisade:purpose certificate-monitor every day, and subscribe to its topic.",
  judge: (stack) => judgeSchedule(stack, "certificate-monitor", 24, (job) => raisesAlarm(stack, job)),
});

const WARNING_DAYS = 30;
const WARNING = /(?:WARN|EXPIR|THRESHOLD|ALARM).*DAYS|DAYS.*(?:BEFORE|LEFT)/i;

export const authorityWatch = stackRule({
  id: "CRT-07",
  name: "authority-must-be-watched-before-its-end",
  since: "0.2.0",
  statement: `The certificate monitor warns at least ${WARNING_DAYS} days before a CA certificate expires`,
  severity: "high",
  references: ["AWS FSBP ACM.1"],
  remediation: `Set WARNING_DAYS of the monitor to ${WARNING_DAYS} or more.`,
  judge: (stack) =>
    judgeBest(stack, "certificate-monitor", ({ work }) =>
      work.map((one) =>
        variable(one, WARNING, "WARNING_DAYS", (days) => Number(days) >= WARNING_DAYS, `be ${WARNING_DAYS} or more`),
      ),
    ),
});

/** Matches one SHA-256 fingerprint in hexadecimal, with or without colons. */
const SHA_256 = /^(?:[0-9a-f]{2}:?){31}[0-9a-f]{2}$/i;

const NOT_EXPORTED = "the stack must have the fingerprint as an output";

export const authorityPin = stackRule({
  id: "CRT-08",
  name: "authority-must-be-pinned",
  since: "0.2.0",
  statement: "The CA's fingerprint is a stack output, and the certificate monitor compares it",
  severity: "medium",
  remediation: "Export caFingerprints from index.ts; set them as CA_FINGERPRINTS of a monitor of your own.",
  judge: (stack) => {
    const areFingerprints = (text: string) => text.split(",").every((part) => SHA_256.test(part.trim()));
    const judgements = judgeBest(stack, "certificate-monitor", ({ work }) => [
      // A stack output for the fingerprint isn't required while the fingerprint is hidden, because the engine leaves
      // out an output that isn't known yet.
      work.some((one) => isHidden(variableOf(one, /FINGERPRINT/i)?.[1])) ? PASS : exported(stack),
      ...work.map((one) =>
        variable(one, /FINGERPRINT/i, "CA_FINGERPRINTS", areFingerprints, "list SHA-256 fingerprints"),
      ),
    ]);
    // A missing stack output is reported on the environment, because suppressions that were written for commit 27aa7bf
    // expect it there.
    const urn = environmentOf(stack)?.urn;
    if (urn === undefined) return judgements;
    return judgements.map((result) => (result.message === NOT_EXPORTED ? { ...result, urn } : result));
  },
});

function exported(stack: StackView): Check {
  const outputs = stack.ofType("pulumi:pulumi:Stack").flatMap(({ props }) => Object.keys(props));
  return must(
    outputs.some((name) => /FINGERPRINT/i.test(name)),
    NOT_EXPORTED,
  );
}

/**
 * Checks the monitor's environment variable whose name matches `namePattern`. `defaultName` is that variable's name in
 * Palisade's own monitor.
 */
function variable(work: Work, named: RegExp, usual: string, holds: (text: string) => boolean, wanted: string): Check {
  const [name, value] = variableOf(work, named) ?? [];
  if (name === undefined)
    return work.moreVariables ? inconclusive(`${usual} is not known`) : fail(`must have ${usual}`);
  // A hidden CA_FINGERPRINTS passes, because a fingerprint cannot be known before its certificate is created.
  if (isHidden(value)) return usual === "CA_FINGERPRINTS" ? PASS : inconclusive(`${name} is not known`);
  return must(holds(String(value)), `${name} must ${wanted}`);
}
