/** Who reaches whom with the planned network policies, by the code with which Cilium itself decides that. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { METRICS_SCRAPE_TARGETS } from "../../../config/schema/applications-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { buildClusterContextForNamespaces, isHelmRelease, planAddOns } from "../../../model/add-ons/plan";
import { buildNamespaceObjects } from "../../../model/kubernetes/namespace";
import { DEFAULT_DENY_POLICY } from "../../../model/kubernetes/pod-isolation";
import { planNetwork } from "../../../model/network/network";
import {
  applyAdvice,
  BLOCK_CLIENTS,
  buildClusterWidePolicy,
  DNS_FOR_ALL,
  runGateWithPolicy,
} from "../../support/cli/cluster-wide-policy";
import { createStackConfig, enableAllAddOns } from "../../support/model/stack-config";

const base = enableAllAddOns(createStackConfig());
const destination = { protocol: "tcp", reason: "A test" } as const;
const config: StackConfig = {
  ...base,
  applications: {
    ...base.applications,
    scraper: { namespace: "monitoring", serviceAccount: "prometheus", components: [...METRICS_SCRAPE_TARGETS] },
    nodeAgents: [
      { namespace: "kube-system", serviceAccount: "collector", kubelet: true },
      { namespace: "team", serviceAccount: "agent", kubelet: true },
      { namespace: "monitoring", serviceAccount: "exporter", kubelet: true },
    ],
  },
  network: {
    ...base.network,
    // The default deny would hide a gap in the other policies. The test of that key adds it.
    defaultDeny: false,
    destinations: [
      { ...destination, name: "erp", cidrs: ["10.50.0.0/24"], ports: [1521, 1522] },
      { ...destination, name: "statsd", cidrs: ["10.50.0.0/24"], ports: [8125], protocol: "udp" },
      { ...destination, name: "mail", hosts: ["smtp.example.com", "*.example.org"], ports: [587] },
    ],
  },
};
const network = planNetwork(config);
const shop = buildNamespaceObjects(
  {
    name: "team",
    reachable: true,
    allow: {
      database: { from: { app: "web" }, to: { app: "database" }, ports: [5432] },
      payments: { from: { app: "web" }, to: "internet" },
      hook: { from: "kubernetes-api", to: { app: "hook" }, ports: [9443] },
      erp: { from: { app: "web" }, to: { destination: "erp" }, ports: [1521] },
      statsd: { to: { destination: "statsd" } },
      mail: { from: { app: "hook" }, to: { destination: "mail" } },
      aws: { from: { app: "hook" }, to: "aws" },
      stock: { from: { app: "web" }, to: { namespace: "stock", app: "api" }, ports: [8080, 8081] },
    },
  },
  buildClusterContextForNamespaces(config, network),
);
const others = [
  ...buildNamespaceObjects(
    { name: "stock", allow: { team: { from: { namespace: "team" }, ports: [8080, 8082] } } },
    {},
  ),
  ...buildNamespaceObjects({ name: "monitoring" }, {}),
];
const planned = planAddOns(config, network).parts.flatMap((part) => (isHelmRelease(part) ? [] : part.objects));
const policies = [...planned, ...shop, ...others].filter(({ kind }) => kind.endsWith("NetworkPolicy"));

const pod = (namespace: string, name: string, value: string, account = "default") => [
  `k8s:io.cilium.k8s.policy.serviceaccount=${account}`,
  `k8s:${name}=${value}`,
  "k8s:io.cilium.k8s.policy.cluster=default",
  `k8s:io.kubernetes.pod.namespace=${namespace}`,
  `k8s:io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name=${namespace}`,
  ...(["loose", "kube-system"].includes(namespace)
    ? []
    : ["k8s:io.cilium.k8s.namespace.labels.app.kubernetes.io/managed-by=palisade"]),
];
/** Endpoints by Cilium's labels. An address stands for itself. */
const ENDPOINTS = {
  web: pod("team", "app", "web"),
  database: pod("team", "app", "database"),
  hook: pod("team", "app", "hook"),
  stock: pod("stock", "app", "api"),
  cache: pod("stock", "app", "cache"),
  scraper: pod("monitoring", "app", "prometheus", "prometheus"),
  neighbor: pod("monitoring", "app", "prometheus", "grafana"),
  namesake: pod("loose", "app", "prometheus", "prometheus"),
  "system agent": pod("kube-system", "app", "collector", "collector"),
  "team agent": pod("team", "app", "agent", "agent"),
  "monitoring agent": pod("monitoring", "app", "exporter", "exporter"),
  // Each has the namespace of one agent, and the service account of another.
  "system mix": pod("kube-system", "app", "agent", "agent"),
  "team mix": pod("team", "app", "exporter", "exporter"),
  "agent namesake": pod("loose", "app", "agent", "agent"),
  // Nobody wrote a policy for these two.
  stranger: pod("loose", "app", "any"),
  driver: pod("kube-system", "app", "ebs-csi-controller"),
  metrics: pod("kube-system", "app.kubernetes.io/name", "metrics-server"),
  dns: pod("kube-system", "k8s-app", "kube-dns"),
  "cert-manager": pod("cert-manager", "app.kubernetes.io/name", "cert-manager"),
  host: ["reserved:host"],
  "own api": ["reserved:host", "reserved:kube-apiserver"],
  node: ["reserved:remote-node"],
  api: ["reserved:kube-apiserver", "reserved:remote-node"],
  gateway: ["reserved:ingress"],
  metadata: ["cidr:169.254.169.254/32"],
  internet: ["cidr:203.0.113.10/32"],
  erp: ["cidr:10.50.0.7/32"],
  // Cilium labels an address with the selectors that match its name in a DNS answer.
  smtp: ["cidr:203.0.113.11/32", "fqdn:smtp.example.com"],
  wildcard: ["cidr:203.0.113.12/32", "fqdn:*.example.org"],
  s3: ["cidr:203.0.113.13/32", "fqdn:**.amazonaws.com"],
  rebound: ["cidr:169.254.169.254/32", "fqdn:smtp.example.com"],
  vpc: ["cidr:10.40.1.10/32"],
};
type Name = keyof typeof ENDPOINTS;
type Flow = readonly [from: Name, to: Name, port: number];

function evaluateFlows(flows: readonly Flow[], more: readonly object[]): readonly boolean[] {
  const input = JSON.stringify({
    policies: [...policies, ...more],
    endpoints: ENDPOINTS,
    flows: flows.map(([from, to, port]) => ({ from, to, port, protocol: [53, 8125].includes(port) ? "UDP" : "TCP" })),
  });
  const { status, stdout, stderr } = spawnSync(join(PALISADE_ROOT, ".palisade", "tools", "cilium-policy"), {
    input,
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(stderr);
  return JSON.parse(stdout) as readonly boolean[];
}

const expectAll = (flows: readonly Flow[], allowed: boolean, more: readonly object[] = []) => {
  const wrong = evaluateFlows(flows, more).flatMap((verdict, index) =>
    verdict === allowed ? [] : [flows[index]?.join(" ")],
  );
  expect(wrong).toEqual([]);
};

/** Talos API, trustd, etcd, and the gateway. */
const SERVICES = [50000, 50001, 2379, 2380, 2383, 8443];
const PODS = [
  "web",
  "database",
  "stranger",
  "driver",
  "metrics",
  "dns",
  "cert-manager",
  "scraper",
  "neighbor",
  "namesake",
  "system mix",
  "team mix",
  "agent namesake",
] as const;

test("no pod reaches the services of a node, not even where no other policy is", () => {
  const flows = PODS.flatMap((from) => [
    ...(["host", "node", "api"] as const).flatMap((to) => SERVICES.map((port): Flow => [from, to, port])),
    [from, "metadata", 80] as const,
  ]);
  expectAll(flows, false);
});

test.each<readonly [number, readonly Name[]]>([
  [10250, ["metrics", "scraper"]],
  ...[9100, 2381, 10257, 10259, 9962, 9963].map((port) => [port, ["scraper"]] as const),
])("port %i of nodes is open only to %j", (port, readers) => {
  const callNodes = (from: Name): readonly Flow[] => (["host", "node", "api"] as const).map((to) => [from, to, port]);
  expectAll(PODS.filter((from) => !readers.includes(from)).flatMap(callNodes), false);
  expectAll(readers.flatMap(callNodes), true);
});

test.each(["system agent", "team agent", "monitoring agent"] as const)(
  "the %s reaches its own node's kubelet and no other, whatever its namespace allows",
  (agent) => {
    const spec = { podSelector: {}, policyTypes: ["Egress"], egress: [{}] };
    const everything = ["kube-system", "team", "monitoring"].map((namespace) => ({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "everything", namespace },
      spec,
    }));
    const call = (targets: readonly Name[], ports: readonly number[]): readonly Flow[] =>
      targets.flatMap((to) => ports.map((port): Flow => [agent, to, port]));
    expectAll(call(["host", "own api"], [10250]), true);
    expectAll(call(["node", "api"], [10250]), false, everything);
    expectAll(call(["host", "own api", "node"], [...SERVICES, 9100, 2381]), false, everything);
  },
);

test("the gateway doesn't reach etcd's metrics, whatever a route's backend is", () => {
  expectAll(
    (["host", "node", "api"] as const).map((to): Flow => ["gateway", to, 2381]),
    false,
  );
});

test("a namespace lets through what it names", () => {
  expectAll(
    [
      ["web", "dns", 53],
      ["web", "database", 5432],
      ["web", "internet", 443],
      ["web", "erp", 1521],
      ["database", "erp", 8125],
      ["hook", "smtp", 587],
      ["hook", "wildcard", 587],
      ["hook", "s3", 443],
      ["hook", "dns", 53],
      ["web", "stock", 8080],
      ["scraper", "api", 6443],
      ["gateway", "web", 8080],
      ["api", "hook", 9443],
      ["cert-manager", "api", 6443],
      ["cert-manager", "internet", 443],
    ],
    true,
  );
});

test("and nothing else", () => {
  expectAll(
    [
      ["web", "erp", 1522],
      ["database", "erp", 1521],
      ["web", "vpc", 1521],
      ["web", "smtp", 587],
      ["hook", "smtp", 443],
      ["hook", "internet", 587],
      ["hook", "internet", 443],
      ["hook", "rebound", 587],
      ["web", "stock", 8081],
      ["web", "stock", 8082],
      ["web", "cache", 8080],
      ["database", "stock", 8080],
      ["stranger", "stock", 8080],
      ["stock", "web", 8080],
      ["scraper", "web", 8080],
      ["neighbor", "api", 6443],
      ["web", "database", 22],
      ["database", "web", 5432],
      ["database", "internet", 443],
      ["web", "internet", 80],
      ["web", "vpc", 443],
      ["web", "api", 6443],
      ["web", "stranger", 80],
      ["stranger", "web", 8080],
      ["internet", "web", 8080],
      ["api", "web", 9443],
    ],
    false,
  );
});

test("pods without a policy of their own keep the rest of their traffic", () => {
  expectAll(
    [
      ["stranger", "internet", 443],
      ["driver", "internet", 443],
      ["driver", "api", 6443],
    ],
    true,
  );
});

test("network.defaultDeny closes both directions of pods without a policy, except in kube-system", () => {
  const closed: readonly Flow[] = [
    ["stranger", "internet", 443],
    ["stranger", "dns", 53],
    ["driver", "stranger", 8080],
  ];
  expectAll(closed, true);
  expectAll(closed, false, [DEFAULT_DENY_POLICY]);
  expectAll(
    [
      ["driver", "api", 6443],
      ["web", "dns", 53],
      ["gateway", "web", 8080],
    ],
    true,
    [DEFAULT_DENY_POLICY],
  );
});

test("a team's own policy opens no destination", () => {
  const spec = { podSelector: {}, policyTypes: ["Egress"], egress: [{}] };
  const metadata = { name: "everything", namespace: "team" };
  const own = [{ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec }];
  expectAll(
    [
      ["web", "erp", 1522],
      ["stranger", "erp", 1521],
    ],
    false,
    own,
  );
  expectAll(
    [
      ["web", "erp", 1521],
      ["database", "internet", 443],
      ["dns", "erp", 1521],
    ],
    true,
    own,
  );
});

test.each<readonly [string, object, Flow]>([
  ["from the gateway to its backends", DNS_FOR_ALL, ["gateway", "web", 8080]],
  ["from clients to the gateway", BLOCK_CLIENTS, ["internet", "gateway", 8443]],
])("a policy that the gate reports drops traffic %s, and neither printed form does", (finding, spec, flow) => {
  const { text } = runGateWithPolicy(spec);
  expect(text).toContain(finding);
  expectAll([flow], false, [buildClusterWidePolicy(spec)]);
  for (const safe of Object.values(applyAdvice(spec, text))) expectAll([flow], true, [buildClusterWidePolicy(safe)]);
});

test("Cilium rejects a default deny without rules", () => {
  const spec = { endpointSelector: {}, enableDefaultDeny: { ingress: true, egress: true }, ingress: [], egress: [] };
  expect(() => evaluateFlows([], [buildClusterWidePolicy(spec)])).toThrow("rule must have at least one of");
});
