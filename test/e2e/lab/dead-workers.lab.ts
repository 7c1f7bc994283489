/**
 * Upgrades Cilium's chart with the planned values while workers are dead. etcd, the API server, the DaemonSet controller
 * and Helm are real. The scheduler, the kubelets and the Nodes' conditions are simulated.
 */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { planCilium } from "../../../model/add-ons/cilium";
import {
  type KubernetesApiConnection,
  listKubernetesNodes,
  listKubernetesObjects,
} from "../../../operations/kubernetes/api";
import { forceDrainIsolatedNode } from "../../../operations/kubernetes/drain";
import type { Pod } from "../../../operations/kubernetes/pods";
import { excludeDeadWorkers } from "../../../operations/reconcile/dead-workers";
import { createSelfSignedCa } from "../../../pki/certificate-authority";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { BareApiServer } from "../../rigs/lab/bare-api-server";
import { builtProgram, moduleSources } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const PODS = "/api/v1/namespaces/kube-system/pods";
const WORKERS = [1, 2, 3, 4, 5].map((number) => `10.0.0.${number}`);
const [FIRST = "", SECOND = "", ...HEALTHY] = WORKERS;
const folder = mkdtempSync(join(tmpdir(), "palisade-dead-workers-"));
const server = new BareApiServer();
const dead = new Set<string>();
let api: KubernetesApiConnection;
let controller: ChildProcess | undefined;
/** The most live workers that have been without a running Envoy at once. */
let mostRestarting = 0;

function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o700 });
  return join(folder, name);
}

/** Starts the API server with a CA for client certificates, which Palisade's client needs. */
async function startApiServer(): Promise<KubernetesApiConnection> {
  const now = new Date(Date.now() - 60_000);
  const ca = await createSelfSignedCa({ algorithm: "Ed25519", organization: "kubernetes", now });
  const command = `"${builtProgram("kube-apiserver")}" "$@" --client-ca-file="${write("ca", ca.crt)}"`;
  await server.start(write("server", `#!/bin/sh\necho "$@" >"${folder}/flags"\nexec ${command}\n`));
  const readFlag = (name: string): string =>
    new RegExp(`--${name}=(\\S+)`).exec(readFileSync(join(folder, "flags"), "utf8"))?.[1] ?? "";
  const user = { commonName: "admin", organizations: ["system:masters"] };
  return {
    server: { host: "127.0.0.1", port: Number(readFlag("secure-port")) },
    name: "kubernetes",
    authority: readFileSync(join(readFlag("cert-dir"), "apiserver.crt"), "utf8"),
    client: await issueClientCertificateAndKey({ authority: ca, ...user, now, hours: 2 }),
  };
}

async function setReady(
  name: string,
  status: "True" | "False" | "Unknown",
  since = Date.now() - 600_000,
): Promise<void> {
  const conditions = [{ type: "Ready", status, lastTransitionTime: new Date(since).toISOString() }];
  const addresses = [{ type: "InternalIP", address: name }];
  await server.send("PATCH", `/api/v1/nodes/${name}/status`, { status: { conditions, addresses } });
  if (status === "True") return void dead.delete(name);
  dead.add(name);
  for (const { metadata } of await listKubernetesObjects<Pod>(api, `${PODS}?fieldSelector=spec.nodeName=${name}`))
    await server.send("PATCH", `${PODS}/${metadata.name}/status`, { status: { conditions } });
}

/** Takes one step of the scheduler and of each live kubelet. */
async function runNodes(): Promise<void> {
  for (const { metadata, spec, status } of await listKubernetesObjects<Pod>(api, PODS)) {
    const path = `${PODS}/${metadata.name}`;
    if (spec.nodeName === undefined) {
      const name = WORKERS.find((worker) => JSON.stringify(spec).includes(`["${worker}"]`));
      await server.send("POST", `${path}/binding`, { metadata: { name: metadata.name }, target: { name } });
    } else if (dead.has(spec.nodeName)) continue;
    else if (metadata.deletionTimestamp !== undefined) await server.send("DELETE", `${path}?gracePeriodSeconds=0`);
    else if (status.phase === "Pending") {
      const conditions = [{ type: "Ready", status: "True" }];
      await server.send("PATCH", `${path}/status`, { status: { phase: "Running", conditions } });
    }
  }
  const serving = await listNodesRunning("k8s-app=cilium-envoy");
  const restarting = WORKERS.filter((name) => !dead.has(name) && !serving.includes(name));
  mostRestarting = Math.max(mostRestarting, restarting.length);
}

async function listNodesRunning(selector: string): Promise<readonly string[]> {
  return (await listKubernetesObjects<Pod>(api, `${PODS}?labelSelector=${selector}`))
    .filter(({ metadata, status }) => metadata.deletionTimestamp === undefined && status.phase === "Running")
    .map(({ spec }) => spec.nodeName ?? "")
    .sort();
}

/** Runs the nodes, and optionally the function, until a condition is met. */
async function runUntil(isDone: () => boolean | Promise<boolean>, reconciles = true): Promise<void> {
  const step = async (): Promise<boolean> => {
    if (reconciles) await excludeDeadWorkers(api, () => {});
    await runNodes();
    return await isDone();
  };
  expect(await until(step, 300, 0.3)).toBe(true);
}

/** Returns "deployed" or Helm's error. This is the version of Helm that the lab's Kubernetes provider embeds. */
async function upgrade(release: string, reconciles = true): Promise<string> {
  const config = enableAllAddOns(createStackConfig());
  const args = [
    ...[
      "upgrade",
      "--install",
      "cilium",
      join(moduleSources("cilium", "github.com/cilium/cilium"), "install/kubernetes/cilium"),
    ],
    ...["--namespace=kube-system", `--kubeconfig=${folder}/kubeconfig`, "--wait"],
    `--timeout=${reconciles ? 240 : 20}s`,
    `--values=${write("values", JSON.stringify(planCilium(config).values))}`,
    "--set=operator.enabled=false,gatewayAPI.enabled=false,envoy.minReadySeconds=0",
    `--set=podLabels.release=${release},envoy.podLabels.release=${release}`,
  ];
  let hasEnded = false;
  const result = promisify(execFile)(builtProgram("helm"), args, { env: { HOME: folder } })
    .then(() => "deployed", String)
    .finally(() => {
      hasEnded = true;
    });
  await runUntil(() => hasEnded, reconciles);
  return await result;
}

/** Waits until exactly these nodes run the agent and the Envoy of a release. */
function waitForRelease(release: string, nodes: readonly string[]): Promise<void> {
  const expected = [...nodes, ...nodes].sort().join();
  return runUntil(async () => (await listNodesRunning(`release=${release}`)).join() === expected);
}

/** Runs the function as if ten minutes had passed, and returns what it logs. */
async function listLabelChanges(): Promise<readonly unknown[]> {
  const changes: unknown[] = [];
  const clock = jest.spyOn(Date, "now").mockReturnValue(Date.now() + 600_000);
  await excludeDeadWorkers(api, (entry) => void changes.push(entry)).finally(() => clock.mockRestore());
  return changes;
}

beforeAll(async () => {
  api = await startApiServer();
  const cluster = { server: `https://127.0.0.1:${api.server.port}`, "certificate-authority-data": btoa(api.authority) };
  const user = { "client-certificate-data": btoa(api.client.crt), "client-key-data": btoa(api.client.key) };
  const kubeconfig = JSON.stringify({
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    "current-context": "test",
  });
  const flags = ["--controllers=daemonset", "--leader-elect=false", "--secure-port=0"];
  controller = spawn(
    builtProgram("kube-controller-manager"),
    [`--kubeconfig=${write("kubeconfig", kubeconfig)}`, ...flags],
    { stdio: "ignore" },
  );
  for (const name of WORKERS) {
    await server.send("POST", "/api/v1/nodes", { metadata: { name, labels: { "kubernetes.io/os": "linux" } } });
    await setReady(name, "True");
  }
  expect(await upgrade("a")).toBe("deployed");
  await waitForRelease("a", WORKERS);
  mostRestarting = 0;
});

afterAll(async () => {
  controller?.kill("SIGKILL");
  await server.stop();
  rmSync(folder, { recursive: true });
});

it("a silent worker gets no label while nothing rolls out", async () => {
  await setReady(FIRST, "Unknown");
  expect(await listLabelChanges()).toEqual([]);
});

it("without the function, one dead worker keeps every Envoy on the old release, and Helm times out", async () => {
  expect(await upgrade("b", false)).toContain("context deadline exceeded");
  expect(await listNodesRunning("k8s-app=cilium-envoy,release=b")).toEqual([]);
});

it("the function lets that rollout finish", () => waitForRelease("b", [SECOND, ...HEALTHY]));

it("Helm succeeds with a dead and an isolated worker, whose Nodes stay, and one Envoy restarts at a time", async () => {
  await forceDrainIsolatedNode(api, SECOND);
  await setReady(SECOND, "Unknown");
  expect(await upgrade("c")).toBe("deployed");
  await waitForRelease("c", HEALTHY);
  expect(await listKubernetesNodes(api)).toHaveLength(WORKERS.length);
  expect(mostRestarting).toBe(1);
});

it("a worker that comes back gets the new release", async () => {
  await setReady(FIRST, "True");
  await waitForRelease("c", [FIRST, ...HEALTHY]);
});

it("Helm succeeds with a worker whose kubelet reports NotReady, which then gets its pods without being Ready", async () => {
  await setReady(FIRST, "False");
  expect(await upgrade("d")).toBe("deployed");
  dead.delete(FIRST);
  await waitForRelease("d", [FIRST, ...HEALTHY]);
});

it("a worker with the rollout's new pod gets the label only if it had failed before", async () => {
  await setReady(FIRST, "True");
  const spec = { template: { metadata: { labels: { release: "e" } } } };
  await server.send("PATCH", "/apis/apps/v1/namespaces/kube-system/daemonsets/cilium-envoy", { spec });
  await runUntil(async () => (await listNodesRunning("release=e")).length > 0);
  const [name = ""] = await listNodesRunning("release=e");
  await setReady(name, "Unknown", Date.now());
  expect(await listLabelChanges()).toEqual([]);
  await setReady(name, "Unknown");
  expect(await listLabelChanges()).toMatchObject([{ what: "excludes from rollouts", name }]);
});
