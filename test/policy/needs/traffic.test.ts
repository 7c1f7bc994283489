/** The connections that objects imply, and the entries of `allow` that are printed for them. */
import { getStackViewForPolicies } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { readServicesWithoutEndpoint } from "../../../policy/needs/aws-endpoints";
import { formatNeedFixes } from "../../../policy/needs/need";
import {
  createEnvironmentResource,
  createResource,
  createState,
  type FixtureProperties,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import { createObjectResource } from "../../support/policy/kubernetes-fixture";
import {
  createAwsRole,
  createRoleBinding,
  createService,
  createWebhook,
  createWorkload,
  findTraffic,
  readAdvisedEntries,
  type TrafficSetup,
} from "../../support/policy/traffic-fixture";

type Resources = readonly UntypedStateResource[];

/** Returns the advised entries of "shop", after checking that the advice ends every warning. */
function advise(resources: Resources, setup: TrafficSetup = {}): object | undefined {
  const entries = readAdvisedEntries(findTraffic(resources, setup));
  const allow = { shop: { ...setup.allow?.["shop"], ...entries["shop"] }, stock: { ...entries["stock"] } };
  expect(findTraffic(resources, { ...setup, allow })).toEqual([]);
  return entries["shop"];
}
const listMessages = (resources: Resources, setup?: TrafficSetup) =>
  findTraffic(resources, setup).map(({ message }) => message);
const createPolicy = (spec: unknown) =>
  createObjectResource("networking.k8s.io/v1", "NetworkPolicy", "own", { spec }, { namespace: "shop" });
const createCiliumPolicy = (spec: FixtureProperties) =>
  createObjectResource(
    "cilium.io/v2",
    "CiliumNetworkPolicy",
    "own",
    { spec: { endpointSelector: {}, ...spec } },
    { namespace: "shop" },
  );

const [web, db] = [{ app: "web" }, { app: "db" }];

describe("a Service on a declared node port", () => {
  const loadBalancers = [{ name: "shop", targets: [{ namespace: "shop", nodePort: 30050 }] }] as never;
  const serve = (nodePort: number) => [
    createWorkload("web"),
    createService("web", [{ port: 80, targetPort: 8080, nodePort }], { type: "NodePort" }),
  ];
  const entry = (port: number) => ({ from: "load-balancer", to: web, ports: [port] }) as const;

  test.each([
    ["no entry", {}],
    ["the Service's port in its entry", { web: entry(80) }],
    ["an entry for other pods", { web: { ...entry(8080), to: db } }],
  ])("needs its container's port, with %s", (_, shop) => {
    expect(advise(serve(30050), { loadBalancers, allow: { shop } })).toEqual({ "load-balancer-to-web": entry(8080) });
  });

  test("needs nothing with the entry, or on a port that isn't declared", () => {
    expect(listMessages(serve(30050), { loadBalancers, allow: { shop: { web: entry(8080) } } })).toEqual([]);
    expect(listMessages(serve(30051), { loadBalancers })).toEqual([]);
  });
});

describe("a Service that the API server calls", () => {
  const server = [
    createWorkload("web", { container: { ports: [{ name: "hook", containerPort: 9443 }] } }),
    createService("web", [{ port: 443, targetPort: "hook" }, { port: 8080 }]),
  ];
  const service = { namespace: "shop", name: "web" };
  const conversion = { names: { plural: "widgets" }, conversion: { webhook: { clientConfig: { service } } } };

  test.each([
    [createWebhook(service), "fails closed, so the cluster rejects requests for services"],
    [createWebhook(service, { failurePolicy: "Ignore" }), "fails open"],
    [
      createObjectResource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "a", { spec: conversion }, {}),
      "for widgets",
    ],
    [
      createObjectResource("apiregistration.k8s.io/v1", "APIService", "a", { spec: { service, group: "a.io" } }, {}),
      "for a.io",
    ],
  ])("needs its container's port %#", (caller, effect) => {
    expect(advise([...server, caller])).toEqual({
      "kubernetes-to-web": { from: "kubernetes-api", to: web, ports: [9443] },
    });
    expect(listMessages([...server, caller])).toEqual([expect.stringContaining(effect)]);
  });

  test("is not opened by an entry with the Service's port, and gets an entry with another name", () => {
    const allow = { shop: { "kubernetes-to-web": { from: "kubernetes-api", ports: [443] } } } as const;
    expect(advise([...server, createWebhook(service)], { allow })).toMatchObject({
      "kubernetes-to-web-2": { ports: [9443] },
    });
  });

  test("gets the warning itself if the stack has the webhook, and Flux the Service", () => {
    expect(findTraffic(server, { known: [createWebhook(service)] })).toMatchObject([{ object: { kind: "Service" } }]);
  });
});

describe("a workload with a bound role", () => {
  const bound = [createWorkload("web"), createRoleBinding("web")];
  const createAccount = (metadata: FixtureProperties = {}) =>
    createObjectResource(
      "v1",
      "ServiceAccount",
      "web",
      { automountServiceAccountToken: false },
      { namespace: "shop", ...metadata },
    );
  const createRole = (rules: unknown) =>
    createObjectResource("rbac.authorization.k8s.io/v1", "ClusterRole", "view", { rules }, {});

  test("calls the API", () => {
    expect(advise(bound)).toEqual({ "web-to-kubernetes": { from: web, to: "kubernetes-api" } });
  });

  test.each<[string, Resources]>([
    ["its account has no token", [...bound, createAccount()]],
    ["the role has no rule", [...bound, createRole([])]],
    ["the role allows no request", [...bound, createRole([{ verbs: ["use"] }])]],
    ["it is on the host's network", [createWorkload("web", { pod: { hostNetwork: true } }), createRoleBinding("web")]],
    ["a label is not known", [createWorkload("web", { labels: { app: UNKNOWN_STRING } }), createRoleBinding("web")]],
    [
      "its namespace has no default deny",
      [createWorkload("web", { namespace: "a" }), createRoleBinding("web", "view", "a")],
    ],
    [
      "its own policy opens the port",
      [...bound, createPolicy({ podSelector: {}, egress: [{ ports: [{ port: 6443 }] }] })],
    ],
    ["a policy is not known", [...bound, createPolicy(UNKNOWN_STRING)]],
    ["a Cilium policy opens the cluster", [...bound, createCiliumPolicy({ egress: [{ toEntities: ["cluster"] }] })]],
  ])("needs nothing if %s", (_, resources) => {
    expect(findTraffic(resources)).toEqual([]);
  });

  test.each<[string, FixtureProperties]>([
    [
      "an ipBlock, which selects no node in Cilium",
      { podSelector: {}, egress: [{ to: [{ ipBlock: { cidr: "0.0.0.0/0" } }] }] },
    ],
    ["the Service's port", { podSelector: {}, egress: [{ ports: [{ port: 443 }] }] }],
    ["a policy for pods with one more label", { podSelector: { matchLabels: { tier: "a", ...web } }, egress: [{}] }],
  ])("is not helped by %s", (_, spec) => {
    expect(advise([...bound, createPolicy(spec)])).toHaveProperty("web-to-kubernetes");
  });

  test("gets no entry against a deny rule", () => {
    const denial = createCiliumPolicy({ egressDeny: [{ toEntities: ["kube-apiserver"] }] });
    expect(findTraffic([...bound, denial])).toMatchObject([
      { message: expect.stringContaining("the egressDeny rules of CiliumNetworkPolicy own block"), fixes: [] },
    ]);
  });

  test("is told in one run that a PodRole's account needs the token and both entries", () => {
    const account = createAccount({ labels: { "app.kubernetes.io/managed-by": "palisade" } });
    const needs = findTraffic([...bound, account, createAwsRole("web")], { form: "program" });
    expect(needs.flatMap(({ fixes }) => formatNeedFixes(fixes))).toEqual([
      'Add to allow of the ApplicationNamespace "shop":',
      '  "web-to-kubernetes": { from: { app: "web" }, to: "kubernetes-api" },',
      'Add to allow of the ApplicationNamespace "shop":',
      '  "web-to-aws": { from: { app: "web" }, to: "aws" },',
      "Set in the PodRole of web:",
      "  automountServiceAccountToken: true,",
    ]);
  });
});

describe("a workload with an IAM role", () => {
  const withRole = [createWorkload("web"), createAwsRole("web")];

  test("calls AWS, also if only its variables show the role", () => {
    const expected = { "web-to-aws": { from: web, to: "aws" } };
    expect(advise(withRole)).toEqual(expected);
    expect(advise([createWorkload("web", { env: { AWS_WEB_IDENTITY_TOKEN_FILE: "/token" } })])).toEqual(expected);
  });

  test("reaches AWS through an entry for the internet", () => {
    expect(findTraffic(withRole, { allow: { shop: { out: { to: "internet" } } } })).toEqual([]);
  });

  test("needs the endpoints of its services only in an isolated network", () => {
    const Action = [
      "sqs:SendMessage",
      "sns:Publish",
      "ecr:BatchGetImage",
      "rds-db:connect",
      "cloudwatch:PutMetricData",
    ];
    const read = (isolated: boolean) => {
      const state = createState(
        createEnvironmentResource({ isolated }),
        createResource("aws:iam/role:Role", "web", { description: "Pods of web in shop" }),
        createResource("aws:iam/rolePolicy:RolePolicy", "web", {
          policy: JSON.stringify({ Statement: [{ Effect: "Allow", Action, Resource: "*" }] }),
        }),
        ...["ecr.api", "monitoring"].map((name) =>
          createResource("aws:ec2/vpcEndpoint:VpcEndpoint", name, { serviceName: `com.amazonaws.eu-west-1.${name}` }),
        ),
      );
      return readServicesWithoutEndpoint(getStackViewForPolicies(state));
    };
    expect(read(false)).toEqual({});
    const setup = { allow: { shop: { aws: { to: "aws" } } }, facts: { servicesWithoutEndpoint: read(true) } } as const;
    expect(findTraffic(withRole, setup)).toMatchObject([
      { message: expect.stringContaining("for sns"), fixes: [{ lines: ["- sns"] }] },
      { message: expect.stringMatching(/for sqs.*create an aws.ec2.VpcEndpoint/), fixes: [] },
    ]);
  });
});

describe("a named Service", () => {
  const createDatabase = (namespace: string): Resources => [
    createWorkload("db", { namespace }),
    createService("db", [{ port: 80, targetPort: 5432 }], {}, namespace),
  ];

  test("in another namespace needs an entry in each, and only the missing one is printed", () => {
    const resources = [createWorkload("web", { env: { DB: "db.stock:80" } }), ...createDatabase("stock")];
    const shop = { "web-to-stock-db": { from: web, to: { namespace: "stock", podLabels: db }, ports: [5432] } };
    const stock = { "shop-web-to-db": { from: { namespace: "shop", podLabels: web }, to: db, ports: [5432] } };
    expect(readAdvisedEntries(findTraffic(resources))).toEqual({ shop, stock });
    expect(readAdvisedEntries(findTraffic(resources, { allow: { shop } }))).toEqual({ stock });
  });

  test("that Flux or an operator creates gets entries for its namespace, and any open port satisfies it", () => {
    const client = [createWorkload("web", { env: { DB: "db.stock.svc:80" } })];
    expect(advise(client)).toEqual({
      "web-to-stock": { from: web, to: { namespace: "stock", podLabels: {} }, ports: [80] },
    });
    const shop = { db: { to: { namespace: "stock", podLabels: db }, ports: [5432] } };
    const stock = { db: { from: { namespace: "shop", podLabels: {} }, to: db, ports: [5432] } };
    expect(findTraffic(client, { allow: { shop, stock } })).toEqual([]);
  });

  test("is resolved although its selector has a label that is set at run time", () => {
    const service = createService("primary", [{ port: 5432 }], { selector: { ...db, role: "primary" } }, "stock");
    const server = createWorkload("db", { namespace: "stock", container: { ports: [{ containerPort: 5432 }] } });
    expect(advise([createWorkload("web", { env: { DB: "primary.stock:5432" } }), server, service])).toHaveProperty(
      "web-to-stock-db",
    );
  });

  test("is needed by a chart's hook, which a Job without labels has under its name, but not by its test", () => {
    const job = createWorkload("migrate", { kind: "Job", labels: {}, env: { DB_HOST: "db.stock" } });
    expect(advise([job, ...createDatabase("stock")])).toMatchObject({
      "migrate-to-stock-db": { from: { "batch.kubernetes.io/job-name": "migrate" }, ports: [5432] },
    });
    const metadata = { name: "test", namespace: "shop", annotations: { "helm.sh/hook": "test" } };
    const hook = createResource(job.type, "test", { ...job.inputs, metadata });
    expect(findTraffic([hook, ...createDatabase("stock")])).toEqual([]);
  });
});

describe("the labels of an entry", () => {
  const name = { "app.kubernetes.io/name": "vault" };
  const release = {
    "helm.sh/chart": "vault-1.2.3",
    "app.kubernetes.io/version": "1.2",
    "app.kubernetes.io/instance": "a",
    ...name,
  };
  const readLabels = (labels: FixtureProperties, other: FixtureProperties, setup?: TrafficSetup): unknown => {
    const resources = [
      createWorkload("web", { labels }),
      createAwsRole("web"),
      createWorkload("other", { labels: other }),
    ];
    return Object.values(advise(resources, setup) ?? {})[0].from;
  };

  test("leave out versions, and have only what tells the pods from the others", () => {
    expect(readLabels(release, web)).toEqual(name);
    expect(readLabels({ ...release, component: "server" }, release)).toEqual({ ...name, component: "server" });
    expect(readLabels(release, { ...release, "app.kubernetes.io/version": "2" })).toEqual(name);
  });

  test("are asked for if the pods have none", () => {
    expect(listMessages([createWorkload("web", { labels: {} }), createAwsRole("web")])).toEqual([
      expect.stringMatching(/^calls AWS.*\. Give the pods a label first, or the entry applies to every pod/),
    ]);
  });

  test("have a release's name only if it is not generated", () => {
    const second = { ...release, "app.kubernetes.io/instance": "b" };
    expect(readLabels(release, second)).toEqual({ ...name, "app.kubernetes.io/instance": "a" });
    expect(readLabels(release, second, { facts: { unnamedReleases: [""] } })).toEqual(name);
  });

  test("go into podLabels if a key has a meaning of its own", () => {
    expect(readLabels({ destination: "a" }, web)).toEqual({ podLabels: { destination: "a" } });
  });
});

describe("the pods of one namespace", () => {
  const server = createWorkload("web");
  const client = createWorkload("worker");
  const inside = { inside: { from: {}, to: {}, ports: [] } };
  const ports = [{ port: 80, targetPort: 3000 }];
  const createRoute = (namespace: string) => {
    const spec = {
      parentRefs: [{ name: "applications", namespace: "gateway" }],
      rules: [{ backendRefs: [{ name: "web", namespace: "shop" }] }],
    };
    return createObjectResource("gateway.networking.k8s.io/v1", "HTTPRoute", "web", { spec }, { namespace });
  };

  test("get one entry for all their Services, even if the gateway and the internet are allowed", () => {
    const resources = ["web", "db", "cache"].flatMap((name) => [
      createWorkload(name, { env: { DB: "db.shop.svc:80" } }),
      createService(name, ports),
    ]);
    const setup = { settings: { reachable: true }, allow: { shop: { out: { to: "internet" } } } } as const;
    expect(advise(resources, setup)).toEqual(inside);
  });

  test("get it for replicas behind a headless Service, even if another namespace may call them", () => {
    const create = (replicas: number): Resources => [
      createWorkload("web", { kind: "StatefulSet", replicas }),
      createService("web", ports, { clusterIP: "None" }),
    ];
    const allow = { shop: { stock: { from: { namespace: "stock", podLabels: {} }, ports: [3000] } } };
    expect(advise(create(3), { allow })).toEqual(inside);
    expect(findTraffic(create(1))).toEqual([]);
  });

  test("get it if a chart's own policy opens only their ingress", () => {
    const policy = createPolicy({ podSelector: {}, ingress: [{}] });
    expect(advise([server, client, createService("web", ports), policy])).toEqual(inside);
  });

  test("don't get it if the team has chosen narrower entries", () => {
    const resources = [server, createService("web", ports), createWorkload("db"), createService("db", ports)];
    expect(findTraffic(resources, { allow: { shop: { db: { from: web, to: db, ports: [3000] } } } })).toEqual([]);
  });

  test("don't get it for the replicas of one Deployment, or for a webhook", () => {
    expect(findTraffic([createWorkload("web", { replicas: 3 }), createService("web", ports)])).toEqual([]);
    const hook = [createService("web", [{ port: 443 }]), createWebhook({ name: "web" })];
    expect(Object.keys(advise([server, client, ...hook]) ?? {})).toEqual(["kubernetes-to-web"]);
  });

  test.each<[string, Resources]>([
    ["has only metrics", [createService("web", [{ name: "http-metrics", port: 80 }])]],
    ["is a route's backend", [createService("web", ports), createRoute("shop")]],
    ["is a load balancer, which gets its own warning", [createService("web", ports, { type: "LoadBalancer" })]],
    ["has an unknown selector", [createService("web", ports, { selector: UNKNOWN_STRING })]],
  ])("don't get it for a Service that %s", (_, resources) => {
    expect(findTraffic([server, client, ...resources])).toEqual([]);
  });

  test("get a warning without lines if a route of another namespace leads to them", () => {
    const resources = [server, createService("web", ports), createRoute("stock")];
    expect(findTraffic(resources)).toMatchObject([
      { message: expect.stringContaining("also lets its own routes attach"), fixes: [], identity: { backend: "shop" } },
    ]);
    expect(findTraffic(resources, { settings: { reachable: true } })).toEqual([]);
  });
});
