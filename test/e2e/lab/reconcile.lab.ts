/** The life of a cluster, with the function's real bundle and real Talos nodes. Each test continues from the one before. */

import { setTimeout as sleep } from "node:timers/promises";
import { generateSecretsBundle } from "../../../pki/new-bundle";
import { LabCluster } from "../../rigs/lab/lab-cluster";
import { until } from "../../rigs/lab/until";
import { ApiClient } from "../../rigs/lifecycle/nodes/api-client";
import { Writer } from "../../rigs/lifecycle/nodes/writer";
import { CalledFunction, isHealthyStatus, isReady } from "./called-function";
import { stagingPlan } from "./staging";

let cluster: LabCluster;
let called: CalledFunction;
let api: ApiClient;
const writers: Writer[] = [];

beforeAll(async () => {
  const secrets = await generateSecretsBundle(new Date());
  cluster = await LabCluster.start("reconcile", stagingPlan(5), secrets);
  api = await ApiClient.signedBy(secrets.certs.k8s, cluster.lab, cluster.planned.network);
  called = await CalledFunction.of(cluster, "a");
});
afterEach(() => Promise.all(writers.map((writer) => writer.stop())));
afterAll(async () => {
  await called?.stop();
  await cluster?.lab.stop();
});

async function launch(identities: string): Promise<void> {
  for (const { identity, name } of cluster.planned.target.controlPlanes) {
    if (identities.includes(identity)) await cluster.launch(name);
  }
}

/** It barely pauses, so that a write is likely to be in flight when a member goes. */
function startWriter(): Writer {
  const writer = new Writer(api, undefined, 10);
  writers.push(writer);
  return writer;
}

/** What Talos itself logs when it is asked to start etcd. */
function bootstraps(): number {
  return Object.keys(cluster.lab.nodes).flatMap((name) => [
    ...cluster.lab.console(name).matchAll(/bootstrap request received/g),
  ]).length;
}

function wasConfigured(identity: string): boolean {
  const node = cluster.planned.target.controlPlanes.find((candidate) => candidate.identity === identity);
  return cluster.lab.console(node?.name ?? "").includes("apply config request");
}

describe("only the planned control plane gets its configuration", () => {
  beforeAll(() => launch("a"));
  afterEach(() => called.consoles.clear());

  test.each([
    [
      "not another server at its address, whose certificate differs",
      `"fingerprint": "${"uU".repeat(21)}x="`,
      "connect",
    ],
    ["not an instance whose console shows no fingerprint", "booting", "read-console"],
  ])("%s", async (_, console, step) => {
    called.consoles.set("a", console);
    const early = await called.answer({ request: "reconcile", seconds: 10 });
    expect(early).toMatchObject({ cluster: "none", controlPlanes: [{ state: "waiting" }] });
    expect(early.problem).toBeUndefined();

    called.minutesOlder = 10;
    const { problem } = await called.answer({ request: "reconcile", seconds: 1 });
    called.minutesOlder = 0;
    expect(problem).toMatchObject({ node: "a", step, next: expect.stringContaining("get-console-output") });
    expect(wasConfigured("a")).toBe(false);
  });
});

test.each([
  "configure begins",
  "configure done",
  "record-start begins",
  "record-start done",
  "bootstrap begins",
  "bootstrap done",
  "record-cluster begins",
  "record-cluster done",
])("after a kill at %s the next call continues, and etcd is started only once", async (step) => {
  called.forget();
  await launch("a");
  const { error } = await called.run({ request: "reconcile", seconds: 50 }, step);
  expect(error?.message).toContain("SIGKILL");
  const { extraMembers } = await called.until(isHealthyStatus);
  expect(extraMembers).toEqual([]);
  expect(bootstraps()).toBe(1);
});

test("two parallel calls form a cluster of three, whose API answers", async () => {
  called.planned = "abc";
  await launch("bc");
  const both = await Promise.all([called.until(isReady, 30), called.until(isReady, 30)]);
  expect(both.map(({ settled }) => settled)).toEqual([true, true]);
  expect(bootstraps()).toBe(1);
});

test("a lost control plane is replaced while a client writes, and no acknowledged write is lost", async () => {
  const writer = startWriter();
  await sleep(3_000);
  await launch("b");
  expect(await called.until(isReady)).toMatchObject({ settled: true, extraMembers: [] });
  await writer.stop();
  expect(await writer.findings()).toEqual([]);
  expect(writer.count).toBeGreaterThan(50);
  expect(bootstraps()).toBe(1);
});

test.each(["remove-member begins", "remove-member done", "delete-node done", "configure begins", "configure done"])(
  "after a kill at %s during a replacement the next call continues",
  async (step) => {
    // A member votes before its kubelet registers, and until then there is no node to delete.
    const names = async () => (await cluster.kubectl(["get", "nodes", "--output=name"])).stdout;
    expect(await until(async () => (await names()).match(/^node/gm)?.length === 3, 120, 1)).toBe(true);
    await launch("c");
    const { error } = await called.run({ request: "reconcile", seconds: 50 }, step);
    expect(error?.message).toContain("SIGKILL");
    expect(await called.until(isReady)).toMatchObject({ settled: true, extraMembers: [] });
  },
);

test("it grows to five and shrinks to three one by one, while a client writes and a call is killed", async () => {
  called.planned = "abcde";
  await launch("de");
  await called.until(isHealthyStatus);
  const writer = startWriter();
  called.planned = "abc";
  await called.run({ request: "reconcile", seconds: 50, scaleDown: true }, "leave begins");
  expect(await called.until(isReady)).toMatchObject({ settled: true, extraMembers: [] });
  await writer.stop();
  expect(await writer.findings()).toEqual([]);
  expect(bootstraps()).toBe(1);
});

test("a control plane that never answers is reported, and the others are left alone", async () => {
  await cluster.lab.kill(cluster.planned.target.controlPlanes[1]?.name ?? "");
  called.minutesOlder = 10;
  const status = await called.answer({ request: "reconcile", seconds: 1 });
  expect(status).toMatchObject({ cluster: "degraded", settled: false, problem: { node: "b", step: "connect" } });
});
