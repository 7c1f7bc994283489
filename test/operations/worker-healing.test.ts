import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { type KubernetesNode, listKubernetesNodes } from "../../operations/kubernetes/api";
import type { WorkerInstance } from "../../operations/reconcile/cloud";
import { pauseHealing } from "../../operations/reconcile/healing-journal";
import type { HealingRecord } from "../../operations/reconcile/healing-record";
import type { NodeObservation } from "../../operations/reconcile/observation";
import { observeControlPlaneReadiness } from "../../operations/reconcile/readiness";
import { ClusterSession, type ReconcileDependencies } from "../../operations/reconcile/session";
import type { WorkerGroup } from "../../operations/reconcile/worker-groups";
import { healWorkers, reportWorkerHealing } from "../../operations/reconcile/worker-healing";
import { decideWorkerHealing, type WorkerHealingSituation } from "../../operations/reconcile/worker-healing-decision";
import { createObservation } from "../support/operations/observations";

jest.mock("../../operations/kubernetes/api", () => ({
  ...jest.requireActual("../../operations/kubernetes/api"),
  listKubernetesNodes: jest.fn(),
}));
jest.mock("../../operations/reconcile/readiness", () => ({ observeControlPlaneReadiness: jest.fn() }));
jest.mock("../../operations/reconcile/session", () => ({ ClusterSession: { open: jest.fn() } }));

const NOW = new Date("2030-01-01T12:00:00Z");
const ago = (minutes: number): Date => new Date(NOW.getTime() - minutes * 60_000);

/** Changes to a cluster in which the worker a1 has been NotReady for 30 minutes, and got its notice 5 minutes ago. */
interface Scenario {
  /** The number of workers by group, whose name is the pool and the zone. The workers of "web-a" are a1, a2 and so on. */
  readonly sizes?: Readonly<Record<string, number>>;
  /** The minutes for which Nodes have been NotReady, by the name of their instance. */
  readonly down?: Readonly<Record<string, number>>;
  /** Changes to a1, its Node and its group. */
  readonly instance?: Partial<WorkerInstance>;
  readonly node?: Partial<KubernetesNode> | "absent";
  readonly group?: Partial<WorkerGroup>;
  /** Changes to the second group. */
  readonly otherGroup?: Partial<WorkerGroup>;
  readonly moreNodes?: readonly KubernetesNode[];
  /** The words of `createObservation`, and changes to control plane node b. */
  readonly etcd?: string;
  readonly b?: Partial<NodeObservation>;
  readonly notice?: number | "none";
  readonly records?: readonly HealingRecord[];
  readonly more?: Partial<WorkerHealingSituation>;
}

function createNode(address: string, downMinutes?: number): KubernetesNode {
  const status = downMinutes === undefined ? "True" : "Unknown";
  return {
    metadata: { name: address, creationTimestamp: ago(900).toISOString() },
    status: {
      addresses: [{ type: "InternalIP", address }],
      conditions: [{ type: "Ready", status, lastTransitionTime: ago(downMinutes ?? 900).toISOString() }],
    },
  };
}

function arrange(scenario: Scenario): WorkerHealingSituation {
  const { sizes = { "web-a": 1, "web-b": 1, "web-c": 1 }, down = { a1: 30 }, notice = 5, records = [] } = scenario;
  const groups = Object.entries(sizes).map(([name, size], index): WorkerGroup => {
    const [pool = "", zone = ""] = name.split("-");
    const inService = Array.from({ length: size }, (_, at) => `${pool === "web" ? "" : pool}${zone}${at + 1}`);
    const empty = { leaving: [], arriving: [], departing: [], outdated: [], targetGroupArns: [] };
    const changes = [scenario.group, scenario.otherGroup][index];
    return {
      name,
      pool,
      zone,
      inService,
      desiredCapacity: size,
      isRemoved: false,
      version: "1",
      isSuspended: false,
      ...empty,
      ...changes,
    };
  });
  const instances = groups.flatMap(({ name, inService, arriving, leaving }) =>
    [...inService, ...arriving, ...leaving].map((id) => ({
      id,
      address: id,
      group: name,
      launched: ago(900),
      ...(id === "a1" && scenario.instance),
    })),
  );
  const observed = createObservation(scenario.etcd ?? "voter voter voter", { now: NOW });
  const controlPlanes = observed.nodes.map((node, index) => ({
    ...node,
    apiRelease: "v1.36.2",
    ...(index === 1 && scenario.b),
  }));
  const nodes = [...instances, ...controlPlanes.map(({ target }) => target)].flatMap(({ address }) => {
    const changes = address === "a1" ? scenario.node : undefined;
    return changes === "absent" ? [] : [{ ...createNode(address, down[address]), ...changes }];
  });
  return {
    groups,
    instances,
    nodes: [...nodes, ...(scenario.moreNodes ?? [])],
    pools: ["web", "gpu"],
    controlPlane: { ...observed, nodes: controlPlanes },
    refreshing: [],
    rotation: undefined,
    history: [...records, ...(notice === "none" ? [] : [{ at: ago(notice), do: "worker-notice", instance: "a1" }])],
    ...scenario.more,
  };
}

const replaced = (minutes: number, group = "web-b"): HealingRecord => ({
  at: ago(minutes),
  do: "worker-replace",
  instance: "old",
  group,
});
const failed = (minutes: number): readonly HealingRecord[] => [
  replaced(minutes),
  { ...replaced(minutes), do: "worker-replace-failed", reason: "denied" },
];
const DRAINING = { departing: ["b9"], leaving: ["b9"] };
const LARGE = { "web-a": 10, "web-b": 10, "web-c": 10 };
const INSTANCE_B = { id: "i-b", identity: "b", isRunning: true, launched: ago(900) };
const [VOTER] = createObservation("voter").nodes;
const FULL = { ...VOTER?.etcd, memberId: "1", errors: ["NOSPACE"] } as NonNullable<NodeObservation["etcd"]>;

// biome-ignore format: a table
test.each<[string, Scenario, RegExp]>([
  ["healthy workers", { down: {} }, /^$/],
  ["30 minutes, with a notice", {}, /^a1 worker-replace: it has not been Ready since 2030-01-01T11:30:00.000Z$/],
  ["24 minutes", { down: { a1: 24 }, notice: "none" }, /^a1 wait: .*gets 30 minutes to recover$/],
  ["25 minutes", { down: { a1: 25 }, notice: "none" }, /^a1 worker-notice/],
  ["an old timestamp from a backup or an outage", { down: { a1: 600 }, notice: "none" }, /^a1 worker-notice/],
  ["a recent notice", { notice: 4 }, /^a1 wait: .*within 5 minutes$/],
  ["a notice from before an obstacle", { notice: 10 }, /^a1 worker-notice/],
  ["another worker's notice", { notice: "none", records: [{ at: ago(5), do: "worker-notice", instance: "b1" }] }, /^a1 worker-notice/],
  ["a worker that recovered after its notice", { down: { a1: 1 } }, /^a1 wait/],
  ["a new instance with the Node of an earlier one", { instance: { launched: ago(2) } }, /^a1 wait: .*to recover$/],
  ["a kubelet that claims a healthy worker's address", { down: {}, moreNodes: [createNode("a1", 60)] }, /^$/],
  ["a pool of one", { sizes: { "web-a": 1 } }, /^a1 worker-replace/],

  ["an isolated worker", { instance: { isIsolated: true } }, /^a1 wait: it is isolated$/],
  ["a cordoned worker", { node: { spec: { unschedulable: true } } }, /^a1 wait: it is cordoned$/],
  ["a worker that never joined", { node: "absent" }, /^a1 wait: it has no Node$/],
  ["a worker in its launch hook", { group: { inService: [], arriving: ["a1"] } }, /^$/],
  ["a pool without autoHeal", { more: { pools: ["gpu"] } }, /^a1 wait: autoHeal is off for the pool web$/],
  ["an unavailable zone or a removed pool", { group: { isRemoved: true } }, /^a1 wait: web-a is being emptied$/],
  ["suspended processes", { group: { isSuspended: true } }, /^a1 wait: processes of web-a are suspended$/],

  ["a partition", { down: { a1: 30, b1: 1 } }, /^a1 wait: 2 of 3 workers in the cluster .*\nb1 wait: 2 of 3/],
  ["a second worker without a Node", { node: "absent", down: { b1: 30 } }, /\nb1 wait: 2 of 3/],
  ["a zone's outage", { sizes: { ...LARGE, "web-a": 2 }, down: { a1: 30, a2: 30 } }, /^a1 wait: 2 of 2 workers in a /],
  ["a broken pool", { sizes: { ...LARGE, "gpu-a": 1, "gpu-b": 1 }, down: { gpua1: 30, gpub1: 30 } }, /^gpua1 wait: 2 of 2 workers in the pool gpu/],
  ["20%: the oldest only", { sizes: LARGE, down: { a1: 31, a2: 30 } }, /^a1 worker-replace.*\na2 wait: another worker is replaced first$/],
  ["over 20%", { sizes: { ...LARGE, "web-a": 9 }, down: { a1: 31, a2: 30 } }, /^a1 wait: 2 of 9/],
  ["an exempt worker has no turn", { sizes: LARGE, down: { a1: 40, b1: 30 }, instance: { isIsolated: true } }, /\nb1 worker-notice/],

  ["a pause, as during up", { records: [{ at: ago(1), do: "pause", reason: "up" }] }, /^a1 wait: paused until/],
  ["no quorum", { etcd: "survivor silent silent" }, /^a1 wait: etcd has no healthy quorum$/],
  ["a missing voter", { etcd: "voter silent voter" }, /^a1 wait: control plane node b is not healthy$/],
  ["a member without a leader", { etcd: "voter survivor voter" }, /node b is not healthy$/],
  ["a full etcd", { b: { etcd: FULL } }, /node b is not healthy$/],
  ["an API server that is down", { more: { controlPlane: createObservation("voter voter voter", { now: NOW }) } }, /node a is not healthy$/],
  ["a broken controller manager", { b: { unready: ["kube-controller-manager"] } }, /node b is not healthy$/],
  ["no CNI", { etcd: "voter", down: { a1: 30, "127.0.0.1": 30 } }, /node a is not healthy$/],
  ["a rebuild", { b: { instance: { ...INSTANCE_B, isRebuilding: true } } }, /^a1 wait: a rebuild is not finished$/],
  ["a new control plane node", { b: { instance: { ...INSTANCE_B, launched: ago(9) } } }, /^a1 wait: an instance has just started$/],
  ["an upgrade of Kubernetes", { b: { apiRelease: "v1.37.0" } }, /^a1 wait: an upgrade/],
  ["an upgrade of Talos", { b: { talosRelease: "v1.15.0" } }, /^a1 wait: an upgrade/],
  ["a key rotation", { more: { rotation: "1-accept" } }, /^a1 wait: the key rotation to 1-accept/],

  ["an instance refresh", { more: { refreshing: ["web-b"] } }, /^a1 wait: an instance refresh of web-b is running$/],
  ["a drain, which may be waiting for the dead worker's pods", { otherGroup: DRAINING }, /^a1 worker-replace/],
  ["a drain in an instance refresh", { otherGroup: DRAINING, more: { refreshing: ["web-b"] } }, /^a1 worker-replace/],
  ["a drain while the control plane rotates its keys", { otherGroup: DRAINING, more: { rotation: "1-accept" } }, /^a1 wait: the key rotation/],
  ["another dead worker that is terminating", { otherGroup: DRAINING, down: { a1: 30, b9: 40 } }, /^a1 wait: b9 is being terminated$/],
  ["a terminating worker without a Node", { otherGroup: { departing: ["b9"] } }, /^a1 wait: b9 is being terminated$/],
  ["a replacement that Auto Scaling doesn't show yet", { records: [replaced(9)] }, /^a1 wait: the replacement of old has just begun$/],
  ["a successor that doesn't become Ready", { records: [replaced(600)], otherGroup: { desiredCapacity: 2 } }, /^a1 wait: web-b still lacks/],
  ["a group that only grows", { records: [replaced(600, "web-c")], otherGroup: { desiredCapacity: 2 } }, /^a1 worker-replace/],
  ["a loop of replacements", { records: [replaced(1439), replaced(120), replaced(60)] }, /^a1 wait: replacements are limited to 3 in 24 hours$/],
  ["a recent failure", { records: failed(59) }, /^a1 wait: an attempt to replace old failed in the last 60 minutes: denied$/],
  ["three failures", { records: [190, 125, 60].flatMap(failed) }, /^a1 worker-replace/],
  ["a replacement after a failure", { records: [...failed(70), replaced(5)] }, /has just begun$/],
  ["a day later", { records: [replaced(1440), replaced(120), replaced(60)] }, /^a1 worker-replace/],
])("%s", (_, scenario, expected) => {
  const decisions = decideWorkerHealing(arrange(scenario));
  expect(decisions.map((one) => `${one.worker.instance.id} ${one.do}: ${one.reason}`).join("\n")).toMatch(expected);
});

test("an isolated worker that is held in its terminating hook withholds nothing", () => {
  const situation = arrange({ otherGroup: { departing: ["b9"] } });
  const isolated = { id: "b9", address: "b9", group: "web-b", launched: ago(900), isIsolated: true };
  const instances = [...situation.instances, isolated];
  expect(decideWorkerHealing({ ...situation, instances })).toMatchObject([{ do: "worker-replace" }]);
});

test("a finished stage of a key rotation withholds nothing, even if the unhealthy worker has missed it", () => {
  const situation = arrange({ more: { rotation: "1-accept" } });
  const annotations = { "palisade/keys": "1-accept" };
  const nodes = situation.nodes.map((node) =>
    node.metadata.name === "a1" ? node : { ...node, metadata: { ...node.metadata, annotations } },
  );
  expect(decideWorkerHealing({ ...situation, nodes })).toMatchObject([{ do: "worker-replace" }]);
});

test.each([
  ["wait", {}],
  ["worker-replace", DRAINING],
])("while only workers lack the stage of a key rotation, the decision is %s with %j", (action, otherGroup) => {
  const situation = arrange({ otherGroup, more: { rotation: "1-accept" } });
  const annotations = { "palisade/keys": "1-accept" };
  const nodes = situation.nodes.map((node) =>
    node.metadata.name.startsWith("127.") ? { ...node, metadata: { ...node.metadata, annotations } } : node,
  );
  expect(decideWorkerHealing({ ...situation, nodes })).toMatchObject([{ do: action }]);
});

describe("the scheduled run", () => {
  const target = { markerPrefix: "", autoHeal: false, autoHealPools: ["web"] } as unknown as ClusterTarget;
  const objects = new Map<string, string>();
  const logged: string[] = [];
  let situation: WorkerHealingSituation;
  let hasApi: boolean;
  /** Runs while the function observes the control plane. */
  let meanwhile: () => unknown;
  const cloud: Partial<ReconcileDependencies["cloud"]> = {
    workers: async () => situation.instances,
    record: async (key) => objects.get(key),
    createRecord: async (key, text) => !objects.has(key) && objects.set(key, text).has(key),
  };
  const log: ReconcileDependencies["log"] = (entry) => void logged.push(`${entry.what}: ${entry["reason"]}`);
  const dependencies = { cloud, log } as ReconcileDependencies;
  const client = { list: async () => situation.groups, readRefresh: jest.fn(), markUnhealthy: jest.fn() };
  const heal = (): Promise<void> => healWorkers(target, dependencies, client);

  // Each test begins five minutes after the notice.
  beforeEach(async () => {
    jest.useFakeTimers({ now: ago(5) });
    objects.clear();
    client.readRefresh.mockReset();
    client.markUnhealthy.mockReset();
    [situation, hasApi, meanwhile] = [arrange({}), true, () => {}];
    const session = { target, cloud, keys: {}, readyKubernetes: async () => (hasApi ? {} : undefined) };
    jest.mocked(ClusterSession.open).mockResolvedValue(session as unknown as ClusterSession);
    jest.mocked(listKubernetesNodes).mockImplementation(async () => situation.nodes);
    jest.mocked(observeControlPlaneReadiness).mockImplementation(async () => {
      await meanwhile();
      return { ...situation.controlPlane, now: new Date() };
    });
    await heal();
    expect(logged.splice(0).at(-1)).toMatch(/^gives notice/);
    jest.setSystemTime(NOW);
  });
  afterEach(() => jest.useRealTimers());

  test("replaces the worker once, even if runs overlap, and reports it", async () => {
    await Promise.all([heal(), heal()]);
    await heal();
    expect(client.markUnhealthy.mock.calls).toEqual([["a1"]]);
    expect(logged).toEqual([expect.stringMatching(/^replaces/), "waits: the replacement of a1 has just begun"]);
    expect(JSON.parse([...objects.values()].at(-1) ?? "")).toMatchObject({ instance: "a1", group: "web-a" });
    situation = arrange({ down: {} });
    expect(await reportWorkerHealing(target, dependencies, client)).toEqual({
      unhealthy: [],
      replaced: [{ instance: "a1", at: NOW.toISOString() }],
    });
  });

  test("reports a call that Auto Scaling rejects as a failure, and doesn't repeat it at once", async () => {
    client.markUnhealthy.mockRejectedValue(new Error("denied"));
    await heal();
    await heal();
    expect(client.markUnhealthy).toHaveBeenCalledTimes(1);
    expect(logged[0]).toBe("failed: denied");
    expect(await reportWorkerHealing(target, dependencies, client)).toEqual({
      unhealthy: [{ instance: "a1", reason: "an attempt to replace a1 failed in the last 60 minutes: denied" }],
      replaced: [],
    });
  });

  test("the report changes nothing", async () => {
    expect(await reportWorkerHealing(target, dependencies, client)).toMatchObject({ unhealthy: [{ instance: "a1" }] });
    expect([objects.size, client.markUnhealthy.mock.calls]).toEqual([1, []]);
  });

  test("without a pool that has autoHeal, nothing is read or changed", async () => {
    const off = {} as ClusterTarget;
    jest.mocked(ClusterSession.open).mockClear();
    await healWorkers(off, dependencies, client);
    expect(await reportWorkerHealing(off, dependencies, client)).toBeUndefined();
    expect(ClusterSession.open).not.toHaveBeenCalled();
  });

  test.each<[string, Scenario]>([
    ["recovers", { down: {} }],
    ["is isolated", { instance: { isIsolated: true } }],
    ["is cordoned", { node: { spec: { unschedulable: true } } }],
  ])("spares a worker that %s during the run", async (_, scenario) => {
    meanwhile = () => {
      situation = arrange(scenario);
    };
    await heal();
    expect(client.markUnhealthy).not.toHaveBeenCalled();
  });

  test("respects a pause that begins during the run, also without controlPlane.autoHeal", async () => {
    meanwhile = () => pauseHealing({ target, ...dependencies }, "maintenance");
    await heal();
    expect(client.markUnhealthy).not.toHaveBeenCalled();
  });

  test("waits for an instance refresh, and for Auto Scaling to say whether there is one", async () => {
    client.readRefresh.mockRejectedValueOnce(new Error("denied")).mockResolvedValue({ status: "InProgress" });
    await heal();
    await heal();
    expect(logged).toEqual(["failed: denied", "waits: an instance refresh of web-a is running"]);
    expect(client.markUnhealthy).not.toHaveBeenCalled();
  });

  test("does nothing if it can't reach the API, and says so", async () => {
    hasApi = false;
    await heal();
    expect(client.markUnhealthy).not.toHaveBeenCalled();
    expect(await reportWorkerHealing(target, dependencies, client)).toEqual({
      error: "no API server is ready, so no worker is replaced",
    });
  });
});
