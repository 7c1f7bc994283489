import { backupEncryption } from "../../../policy/backups/scheduled-work";
import {
  environment,
  failed,
  type Inputs,
  NOT_APPLICABLE,
  PASS,
  resource,
  told,
  UNKNOWN,
  undecided,
} from "../../support/policy/fixture";
import { lambda, nightly } from "../schedules-fixture";

const RECIPIENT = `age1${"q".repeat(58)}`;
const GOOD = { AGE_RECIPIENTS: `${RECIPIENT}, ${RECIPIENT}`, BUCKET: "backups" };
const key = resource("aws:kms/key:Key", "key", {}, { outputs: { arn: "arn:aws:kms:eu-central-1:123456789012:key/k" } });
const bucket = resource("aws:s3/bucket:Bucket", "backups", { bucket: "backups" });
const encryption = (rule: Inputs) =>
  resource("aws:s3/bucketServerSideEncryptionConfiguration:BucketServerSideEncryptionConfiguration", "backups", {
    bucket: "backups",
    rules: [{ applyServerSideEncryptionByDefault: rule }],
  });
const encrypted = encryption({
  sseAlgorithm: "aws:kms",
  kmsMasterKeyId: "arn:aws:kms:eu-central-1:123456789012:key/k",
});
const say = (variables: Inputs, ...stack: readonly (typeof bucket)[]) =>
  told(backupEncryption, environment(), lambda("etcd-backup", variables), ...nightly(), ...stack);

describe("backup-encryption", () => {
  test("passes for age recipients and a bucket with a key of the stack", () => {
    expect(say(GOOD, key, bucket, encrypted)).toEqual(PASS);
    expect(say({ ...GOOD, BUCKET: "s3://backups/etcd" }, key, bucket, encrypted)).toEqual(PASS);
  });

  test("passes before the bucket has a name", () => {
    const first = {
      ...lambda("etcd-backup", { ...GOOD, BUCKET: UNKNOWN }),
      propertyDependencies: { environment: [bucket.urn] },
    };
    expect(told(backupEncryption, environment(), first, ...nightly(), key, bucket, encrypted)).toEqual(PASS);
  });

  test.each([
    [
      "has no age recipient, so whoever reads a snapshot has every secret of the cluster",
      { AGE_RECIPIENTS: undefined },
    ],
    ["AGE_RECIPIENTS must list age recipients (age1…)", { AGE_RECIPIENTS: "" }],
    ["AGE_RECIPIENTS must list age recipients (age1…)", { AGE_RECIPIENTS: `${RECIPIENT},somebody` }],
  ])("fails: %s", (message, change) => {
    const variables = Object.fromEntries(
      Object.entries({ ...GOOD, ...change }).filter(([, value]) => value !== undefined),
    );
    expect(say(variables, key, bucket, encrypted)).toEqual(failed(`nightly: ${message}`));
  });

  test("fails for a bucket with a key of AWS", () => {
    const own = "the key of bucket backups must be a customer-managed key";
    expect(say(GOOD, bucket)).toEqual(failed(`backups: ${own}: S3's own is used`));
    expect(say(GOOD, bucket, encryption({ sseAlgorithm: "AES256" }))).toEqual(
      failed(`backups: ${own}: S3's own is used`),
    );
    expect(say(GOOD, bucket, encryption({ sseAlgorithm: "aws:kms" }))).toEqual(
      failed(`backups: ${own}: without it AWS's own key is used`),
    );
  });

  test("judges a backup bucket before any job writes to it", () => {
    const inputs = { ...bucket.inputs, tags: { "palisade:role": "backups" } };
    const tagged = { ...bucket, inputs, outputs: inputs };
    expect(told(backupEncryption, tagged, key, encrypted)).toEqual(NOT_APPLICABLE);
    expect(told(backupEncryption, tagged)).toEqual(
      failed("backups: the key of bucket backups must be a customer-managed key: S3's own is used"),
    );
  });

  test("is undecided if the recipients or the bucket are not known", () => {
    expect(say({ ...GOOD, AGE_RECIPIENTS: UNKNOWN }, key, bucket, encrypted)).toEqual(
      undecided("nightly: AGE_RECIPIENTS is not known"),
    );
    expect(say(GOOD)).toEqual(undecided("nightly: the bucket that it writes to is not in the stack"));
    const hidden = lambda("etcd-backup", {}, { environment: UNKNOWN });
    expect(told(backupEncryption, environment(), hidden, ...nightly())).toEqual(
      undecided(
        "nightly: its age recipients are not known",
        "nightly: the bucket that it writes to is not in the stack",
      ),
    );
  });

  test("does not judge a stack without a cluster and without backups", () => {
    expect(told(backupEncryption, bucket)).toEqual(NOT_APPLICABLE);
  });
});
