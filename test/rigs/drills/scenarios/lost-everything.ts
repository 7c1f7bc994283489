import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import type { Drill } from "../drill";
import { readBlocks } from "../runbook";
import type { Site } from "../site";

const REGION = "eu-west-1";
const SMALL = { "controlPlane.count": 1, "protection.disposable": true };

export const settings = { ...SMALL, "account.backupRegions": [REGION] };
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

  drill.step(`writes Pulumi.drill2.yaml for ${REGION}, and two AWS profiles`);
  await drill.moveTo("drill2", {
    ...SMALL,
    "account.region": REGION,
    "account.zones": [`${REGION}a`, `${REGION}b`],
    "talos.image.name": `talos-${old.plan.versions.talos}-${REGION}-amd64`,
    // Only adds keys to Cilium's values, which a refresh would not notice without their digest.
    "encryption.wireGuard": true,
  });
  const { site, project } = drill;
  await writeCopy(site);
  for (const [name, bytes] of kept) writeFileSync(project.file(name), bytes, { mode: 0o600 });
  appendFileSync(project.file("aws-config"), readBlocks("lost-region", "ini").join(""));
  await drill.follow("lost-region", "bootstrap");
  await drill.follow("lost-region", "--secrets");
  await drill.follow("lost-region", "palisade up");
  const readValues = () => drill.execute("kubectl get configmaps -A -l chart-values -o jsonpath='{..values}'");
  const declared = await readValues();
  assert.match(declared, /wireguard/);

  await drill.follow("lost-region", "palisade rebuild", { show: /^(\[\d|Reading|Done)/ });
  drill.mayLose = [saved, writer.count];
  await drill.reconnect();
  assert.doesNotMatch(await readValues(), /wireguard/);
  drill.say("cluster", "the Helm releases have the old environment's values");
  await drill.follow("lost-region", "--refresh");
  assert.equal(await readValues(), declared);
  drill.say("cluster", "every Helm release has its declared values again");
  await drill.follow("lost-region", "--now --test");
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
    await account.s3.createBucket({ Bucket, CreateBucketConfiguration: { LocationConstraint: REGION } });
    for (const object of objects) await account.s3.putObject(object);
  };
}
