import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import { findKubernetesObject, listKubernetesNodes } from "../../operations/kubernetes/api";
import type { TargetGroupHealth } from "../../operations/reconcile/cloud";
import { ClusterSession, type ReconcileDependencies } from "../../operations/reconcile/session";
import {
  completeLaunchHooksOfReadyWorkers,
  completeLaunchHookWhenReady,
} from "../../operations/reconcile/worker-arrival";
import { createWorkerGroupsClient } from "../../operations/reconcile/worker-groups";

jest.mock("../../operations/reconcile/session", () => ({ ClusterSession: { open: jest.fn() } }));
jest.mock("../../operations/kubernetes/api", () => ({
  ...jest.requireActual("../../operations/kubernetes/api"),
  findKubernetesObject: jest.fn(),
  listKubernetesNodes: jest.fn(),
}));
jest.mock("node:timers/promises", () => ({ setTimeout: jest.fn() }));
jest.mock("../../operations/reconcile/worker-groups", () => ({
  ...jest.requireActual("../../operations/reconcile/worker-groups"),
  createWorkerGroupsClient: jest.fn(),
}));

type Gateways = Readonly<Record<string, TargetGroupHealth["states"]>>;
type Fault = "not Ready" | "just Ready" | "new agent" | "tainted" | "terminating" | "denied" | "none";

const TARGET = { region: "eu-central-1" } as ClusterTarget;
const SERVING = { old: "healthy" };

/** The worker "new" is a gateway node, and "plain" is in another pool. */
function arrange(gateways: Gateways, fault: Fault): [string[], ReconcileDependencies] {
  const calls: string[] = [];
  const record = async (call: string): Promise<void> => void calls.push(call);
  const ids = ["new", "plain"];
  const cloud: Partial<ReconcileDependencies["cloud"]> = {
    workers: async (only) => (only ? [only] : ids).map((id) => ({ id, address: id, group: id, launched: new Date() })),
    admit: ({ id }) => record(`admit ${id}`),
  };
  const dependencies = { cloud, log: jest.fn() } as unknown as ReconcileDependencies;
  jest
    .mocked(ClusterSession.open)
    .mockResolvedValue({ cloud, log: dependencies.log, readyKubernetes: async () => ({}) } as ClusterSession);
  const date = (recent: Fault): string => new Date(Date.now() - (fault === recent ? 30_000 : 61_000)).toISOString();
  const nodes = ids.map((name) => ({
    metadata: { name, creationTimestamp: "" },
    spec: { taints: fault === "tainted" ? [{ key: "node.cilium.io/agent-not-ready" }] : [] },
    status: {
      addresses: [{ type: "InternalIP", address: name }],
      conditions: [
        {
          type: "Ready",
          status: fault === "not Ready" && name === "new" ? "False" : "True",
          lastTransitionTime: date("just Ready"),
        },
        { type: "NetworkUnavailable", status: "False", lastTransitionTime: date("new agent") },
      ],
    },
  }));
  jest.mocked(listKubernetesNodes).mockReset().mockResolvedValue(nodes);
  jest.mocked(findKubernetesObject).mockImplementation(async (_, path) => {
    const numberReady = nodes.filter(({ metadata }) => "annotations" in metadata).length;
    if (path.endsWith("/daemonsets/ebs-csi-node")) return { status: { numberReady } };
    return nodes.find(({ metadata }) => path === `/api/v1/nodes/ip-${metadata.name}.eu-central-1.compute.internal`);
  });
  jest.mocked(createWorkerGroupsClient).mockReturnValue({
    list: async () =>
      ids.map((name) => ({
        name,
        pool: name,
        zone: "a",
        desiredCapacity: 1,
        isSuspended: false,
        version: "1",
        outdated: [],
        inService: [],
        departing: [],
        isRemoved: false,
        leaving: [],
        arriving: fault === "terminating" ? [] : [name],
        targetGroupArns: name === "new" ? ["a", "b"] : [],
      })),
    gateways: {
      list: async (arns) =>
        Object.entries(gateways).flatMap(([arn, states]) => (arns?.includes(arn) ? { arn, states } : [])),
      register: (arn) => (fault === "denied" ? Promise.reject(new Error("denied")) : record(`register in ${arn}`)),
      deregister: jest.fn(),
    },
    extendHook: jest.fn(),
    cancelRefresh: jest.fn(),
    readRefresh: jest.fn(),
    markUnhealthy: jest.fn(),
  });
  return [calls, dependencies];
}

// biome-ignore format: a table
test.each<[string, Gateways, Fault, string[]]>([
  ["is registered with both gateways, and waits", { a: SERVING, b: SERVING }, "none", ["register in a", "register in b"]],
  ["waits for its first health checks", { a: { ...SERVING, new: "initial" } }, "none", []],
  ["is admitted when healthy", { a: { ...SERVING, new: "healthy" } }, "none", ["admit new"]],
  ["waits without the routes of one gateway", { a: { ...SERVING, new: "healthy" }, b: { ...SERVING, new: "unhealthy" } }, "none", []],
  ["is admitted at once in a new cluster", { a: {} }, "just Ready", ["admit new"]],
  ["ignores a gateway without a certificate", { a: { ...SERVING, new: "healthy" }, b: { old: "unhealthy" } }, "none", ["admit new"]],
  ["ignores a target group that is not attached", { c: SERVING }, "none", ["admit new"]],
  ["is not registered before it is Ready", { a: SERVING }, "not Ready", []],
  ["warms up after it is Ready", { a: SERVING }, "just Ready", []],
  ["warms up if the old nodes serve but fail a new health check", { a: { old: "unhealthy" } }, "just Ready", []],
  ["warms up after Cilium is ready", { a: SERVING }, "new agent", []],
  ["waits for Cilium", { a: SERVING }, "tainted", []],
  ["is not registered outside the hook, where admitting does nothing", { a: SERVING }, "terminating", ["admit new"]],
  ["waits if AWS denies the registration", { a: SERVING }, "denied", []],
])("a gateway node %s", async (_, gateways, fault, expected) => {
  const [calls, dependencies] = arrange(gateways, fault);
  await completeLaunchHooksOfReadyWorkers(TARGET, dependencies);
  expect(calls).toEqual([...expected, "admit plain"]);
});

test.each([
  ["waits for the EBS plugin that other nodes have", ["plain"], 0, ["admit plain"]],
  ["is admitted with the plugin", ["new", "plain"], 0, ["admit new", "admit plain"]],
  ["waits for the plugin for five minutes at most", ["plain"], 240, ["admit new", "admit plain"]],
])("a worker %s", async (_, withPlugin, seconds, expected) => {
  const [calls, dependencies] = arrange({}, "none");
  for (const { metadata } of await listKubernetesNodes({} as never)) {
    const annotations = { "csi.volume.kubernetes.io/nodeid": '{"ebs.csi.aws.com":"i-0"}' };
    if (withPlugin.includes(metadata.name)) Object.assign(metadata, { annotations });
  }
  const clock = jest.spyOn(Date, "now").mockReturnValue(Date.now() + seconds * 1000);
  await completeLaunchHooksOfReadyWorkers(TARGET, dependencies).finally(() => clock.mockRestore());
  expect(calls).toEqual(expected);
});

test("the event of a node without routes fails, so that Lambda retries it", async () => {
  const [, dependencies] = arrange({ a: { ...SERVING, new: "unhealthy" } }, "none");
  await expect(completeLaunchHookWhenReady("new", TARGET, dependencies, 0)).rejects.toThrow("is not in service yet");
});

test("a waiting gateway node polls only its own Node and target", async () => {
  const states: Record<string, string> = { ...SERVING };
  const [calls, dependencies] = arrange({ a: states }, "just Ready");
  const client = createWorkerGroupsClient(TARGET);
  const [groups, targets] = [jest.spyOn(client, "list"), jest.spyOn(client.gateways, "list")];
  const start = Date.now();
  const clock = jest.spyOn(Date, "now").mockReturnValue(start);
  jest.mocked(sleep).mockImplementation(async () => {
    clock.mockReturnValue(Date.now() + 5_000);
    if (Date.now() >= start + 60_000) states["new"] = "healthy";
  });
  await completeLaunchHookWhenReady("new", TARGET, dependencies, 90).finally(() => clock.mockRestore());
  expect(calls).toEqual(["register in a", "admit new"]);
  expect(listKubernetesNodes).not.toHaveBeenCalled();
  // Everything is read when the node is Ready, when it is warm, and when it is healthy.
  expect(groups).toHaveBeenCalledTimes(3);
  expect(targets.mock.calls.filter(([, id]) => id === undefined)).toHaveLength(3);
});

test("an error in reading the Node is logged", async () => {
  const [, dependencies] = arrange({}, "none");
  jest.mocked(findKubernetesObject).mockRejectedValue(new Error("no answer"));
  await expect(completeLaunchHookWhenReady("new", TARGET, dependencies, 0)).rejects.toThrow("is not in service yet");
  expect(dependencies.log).toHaveBeenCalledWith({
    step: "admit",
    what: "failed",
    instance: "new",
    reason: "no answer",
  });
});
