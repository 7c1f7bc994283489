/**
 * The way to a new region that was released before `failover`: an imported secrets bundle, and `rebuild --from`. The
 * commands evaluate support for a day after its end, which must stop no step of a recovery.
 */
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import type { StatusRow } from "../../../../operations/status";
import { LATER_DAYS } from "../../../support/setup/support-date";
import type { Drill } from "../drill";
import { BACKUP_REGION } from "../runbook";
import type { Site } from "../site";

const SMALL = { "controlPlane.count": 1, "protection.disposable": true };
const [, , IN_60_MONTHS] = LATER_DAYS;
const AFTER_END_OF_SUPPORT = `export PALISADE_SUPPORT_DATE=${IN_60_MONTHS}`;

export const settings = { ...SMALL, "account.backupRegions": [BACKUP_REGION] };
export const pulumi = {};

export async function run(drill: Drill): Promise<void> {
  const { site: old, writer } = drill;
  const saved = writer.count;
  await drill.backUp();
  const writeCopy = await replicate(old);
  const kept = ["Pulumi.drill.yaml", "snapshots.txt", "secrets.txt"].map(
    (name) => [name, readFileSync(drill.project.file(name))] as const,
  );
  await drill.pause();
  await old.stop();
  drill.say("fault", "the region is gone, with nodes, buckets, KMS keys, secrets and Pulumi's state");

  drill.step(`writes Pulumi.drill2.yaml for ${BACKUP_REGION}, and two AWS profiles`);
  await drill.moveTo("drill2", {
    ...SMALL,
    "account.region": BACKUP_REGION,
    "account.zones": [`${BACKUP_REGION}a`, `${BACKUP_REGION}b`],
    "talos.image.name": `talos-${old.plan.versions.talos}-${BACKUP_REGION}-amd64`,
    // Only adds keys to Cilium's values, which a refresh would not notice without their digest.
    "encryption.wireGuard": true,
  });
  const { site, project } = drill;
  await writeCopy(site);
  for (const [name, bytes] of kept) writeFileSync(project.file(name), bytes, { mode: 0o600 });
  appendFileSync(project.file("aws-config"), ["drill", "drill2"].map((name) => describeProfile(site, name)).join(""));
  const type = (command: string, show?: RegExp): Promise<string> => {
    drill.step(command);
    return drill.execute(`${AFTER_END_OF_SUPPORT}\n${command}`, show && { show });
  };
  const source = `--region ${BACKUP_REGION} --profile drill`;
  await type("npx palisade bootstrap drill2");
  await type(
    `npx palisade restore drill ${source} --secrets --identity secrets.txt -o - | npx palisade shell drill2 -- pulumi config set --secret palisade:secretsBundle`,
  );
  assert.match(await type("npx palisade up drill2"), /support of Kubernetes \S+ ended/);
  const readValues = () => drill.execute("kubectl get configmaps -A -l chart-values -o jsonpath='{..values}'");
  const declared = await readValues();
  assert.match(declared, /wireguard/);

  await type(
    `AWS_PROFILE=drill2 npx palisade rebuild drill2 --from drill ${source} --identity snapshots.txt --replace-running`,
    /^(\[\d|Reading|Done)/,
  );
  drill.mayLose = [saved, writer.count];
  await drill.reconnect();
  assert.doesNotMatch(await readValues(), /wireguard/);
  drill.say("cluster", "the Helm releases have the old environment's values");
  await type("PULUMI_K8S_ENABLE_PATCH_FORCE=true npx palisade up drill2 --refresh");
  assert.equal(await readValues(), declared);
  drill.say("cluster", "every Helm release has its declared values again");
  await type("npx palisade shell drill2 -- npx palisade backups drill2 --now --test");
  await expectUnsupportedVersions(drill);
}

async function expectUnsupportedVersions(drill: Drill): Promise<void> {
  const status = "npx palisade shell drill2 -- npx palisade status drill2 --json >status.json";
  await drill.execute(`${AFTER_END_OF_SUPPORT}\n${status}`, { code: 1 });
  const { checks } = JSON.parse(readFileSync(drill.project.file("status.json"), "utf8")) as {
    readonly checks: readonly StatusRow[];
  };
  const row = checks.find(({ name }) => name === "versions");
  drill.say("status", `versions ${row?.state}: ${row?.detail}`);
  assert.equal(row?.state, "failed");
  assert.match(row.detail, /Kubernetes support ended/);
}

function describeProfile({ plan }: Site, environment: string): string {
  const role = `arn:aws:iam::${plan.account.id}:role/palisade-${environment}-deploy`;
  return `[profile ${environment}]\nrole_arn = ${role}\nsource_profile = default\nregion = ${BACKUP_REGION}\n`;
}

/** S3 replication, which moto lacks. Returns a function that creates the replica on another Site. */
async function replicate({ account: { s3 }, plan }: Site): Promise<(to: Site) => Promise<void>> {
  const source = { Bucket: plan.storage.buckets.find(({ name }) => name.includes("backups"))?.name };
  const Bucket = plan.storage.replicas[0]?.bucket.name;
  const { Contents = [] } = await s3.listObjectsV2(source);
  const objects = await Promise.all(
    Contents.map(async ({ Key }) => {
      const { Body } = await s3.getObject({ ...source, Key });
      return { Bucket, Key, Body: (await Body?.transformToByteArray()) ?? "" };
    }),
  );
  return async ({ account }) => {
    await account.s3.createBucket({ Bucket, CreateBucketConfiguration: { LocationConstraint: BACKUP_REGION } });
    for (const object of objects) await account.s3.putObject(object);
  };
}
