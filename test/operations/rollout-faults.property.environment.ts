/**
 * Combines two faults in a rollout, and then follows the cure that `up` prints. The real `reconcile` code and the real
 * wait of `up` run on simulated groups.
 */
import { MINUTE, sleep } from "./simulated-clock";
import type { Application } from "./simulated-kubernetes";
import { type RolloutOptions, SimulatedRollout } from "./simulated-rollout";
import { runPrintedCommands, runUp, slowDownEvictions } from "./simulated-up";

const SEED = Number(process.env["PALISADE_SEED"] ?? 1);
const RUNS = Number(process.env["PALISADE_RUNS"] ?? 1);
const LOST_ZONE = "b";
/** A second pool, in which the first bad version works. */
const SMALL_POOL = "small";
const SMALL_SIZE = 3;
/** A cure may uncover the next problem, such as refreshes that a blocked drain has cancelled. */
const MOST_CURES = 3;

interface Scene {
  readonly rollout: SimulatedRollout;
  readonly database: Application;
  /** Returns a whole number between two others. */
  pick(least: number, most: number): number;
  /** Sets the condition of the selected nodes, and of those that join until the returned function is called. */
  spread(condition: "cut off" | "dead", isSelected: (zone: string) => boolean): () => void;
  /** Lets the workers of every version until the revert die about this many seconds after they went into service. */
  breakVersions(seconds: number): void;
}

/** Each fault begins in the first quarter of an hour, when the first batches are under way. */
const FAULTS: Record<string, (scene: Scene) => Promise<void>> = {
  "failing successors": async ({ pick, breakVersions }) => breakVersions(pick(30, 240)),
  "late failures": async ({ pick, breakVersions }) => breakVersions(pick(6, 25) * 60),
  "unready kubelets": async ({ rollout: { fleet }, pick, spread }) => {
    const latest = Date.now() + 15 * MINUTE;
    await sleep(pick(60, 900) * 1000);
    while (fleet.listGroups().every(({ leaving }) => leaving.length === 0) && Date.now() < latest) await sleep(1000);
    const end = spread("cut off", () => true);
    await sleep(pick(120, 2400) * 1000);
    end();
    for (const name of fleet.kubernetes.nodes.keys())
      void sleep(pick(0, 50) * 1000).then(() => fleet.kubernetes.setCondition(name, "ready"));
  },
  "a lost API": async ({ rollout: { fleet }, pick }) => {
    await sleep(pick(60, 900) * 1000);
    const lost = jest.spyOn(fleet.kubernetes, "answer").mockReturnValue([503]);
    await sleep(pick(120, 2400) * 1000);
    lost.mockRestore();
  },
  "a crashed function": async ({ rollout, pick }) => {
    await sleep(pick(60, 900) * 1000);
    rollout.isCrashing = true;
    // alert-reconcile fires after two minutes without data, to which CloudWatch adds a few.
    void sleep(5 * MINUTE).then(() => {
      if (rollout.isCrashing) rollout.alarmAt ??= Date.now();
    });
    await sleep(pick(60, 1200) * 1000);
    rollout.isCrashing = false;
  },
  "a blocked budget": async ({ database, pick }) => {
    await sleep(pick(0, 900) * 1000);
    const { maxUnavailable = 0 } = database;
    database.maxUnavailable = 0;
    await sleep(pick(5, 90) * MINUTE);
    database.maxUnavailable = maxUnavailable;
  },
  "a lost zone": async ({ rollout: { fleet }, pick, spread }) => {
    await sleep(pick(60, 900) * 1000);
    const end = spread("dead", (zone) => zone === LOST_ZONE);
    await sleep(pick(30, 120) * MINUTE);
    end();
    // Auto Scaling replaces the instances that fail EC2's status checks.
    for (const { id, group } of fleet.instances) if (group.zone === LOST_ZONE) fleet.markUnhealthy(id);
  },
};

const NAMES = Object.keys(FAULTS);
const PAIRS = NAMES.flatMap((first, index) => NAMES.slice(index + 1).map((second) => [first, second] as const)).filter(
  ([, second]) => second !== "late failures",
);
const CASES = Array.from({ length: RUNS }, (_, run) =>
  PAIRS.map((pair, index) => [...pair, (SEED + run) * 100 + index] as const),
).flat();

/** Returns numbers that depend only on the seed, and differ widely for neighboring seeds. */
function createPicker(seed: number): Scene["pick"] {
  let count = 0;
  return (least, most) =>
    least + Math.floor(((Math.abs(Math.sin(seed * 997 + count++)) * 1e6) % 1) * (most - least + 1));
}

test.each(CASES)("%s and %s (seed %i)", async (first, second, seed) => {
  const pick = createPicker(seed);
  const has = (name: string): boolean => [first, second].includes(name);
  const size = pick(24, 36);
  // A tight budget can stop a rollout of failing successors by accident, so some cases have none.
  const database = { name: "db", replicas: 12, maxUnavailable: [1, 2, 12, 12][pick(0, 3)] ?? 0 };
  const options: RolloutOptions = {
    seed,
    pools: [
      { name: "general", size, surge: [undefined, 10, 25, 25][pick(0, 3)] },
      ...(pick(0, 1) === 1 ? [{ name: SMALL_POOL, size: SMALL_SIZE }] : []),
    ],
    applications: [database, { name: "free", replicas: 2 * size }],
    // With one zone, kubelets that lose the API look like a lost zone, which is a stated limit.
    ...(!/zone|kubelets/.test(first + second) && pick(0, 1) === 1 && { zones: ["a"] }),
    ageMinutes: [10, 120, 24 * 60][pick(0, 2)] ?? 0,
    waitsForHook: pick(0, 1) === 1,
    waitsForAllHooks: pick(0, 1) === 1,
    displacesAfterCancel: pick(0, 1) === 1,
    hasFaults: has("a crashed function"),
  };
  const problems = new Set<string>();
  const admitted = new Set<string>();
  let hasEnded = false;
  const meanwhile = async (rollout: SimulatedRollout): Promise<void> => {
    slowDownEvictions();
    const { fleet } = rollout;
    const { kubernetes } = fleet;
    const onJoin = new Set<(name: string, zone: string, version: number) => void>();
    fleet.onJoin = ({ id, group, version }) => {
      for (const listener of onJoin) listener(id, group.zone, version);
    };
    const spread: Scene["spread"] = (condition, isSelected) => {
      const apply = (name: string, zone: string) => isSelected(zone) && kubernetes.setCondition(name, condition);
      for (const { name, zone } of kubernetes.nodes.values()) apply(name, zone);
      onJoin.add(apply);
      return () => onJoin.delete(apply);
    };
    /** The versions from 2 up to this one are bad. */
    let lastBadVersion = 1;
    const breakVersions: Scene["breakVersions"] = (seconds) => {
      lastBadVersion = Infinity;
      onJoin.add(async (name, _, version) => {
        if (version > lastBadVersion || (version === 2 && name.startsWith(SMALL_POOL))) return;
        while (fleet.instances.some(({ id, state }) => id === name && state === "Pending:Wait")) await sleep(10_000);
        await sleep((seconds + pick(0, 20)) * 1000);
        kubernetes.setCondition(name, "dead");
      });
    };
    const faults = Promise.all(
      [first, second].map((name) => FAULTS[name]?.({ rollout, database, pick, spread, breakVersions })),
    );

    // Neither a lost zone nor kubelets that are cut off are the rollout's doing.
    const isCounted = ({ zone }: { zone: string }) => zone !== LOST_ZONE || !has("a lost zone");
    const isReady = (id: string) => kubernetes.nodes.has(id) && !kubernetes.nodes.get(id)?.notReadySince;
    const isAlive = (id: string) => isReady(id) || kubernetes.nodes.get(id)?.isCutOff === true;
    const countOriginal = (): number =>
      fleet.instances.filter(
        ({ id, version, group, state }) =>
          version === 1 && isCounted(group) && isAlive(id) && state !== "Terminating:Proceed",
      ).length;
    const countSmall = (): number =>
      fleet.instances.filter(({ id, group }) => group.pool.name === SMALL_POOL && isCounted(group) && isAlive(id))
        .length;
    const smallSize = countSmall();
    let floor = fleet.groups.filter(isCounted).reduce((sum, group) => sum + group.size, 0) / 2;
    void (async () => {
      for (; ; await sleep(20_000)) {
        for (const { id, state } of fleet.instances) if (state === "InService") admitted.add(id);
        // Nothing can save the workers that a rollout has replaced before it could see a failure.
        if (has("late failures") && !kubernetes.leases.has("palisade-rollout"))
          floor = Math.min(floor, countOriginal());
        if (fleet.instances.filter(({ id, group }) => isCounted(group) && isAlive(id)).length < floor)
          problems.add("less than half of the pool stayed Ready");
      }
    })();

    const isDone = () => fleet.instances.every(({ id, isOld }) => !isOld && isReady(id));
    const up = async (isRepeated = false) => {
      const result = await runUp(rollout);
      const serving = fleet.instances.filter(({ state }) => state === "InService");
      // A run without a rollout passes although a few workers are dead, which is a job for healing.
      const isFine = isRepeated
        ? serving.every(({ isOld }) => !isOld) && 2 * serving.filter(({ id }) => isReady(id)).length >= serving.length
        : serving.every(({ id }) => isReady(id)) && fleet.instances.every(({ isOld }) => !isOld);
      // `up` only warns if it can't ask the function after a rollout.
      if (result.code === 0 && !isFine && !(isRepeated && result.message.includes("can't be checked")))
        problems.add("up exited with 0 too early");
      if (result.code > 1) problems.add(`up exited with ${result.code}`);
      return result;
    };
    const deploy = async (): Promise<void> => {
      if (!(await fleet.deploy())) problems.add("Pulumi could not cancel a refresh");
    };
    let result = await up();
    for (let changes = pick(0, 3); changes > 0 && result.message.includes("has stopped the rollout"); changes--) {
      await sleep(pick(4, 20) * MINUTE);
      const before = countOriginal();
      await deploy();
      // Somebody stops waiting for one change, and deploys the next.
      if (pick(0, 3) === 0) await sleep(pick(1, 5) * MINUTE).then(deploy);
      result = await up();
      if (countOriginal() < before || countSmall() < smallSize)
        problems.add("a change during the stop cost healthy workers");
    }
    if (pick(0, 1) === 1) await up(true);
    await faults;
    await sleep(30 * MINUTE);

    result = await up(true);
    for (let cures = 0; result.code !== 0 && cures < MOST_CURES; cures++) {
      const isReverted = lastBadVersion === Infinity && /revert/i.test(result.message);
      if (isReverted) {
        lastBadVersion = fleet.groups[0]?.version ?? 0;
        await deploy();
      } else {
        if (result.message.includes("repair or terminate"))
          for (const { id } of [...fleet.instances]) if (!isReady(id)) fleet.markUnhealthy(id);
        runPrintedCommands(rollout, result.message);
      }
      result = await up(!isReverted);
      if (isReverted && result.code !== 0) problems.add(`the revert failed: ${result.message}`);
    }
    await sleep(20 * MINUTE);
    if (result.code !== 0 || !isDone()) problems.add(`the cure left a worker outdated or NotReady: ${result.message}`);
    hasEnded = true;
    rollout.end();
  };
  const { fleet, alarmAt = Infinity } = await SimulatedRollout.run({ ...options, meanwhile, minutes: 24 * 60 });
  const { firstKillAt = Infinity } = fleet.kubernetes;
  if (firstKillAt < alarmAt) problems.add("a running pod was killed before an alarm");
  // After an alarm, the launch lifecycle hook may time out for a new worker that already has pods.
  if (fleet.kubernetes.killedNodes.some((id) => admitted.has(id))) problems.add("a serving worker's pod was killed");
  if (!hasEnded) problems.add("up did not end");
  expect([...problems]).toEqual([]);
});
