/**
 * Backups that released code wrote of a real etcd open without an age identity. moto is S3 and KMS, and checks no
 * permissions: test/iam/backups.test.ts does. No node runs, so `rebuild` gets as far as the snapshot that it uploads.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { KMS } from "@aws-sdk/client-kms";
import { S3 } from "@aws-sdk/client-s3";
import { buildSync } from "esbuild";
import { type RebuildCommandOptions, runRebuildCommand } from "../../../cli/commands/incidents/rebuild";
import { readNewestValidBackup } from "../../../cli/incident/backup-source";
import { runIncidentProcedure } from "../../../cli/incident/procedure";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { getBucketName } from "../../../model/names";
import { ClusterAccessLookups } from "../../../operations/access/aws-lookups";
import type { saveBackup } from "../../../operations/backup/backup";
import type { createKmsAgeRecipient } from "../../../operations/backup/kms-recipient";
import { findFreePort } from "../../../operations/backup/restore-test";
import type { BackupStore } from "../../../operations/backup/store";
import { createRebuildOperations } from "../../../operations/incidents/rebuild-operations";
import { digestClusterId } from "../../../operations/reconcile/cluster-identity";
import { generateAgeIdentity } from "../../../pki/age";
import type { SecretsBundle } from "../../../pki/bundle";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import { type Moto, startMoto } from "../../rigs/drills/moto";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { runCliCommand } from "../../support/cli/command";
import { loadTestEnvironment } from "../../support/stack/test-environments";

jest.mock("../../../cli/incident/procedure", () => ({ runIncidentProcedure: jest.fn() }));
jest.mock("../../../operations/incidents/rebuild", () => ({ planRebuild: jest.fn() }));
jest.mock("../../../operations/incidents/rebuild-operations", () => ({
  adaptEnvironmentForRebuild: (deployed: unknown) => deployed,
  createRebuildOperations: jest.fn(),
}));

interface ReleasedCode {
  readonly saveBackup: typeof saveBackup;
  readonly BackupStore: typeof BackupStore;
  readonly createKey: typeof createKmsAgeRecipient;
}

/** The oldest comes first, because an unsigned backup is trusted only if it is older than every signature. */
const RELEASES = [
  { version: 1, commit: "27369fb", code: "functions", key: 'kmsKey as createKey } from "./handler"' },
  {
    version: 2,
    commit: "3c401613",
    code: "operations",
    key: 'createKmsAgeRecipient as createKey } from "./kms-recipient"',
  },
] as const;
const ALIAS = "alias/palisade-staging-backups";
const STACK_FILE = join(PALISADE_ROOT, "test/support/stack/files/Pulumi.staging.yaml");
const folder = mkdtempSync(join(tmpdir(), "palisade-kms-"));
const { config } = loadTestEnvironment("staging");
const bucket = getBucketName(config, "backups");
const started: ChildProcess[] = [];
let moto: Moto;
let url: string;
let bundle: SecretsBundle;

function loadRelease({ commit, code, key }: (typeof RELEASES)[number]): ReleasedCode {
  const cwd = join(folder, commit);
  mkdirSync(cwd);
  const folders = ["config", "model", "pki", "policy", code];
  execFileSync("git", ["archive", "--output", join(cwd, "code.tar"), commit, ...folders], { cwd: PALISADE_ROOT });
  execFileSync("tar", ["-xf", "code.tar"], { cwd });
  const contents = `export * from "./backup"; export * from "./store"; export { ${key}`;
  const stdin = { contents, resolveDir: join(cwd, code, "backup") };
  const { outputFiles } = buildSync({ stdin, bundle: true, platform: "node", packages: "external", write: false });
  const released = { exports: {} as ReleasedCode };
  new Function("module", "require", outputFiles[0]?.text ?? "")(released, require);
  return released.exports;
}

async function startEtcd(data: string): Promise<string> {
  const address = `http://127.0.0.1:${await findFreePort()}`;
  const urls = [`--listen-client-urls=${address}`, `--advertise-client-urls=${address}`];
  const args = [...urls, "--listen-peer-urls=http://127.0.0.1:0", `--data-dir=${data}`];
  started.push(spawn(builtProgram("etcd"), args, { cwd: folder, stdio: "ignore" }));
  expect(await until(async () => (await fetch(`${address}/health`).catch(() => undefined))?.ok === true, 90)).toBe(
    true,
  );
  return address;
}

async function callEtcd(address: string, path: string, body: object): Promise<string> {
  return await (await fetch(`${address}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })).text();
}

/** Returns the functions with which `rebuild` reads snapshots. */
async function openRebuild(
  options: RebuildCommandOptions = {},
): Promise<Parameters<typeof createRebuildOperations>[1]> {
  await runRebuildCommand("staging", options);
  const storage = jest.mocked(createRebuildOperations).mock.lastCall?.[1];
  if (storage === undefined) throw new Error("rebuild planned nothing");
  return storage;
}

beforeAll(async () => {
  moto = await startMoto(config.account, undefined, () => undefined);
  Object.assign(process.env, awsVariables(moto.address), { AWS_REGION: config.account.region });
  await new S3({ ...moto.settings, region: "us-east-1" }).createBucket({
    Bucket: bucket,
    ObjectLockEnabledForBucket: true,
  });
  const kms = new KMS(moto.settings);
  await kms.createAlias({ AliasName: ALIAS, TargetKeyId: (await kms.createKey()).KeyMetadata?.KeyId });
  bundle = await generateSecretsBundle(new Date());
  jest.spyOn(ClusterAccessLookups.prototype, "bundle").mockResolvedValue(bundle);
  jest.mocked(runIncidentProcedure).mockImplementation(async (_, __, ___, prepare) => {
    await prepare({ config, session: async () => ({ clusterKey: digestClusterId(bundle.cluster.id) }) } as never);
    return 0;
  });
  url = await startEtcd("source");
});

afterAll(() => {
  for (const etcd of started) etcd.kill("SIGKILL");
  moto?.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

describe.each(RELEASES)("a backup of format $version, from $commit", (release) => {
  const { version, commit } = release;
  const key = btoa(`/registry/configmaps/shop/from-${commit}`);
  let id: string;

  beforeAll(async () => {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "shop", name: `from-${commit}` } };
    await callEtcd(url, "kv/put", { key: btoa("/registry/namespaces/shop"), value: btoa(JSON.stringify(namespace)) });
    await callEtcd(url, "kv/put", { key, value: btoa(JSON.stringify(object)) });
    const chunks = [...(await callEtcd(url, "maintenance/snapshot", {})).matchAll(/"blob":\s*"([^"]*)"/g)];
    const released = loadRelease(release);
    // Nobody keeps the identity.
    const recipients = [(await generateAgeIdentity()).recipient];
    const context: Parameters<typeof saveBackup>[0] = {
      about: { environment: "staging", talos: "v1.14.1", kubernetes: config.kubernetes.version },
      bundle,
      recipients,
      secretsRecipients: recipients,
      signers: [],
      controlPlanes: ["a"],
      raftIndexOf: async () => 1,
      snapshotOf: () => Readable.from(chunks.map(([, blob = ""]) => Buffer.from(blob, "base64"))),
      testKey: released.createKey(ALIAS),
      store: new released.BackupStore(bucket, config.account),
      log: () => {},
    };
    ({ id } = await released.saveBackup(context, new Date(Date.now() - 60_000 / version)));
  });

  test("gives rebuild a snapshot from which etcd starts", async () => {
    const { load, describeNewest, verifyNewBackup, keep } = await openRebuild();
    expect([(await describeNewest()).id, keep]).toEqual([id, undefined]);
    await verifyNewBackup(id);
    await writeFile(join(folder, `${commit}.db`), (await load()).read());
    const restore = ["snapshot", "restore", `${commit}.db`, `--data-dir=${commit}-data`];
    execFileSync(builtProgram("etcdutl"), restore, { cwd: folder, stdio: "pipe" });
    expect(JSON.parse(await callEtcd(await startEtcd(`${commit}-data`), "kv/range", { key })).count).toBe("1");
    expect((await readNewestValidBackup(config, {}, async () => {})).manifest.version).toBe(version);
  });

  test("gives restore-namespace its objects", async () => {
    const out = join(folder, `${commit}.yaml`);
    const result = await runCliCommand("restore-namespace", "staging", "shop", "--config", STACK_FILE, "-o", out);
    expect(result).toMatchObject({ code: 0 });
    expect(readFileSync(out, "utf8")).toContain(`name: from-${commit}`);
  });

  test("opens for a rebuild that has a new identity, and reads its own backup back from its own bucket", async () => {
    const identity = join(folder, `${commit}.txt`);
    writeFileSync(identity, (await generateAgeIdentity()).file, { mode: 0o600 });
    expect((await (await openRebuild({ identity })).load()).id).toBe(id);
    const { load, verifyNewBackup } = await openRebuild({ identity, before: new Date(0) });
    await expect(load(id)).rejects.toThrow("has no complete backup");
    await verifyNewBackup(id);
  });
});

test("the signature is still checked", async () => {
  const { load } = await openRebuild({ signer: `ed25519-${"0".repeat(64)}` });
  await expect(load()).rejects.toThrow("no valid backup was found");
});

test("KMS does not decrypt the secrets bundle", async () => {
  const read = readNewestValidBackup(config, { secrets: true }, ({ store, backup, manifest, decrypter }) =>
    buffer(store.secrets(backup, manifest, decrypter)),
  );
  await expect(read).rejects.toThrow("is encrypted, but not for a KMS key");
});
