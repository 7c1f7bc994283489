/** The restore test with real etcd, and backups that the released code wrote. moto is S3, and no node runs. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { S3 } from "@aws-sdk/client-s3";
import { buildSync } from "esbuild";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { type BackupContext, saveBackup } from "../../../operations/backup/backup";
import { findFreePort, type RestoreTestResult, runRestoreTest } from "../../../operations/backup/restore-test";
import { createBackupStore } from "../../../operations/backup/source";
import { generateAgeIdentity } from "../../../pki/age";
import { deriveBackupSignerPublicKey } from "../../../pki/backup-signature";
import { renderBundle } from "../../../pki/bundle-yaml";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { type Moto, startMoto } from "../../rigs/drills/moto";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { runCliCommand } from "../../support/cli/command";
import { loadTestEnvironment } from "../../support/stack/test-environments";

const RELEASE = "27369fb";
const keyArn = "arn:aws:kms:eu-north-1:777788889999:key/1234abcd-12ab-34cd-56ef-1234567890ab";
const folder = mkdtempSync(join(tmpdir(), "palisade-restore-"));
const file = (name: string): string => join(folder, name);
const { config } = loadTestEnvironment("staging");
let moto: Moto;
let etcd: ChildProcess;
let url: string;
let work: BackupContext;
let snapshot: Buffer;
let minutesAgo = 10;

async function put(key: string, value: string): Promise<boolean> {
  const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
  return (await fetch(`${url}/v3/kv/put`, { method: "POST", body })).ok;
}

async function save(write = saveBackup, store = work.store): Promise<string> {
  const lines = await (await fetch(`${url}/v3/maintenance/snapshot`, { method: "POST", body: "{}" })).text();
  snapshot = Buffer.concat(
    [...lines.matchAll(/"blob":\s*"([^"]*)"/g)].map(([, blob = ""]) => Buffer.from(blob, "base64")),
  );
  return (await write({ ...work, store }, new Date(Date.now() - minutesAgo-- * 60_000))).id;
}

function runTest(quotaBytes = 2 ** 31): Promise<RestoreTestResult> {
  const programs = dirname(builtProgram("etcd"));
  return runRestoreTest({ ...work, environment: "staging", quotaBytes, programs, scratch: file("scratch") });
}

async function restore(...more: readonly string[]): Promise<Buffer> {
  rmSync(file("out"), { force: true });
  const words = ["--config", file("stack.yaml"), "--identity", file("identity"), "-o", file("out"), ...more];
  expect(await runCliCommand("restore", "staging", ...words)).toMatchObject({ code: 0 });
  return readFileSync(file("out"));
}

async function createBucket(Bucket: string): Promise<void> {
  await new S3({ ...moto.settings, region: "us-east-1" }).createBucket({ Bucket, ObjectLockEnabledForBucket: true });
}

beforeAll(async () => {
  moto = await startMoto(config.account, undefined, () => undefined);
  Object.assign(process.env, awsVariables(moto.address));
  const identity = await generateAgeIdentity();
  writeFileSync(file("identity"), identity.file, { mode: 0o600 });
  const stack = readFileSync(join(PALISADE_ROOT, "test/support/stack/files/Pulumi.staging.yaml"), "utf8");
  writeFileSync(
    file("stack.yaml"),
    stack.replace(/palisade:backups:.*/, `$&\n    secondAccount: { keyArn: "${keyArn}" }`),
  );
  work = {
    about: { environment: "staging", talos: "v1.14.1", kubernetes: "1.36.2" },
    bundle: await generateSecretsBundle(new Date()),
    recipients: [identity.recipient],
    secretsRecipients: [identity.recipient],
    signers: [],
    controlPlanes: ["a"],
    raftIndexOf: async () => 1,
    snapshotOf: () => Readable.from(snapshot),
    testKey: { kind: "test", wrap: async (key) => key, unwrap: async (key) => key },
    store: createBackupStore(config, {}),
    log: () => {},
  };
  await createBucket(work.store.bucket);
  url = `http://127.0.0.1:${await findFreePort()}`;
  const urls = [
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    "--listen-peer-urls=http://127.0.0.1:0",
  ];
  etcd = spawn(builtProgram("etcd"), [...urls, "--quota-backend-bytes=1000000"], { cwd: folder, stdio: "ignore" });
  expect(await until(() => put("/registry/namespaces/default", "x").catch(() => false), 30)).toBe(true);
});

afterAll(() => {
  etcd?.kill("SIGKILL");
  moto?.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

test(`a backup that ${RELEASE} wrote still restores`, async () => {
  execFileSync("git", ["archive", "--output", file("release.tar"), RELEASE, "config", "functions", "model", "pki"], {
    cwd: PALISADE_ROOT,
  });
  execFileSync("tar", ["-xf", "release.tar"], { cwd: folder });
  const { outputFiles } = buildSync({
    stdin: { contents: 'export * from "./backup"; export * from "./store"', resolveDir: file("functions/backup") },
    bundle: true,
    platform: "node",
    packages: "external",
    write: false,
  });
  const released = {
    exports: {} as typeof import("../../../operations/backup/backup") &
      typeof import("../../../operations/backup/store"),
  };
  new Function("module", "require", outputFiles[0]?.text ?? "")(released, require);
  const id = await save(
    released.exports.saveBackup,
    new released.exports.BackupStore(work.store.bucket, config.account),
  );
  expect((await restore()).equals(snapshot)).toBe(true);
  const bundle = await restore("--secrets", "--signer", deriveBackupSignerPublicKey(work.bundle), "--backup", id);
  expect(String(bundle) === renderBundle(work.bundle)).toBe(true);
  expect(await work.store.readTestRecord()).toBeUndefined();
  expect(await runTest()).toMatchObject({ id, objects: 1 });
});

test("a signed backup passes, unless the quota leaves no room", async () => {
  const id = await save();
  expect(await runTest()).toMatchObject({ id });
  expect(await work.store.readTestRecord()).toMatchObject({ state: "passed", detail: expect.stringContaining(id) });
  await expect(runTest(1000)).rejects.toThrow("database space exceeded");
});

test("a snapshot with NOSPACE fails, although the quota has room", async () => {
  expect(await until(async () => !(await put("/filler", "x".repeat(400_000))), 30)).toBe(true);
  await save();
  await expect(runTest()).rejects.toThrow(/rejects a write.*database space exceeded/);
  expect(await work.store.readTestRecord()).toMatchObject({ state: "failed" });
});

test("the second account's copy restores with the stack file, an identity and the signer", async () => {
  const backups = config.backups && { ...config.backups, secondAccount: { keyArn } };
  const copy = createBackupStore({ ...config, backups }, { secondAccount: true });
  await createBucket(copy.bucket);
  await fetch(`${url}/v3/kv/deleterange`, { method: "POST", body: JSON.stringify({ key: btoa("/filler") }) });
  await save(saveBackup, copy);
  expect(
    (await restore("--second-account", "--signer", deriveBackupSignerPublicKey(work.bundle))).equals(snapshot),
  ).toBe(true);
});
