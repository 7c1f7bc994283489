import assert from "node:assert/strict";
import type { BackupManifest } from "../../../../operations/backup/store";
import { PREVIOUS_KUBERNETES } from "../../lab/images";
import { builtProgram, KUBERNETES } from "../../lab/programs";
import { type Drill, UP } from "../drill";

export const settings = { "controlPlane.count": 1, protection: { disposable: true } };
export const pulumi = { "kubernetes.version": PREVIOUS_KUBERNETES.slice(1) };

export async function run(drill: Drill): Promise<void> {
  const { project, site } = drill;
  const instance = site.instances.get("control-plane-a");

  drill.step("sets another Talos image and pod network, and runs up");
  project.configure({ "talos.image": { id: "ami-0123456789abcdef1" }, "network.podCidr": "10.245.0.0/16" });
  const rejection = await drill.execute(`! ${UP}`, { show: /palisade:/ });
  assert.match(rejection, /nothing was changed.*talos\.image.*network\.podCidr/s);

  drill.step("reverts that, sets the Kubernetes version, etcd quota and instance type, and runs up");
  project.configure({
    "talos.image": site.plan.controlPlane.image,
    "network.podCidr": site.plan.machines.cluster.podCidr,
    "kubernetes.version": KUBERNETES.slice(1),
    "controlPlane.etcdQuotaGiB": 3,
    "controlPlane.instanceType": "m7i.xlarge",
  });
  await drill.execute(UP);
  assert.equal(site.instances.get("control-plane-a"), instance);
  const address = site.plan.controlPlane.nodes[0]?.address ?? "";
  const flags = [...site.cluster.credentials("talosctl"), "--endpoints", address, "--nodes", address];
  const talosctl = (words: string) => site.cluster.lab.run(builtProgram("talosctl"), [...words.split(" "), ...flags]);
  const images = await drill.execute("kubectl get pods -A --output='jsonpath={..spec.containers[*].image}'");
  assert.ok(images.includes(`kube-apiserver:${KUBERNETES}`), images);
  assert.match((await talosctl("processes")).stdout, new RegExp(`--quota-backend-bytes=${3 * 2 ** 30}`));
  drill.say("cluster", "the same instance runs the new API server image, and etcd has the new quota");

  drill.step("runs up again, which changes nothing");
  assert.doesNotMatch(await drill.execute(`${UP} --expect-no-changes`), /backing up|reboots/);

  const { s3 } = site.account;
  const Bucket = site.plan.reconcile.target.markerBucket;
  const { Contents = [] } = await s3.listObjectsV2({ Bucket });
  const manifests = await Promise.all(
    Contents.filter(({ Key }) => Key?.endsWith("manifest.json")).map(async ({ Key }) => {
      const { Body } = await s3.getObject({ Bucket, Key });
      return JSON.parse((await Body?.transformToString()) ?? "") as BackupManifest;
    }),
  );
  assert.deepEqual(new Set(manifests.map(({ kubernetes }) => `v${kubernetes}`)), new Set([PREVIOUS_KUBERNETES]));
  drill.say("cluster", `the backup records ${PREVIOUS_KUBERNETES}, which ran before the change`);
}
