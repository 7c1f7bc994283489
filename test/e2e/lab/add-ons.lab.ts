/**
 * Real Cilium, CoreDNS and cloud controller with their planned values, on one control plane node and one worker. The
 * tests build on each other. Every address is one of the lab, whose network has no link to the machine's.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { buildNamespaceObjects } from "../../../model/kubernetes/namespace";
import { DEFAULT_DENY_POLICY } from "../../../model/kubernetes/pod-isolation";
import type { VerifyResultRow } from "../../../operations/verify/verify";
import { Site } from "../../rigs/drills/site";
import { capture } from "../../rigs/lab/capture";
import { readState, writeState } from "../../rigs/lab/lab-state";
import { freeAddress, prefixOf } from "../../rigs/lab/planned-cluster";
import { builtProgram } from "../../rigs/lab/programs";
import { startAwsMock } from "../../rigs/lab/real-add-ons";
import { buildProbe, CiliumCluster, readOutput, retry } from "./cilium-cluster";

const [CONTROL_PLANE, WORKER] = ["control-plane-a", "worker-general"];
/** The lab's router answers at this address, in the place of the internet. */
const OUTSIDE = "203.0.113.10";
const OUTSIDE_NAME = "outside.example.com";
const DNS_PODS = "pods --namespace=kube-system --selector=k8s-app=kube-dns";
const LOOKUP = "nslookup -type=a kubernetes.default.svc.cluster.local";

let site: Site;
let lab: CiliumCluster;

const findAddress = (node: string): string => lab.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";
const findName = (node: string): string =>
  `ip-${findAddress(node).replaceAll(".", "-")}.${lab.cluster.planned.network.domain}`;
const findFile = (name: string): string => join(lab.cluster.lab.folder, name);

/** What Cilium, Talos and the kubelet would change on the machine if they weren't confined. */
function readMachine(): object {
  const parameters = [
    ...["unprivileged_bpf_disabled", "timer_migration", "panic", "panic_on_oops", "pid_max"].map(
      (name) => `kernel/${name}`,
    ),
    ...["vm/overcommit_memory", "fs/inotify/max_user_instances", "net/ipv4/ip_forward", "net/ipv4/conf/all/rp_filter"],
  ];
  return {
    parameters: parameters.map((name) => [name, readFileSync(`/proc/sys/${name}`, "utf8")]),
    interfaces: readdirSync("/sys/class/net"),
    pinned: readdirSync("/sys/fs/bpf"),
  };
}
const machine = readMachine();

/** A new policy takes a moment to reach the nodes. */
function expectConnections(pod: string, expected: Readonly<Record<string, string>>): Promise<void> {
  return retry(async () => expect(await lab.dial(pod, Object.keys(expected))).toEqual(expected), 45);
}

async function runInAgent(node: string, script: string): Promise<string> {
  const pods = `pods --namespace=kube-system --selector=k8s-app=cilium --field-selector=spec.nodeName=${findName(node)}`;
  const [agent] = await lab.get(pods, ".items[*].metadata.name");
  return await lab.exec(`kube-system/${agent}`, script);
}

function expectDnsOn(...nodes: readonly string[]): Promise<void> {
  return retry(async () => {
    const slices = "endpointslices --namespace=kube-system --selector=k8s-app=kube-dns";
    const ready = await lab.get(slices, ".items[*].endpoints[?(@.conditions.ready==true)].nodeName");
    expect(ready.toSorted()).toEqual(nodes.map(findName).toSorted());
    expect(await lab.get(DNS_PODS, ".items[*].metadata.name")).toHaveLength(2);
  }, 420);
}

beforeAll(async () => {
  const applications = { exposure: "internet", pool: "general", domain: "apps.example.com" };
  const settings = {
    "controlPlane.count": 1,
    // The tests of pod isolation need pods that no other policy limits. Later tests apply the default deny themselves.
    "network.defaultDeny": false,
    protection: { disposable: true },
    applications,
  };
  site = await Site.start("add-ons", settings, { realAddOns: true });
  lab = new CiliumCluster(site.cluster, site.plan);
  // `verify` calls the Talos API from the bastion's address.
  await lab.enforceSecurityGroups([], { admin: freeAddress(site.plan, "management", 0) });
  await startAwsMock(site.cluster.lab, site.plan);
  await site.launch(CONTROL_PLANE);
  site.cluster.startAddOns();
  await site.reconcile();
}, 1_200_000);

afterAll(async () => {
  await site?.stop();
});

describe("a new cluster", () => {
  test("starts the cloud controller in spite of Cilium's taint, and gets provider ID and zone", async () => {
    const node = `node ${findName(CONTROL_PLANE)}`;
    await retry(() => lab.kubectl(`taint ${node} --overwrite node.cilium.io/agent-not-ready:NoSchedule`), 240);
    await lab.install("aws-cloud-controller-manager");
    const zone = `${lab.plan.account.region}a`;
    await retry(async () => {
      expect(await lab.get(node, ".spec.providerID")).toEqual([
        `aws:///${zone}/${lab.cluster.lab.nodes[CONTROL_PLANE]?.instance}`,
      ]);
      expect(await lab.get(node, ".metadata.labels.topology\\.kubernetes\\.io/zone")).toEqual([zone]);
      expect(await lab.get(node, ".spec.taints[*].key")).not.toContain(
        "node.cloudprovider.kubernetes.io/uninitialized",
      );
    }, 240);
  });

  test("becomes Ready through Cilium", async () => {
    expect(await lab.kubectl("get nodes")).toContain("NotReady");
    await lab.install("gateway-api");
    await lab.install("cilium");
    await lab.kubectl("wait nodes --all --for=condition=Ready --timeout=2m");
  });

  test("has DNS with one node, and spreads it when a worker joins", async () => {
    await expectDnsOn(CONTROL_PLANE, CONTROL_PLANE);
    await lab.install("cluster-dns");
    await expectDnsOn(CONTROL_PLANE);
    await site.launch(WORKER);
    await expectDnsOn(CONTROL_PLANE, WORKER);
  });

  test("runs pods whose kubelet probes pass under default deny", async () => {
    await readOutput(lab.cluster.lab.run("ip", ["address", "replace", `${OUTSIDE}/32`, "dev", "lo"]));
    lab.cluster.lab.startService("outside", builtProgram("lab-probe"), ["serve", "80", "443"]);
    const state = readState(lab.cluster.lab.folder);
    writeState(lab.cluster.lab.folder, { ...state, names: { ...state.names, [OUTSIDE_NAME]: OUTSIDE } });
    await lab.install("admission");
    const allow = {
      database: { from: { app: "web" }, to: { app: "database" }, ports: [5432] },
      payments: { from: { app: "web" }, to: "internet" },
      api: { from: { app: "web" }, to: "kubernetes-api" },
      hook: { from: "kubernetes-api", to: { app: "hook" }, ports: [9443] },
    } as const;
    const open = { apiVersion: "v1", kind: "Namespace", metadata: { name: "open" } };
    await lab.apply(open, ...buildNamespaceObjects({ name: "shop", reachable: true, allow }, {}));
    const request = "req -x509 -noenc -subj /CN=hook -addext subjectAltName=DNS:hook.shop.svc,DNS:hook-cp.shop.svc";
    await readOutput(
      capture("openssl", [...request.split(" "), "-keyout", findFile("tls.key"), "-out", findFile("tls.crt")]),
    );
    await lab.kubectl(
      "create secret tls hook --namespace=shop",
      "--key",
      findFile("tls.key"),
      "--cert",
      findFile("tls.crt"),
    );
    const pods = [
      ...["open/a", "open/a-cp", "kube-system/system-cp", "shop/web", "shop/web-cp", "shop/database"].flatMap((pod) =>
        buildProbe(pod),
      ),
      ...["shop/hook", "shop/hook-cp"].flatMap((pod) => buildProbe(pod, [8080, 9443])),
      // In Envoy's place.
      ...buildProbe("kube-system/listener", [8443], { hostNetwork: true }),
    ];
    await retry(() => lab.apply(...pods));
    const ready = await lab.kubectl("wait pods --all-namespaces --selector=pod --for=condition=Ready --timeout=5m");
    expect(ready.split("\n")).toHaveLength(9);
  });
});

describe("pod isolation", () => {
  /** Each port at both addresses of a node: in the VPC and in the pod network. */
  async function listTargets(node: string, ports: readonly number[]): Promise<readonly string[]> {
    const addresses = await lab.get(`ciliumnode ${findName(node)}`, ".spec.addresses[*].ip");
    expect(addresses).toHaveLength(2);
    return addresses.flatMap((address) => ports.map((port) => `${address}:${port}`));
  }

  async function expectClosed(pod: string): Promise<void> {
    const ports = [10250, 50000, 50001, 2379, 2380, 8443];
    const targets = [...(await listTargets(CONTROL_PLANE, ports)), ...(await listTargets(WORKER, ports))];
    await expectConnections(pod, Object.fromEntries(targets.map((target) => [target, "dropped"])));
  }

  test("is needed: without it a pod reaches the kubelet, the Talos API, trustd and the gateway's port", async () => {
    const targets = [
      ...(await listTargets(CONTROL_PLANE, [10250, 50000, 50001])),
      ...(await listTargets(WORKER, [8443])),
    ];
    const inPodNetwork = targets.filter(
      (target) => ![CONTROL_PLANE, WORKER].some((node) => target.startsWith(`${findAddress(node)}:`)),
    );
    await expectConnections("open/a", Object.fromEntries(inPodNetwork.map((target) => [target, "open"])));
  });

  test("denies IMDS and the kubelet in a pod's BPF policy map", async () => {
    const [id] = await lab.get("ciliumendpoint a --namespace=open", ".status.id");
    const readMap = (): Promise<string> => runInAgent(WORKER, `cilium-dbg bpf policy get ${id}`);
    const denial = /Deny +Egress +cidr:169\.254\.169\.254\/32 +ANY/;
    expect(await readMap()).not.toMatch(denial);
    await lab.install("pod-isolation");
    await retry(async () => expect(await readMap()).toMatch(denial));
    // A policy of its own, which can arrive later. An earlier connection would reach the security groups.
    await retry(async () => expect(await readMap()).toMatch(/Deny +Egress .* 10250\/TCP/));
  });

  test.each(["open/a", "open/a-cp", "kube-system/system-cp"])("drops %s at both addresses of both nodes", (pod) =>
    expectClosed(pod),
  );

  test("wins over a team's policy that allows everything", async () => {
    const spec = { podSelector: { matchLabels: { pod: "hook" } }, policyTypes: ["Egress"], egress: [{}] };
    await lab.apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "all", namespace: "shop" },
      spec,
    });
    await expectConnections("shop/hook", { "a.open:8080": "open" });
    await expectClosed("shop/hook");
  });
});

describe("traffic", () => {
  test("crosses nodes through a Service, with the pod's address", async () => {
    expect(await lab.exec("open/a", "timeout 30 wget -qO- a-cp:8080/big | wc -c")).toBe("5000000");
    expect([await lab.exec("open/a", "timeout 30 wget -qO- a-cp:8080")]).toEqual(
      await lab.get("pod a --namespace=open", ".status.podIP"),
    );
  });

  test("leaves the cluster with the node's address", async () => {
    expect(await lab.exec("open/a", `timeout 30 wget -qO- ${OUTSIDE}`)).toBe(findAddress(WORKER));
  });

  test("to DNS passes default deny, for the cluster's names and the VPC's", async () => {
    const [service] = await lab.get("service kubernetes", ".spec.clusterIP");
    expect(await lab.exec("shop/database", LOOKUP)).toContain(`Address: ${service}`);
    expect(await lab.exec("shop/database", `nslookup -type=a ${OUTSIDE_NAME}`)).toContain(`Address: ${OUTSIDE}`);
  });

  test.each([
    ["open/a", ["a.open:8080", "kubernetes.default:443", "internet:443", "internet:80", "vpc:443"]],
    ["shop/web", ["database.shop:5432", "kubernetes.default:443", "internet:443"]],
    ["shop/web-cp", ["database.shop:5432", "kubernetes.default:443", "internet:443"]],
    ["shop/hook-cp", []],
  ])("from %s reaches only %j", async (pod, open: readonly string[]) => {
    const targets = [
      "database.shop:5432",
      "database.shop:8080",
      "hook.shop:9443",
      "a.open:8080",
      "kubernetes.default:443",
      "internet:443",
      "internet:80",
      "vpc:443",
    ];
    const resolve = (target: string): string =>
      target.replace("internet", OUTSIDE).replace("vpc", lab.cluster.planned.network.management);
    await expectConnections(
      pod,
      Object.fromEntries(targets.map((target) => [resolve(target), open.includes(target) ? "open" : "dropped"])),
    );
  });

  test("from the API server reaches a webhook on either node", async () => {
    const webhooks = ["hook", "hook-cp"].map((name) => ({
      name: `${name}.example.com`,
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "open" } },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE"] }],
      clientConfig: {
        caBundle: readFileSync(findFile("tls.crt"), "base64"),
        service: { namespace: "shop", name, port: 9443, path: "/review" },
      },
    }));
    await lab.apply({
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name: "hook" },
      webhooks,
    });
    await retry(async () => {
      const { stderr } = await lab.cluster.kubectl([
        "create",
        "configmap",
        "one",
        "--namespace=open",
        "--dry-run=server",
      ]);
      expect(stderr.trim().split("\n").toSorted()).toEqual([
        "Warning: admitted by hook",
        "Warning: admitted by hook-cp",
      ]);
    }, 30);
  });

  test("can be allowed by toFQDNs, and Hubble shows what is dropped", async () => {
    const [named, other] = [`${OUTSIDE_NAME}:443`, `${lab.cluster.planned.network.management}:443`];
    await expectConnections("shop/database", { [named]: "dropped" });
    expect(await runInAgent(WORKER, "hubble observe --from-pod shop/database --verdict DROPPED")).toContain(
      "Policy denied",
    );
    const dns = { ports: [{ port: "53", protocol: "ANY" }], rules: { dns: [{ matchPattern: "*" }] } };
    const egress = [
      {
        toEndpoints: [{ matchLabels: { "io.kubernetes.pod.namespace": "kube-system", "k8s-app": "kube-dns" } }],
        toPorts: [dns],
      },
      { toFQDNs: [{ matchName: OUTSIDE_NAME }] },
    ];
    const spec = { endpointSelector: { matchLabels: { app: "database" } }, egress };
    await lab.apply({
      apiVersion: "cilium.io/v2",
      kind: "CiliumNetworkPolicy",
      metadata: { name: "by-name", namespace: "shop" },
      spec,
    });
    await expectConnections("shop/database", { [named]: "open", [other]: "dropped" });
  });

  test("between nodes loses only ICMP to the security groups, which Cilium's health report shows", async () => {
    expect(await lab.nft("list set ip groups denied")).not.toContain("elements");
    await retry(async () => {
      expect(await runInAgent(WORKER, "cilium-dbg status")).toMatch(
        new RegExp(`${findAddress(CONTROL_PLANE)} +0/1 +1/1`),
      );
    }, 180);
  });

  test("to Hubble's port would find no listener, and the security groups drop it", async () => {
    await expectConnections("kube-system/listener", {
      "127.0.0.1:4244": "refused",
      [`${findAddress(CONTROL_PLANE)}:4244`]: "dropped",
    });
    expect(await lab.nft("list set ip groups denied")).toContain("4244");
  });
});

async function verify(): Promise<VerifyResultRow | undefined> {
  const { stdout, said } = await site.command(["verify", "--json"]);
  if (stdout === "") throw new Error(said);
  return (JSON.parse(stdout) as readonly VerifyResultRow[]).find(({ id }) => id === "INF-20");
}

test("verify names a missing default deny and what allows everything, and passes once those are gone", async () => {
  // No log forwarder runs, and the check of audit lines would wait for one.
  site.fault = ({ action }) =>
    action === "logs:FilterLogEvents" ? { text: '{"events":[{"message":""}]}' } : undefined;
  await lab.apply({
    apiVersion: "cilium.io/v2",
    kind: "CiliumNetworkPolicy",
    metadata: { name: "all", namespace: "shop" },
    spec: { endpointSelector: {}, ingress: [{ fromEntities: ["all"] }] },
  });
  const allowAll = "everything is allowed by NetworkPolicy shop/all (egress), CiliumNetworkPolicy shop/all (ingress)";
  const advice =
    "limit such rules to peers or ports, or accept them by labeling the Namespace (or cluster-wide policy) with palisade/verify=accepted";
  const probed = "default deny works in a test namespace";
  const seen = `${allowAll}; ${advice}; ${probed}`;
  expect(await verify()).toMatchObject({
    result: "FAIL",
    seen: `no such policy in open, which network.defaultDeny would cut off; ${seen}`,
  });
  await lab.kubectl("delete namespace open");
  expect(await verify()).toMatchObject({ result: "FAIL", seen });
  await lab.kubectl("label namespace shop palisade/verify=accepted");
  expect(await verify()).toMatchObject({ result: "pass", seen: `accepted: ${allowAll}; ${probed}` });
  await lab.kubectl("label namespace shop palisade/verify-");
  await lab.kubectl("delete networkpolicy/all ciliumnetworkpolicy/all --namespace=shop");
  expect(await verify()).toMatchObject({ result: "pass", seen: probed });
});

describe("the cluster-wide default deny", () => {
  let targets: readonly string[] = [];
  const expectOpen = (...open: readonly string[]) =>
    expectConnections(
      "manual/a",
      Object.fromEntries(targets.map((to) => [to, open.includes(to) ? "open" : "dropped"])),
    );

  test("cuts off a pod in a namespace that was made by hand", async () => {
    await lab.kubectl("create namespace manual");
    await retry(() => lab.apply(...buildProbe("manual/a"), ...buildProbe("manual/a-cp")));
    await lab.kubectl("wait pods --namespace=manual --all --for=condition=Ready --timeout=5m");
    const [peer] = await lab.get("pod a-cp --namespace=manual", ".status.podIP");
    const [system] = await lab.get("pod system-cp --namespace=kube-system", ".status.podIP");
    const [dns] = await lab.get("service kube-dns --namespace=kube-system", ".spec.clusterIP");
    targets = [`${peer}:8080`, `${system}:8080`, `${dns}:53`, `${findAddress(CONTROL_PLANE)}:6443`, `${OUTSIDE}:443`];
    await expectOpen(...targets);
    await lab.apply(DEFAULT_DENY_POLICY);
    await expectOpen();
    await expectConnections("kube-system/system-cp", { [`${peer}:8080`]: "dropped", [`${dns}:53`]: "open" });
  });

  test("lets a policy allow one connection", async () => {
    const ports = [{ port: 8080 }];
    const spec = {
      podSelector: {},
      ingress: [{ from: [{ podSelector: {} }], ports }],
      egress: [{ to: [{ podSelector: {} }], ports }],
    };
    const metadata = { name: "inside", namespace: "manual" };
    await lab.apply({ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec });
    await expectOpen(...targets.slice(0, 1));
  });

  test("keeps other namespaces' traffic, the kubelet's probes and Cilium's health checks", async () => {
    await expectConnections("shop/web", { "database.shop:5432": "open", "kubernetes.default:443": "open" });
    expect(await lab.get("pods --namespace=manual", ".items[*].status.containerStatuses[0].ready")).toEqual([
      "true",
      "true",
    ]);
    const endpoints = JSON.parse(await runInAgent(WORKER, "cilium-dbg endpoint list --output json")) as readonly {
      readonly status: {
        readonly identity: { readonly labels: string[] };
        readonly policy: { readonly realized: object };
      };
    }[];
    const health = endpoints.find(({ status }) => status.identity.labels.includes("reserved:health"));
    // The deny rules of the pods' isolation select every endpoint's egress. The default deny would add its ingress.
    expect(health?.status.policy.realized).toMatchObject({ "policy-enabled": "egress" });
  });

  test("is proved by verify", async () => {
    expect(await verify()).toMatchObject({
      result: "pass",
      seen: "a new namespace denies traffic until a policy allows it",
    });
    await lab.kubectl("delete namespace manual");
  });
});

describe("DNS", () => {
  test("loses no lookup in a drain, and its last pod can't be evicted", async () => {
    const drain = (node: string, seconds: number): Promise<string> =>
      lab.kubectl(`drain ${findName(node)} --pod-selector=k8s-app=kube-dns --timeout=${seconds}s`);
    const [lookups] = await Promise.all([
      lab.exec(
        "shop/web-cp",
        `for i in $(seq 40); do timeout 2 ${LOOKUP} >/dev/null && printf . || printf X; sleep 0.5; done`,
      ),
      sleep(3000).then(() => drain(WORKER, 90)),
    ]);
    expect(lookups).toBe(".".repeat(40));
    await expect(drain(CONTROL_PLANE, 5)).rejects.toThrow("disruption budget");
    await lab.kubectl(`uncordon ${findName(WORKER)} ${findName(CONTROL_PLANE)}`);
    await expectDnsOn(CONTROL_PLANE, WORKER);
  });

  test("works straight to the VPC's resolver, as on AWS", async () => {
    const [, resolver] = (await readOutput(lab.cluster.lab.run("cat", ["/etc/resolv.conf"]))).split(" ");
    const given = await lab.kubectl("get configmap coredns --namespace=kube-system --output=jsonpath={.data.Corefile}");
    const Corefile = given.replace("/etc/resolv.conf", resolver ?? "");
    expect(Corefile).not.toBe(given);
    await lab.kubectl(
      "patch configmap coredns --namespace=kube-system --patch",
      JSON.stringify({ data: { Corefile } }),
    );
    await lab.kubectl("rollout restart deployment/coredns --namespace=kube-system");
    await lab.kubectl("rollout status deployment/coredns --namespace=kube-system --timeout=3m");
    await expectDnsOn(CONTROL_PLANE, WORKER);
    expect(await lab.exec("shop/web", `nslookup -type=a ${OUTSIDE_NAME}`)).toContain(`Address: ${OUTSIDE}`);
  });
});

describe("a worker that loses power", () => {
  test("leaves a DNS pod that answers", async () => {
    await lab.cluster.lab.kill(WORKER);
    // Until the node is NotReady, half of the lookups still go to its pod.
    const script = `for i in $(seq 20); do timeout 1 ${LOOKUP} && break; done`;
    expect(await lab.exec("shop/web-cp", script)).toContain("Name:");
  });

  test("is deleted by the cloud controller when its instance is gone, and a new one takes over", async () => {
    await site.terminate(WORKER);
    await site.launch(WORKER, {
      name: "worker-new",
      address: `${freeAddress(lab.plan, "worker", 9)}/${prefixOf(lab.plan, "worker")}`,
    });
    await expectDnsOn(CONTROL_PLANE, "worker-new");
    expect(await lab.get("nodes", ".items[*].metadata.name")).toEqual(
      [CONTROL_PLANE, "worker-new"].map(findName).toSorted(),
    );
  });
});

test("the cloud controller was denied nothing by IAM or RBAC", async () => {
  const actions = readFileSync(findFile("aws-mock.log"), "utf8");
  expect(actions).toContain("allowed ec2:DescribeInstances");
  expect(actions).not.toContain("denied");
  expect(await lab.kubectl("logs daemonset/aws-cloud-controller-manager --namespace=kube-system")).not.toContain(
    "forbidden",
  );
});

describe("the machine", () => {
  test("has its kernel parameters and interfaces as before", () => {
    expect(readMachine()).toEqual(machine);
  });

  test("is guarded: the agent starts only after the check", async () => {
    expect(await lab.kubectl("logs daemonset/cilium --namespace=kube-system --limit-bytes=100")).toMatch(
      /^lab-guard: confined/,
    );
  });

  test("is guarded: nothing starts outside a node's cgroup and network, or with writable parameters", async () => {
    // The lab's router is such a place. It gets a node's identity in a mount namespace of its own.
    const identity = await runInAgent(CONTROL_PLANE, "cat /run/cilium/lab-node");
    const script =
      'mount -t tmpfs none /run; mkdir /run/cilium; echo "$1" >/run/cilium/lab-node; "$0" /bin/echo started';
    const { code, stdout, stderr } = await lab.cluster.lab.run("unshare", [
      "--mount",
      "sh",
      "-ec",
      script,
      builtProgram("lab-guard"),
      identity,
    ]);
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toContain("the network namespace is not the node's");
    expect(stderr).toContain("is not the node's cgroup");
    expect(stderr).toMatch(/the kernel parameter \/proc\/sys\/\S+ is writable/);
  });
});
