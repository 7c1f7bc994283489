/** What a failover waits for, given how many ready pods the backup had. The standby's API is in memory. */
import { Writer } from "protobufjs";
import type { Plan } from "../../model/plan";
import { readFailoverObjectsFromBackup } from "../../operations/failover/contents";
import { type FailoverOperations, isFailoverUnfinished, planFailover } from "../../operations/failover/failover";
import { prepareFailover } from "../../operations/failover/preparation";
import { writeFailoverRecord } from "../../operations/failover/record";
import { inspectStandby } from "../../operations/failover/standby-state";
import { findKubernetesObject, listKubernetesObjectPages } from "../../operations/kubernetes/api";
import { KubernetesObjectClient } from "../../operations/kubernetes/objects";
import { convertToCel, evaluateCelExpression } from "../../policy/admission/cel";
import { prodConfig } from "../support/model/environments";
import { buildNewVolumes, buildPvc, buildVolume, MemoryCluster, storeObjects } from "./memory-cluster";

jest.mock("../../operations/kubernetes/api", () => ({
  ...jest.requireActual("../../operations/kubernetes/api"),
  findKubernetesObject: jest.fn(),
  sendKubernetesRequest: jest.fn(),
  listKubernetesObjectPages: jest.fn(),
}));

interface TestObject {
  readonly kind: string;
  readonly metadata: object;
}

/** Builds a workload, such as "Deployment shop/web", and its pods. An operator's "Cluster" has only the pods. */
function build(title: string, ready: number, desired: number, podSpec: object = {}): readonly TestObject[] {
  const [kind = "", namespace, name] = title.split(/[ /]/);
  const owner = kind === "Deployment" ? { kind: "ReplicaSet", name: `${name}-5f7d` } : { kind, name };
  const spec = { restartPolicy: "Always", ...podSpec };
  const pods = Array.from({ length: desired }, (_, index) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      namespace,
      name: `${owner.name}-${index}`,
      labels: kind === "Deployment" ? { "pod-template-hash": "5f7d" } : {},
      ownerReferences: [{ ...owner, controller: true }],
    },
    spec,
    status: { phase: "Running", conditions: [{ type: "Ready", status: index < ready ? "True" : "False" }] },
  }));
  const controller = {
    apiVersion: "apps/v1",
    kind,
    metadata: { namespace, name },
    spec: { template: { spec }, ...(kind !== "DaemonSet" && { replicas: desired }) },
    status: kind === "DaemonSet" ? { numberReady: ready, desiredNumberScheduled: desired } : { readyReplicas: ready },
  };
  return kind === "Cluster" ? pods : [controller, ...pods];
}

const WITH_PVC = { volumes: [{ persistentVolumeClaim: { claimName: "data" } }] };
const HEALTHY = [...build("Deployment blog/web", 1, 1), ...build("Deployment blog/api", 1, 1)];
let memory: MemoryCluster;
let live: readonly TestObject[];
let reports: string[];

beforeEach(() => {
  jest.useFakeTimers({ advanceTimers: true, now: new Date("2027-01-01T00:00:00Z") });
  memory = new MemoryCluster();
  reports = [];
  const select = (resource: string) => live.filter(({ kind }) => `${kind.toLowerCase()}s` === resource);
  const find = jest.mocked(findKubernetesObject).getMockImplementation();
  jest.mocked(findKubernetesObject).mockImplementation(async (api, path) => {
    const resource = /^\/apis\/[^/]+\/v\w+\/(\w+)\?limit/.exec(path)?.[1];
    return resource === undefined ? await find?.(api, path) : { items: select(resource) };
  });
  // Each look at the pods takes so long that the wait ends after it.
  jest.mocked(listKubernetesObjectPages).mockImplementation(async function* () {
    jest.setSystemTime(Date.now() + 16 * 60_000);
    yield { items: select("pods"), next: "" };
  });
});
afterEach(() => jest.useRealTimers());

async function failOver(saved: readonly TestObject[], running: readonly TestObject[], newPvc: readonly string[] = []) {
  live = running;
  let hasWrittenDns = false;
  const operations: FailoverOperations = {
    config: { ...prodConfig, standby: { stage: "workloads" } },
    plan: { account: {}, gateways: [], loadBalancers: [] } as unknown as Plan,
    cluster: new KubernetesObjectClient(memory.deployed),
    deploy: async (stage) => {
      hasWrittenDns ||= stage === "active";
    },
    createVolumes: async (restores) => buildNewVolumes(restores),
    report: (text) => reports.push(text),
  };
  const { config, cluster } = operations;
  const contents = await readFailoverObjectsFromBackup(storeObjects(buildPvc(), buildVolume(), ...saved), undefined);
  const primary = {
    readBackup: async () => ({ id: "1", description: "", contents }),
    chooseSources: async () => ({ restores: [], situation: [] }),
  };
  const restoration = await prepareFailover(config, await inspectStandby(config, cluster), primary, {});
  const { situation, steps, notes = [] } = planFailover(operations, restoration, { newPvc });
  const failures: string[] = [];
  try {
    for (const { run } of steps) await run((problem) => failures.push(problem));
  } catch (error) {
    expect(String(error)).toContain("are missing or not ready");
  }
  return { hasWrittenDns, failures, prompt: situation.join("\n"), afterwards: notes.join("\n") };
}

function isRejected(namespace: string, name = "new"): boolean {
  const [policy] = memory.list("/validatingadmissionpolicies");
  if (policy === undefined) return false;
  const request = convertToCel({ namespace, name }, "request");
  return policy.spec.matchConditions.every(({ expression }: { readonly expression: string }) => {
    const result = evaluateCelExpression(expression, { request });
    expect(result).toEqual({ value: expect.any(Boolean) });
    return "value" in result && result.value === true;
  });
}

describe.each(["Deployment", "StatefulSet", "DaemonSet", "Cluster"])("a %s", (kind) => {
  const title = `${kind} shop/app`;

  test.each([
    ["none of 1", "none of 1", true, [0, 1], [0, 1]],
    ["2 of 3", "2 of 3", true, [2, 3], [2, 3]],
    ["2 of 3", "1 of 3", false, [2, 3], [1, 3]],
    ["1 of 1", "none of 1", false, [1, 1], [0, 1]],
    ["9 of 9", "2 of 2", true, [9, 9], [2, 2]],
    ["2 of 2", "2 of 9", true, [2, 2], [2, 9]],
    ["none of 0", "none of 1", false, [0, 0], [0, 1]],
  ] as const)("that had %s pods ready, and has %s, gets requests: %s", async (_, __, isReady, before, after) => {
    const { hasWrittenDns, failures, prompt } = await failOver(
      [...HEALTHY, ...build(title, before[0], before[1])],
      [...HEALTHY, ...build(title, after[0], after[1])],
    );
    expect([hasWrittenDns, failures.length === 0, isRejected("shop")]).toEqual([isReady, isReady, !isReady]);
    expect(prompt.includes(`NOT AWAITED: ${title}`)).toBe(before[0] === 0 && before[1] > 0);
  });
});

test("names a Deployment that could create no pod", async () => {
  const objects = [...HEALTHY, ...build("Deployment shop/app", 0, 1).slice(0, 1)];
  expect(await failOver(objects, objects)).toMatchObject({
    hasWrittenDns: true,
    prompt: expect.stringContaining("NOT AWAITED: Deployment shop/app"),
  });
});

test("names --ignore-unready in the first line of the wait", async () => {
  await failOver(HEALTHY, build("Deployment blog/web", 0, 1));
  expect(reports).toEqual([expect.stringMatching(/^waiting.*--ignore-unready.*blog\/web has 0 of 1/)]);
});

test("waits for every pod, and says so, if the backup was taken after the workers were gone", async () => {
  const tolerations = [{ key: "node-role.kubernetes.io/control-plane" }];
  const objects = [
    ...["a", "b", "c"].flatMap((name) => build(`DaemonSet monitoring/${name}`, 3, 3)),
    ...["a", "b", "c"].flatMap((name) => build(`Deployment operators/${name}`, 1, 1, { tolerations })),
    ...build("Deployment blog/web", 0, 2),
    ...build("Deployment blog/held", 1, 2),
    ...build("StatefulSet shop/db", 0, 1),
  ];
  const { hasWrittenDns, failures, prompt } = await failOver(objects, objects);
  expect(hasWrittenDns).toBe(false);
  expect(failures).toContain("Deployment blog/held has 1 of 2 pods ready");
  expect(prompt).toMatch(/Most workloads had no ready pod.*waits for all/);
  expect(prompt).not.toContain("NOT AWAITED");
});

describe("a workload with PVCs that had no ready pod", () => {
  const objects = [...HEALTHY, ...build("StatefulSet shop/db", 0, 1, WITH_PVC)];

  test("leaves the guard in its namespace only, and the failover finished", async () => {
    const { hasWrittenDns, failures, prompt, afterwards } = await failOver(objects, objects, ["shop/named"]);
    expect([hasWrittenDns, failures]).toEqual([true, []]);
    expect([isRejected("shop"), isRejected("shop", "named"), isRejected("blog")]).toEqual([true, false, false]);
    expect(await isFailoverUnfinished(new KubernetesObjectClient(memory.deployed))).toBe(false);
    expect(prompt).toContain("New PVCs stay rejected in shop");
    expect(afterwards).toMatch(/STILL REJECTED IN shop.*kubectl delete validatingadmissionpolicybinding/s);
  });

  test("has the guard everywhere again while a later run waits", async () => {
    await failOver(objects, objects);
    await failOver(objects, build("Deployment blog/web", 0, 1));
    expect(isRejected("blog")).toBe(true);
    expect(await isFailoverUnfinished(new KubernetesObjectClient(memory.deployed))).toBe(true);
  });

  test("is not awaited in a failover that 0.6.0 began", async () => {
    const started = new Date().toISOString();
    const record = { kind: "failover", started, backup: "1", sources: {}, kept: {}, isFinished: false } as const;
    await writeFailoverRecord(new KubernetesObjectClient(memory.deployed), record);
    expect(await failOver(objects, objects)).toMatchObject({
      hasWrittenDns: true,
      prompt: expect.stringContaining("This continues"),
    });
  });
});

test.each([
  { kind: "HelmRelease", metadata: { namespace: "shop", name: "all" }, spec: {} },
  { kind: "Kustomization", metadata: { namespace: "shop", name: "all" }, spec: {} },
  { kind: "Application", metadata: { namespace: "argocd", name: "all" }, spec: { destination: { namespace: "shop" } } },
])("keeps the guard and the DNS records while a $kind is unready, even beside a broken workload", async (deployer) => {
  const saved = [...HEALTHY, ...build("Deployment shop/broken", 0, 1), ...build("StatefulSet shop/db", 1, 1)];
  const { hasWrittenDns, failures } = await failOver(saved, [...saved, deployer]);
  expect([hasWrittenDns, isRejected("shop")]).toEqual([false, true]);
  expect(failures).toEqual([expect.stringContaining(`${deployer.kind} ${deployer.metadata.namespace}/all is not`)]);
  expect(await isFailoverUnfinished(new KubernetesObjectClient(memory.deployed))).toBe(true);
});

describe("a Kustomization that has applied everything, and failed its health check,", () => {
  const buildFailed = (kind: string, reason: string) => ({
    kind,
    metadata: { namespace: "shop", name: "all" },
    spec: {},
    status: { conditions: [{ type: "Ready", status: "False", reason }] },
  });
  const unhealthy = buildFailed("Kustomization", "HealthCheckFailed");
  const [broken, web] = [build("Deployment shop/broken", 0, 1), build("Deployment shop/web", 1, 1)];
  const writesDns = async (running: readonly TestObject[]) =>
    (await failOver([...HEALTHY, ...broken, ...web], [...HEALTHY, ...running])).hasWrittenDns;

  test("is not awaited beside a workload that was broken already", async () => {
    expect(await writesDns([unhealthy, ...broken, ...web])).toBe(true);
  });

  test.each([
    ["a workload of the backup is missing", [unhealthy, ...broken]],
    ["no broken workload explains it", [unhealthy, ...build("Deployment shop/broken", 1, 1), ...web]],
    ["a HelmRelease is unready", [unhealthy, buildFailed("HelmRelease", "HealthCheckFailed"), ...broken, ...web]],
    ["another one failed to apply", [unhealthy, buildFailed("Kustomization", "BuildFailed"), ...broken, ...web]],
  ])("is awaited if %s", async (_, running) => {
    expect(await writesDns(running)).toBe(false);
  });
});

test("reads the readiness of pods that etcd stores as protobuf", async () => {
  const encode = (...fields: readonly (readonly [id: number, value: string | Uint8Array])[]): Uint8Array =>
    fields
      .reduce((writer, [id, value]) => writer.uint32(id * 8 + 2).bytes(Buffer.from(value)), Writer.create())
      .finish();
  const store = (name: string, isReady: string): [string, Buffer] => {
    const conditions = encode([2, encode([1, "Initialized"], [2, "True"])], [2, encode([1, "Ready"], [2, isReady])]);
    const pod = encode([1, encode([1, name], [3, "shop"])], [2, encode([3, "Always"])], [3, conditions]);
    const envelope = encode([1, encode([1, "v1"], [2, "Pod"])], [2, pod]);
    return [`/registry/pods/shop/${name}`, Buffer.concat([Buffer.from("k8s\0"), envelope])];
  };
  const entries = [store("up", "True"), store("down", "False")];
  const readValues = async (isWanted: (key: string) => boolean) => new Map(entries.filter(([key]) => isWanted(key)));
  expect((await readFailoverObjectsFromBackup({ readValues }, undefined)).workloads).toMatchObject([
    { title: "Pod shop/up", ready: 1 },
    { title: "Pod shop/down", ready: 0 },
  ]);
});
