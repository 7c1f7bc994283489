/** The safety rules of a rollout in batches, with the real `reconcile` code on simulated groups and a fake clock. */
import { estimateRolloutMinutes } from "../../model/change/rollout-time";
import { MAX_POOLED_CONNECTIONS } from "../../operations/kubernetes/connection-pool";
import { MINUTE, sleep } from "./simulated-clock";
import type { Application } from "./simulated-kubernetes";
import { type RolloutOptions, SimulatedRollout } from "./simulated-rollout";

const SEED = Number(process.env["PALISADE_SEED"] ?? 1);
const SEEDS = Array.from({ length: 3 * Number(process.env["PALISADE_RUNS"] ?? 1) }, (_, index) => SEED + index);
/** Eight workers in each zone, and so batches of two. */
const GENERAL = { name: "general", size: 24, surge: 25 };
const WEB = { name: "web", replicas: 24, maxUnavailable: 1 };
const FREE = { name: "free", replicas: 48 };
const createStuckApplication = (): Application => ({ name: "db", replicas: 8, maxUnavailable: 0, zone: "a" });

function roll(options: Partial<RolloutOptions> = {}): Promise<SimulatedRollout> {
  const defaults = { seed: SEED, pools: [GENERAL], applications: [WEB, FREE], waitsForHook: true };
  return SimulatedRollout.run({ ...defaults, ...options });
}

function listRefreshes({ fleet }: SimulatedRollout): readonly string[] {
  return fleet.groups.map(({ refresh }) => refresh);
}

/** The violations are: two zones that evict at once, a hook's timeout, lost pods, and a zone without a gateway. */
function expectComplete({ fleet }: SimulatedRollout): void {
  expect([...fleet.violations]).toEqual([]);
  expect(fleet.instances.filter(({ isOld, state }) => isOld || state !== "InService")).toEqual([]);
}

function listWaiting({ fleet }: SimulatedRollout): readonly string[] {
  return fleet.listGroups().flatMap(({ leaving }) => leaving);
}

describe.each([true, false])("if a batch waits for the termination hook: %s", (waitsForHook) => {
  test("the zones take turns, with at most the pool's share of each", async () => {
    const rollout = await roll({ waitsForHook, applications: [{ ...WEB, startSeconds: 120 }, FREE] });
    expectComplete(rollout);
    expect(rollout.alarms).toEqual([]);
    expect(rollout.fleet.kubernetes.mostDraining).toEqual({ group: 2, cluster: 2 });
    expect(rollout.fleet.kubernetes.turns.slice(0, 9).join("")).not.toMatch(/(.)\1\1/);
  });

  test.each(SEEDS)("invocations that overlap, stall and crash break no rule (seed %i)", async (seed) => {
    const pools = [GENERAL, { name: "batch", size: 12, surge: 25 }, { name: "constructor", size: 3 }];
    const rollout = await roll({ seed, waitsForHook, pools, hasFaults: true });
    expectComplete(rollout);
    expect(new Set(listRefreshes(rollout))).toEqual(new Set(["Successful"]));
    expect(rollout.fleet.kubernetes.mostDraining.group).toBe(2);
  });
});

test.each([30, 90])("an invocation that stalls for %i s at any call evicts nothing out of turn", async (seconds) => {
  for (let stalledCall = 0; stalledCall < 14; stalledCall++) {
    const rollout = await roll({
      pools: [{ ...GENERAL, size: 6 }],
      applications: [{ ...WEB, replicas: 12, startSeconds: 200 }, FREE],
      minutes: 15,
      // Zone b enters the hook first, between two scheduled runs, and zone a while the invocation stalls.
      meanwhile: async (running) => {
        const { fleet } = running;
        for (const { name } of fleet.groups) fleet.cancelRefresh(name);
        await sleep(20_000);
        void fleet.terminate("general-b-2");
        await sleep(20_000);
        void fleet.terminate("general-a-0");
        await sleep(115_000);
        await running.drain((call) => sleep(call === stalledCall ? seconds * 1000 : 0));
      },
    });
    expect([stalledCall, ...rollout.fleet.violations]).toEqual([stalledCall]);
    expect(rollout.fleet.kubernetes.turns.toSorted()).toEqual(["a", "b"]);
  }
});

test("without surge, one node is drained at a time", async () => {
  const rollout = await roll({ pools: [{ name: "general", size: 12 }] });
  expectComplete(rollout);
  expect(rollout.fleet.kubernetes.mostDraining.cluster).toBe(1);
});

test("a pool without surge is drained one node at a time beside a pool with it", async () => {
  const pools = [
    { name: "general", size: 12 },
    { name: "empty", size: 0, surge: 25 },
  ];
  const rollout = await roll({ pools, waitsForHook: false, applications: [{ ...WEB, startSeconds: 120 }] });
  expectComplete(rollout);
  expect(rollout.fleet.kubernetes.mostDraining.cluster).toBe(1);
});

test("a batch that loses a pod every 20 minutes isn't blocked, nor are the zones that wait for it", async () => {
  const slow = { name: "db", replicas: 16, maxUnavailable: 1, startSeconds: 1200, zone: "a" };
  const rollout = await roll({ applications: [slow, FREE] });
  expectComplete(rollout);
  expect(rollout.alarms).toEqual([]);
});

test("a batch that loses no pod for 30 minutes stops every refresh, and keeps its pods until the budget allows", async () => {
  const stuck = createStuckApplication();
  const seen: Record<number, object> = {};
  const rollout = await roll({
    applications: [stuck, FREE],
    meanwhile: async (running) => {
      while (!running.fleet.kubernetes.turns.includes("a")) await sleep(1000);
      for (let minute = 1; minute <= 90; minute++) {
        await sleep(MINUTE);
        const { alarms, fleet } = running;
        seen[minute] = { alarm: alarms[0], refreshes: listRefreshes(running), turn: fleet.kubernetes.turns.at(-1) };
      }
      stuck.maxUnavailable = 1;
    },
  });
  expect(seen[30]).toEqual({ alarm: undefined, refreshes: Array(3).fill("InProgress"), turn: "a" });
  const alarm = expect.stringMatching(/of general-a still has the pods shop\/db-/);
  for (const minute of [33, 90])
    expect(seen[minute]).toEqual({ alarm, refreshes: Array(3).fill("Cancelled"), turn: "a" });
  expect([...rollout.fleet.violations, ...listWaiting(rollout)]).toEqual([]);
});

test("a successor that never becomes Ready fails its refresh, and its predecessors stay", async () => {
  const rollout = await roll({ brokenZone: "b" });
  expect(listRefreshes(rollout)).toEqual(["Successful", "Failed", "Successful"]);
  expect(rollout.fleet.instances.filter(({ isOld }) => isOld)).toHaveLength(8);
  expect([...rollout.fleet.violations, ...rollout.fleet.kubernetes.turns.filter((zone) => zone === "b")]).toEqual([]);
});

test.each(["Spot", "dead", "removed"])("a %s node doesn't wait for a stuck zone", async (kind) => {
  let remaining: number | undefined;
  const rollout = await roll({
    applications: [createStuckApplication(), FREE],
    minutes: 28,
    meanwhile: async (running) => {
      const { fleet } = running;
      await sleep(20 * MINUTE);
      const instance = fleet.instances.findLast(({ isOld, group }) => isOld && group.zone === "b");
      const node = fleet.kubernetes.nodes.get(instance?.id ?? "");
      if (instance === undefined || node === undefined || node.pods.size === 0) return;
      for (const other of fleet.kubernetes.nodes.values())
        other.isExempt = other === node || (kind === "removed" && other.zone === "b");
      if (kind === "dead") node.notReadySince = new Date(Date.now() - 5 * MINUTE).toISOString();
      instance.group.isRemoved = kind === "removed";
      await (kind === "Spot" ? running.interrupt(instance.id) : fleet.terminate(instance.id));
      remaining = node.pods.size;
    },
  });
  expect([remaining, rollout.fleet.kubernetes.turns.at(-1), ...rollout.fleet.violations]).toEqual([0, "a"]);
});

test("if the Lease can't be written, no batch is drained, and the alarm says why", async () => {
  const rollout = await roll({
    minutes: 15,
    meanwhile: async ({ fleet: { kubernetes } }) => {
      const answer = kubernetes.answer.bind(kubernetes);
      kubernetes.answer = (method, path, body) => (path.endsWith("/leases") ? [403] : answer(method, path, body));
    },
  });
  expect(rollout.fleet.kubernetes.turns).toEqual([]);
  expect(rollout.alarms[0]).toMatch(/Lease kube-system\/palisade-drain failed with status 403/);
});

test("with 75 workers in the hook, a pass still has time to evict", async () => {
  const rollout = await roll({
    pools: [{ ...GENERAL, size: 150 }],
    applications: [{ ...FREE, replicas: 150 }],
    minutes: 5,
    meanwhile: async ({ fleet }) => {
      for (const { name } of fleet.groups) fleet.cancelRefresh(name);
      for (const [index, { id, isOld }] of fleet.instances.entries()) if (isOld && index % 2) void fleet.terminate(id);
    },
  });
  expect(rollout.fleet.kubernetes.mostDraining.cluster).toBe(13);
});

test("100 workers take about as long as the comment estimates", async () => {
  const applications = [{ name: "web", replicas: 500, maxUnavailable: 20 }];
  const rollout = await roll({ pools: [{ ...GENERAL, size: 100 }], applications, waitsForHook: false });
  expectComplete(rollout);
  expect(rollout.mostEvictions).toBeLessThanOrEqual(MAX_POOLED_CONNECTIONS);
  const groups = rollout.fleet.groups.map(({ zone, size }) => ({ zone, size, max: size, surge: 25 }));
  expect(rollout.minutes).toBeLessThan(1.5 * estimateRolloutMinutes(groups, "size"));
});

test("a pass whose calls for the waiting workers use up its time still evicts", async () => {
  const { drain } = SimulatedRollout.prototype;
  const slow = jest.spyOn(SimulatedRollout.prototype, "drain").mockImplementation(function (this: SimulatedRollout) {
    return drain.call(this, () => sleep(1500));
  });
  const rollout = await roll({ waitsForHook: false, minutes: 180 }).finally(() => slow.mockRestore());
  expectComplete(rollout);
  expect(rollout.alarms).toEqual([]);
});
