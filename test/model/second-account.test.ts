import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import { planBackupAlarms } from "../../model/backups/backup-alarms";
import { changeStackFileSection } from "../support/stack/changed-settings";
import { loadTestEnvironment, readTestStackFile } from "../support/stack/test-environments";

const KEY = "arn:aws:kms:eu-north-1:777788889999:key/1234abcd-12ab-34cd-56ef-1234567890ab";
const { account } = loadTestEnvironment("staging").config;
const STACK_FILE = changeStackFileSection(readTestStackFile("staging"), "account", { backupRegions: [] });
const load = (settings: Readonly<Record<string, unknown>>) =>
  validateAndPlanEnvironment(changeStackFileSection(STACK_FILE, "backups", settings));

it("a second account gets a replication role and an alarm, also without backup regions", () => {
  const { plan } = load({ secondAccount: { keyArn: KEY } });
  expect(plan.storage.replicas).toEqual([]);
  const policies = JSON.stringify(plan.roles.find(({ key }) => key === "backup-replication")?.policies);
  expect(policies).toContain(KEY);
  expect(policies).not.toContain("[]");
  expect(planBackupAlarms(plan)[0]?.dimensions).toMatchObject({
    DestinationBucket: "palisade-staging-copy-777788889999-eu-north-1",
    RuleId: "second-account",
  });
});

it.each([
  ["777788889999", account.id, "own account"],
  ["eu-north-1", account.region, "home region"],
  [":aws:", ":aws-us-gov:", "partition"],
  ["key/", "alias/", "ARN of a KMS key"],
])("rejects a key with %s replaced by %s", (from, to, message) => {
  expect(() => load({ secondAccount: { keyArn: KEY.replace(from, to) } })).toThrow(message);
});

it("gives the signers to both functions, and rejects other values", () => {
  const signer = `ed25519-${"0123456789abcdef".repeat(4)}`;
  const { backups } = load({ signers: [signer] }).plan;
  expect([backups?.backup, backups?.restoreTest].map((job) => job?.variables["SIGNERS"])).toEqual([signer, signer]);
  expect(() => load({ signers: [] })).toThrow("1 to 8 keys");
  expect(() => load({ signers: ["ed25519-"] })).toThrow("64 hexadecimal digits");
});
