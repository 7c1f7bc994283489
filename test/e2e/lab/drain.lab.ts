/** A worker whose group is about to terminate it: a real node, with a real pod on it. */
import { DRAINING_SINCE_ANNOTATION } from "../../../operations/kubernetes/drain";
import { BUSYBOX } from "../../rigs/lab/images";
import type { LabCluster } from "../../rigs/lab/lab-cluster";
import { until } from "../../rigs/lab/until";
import { CalledFunction } from "./called-function";
import { stagingCluster } from "./staging";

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

beforeAll(async () => {
  expect(await until(async () => (await worker()) !== undefined, 180, 1)).toBe(true);
  const labels = { app: "one" };
  const container = { name: "main", image: BUSYBOX, command: ["/bin/busybox", "sleep", "3600"] };
  const spec = { containers: [container], terminationGracePeriodSeconds: 1 };
  const deployment = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "one" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
  await cluster.kubectl(["create", "--filename", "-"], { input: JSON.stringify(deployment) });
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

test("stays, with a longer hook, while a disruption budget needs its pod", async () => {
  called.leaving.push(cluster.lab.nodes[WORKER]?.instance ?? "");
  expect(await pass()).toMatchObject({ BlockedDrains: 0, errors: [] });
  expect(called.scaling.splice(0)).toEqual(["RecordLifecycleActionHeartbeat"]);
  expect(await worker()).toMatchObject({
    metadata: { annotations: { [DRAINING_SINCE_ANNOTATION]: expect.any(String) } },
    spec: { unschedulable: true },
  });
});

test("after 30 minutes the refresh is cancelled and the alarm fires, and the pod still runs", async () => {
  const since = new Date(Date.now() - 31 * 60_000).toISOString();
  const name = (await worker())?.metadata.name ?? "";
  await cluster.kubectl(["annotate", "node", name, "--overwrite", `${DRAINING_SINCE_ANNOTATION}=${since}`]);
  expect(await pass()).toMatchObject({ BlockedDrains: 1, errors: [expect.stringContaining("the pods default/one-")] });
  expect(called.scaling.splice(0)).toEqual(["RecordLifecycleActionHeartbeat", "CancelInstanceRefresh"]);
  expect(await hasPod()).toBe(true);
});

test("may go when its pods have left", async () => {
  await cluster.kubectl(["delete", "poddisruptionbudget", "one"]);
  await pass();
  expect(called.released).toEqual(called.leaving);
  expect(await hasPod()).toBe(false);
  expect(await pass()).toMatchObject({ BlockedDrains: 0 });
});
