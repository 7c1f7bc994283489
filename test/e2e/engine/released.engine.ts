/** The code of each release, from Git's history, deploys a stack. The current code then updates it, under the same index.ts. */
import { execFileSync, spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { SECRET_PLACEHOLDER } from "../../../config/read/secret-values";
import type { StackFile } from "../../../config/read/stack-file";
import { ISOLATED_NODE_TAG } from "../../../model/control-plane/cluster-target";
import type { EngineRun, EngineStack } from "../../rigs/engine/engine-stack";
import { netChanges } from "../../rigs/engine/operations";
import { copyProgram, type SourceEdit } from "../../rigs/engine/project";
import type { CloudResource } from "../../rigs/mock-cloud/cloud";
import { ClusterModel } from "../../rigs/mock-cloud/cluster-model";
import { findBundleSecretsInText } from "../../support/components/secret-texts";
import { changeStackFileSection, fillInIssuerUrl } from "../../support/stack/changed-settings";
import {
  addBackups,
  type ReleasedProject,
  readReleasedStack,
  STACKS_OF_2C7D39EB,
  STACKS_OF_7B8E0DB,
  STACKS_OF_61C245CF,
  STACKS_OF_2214802D,
  STACKS_OF_D19F17F6,
  STACKS_OF_E869DEEF,
  writeReleasedProgram,
} from "../released/projects";
import { expectHeldBack, expectRejection, onEngine, readStoredBundle, removeStacks, succeeded } from "./engine-run";

const SOURCES = ["components", "config", "functions", "model", "operations", "pki", "policy/spelling.ts", "program"];
const NO_POLICIES = { policies: false };

/** Resources whose loss loses data or identity. A control plane node has etcd on its root volume. */
const STATEFUL =
  /\$(?:tls:|random:|aws:(?:kms\/key|s3\/bucket|s3\/bucketObject\w*|ebs\/volume|secretsmanager\/secret|cloudwatch\/logGroup):|aws:ec2\/instance:Instance::control-plane)/;

/** Both releases ask for a CA without a subject, which the TLS provider rejects. This is a user's way around that. */
const OWN_SUBJECT: SourceEdit = {
  file: "components/talos-secrets.ts",
  find: "organization === undefined ? {} :",
  replace: 'organization === undefined ? { subject: { commonName: "front-proxy" } } :',
};

function installRelease(stack: EngineStack, project: ReleasedProject): void {
  const [commit = ""] = project.split("-");
  const folder = join(stack.folder, "project");
  const tree = spawnSync("git", ["ls-tree", "--name-only", commit, ...SOURCES], {
    cwd: PALISADE_ROOT,
    encoding: "utf8",
  });
  if (tree.status !== 0) throw new Error(`this checkout lacks commit ${commit}; run git fetch --unshallow`);
  for (const name of SOURCES) rmSync(join(folder, name), { recursive: true, force: true });
  const archive = join(stack.folder, "release.tar");
  execFileSync("git", ["archive", "--output", archive, commit, ...tree.stdout.trim().split("\n")], {
    cwd: PALISADE_ROOT,
  });
  execFileSync("tar", ["-xf", archive, "-C", folder]);
  writeReleasedProgram(project, folder);
}

function installCurrent(stack: EngineStack, project: ReleasedProject): void {
  const folder = join(stack.folder, "project");
  for (const name of [...SOURCES, "cli", "node_modules"]) rmSync(join(folder, name), { recursive: true, force: true });
  copyProgram(folder);
  writeReleasedProgram(project, folder);
}

function listLosses(run: EngineRun, check = succeeded): readonly string[] {
  const { log, printed } = check(run);
  expect(printed).not.toContain("is not compared with what is deployed");
  expect(log.steps.filter(({ urn, kind }) => kind !== "create" && STATEFUL.test(urn)).length).toBeGreaterThan(10);
  return netChanges(log.steps)
    .filter(({ urn, change }) => STATEFUL.test(urn) && (change === "replace" || change === "delete"))
    .map(({ urn, change }) => `${change} ${urn.split("::").at(-1)}`);
}

/** The mock cluster fails the run if etcd loses its majority. */
const ROLLED = ["a", "b", "c"].map((identity) => `replace control-plane-${identity}`);
/** The key, request and certificate of a client, valid for a day. */
const CLIENT_DELETED = Array<string>(3).fill("delete kubernetes-access");

function findResource(stack: EngineStack, urnEnd: string): CloudResource {
  const found = stack.cloud().resources.find(({ urn }) => urn.endsWith(urnEnd));
  if (found === undefined) throw new Error(`no resource ${urnEnd}`);
  return found;
}

async function deleteFunction(stack: EngineStack): Promise<void> {
  stack.cloud().remove(findResource(stack, "function:Function::reconcile"));
  succeeded(await stack.refresh());
}

/** The first run of the current code on the release's state. */
async function expectNetworksRejected(stack: EngineStack, stackFile: StackFile): Promise<void> {
  await stack.configure(
    changeStackFileSection(stackFile, "network", { vpcCidr: "10.77.0.0/16", podCidr: "10.240.0.0/16" }),
  );
  expectRejection(await stack.up(NO_POLICIES), ["network.vpcCidr", "network.podCidr"]);
  await stack.configure(stackFile);
}

afterEach(removeStacks);

test("a cluster of 27369fb without its function is checked and repaired, and keeps its nodes", async () => {
  const stackFile = readReleasedStack("27369fb", "staging");
  const { stack } = await onEngine(stackFile);
  installRelease(stack, "27369fb");
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, "27369fb");
  await deleteFunction(stack);
  const node = findResource(stack, "Instance::control-plane-b");
  const tags = { ...(node.inputs["tags"] as object), [ISOLATED_NODE_TAG]: "true" };
  stack.cloud().put({ ...node, inputs: { ...node.inputs, tags } });
  const rejected = await stack.up(NO_POLICIES);
  expect(rejected.succeeded).toBe(false);
  expect(rejected.printed).toContain("control plane node b: is isolated");
  const guarded = /SecretVersion::|LaunchTemplate::|(?:Instance|Interface)::control-plane/;
  expect(rejected.log.changes.filter(({ urn, kind }) => guarded.test(urn) || kind === "delete")).toEqual([]);

  stack.cloud().put(node);
  await deleteFunction(stack);
  expect(listLosses(await stack.up(NO_POLICIES), expectHeldBack)).toEqual([]);
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual(ROLLED);

  // With one node gone, worker groups and Kubernetes resources still change, and then the run fails.
  stack.cloud().remove(findResource(stack, "Instance::control-plane-b"));
  const pools = JSON.parse(stackFile.values["palisade:workers"] ?? "") as readonly object[];
  const workers = JSON.stringify(pools.map((pool) => ({ ...pool, max: 12 })));
  const larger = { ...stackFile, values: { ...stackFile.values, "palisade:workers": workers } };
  await stack.configure(changeStackFileSection(larger, "applications", { images: ["registry.example.com/"] }));
  const degraded = await stack.up(NO_POLICIES);
  expect(degraded.succeeded).toBe(false);
  expect(degraded.log.errors).toEqual([expect.stringContaining("control plane node b: is still down")]);
  expect(listLosses(degraded, (run) => run)).toEqual([]);
  expect(degraded.log.changes.map(({ urn }) => urn.split("::").at(-1))).toEqual(
    expect.arrayContaining(["workers-general-a", "add-ons-admission-images-need-a-known-source"]),
  );
});

test("production of 27aa7bf is adopted with its nodes, which a Talos upgrade then replaces one at a time", async () => {
  const stackFile = readReleasedStack("27aa7bf", "prod");
  // Only the mock TLS provider creates the aggregator CA without a subject.
  const { stack } = await onEngine(stackFile);
  installRelease(stack, "27aa7bf");
  succeeded(await stack.up(NO_POLICIES));
  // That release left it to its users to bootstrap etcd.
  const controlPlanes = ["a", "b", "c"].map((identity) => ({ identity }));
  new ClusterModel(join(stack.folder, "cloud"), () => stack.cloud().resources).run(
    { PALISADE_CLUSTER: JSON.stringify({ controlPlanes }) },
    JSON.stringify({ request: "reconcile" }),
  );

  installCurrent(stack, "27aa7bf");
  await expectNetworksRejected(stack, addBackups(stackFile));
  expect(listLosses(await stack.up(NO_POLICIES), expectHeldBack)).toEqual([]);
  const talos = { version: "v1.13.9", image: { id: "ami-0123456789abcdef0" } };
  await stack.configure(changeStackFileSection(addBackups(stackFile), "talos", talos));
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([...ROLLED, ...CLIENT_DELETED]);
});

test("staging of 27aa7bf, which nobody bootstrapped, becomes a cluster in the second run", async () => {
  const { stack } = await onEngine(readReleasedStack("27aa7bf", "staging"));
  installRelease(stack, "27aa7bf");
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, "27aa7bf");
  expect((await stack.up(NO_POLICIES)).printed).toContain("never formed a cluster");
  // The nodes are empty, and their boot firewall still admits bastion and VPN, so they must not get the CA keys.
  const replaced = ["a", "b", "c"].map((identity) => `replace control-plane-${identity}`);
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([...replaced, ...CLIENT_DELETED]);
});

test("production of 27369fb with an imported bundle replaces its control plane nodes one at a time", async () => {
  const { values, secretKeys, environment } = readReleasedStack("27369fb", "prod");
  const { stack } = await onEngine({
    environment,
    values: { ...values, "palisade:secretsBundle": SECRET_PLACEHOLDER },
    secretKeys: [...secretKeys, "palisade:secretsBundle"],
  });
  installRelease(stack, "27369fb");
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, "27369fb");
  // The first run adds the member guards.
  expect(listLosses(await stack.up(), expectHeldBack)).toEqual([]);
  // Their host firewall closes port 4244.
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual(ROLLED);
});

test("a single-node cluster of 27369fb keeps its node through updates, and rejects another image", async () => {
  const { stack } = await onEngine(readReleasedStack("27369fb-init", "dev"), { real: ["tls", "random"] });
  installRelease(stack, "27369fb-init");
  stack.edit(OWN_SUBJECT);
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, "27369fb-init");
  await expectNetworksRejected(stack, readReleasedStack("27369fb-init", "dev"));
  expect(listLosses(await stack.up())).toEqual([]);
  expect(netChanges(succeeded(await stack.up(NO_POLICIES)).log.steps)).toEqual([]);

  const resized = changeStackFileSection(readReleasedStack("27369fb-init", "dev"), "controlPlane", {
    instanceType: "m7i.large",
  });
  await stack.configure(changeStackFileSection(resized, "talos", { image: { id: "ami-0123456789abcdef0" } }));
  const rejected = await stack.up(NO_POLICIES);
  expectRejection(rejected, ["talos.image"]);

  await stack.configure(changeStackFileSection(resized, "kubernetes", { version: "1.36.3" }));
  const upgraded = await stack.up(NO_POLICIES);
  expect(listLosses(upgraded)).toEqual([]);
  expect(upgraded.printed).toMatch(/backing up etcd.*applying the machine configuration/s);
  expect(findResource(stack, "Instance::control-plane-a").inputs["instanceType"]).toBe("m7i.large");
});

test("a first deployment of 27369fb that stopped at the aggregator CA is completed", async () => {
  const { stack } = await onEngine(readReleasedStack("27369fb-init", "dev"), { real: ["tls", "random"] });
  installRelease(stack, "27369fb-init");
  expect((await stack.up(NO_POLICIES)).printed).toContain("at least one Distinguished Name");

  installCurrent(stack, "27369fb-init");
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([]);
});

test.each([
  ...STACKS_OF_7B8E0DB,
  ...STACKS_OF_2C7D39EB,
  ...STACKS_OF_61C245CF,
  ...STACKS_OF_2214802D,
  ...STACKS_OF_E869DEEF,
  ...STACKS_OF_D19F17F6,
])("%s updates %s with the policy pack, and keeps its nodes", async (project, environment) => {
  const stackFile = fillInIssuerUrl(readReleasedStack(project, environment));
  const { stack } = await onEngine(stackFile);
  installRelease(stack, project);
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, project);
  await expectNetworksRejected(stack, stackFile);
  const updated = await stack.up();
  expect(listLosses(updated)).toEqual([]);
  // A new version of a launch template replaces workers.
  expect(updated.log.changes.filter(({ urn }) => /:(?:Instance|LaunchTemplate)::/.test(urn))).toEqual([]);
});

test("an environment of 0.6.0 turns on protection.namedWriters, and keeps its nodes", async () => {
  const stackFile = fillInIssuerUrl(readReleasedStack("e869deef-init", "dev"));
  const { stack } = await onEngine(stackFile);
  installRelease(stack, "e869deef-init");
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, "e869deef-init");
  await stack.configure(changeStackFileSection(stackFile, "protection", { namedWriters: true }));
  const updated = await stack.up();
  expect(listLosses(updated)).toEqual([]);
  const changed = updated.log.changes.map(({ urn }) => urn);
  expect(changed).toContainEqual(expect.stringMatching(/EventRule::.*trusted-resource-change/));
  expect(changed.filter((urn) => /:(?:Instance|LaunchTemplate)::/.test(urn))).toEqual([]);
});

test("a refreshed state of 0.7.0 keeps its keys and nodes, and a rotation puts no new key into plain text", async () => {
  const stackFile = fillInIssuerUrl(readReleasedStack("d19f17f6", "staging"));
  const { stack } = await onEngine(stackFile);
  installRelease(stack, "d19f17f6");
  succeeded(await stack.up(NO_POLICIES));
  succeeded(await stack.refresh());
  const bundle = readStoredBundle(stack);
  // These digests depend on the digest key, which is not in the bundle.
  const readDigests = (): unknown =>
    stack.exported().deployment.resources?.find(({ type }) => type.endsWith(":MachineConfigs"))?.outputs?.["redacted"];
  const digests = readDigests();
  expect(JSON.stringify(digests)).toContain("secret:hmac-sha256:");
  expect(findBundleSecretsInText(JSON.stringify(stack.exported()), bundle)).toEqual([
    "cluster.id",
    "cluster.secret",
    "secrets.secretboxencryptionsecret",
  ]);

  installCurrent(stack, "d19f17f6");
  const ofKeysAndNodes = /\$(?:random|tls):|:(?:Instance|LaunchTemplate|SecretVersion)::/;
  for (const { log } of [succeeded(await stack.preview(NO_POLICIES)), succeeded(await stack.up())]) {
    const changes = log.changes.filter(({ urn }) => ofKeysAndNodes.test(urn));
    expect(changes.map(({ kind, type }) => `${kind} ${type}`)).toEqual(
      Array<string>(4).fill("create random:index/randomPassword:RandomPassword"),
    );
  }
  expect(isDeepStrictEqual(readStoredBundle(stack), bundle)).toBe(true);
  expect(readDigests()).toEqual(digests);

  await stack.configure(changeStackFileSection(stackFile, "keys", { rotation: "1-accept" }));
  const withDiff = { ...NO_POLICIES, variables: { PULUMI_OPTION_DIFF: "true" } };
  const accepted = succeeded(await stack.up(withDiff));
  await stack.configure(changeStackFileSection(stackFile, "keys", { rotation: "1-issue" }));
  // This stage protects the new keys, so its diff shows their IDs.
  const issued = succeeded(await stack.preview(withDiff));
  expect(/\[id=.*\n.*RandomBytes::talos-secrets-1-secretbox/.test(issued.printed)).toBe(true);
  const texts = [accepted.printed, issued.printed, JSON.stringify(stack.exported())];
  const next = readStoredBundle(stack).accepted ?? bundle;
  // A rotation keeps the cluster's ID.
  expect(findBundleSecretsInText(texts.join("\n"), next)).toEqual(["cluster.id"]);
});

test("the applications of 27369fb keep their resources, and the update warns of the one that changes", async () => {
  const project = "27369fb-applications";
  const { stack } = await onEngine(readReleasedStack(project, "dev"));
  installRelease(stack, project);
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, project);
  const updated = await stack.up(NO_POLICIES);
  expect(listLosses(updated)).toEqual([]);
  const policies = updated.log.changes.flatMap(({ urn }) => /NetworkPolicy::(shop-.*)/.exec(urn)?.[1] ?? []);
  expect(new Set(policies)).toEqual(new Set(["shop-allow-db", "shop-allow-db-out"]));
  expect(updated.printed).toMatch(
    /warning: ApplicationNamespace shop: allow.db.to selects pods in the namespace orders/,
  );
  expect(updated.printed).toMatch(/warning: palisade:applications.images: names ECR/);
  expect(updated.printed).toMatch(/warning: PodRole reader: /);
});
