/** The commands for incidents on real nodes, killed at each step. moto stands in for AWS. Each test continues from the one before. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { getEc2Tag } from "../../../operations/aws-call";
import { withTalosClient } from "../../../operations/reconcile/session";
import { TalosClient } from "../../../operations/talos/client";
import type { CertificateAndKey } from "../../../pki/bundle";
import { parseCaCertificateAndKey } from "../../../pki/ca-text";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { Site } from "../../rigs/drills/site";
import { until } from "../../rigs/lab/until";

const WORKER = "worker-general";
const DONE = { code: 0, said: expect.stringContaining("Done.") };

let site: Site;

const kubectl = async (...args: string[]) => (await site.cluster.kubectl(args)).stdout;
const rebuild = (identity = "snapshots.txt") => ["rebuild", "--identity", site.file(identity), "--yes"];
const tagged = (role: string) => ({ Filters: [{ Name: "tag:palisade:role", Values: [role] }] });

beforeAll(async () => {
  site = await Site.start("incidents");
  await site.form();
  await until(async () => (await kubectl("get", "nodes")).match(/ Ready/g)?.length === 4, 180, 2);
});
afterEach(() => {
  site.fault = undefined;
});
afterAll(() => site?.stop());

/** Runs the command once for each moment, and kills it when it prints that, or makes that call to AWS. The call goes through. */
async function killedAt(words: readonly string[], ...moments: readonly (string | RegExp)[]): Promise<void> {
  for (const moment of moments) {
    let [end, text] = [() => {}, ""];
    site.fault = ({ action }) => void (action === moment && end());
    const { code, said } = await site.command(words, (more, kill) => {
      [end, text] = [kill, text + more];
      if (moment instanceof RegExp && moment.test(text)) kill();
    });
    expect([moment, code === null || said]).toEqual([moment, true]);
  }
  site.fault = undefined;
}

async function answering(trusted: string, client: CertificateAndKey): Promise<number> {
  const answers = Object.values(site.cluster.lab.nodes).map(async (node) => {
    const [address = ""] = node.address.split("/");
    return await withTalosClient(
      TalosClient.configured(await site.cluster.lab.reach(address, 50000), address, trusted, client),
      (talos) => talos.version(),
    );
  });
  return (await Promise.allSettled(answers)).filter(({ status }) => status === "fulfilled").length;
}

async function denials(): Promise<number> {
  const { NetworkAcls = [] } = await site.account.ec2.describeNetworkAcls();
  return NetworkAcls.flatMap(({ Entries = [] }) => Entries).filter(({ CidrBlock }) => CidrBlock?.endsWith("/32"))
    .length;
}

test("without consent, or with a wrong node, nothing changes", async () => {
  const changes: string[] = [];
  site.fault = ({ action, body }) => {
    // rebuild looks at the nodes through the function, whose own calls to AWS arrive here too.
    const isLook = action === "lambda:POST" && JSON.parse(String(body)).step === "look";
    return void (isLook || /:(?:Describe|Get|List|GET)/.test(action) || changes.push(action));
  };
  for (const words of [["isolate", "a"], ["revoke"], rebuild().slice(0, -1)]) {
    expect(await site.command(words)).toMatchObject({
      code: 2,
      said: expect.stringMatching(/This will: 1.*add --yes/),
    });
  }
  expect(await site.command(["isolate", "z", "--yes"])).toMatchObject({
    code: 2,
    said: expect.stringContaining("control plane node c"),
  });
  expect(changes).toEqual([]);
});

test("revoke ends a leaked talosconfig on every node, and functions work throughout", async () => {
  const { os } = site.secrets.certs;
  const leaked = await issueClientCertificateAndKey({
    authority: os,
    commonName: "leaked",
    organizations: ["os:admin"],
    now: new Date(),
    hours: 1,
  });
  expect(await answering(os.crt, leaked)).toBe(4);
  for (const moment of [
    "secretsmanager:PutSecretValue",
    /\[2.*plane node a/s,
    /\[3.*plane node a/s,
    /\[4.*plane node a/s,
  ]) {
    await killedAt(["revoke", "--yes"], moment);
    expect((await site.call("reconcile", { request: "look" })).answer).toMatchObject({ cluster: "whole" });
  }
  const revoked = await site.command(["revoke", "--yes"]);
  expect(revoked).toMatchObject(DONE);
  expect(revoked.said).not.toContain("a node is down");

  const { ca, crt, key } = parse(readFileSync(".palisade/cluster-access/drill.talosconfig", "utf8")).contexts[
    "palisade-drill"
  ];
  expect(await answering(atob(ca), { crt: atob(crt), key: atob(key) })).toBe(4);
  expect(await answering(os.crt + atob(ca), leaked)).toBe(0);
  expect(parseCaCertificateAndKey((await site.command(["revoke", "--print-authority"])).stdout)?.crt).toBe(atob(ca));
  expect((await site.command(["revoke"])).said).not.toContain("interrupted");
});

test("rebuild brings a lost majority back from a survivor that restarted, also if another node fails midway", async () => {
  expect((await site.call("etcd-backup")).error).toBeUndefined();
  // Only the surviving member has this.
  await kubectl("create", "configmap", "saved");
  // A member records that an entry is committed only together with a later one.
  for (const name of ["later", "last"]) await kubectl("create", "configmap", name);
  for (const identity of "ab") await site.cluster.lab.kill(`control-plane-${identity}`);
  const survivor = site.cluster.lab.nodes["control-plane-c"];
  await site.reconcile(({ controlPlanes }) => controlPlanes.every(({ state }) => state !== "voting"));
  await site.cluster.lab.kill("control-plane-c");
  await site.cluster.lab.powerOn("control-plane-c");
  let plan = "";
  await until(
    async () => {
      plan = (await site.command(rebuild().slice(0, -1))).said;
      return plan.includes("This will");
    },
    180,
    5,
  );
  expect(plan).toMatch(/node c will be restored.*write-ahead log/);
  expect(await site.command(["rebuild", "--yes"])).toMatchObject({
    code: 2,
    said: expect.stringContaining("add --identity FILE with any age identity"),
  });
  // Any identity will do. Without a terminal or --yes, the command ends at the prompt.
  expect((await site.command(rebuild("secrets.txt").slice(0, -1))).said).toMatch(/so KMS is asked.*This will/);
  expect(site.cluster.lab.nodes["control-plane-c"]).toEqual(survivor);

  await killedAt(rebuild(), /\] Restart the control plane/, "ec2:CreateReplaceRootVolumeTask");
  // The survivor may be wiped by now, and the dead nodes not yet.
  await killedAt([...rebuild(), "--discard-unsaved"], /\] Configure one/);
  const { log } = await site.call("reconcile", { request: "reconcile", seconds: 8 });
  expect(log.join()).not.toMatch(/"(?:configure|bootstrap)"/);
  await killedAt(rebuild(), /configure . done/, /upload . done/, /\] Let the others/);
  const { controlPlanes } = await site.reconcile(({ controlPlanes: all }) =>
    all.every(({ state }) => state === "voting"),
  );
  const lost = `control-plane-${controlPlanes.at(-1)?.identity}`;
  await site.terminate(lost);
  await killedAt(rebuild(), /\] Delete nodes/);
  expect(await site.command(rebuild())).toMatchObject(DONE);
  await site.launch(lost);
  await site.reconcile();
  expect(await kubectl("get", "configmap", "saved")).toContain("saved");
});

test("isolate takes a control plane node out of etcd, and rejects a second one", async () => {
  const words = ["isolate", "control-plane-b", "--yes"];
  const calls =
    "CreateSecurityGroup RevokeSecurityGroupEgress CreateTags ModifyInstanceAttribute CreateNetworkAclEntry CreateSnapshots";
  const later = "AuthorizeSecurityGroupIngress CopySnapshot DeleteSnapshot";
  const ofEc2 = (names: string) => names.split(" ").map((name) => `ec2:${name}`);
  await killedAt(words, ...ofEc2(calls), /\[5\//, ...ofEc2(later));
  expect(await site.command(words)).toMatchObject(DONE);
  expect((await site.call("reconcile", { request: "look" })).answer).toMatchObject({
    settled: true,
    controlPlanes: [{ state: "voting" }, { isolated: true }, { state: "voting" }],
  });

  const { ec2 } = site.account;
  const { SecurityGroups } = await ec2.describeSecurityGroups(tagged("quarantine"));
  expect(SecurityGroups).toMatchObject([{ IpPermissions: [{ FromPort: 50000 }], IpPermissionsEgress: [] }]);
  const { Reservations } = await ec2.describeInstances({ InstanceIds: [site.instances.get("control-plane-b") ?? ""] });
  expect(Reservations?.[0]?.Instances?.[0]?.SecurityGroups).toMatchObject([{ GroupId: SecurityGroups?.[0]?.GroupId }]);
  expect(await denials()).toBe(site.plan.networkAcls.length - 1);
  const { Snapshots = [] } = await ec2.describeSnapshots(tagged("evidence*"));
  expect(Snapshots.map((one) => [getEc2Tag(one, "palisade:role"), one.KmsKeyId])).toEqual([
    ["evidence", "alias/palisade-drill-forensics"],
  ]);

  expect(await site.command(["isolate", "a", "--yes"])).toMatchObject({
    code: 2,
    said: expect.stringContaining("--lose-quorum"),
  });
});

test("isolate --end leaves only the evidence, and a new instance joins", async () => {
  const words = ["isolate", "b", "--end", "--yes"];
  await killedAt(words, "ec2:TerminateInstances", "ec2:DeleteNetworkAclEntry", "ec2:RevokeSecurityGroupEgress");
  expect(await site.command(words)).toMatchObject(DONE);
  expect(await denials()).toBe(0);
  expect((await site.account.ec2.describeSecurityGroups(tagged("quarantine"))).SecurityGroups).toEqual([]);
  expect((await site.account.ec2.describeSnapshots(tagged("evidence"))).Snapshots).toHaveLength(1);
  await site.launch("control-plane-b");
  expect(await site.reconcile()).toMatchObject({ settled: true });
});

test("isolate empties a worker by its name in Kubernetes, and records who did what", async () => {
  const name = await kubectl(
    "get",
    "nodes",
    "--selector=!node-role.kubernetes.io/control-plane",
    "--output=jsonpath={.items[0].metadata.name}",
  );
  expect(
    await kubectl("run", "victim", "--image=example.com/one:1", `--overrides={"spec":{"nodeName":"${name}"}}`),
  ).toContain("created");
  expect(await site.command(["isolate", name, "--yes"])).toMatchObject(DONE);
  expect(site.scaling).toContain(`DetachInstances ${site.instances.get(WORKER)}`);
  expect(await kubectl("get", "node", name)).toContain("SchedulingDisabled");
  expect(await kubectl("get", "pods")).toBe("");

  const Bucket = site.plan.storage.buckets.find(({ key }) => key === "audit")?.name;
  const Key = (await site.account.s3.listObjectsV2({ Bucket })).Contents?.at(-1)?.Key;
  const record = JSON.parse((await (await site.account.s3.getObject({ Bucket, Key })).Body?.transformToString()) ?? "");
  expect(record).toMatchObject({
    command: "isolate",
    caller: expect.stringMatching(/^arn:/),
    taken: record.planned.map((step: string) => ({ step, problems: [] })),
  });
});
