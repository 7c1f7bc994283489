/** Backups of a real etcd by the real bundle and commands, with faults. moto stands in for S3 and KMS. */
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { type Backup, toBackupObjectKey } from "../../../operations/backup/store";
import { renderBundle } from "../../../pki/bundle-yaml";
import type { AwsCall } from "../../rigs/drills/moto";
import { Site } from "../../rigs/drills/site";
import { builtProgram } from "../../rigs/lab/programs";

const DENIED = { status: 403, text: "<Error><Code>AccessDenied</Code></Error>" };
const REPLICA = "eu-west-1";

let site: Site;
let Bucket: string;
let first: Backup;

beforeAll(async () => {
  site = await Site.start("backups", {
    "controlPlane.count": 1,
    protection: { disposable: true },
    "account.backupRegions": [REPLICA],
  });
  Bucket = site.plan.reconcile.target.markerBucket;
  await site.launch("control-plane-a");
  await site.reconcile();
  // Enough for an upload of two parts.
  const items = Array.from({ length: 10 }, (_, index) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: `filler-${index}` },
    data: { text: randomBytes(450_000).toString("hex") },
  }));
  await site.cluster.kubectl(["create", "--filename=-"], {
    input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  });
  await site.cluster.kubectl(["create", "secret", "generic", "kept", "--from-literal=word=hello"]);
});
afterEach(() => {
  site.fault = undefined;
});
afterAll(() => site?.stop());

async function listCompleteBackups(): Promise<readonly Backup[]> {
  return (JSON.parse((await site.command(["backups", "--json"])).stdout) as Backup[]).filter(({ isWhole }) => isWhole);
}

function restore(output: string, identity = "snapshots.txt", ...more: string[]) {
  return site.command(["restore", "--identity", site.file(identity), "-o", site.file(output), ...more]);
}

function rebuild(...more: string[]): readonly string[] {
  return ["rebuild", "--identity", site.file("snapshots.txt"), "--yes", ...more];
}

async function stored(Key: string): Promise<Buffer> {
  return Buffer.from((await (await site.account.s3.getObject({ Bucket, Key })).Body?.transformToByteArray()) ?? []);
}

test("without a backup, the list and the restore test fail", async () => {
  expect(await site.command(["backups"])).toMatchObject({
    code: 1,
    said: expect.stringContaining("No complete backup"),
  });
  expect((await site.call("restore-test")).error?.message).toContain("has no complete backup");
});

test.each(["snapshot.db", "secrets.yaml", "manifest.json"])(
  "killed while it writes %s, it leaves no whole backup",
  async (file) => {
    let end = () => {};
    site.fault = ({ url }) => {
      if (!url.includes(file)) return undefined;
      end();
      return DENIED;
    };
    const { error } = await site.call("etcd-backup", {}, (_, kill) => {
      end = kill;
    });
    expect(error?.message).toContain("SIGKILL");
    expect(await listCompleteBackups()).toEqual([]);
  },
);

test.each([
  ["partNumber=2", "snapshot.db.age"],
  ["manifest.json", "manifest.json"],
])("if S3 rejects %s, it fails and leaves no open upload", async (part, file) => {
  site.fault = ({ url }) => (url.includes(part) ? DENIED : undefined);
  expect((await site.call("etcd-backup")).error?.message).toContain(`AWS denied s3:PutObject of ${file}`);
  expect(await listCompleteBackups()).toEqual([]);
  expect((await site.account.s3.listMultipartUploads({ Bucket })).Uploads ?? []).toEqual([]);
});

test("the next run writes the month's backup, and a scratch etcd restores it", async () => {
  const { code, said } = await site.command(["backups", "--now", "--test"]);
  expect({ code, said }).toEqual({ code: 0, said: expect.stringMatching(/restores: \d{3} objects/) });
  [first] = (await listCompleteBackups()) as [Backup];
  expect(first.generation).toBe("monthly");
  expect((await stored(toBackupObjectKey(first, "snapshot"))).includes("/registry/")).toBe(false);
});

test("a person gets a private file that etcdutl accepts, and the age program gets the same", async () => {
  expect((await restore("one.db")).code).toBe(0);
  expect(statSync(site.file("one.db")).mode & 0o077).toBe(0);
  const { lab } = site.cluster;
  expect(
    (await lab.run(builtProgram("etcdutl"), ["snapshot", "status", site.file("one.db"), "-w", "json"])).stdout,
  ).toContain("totalKey");
  writeFileSync(site.file("one.age"), await stored(toBackupObjectKey(first, "snapshot")));
  await lab.run(builtProgram("age"), [
    "-d",
    "-i",
    site.file("snapshots.txt"),
    "-o",
    site.file("age.db"),
    site.file("one.age"),
  ]);
  expect(readFileSync(site.file("age.db")).equals(readFileSync(site.file("one.db")))).toBe(true);
  expect((await restore("one.db")).said).toContain("already exists");
});

test("each identity opens only its own file", async () => {
  const refused = { code: 2, said: expect.stringMatching(/does not match any recipient.*age1/) };
  expect(await restore("no.db", "secrets.txt")).toMatchObject(refused);
  expect(await restore("no.db", "snapshots.txt", "--secrets")).toMatchObject(refused);
  expect(existsSync(site.file("no.db"))).toBe(false);
  await restore("bundle.yaml", "secrets.txt", "--secrets");
  expect(readFileSync(site.file("bundle.yaml"), "utf8") === renderBundle(site.secrets)).toBe(true);
});

test("a download that is cut once continues", async () => {
  let cuts = 0;
  site.fault = ({ url }) => (url.includes("snapshot.db") && cuts++ === 0 ? "cut" : undefined);
  expect(await restore("continued.db")).toMatchObject({ code: 0 });
  expect(cuts).toBe(2);
  expect(readFileSync(site.file("continued.db")).equals(readFileSync(site.file("one.db")))).toBe(true);
});

test("a download that is always cut leaves no file, and doesn't count as damage", async () => {
  site.fault = ({ url }) => (url.includes("snapshot.db") ? "cut" : undefined);
  expect(await restore("cut.db")).toMatchObject({
    code: 2,
    said: expect.stringMatching(/s3:GetObjectVersion .* failed/),
  });
  expect(readdirSync(site.cluster.lab.folder).filter((name) => name.includes("cut.db"))).toEqual([]);
});

test("the copy is read without a call to the first region, also below an overwrite and a delete marker", async () => {
  for (const Key of (["manifest", "signature", "secrets", "snapshot"] as const).map((file) =>
    toBackupObjectKey(first, file),
  )) {
    const object = { Bucket: site.plan.storage.replicas[0]?.bucket.name, Key };
    await site.account.s3.putObject({ ...object, Body: await stored(Key) });
    await site.account.s3.putObject({ ...object, Body: "overwritten" });
    await site.account.s3.deleteObject(object);
  }
  site.fault = ({ region }: AwsCall) => (region === REPLICA ? undefined : DENIED);
  expect(await restore("copy.db", "snapshots.txt", "--region", REPLICA)).toMatchObject({ code: 0 });
});

test("a corrupt newest snapshot fails the restore test, and rebuild takes the one before and says so", async () => {
  const kubectl = (...args: string[]) => site.cluster.kubectl(args);
  await kubectl("delete", "secret", "kept");
  const newest = (await site.call("etcd-backup")).answer as Backup;
  expect(newest.generation).toBe("recent");
  const Key = toBackupObjectKey(newest, "snapshot");
  await site.account.s3.putObject({ Bucket, Key, Body: (await stored(Key)).fill(0, 5_000_000, 5_000_016) });
  const VersionId = (await site.account.s3.listObjectVersions({ Bucket, Prefix: Key })).Versions?.at(-1)?.VersionId;
  await site.account.s3.deleteObject({ Bucket, Key, VersionId });
  expect((await site.call("restore-test")).error?.message).toContain(`${newest.id} cannot be restored`);

  // Each run is killed later than the one before. The backup of the running etcd lacks the secret, and is the newest.
  let wipes = 0;
  site.fault = ({ action }) => {
    if (action === "ec2:CreateReplaceRootVolumeTask") wipes += 1;
    return undefined;
  };
  for (const [moment, expected] of [
    [/saved as/, `${newest.id} is damaged.*The backup ${first.id}`],
    [/configure a done/, `did not finish. The backup ${first.id}`],
    [/upload a done/, "This will: 1. Configure"],
    [/\] Let the others/, "This will: 1. Configure"],
  ] as const) {
    const killed = await site.command(rebuild("--replace-running"), (text, kill) => moment.test(text) && kill());
    expect(killed).toMatchObject({ code: null, said: expect.stringMatching(expected) });
  }
  expect(await site.command(rebuild("--replace-running"))).toMatchObject({
    code: 0,
    said: expect.stringMatching(`An earlier run restored ${first.id}.*] Check that.*a write.*saved as`),
  });
  expect(wipes).toBe(1);
  expect((await kubectl("get", "secret", "kept", "--output=jsonpath={.data.word}")).stdout).toBe(btoa("hello"));
});

test("without the first bucket, rebuild saves to files and restores the copy", async () => {
  await site.cluster.kubectl(["delete", "secret", "kept"]);
  site.fault = ({ action, region }) => (action.startsWith("s3:") && region !== REPLICA ? DENIED : undefined);
  const words = rebuild("--replace-running", "--region", REPLICA);
  expect(await site.command(words)).toMatchObject({
    code: 0,
    said: expect.stringMatching(/goes to a file.*restored cluster.*Done\..*Keep this encrypted copy/),
  });
  expect((await site.cluster.kubectl(["get", "secret", "kept"])).stdout).toContain("kept");
});
