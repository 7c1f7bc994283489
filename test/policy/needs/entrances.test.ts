import { LOAD_BALANCERS } from "../../support/model/node-ports";
import { UNKNOWN_STRING } from "../../support/policy/fixture";
import {
  createDeployment,
  createManifest,
  createResolver,
  createResourceView,
  formatNeeds,
  listAddedManifests,
  type Manifest,
  PUBLIC_GATEWAY,
  parseFix,
} from "../../support/policy/needs-references";

const sections = { applications: PUBLIC_GATEWAY };
const resolveClosed = createResolver({ sections });
const resolve = createResolver({ sections, namespace: { reachable: true } });
const TWO_GATEWAYS = { applications: { ...PUBLIC_GATEWAY, secondGateway: { domain: "corp.example.com" } } };
const INTERNAL_GATEWAY = { applications: { ...PUBLIC_GATEWAY, exposure: "networks" } } as const;
const GUIDE = "docs/guides/routes.md#who-can-reach-a-route";

const createService = (name: string, spec: object = {}): Manifest =>
  createManifest("v1 Service", name, { ports: [{ name: "http", port: 80, targetPort: 8080 }], ...spec });
const createIngress = (spec: object, annotations: object = {}): Manifest =>
  createManifest("networking.k8s.io/v1 Ingress", "web", spec, { annotations });
const createRoute = (spec: object = {}): Manifest =>
  createManifest("gateway.networking.k8s.io/v1 HTTPRoute", "web", {
    parentRefs: [{ name: "applications", namespace: "gateway" }],
    hostnames: ["shop.apps.example.com"],
    rules: [{ backendRefs: [{ name: "web", port: 80 }] }],
    ...spec,
  });
const web = createService("web");
const backend = { service: { name: "web", port: { name: "http" } } };

describe("an Ingress", () => {
  it.each([
    ["an internal class", { ingressClassName: "nginx-internal" }, {}],
    ["an internal scheme", { ingressClassName: "alb" }, { "alb.ingress.kubernetes.io/scheme": "internal" }],
    ["an allow-list", {}, { "nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8" }],
    ["a sign-in", {}, { "nginx.ingress.kubernetes.io/auth-url": "https://sign-in.example.com" }],
    ["no setting", {}, {}],
  ])("with %s gets a warning, and no lines", (_, spec, annotations) => {
    const rules = [{ host: "shop.apps.example.com", http: { paths: [{ backend }] } }];
    expect(resolveClosed(web, createIngress({ ...spec, rules }, annotations))).toMatchObject([
      { message: expect.stringContaining(GUIDE), fixes: [], identity: "entrance", blocksDeployment: true },
    ]);
  });

  it.each([
    [{}, "The cluster has no gateway"],
    [sections, "Here, gateway/applications is public, and an internal gateway needs applications.secondGateway"],
    [INTERNAL_GATEWAY, "Here, gateway/applications is internal"],
    [TWO_GATEWAYS, "Here, gateway/applications is public, and gateway/internal is internal"],
  ])("is told who reaches the gateways of %j", (sections, gateways) => {
    expect(formatNeeds(createResolver({ sections })(createIngress({ ingressClassName: "alb" })))).toBe(
      `Ingress web has no controller for its class alb, so it gets no requests; only a route does. ${gateways}. A route has no source ranges and no sign-in (${GUIDE})`,
    );
  });

  it("is reported beside a chart that wasn't rendered", () => {
    const chart = createResourceView("kubernetes:helm.sh/v3:Release", "remote", { chart: "oci://example.com/remote" });
    const needs = createResolver({ sections, resources: [chart] })(createIngress({ ingressClassName: "alb" }));
    expect(formatNeeds(needs)).toContain("no controller for its class alb (unless an unrendered chart installs one)");
  });

  it("is accepted if its class exists", () => {
    const ingressClass = createManifest("networking.k8s.io/v1 IngressClass", "alb");
    expect(resolve(createIngress({ ingressClassName: "alb" }), createIngress({}), ingressClass)).toEqual([]);
    expect(resolve(createIngress({ ingressClassName: "nginx" }), ingressClass)).toHaveLength(1);
  });
});

describe("a Service that the quota denies", () => {
  const ANNOTATION = "service.beta.kubernetes.io/";

  it.each([
    [{ loadBalancerSourceRanges: ["10.0.0.0/8"] }, {}],
    [{}, { [`${ANNOTATION}load-balancer-source-ranges`]: "10.0.0.0/8" }],
  ])("gets no lines if it has source ranges, as in %j %j", (spec, annotations) => {
    const service = {
      ...createService("web", { type: "LoadBalancer", ...spec }),
      metadata: { name: "web", annotations },
    };
    expect(resolve(service)).toMatchObject([
      { message: expect.stringContaining("Declare one in network.loadBalancers"), fixes: [], identity: "entrance" },
    ]);
  });

  it("gets no advice against a declared port", () => {
    const network = { vpcCidr: "10.20.0.0/16", loadBalancers: LOAD_BALANCERS };
    const resolveDeclared = createResolver({ sections: { network } });
    for (const type of ["NodePort", "LoadBalancer"])
      expect(resolveDeclared(createService("web", { type, ports: [{ port: 80, nodePort: 30050 }] }))).toEqual([]);
  });

  it("otherwise gets only another type", () => {
    const metadata = { name: "admin", annotations: { [`${ANNOTATION}aws-load-balancer-scheme`]: "internal" } };
    const needs = resolveClosed(createService("vote", { type: "NodePort", ports: [{ port: 80, nodePort: 31000 }] }), {
      ...createService("admin", { type: "LoadBalancer" }),
      metadata,
    });
    expect(needs.map(({ fixes }) => fixes.flatMap(({ lines }) => lines))).toEqual([
      ["type: ClusterIP", "nodePort"],
      ["type: ClusterIP"],
    ]);
  });
});

describe("a route", () => {
  const INTERNAL_ROUTE = {
    parentRefs: [{ name: "internal", namespace: "gateway" }],
    hostnames: ["shop.corp.example.com"],
  };
  const createFilter = (type: string) => ({
    rules: [{ filters: [{ type }], backendRefs: [{ name: "web", port: 80 }] }],
  });

  it.each([
    [{ parentRefs: [{ name: "applications" }] }, "gateway shop/applications, which doesn't exist"],
    [{ parentRefs: [{ name: "applications", namespace: "gateway", sectionName: "web" }] }, "no listener with that"],
    [{ parentRefs: [{ name: "applications", namespace: "gateway", sectionName: "health" }] }, "don't accept it"],
    [{ hostnames: ["shop.example.org"] }, "but not shop.example.org"],
    [{ parentRefs: [{ name: "private", namespace: "network" }] }, "network/private, which doesn't exist"],
    [INTERNAL_ROUTE, "gateway/internal, which doesn't exist"],
  ])("with %j gets a warning, and no other gateway or host name", (spec, message) => {
    for (const find of [resolve, resolveClosed])
      expect(find(web, createRoute(spec))).toMatchObject([
        { message: expect.stringContaining(message), fixes: [], identity: "entrance" },
      ]);
  });

  it("for TCP leads to network.loadBalancers", () => {
    const route = { ...createRoute({ hostnames: [] }), kind: "TCPRoute" };
    expect(formatNeeds(resolve(web, route))).toMatch(/no listener for a TCPRoute.* in network.loadBalancers/);
  });

  it.each([
    ["the public gateway", sections, {}, undefined, ["public"]],
    ["the only, internal gateway", INTERNAL_GATEWAY, {}, undefined, ["internal"]],
    ["the internal one of two", TWO_GATEWAYS, INTERNAL_ROUTE, undefined, ["internal"]],
    ["the gateway that its namespace lacks", TWO_GATEWAYS, INTERNAL_ROUTE, ["public"], ["public", "internal"]],
  ] as const)("that names %s gets that one added to reachable", (_, sections, spec, before, reachable) => {
    const find = (namespace: object) => createResolver({ sections, namespace })(web, createRoute(spec));
    expect(parseFix(find({ reachable: before }))).toEqual({ reachable });
    expect(find({ reachable })).toEqual([]);
  });

  it("gets no reachable for the public gateway if its host name is the internal one's", () => {
    const route = createRoute({ hostnames: INTERNAL_ROUTE.hostnames });
    expect(createResolver({ sections: TWO_GATEWAYS })(web, route)).toMatchObject([{ fixes: [] }]);
  });

  it.each(["ExternalAuth", "ExtensionRef"])("gets no reachable if it relies on the filter %s", (type) => {
    expect(resolveClosed(web, createRoute(createFilter(type)))).toMatchObject([
      { message: expect.stringContaining("no sign-in"), fixes: [] },
    ]);
  });

  it("gets no reachable if that would also admit a route that relies on a filter", () => {
    const spec = { hostnames: ["admin.apps.example.com"], ...createFilter("ExternalAuth") };
    const parentRefs = [{ name: "applications", namespace: "gateway" }];
    const admin = createManifest("gateway.networking.k8s.io/v1 HTTPRoute", "admin", { parentRefs, ...spec });
    expect(resolveClosed(web, createRoute(), admin)).toMatchObject([{ fixes: [] }, { fixes: [] }]);
  });

  it("gets no guess among the ports of a Service or a workload", () => {
    const service = createService("web", { ports: [{ port: 9000 }, { port: 8080 }] });
    const ports = [{ containerPort: 9000 }, { containerPort: 8080 }];
    for (const target of [service, createDeployment({ containers: [{ name: "web", ports }] })])
      expect(resolve(target, createRoute())).toMatchObject([
        { message: expect.stringContaining("correct"), fixes: [] },
      ]);
  });

  it("gets the Service's port in place of the pods'", () => {
    const needs = resolve(web, createRoute({ rules: [{ backendRefs: [{ name: "web", port: 8080 }] }] }));
    expect(formatNeeds(needs)).toMatch(/which has only 80\nSet in its spec.rules.0.backendRefs.0:\n {2}port: 80$/);
  });

  it("gets the missing Service of a workload", () => {
    const needs = resolve(createDeployment(), createRoute());
    expect(formatNeeds(needs)).toContain("the Service web, which doesn't exist");
    expect(formatNeeds(resolve(createRoute(), ...listAddedManifests(needs)))).toBe("");
  });

  it("needs a ReferenceGrant for another namespace", () => {
    const route = createRoute({ rules: [{ backendRefs: [{ name: "web", namespace: "stock", port: 80 }] }] });
    const service = { ...web, metadata: { name: "web", namespace: "stock" } };
    const spec = { from: [{ kind: "HTTPRoute", namespace: "shop" }], to: [{ kind: "Service" }] };
    const grant = createManifest("gateway.networking.k8s.io/v1 ReferenceGrant", "shop", spec, { namespace: "stock" });
    expect(formatNeeds(resolve(route, service))).toContain("without a ReferenceGrant");
    expect(formatNeeds(resolve(route, service, grant))).toBe("");
  });

  it("is accepted with unknown values", () => {
    const rules = [{ backendRefs: [{ name: UNKNOWN_STRING }, { name: "web", port: UNKNOWN_STRING }] }];
    expect(formatNeeds(resolve(web, createRoute({ hostnames: [UNKNOWN_STRING], rules })))).toBe("");
  });
});

describe("a node port outside the namespaces with a quota", () => {
  const resolveWithHealthCheck = createResolver({ sections });
  const ask = (nodePort: number): Manifest =>
    createManifest(
      "v1 Service",
      "mine",
      { type: "NodePort", ports: [{ port: 80, nodePort }] },
      { namespace: "legacy" },
    );

  it("is taken if the gateway's health check has it", () => {
    expect(resolveWithHealthCheck(ask(30043))).toMatchObject([
      { message: expect.stringContaining("30043, which the Service gateway-health has"), blocksDeployment: true },
    ]);
    expect(resolveWithHealthCheck(ask(31000))).toEqual([]);
  });
});
