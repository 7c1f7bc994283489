/** Defines the `backups` section of the stack file, for backups of etcd, the secrets bundle and volumes. */
import { z } from "zod";
import { AgeError, checkRecipients } from "../../pki/age";
import { parseTrustedSigner } from "../../pki/backup-signature";
import { spellCommand, spellDocs } from "../../policy/spelling";
import { HIGHER, LOWER, REMOVED, SET } from "./change";
import { access, BOOTSTRAP, data, IN_PLACE, protection } from "./effects";
import { checked, type Fault, key } from "./key";
import { whole } from "./text-schema";

/**
 * The most age recipients in one list. Recipients are passed in a Lambda function's environment variables, which are
 * limited to 4 KB in total.
 */
const MOST_RECIPIENTS = 10;

/** The most memory that a Lambda function may have in some new AWS accounts. Service Quotas doesn't show this limit. */
export const NEW_ACCOUNT_MEMORY_MIB = 512;
/** The memory at which a Lambda function gets one vCPU. Lambda assigns CPU time in proportion to memory. */
const ONE_VCPU_MEMORY_MIB = 1769;

function recipientFault(recipient: string): Fault | undefined {
  if (/^AGE-SECRET-KEY-/i.test(recipient)) {
    return {
      wrong: "is an identity, which must stay secret",
      fix: "create another one with age-keygen, and use the recipient that it prints (age1...)",
    };
  }
  if (recipient.startsWith("age1pq1")) {
    return {
      wrong: "is post-quantum, and too long for a Lambda function's environment variables",
      fix: "run age-keygen without -pq",
    };
  }
  try {
    checkRecipients([recipient]);
    return undefined;
  } catch (error) {
    if (!(error instanceof AgeError)) throw error;
    return { wrong: error.message, fix: error.fix };
  }
}

const recipients = checked(z.array(checked(z.string(), recipientFault)), ({ length }) =>
  length >= 1 && length <= MOST_RECIPIENTS
    ? undefined
    : {
        wrong: `must name 1 to ${MOST_RECIPIENTS} recipients, because no backup is written without encryption`,
        fix: "run age-keygen -o FILE, keep the file safe, and list the recipient that it prints",
      },
);

/** The age recipients that examples and the sample stack files use. Nobody has their identities (private keys). */
export const SAMPLE_RECIPIENTS = {
  snapshots: "age1dmxue97r7f9xukfk35gf5vtpz6gcz4e3dtuwnf0e7gerlc9f4cnsh4uzd9",
  secrets: "age1dht37y0q2r56k40epa3y2q6qnvduxl6zgptdfvvtgdesdlyp9upqcq9maf",
} as const;

const MOST_SIGNERS = 8;

const signerSchema = checked(z.string(), (text) => {
  if (parseTrustedSigner(text)) return undefined;
  return {
    wrong: "must be ed25519- and 64 hexadecimal digits, and may end with until and a time in UTC",
    fix: `use the key that ${spellCommand("backups --now")} prints`,
  };
});

const signers = checked(z.array(signerSchema), ({ length }) => {
  if (length >= 1 && length <= MOST_SIGNERS) return undefined;
  return {
    wrong: `must name 1 to ${MOST_SIGNERS} keys`,
    fix: `list the key that ${spellCommand("backups --now")} prints`,
  };
});

const SAMPLE_KEY = "arn:aws:kms:eu-north-1:444455556666:key/1234abcd-12ab-34cd-56ef-1234567890ab";
const secondAccount = z.strictObject({
  keyArn: key(
    checked(z.string(), (text) =>
      /^arn:aws(?:-us-gov)?:kms:[a-z]{2}-[a-z-]{4,9}-\d:\d{12}:key\/[0-9a-f-]{36}$/.test(text)
        ? undefined
        : {
            wrong: "must be the ARN of a KMS key",
            fix: `use the output KeyArn of the second account's template (${spellDocs("docs/guides/backups.md")})`,
          },
    ),
    {
      meaning: "The output `KeyArn` of the template. It also names the copy's account and region.",
      limits: "another account and another region, in the same AWS partition",
      example: SAMPLE_KEY,
    },
  ),
});

/**
 * The snapshot intervals, in hours, that Data Lifecycle Manager supports (`CreateRule.Interval` in its API reference).
 */
const SNAPSHOT_INTERVALS = [1, 2, 3, 4, 6, 8, 12, 24];
const INTERVAL_LIST = `${SNAPSHOT_INTERVALS.slice(0, -1).join(", ")} or ${SNAPSHOT_INTERVALS.at(-1)}`;

const snapshotInterval = checked(z.int(), (hours) =>
  SNAPSHOT_INTERVALS.includes(hours)
    ? undefined
    : {
        wrong: `must be ${INTERVAL_LIST} hours, the intervals of Data Lifecycle Manager`,
        fix: `use ${SNAPSHOT_INTERVALS.findLast((interval) => interval < hours) ?? 1}`,
      },
);

const settings = z.strictObject({
  recipients: key(recipients, {
    meaning: "age recipients of etcd snapshots. The identity of any one of them restores a snapshot.",
    limits: `1 to ${MOST_RECIPIENTS}, as age-keygen prints them`,
    example: [SAMPLE_RECIPIENTS.snapshots],
    onChange: [access("changes who can decrypt new backups of etcd")],
  }),
  secretsRecipients: key(recipients, {
    meaning: "age recipients of the secrets bundle, which gives full control of the cluster.",
    limits: `1 to ${MOST_RECIPIENTS}, none of \`recipients\``,
    example: [SAMPLE_RECIPIENTS.secrets],
    onChange: [access("changes who can decrypt new backups of the cluster's keys")],
  }),
  signers: key(signers.optional(), {
    meaning:
      "Public keys whose [signatures](../guides/backups.md#signatures) a restore accepts. `rotate` adds ` until TIME` to an old one.",
    limits: `1 to ${MOST_SIGNERS}, as \`backups --now\` prints them`,
    absent: "the bucket's first signer",
    example: [`ed25519-${"0123456789abcdef".repeat(4)}`],
    onChange: [access("changes whose backups a restore accepts")],
  }),
  secondAccount: key(secondAccount.optional(), {
    meaning:
      "Replicates backups to [a second account](../guides/backups.md#a-second-account), where the deploy role cannot change them.",
    absent: "all copies are in one account",
    example: { keyArn: SAMPLE_KEY },
    onChange: [
      access("changes which account gets copies of backups", SET),
      protection("stops copying backups to the second account", REMOVED),
      BOOTSTRAP,
    ],
  }),
  everyHours: key(whole(1, 24, "hours").default(1), {
    meaning: "Hours between two backups of etcd. A rebuild loses what was written since the last one.",
    limits: "1 to 24",
    example: 6,
    onChange: [protection("loses more writes in a rebuild", HIGHER)],
  }),
  volumesEveryHours: key(snapshotInterval.default(24), {
    meaning:
      "Hours between two [snapshots of each PVC's volume](../guides/backups.md#volumes). A restore loses what was written since the last one. More snapshots cost more storage and transfer.",
    limits: INTERVAL_LIST,
    example: 4,
    onChange: [protection("loses more data when a volume is restored", HIGHER)],
  }),
  keepDays: key(whole(30, 365, "days").default(30), {
    meaning: "Days that every backup, and every snapshot of a volume, is kept.",
    limits: "30 to 365",
    example: 60,
    onChange: [data("expires older backups and volume snapshots", LOWER)],
  }),
  keepMonths: key(whole(12, 120, "months").default(12), {
    meaning: "Months that the first backup of each month is kept.",
    limits: "12 to 120",
    example: 24,
    onChange: [data("expires older monthly backups", LOWER)],
  }),
  memoryMiB: key(whole(NEW_ACCOUNT_MEMORY_MIB, 10_240, "MiB").default(ONE_VCPU_MEMORY_MIB), {
    meaning:
      "Memory of the backup and restore test functions, which sets [their speed](../guides/backups.md#performance). A new AWS account may allow only 512.",
    limits: "512 to 10240",
    example: NEW_ACCOUNT_MEMORY_MIB,
    onChange: IN_PLACE,
  }),
});

export const backupsSchema = checked(settings, (backups) =>
  backups.secretsRecipients.flatMap((recipient, index) =>
    backups.recipients.includes(recipient)
      ? {
          wrong: "is also a recipient of snapshots",
          fix: "use another identity: a snapshot and the bundle together reveal every secret in the cluster",
          at: ["secretsRecipients", index],
        }
      : [],
  ),
);
