/** Who reaches whom with the planned network policies, by the code with which Cilium itself decides that. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "../../cli/root";
import { isRelease, planAddOns, surroundingsOf } from "../../model/add-ons/plan";
import { namespaceObjects } from "../../model/kubernetes/namespace";
import { planNetwork } from "../../model/network/network";
import { everyAddOn, stackConfig } from "../model/stack-config";

const config = everyAddOn(stackConfig());
const network = planNetwork(config);
const shop = namespaceObjects(
  {
    name: "team",
    reachable: true,
    allow: {
      database: { from: { app: "web" }, to: { app: "database" }, ports: [5432] },
      payments: { from: { app: "web" }, to: "internet" },
      hook: { from: "kubernetes-api", to: { app: "hook" }, ports: [9443] },
    },
  },
  surroundingsOf(config, network),
);
const planned = planAddOns(config, network).parts.flatMap((part) => (isRelease(part) ? [] : part.objects));
const policies = [...planned, ...shop].filter(({ kind }) => kind.endsWith("NetworkPolicy"));

const pod = (namespace: string, name: string, value: string) => [
  `k8s:${name}=${value}`,
  "k8s:io.cilium.k8s.policy.cluster=default",
  `k8s:io.kubernetes.pod.namespace=${namespace}`,
  `k8s:io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name=${namespace}`,
];
/** Endpoints by Cilium's labels. An address stands for itself. */
const ENDPOINTS = {
  web: pod("team", "app", "web"),
  database: pod("team", "app", "database"),
  hook: pod("team", "app", "hook"),
  // Nobody wrote a policy for these two.
  stranger: pod("loose", "app", "any"),
  driver: pod("kube-system", "app", "ebs-csi-controller"),
  metrics: pod("kube-system", "app.kubernetes.io/name", "metrics-server"),
  dns: pod("kube-system", "k8s-app", "kube-dns"),
  "cert-manager": pod("cert-manager", "app.kubernetes.io/name", "cert-manager"),
  host: ["reserved:host"],
  node: ["reserved:remote-node"],
  api: ["reserved:kube-apiserver", "reserved:remote-node"],
  gateway: ["reserved:ingress"],
  metadata: ["cidr:169.254.169.254/32"],
  internet: ["cidr:203.0.113.10/32"],
  vpc: ["cidr:10.40.1.10/32"],
};
type Name = keyof typeof ENDPOINTS;
type Flow = readonly [from: Name, to: Name, port: number];

function verdicts(flows: readonly Flow[]): readonly boolean[] {
  const input = JSON.stringify({
    policies,
    endpoints: ENDPOINTS,
    flows: flows.map(([from, to, port]) => ({ from, to, port, protocol: port === 53 ? "UDP" : "TCP" })),
  });
  const { status, stdout, stderr } = spawnSync(join(ROOT, ".palisade", "tools", "cilium-policy"), {
    input,
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(stderr);
  return JSON.parse(stdout) as readonly boolean[];
}

const expectAll = (flows: readonly Flow[], allowed: boolean) => {
  const wrong = verdicts(flows).flatMap((verdict, index) => (verdict === allowed ? [] : [flows[index]?.join(" ")]));
  expect(wrong).toEqual([]);
};

/** Talos API, trustd, etcd and its metrics, and the gateway. */
const SERVICES = [50000, 50001, 2379, 2380, 2381, 2383, 8443];
const PODS = ["web", "database", "stranger", "driver", "metrics", "dns", "cert-manager"] as const;

test("no pod reaches the services of a node, not even where no other policy is", () => {
  const flows = PODS.flatMap((from) => [
    ...(["host", "node", "api"] as const).flatMap((to) => SERVICES.map((port): Flow => [from, to, port])),
    [from, "metadata", 80] as const,
  ]);
  expectAll(flows, false);
});

test("only metrics-server reaches kubelets", () => {
  const others = PODS.filter((from) => from !== "metrics");
  expectAll(
    others.flatMap((from) => [[from, "host", 10250] as const, [from, "node", 10250] as const]),
    false,
  );
  expectAll(
    [
      ["metrics", "host", 10250],
      ["metrics", "node", 10250],
    ],
    true,
  );
});

test("a namespace lets through what it names", () => {
  expectAll(
    [
      ["web", "dns", 53],
      ["web", "database", 5432],
      ["web", "internet", 443],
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
