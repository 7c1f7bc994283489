/** Who may do what with backups and evidence, and which settings are refused. */

import { rejectSampleBackupRecipients } from "../../components/run/sample-recipients";
import { backupsSchema, SAMPLE_AGE_RECIPIENTS } from "../../config/schema/backups-schema";
import { planRoles } from "../../model/iam/roles";
import { buildPlan } from "../../model/plan";
import { EVIDENCE_REQUIREMENTS } from "../../policy/checklist/evidence";
import { simulateDeployRoleRequest } from "../support/model/deploy-role/decision";
import { prodConfig } from "../support/model/environments";
import { simulateSinglePolicy } from "../support/model/iam-evaluator";

const resource = "arn:aws:s3:::palisade-prod-backups-111122223333-eu-central-1/etcd/recent/1/snapshot.db.age";
const ACTIONS = ["PutObject", "GetObject", "DeleteObject", "DeleteObjectVersion", "BypassGovernanceRetention"];

it.each([
  ["etcd-backup", ["PutObject"]],
  ["restore-test", ["GetObject"]],
  ["provisioning", []],
])("the role %s may only %j", (name, wanted) => {
  const Statement = planRoles(prodConfig)
    .filter(({ key }) => key === name)
    .flatMap(({ policies }) => policies.flatMap(({ document }) => document.Statement));
  expect(
    ACTIONS.filter((action) => simulateSinglePolicy({ Statement }, { action: `s3:${action}`, resource }) === "allowed"),
  ).toEqual(wanted);
});

it("the deploy role only reads backups and their copies", () => {
  for (const region of [prodConfig.account.region, ...prodConfig.account.backupRegions]) {
    const there = resource.replace("eu-central-1", region);
    expect(
      ACTIONS.filter((action) => simulateDeployRoleRequest({ action: `s3:${action}`, resource: there }) === "allowed"),
    ).toEqual(["GetObject"]);
  }
});

it.each([
  ["evidence-source", "allowed"],
  ["evidence", "not allowed"],
])("deleting a snapshot of %s is %s for the deploy role", (role, wanted) => {
  const context = { "aws:ResourceTag/palisade:environment": "prod", "aws:ResourceTag/palisade:role": role };
  expect(
    simulateDeployRoleRequest({
      action: "ec2:DeleteSnapshot",
      resource: "arn:aws:ec2:eu-central-1::snapshot/snap-1",
      context,
    }),
  ).toBe(wanted);
});

it.each([
  [[], "no backup is written without encryption"],
  [["ssh-ed25519 AAAA"], "must be an age recipient"],
  [[SAMPLE_AGE_RECIPIENTS.secrets], "is also a recipient of snapshots"],
])("the recipients %j are rejected", (recipients, why) => {
  expect(
    backupsSchema.safeParse({ recipients, secretsRecipients: [SAMPLE_AGE_RECIPIENTS.secrets] }).error?.message,
  ).toContain(why);
});

it("a real account may not use the samples' recipients", () => {
  const plan = buildPlan(prodConfig);
  rejectSampleBackupRecipients(plan);
  expect(() =>
    rejectSampleBackupRecipients({ ...plan, account: { ...prodConfig.account, id: "987654321098" } }),
  ).toThrow("nobody has");
});

it.each([0, 511, 10_241, 512.5])("rejects %d MiB of memory", (memoryMiB) => {
  expect(backupsSchema.safeParse({ ...prodConfig.backups, memoryMiB }).error?.message).toContain("memoryMiB");
});

it("gives both functions the configured memory", () => {
  const { backups } = buildPlan({
    ...prodConfig,
    backups: prodConfig.backups && { ...prodConfig.backups, memoryMiB: 640 },
  });
  expect([backups?.backup.memoryMiB, backups?.restoreTest.memoryMiB]).toEqual([640, 640]);
});

it("BCK-10 allows exactly the longest gap between two scheduled restore tests", () => {
  const schedule = buildPlan(prodConfig).backups?.restoreTest.schedule ?? "";
  // In EventBridge, "3#1" is the month's first Tuesday, and Sunday is 1.
  const [, weekday, week] = (/^cron\(\d+ \d+ \? \* (\d)#(\d) \*\)$/.exec(schedule) ?? []).map(Number);
  // The calendar repeats after 28 years.
  const runs = Array.from({ length: 29 * 365 }, (_, day) => day).filter((day) => {
    const date = new Date(Date.UTC(2026, 0, 1 + day));
    return date.getUTCDay() + 1 === weekday && Math.ceil(date.getUTCDate() / 7) === week;
  });
  const gaps = runs.slice(1).map((day, index) => day - (runs[index] ?? 0));
  expect(EVIDENCE_REQUIREMENTS.find(({ id }) => id === "BCK-10")?.longestDays).toBe(Math.max(...gaps));
});
