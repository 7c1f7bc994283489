/** What `up`, `verify` and the health check say about a sensor, with a mock of the Kubernetes API. */
import { renderProblemDetails, sanitizeCheckResult } from "../../cli/lib/render/diagnosis";
import { diagnoseAddOns } from "../../operations/diagnose/add-ons";
import { listAddOnOutages } from "../../operations/kubernetes/add-ons";
import { summarizeNodeHealth } from "../../operations/kubernetes/agents";
import { listKubernetesObjects, sendKubernetesRequest } from "../../operations/kubernetes/api";
import { listPlannedSensors, verifySensorsRun } from "../../operations/verify/sensors";
import { createStackConfig } from "../support/model/stack-config";

jest.mock("../../operations/kubernetes/api", () => ({
  ...jest.requireActual("../../operations/kubernetes/api"),
  listKubernetesObjects: jest.fn(),
  sendKubernetesRequest: jest.fn(),
}));

const api = {} as never;
const ago = (seconds: number) => new Date(Date.now() - seconds * 1000).toISOString();
const ENDED = { terminated: { reason: "Error", exitCode: 1 } };
const BACKING_OFF = { restartCount: 3, state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: ENDED };
const runningFor = (seconds: number) => ({
  ...BACKING_OFF,
  ready: true,
  state: { running: { startedAt: ago(seconds) } },
});
const ERROR = `Error: error in plugin container init config: In <root>["engines"]["containerd"]["sockets"], Value type not permitted by 'type' constraint.`;

const createDaemonSet = (status: object, name = "falco") => ({
  metadata: { name, generation: 2 },
  spec: {
    selector: {},
    updateStrategy: { type: "RollingUpdate" },
    template: { spec: { containers: [{ readinessProbe: {} }] } },
  },
  status: { observedGeneration: 2, desiredNumberScheduled: 2, updatedNumberScheduled: 2, numberReady: 2, ...status },
});

const createPod = (container: Record<string, unknown>, metadata: object = {}, name = "falco") => ({
  metadata: { name, creationTimestamp: ago(30), labels: { "app.kubernetes.io/name": name }, ...metadata },
  spec: { nodeName: "one" },
  status: {
    conditions: [{ type: "Ready", status: container["ready"] ? "True" : "False" }],
    containerStatuses: [{ name, ready: false, restartCount: 0, ...container }],
  },
});

/** Serves objects by the name of their collection, and the log of a container's current or previous run. */
function serve(lists: Record<string, object[]>, log: readonly string[] = [], isPrevious = true): void {
  jest
    .mocked(listKubernetesObjects)
    .mockImplementation(async (_, path) => lists[path.replace(/^[^?]*\/|\?.*/g, "")] ?? []);
  jest.mocked(sendKubernetesRequest).mockImplementation(async (_, __, path) => {
    const query = new URLSearchParams(path.split("?")[1]);
    const lines = query.get("previous") === String(isPrevious) ? log : ["unable to retrieve container logs"];
    return { status: 200, text: lines.slice(-Number(query.get("tailLines"))).join("\n") } as never;
  });
}

describe("the check after up", () => {
  async function check(): Promise<string> {
    const plan = { gateways: [], addOns: { parts: [] } };
    const isStarting = (date: Date) => date.getTime() > Date.now() - 300_000;
    return (await diagnoseAddOns({ plan, isStarting } as never, api))
      .map((finding) => renderProblemDetails(finding.status, sanitizeCheckResult({ check: "add-ons", ...finding })))
      .join()
      .replaceAll(/[\s|]+/g, " ");
  }
  const daemonsets = [createDaemonSet({ numberReady: 0 })];

  test.each([
    ["has just exited for the first time", { state: ENDED }, false],
    ["has just exited again", { ...BACKING_OFF, state: ENDED }, false],
    ["waits for its restart", BACKING_OFF, true],
    ["is ready between two crashes", runningFor(2), true],
  ])("quotes the error of a container that %s", async (_, container, isPrevious) => {
    serve({ daemonsets, pods: [createPod(container)] }, [ERROR], isPrevious);
    expect(await check()).toContain(`falco exited with code 1 (Error) Log of falco: ${ERROR}`);
  });

  test("finds the error before the lines of a shutdown, and removes secrets and control characters", async () => {
    const log = [
      "[error] older",
      "[\u001b[91merror\u001b[0m] no\u0007 output, token=abcdefgh",
      ...Array(20).fill("[ info] pausing"),
    ];
    serve({ daemonsets, pods: [createPod(BACKING_OFF)] }, log);
    const text = await check();
    expect(text).toMatch(/Log of falco: \[error\] no\S* output, token=\[secret\] \.\.\. \[ info\]/);
    expect(text).not.toContain("\u0007");
  });

  test("quotes the runtime's error for a container that could not start", async () => {
    const terminated = { reason: "StartError", exitCode: 128, message: "unable to apply caps" };
    serve({ daemonsets, pods: [createPod({ ...BACKING_OFF, lastState: { terminated } })] });
    expect(await check()).toContain("unable to apply caps");
  });

  test.each([{ observedGeneration: 1 }, { updatedNumberScheduled: undefined }])(
    "doesn't take the old pods for a successful update, nor the update for a failure: %j",
    async (status) => {
      const leaving = createPod({ state: ENDED }, { creationTimestamp: ago(86_400), deletionTimestamp: ago(-20) });
      serve({ daemonsets: [createDaemonSet(status)], pods: [leaving] });
      expect(await check()).toMatch(/pending: .*falco has 2 of 2 pods ready, and 2 still to update .*rollout status/);
      expect(await listAddOnOutages(api, new Date())).toEqual([]);
    },
  );
});

describe("the health check", () => {
  test.each([
    ["starts on a new node", 60, createPod({}), []],
    ["crashes on a new node", 60, createPod(BACKING_OFF), ["falco"]],
    ["is new and crashes", 3600, createPod(BACKING_OFF), ["falco"]],
    ["is ready between two crashes", 3600, createPod(runningFor(2)), ["falco"]],
    ["has recovered", 3600, createPod(runningFor(600)), []],
    [
      "forwards application logs and crashes",
      60,
      createPod(BACKING_OFF, {}, "log-forwarder-apps"),
      ["log-forwarder-apps"],
    ],
  ])("judges a pod that %s", async (_, nodeAge, pod, missing) => {
    serve({ nodes: [{ metadata: { name: "one", creationTimestamp: ago(nodeAge) } }], pods: [pod] });
    const { missingAgents } = await summarizeNodeHealth(api, new Date(), ["falco"]);
    expect(missingAgents.flatMap(({ agents }) => agents)).toEqual(missing);
  });

  test("reports when the cluster was created", async () => {
    const creationTimestamp = ago(7200);
    serve({ namespaces: [{ metadata: { name: "kube-system", creationTimestamp } }] });
    expect((await summarizeNodeHealth(api, new Date())).clusterCreated).toBe(creationTimestamp);
  });
});

describe("verify", () => {
  const config = createStackConfig();
  const forwarders = ["log-forwarder", "log-forwarder-worker"].map((name) => createDaemonSet({}, name));

  test.each([
    [true, "log-forwarder, log-forwarder-worker, falco", [createDaemonSet({})]],
    [false, "kube-system/falco has 1 of 2 pods ready", [createDaemonSet({ numberReady: 1 })]],
    [false, "kube-system/falco selects no node", [createDaemonSet({ numberReady: 0, desiredNumberScheduled: 0 })]],
    [false, "kube-system/falco is not installed", []],
  ])("answers %s with: %s", async (holds, seen, falco) => {
    serve({ daemonsets: [...forwarders, ...falco] });
    const outcome = await verifySensorsRun({ api, config, seconds: -1 } as never, listPlannedSensors(config));
    expect(outcome).toEqual([holds, expect.stringContaining(seen)]);
  });

  test("expects no sensor that is turned off", () => {
    const addOns = { falco: { enabled: false }, logs: { enabled: false } };
    expect(listPlannedSensors({ ...config, addOns } as never)).toEqual([]);
  });
});
