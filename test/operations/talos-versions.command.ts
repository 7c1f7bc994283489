/** Forms, upgrades and rebuilds a cluster of mock nodes with each Talos version, and with two versions at once. */
import { AsyncLocalStorage } from "node:async_hooks";
import { status } from "@grpc/grpc-js";
import { TALOS_VERSIONS } from "../../config/schema/talos-versions";
import { planRebuild, type RebuildOperations } from "../../operations/incidents/rebuild";
import { bootstrapFromSnapshot, createRebuildOperations } from "../../operations/incidents/rebuild-operations";
import type { RebuildProgress } from "../../operations/incidents/rebuild-progress";
import { readEtcdDatabaseHeader } from "../../operations/incidents/rebuild-snapshot";
import type { RebuildOptions, RestorableSnapshot } from "../../operations/incidents/rebuild-source";
import type { NodeObservation } from "../../operations/reconcile/observation";
import { observeControlPlane } from "../../operations/reconcile/observe";
import { type RebuildLambdaAction, runRebuildLambdaAction } from "../../operations/reconcile/rebuild-step";
import { reconcile } from "../../operations/reconcile/reconcile";
import { ClusterSession } from "../../operations/reconcile/session";
import type { RunningEnvironment } from "../../operations/running-environment";
import { TalosClient } from "../../operations/talos/client";
import { Environment } from "./environment";
import type { MockTalosNode } from "./talos-mock";

let environment: Environment;
/** Marks the calls of the Lambda function that Palisade 0.10.0 deployed, to which no node of Talos 1.15 is ready. */
const mockReleasedFunction = new AsyncLocalStorage<boolean>();
const mockGetCloud = (): object => environment.dependencies.cloud;

jest.mock("../../operations/reconcile/observe", () => {
  const actual = jest.requireActual<{ observeControlPlane: typeof observeControlPlane }>(
    "../../operations/reconcile/observe",
  );
  return {
    observeControlPlane: async (session: ClusterSession) => {
      const observation = await actual.observeControlPlane(session);
      if (mockReleasedFunction.getStore() !== true) return observation;
      return { ...observation, nodes: observation.nodes.map((node) => ({ ...node, isReadyForEtcd: false })) };
    },
  };
});
jest.mock("../../operations/reconcile/aws-cloud", () => ({
  AwsCloudOperations: class {
    constructor() {
      Object.assign(this, mockGetCloud());
    }
  },
}));
jest.mock("../../operations/incidents/machines", () => ({
  ...jest.requireActual<object>("../../operations/incidents/machines"),
  NodeInstanceManager: class {},
}));
jest.mock("../../model/add-ons/plan", () => ({ listHelmReleases: () => [] }));
// A wait in vain ends with its own message after half a minute, and not with Jest's time limit.
jest.mock("../../operations/incidents/procedure", () => {
  const actual = jest.requireActual<typeof import("../../operations/incidents/procedure")>(
    "../../operations/incidents/procedure",
  );
  return {
    ...actual,
    waitFor: (what: string, _: number, poll: () => Promise<unknown>) => actual.waitFor(what, 0.5, poll),
  };
});

afterEach(async () => {
  jest.restoreAllMocks();
  await environment.stop();
});

const [OLD, NEW] = ["v1.14.9", "v1.15.0"];
const DATA = Buffer.from("the data of the backup");
const BACKUP: RestorableSnapshot = {
  id: "backup",
  title: "backup",
  bytes: DATA.length,
  raftIndex: 1,
  read: async function* () {
    yield DATA;
  },
};
const CONTROL_PLANES: readonly (readonly string[])[] = [
  ...TALOS_VERSIONS.map(({ release }) => [release, release, release]),
  [NEW, OLD, NEW],
  [NEW],
];

const listIdentities = (): string => [...environment.nodes.keys()].join("");
const listNodes = (): readonly MockTalosNode[] => [...environment.nodes.values()];
const countBootstraps = (): number =>
  listNodes().flatMap(({ calls }) => calls.filter((name) => name === "Bootstrap")).length;
const runReconcile = (seconds = 30) =>
  reconcile(environment.target(listIdentities()), environment.dependencies, seconds);
const openSession = () => ClusterSession.open(environment.target(listIdentities()), environment.dependencies);

/** Launches one node in maintenance mode for each release. */
async function launch(...releases: readonly string[]): Promise<void> {
  environment = await Environment.make("abc".slice(0, releases.length));
  for (const [index, node] of listNodes().entries()) node.release = releases[index] ?? "";
}

async function launchConfigured(release: string): Promise<MockTalosNode> {
  await launch(release);
  await environment.node("a").configure();
  return environment.node("a");
}

async function observeFirstNode(): Promise<NodeObservation> {
  return (await observeControlPlane(await openSession())).nodes[0] as NodeObservation;
}

/** Runs `rebuild` until every API server is ready. The steps that need EC2 or workers are left out. */
async function rebuild(
  isReleasedFunction: boolean,
  options: RebuildOptions,
  progress?: RebuildProgress,
): Promise<void> {
  const target = environment.target(listIdentities());
  const { dependencies } = environment;
  const deployed = {
    config: { environment: "test" },
    plan: { reconcile: { name: "reconcile" } },
    target,
    dependencies,
    session: openSession,
    invoke: (_: string, { step }: { readonly step: RebuildLambdaAction }) =>
      mockReleasedFunction.run(isReleasedFunction, () => runRebuildLambdaAction(step, target, dependencies)),
  } as unknown as RunningEnvironment;
  const storage = {
    load: async () => BACKUP,
    describeNewest: async () => BACKUP,
    keep: async () => "file",
    verifyNewBackup: async () => {},
  };
  const operations: RebuildOperations = {
    ...createRebuildOperations(deployed, storage),
    hasBackups: true,
    takeBackup: async () => "saved",
    readProgress: async () => progress,
    recordProgress: async () => {},
    clearProgress: async () => {},
    moveDns: async () => {},
    wipe: async (instance) => {
      environment.etcd.members = [];
      await environment.node(environment.instances.find(({ id }) => id === instance)?.identity ?? "").wait();
    },
    restartClients: async () => [],
    repairVolumes: async () => [],
    proveWrite: async () => {},
  };
  for (const step of (await planRebuild(operations, options)).steps) {
    await step.run((problem) => {
      throw new Error(problem);
    });
  }
}

/** Returns the release of the only node that started etcd from the backup, after it has checked that all nodes vote. */
function findRestoredRelease(): string | undefined {
  expect(environment.etcd.members.map(({ isLearner }) => isLearner)).toEqual(listNodes().map(() => false));
  const restored = listNodes().filter((node) => node.restored !== undefined);
  expect(restored.map((node) => node.restored)).toEqual([DATA]);
  return restored[0]?.release;
}

describe.each(CONTROL_PLANES.map((releases) => [releases.join(" "), releases] as const))(
  "nodes with Talos %s",
  (_, releases) => {
    test("form a cluster with one Bootstrap call", async () => {
      await launch(...releases);
      expect(await runReconcile()).toMatchObject({ cluster: "whole", apiReady: true });
      expect(countBootstraps()).toBe(1);
    });

    test("are rebuilt from the oldest version", async () => {
      await launch(...releases);
      const first = environment.node("a");
      await first.configure();
      first.member = environment.etcd.add(first.address, false);
      expect(await runReconcile()).toMatchObject({ cluster: "whole" });
      await rebuild(false, { replaceRunning: true });
      expect(findRestoredRelease()).toBe(releases.toSorted()[0]);
    });
  },
);

test("an upgrade from 1.14 to 1.15 replaces one node after the other, and starts no second cluster", async () => {
  await launch(OLD, OLD, OLD);
  await runReconcile();
  const reported: (string | undefined)[] = [];
  for (const identity of "abc") {
    (await environment.launch(identity)).release = NEW;
    const { cluster, talos } = await runReconcile();
    reported.push(`${cluster} ${talos}`);
  }
  expect(reported).toEqual([`whole ${OLD}`, `whole ${OLD}`, `whole ${NEW}`]);
  expect(countBootstraps()).toBe(1);
});

describe("with Talos 1.15 and the Lambda function of Palisade 0.10.0", () => {
  /** That release's `rebuild` has emptied the disks, configured the last node, and waited for it in vain. */
  beforeEach(async () => {
    await launch(NEW, NEW, NEW);
    await (await openSession()).records.recordFirstMember([]);
    await environment.node("c").configure();
  });

  test("rebuild finishes what that release's rebuild began", async () => {
    await rebuild(true, {}, { at: new Date(), stage: "wiped", backup: BACKUP.id });
    expect(findRestoredRelease()).toBe(NEW);
  });

  test("rebuild starts over if the record of that run has expired", async () => {
    await rebuild(true, {});
    expect(findRestoredRelease()).toBe(NEW);
  });
});

test("a node of Talos 1.14 that lists no etcd service yet gets no request that it would deny", async () => {
  const node = await launchConfigured(OLD);
  node.services.etcd = null;
  expect(await observeFirstNode()).toMatchObject({ talos: "configured", isReadyForEtcd: false });
  node.failures.set("Version", { code: status.UNAVAILABLE, details: "connection error" });
  expect(await observeFirstNode()).toMatchObject({ talos: "configured", isReadyForEtcd: false });
  expect(node.denied).toEqual([]);
});

describe.each<[string, MockTalosNode["membership"], string | null, "ready" | "empty" | "booting"]>([
  ["has no membership status yet", null, null, "booting"],
  ["has not mounted etcd's volume", { phase: "preparing" }, null, "booting"],
  ["shuts down", { phase: "preparing" }, "Finished", "booting"],
  ["waits to join", { phase: "joining" }, null, "ready"],
  ["waits to join again after it was a learner", { phase: "joining" }, "Finished", "ready"],
  ["cleans up after an interrupted learner", { phase: "joining", memberID: "1a" }, null, "empty"],
  ["pulls etcd's image", { phase: "member" }, "Preparing", "empty"],
  ["failed to pull etcd's image", { phase: "learner", memberID: "1a" }, "Failed", "empty"],
  ["has left etcd", { phase: "left" }, "Finished", "empty"],
])("a node of Talos 1.15 that %s", (_, membership, service, expected) => {
  beforeEach(async () => {
    const node = await launchConfigured(NEW);
    node.membership = membership;
    node.services.etcd = service;
  });

  test(`gets ${expected === "ready" ? "a" : "no"} Bootstrap call`, async () => {
    expect((await runReconcile(0)).problem).toBeUndefined();
    expect(countBootstraps()).toBe(expected === "ready" ? 1 : 0);
  });

  test(`${expected === "booting" ? "may have" : "has no"} data if its database is missing`, async () => {
    const header = readEtcdDatabaseHeader(await openSession(), await observeFirstNode());
    if (expected === "booting") await expect(header).rejects.toThrow("no such file");
    else expect(await header).toBeUndefined();
  });
});

describe("a restore on Talos 1.15", () => {
  let node: MockTalosNode;
  const restore = async (): Promise<void> => bootstrapFromSnapshot(await openSession(), node.address);
  const timeOut = (): Error => Object.assign(new Error("Deadline exceeded"), { code: status.DEADLINE_EXCEEDED });

  beforeEach(async () => {
    node = await launchConfigured(NEW);
  });

  test("stops with Talos' error, although the Bootstrap call succeeds", async () => {
    await expect(restore()).rejects.toThrow(
      /control plane node a: failed to recover etcd from the snapshot: .* no such file/,
    );
    expect(countBootstraps()).toBe(1);
  });

  test("is not stopped by the error of an earlier one, which outlives the call", async () => {
    await expect(restore()).rejects.toThrow("failed to recover");
    node.membership = { phase: "joining", error: `${node.membership?.error}; context deadline exceeded` };
    node.snapshot = DATA;
    node.bootstrapMilliseconds = 2_000;
    await restore();
    expect([node.restored, countBootstraps()]).toEqual([DATA, 2]);
  });

  test("stops if the error of an earlier one is still there after two minutes", async () => {
    await expect(restore()).rejects.toThrow("failed to recover");
    const { bootstrap } = TalosClient.prototype;
    const { now } = Date;
    jest.spyOn(TalosClient.prototype, "bootstrap").mockImplementationOnce(async function (this: TalosClient, options) {
      await bootstrap.call(this, options);
      jest.spyOn(Date, "now").mockImplementation(() => now() + 121_000);
    });
    await expect(restore()).rejects.toThrow("failed to recover");
  });

  test("repeats a Bootstrap call that timed out before Talos recorded it", async () => {
    node.snapshot = DATA;
    jest.spyOn(TalosClient.prototype, "bootstrap").mockRejectedValueOnce(timeOut());
    await restore();
    expect([node.restored, countBootstraps()]).toEqual([DATA, 1]);
  });

  test("goes on if that call turns out to have started etcd", async () => {
    const { bootstrap } = TalosClient.prototype;
    jest
      .spyOn(TalosClient.prototype, "bootstrap")
      .mockRejectedValueOnce(timeOut())
      .mockImplementationOnce(function (this: TalosClient, options) {
        node.member = environment.etcd.add(node.address, false);
        return bootstrap.call(this, options);
      });
    await restore();
    expect([environment.etcd.members.length, countBootstraps()]).toEqual([1, 1]);
  });
});
