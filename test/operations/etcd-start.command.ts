/** Talos stops etcd before it bootstraps it, and leaves it stopped if the call ends in between. */
import { status } from "@grpc/grpc-js";
import { bootstrapFromSnapshot } from "../../operations/incidents/rebuild-operations";
import { readEtcdDatabaseHeader } from "../../operations/incidents/rebuild-snapshot";
import { observeControlPlane } from "../../operations/reconcile/observe";
import { selectFirstEtcdMember } from "../../operations/reconcile/rebuild-step";
import { reconcile } from "../../operations/reconcile/reconcile";
import { ClusterSession } from "../../operations/reconcile/session";
import { TalosClient } from "../../operations/talos/client";
import { Environment } from "./environment";
import type { MockTalosNode } from "./talos-mock";

let environment: Environment;
let node: MockTalosNode;
let session: ClusterSession;

beforeEach(async () => {
  environment = await Environment.make("a");
  node = environment.node("a");
  await node.configure();
  session = await ClusterSession.open(environment.target("a"), environment.dependencies);
});

afterEach(async () => {
  jest.restoreAllMocks();
  await environment.stop();
});

const countBootstraps = (): number => node.calls.filter((name) => name === "Bootstrap").length;

async function readMissingDatabase(): Promise<string | undefined> {
  jest.spyOn(TalosClient.prototype, "readFile").mockImplementation(() => {
    throw Object.assign(new Error("no such file"), { code: status.NOT_FOUND });
  });
  const [stamp] = await Promise.all(
    (await observeControlPlane(session)).nodes.map((seen) => readEtcdDatabaseHeader(session, seen)),
  );
  return stamp;
}

describe.each(["Finished", "Failed"])("etcd is %s", (state) => {
  beforeEach(() => {
    node.services.etcd = state;
  });

  test("reconcile starts a new cluster", async () => {
    expect(await reconcile(environment.target("a"), environment.dependencies, 10)).toMatchObject({ cluster: "whole" });
  });

  test("reconcile leaves it stopped if the cluster had a member", async () => {
    await session.records.recordFirstMember([]);
    await reconcile(environment.target("a"), environment.dependencies, 0.2);
    expect(countBootstraps()).toBe(0);
  });

  test("rebuild takes a missing database for an empty node", async () => {
    expect(await readMissingDatabase()).toBeUndefined();
  });

  test("rebuild does not trust a missing database during a shutdown, which unmounts its volume", async () => {
    node.services.cri = "Finished";
    await expect(readMissingDatabase()).rejects.toThrow("no such file");
  });
});

test("rebuild repeats a Bootstrap call that timed out and left etcd stopped", async () => {
  const call = jest.spyOn(TalosClient.prototype, "bootstrap").mockImplementationOnce(async () => {
    node.services.etcd = "Finished";
    throw Object.assign(new Error("too late"), { code: status.DEADLINE_EXCEEDED });
  });
  await bootstrapFromSnapshot(session, node.address);
  expect(call.mock.calls).toEqual([[{ recoverEtcd: true }], [{ recoverEtcd: true }]]);
  expect(environment.etcd.members).toHaveLength(1);
});

test("rebuild does not interrupt a restore whose Bootstrap call timed out", async () => {
  const call = jest.spyOn(TalosClient.prototype, "bootstrap").mockImplementationOnce(async () => {
    setTimeout(() => {
      node.member = environment.etcd.add(node.address, false);
    }, 600);
    throw Object.assign(new Error("too late"), { code: status.DEADLINE_EXCEEDED });
  });
  await bootstrapFromSnapshot(session, node.address);
  expect(call).toHaveBeenCalledTimes(1);
});

test("rebuild fails at once if Talos rejects the call", async () => {
  node.failures.set("Bootstrap", { code: status.ALREADY_EXISTS, details: "etcd data directory is not empty" });
  await expect(bootstrapFromSnapshot(session, node.address)).rejects.toThrow("not empty");
});

test("the advice for etcd that never started names the kernel log, which has the errors of its image pull", async () => {
  node.failures.set("Bootstrap", { code: status.UNKNOWN, details: "failed" });
  const failed = await reconcile(environment.target("a"), environment.dependencies, 0);
  environment.instances = environment.instances.map((instance) => ({ ...instance, launched: new Date(0) }));
  const stuck = await reconcile(environment.target("a"), environment.dependencies, 0);
  const next = expect.stringContaining(`-n ${node.address} dmesg`);
  expect([failed.problem, stuck.problem]).toMatchObject([
    { step: "bootstrap", next },
    { step: "members", next },
  ]);
});

test.each([
  ["v1.14.9", false],
  ["v1.15.0", true],
])("the advice for a node of Talos %s names the membership status only if the node has it", async (release, hasIt) => {
  node.release = release;
  await session.records.recordFirstMember([]);
  const b = await environment.launch("b");
  await b.configure();
  b.member = environment.etcd.add(b.address, false);
  jest.spyOn(node, "join").mockImplementation(() => {});
  environment.instances = environment.instances.map((instance) => ({ ...instance, launched: new Date(0) }));
  const { problem } = await reconcile(environment.target("ab"), environment.dependencies, 0);
  expect(problem).toMatchObject({ node: "a", step: "members" });
  expect(problem?.next.includes("get etcdmembershipstatus")).toBe(hasIt);
});

test("a rebuild asks the nodes in maintenance mode for their versions, and selects the oldest", async () => {
  await environment.launch("a");
  const [b, c] = [await environment.launch("b"), await environment.launch("c")];
  b.release = "v1.15.0";
  c.failures.set("Version", { code: status.UNAVAILABLE, details: "starting" });
  const all = await ClusterSession.open(environment.target("abc"), environment.dependencies);
  expect((await selectFirstEtcdMember(all, await observeControlPlane(all)))?.target.identity).toBe("a");
});
