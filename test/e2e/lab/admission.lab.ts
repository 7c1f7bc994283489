/**
 * Sends the same objects to the pack's admission and to a real API server. No controller runs, so this test creates the
 * pods of a workload, and writes the status of each quota.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { parse } from "yaml";
import { getStackViewForPolicies } from "../../../cli/evaluate/evaluator";
import { isHelmRelease } from "../../../model/add-ons/plan";
import { planHelmAdmissionPolicies } from "../../../model/kubernetes/helm-admission";
import { buildNamespaceObjects } from "../../../model/kubernetes/namespace";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { evaluateAdmission } from "../../../policy/admission/admission";
import { type AdmissionUser, toServiceAccountUser } from "../../../policy/admission/objection";
import { toPluralResourceName } from "../../../policy/admission/requests";
import { collectKubernetesObjects } from "../../../policy/kubernetes/kubernetes-objects";
import { BareApiServer, installApiServer, NEWEST_API_SERVER, OLDEST_API_SERVER } from "../../rigs/lab/bare-api-server";
import { builtProgram, moduleSources } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { stagingConfig } from "../../support/model/environments";
import { LOAD_BALANCERS, NODE_PORT_CASES } from "../../support/model/node-ports";
import { createResource, createState } from "../../support/policy/fixture";
import { createDeploymentResource, toPulumiType } from "../../support/policy/kubernetes-fixture";
import { buildLargeRule, generatedObject } from "./admission-objects";
import { stagingPlan } from "./staging";

const OBJECTS = 600;
const CONTROLLER = toServiceAccountUser("kube-system", "replicaset-controller");

const PREVIEWS = "*.preview.apps.example.com";
const ABOVE_DOMAIN = "*.example.com";
const POOL = { instanceType: "m7i.large", size: 2, min: 2, max: 4 };

const plan = stagingPlan(1, {
  workers: [
    { name: "general", ...POOL },
    { name: "ingress", ...POOL, taints: [{ key: "pool", value: "ingress", effect: "NoSchedule" }] },
  ],
  applications: {
    exposure: "internet",
    pool: "ingress",
    domain: "apps.example.com",
    additionalNames: [{ name: PREVIEWS }, { name: ABOVE_DOMAIN }],
    hostedZoneId: "Z0123456789ABCDEFGHIJ",
    images: ["ghcr.io/example/"],
    nodeAgents: [{ namespace: "agents", serviceAccount: "agent" }],
  },
  network: {
    vpcCidr: "10.20.0.0/16",
    destinations: [{ name: "mail", hosts: ["smtp.example.com"], ports: [587], reason: "A test" }],
    loadBalancers: LOAD_BALANCERS,
  },
  gitOps: {
    repositories: [
      { namespace: "shop", url: "https://git.example.com/shop", reachable: true },
      { namespace: "queue", url: "https://git.example.com/queue" },
      {
        namespace: "site",
        url: "https://git.example.com/site",
        reachable: true,
        hostnames: ["www", "api.preview.apps.example.com"],
      },
      {
        namespace: "reviews",
        url: "https://git.example.com/reviews",
        reachable: true,
        hostnames: [PREVIEWS, ABOVE_DOMAIN],
      },
    ],
  },
});

const ADMISSION = "admissionregistration.k8s.io/v1";
/** A team's own policy, which only warns. */
const TEAM_POLICY = [
  {
    apiVersion: ADMISSION,
    kind: "ValidatingAdmissionPolicy",
    metadata: { name: "one-container" },
    spec: {
      matchConstraints: {
        resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] }],
      },
      validations: [{ expression: "size(object.spec.containers) == 1", message: "use one container" }],
    },
  },
  {
    apiVersion: ADMISSION,
    kind: "ValidatingAdmissionPolicyBinding",
    metadata: { name: "one-container" },
    spec: { policyName: "one-container", validationActions: ["Warn"] },
  },
];
const BOUNDED = [
  {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "bounded", labels: { "pod-security.kubernetes.io/enforce": "baseline" } },
  },
  {
    apiVersion: "v1",
    kind: "LimitRange",
    metadata: { name: "bounds", namespace: "bounded" },
    spec: {
      limits: [
        { type: "Container", max: { memory: "1Gi" }, min: { cpu: "100m" }, maxLimitRequestRatio: { memory: "4" } },
        { type: "Pod", max: { memory: "2Gi" } },
        { type: "PersistentVolumeClaim", min: { storage: "1Gi" }, max: { storage: "50Gi" } },
      ],
    },
  },
];
const OF_0_5 = [
  "ephemeral-volumes-are-not-retained",
  "pods-stay-off-gateway-nodes",
  "routes-have-a-bounded-size",
  "services-have-a-bounded-number-of-ports",
];
const WITH_REPLICAS = [
  [50, "64Mi", false],
  [51, "64Mi", true],
  [4, "4Gi", false],
  [5, "4Gi", true],
] as const;

const CLUSTER = [
  ...plan.addOns.parts.flatMap((part) => (isHelmRelease(part) ? [] : part.objects)),
  ...planHelmAdmissionPolicies(stagingConfig),
  ...buildNamespaceObjects({ name: "agents", podSecurity: "privileged", nodePorts: 2 }, {}),
  ...WITH_REPLICAS.flatMap((_, index) => buildNamespaceObjects({ name: `replicas-${index}` }, {})),
  ...["default", "kube-system"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
  ...BOUNDED,
  ...TEAM_POLICY,
].filter(({ kind }) => /^(?:Namespace|LimitRange|ResourceQuota|ValidatingAdmissionPolicy.*)$/.test(kind));

function toPackObjects(objects: readonly KubernetesObject[]) {
  const resources = objects.map((one, index) =>
    createResource(toPulumiType(one.apiVersion, one.kind), `object-${index}`, one),
  );
  return collectKubernetesObjects(getStackViewForPolicies(createState(...resources))).objects;
}

const packCluster = toPackObjects(CLUSTER);

/** Returns "denied", "warned", "undecided" or "admitted", and the sources of the denials. */
function askPack(object: KubernetesObject, user: AdmissionUser) {
  const subjects = toPackObjects([object]);
  const objections = [...evaluateAdmission([...packCluster, ...subjects], subjects, user).values()].flat();
  const has = (wanted: string) => objections.some(({ action }) => action === wanted);
  const verdict = has("deny") ? "denied" : has("undecided") ? "undecided" : has("warn") ? "warned" : "admitted";
  return { verdict, objections };
}

function locate({ apiVersion, kind, metadata }: KubernetesObject): string {
  const namespace = metadata.namespace === undefined ? "" : `/namespaces/${metadata.namespace}`;
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${namespace}/${toPluralResourceName({ kind })}`;
}

function describePod({ spec, metadata }: KubernetesObject, name = "one"): KubernetesObject | undefined {
  const { template, jobTemplate } = spec as { template?: object; jobTemplate?: { spec: { template: object } } };
  const found = template ?? jobTemplate?.spec.template;
  return found && { ...found, apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name } };
}

describe.each([
  ["the lab's version", () => builtProgram("kube-apiserver")],
  [OLDEST_API_SERVER, () => installApiServer(OLDEST_API_SERVER)],
  ["the newest version", () => builtProgram(NEWEST_API_SERVER)],
])("the API server of %s", (_, findProgram) => {
  const server = new BareApiServer();
  const created: string[] = [];

  async function askServer(object: KubernetesObject, user: AdmissionUser) {
    const pod = describePod(object);
    const answers = [
      await server.send("POST", `${locate(object)}?dryRun=All`, object, user),
      ...(pod === undefined ? [] : [await server.send("POST", `${locate(pod)}?dryRun=All`, pod, CONTROLLER)]),
    ];
    const message = answers.find(({ status }) => status >= 400)?.message;
    const isWarned = answers.some(({ warnings }) => warnings.join().includes("ValidatingAdmissionPolicy"));
    return { verdict: message !== undefined ? "denied" : isWarned ? "warned" : "admitted", message };
  }

  beforeAll(async () => {
    await server.start(findProgram());
    const routes = join(
      moduleSources("kinds", "sigs.k8s.io/gateway-api"),
      "config/crd/standard/gateway.networking.k8s.io",
    );
    const certificates = join(
      moduleSources("kinds", "github.com/cert-manager/cert-manager"),
      "deploy/crds/cert-manager.io",
    );
    const kinds = [`${routes}_httproutes.yaml`, `${routes}_grpcroutes.yaml`, `${certificates}_certificates.yaml`];
    const unique = new Map(CLUSTER.map((one) => [`${locate(one)}/${one.metadata.name}`, one]));
    for (const object of [...kinds.map((file) => parse(readFileSync(file, "utf8"))), ...unique.values()]) {
      const { status, message } = await server.send("POST", locate(object), object);
      created.push(status === 201 || status === 409 ? "" : `${object.metadata.name}: ${message}`);
      if (object.kind !== "ResourceQuota") continue;
      const { hard } = object.spec;
      const used = Object.fromEntries(Object.keys(hard).map((name) => [name, "0"]));
      await server.send("PATCH", `${locate(object)}/${object.metadata.name}/status`, { status: { hard, used } });
    }
    // The last policy is in force, and the one with parameters has its informer.
    const [probe] = fc.sample(
      generatedObject.filter((one) => one.kind === "HTTPRoute" && askPack(one, CONTROLLER).verdict === "admitted"),
      1,
    );
    const [warned] = fc.sample(
      generatedObject.filter((one) => askPack(one, CONTROLLER).verdict === "warned"),
      1,
    );
    const isLoaded = async () =>
      (await askServer(warned, CONTROLLER)).verdict === "warned" &&
      (await askServer(probe, CONTROLLER)).verdict === "admitted";
    await until(isLoaded, 60, 1);
  });
  afterAll(() => server.stop());

  test("compiles every policy", () => {
    expect(created.length).toBeGreaterThan(40);
    expect(created.filter(Boolean)).toEqual([]);
  });

  test(`answers ${OBJECTS} generated objects as the pack does`, async () => {
    const differences = [];
    const seen = new Map<string, number>();
    for (const object of fc.sample(generatedObject, OBJECTS)) {
      const user = toServiceAccountUser(object.metadata.namespace, "flux");
      const [pack, real] = [askPack(object, user), await askServer(object, user)];
      if (pack.verdict !== real.verdict) differences.push(JSON.stringify({ real, pack, object }));
      // The server names only its first reason, which must be among the pack's.
      const policy = /ValidatingAdmissionPolicy '([^']+)'/.exec(real.message ?? "")?.[1];
      if (policy !== undefined && !pack.objections.some(({ source }) => source === policy))
        differences.push(JSON.stringify({ real, pack, object }));
      for (const key of new Set([pack.verdict, ...pack.objections.map(({ source }) => source)]))
        seen.set(key, (seen.get(key) ?? 0) + 1);
    }
    process.stdout.write(`${JSON.stringify(Object.fromEntries(seen))}\n`);
    expect(differences.slice(0, 5)).toEqual([]);
    expect(Math.min(seen.get("denied") ?? 0, seen.get("admitted") ?? 0)).toBeGreaterThan(OBJECTS / 5);
    expect([...seen.keys()]).toEqual(
      expect.arrayContaining(["warned", "LimitRange", "ResourceQuota", "PodSecurity", "routes-are-valid-for-envoy"]),
    );
    expect(OF_0_5.filter((name) => !seen.has(name))).toEqual([]);
  });

  test.each(NODE_PORT_CASES.map(([title, service, denial]) => ({ title, service, denial })))(
    "and the pack agree on a Service with $title",
    async ({ service, denial }) => {
      const user = toServiceAccountUser(String(service.metadata.namespace), "flux");
      const real = await server.send("POST", `${locate(service)}?dryRun=All`, service, user);
      const [objection] = askPack(service, user).objections;
      if (denial === undefined) return expect([real.status, objection]).toEqual([201, undefined]);
      expect(real).toMatchObject({ status: 403, message: expect.stringMatching(denial) });
      expect(real.message).toContain(objection?.message);
    },
  );

  test.each([
    [PREVIEWS, "admitted", /^$/],
    ["www.example.com", "admitted", /^$/],
    [ABOVE_DOMAIN, "denied", /must not cover apps\.example\.com/],
  ])("and the pack agree that a route of the wildcards' owner for %s is %s", async (hostname, verdict, message) => {
    const route = {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "HTTPRoute",
      metadata: { name: "one", namespace: "reviews" },
      spec: { parentRefs: [{ name: "applications", namespace: "gateway" }], hostnames: [hostname] },
    };
    const user = toServiceAccountUser("reviews", "flux");
    const real = await askServer(route, user);
    expect(real.message ?? "").toMatch(message);
    expect([real.verdict, askPack(route, user).verdict]).toEqual([verdict, verdict]);
  });

  test("lets only administrators remove the control plane's taint", async () => {
    const taint = { key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" };
    await server.send("POST", "/api/v1/nodes", { metadata: { name: "one" }, spec: { taints: [taint] } });
    const setTaints = async (group: string, ...taints: readonly object[]): Promise<string> => {
      const user = { username: "person", groups: [group] };
      return (await server.send("PATCH", "/api/v1/nodes/one?dryRun=All", { spec: { taints } }, user)).message;
    };
    expect(await setTaints("palisade:sre")).toContain("only administrators may remove");
    expect(await setTaints("palisade:sre", { ...taint, effect: "NoExecute" })).toContain("only administrators");
    expect(await setTaints("palisade:sre", taint, { key: "other", effect: "NoSchedule" })).toBe("");
    expect(await setTaints("palisade:administrators")).toBe("");
  });

  test("estimates a route with thousands of small parts within the cost limit, also in an update", async () => {
    const set = Array.from({ length: 9 }, (_, index) => ({ name: `x${index}`, value: "a" }));
    const filters = [{ type: "RequestHeaderModifier", requestHeaderModifier: { set } }];
    const backendRefs = Array.from({ length: 16 }, () => ({ name: "web", port: 80, filters }));
    const route = {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "HTTPRoute",
      metadata: { name: "many", namespace: "shop" },
      spec: { hostnames: ["shop.apps.example.com"], rules: Array.from({ length: 16 }, () => ({ backendRefs })) },
    };
    expect(await server.send("POST", locate(route), route)).toMatchObject({ status: 201, message: "" });
    const grown = await server.send("PATCH", `${locate(route)}/many`, { spec: { rules: [buildLargeRule(64)] } });
    expect(grown.message).toContain("the route must add at most");
  });

  test.each(WITH_REPLICAS.map((row, index) => [...row, index] as const))(
    "and the pack agree whether %d replicas of %s exceed the quota (%s)",
    async (replicas, memory, isDenied, index) => {
      const { inputs } = createDeploymentResource();
      const object = JSON.parse(
        JSON.stringify({ ...inputs, metadata: { name: "web", namespace: `replicas-${index}` } }),
      );
      object.spec.replicas = replicas;
      Object.assign(object.spec.template.spec.containers[0], {
        image: "ghcr.io/example/web:1",
        resources: { limits: { memory } },
      });
      const statuses = [];
      for (let number = 0; number < replicas; number++) {
        const pod = describePod(object, `web-${number}`) as KubernetesObject;
        statuses.push((await server.send("POST", locate(pod), pod, CONTROLLER)).status);
      }
      expect([statuses.includes(403), askPack(object, CONTROLLER).verdict === "denied"]).toEqual([isDenied, isDenied]);
    },
  );
});
