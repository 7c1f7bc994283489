/** Workers whose group is about to terminate them: real nodes, with real pods on them. Auto Scaling is a mock. */
import { setTimeout as sleep } from "node:timers/promises";
import { DRAINING_SINCE_ANNOTATION, WAITING_SINCE_ANNOTATION } from "../../../operations/kubernetes/drain";
import type { RolloutReport } from "../../../operations/reconcile/rollout";
import { BUSYBOX } from "../../rigs/lab/images";
import type { LabCluster } from "../../rigs/lab/lab-cluster";
import { freeAddress, prefixOf } from "../../rigs/lab/planned-cluster";
import { until } from "../../rigs/lab/until";
import { CalledFunction } from "./called-function";
import { stagingCluster, stagingPlan } from "./staging";

const WORKER = "worker-general";

let cluster: LabCluster;
let called: CalledFunction;

beforeAll(async () => {
  cluster = await stagingCluster("drain", 1);
  await cluster.launch(WORKER);
  called = await CalledFunction.of(cluster, "a");
});
afterAll(async () => {
  await called?.stop();
  await cluster?.lab.stop();
});

interface ListedObject {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly nodeName?: string; readonly unschedulable?: boolean };
  readonly status: { readonly phase?: string };
}

async function listWithKubectl(...args: readonly string[]): Promise<readonly ListedObject[]> {
  const { stdout } = await cluster.kubectl(["get", ...args, "--output=json"]);
  return (JSON.parse(stdout) as { readonly items: readonly ListedObject[] }).items;
}

async function worker(): Promise<ListedObject | undefined> {
  return (await listWithKubectl("nodes", "--selector=!node-role.kubernetes.io/control-plane"))[0];
}

async function hasPod(): Promise<boolean> {
  const name = (await worker())?.metadata.name;
  return (await listWithKubectl("pods")).some(
    ({ spec, status }) => spec.nodeName === name && status.phase === "Running",
  );
}

/** Creates a Deployment that has at most one pod on each node. */
async function deploy(app: string, replicas: number): Promise<void> {
  const labels = { app };
  const selector = { matchLabels: labels };
  const container = { name: "main", image: BUSYBOX, command: ["/bin/busybox", "sleep", "3600"] };
  const apart = [{ labelSelector: selector, topologyKey: "kubernetes.io/hostname" }];
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } };
  const spec = { containers: [container], affinity, terminationGracePeriodSeconds: 1 };
  const deployment = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: app },
    spec: { replicas, selector, template: { metadata: { labels }, spec } },
  };
  await cluster.kubectl(["create", "--filename", "-"], { input: JSON.stringify(deployment) });
}

beforeAll(async () => {
  expect(await until(async () => (await worker()) !== undefined, 180, 1)).toBe(true);
  await deploy("one", 1);
  await cluster.kubectl(["create", "poddisruptionbudget", "one", "--selector=app=one", "--min-available=1"]);
  // Kubernetes' controllers start later than the API.
  expect(await until(hasPod, 180, 1)).toBe(true);
});

/** Returns the metric and the errors of one scheduled pass. */
async function pass(): Promise<unknown> {
  const resources = ["arn:aws:events:eu-central-1:111122223333:rule/palisade-staging-reconcile-drains"];
  const { log, error } = await called.run({ source: "aws.events", resources, detail: {} });
  expect(error).toBeUndefined();
  return JSON.parse(log.findLast((line) => line.includes("BlockedDrains")) ?? "{}");
}

const LEASE = ["--namespace=kube-system", "lease", "palisade-drain"];

async function backdateProgress(): Promise<void> {
  const renewTime = new Date(Date.now() - 31 * 60_000).toISOString().replace("Z", "000Z");
  await cluster.kubectl(["patch", ...LEASE, "--type=merge", `--patch=${JSON.stringify({ spec: { renewTime } })}`]);
}

test("stays, with a longer hook, while a disruption budget needs its pod", async () => {
  called.leaving.push(cluster.lab.nodes[WORKER]?.instance ?? "");
  expect(await pass()).toMatchObject({ BlockedDrains: 0, errors: [] });
  expect(called.scaling.splice(0)).toEqual(["RecordLifecycleActionHeartbeat"]);
  expect(await worker()).toMatchObject({
    metadata: {
      annotations: { [DRAINING_SINCE_ANNOTATION]: expect.any(String), [WAITING_SINCE_ANNOTATION]: expect.any(String) },
    },
    spec: { unschedulable: true },
  });
});

test("after 30 minutes the refresh is cancelled and the alarm fires, and the pod still runs", async () => {
  // This pass records that the node's other pods have left.
  await pass();
  called.scaling.length = 0;
  await backdateProgress();
  expect(await pass()).toMatchObject({ BlockedDrains: 1, errors: [expect.stringContaining("the pods default/one-")] });
  expect(called.scaling.splice(0)).toEqual(["RecordLifecycleActionHeartbeat", "CancelInstanceRefresh"]);
  expect(await hasPod()).toBe(true);
});

test("a second budget on the pod is named as the cause", async () => {
  await cluster.kubectl(["create", "poddisruptionbudget", "two", "--selector=app=one", "--max-unavailable=1"]);
  const result = await pass().finally(() => cluster.kubectl(["delete", "poddisruptionbudget", "two"]));
  const cause = expect.stringMatching(/cannot evict default\/one-.*more than one PodDisruptionBudget selects it/);
  expect(result).toMatchObject({ errors: expect.arrayContaining([cause]) });
  expect(await hasPod()).toBe(true);
});

test("may go when its pods have left", async () => {
  await cluster.kubectl(["delete", "poddisruptionbudget", "one"]);
  await pass();
  expect(called.released).toEqual(called.leaving);
  expect(await hasPod()).toBe(false);
  expect(await pass()).toMatchObject({ BlockedDrains: 0 });
});

describe("a batch of two workers, with a budget that allows one disruption across them", () => {
  async function launch(name: string, index: number): Promise<string> {
    const plan = stagingPlan(1);
    const planned = cluster.planned.nodes.find((node) => node.name === WORKER);
    if (planned === undefined) throw new Error(`the cluster has no node ${WORKER}`);
    const address = `${freeAddress(plan, "worker", index)}/${prefixOf(plan, "worker")}`;
    await cluster.lab.startNode({ ...planned, name, address });
    return cluster.lab.nodes[name]?.instance ?? "";
  }

  async function countRunning(app: string): Promise<number> {
    return (await listWithKubectl("pods", `--selector=app=${app}`, "--field-selector=status.phase=Running")).length;
  }

  beforeAll(async () => {
    await cluster.kubectl(["delete", "deployment", "one"]);
    await cluster.lab.terminate(WORKER);
    await cluster.kubectl(["delete", "node", (await worker())?.metadata.name ?? ""]);
    const batch = [await launch("worker-first", 5), await launch("worker-second", 6)];
    await deploy("budgeted", 2);
    await deploy("free", 2);
    await cluster.kubectl(["create", "poddisruptionbudget", "one", "--selector=app=budgeted", "--max-unavailable=1"]);
    const isRunning = async () => (await countRunning("budgeted")) + (await countRunning("free")) === 4;
    expect(await until(isRunning, 300, 1)).toBe(true);
    called.surge = 25;
    called.leaving.splice(0, Infinity, ...batch);
    called.released.length = 0;
    called.scaling.length = 0;
  });

  test("both lose pods in one pass, and the budget keeps one of them", async () => {
    expect(await pass()).toMatchObject({ BlockedDrains: 0, errors: [] });
    expect([await countRunning("free"), await countRunning("budgeted")]).toEqual([0, 1]);
    expect(called.released).toHaveLength(1);
    const { stdout } = await cluster.kubectl(["get", ...LEASE, "--output=jsonpath={.spec.holderIdentity}"]);
    expect(stdout).toBe("eu-central-1a");
  });

  test("it is blocked only when no pod has left for 30 minutes", async () => {
    await backdateProgress();
    expect(await pass()).toMatchObject({ BlockedDrains: 0, errors: [] });
    expect(called.scaling.splice(0)).not.toContain("CancelInstanceRefresh");
    await backdateProgress();
    expect(await pass()).toMatchObject({ BlockedDrains: 1, errors: [expect.stringContaining("default/budgeted-")] });
    expect(called.scaling.splice(0)).toContain("CancelInstanceRefresh");
    expect(await countRunning("budgeted")).toBe(1);
  });

  test("the second may go when the first one's pod runs on a new worker", async () => {
    await launch("worker-new", 7);
    expect(await until(async () => (await countRunning("budgeted")) === 2, 300, 1)).toBe(true);
    await pass();
    expect(new Set(called.released)).toEqual(new Set(called.leaving));
    expect(await countRunning("budgeted")).toBe(1);
  });

  test("if two successors fail, the rollout stops, and the old worker keeps its pods also during the next version's trial", async () => {
    const successors = called.leaving.splice(0, Infinity, cluster.lab.nodes["worker-new"]?.instance ?? "");
    called.rollout = { version: 2, successors };
    called.released.length = 0;
    for (const name of ["worker-first", "worker-second"]) await cluster.lab.stopKubelet(name);
    const readReport = async () => (await called.run({ request: "rollout" })).answer as RolloutReport;
    expect(await until(async () => (await readReport()).unready.length === 2, 240, 5)).toBe(true);
    await sleep(60_000);

    expect(await pass()).toMatchObject({ errors: [expect.stringContaining(successors[0] ?? "")] });
    expect(await readReport()).toMatchObject({ departing: 1, stop: expect.stringContaining(successors[1] ?? "") });
    expect(called.scaling.splice(0)).toContain("CancelInstanceRefresh");
    // The stop outlasts its evidence.
    called.rollout = { version: 2, successors: [] };
    expect(await pass()).toMatchObject({ errors: [expect.stringContaining("has stopped the rollout")] });
    expect([await countRunning("free"), called.released]).toEqual([1, []]);

    called.rollout = { version: 3, successors: [] };
    expect(await pass()).toMatchObject({ BlockedDrains: 0, errors: [] });
    expect([(await readReport()).trialMinutes, await countRunning("free")]).toEqual([expect.any(Number), 1]);

    // Only the record holds the worker. rollout-stop.environment.ts has the end of the trial, which takes too long here.
    await cluster.kubectl(["delete", "lease", "palisade-rollout", "--namespace=kube-system"]);
    expect(await pass()).toMatchObject({ BlockedDrains: 0, errors: [] });
    expect(await countRunning("free")).toBe(0);
  });
});
