import { parse } from "yaml";
import { validateNetworkAllowRules } from "../../../config/schema/allow";
import { adviseOnDrop, type DropAdvice, type DropContext } from "../../../operations/diagnose/drop-advice";
import type { HubbleFlow } from "../../../operations/diagnose/dropped-flows";
import { LOAD_BALANCERS } from "../../support/model/node-ports";
import { buildDrop, buildPodEndpoint, buildReservedEndpoint } from "../../support/operations/hubble-flows";

const common = { reason: "A test", protocol: "tcp", cidrs: [], hosts: [] } as const;
const CONTEXT: DropContext = {
  forms: new Map([
    ["shop", "stack-file"],
    ["stock", "stack-file"],
    ["orders", "program"],
  ]),
  clusterCidrs: ["10.244.0.0/16", "10.96.0.0/16"],
  awsEndpoints: ["10.20.8.0/24"],
  destinations: [
    { ...common, name: "db", ports: [5432], cidrs: ["10.20.9.0/24"] },
    { ...common, name: "mail", ports: [587], hosts: ["smtp.example.com"] },
    { ...common, name: "pay", ports: [443], hosts: ["*.pay.example.com"] },
  ],
};
const WORLD = buildReservedEndpoint("world");
const CONTROL_PLANE = buildReservedEndpoint("kube-apiserver", "remote-node");
const [POD_IP, PUBLIC_IP] = ["10.244.2.3", "203.0.113.9"];
const DENY_RULE = { drop_reason_desc: "POLICY_DENY" };
const UDP = { l4: { UDP: { destination_port: 7946 } } };
const web = { app: "web" };
const cache = buildPodEndpoint("shop", "cache");
const api = buildPodEndpoint("stock", "api");

function advise(flow: HubbleFlow, context = CONTEXT): DropAdvice {
  const [protocol = "", header] = Object.entries(flow.l4 ?? {})[0] ?? [];
  return adviseOnDrop({ flow, protocol, port: header?.destination_port, packets: 1 }, context);
}

const fromShop = { from: { namespace: "shop", podLabels: web }, to: { app: "api" }, ports: [8080] };

test.each<[string, HubbleFlow, Readonly<Record<string, object>>]>([
  [
    "a pod of the namespace",
    buildDrop(cache, POD_IP, 6379),
    { shop: { from: web, to: { app: "cache" }, ports: [6379] } },
  ],
  ["a pod by UDP", buildDrop(cache, POD_IP, 0, UDP), { shop: { from: web, to: { app: "cache" }, ports: [] } }],
  [
    "a chart's pod, without its version",
    buildDrop(buildPodEndpoint("shop", "db", ["app.kubernetes.io/name=My_DB", "helm.sh/chart=db-1.2.3"]), POD_IP, 5432),
    { shop: { from: web, to: { "app.kubernetes.io/name": "My_DB" }, ports: [5432] } },
  ],
  [
    "another namespace",
    buildDrop(api, POD_IP, 8080),
    { shop: { from: web, to: { namespace: "stock", podLabels: { app: "api" } }, ports: [8080] }, stock: fromShop },
  ],
  [
    "another namespace that alone drops it",
    buildDrop(api, POD_IP, 8080, { traffic_direction: "INGRESS" }),
    { stock: fromShop },
  ],
  ["the API server", buildDrop(CONTROL_PLANE, "10.20.1.10", 6443), { shop: { from: web, to: "kubernetes-api" } }],
  [
    "a webhook",
    buildDrop(cache, POD_IP, 9443, { source: CONTROL_PLANE, traffic_direction: "INGRESS" }),
    { shop: { from: "kubernetes-api", to: { app: "cache" }, ports: [9443] } },
  ],
  ["a VPC endpoint", buildDrop(WORLD, "10.20.8.5", 443), { shop: { from: web, to: "aws" } }],
  [
    "an AWS host",
    buildDrop(WORLD, PUBLIC_IP, 443, { destination_names: ["sts.eu-west-1.amazonaws.com"] }),
    { shop: { from: web, to: "aws" } },
  ],
  ["a public address", buildDrop(WORLD, PUBLIC_IP, 443), { shop: { from: web, to: "internet" } }],
  [
    "a destination's network",
    buildDrop(WORLD, "10.20.9.4", 5432, DENY_RULE),
    { shop: { from: web, to: { destination: "db" }, ports: [5432] } },
  ],
  [
    "a destination's host",
    buildDrop(WORLD, PUBLIC_IP, 443, { destination_names: ["eu.pay.example.com"] }),
    { shop: { from: web, to: { destination: "pay" }, ports: [443] } },
  ],
  [
    "a destination's port",
    buildDrop(WORLD, PUBLIC_IP, 587),
    { shop: { from: web, to: { destination: "mail" }, ports: [587] } },
  ],
])("a connection to %s gets valid entries", (_, flow, expected) => {
  const entries = advise(flow).fixes.map(({ instruction, lines }) => {
    const namespace = /allow of (\w+)/.exec(instruction)?.[1];
    const allow = parse(lines.join("\n"));
    expect(validateNetworkAllowRules(allow, { namespace, destinations: CONTEXT.destinations })).toEqual([]);
    return [namespace, ...Object.values(allow)];
  });
  expect(entries).toEqual(Object.entries(expected));
});

test.each<[string, HubbleFlow, string]>([
  ["IMDS", buildDrop(WORLD, "169.254.169.254", 80, DENY_RULE), "instance metadata service"],
  ["a kubelet", buildDrop(buildReservedEndpoint("host"), "10.20.2.5", 10250, DENY_RULE), "cluster-wide rule"],
  ["etcd", buildDrop(CONTROL_PLANE, "10.20.1.10", 2379, DENY_RULE), "cluster-wide rule"],
  ["a pod that is gone", buildDrop(WORLD, POD_IP, 443), "no pod or Service"],
  [
    "a Service without pods",
    buildDrop(WORLD, "10.96.0.9", 80, { drop_reason_desc: "SERVICE_BACKEND_NOT_FOUND" }),
    "no policy dropped it",
  ],
  ["another namespace by UDP", buildDrop(api, POD_IP, 0, UDP), "NetworkPolicy for UDP"],
])("a connection to %s gets no entry", (_, flow, why) => {
  expect(advise(flow)).toEqual({ next: expect.stringContaining(why), fixes: [] });
});

test("a pod without labels gets the advice to add one", () => {
  const source = buildPodEndpoint("shop", "report", []);
  expect(advise(buildDrop(cache, POD_IP, 6379, { source })).next).toMatch(/^Give the pods a label first/);
  expect(advise(buildDrop(cache, POD_IP, 6379)).next).not.toContain("label");
});

test("an isolated environment gets no entry for a public address", () => {
  expect(advise(buildDrop(WORLD, PUBLIC_IP, 443), { ...CONTEXT, isolated: true }).fixes).toEqual([]);
});

test("an unknown private address needs a destination first", () => {
  expect(advise(buildDrop(WORLD, "10.50.0.4", 1521))).toMatchObject({
    next: expect.stringContaining("network.destinations, with the name tcp-1521"),
    fixes: [{ lines: [expect.stringContaining("to: { destination: tcp-1521 }")] }],
  });
});

test("a request from the gateway gets no lines, because the flow doesn't say which gateway sent it", () => {
  const flow = buildDrop(cache, POD_IP, 80, { source: buildReservedEndpoint("ingress"), traffic_direction: "INGRESS" });
  expect(advise(flow)).toEqual({ next: expect.stringMatching(/reachable.*routes\.md/), fixes: [] });
});

test("a request from the gateway to a namespace that was made by hand needs Cilium's entity", () => {
  const ingress = { source: buildReservedEndpoint("ingress"), traffic_direction: "INGRESS" };
  const flow = buildDrop(buildPodEndpoint("manual", "web"), POD_IP, 80, ingress);
  expect(advise(flow).next).toContain("manual needs a CiliumNetworkPolicy with fromEntities: [ingress]");
});

test("an entry for the internal gateway says that it opens the internet too", () => {
  const flow = buildDrop(WORLD, "10.20.8.5", 443, { destination_names: ["wiki.corp.example.com"] });
  expect(advise(flow).next).toContain("also opens HTTPS to the internet");
});

test("each namespace gets its own form, and one without allow gets none", () => {
  const listInstructions = (namespace: string) =>
    advise(buildDrop(buildPodEndpoint(namespace, "api"), POD_IP, 80)).fixes.map(({ instruction }) => instruction);
  const own = "Add to allow of shop in gitOps.repositories";
  expect(listInstructions("orders")).toEqual([own, 'Add to allow of the ApplicationNamespace "orders"']);
  expect(listInstructions("kube-system")).toEqual([own]);
});

test("a caller outside the cluster gets an entry only in a namespace with a load balancer's target", () => {
  const flow = buildDrop(cache, POD_IP, 8080, { source: WORLD, traffic_direction: "INGRESS" });
  const [fix] = advise(flow, { ...CONTEXT, loadBalancers: LOAD_BALANCERS }).fixes;
  expect(Object.values(parse(fix?.lines.join("\n") ?? ""))).toEqual([
    { from: "load-balancer", to: { app: "cache" }, ports: [8080] },
  ]);
  expect(advise(flow).fixes).toEqual([]);
});
