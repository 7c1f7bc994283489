import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { parse, stringify } from "yaml";
import type { ClusterStatus } from "../../model/control-plane/cluster-target";
import { getNodeName } from "../../operations/reconcile/csr-decision";
import { readClusterStatus, reconcile } from "../../operations/reconcile/reconcile";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { addressOf, Environment } from "./environment";

const SECONDS = 30;

let environment: Environment;
afterEach(() => environment.stop());

const states = ({ controlPlanes }: ClusterStatus) => controlPlanes.map(({ state }) => state);
const bootstraps = () =>
  [...environment.nodes.values()].flatMap(({ calls }) => calls).filter((name) => name === "Bootstrap");

async function startHealthyCluster(identities: string): Promise<void> {
  environment = await Environment.make(identities);
  expect(await reconcile(environment.target(identities), environment.dependencies, SECONDS)).toMatchObject(HEALTHY);
  environment.log.length = 0;
}

const HEALTHY = { cluster: "whole", settled: true, apiReady: true, extraMembers: [] };

test("three waiting control planes become three voting members with a single bootstrap", async () => {
  environment = await Environment.make("abc");
  const target = environment.target("abc");
  expect(await readClusterStatus(target, environment.dependencies)).toMatchObject({ cluster: "none" });

  const clusterStatus = await reconcile(target, environment.dependencies, SECONDS);
  expect(clusterStatus).toMatchObject(HEALTHY);
  expect(clusterStatus.problem).toBeUndefined();
  expect(states(clusterStatus)).toEqual(["voting", "voting", "voting"]);
  expect(bootstraps()).toHaveLength(1);
  for (const { configurations } of environment.nodes.values()) expect(configurations).toHaveLength(1);
});

test("if two calls find no record at the same time, only one starts etcd", async () => {
  environment = await Environment.make("abc");
  const { cloud, ...dependencies } = environment.dependencies;
  let callers = 0;
  const createRecord = async (key: string, text: string) => {
    callers += 1;
    while (callers < 2) await sleep(10);
    return await cloud.createRecord(key, text);
  };
  const call = () =>
    reconcile(environment.target("abc"), { ...dependencies, cloud: { ...cloud, createRecord } }, SECONDS);
  for (const clusterStatus of await Promise.all([call(), call()])) expect(clusterStatus).toMatchObject(HEALTHY);
  expect(environment.log.filter(({ what }) => what === "done by another call")).toHaveLength(1);
  expect(bootstraps()).toHaveLength(1);
});

test("a new control plane replaces a lost one and votes, and nothing is left of the old one", async () => {
  await startHealthyCluster("abc");
  const former = environment.etcd.members.find(({ id }) => id === environment.node("b").member?.id);
  environment.kubernetes.nodes = [
    { name: "old", address: addressOf("b"), created: new Date(0) },
    { name: "other", address: addressOf("a"), created: new Date(0) },
    { name: "new", address: addressOf("b"), created: new Date(Date.now() + 60_000) },
  ];
  await environment.launch("b");
  expect(await readClusterStatus(environment.target("abc"), environment.dependencies)).toMatchObject({
    cluster: "degraded",
  });

  expect(await reconcile(environment.target("abc"), environment.dependencies, SECONDS)).toMatchObject(HEALTHY);
  expect(environment.done).toEqual(["remove-member b", "delete-node b", "configure b"]);
  expect(environment.etcd.members.map(({ id }) => id)).not.toContain(former?.id);
  expect(environment.kubernetes.nodes.map(({ name }) => name)).toEqual(["other", "new"]);
  expect(bootstraps()).toHaveLength(1);
});

test("a new control plane node doesn't take over finished DaemonSet pods, even if the old Node is gone", async () => {
  await startHealthyCluster("abc");
  const createFinishedPod = (name: string, kind: string, identity: string) => ({
    metadata: { name, namespace: "kube-system", ownerReferences: [{ kind }] },
    spec: { nodeName: getNodeName(addressOf(identity), environment.target("abc").region) },
    status: { phase: "Succeeded", hostIP: addressOf(identity) },
  });
  // A kubelet that is shutting down rejects new pods, and gives them no hostIP (`rejectPod` in Kubernetes' pkg/kubelet).
  const createRejectedPod = (name: string, identity: string) => ({
    ...createFinishedPod(name, "DaemonSet", identity),
    status: { phase: "Failed", reason: "NodeShutdown" },
  });
  environment.kubernetes.lists.set("/api/v1/pods", [
    createFinishedPod("cilium-a", "DaemonSet", "a"),
    createFinishedPod("cilium-b", "DaemonSet", "b"),
    createFinishedPod("report", "Job", "b"),
    createRejectedPod("envoy-a", "a"),
    createRejectedPod("envoy-b", "b"),
  ]);
  await environment.launch("b");
  expect(await reconcile(environment.target("abc"), environment.dependencies, SECONDS)).toMatchObject(HEALTHY);
  expect(environment.kubernetes.deleted).toEqual(
    ["cilium-b", "envoy-b"].map((name) => `/api/v1/namespaces/kube-system/pods/${name}`),
  );
});

test("a cluster grows from one to five, and shrinks to three one by one", async () => {
  await startHealthyCluster("a");
  for (const identity of "bcde") await environment.launch(identity);
  expect(await reconcile(environment.target("abcde"), environment.dependencies, SECONDS)).toMatchObject(HEALTHY);

  environment.log.length = 0;
  const clusterStatus = await readClusterStatus(environment.target("abc"), environment.dependencies);
  expect(clusterStatus).toMatchObject({
    cluster: "degraded",
    extraMembers: [`ip-${addressOf("d")}`, `ip-${addressOf("e")}`],
  });
  expect(await reconcile(environment.target("abc"), environment.dependencies, 0)).toMatchObject({
    cluster: "degraded",
  });
  expect(environment.done).toEqual([]);
  expect(await reconcile(environment.target("abc"), environment.dependencies, SECONDS, true)).toMatchObject(HEALTHY);
  expect(environment.done).toEqual(["deregister", "leave", "deregister", "leave"]);
  expect(bootstraps()).toHaveLength(1);
});

test("reports the oldest releases, and members whose API server is down", async () => {
  await startHealthyCluster("ab");
  environment.kubernetes.release = "v1.35.9";
  environment.node("b").release = "v1.13.10";
  const seen = () => readClusterStatus(environment.target("ab"), environment.dependencies);
  expect(await seen()).toMatchObject({ ...HEALTHY, kubernetes: "v1.35.9", talos: "v1.13.10" });
  environment.kubernetes.isReady = false;
  expect((await seen()).controlPlanes.map(({ apiDown }) => apiDown)).toEqual([true, true]);
});

test("an isolated control plane gets no configuration", async () => {
  await startHealthyCluster("ab");
  const node = await environment.launch("c");
  environment.instances = environment.instances.map((one) => ({ ...one, isIsolated: one.identity === "c" }));
  const { problem } = await reconcile(environment.target("abc"), environment.dependencies, 0.2);
  expect(problem?.message).toContain("is isolated");
  expect(node.calls).toEqual([]);
});

test("a member stays if its address answers with a certificate that its console doesn't show", async () => {
  await startHealthyCluster("abc");
  const { console } = environment.node("c");
  await environment.node("c").wait();
  environment.node("c").console = console;
  await reconcile(environment.target("abc"), environment.dependencies, 0.2);
  expect(environment.etcd.members).toHaveLength(3);
});

test("a dead member that left the plan is removed before another joins, while a running one stays", async () => {
  await startHealthyCluster("abc");
  // b and c move; other identities stand for their new addresses. The instance of b is replaced first.
  await environment.node("b").stop();
  environment.node("b").port = 9;
  await environment.launch("d");
  const target = environment.target("ade");
  expect(await readClusterStatus(target, environment.dependencies)).toMatchObject({
    cluster: "degraded",
    settled: false,
  });
  const end = Date.now() + SECONDS * 1000;
  let clusterStatus = await reconcile(target, environment.dependencies, 2);
  while (!clusterStatus.settled && Date.now() < end)
    clusterStatus = await reconcile(target, environment.dependencies, 2);
  expect(environment.done).toEqual(["remove-member", "configure d"]);
  expect(clusterStatus).toMatchObject({ cluster: "degraded", settled: true, extraMembers: [`ip-${addressOf("c")}`] });
});

test("a cluster that lost all its members is never started again", async () => {
  await startHealthyCluster("abc");
  environment.etcd.members = [];
  for (const identity of "abc") await environment.launch(identity, 10);
  const clusterStatus = await reconcile(environment.target("abc"), environment.dependencies, 2);
  expect(clusterStatus).toMatchObject({ cluster: "degraded", problem: { step: "members" } });
  expect(clusterStatus.problem?.next).toContain("restore a backup");
  expect(environment.done).toEqual([]);
  expect(bootstraps()).toHaveLength(1);
});

test("an answer comes in time, even if something hangs", async () => {
  environment = await Environment.make("a");
  const { cloud, ...dependencies } = environment.dependencies;
  const hanging = { ...cloud, instances: () => new Promise<never>(() => {}) };
  const timers = jest.spyOn(globalThis, "setTimeout");
  const { problem } = await reconcile(environment.target("a"), { ...dependencies, cloud: hanging }, 1);
  const deadline = timers.mock.calls[0]?.[1];
  timers.mockRestore();
  expect(problem).toMatchObject({ step: "look", next: "try again" });
  expect(deadline).toBeLessThan(9_000);
});

describe("a control plane gets no configuration", () => {
  test.each([
    ["whose certificate is not the one on its console", "uU".repeat(21), "connect"],
    ["whose console shows no fingerprint", undefined, "read-console"],
  ])("%s", async (_, written, step) => {
    environment = await Environment.make("a");
    const node = await environment.launch("a", 10);
    node.console = written === undefined ? "booting" : `{"fingerprint": "${written}x="}`;
    const clusterStatus = await reconcile(environment.target("a"), environment.dependencies, 1);
    expect(clusterStatus).toMatchObject({ cluster: "none", problem: { node: "a", step } });
    expect(clusterStatus.problem?.next).toContain("get-console-output");
    expect(node.calls).toEqual([]);
  });

  test.each([
    ["of another cluster's name", { clusterName: "other" }, "belongs to the cluster other"],
    ["of another cluster's id", { id: "other" }, "has a different cluster ID"],
  ])("%s", async (_, change, message) => {
    environment = await Environment.make("ab");
    const target = environment.target("ab");
    environment.secrets.set(target.controlPlanes[1]?.configSecret ?? "", environment.configuration(change));
    const clusterStatus = await reconcile(target, environment.dependencies, 1);
    expect(clusterStatus.problem).toMatchObject({
      node: "b",
      step: "read-configuration",
      next: expect.stringContaining("npx palisade up"),
    });
    expect(clusterStatus.problem?.message).toContain(message);
    expect(environment.node("b").calls).toEqual([]);
  });
});

test("Talos' reason for rejecting a configuration is reported without its secrets", async () => {
  environment = await Environment.make("a");
  const token = ["k8sx1x", "0123456789abcdee"].join(".");
  const details = `unknown keys: password: ${"Zm9v".repeat(9)} ${token}\nin line 3`;
  environment.node("a").failures.set("ApplyConfiguration", { code: status.INVALID_ARGUMENT, details });
  const { problem } = await reconcile(environment.target("a"), environment.dependencies, 1);
  expect(problem).toMatchObject({
    node: "a",
    step: "configure",
    message: "Talos failed: unknown keys: password: ... ... in line 3",
  });
});

test.each([..."ac"])(
  "node %s gets no configuration in which a running up has stored a revoked CA",
  async (identity) => {
    await startHealthyCluster("abc");
    await environment.launch(identity);
    const revoked = await createSelfSignedCa({ algorithm: "Ed25519", organization: "talos", now: new Date() });
    const stored = parse(environment.configuration());
    stored.machine.ca = { crt: btoa(revoked.crt), key: btoa(revoked.key) };
    const target = environment.target("abc");
    environment.secrets.set(target.controlPlanes["abc".indexOf(identity)]?.configSecret ?? "", stringify(stored));
    const { problem } = await reconcile(target, environment.dependencies, 3);
    expect(environment.done).not.toContain(`configure ${identity}`);
    if (identity !== "a") expect(problem?.message).toContain("a Talos CA that the cluster does not trust");
  },
);
