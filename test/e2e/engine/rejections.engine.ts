/** `up` rejects what cannot be deployed before it changes anything, and it is right to. Updates skip the preview. */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { FORCE_ACCEPT_CHANGES_ENV_VAR } from "../../../operations/skipped-checks";
import type { EngineRun } from "../../rigs/engine/engine-stack";
import { engineVariables } from "../../rigs/engine/engine-variables";
import { netChanges } from "../../rigs/engine/operations";
import type { CloudResource } from "../../rigs/mock-cloud/cloud";
import {
  BASE_STACK_FILES,
  type BaseStackFileName,
  EXISTING_TRAIL_SETTINGS,
  ZONES,
} from "../../support/model/change/base-stack-files";
import type { StackFileEdits } from "../../support/model/change/edited-configs";
import { detectSecretKind } from "../../support/secret-scan/secret-text";
import { expectHeldBack, expectRejection, removeStacks, succeeded } from "./engine-run";
import { KeptStacks } from "./kept-stacks";

const NETWORKS = { "network.vpcCidr": "10.21.0.0/16", "network.podCidr": "10.240.0.0/16" };

let stacks: KeptStacks;

beforeAll(async () => {
  stacks = await KeptStacks.create();
});
afterAll(() => {
  stacks.resident.stop();
  removeStacks();
});

function findResource(urnEnd: string): CloudResource {
  const found = stacks.stack.cloud().resources.find(({ urn }) => urn.endsWith(urnEnd));
  if (found === undefined) throw new Error(`no resource ${urnEnd}`);
  return found;
}

/** Such as "replace Vpc::network". */
function listLosses({ log }: EngineRun): readonly string[] {
  return netChanges(log.steps)
    .filter(({ change }) => change === "replace" || change === "delete")
    .map(({ change, urn }) => `${change} ${/\w+::[^:]+$/.exec(urn)?.[0]}`);
}

function runPulumi(...args: readonly string[]): string {
  const { folder } = stacks.stack;
  const env = { ...process.env, ...engineVariables(folder), PULUMI_HOME: join(folder, "home") };
  const options = { cwd: join(folder, "project"), env, encoding: "utf8", maxBuffer: 2 ** 28 } as const;
  return execFileSync("pulumi", [...args, "--stack", "prod", "--non-interactive"], options);
}

it("rejects new networks after an upgrade that failed, and accepts its revert", async () => {
  await stacks.restore("small");
  const node = findResource("Instance::control-plane-b");
  stacks.stack.cloud().put({ ...node, inputs: { ...node.inputs, disableApiTermination: true } });
  const upgrade = { ...BASE_STACK_FILES.small, "kubernetes.version": "1.37.0" };
  await stacks.configure(upgrade);
  const failed = await stacks.runAlone("up");
  expect(failed.printed).toContain("OperationNotPermitted");
  expect(listLosses(failed)).toContain("replace Instance::control-plane-a");

  await stacks.configure({ ...upgrade, ...NETWORKS });
  expectRejection(await stacks.runAlone("up"), Object.keys(NETWORKS));

  stacks.stack.cloud().put(node);
  await stacks.configure(BASE_STACK_FILES.small);
  // The second node has left etcd, so the first run lets it join again, and keeps the others.
  expect(expectHeldBack(await stacks.runAlone("up")).printed).toContain("not changed in this run");
  expect(listLosses(succeeded(await stacks.run("up")))).toContain("replace Instance::control-plane-a");
});

it("warns of the AMIs that a new Talos version leaves behind", async () => {
  await stacks.restore("small");
  await stacks.configure({ ...BASE_STACK_FILES.small, "talos.version": "v1.14.2" });
  expect(succeeded(await stacks.runAlone("preview")).printed).toMatch(
    /from v1.14.1 to v1.14.2 keeps the AMI of the control plane and pool general/,
  );
});

it("reads the state while the engine holds its lock, and shows no secret", async () => {
  await stacks.restore("small");
  await stacks.configure({ ...BASE_STACK_FILES.small, ...NETWORKS });
  const seen: { readonly locks: number; readonly state: string }[] = [];
  const onStep = (): void => {
    const folder = join(stacks.stack.folder, "backend", ".pulumi", "locks");
    const files = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: "utf8" }) : [];
    if (seen.length > 0) return;
    seen.push({ locks: files.filter((name) => name.endsWith(".json")).length, state: runPulumi("stack", "export") });
  };
  const run = await stacks.runAlone("up", { onStep });
  expectRejection(run, Object.keys(NETWORKS));
  expect(seen.map(({ locks, state }) => [locks, state.includes('"ciphertext"')])).toEqual([[1, true]]);
  expect([detectSecretKind(seen[0]?.state ?? ""), detectSecretKind(run.printed)]).toEqual([undefined, undefined]);
});

it("lets an environment whose cluster never formed change what is fixed later", async () => {
  await stacks.restore("small");
  const obstacle = findResource("function:Function::reconcile");
  await stacks.restore("empty");
  stacks.stack.cloud().put(obstacle);
  await stacks.configure(BASE_STACK_FILES.small);
  expect((await stacks.runAlone("up")).printed).toContain("AlreadyExists");

  stacks.stack.cloud().remove(obstacle);
  const fixed = { "network.podCidr": "10.240.0.0/16", "network.dnsZone": "prod.example.internal" };
  await stacks.configure({ ...BASE_STACK_FILES.small, ...NETWORKS, ...fixed });
  expect(listLosses(succeeded(await stacks.run("preview")))).toContain("replace Vpc::network");
  await stacks.configure({ ...BASE_STACK_FILES.small, ...fixed });
  succeeded(await stacks.run("up"));
});

it("removes a protected resource as the manual says", async () => {
  await stacks.restore("protected");
  await stacks.configure({ ...BASE_STACK_FILES.protected, "account.backupRegions": [] });
  const unprotect = (pattern: RegExp): void => {
    const { resources = [] } = stacks.stack.exported().deployment;
    const urns = resources.map(({ urn }) => urn).filter((urn) => pattern.test(urn));
    for (const urn of urns) runPulumi("state", "unprotect", "--yes", urn);
  };
  unprotect(/BackupReplica.*bucket:Bucket::/);
  const rejected = await stacks.runAlone("up");
  expectRejection(rejected, ["account.backupRegions"]);
  expect(rejected.printed).toContain("the KMS key of the backups in eu-west-1");

  unprotect(/BackupReplica.*key:Key::/);
  const deleted = ["Bucket", "Key"].map((type) => `delete ${type}::storage-replica-eu-west-1`);
  expect(listLosses(succeeded(await stacks.run("up")))).toEqual(expect.arrayContaining(deleted));
});

describe(`with ${FORCE_ACCEPT_CHANGES_ENV_VAR}`, () => {
  async function force(
    operation: "preview" | "up",
    base: BaseStackFileName,
    key: string,
    change: StackFileEdits,
  ): Promise<EngineRun> {
    await stacks.restore(base);
    await stacks.configure({ ...BASE_STACK_FILES[base], ...change });
    return await stacks.runAlone(operation, { variables: { [FORCE_ACCEPT_CHANGES_ENV_VAR]: key } });
  }

  it.each<[BaseStackFileName, string, StackFileEdits, readonly string[]]>([
    ["small", "network.vpcCidr", { "network.vpcCidr": "10.21.0.0/16" }, ["Vpc::network", "Instance::control-plane-a"]],
    ["small", "network.dnsZone", { "network.dnsZone": "prod.example.internal" }, ["Zone::dns"]],
    [
      "imported",
      "secretsBundle",
      { secretsBundle: undefined, secretsBundleIdentity: undefined },
      ["SecretVersion::node-secrets-bundle"],
    ],
  ])("the engine would replace what %s runs on, for %s", async (base, key, change, replaced) => {
    const losses = listLosses(succeeded(await force("preview", base, key, change)));
    expect(losses).toEqual(expect.arrayContaining(replaced.map((name) => `replace ${name}`)));
  });

  it.each<[BaseStackFileName, string, StackFileEdits, RegExp]>([
    ["imported", "protection.deletionProtection", { "talos.hostDns": true }, /disableApiTermination is set/],
    ["protected", "account.zones", { "account.zones": ZONES.slice(1) }, /enableDeletionProtection is set/],
    [
      "protected",
      "logs.trail.mode",
      { "logs.trail": EXISTING_TRAIL_SETTINGS },
      /cannot be deleted\s+because it is protected/,
    ],
  ])("an update of %s fails for %s", async (base, key, change, error) => {
    const run = await force("up", base, key, change);
    expect([run.succeeded, run.log.errors.join("\n")]).toEqual([false, expect.stringMatching(error)]);
  });
});
