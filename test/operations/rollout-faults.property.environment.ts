/** Combines two faults in a rollout, with the real `reconcile` code and the real wait of `up` on simulated groups. */
import { MINUTE, sleep } from "./simulated-clock";
import type { Application } from "./simulated-kubernetes";
import { type RolloutOptions, SimulatedRollout } from "./simulated-rollout";
import { runUp } from "./simulated-up";

const SEED = Number(process.env["PALISADE_SEED"] ?? 1);
const RUNS = Number(process.env["PALISADE_RUNS"] ?? 1);
const LOST_ZONE = "b";

interface Scene {
  readonly rollout: SimulatedRollout;
  readonly database: Application;
  /** Returns a whole number between two others. */
  pick(least: number, most: number): number;
  /** Sets the condition of the selected nodes, and of those that join until the returned function is called. */
  spread(condition: "cut off" | "dead", isSelected: (zone: string) => boolean): () => void;
  /** The listeners for new nodes. */
  readonly onJoin: Set<(name: string, zone: string) => void>;
}

/** Each fault begins in the first quarter of an hour, when the first batches are under way. */
const FAULTS: Record<string, (scene: Scene) => Promise<void>> = {
  "failing successors": async ({ rollout: { fleet }, pick, onJoin }) => {
    const lifetime = pick(30, 240) * 1000;
    onJoin.add(async (name) => {
      while (fleet.instances.some(({ id, state }) => id === name && state === "Pending:Wait")) await sleep(10_000);
      await sleep(lifetime);
      fleet.kubernetes.setCondition(name, "dead");
    });
  },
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
  "a lost zone": async ({ pick, spread }) => {
    await sleep(pick(60, 900) * 1000);
    spread("dead", (zone) => zone === LOST_ZONE);
  },
};

const NAMES = Object.keys(FAULTS);
const PAIRS = NAMES.flatMap((first, index) => NAMES.slice(index + 1).map((second) => [first, second] as const));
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
  const size = pick(24, 36);
  // A tight budget would stop a rollout of failing successors by accident.
  const database = { name: "db", replicas: 12, maxUnavailable: pick(0, 2) === 0 ? 2 : 12 };
  const options: RolloutOptions = {
    seed,
    pools: [{ name: "general", size, surge: [undefined, 10, 25, 25][pick(0, 3)] }],
    applications: [database, { name: "free", replicas: 2 * size }],
    // With one zone, kubelets that lose the API look like a lost zone, which is a stated limit.
    ...(!/zone|kubelets/.test(first + second) && pick(0, 1) === 1 && { zones: ["a"] }),
    waitsForHook: pick(0, 1) === 1,
    displacesAfterCancel: pick(0, 1) === 1,
    hasFaults: [first, second].includes("a crashed function"),
  };
  const problems = new Set<string>();
  let hasEnded = false;
  const meanwhile = async (rollout: SimulatedRollout): Promise<void> => {
    const { fleet } = rollout;
    const { kubernetes } = fleet;
    const onJoin: Scene["onJoin"] = new Set();
    fleet.onJoin = ({ id, group }) => {
      for (const listener of onJoin) listener(id, group.zone);
    };
    const spread: Scene["spread"] = (condition, isSelected) => {
      const apply = (name: string, zone: string) => isSelected(zone) && kubernetes.setCondition(name, condition);
      for (const { name, zone } of kubernetes.nodes.values()) apply(name, zone);
      onJoin.add(apply);
      return () => onJoin.delete(apply);
    };
    const faults = [first, second].map((name) => FAULTS[name]?.({ rollout, database, pick, spread, onJoin }));
    // Neither a lost zone nor kubelets that are cut off are the rollout's doing.
    const isCounted = ({ zone }: { zone: string }) => zone !== LOST_ZONE || ![first, second].includes("a lost zone");
    const half = fleet.groups.filter(isCounted).reduce((sum, group) => sum + group.size, 0) / 2;
    void (async () => {
      for (; ; await sleep(20_000)) {
        const nodes = [...kubernetes.nodes.values()].filter(isCounted);
        if (nodes.filter(({ notReadySince, isCutOff }) => !notReadySince || isCutOff).length < half)
          problems.add("less than half of the pool stayed Ready");
      }
    })();
    const { code } = await runUp(rollout);
    const isDone = fleet.instances.every(({ id, isOld }) => !isOld && !kubernetes.nodes.get(id)?.notReadySince);
    if (code === 0 && !isDone) problems.add("up exited with 0 too early");
    if (code > 1) problems.add(`up exited with ${code}`);
    await Promise.all(faults);
    await sleep(20 * MINUTE);
    hasEnded = true;
    rollout.end();
  };
  const { fleet, alarmAt = Infinity } = await SimulatedRollout.run({ ...options, meanwhile, minutes: 8 * 60 });
  if ((fleet.kubernetes.firstKillAt ?? Infinity) < alarmAt) problems.add("a running pod was killed before an alarm");
  if (!hasEnded) problems.add("up did not end");
  expect([...problems]).toEqual([]);
});
