/**
 * Packets from a team's own load balancers to the pods of examples/load-balancer: real Cilium, the planned security
 * groups and network ACLs, and HAProxy as the load balancers. The tests build on each other. Every address is one of
 * the lab, whose network has no link to the machine's.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { validateAndPlanEnvironment } from "../../../cli/lib/environment";
import type { LoadBalancerConfig } from "../../../config/schema/load-balancer-schema";
import { copyExampleProject, PALISADE_NODE_ARGS } from "../../../dev/example-project";
import { buildNamespaceObjects, type NamespaceOptions } from "../../../model/kubernetes/namespace";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { GatewayPool } from "../../rigs/drills/gateway-pool";
import { planOf, Site } from "../../rigs/drills/site";
import { PROBE } from "../../rigs/lab/add-on-images";
import { capture } from "../../rigs/lab/capture";
import { addHost } from "../../rigs/lab/host";
import type { Lab } from "../../rigs/lab/lab";
import { freeAddress, plannedCluster } from "../../rigs/lab/planned-cluster";
import { WebBalancer } from "../../rigs/lab/web-balancer";
import { applyFix, readPrintedFixes } from "../providers/printed-fixes";
import { buildProbe, CiliumCluster, retry } from "./cilium-cluster";
import { CLIENT, sendLoad, startNodes, WORKERS } from "./gateway-site";
import { recordExample, recordProgram } from "./shop-fixtures";

const NODE_PORTS = { web: 30050, stock: 30060, blog: 30070 } as const;
/** A second team's entry, beside those of the example. */
const BLOG: LoadBalancerConfig = {
  name: "blog",
  subnets: "public",
  cidrs: ["198.51.100.0/24"],
  ports: [443],
  pool: "general",
  targets: [{ namespace: "blog", nodePort: NODE_PORTS.blog, protocol: "HTTP" }],
};
/** The size of the probe's answer at /big. Full-size packets show a wrong MTU. */
const WHOLE = "5000000 bytes";
const DROPPED = "dropped";
const CURL_TIMEOUT = 28;
const WEB_PODS = "pods --namespace=shop --selector=app=web";

let site: Site;
let lab: CiliumCluster;
let pool: GatewayPool;
let balancers: Readonly<Record<"shop" | "stock" | "blog", WebBalancer>>;
let loadBalancers: readonly LoadBalancerConfig[];
let example: readonly KubernetesObject[];
/** A host on the internet. */
let client: Lab["inside"];

const findAddress = (node: string): string => site.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";
const isWebPolicy = ({ metadata }: KubernetesObject): boolean => metadata.name === "allow-web";

/** Returns the size of the answer, or that no connection came about. */
async function download(from: Lab["inside"], address: string, port: number): Promise<string> {
  const options = ["--noproxy", "*", "-fsS", "--connect-timeout", "4", "--max-time", "25", "--output", "/dev/null"];
  const facts = ["--write-out", "%{num_connects} %{size_download}"];
  const { code, stdout, stderr } = await capture(...from("curl", [...options, ...facts, `${address}:${port}/big`]));
  if (code === CURL_TIMEOUT && stdout === "0 0") return DROPPED;
  return code === 0 ? `${stdout.split(" ")[1]} bytes` : stderr;
}

/** Calls the node port of `web` on both workers. A new policy takes a moment to reach them. */
async function expectAnswers(from: Lab["inside"], ofPodsNode: string, ofOtherNode = ofPodsNode): Promise<void> {
  const hosts = await lab.get(WEB_PODS, ".items[*].status.hostIP");
  expect(hosts).toHaveLength(1);
  const nodes = [...hosts, ...WORKERS.map(findAddress).filter((address) => !hosts.includes(address))];
  await retry(async () => {
    const answers = await Promise.all(nodes.map((node) => download(from, node, NODE_PORTS.web)));
    expect(answers).toEqual([ofPodsNode, ofOtherNode]);
  }, 45);
}

function expectHealth(balancer: WebBalancer, state: "healthy" | "unhealthy"): Promise<void> {
  return retry(async () => expect(Object.values(await balancer.describeHealth())).toEqual([state, state]));
}

function createNamespace(options: NamespaceOptions): Promise<string> {
  return lab.apply(...buildNamespaceObjects(options, { loadBalancers }));
}

function buildPolicy(namespace: string, spec: object): object {
  return { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "trial", namespace }, spec };
}

/** Admits a peer to the pods of `web` while `work` runs. */
async function whileAdmitted(peer: object, work: () => Promise<void>): Promise<void> {
  await lab.apply(buildPolicy("shop", { podSelector: { matchLabels: { app: "web" } }, ingress: [{ from: [peer] }] }));
  try {
    await work();
  } finally {
    await lab.kubectl("delete networkpolicy trial --namespace=shop");
  }
}

function awaitRollout(): Promise<string> {
  return lab.kubectl("rollout status deployment/web --namespace=shop --timeout=5m");
}

/** Returns the requests through the shop's load balancer that are lost during `work`, and prints the figures. */
async function listLost(during: string, work: () => Promise<unknown>, keepAlive = false): Promise<readonly string[]> {
  const settings = { url: "http://shop:443", address: balancers.shop.address, perSecond: 50, keepAlive };
  // The pauses let the client start, and show late effects.
  const { sent, lost } = await sendLoad({ site }, settings, () =>
    sleep(3000)
      .then(work)
      .then(() => sleep(10_000)),
  );
  const figures = { sent, lost: lost.length, first: lost[0], last: lost.at(-1) };
  process.stderr.write(`Requests during ${during}: ${JSON.stringify(figures)}\n`);
  expect(sent).toBeGreaterThan(0);
  return lost;
}

/** Lets the example's pods run the probe, because the lab can't pull their image. */
function runProbes(objects: readonly KubernetesObject[]): readonly KubernetesObject[] {
  const text = JSON.stringify(objects).replaceAll(/"image":"[^"]+"/g, `"image":"${PROBE}"`);
  return JSON.parse(text.replaceAll(/"args":\[[^\]]*"--port=(\d+)"[^\]]*\]/g, '"args":["serve","$1"]'));
}

function applyWithOnePod(objects: readonly KubernetesObject[]): Promise<string> {
  return lab.apply(...JSON.parse(JSON.stringify(objects).replaceAll(/"replicas":\d+/g, '"replicas":1')));
}

beforeAll(async () => {
  const { stackFile, objects } = recordExample("load-balancer");
  loadBalancers = [...(validateAndPlanEnvironment(stackFile).config.network.loadBalancers ?? []), BLOG];
  example = runProbes(objects);

  // The nodes start from a stack file without the entries.
  const settings = {
    "controlPlane.count": 1,
    protection: { disposable: true },
    "applications.images": ["lab.invalid/"],
  };
  site = await Site.start("load-balancers", settings, { realAddOns: true });
  const plan = planOf({ ...settings, "network.loadBalancers": loadBalancers });
  const start = (name: string, index: number): Promise<WebBalancer> => {
    const entry = plan.loadBalancers.find((one) => one.name === name);
    const [group] = entry?.targetGroups ?? [];
    if (entry === undefined || group === undefined) throw new Error(`the example has no load balancer ${name}`);
    return WebBalancer.startForTeam(site.cluster.lab, entry, group, freeAddress(plan, entry.segment, index));
  };
  balancers = { shop: await start("shop", 3), stock: await start("stock", 4), blog: await start("blog", 5) };
  client = await addHost(site.cluster.lab, CLIENT);
  lab = new CiliumCluster(site.cluster, site.plan);
  pool = new GatewayPool(site, Object.values(balancers));
  await lab.enforceNetworkAcls();
  await startNodes({ site, lab, pool });
}, 2_400_000);

afterAll(async () => {
  await site?.stop();
});

test("adding the entries leaves every machine configuration byte-identical", async () => {
  const renderMachines = (): readonly (string | undefined)[] => {
    const { configs, nodes } = plannedCluster(site.plan, site.secrets);
    return [...Object.values(configs), ...nodes.map(({ userData }) => userData)];
  };
  const before = renderMachines();
  await site.configure({ "network.loadBalancers": loadBalancers });
  expect(site.plan.loadBalancers).toHaveLength(3);
  expect(renderMachines()).toEqual(before);
});

describe("with two workers and one pod", () => {
  beforeAll(async () => {
    lab = new CiliumCluster(site.cluster, site.plan);
    const members = Object.entries(balancers).map(([name, { address }]) => [`load-balancer:${name}`, address]);
    await lab.enforceSecurityGroups([], {
      ...Object.fromEntries(members),
      admin: freeAddress(site.plan, "management", 0),
    });
    await lab.enforceNetworkAcls();
    await lab.install("team-isolation");
    await retry(() => applyWithOnePod(example.filter((object) => !isWebPolicy(object))));
    await awaitRollout();
  });

  test("a TCP port answers the bastion through an internal load balancer, from both nodes", async () => {
    await expectHealth(balancers.stock, "healthy");
    for (const _ of WORKERS) expect(await download(site.bastion, balancers.stock.address, 9000)).toBe(WHOLE);
    expect(await download(client, balancers.stock.address, 9000)).toBe(DROPPED);
  });

  test("neither node answers for a pod without an allow entry", async () => {
    await expectAnswers(balancers.shop.host, DROPPED);
    await expectHealth(balancers.shop, "unhealthy");
  });

  // Towards another node, Cilium replaces the source with its router's address, and sends the identity "world".
  test("only the pod's node answers if a policy names the load balancer's address", async () => {
    const peer = { ipBlock: { cidr: `${balancers.shop.address}/32` } };
    await whileAdmitted(peer, () => expectAnswers(balancers.shop.host, WHOLE, DROPPED));
    await expectAnswers(balancers.shop.host, DROPPED);
  });

  test("both nodes answer with the example's allow entry, and the internet gets whole replies", async () => {
    await lab.apply(...example.filter(isWebPolicy));
    await expectAnswers(balancers.shop.host, WHOLE);
    await expectHealth(balancers.shop, "healthy");
    for (const _ of WORKERS) expect(await download(client, balancers.shop.address, 443)).toBe(WHOLE);
  });

  test("a new container port drops packets, as the preview warns, and its printed entry restores them", async () => {
    const project = copyExampleProject("load-balancer");
    const files = { program: join(project, "index.ts"), stackFile: join(project, "Pulumi.staging.yaml") };
    const listFixes = () =>
      readPrintedFixes(
        String(execFileSync(process.execPath, [...PALISADE_NODE_ARGS, "preview", "staging"], { cwd: project })),
      );
    const deploy = async (objects = runProbes(recordProgram(project, "staging"))): Promise<void> => {
      // `kubectl apply` would merge the Service's ports by their numbers, and keep the old one.
      await lab.kubectl("delete service web --namespace=shop");
      await retry(() => applyWithOnePod(objects));
      await awaitRollout();
      await retry(async () => expect(await lab.get(WEB_PODS, ".items[*].metadata.name")).toHaveLength(1), 90);
    };
    writeFileSync(files.program, readFileSync(files.program, "utf8").replace('run("web", 8080)', 'run("web", 3000)'));
    const fixes = listFixes();
    expect(fixes).toMatchObject([{ lines: expect.arrayContaining([expect.stringContaining("3000")]) }]);
    await deploy();
    await expectAnswers(balancers.shop.host, DROPPED);
    await expectHealth(balancers.shop, "unhealthy");
    for (const fix of fixes) applyFix(files, fix);
    expect(listFixes()).toEqual([]);
    await deploy();
    await expectAnswers(balancers.shop.host, WHOLE);
    await expectHealth(balancers.shop, "healthy");
    await deploy(example);
    await lab.kubectl("delete ciliumnetworkpolicy allow-load-balancer-to-web --namespace=shop");
    await expectAnswers(balancers.shop.host, WHOLE);
    rmSync(project, { recursive: true });
  });

  test("a host outside the security group is dropped, as is another entry's load balancer", async () => {
    const neighbor = await addHost(site.cluster.lab, freeAddress(site.plan, "public", 6));
    for (const host of [neighbor, balancers.blog.host, client, site.bastion]) await expectAnswers(host, DROPPED);
  });

  test("another namespace's pods are dropped, even if they may call anything", async () => {
    await createNamespace({ name: "blog" });
    await lab.apply(buildPolicy("blog", { podSelector: {}, policyTypes: ["Egress"], egress: [{}] }));
    const nodes = await lab.get("nodes --selector=!node-role.kubernetes.io/control-plane", ".items[*].metadata.name");
    expect(nodes).toHaveLength(WORKERS.length);
    const pods = nodes.map((_, index) => `blog/caller-${index}`);
    const objects = pods.flatMap((pod, index) =>
      buildProbe(pod, [8080], { nodeSelector: { "kubernetes.io/hostname": nodes[index] } }),
    );
    await retry(() => lab.apply(...objects));
    await lab.kubectl("wait pods --all --namespace=blog --for=condition=Ready --timeout=5m");
    const direct = [
      ...(await lab.get(WEB_PODS, ".items[*].status.podIP")),
      ...(await lab.get("service web --namespace=shop", ".spec.clusterIP")),
    ];
    const targets = [
      ...WORKERS.map((worker) => `${findAddress(worker)}:${NODE_PORTS.web}`),
      ...direct.map((address) => `${address}:8080`),
    ];
    const expectOutcome = (outcome: string): Promise<void> =>
      retry(async () => {
        for (const pod of pods) expect(Object.values(await lab.dial(pod, targets))).toEqual(targets.map(() => outcome));
      }, 45);
    // Each of these paths exists, so only the shop's policies close it.
    const peer = { namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "blog" } } };
    await whileAdmitted(peer, () => expectOutcome("open"));
    await expectOutcome(DROPPED);
    await lab.kubectl("delete pods --all --namespace=blog");
  });
});

describe("after the shop's Service is deleted", () => {
  function createService(namespace: string, port: object, more: object = {}): Promise<string> {
    const spec = { type: "NodePort", selector: { app: "web" }, ports: [{ port: 8080, ...port }], ...more };
    return lab.apply({ apiVersion: "v1", kind: "Service", metadata: { name: "trial", namespace }, spec });
  }

  beforeAll(() => lab.kubectl("delete service web --namespace=shop"));

  test("another namespace with quota can't take its port", async () => {
    await createNamespace({ name: "news", nodePorts: 1 });
    for (const [namespace, nodePort] of Object.entries({ blog: NODE_PORTS.blog, news: 31000 })) {
      await expect(createService(namespace, { nodePort: NODE_PORTS.web })).rejects.toThrow(
        `the node port ${NODE_PORTS.web} belongs to the namespace shop`,
      );
      await retry(() => createService(namespace, { nodePort }), 30);
      await expect(createService(namespace, { nodePort: NODE_PORTS.web })).rejects.toThrow("belongs to the namespace");
    }
  });

  test("a namespace without a target has no quota for node ports", async () => {
    await createNamespace({ name: "wiki" });
    await retry(() => lab.kubectl("wait quota/quota --namespace=wiki --for=jsonpath={.status.hard}"), 30);
    await expect(createService("wiki", {})).rejects.toThrow("exceeded quota: quota, requested: services.nodeports=1");
  });

  test.each([
    ["an undeclared port", { nodePort: NODE_PORTS.web + 1 }, {}, "each nodePort must be one of 30050,30060"],
    ["a port that Kubernetes chooses", {}, {}, "each nodePort must be one of 30050,30060"],
    ["UDP", { nodePort: NODE_PORTS.web, protocol: "UDP" }, {}, "carry only TCP"],
    ["the policy Local", { nodePort: NODE_PORTS.web }, { externalTrafficPolicy: "Local" }, "Policy: Cluster"],
  ])("the shop can't use %s", async (_, port, more, message) => {
    await expect(createService("shop", port, more)).rejects.toThrow(message);
  });

  test("the shop gets its port back", async () => {
    await lab.apply(...example.filter(({ kind }) => kind === "Service"));
    await expectAnswers(balancers.shop.host, WHOLE);
  });
});

describe("with two pods, a client with 50 requests a second", () => {
  beforeAll(async () => {
    await lab.apply(...example);
    await awaitRollout();
    await expectHealth(balancers.shop, "healthy");
  });

  test("loses none during a rollout", async () => {
    const lost = await listLost("a rollout", async () => {
      const old = await lab.get(WEB_PODS, ".items[*].metadata.name");
      await lab.kubectl("rollout restart deployment/web --namespace=shop");
      await awaitRollout();
      await lab.kubectl("wait pods --namespace=shop --for=delete --timeout=2m", ...old);
    });
    expect(lost).toEqual([]);
  });

  // Cilium 1.20.5 can interrupt a Service when an agent restarts (cilium/cilium#50148), so losses are only counted.
  test("is served again after every agent has restarted", async () => {
    const restart = async (): Promise<void> => {
      await lab.kubectl("rollout restart daemonset/cilium --namespace=kube-system");
      await lab.kubectl("rollout status daemonset/cilium --namespace=kube-system --timeout=8m");
    };
    const reusing = listLost("a restart of the agents, with keep-alive", restart, true);
    await Promise.all([listLost("a restart of the agents", () => reusing), reusing]);
    await expectHealth(balancers.shop, "healthy");
    for (const _ of WORKERS) expect(await download(client, balancers.shop.address, 443)).toBe(WHOLE);
  }, 1_200_000);

  test("loses none while a worker with one of the pods is drained and replaced", async () => {
    const hosts = await lab.get(WEB_PODS, ".items[*].status.hostIP");
    const old = WORKERS.find((worker) => hosts.includes(findAddress(worker))) ?? "";
    const lost = await listLost("a worker's replacement", async () => {
      await pool.launch("worker-3");
      await pool.admit("worker-3");
      await pool.remove(old);
      await awaitRollout();
    });
    expect(lost).toEqual([]);
    await expectHealth(balancers.shop, "healthy");
  }, 1_200_000);
});
