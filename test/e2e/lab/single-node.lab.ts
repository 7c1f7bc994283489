/** The function's steps for a change in place, on a real node and with faults. The drill single-node adds the engine. */

import { soleControlPlaneNodeStatusSchema } from "../../../model/control-plane/single-node";
import { type Backup, type BackupManifest, toBackupObjectKey } from "../../../operations/backup/store";
import { Site } from "../../rigs/drills/site";
import { PREVIOUS_KUBERNETES } from "../../rigs/lab/images";
import { builtProgram, KUBERNETES, TALOS } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { callWithCertificate, readLogLines } from "./talos-strangers";

const CHANGES = {
  "kubernetes.version": KUBERNETES.slice(1),
  "controlPlane.etcdQuotaGiB": 3,
  "logs.talosHandshakes": true,
};
const DENIED = {
  status: 403,
  text: "<Response><Errors><Error><Code>UnauthorizedOperation</Code></Error></Errors></Response>",
};

let site: Site;

beforeAll(async () => {
  site = await Site.start("single-node", {
    "controlPlane.count": 1,
    protection: { disposable: true },
    "kubernetes.version": PREVIOUS_KUBERNETES.slice(1),
    "logs.talosHandshakes": false,
  });
  await site.launch("control-plane-a");
  await site.reconcile();
  await site.cluster.kubectl(["create", "configmap", "kept"]);
});
afterEach(() => {
  site.fault = undefined;
});
afterAll(() => site?.stop());

async function take(step: string): Promise<unknown> {
  const { answer, error } = await site.call("reconcile", { request: "single-node", step });
  return answer ?? error;
}

async function talosctl(...words: string[]): Promise<string> {
  const address = site.plan.controlPlane.nodes[0]?.address ?? "";
  const flags = [...site.cluster.credentials("talosctl"), "--endpoints", address, "--nodes", address];
  const { stdout, stderr } = await site.cluster.lab.run(builtProgram("talosctl"), [...words, ...flags]);
  return stdout + stderr;
}

function hasLoggedForeignCertificate(): boolean {
  return readLogLines(site, "control-plane-a", "apid.log*").some((line) => line.includes("unknown authority"));
}

test("a new node runs the stored configuration", async () => {
  const fixed = { "network.podCidr": site.plan.machines.cluster.podCidr };
  expect(await take("inspect")).toMatchObject({ configuration: "current", apiReady: true, fixed });
});

test("with logs.talosHandshakes off, a foreign certificate leaves no line", async () => {
  await callWithCertificate(site, "control-plane-a", "foreign");
  await until(hasLoggedForeignCertificate, 5, 1);
  expect(hasLoggedForeignCertificate()).toBe(false);
});

test("the backup before an upgrade records the running versions", async () => {
  await site.configure(CHANGES);
  expect(await take("backup")).toMatchObject({ configuration: "outdated" });
  const [backup] = JSON.parse((await site.command(["backups", "--json"])).stdout) as [Backup];
  const { Body } = await site.account.s3.getObject({
    Bucket: site.plan.reconcile.target.markerBucket,
    Key: toBackupObjectKey(backup, "manifest"),
  });
  expect(JSON.parse((await Body?.transformToString()) ?? "") as BackupManifest).toMatchObject({
    talos: TALOS,
    kubernetes: PREVIOUS_KUBERNETES.slice(1),
  });
});

test("a change that is staged but not booted stays pending, even if it is reverted", async () => {
  site.fault = async ({ action }) => (action === "ec2:RebootInstances" ? DENIED : undefined);
  expect(await take("apply")).toMatchObject({ problem: { message: expect.stringContaining("ec2:RebootInstances") } });
  expect(await take("inspect")).toMatchObject({ configuration: "outdated" });
  await site.configure({});
  expect(await take("inspect")).toMatchObject({ configuration: "outdated" });
});

test("after the reboot the node has its data, the new images and etcd's new quota", async () => {
  await site.configure(CHANGES);
  expect(await take("apply")).toMatchObject({ configuration: "outdated" });
  await until(
    async () => soleControlPlaneNodeStatusSchema.safeParse(await take("inspect")).data?.apiReady === true,
    240,
    5,
  );
  expect(await take("inspect")).toMatchObject({ configuration: "current", apiReady: true });
  expect(await site.cluster.kubectl(["get", "configmap", "kept"])).toMatchObject({ code: 0 });
  // containerd reports an image's first tag, so the pod's spec has to tell.
  const readImages = async (): Promise<string> =>
    (await site.cluster.kubectl(["get", "pods", "-A", "--output=jsonpath={..spec.containers[*].image}"])).stdout;
  await until(async () => (await readImages()).includes(`kube-apiserver:${KUBERNETES}`), 120, 5);
  expect(await readImages()).toContain(`kube-apiserver:${KUBERNETES}`);
  expect(await talosctl("processes")).toContain(`--quota-backend-bytes=${3 * 2 ** 30}`);
});

test("after the reboot the node logs a foreign certificate, although it keeps its user data", async () => {
  await callWithCertificate(site, "control-plane-a", "foreign");
  await until(hasLoggedForeignCertificate, 30, 1);
  expect(hasLoggedForeignCertificate()).toBe(true);
});
