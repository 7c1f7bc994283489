import { namespaceObjects } from "../../../model/kubernetes/namespace";
import { podPlacement, reservedRoutes, separateDestinations } from "../../../policy/kubernetes/team-isolation";
import { environment, type Inputs, PASS, resource, told, UNKNOWN } from "../../support/policy/fixture";
import { namespace, object, pod, typeOf } from "../../support/policy/kubernetes-fixture";
import { findings, hidden } from "../kubernetes-cases";

const CONTROL_PLANE = "node-role.kubernetes.io/control-plane";

describe("placement", () => {
  const cluster = environment({ nodeAgents: [{ namespace: "apps", serviceAccount: "agent" }] });
  const evaluate = (spec: Inputs) => told(podPlacement, cluster, pod(spec));

  test.each([{ operator: "Exists" }, { operator: "Exists", effect: "NoSchedule" }, { key: CONTROL_PLANE }])(
    "rejects the toleration %j",
    (toleration) => {
      expect(evaluate({ tolerations: [toleration] })).toEqual(
        findings("pod", ["spec.tolerations.0 must not tolerate the taint of control plane nodes"]),
      );
    },
  );

  test("accepts other tolerations and priority classes", () => {
    const tolerations = [
      { key: "pool", value: "gpu" },
      { operator: "Exists", effect: "NoExecute" },
    ];
    expect(evaluate({ tolerations, priorityClassName: "important" })).toEqual(PASS);
  });

  test("doesn't pass what is not known", () => {
    expect(evaluate({ tolerations: [{ key: UNKNOWN }] })).toEqual(hidden("pod", ["spec.tolerations.0 is not known"]));
    expect(evaluate({ tolerations: UNKNOWN })).toEqual(hidden("pod", ["spec.tolerations is not known"]));
  });

  test("rejects a nodeName, unless the scheduler has set it", () => {
    const placed = pod({ nodeName: "a" });
    expect(told(podPlacement, cluster, placed)).toEqual(findings("pod", ["spec.nodeName must be absent"]));
    const outputs = { ...placed.outputs, status: { conditions: [{ type: "PodScheduled" }] } };
    expect(told(podPlacement, cluster, { ...pod(), outputs })).toEqual(PASS);
  });

  test("exempts a node agent in its own namespace only", () => {
    const spec = { serviceAccountName: "agent", priorityClassName: "system-node-critical" };
    expect(evaluate(spec)).toEqual(PASS);
    expect(told(podPlacement, cluster, object("v1", "Pod", "pod", { spec }, { namespace: "other" }))).toEqual(
      findings("pod", ["spec.priorityClassName must be no system class"]),
    );
  });
});

describe("two destinations in the database subnets", () => {
  function evaluate(stockPort: number, ...allowed: readonly string[]) {
    const destinations = Object.entries({ orders: 5432, stock: stockPort }).map(([name, port]) => ({
      name,
      peer: `destination:${name}`,
      protocol: "tcp" as const,
      ports: [port],
    }));
    const segments = Object.fromEntries(destinations.map(({ peer }) => [peer, "database"]));
    const portMatrix = { flows: [["a", "b", "tcp", 1, 1]], networks: {}, segments, destinations };
    const allow = Object.fromEntries(allowed.map((destination) => [destination, { to: { destination } }]));
    const planned = destinations.map((one) => ({ ...one, reason: "", cidrs: ["10.20.4.0/24"], hosts: [] }));
    const objects = namespaceObjects({ name: "shop", allow }, { destinations: planned }).map((one) =>
      resource(typeOf(one.apiVersion, one.kind), one.metadata.name, one),
    );
    return told(separateDestinations, environment({ portMatrix }), ...objects);
  }

  test("need different ports, unless the namespace allows both", () => {
    expect(evaluate(5432, "orders")).toEqual(
      findings("allow-orders", ["port 5432 opens the destination stock, for which the namespace has no allow"]),
    );
    expect(evaluate(5433, "orders")).toEqual(PASS);
    expect(evaluate(5432, "orders", "stock")).toEqual(PASS);
  });
});

describe("a namespace's own policy for a destination", () => {
  const destinations = [{ name: "orders", peer: "destination:orders", protocol: "tcp", ports: [5432] }];
  const segments = { "destination:orders": "database" };
  const portMatrix = { flows: [["a", "b", "tcp", 1, 1]], networks: {}, segments, destinations };
  function evaluate(cidr: string, labels: Inputs = {}) {
    const spec = { podSelector: {}, egress: [{ to: [{ ipBlock: { cidr } }], ports: [{ port: 5432 }] }] };
    const policy = object("networking.k8s.io/v1", "NetworkPolicy", "own", { spec });
    const cluster = environment({ portMatrix, vpcCidr: "10.20.0.0/16" });
    return told(separateDestinations, cluster, namespace("apps", { labels }), policy).outcome;
  }

  test("fails, because Cilium would drop its traffic, unless the namespace is exempt", () => {
    expect(evaluate("10.20.80.0/20")).toBe("fail");
    expect(evaluate("10.50.0.0/24")).toBe("pass");
    expect(evaluate("10.20.80.0/20", { "palisade/destinations": "unrestricted" })).toBe("not-applicable");
  });
});

describe("a route of the gateway", () => {
  const API = "gateway.networking.k8s.io/v1";
  const parent = { name: "applications", namespace: "gateway" };
  const gateway = object(API, "Gateway", "gateway", { spec: { listeners: [{ hostname: "*.example.com" }] } }, parent);
  const evaluate = (hostnames: readonly string[], annotations: Inputs = {}) =>
    told(
      reservedRoutes,
      gateway,
      namespace("apps", { annotations }),
      object(API, "HTTPRoute", "web", { spec: { parentRefs: [parent], hostnames } }),
    ).outcome;

  test("may use its namespace's name, or else the listed names", () => {
    const listed = { "palisade/hostnames": "www,help.example.com" };
    expect(evaluate(["apps.example.com"])).toBe("pass");
    expect(evaluate(["www.example.com", "help.example.com"], listed)).toBe("pass");
    expect(evaluate(["apps.example.com"], listed)).toBe("fail");
  });

  test.each([[[]], [["*.example.com"]], [["apps.example.com", "www.example.com"]]])("may not use %j", (hostnames) => {
    expect(evaluate(hostnames)).toBe("fail");
  });
});
