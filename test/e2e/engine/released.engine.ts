/**
 * The code of each release up to 0.3.0, from Git's history, deploys a stack. The current code then updates it, once the
 * stack file is up to date. The policy pack doesn't run, because old stack files need not pass today's policies.
 * recently-released.engine.ts has the later releases.
 */
import { join } from "node:path";
import { SECRET_PLACEHOLDER } from "../../../config/read/secret-values";
import type { StackFile } from "../../../config/read/stack-file";
import { ISOLATED_NODE_TAG } from "../../../model/control-plane/cluster-target";
import type { EngineStack } from "../../rigs/engine/engine-stack";
import { netChanges } from "../../rigs/engine/operations";
import type { SourceEdit } from "../../rigs/engine/project";
import type { CloudResource } from "../../rigs/mock-cloud/cloud";
import { ClusterModel } from "../../rigs/mock-cloud/cluster-model";
import { changeStackFileSection } from "../../support/stack/changed-settings";
import { bringUpToDate, readReleasedStack, readUpdatedStack } from "../released/projects";
import { expectHeldBack, expectRejection, removeStacks, succeeded } from "./engine-run";
import {
  createReleasedStack,
  expectNetworksRejected,
  installCurrent,
  listChangedNodes,
  listLosses,
  NO_POLICIES,
  testUpdates,
} from "./release-updates";

/** Both releases ask for a CA without a subject, which the TLS provider rejects. This is a user's way around that. */
const OWN_SUBJECT: SourceEdit = {
  file: "components/talos-secrets.ts",
  find: "organization === undefined ? {} :",
  replace: 'organization === undefined ? { subject: { commonName: "front-proxy" } } :',
};

const REAL_KEYS = { real: ["tls", "random"] } as const;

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

/** 27aa7bf had no backups, which production needs. */
function addBackups(stackFile: StackFile): StackFile {
  const backups = readReleasedStack("27369fb", "staging").values["palisade:backups"] ?? "";
  return changeStackFileSection(stackFile, "backups", JSON.parse(backups));
}

afterEach(removeStacks);

test("a cluster of 27369fb without its function is checked and repaired, and keeps its nodes", async () => {
  const stack = await createReleasedStack("27369fb", readReleasedStack("27369fb", "staging"));
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack);
  const stackFile = readUpdatedStack("27369fb", "staging");
  await stack.configure(stackFile);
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
  // Only the mock TLS provider creates the aggregator CA without a subject.
  const stack = await createReleasedStack("27aa7bf", readReleasedStack("27aa7bf", "prod"));
  succeeded(await stack.up(NO_POLICIES));
  // That release left it to its users to bootstrap etcd.
  const controlPlanes = ["a", "b", "c"].map((identity) => ({ identity }));
  new ClusterModel(join(stack.folder, "cloud"), () => stack.cloud().resources).run(
    { PALISADE_CLUSTER: JSON.stringify({ controlPlanes }) },
    JSON.stringify({ request: "reconcile" }),
  );

  installCurrent(stack);
  const stackFile = addBackups(readUpdatedStack("27aa7bf", "prod"));
  await expectNetworksRejected(stack, stackFile);
  expect(listLosses(await stack.up(NO_POLICIES), expectHeldBack)).toEqual([]);
  const talos = { version: "v1.13.9", image: { id: "ami-0123456789abcdef0" } };
  await stack.configure(changeStackFileSection(stackFile, "talos", talos));
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([...ROLLED, ...CLIENT_DELETED]);
});

test("staging of 27aa7bf, which nobody bootstrapped, becomes a cluster in the second run", async () => {
  const stack = await createReleasedStack("27aa7bf", readReleasedStack("27aa7bf", "staging"));
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack);
  await stack.configure(readUpdatedStack("27aa7bf", "staging"));
  expect((await stack.up(NO_POLICIES)).printed).toContain("never formed a cluster");
  // The nodes are empty, and their boot firewall still admits bastion and VPN, so they must not get the CA keys.
  const replaced = ["a", "b", "c"].map((identity) => `replace control-plane-${identity}`);
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([...replaced, ...CLIENT_DELETED]);
});

test("production of 27369fb with an imported bundle replaces its control plane nodes one at a time", async () => {
  const { values, secretKeys, environment } = readReleasedStack("27369fb", "prod");
  const stackFile = {
    environment,
    values: { ...values, "palisade:secretsBundle": SECRET_PLACEHOLDER },
    secretKeys: [...secretKeys, "palisade:secretsBundle"],
  };
  const stack = await createReleasedStack("27369fb", stackFile);
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack);
  await stack.configure(bringUpToDate(stackFile));
  // The first run adds the member guards.
  expect(listLosses(await stack.up(NO_POLICIES), expectHeldBack)).toEqual([]);
  // Their host firewall closes port 4244.
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual(ROLLED);
});

test("a single-node cluster of 27369fb keeps its node through updates, and rejects another image", async () => {
  const stack = await createReleasedStack("27369fb-init", readReleasedStack("27369fb-init", "dev"), REAL_KEYS);
  stack.edit(OWN_SUBJECT);
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack);
  const stackFile = readUpdatedStack("27369fb-init", "dev");
  await expectNetworksRejected(stack, stackFile);
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([]);
  expect(netChanges(succeeded(await stack.up(NO_POLICIES)).log.steps)).toEqual([]);

  const resized = changeStackFileSection(stackFile, "controlPlane", { instanceType: "m7i.large" });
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
  const stack = await createReleasedStack("27369fb-init", readReleasedStack("27369fb-init", "dev"), REAL_KEYS);
  expect((await stack.up(NO_POLICIES)).printed).toContain("at least one Distinguished Name");

  installCurrent(stack);
  await stack.configure(readUpdatedStack("27369fb-init", "dev"));
  expect(listLosses(await stack.up(NO_POLICIES))).toEqual([]);
});

test("the applications of 27369fb keep their resources once their allow rules name the labels", async () => {
  const project = "27369fb-applications";
  const stack = await createReleasedStack(project, readReleasedStack(project, "dev"));
  succeeded(await stack.up(NO_POLICIES));

  installCurrent(stack, project);
  const labels = ['{ namespace: "orders", app: "db" }', '{ destination: "warehouse" }'];
  for (const find of labels) stack.edit({ file: "index.ts", find, replace: `{ podLabels: ${find} }` });
  await stack.configure(readUpdatedStack(project, "dev"));
  const updated = await stack.up(NO_POLICIES);
  expect(listLosses(updated)).toEqual([]);
  // The control plane node is updated in place. The workers' configuration changes for Envoy's drain.
  expect(listChangedNodes(updated)).toEqual(["control-plane-a", "workers-general-a"]);
  const ownResources = /NetworkPolicy::shop-allow-|::(?:uploads|settings)$/;
  // The S3 object stops inheriting the environment's tags.
  expect(updated.log.changes.filter(({ urn }) => ownResources.test(urn))).toMatchObject([
    { kind: "update", type: "aws:s3/bucketObjectv2:BucketObjectv2", diffs: ["overrideProvider"] },
  ]);
});

testUpdates([
  ["7b8e0db", "prod", []],
  ["2c7d39eb-git-ops", "dev", []],
]);
