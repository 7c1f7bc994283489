/**
 * The objects of examples/shop on real Cilium, with the planned security groups on the lab's router. Every address is
 * one of the lab, whose network has no link to the machine's.
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { DEFAULT_DENY_POLICY } from "../../../model/kubernetes/pod-isolation";
import { planEgressDestinations } from "../../../model/network/destinations";
import { Site } from "../../rigs/drills/site";
import { addHost } from "../../rigs/lab/host";
import { readState, writeState } from "../../rigs/lab/lab-state";
import { freeAddress } from "../../rigs/lab/planned-cluster";
import { builtProgram } from "../../rigs/lab/programs";
import { startAwsMock } from "../../rigs/lab/real-add-ons";
import { buildProbe, CiliumCluster, readOutput, retry } from "./cilium-cluster";
import { importImage, recordExample, startPostgres } from "./shop-fixtures";

const [CONTROL_PLANE, WORKER] = ["control-plane-a", "worker-general"];
const [WEB, PROMETHEUS] = ["shop/deployment/web", "monitoring/deployment/prometheus"];
/** Names that the lab's resolver gives to documentation addresses on its router. */
const [AWS, ELSEWHERE] = ["example-shop-uploads.s3.eu-central-1.amazonaws.com", "outside.example.com"];
const password = randomBytes(16).toString("hex");

let site: Site;
let lab: CiliumCluster;
let database: string;
let objects: readonly KubernetesObject[];

const findAddress = (node: string): string => lab.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";
const listNodePorts = (port: number): readonly string[] =>
  [CONTROL_PLANE, WORKER].map((node) => `${findAddress(node)}:${port}`);
/** etcd's metrics, the controller manager, the scheduler, and Cilium's operator and agents. */
const listComponents = (): readonly string[] => [
  ...[2381, 10257, 10259, 9963].map((port) => `${findAddress(CONTROL_PLANE)}:${port}`),
  ...listNodePorts(9962),
];

function addName(name: string, address: string): void {
  const state = readState(lab.cluster.lab.folder);
  writeState(lab.cluster.lab.folder, { ...state, names: { ...state.names, [name]: address } });
}

function expectConnections(pod: string, outcome: "open" | "dropped", targets: readonly string[]): Promise<void> {
  const expected = Object.fromEntries(targets.map((target) => [target, outcome]));
  return retry(async () => expect(await lab.dial(pod, targets)).toEqual(expected), 60);
}

function query(pod: string, sql: string): Promise<string> {
  return lab.exec(pod, `PGPASSWORD=${password} PGCONNECT_TIMEOUT=10 psql -U shop -d postgres -Atq -c "${sql}"`);
}

async function askPrometheus(expression: string, label: string): Promise<Readonly<Record<string, string>>> {
  const answer = await lab.exec(
    PROMETHEUS,
    `wget -qO- 'localhost:9090/api/v1/query?query=${encodeURIComponent(expression)}'`,
  );
  const { data } = JSON.parse(answer) as { data: { result: { metric: Record<string, string>; value: string[] }[] } };
  return Object.fromEntries(data.result.map(({ metric, value }) => [metric[label], value[1]]));
}

/** The pods of web under another label and account. */
function copyWeb(namespace: string, name: string): object {
  const web = objects.find(({ kind, metadata }) => kind === "Deployment" && metadata.name === "web");
  const { spec } = (web?.["spec"] as { readonly template: { readonly spec: object } } | undefined)?.template ?? {};
  const metadata = { name, namespace, labels: { app: name } };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { ...spec, serviceAccountName: "default" } };
}

beforeAll(async () => {
  const { stackFile, ...shop } = recordExample("shop");
  objects = shop.objects;
  const readSection = (name: string): unknown => JSON.parse(stackFile.values[`palisade:${name}`] ?? "");
  const settings = {
    "controlPlane.count": 1,
    protection: { disposable: true },
    network: readSection("network"),
    applications: readSection("applications"),
  };
  site = await Site.start("shop", settings, { realAddOns: true });
  lab = new CiliumCluster(site.cluster, site.plan);
  await lab.enforceSecurityGroups(planEgressDestinations(validateAndPlanEnvironment(stackFile).config));
  await startAwsMock(site.cluster.lab, site.plan);
  await site.launch(CONTROL_PLANE);
  site.cluster.startAddOns();
  await site.reconcile();
  await site.launch(WORKER);
  for (const part of ["gateway-api", "aws-cloud-controller-manager", "cilium"]) await lab.install(part);
  await retry(() => lab.kubectl("wait nodes --all --for=condition=Ready --timeout=10s"), 600);
  for (const part of ["admission", "people", "pod-isolation"]) await retry(() => lab.install(part));

  database = freeAddress(site.plan, "database", 0);
  const host = await addHost(site.cluster.lab, database);
  await startPostgres(site.cluster.lab, host, password);
  spawn(...host(builtProgram("lab-probe"), ["serve", "5433"]), { detached: true, stdio: "ignore" }).unref();
  addName(/[\w.-]+\.rds\.amazonaws\.com/.exec(JSON.stringify(objects))?.[0] ?? "", database);
  for (const [name, address] of [
    [AWS, "203.0.113.10"],
    [ELSEWHERE, "203.0.113.11"],
  ] as const) {
    await readOutput(site.cluster.lab.run("ip", ["address", "replace", `${address}/32`, "dev", "lo"]));
    addName(name, address);
  }
  site.cluster.lab.startService("outside", builtProgram("lab-probe"), ["serve", "443"]);
  for (const [key, image] of Object.entries(stackFile.values)) {
    if (key.endsWith("Image")) await retry(() => importImage(site.cluster.lab, WORKER, image));
  }
}, 2_400_000);

afterAll(async () => {
  await site?.stop();
});

test("the API server admits the example's objects, and its pods run", async () => {
  await lab.apply(...objects.filter(({ kind }) => kind !== "Deployment"));
  await lab.apply(...objects.filter(({ kind }) => kind === "Deployment"));
  const open = { apiVersion: "v1", kind: "Namespace", metadata: { name: "open" } };
  // In the place of a node exporter.
  const exporters = ["exporter", "exporter-cp"].flatMap((name) =>
    buildProbe(`kube-system/${name}`, [9100], { hostNetwork: true }),
  );
  await retry(() =>
    lab.apply(open, ...exporters, ...["shop", "monitoring", "open"].map((name) => copyWeb(name, "other"))),
  );
  await lab.kubectl("wait deployments --all-namespaces --all --for=condition=Available --timeout=8m");
  await lab.kubectl("wait pods --all-namespaces --selector=app --for=condition=Ready --timeout=5m");
});

describe("the shop's pod", () => {
  test("queries PostgreSQL at the host in its environment", async () => {
    const sql = "create temp table orders as select 42 as id; select id, host(inet_client_addr()) from orders";
    await retry(async () => expect(await query(WEB, sql)).toBe(`42|${findAddress(WORKER)}`));
  });

  test("calls the other namespace, on the allowed port only", async () => {
    const own = await lab.get("pods --namespace=shop --selector=app=web", ".items[*].status.podIP");
    const [api] = await lab.get("pods --namespace=stock", ".items[*].status.podIP");
    await retry(async () => expect(own).toContain(await lab.exec(WEB, 'timeout 10 wget -qO- "$STOCK_URL"')));
    await expectConnections(WEB, "dropped", [`${api}:9090`]);
    await expectConnections("stock/deployment/api", "dropped", [`${own[0]}:8080`, `${database}:5432`]);
  });

  test("reaches AWS by name, but not the rest of the internet or a node", async () => {
    await expectConnections(WEB, "open", [`${AWS}:443`]);
    await expectConnections(WEB, "dropped", [`${ELSEWHERE}:443`, ...listNodePorts(10250), ...listNodePorts(9100)]);
  });
});

describe("Prometheus", () => {
  test("reads the kubelets of both nodes, and the pods' metrics ports", async () => {
    await retry(async () => {
      expect(Object.values(await askPrometheus('kubelet_node_name{job="kubelets"}', "node"))).toEqual(["1", "1"]);
      // The pods' server doesn't speak Prometheus' format, so only the discovery and the connection are checked.
      expect(Object.keys(await askPrometheus('up{job="pods"}', "namespace"))).toEqual(
        expect.arrayContaining(["shop", "stock"]),
      );
    }, 300);
    const [api] = await lab.get("pods --namespace=stock", ".items[*].status.podIP");
    await expectConnections(PROMETHEUS, "open", [`${api}:9090`, ...listNodePorts(9100)]);
  });

  test.each([
    ["etcd", "etcd_server_has_leader", 1],
    ["kube-controller-manager", 'leader_election_master_status{name="kube-controller-manager"}', 1],
    ["kube-scheduler", 'leader_election_master_status{name="kube-scheduler"}', 1],
    ["cilium", "cilium_process_start_time_seconds", 2],
    ["cilium", "cilium_operator_process_start_time_seconds", 1],
  ])("reads from %s: %s", async (job, metric, targets) => {
    const expression = `count by (job) (${metric} > 0)`;
    await retry(async () => expect(await askPrometheus(expression, "job")).toEqual({ [job]: String(targets) }), 180);
  });

  test("gets no data from etcd's metrics port", async () => {
    const url = `http://${findAddress(CONTROL_PLANE)}:2381/v3/kv/range`;
    await expect(lab.exec(PROMETHEUS, `wget -O- --post-data '{"key":"Lw=="}' ${url}`)).rejects.toThrow("404 Not Found");
  });

  test("reaches no other port", async () => {
    const etcd = [2379, 2380, 2383].map((port) => `${findAddress(CONTROL_PLANE)}:${port}`);
    await expectConnections(PROMETHEUS, "dropped", etcd);
    await expectConnections(PROMETHEUS, "dropped", ["api.stock:8080", `${database}:5432`, ...listNodePorts(50000)]);
  });
});

describe("a pod without the allow", () => {
  test.each(["shop/other", "monitoring/other"])("%s can do none of this", async (pod) => {
    const [api] = await lab.get("pods --namespace=stock", ".items[*].status.podIP");
    const nodes = [...listNodePorts(10250), ...listNodePorts(9100), ...listComponents()];
    await expectConnections(pod, "dropped", [
      `${database}:5432`,
      "api.stock:8080",
      `${api}:9090`,
      `${AWS}:443`,
      ...nodes,
    ]);
    await expect(query(pod, "select 1")).rejects.toThrow("timeout expired");
  });

  test("can't open the components with a policy of its own, or reach them at another address", async () => {
    const metadata = { name: "everything", namespace: "open" };
    const egress = [{ toEntities: ["all", "host", "remote-node", "kube-apiserver"] }, { toCIDR: ["0.0.0.0/0"] }];
    const policy = { apiVersion: "cilium.io/v2", kind: "CiliumNetworkPolicy", metadata };
    // A Service that leads to etcd's metrics, as kube-prometheus-stack creates one.
    const service = { selector: { "k8s-app": "kube-controller-manager" }, ports: [{ port: 80, targetPort: 2381 }] };
    await lab.apply(
      { ...policy, spec: { endpointSelector: {}, egress } },
      { apiVersion: "v1", kind: "Service", metadata: { name: "etcd", namespace: "kube-system" }, spec: service },
    );
    await expectConnections(PROMETHEUS, "open", ["etcd.kube-system:80", ...listComponents()]);
    const routers = await lab.get("ciliumnodes", '.items[*].spec.addresses[?(@.type=="CiliumInternalIP")].ip');
    expect(routers).toHaveLength(2);
    const atRouters = routers.flatMap((address) => [`${address}:9962`, `${address}:10257`]);
    await expectConnections("open/other", "dropped", ["etcd.kube-system:80", ...listComponents(), ...atRouters]);
    await lab.kubectl("delete ciliumnetworkpolicy everything --namespace=open");
  });

  test("can't read the components from kube-system, even on their own node", async () => {
    await lab.apply(...buildProbe("kube-system/other-cp"));
    await lab.kubectl("wait pod other-cp --namespace=kube-system --for=condition=Ready --timeout=5m");
    await expectConnections("kube-system/other-cp", "dropped", listComponents());
  });

  test("on the host network reaches etcd's metrics, but not its client port", async () => {
    const address = findAddress(CONTROL_PLANE);
    await expectConnections("kube-system/exporter", "open", [`${address}:2381`]);
    await expectConnections("kube-system/exporter", "dropped", [`${address}:2379`]);
  });

  test("is still stopped by the denials and the security groups where no default deny is", async () => {
    await lab.kubectl(`delete ${DEFAULT_DENY_POLICY.kind} ${DEFAULT_DENY_POLICY.metadata.name}`);
    await expectConnections("open/other", "open", [`${ELSEWHERE}:443`]);
    const nodes = [...listNodePorts(10250), ...listNodePorts(9100), ...listComponents()];
    await expectConnections("open/other", "dropped", [`${database}:5433`, "api.stock:8080", ...nodes]);
    await lab.nft("delete table ip groups");
    await expectConnections("open/other", "open", [`${database}:5433`]);
    await expectConnections("open/other", "dropped", nodes);
  });
});
