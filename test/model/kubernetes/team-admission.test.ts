/** The planned admission policies, evaluated with the pack's CEL library. test/e2e/lab/admission.lab.ts uses real API servers. */
import { applicationsSchema } from "../../../config/schema/applications-schema";
import { workerPoolSchema } from "../../../config/schema/node-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { singleSignOnSchema } from "../../../config/schema/sign-on-schema";
import { planAdmissionPolicies } from "../../../model/kubernetes/admission";
import { planHelmAdmissionPolicies } from "../../../model/kubernetes/helm-admission";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { planTeamIsolation } from "../../../model/kubernetes/team-isolation";
import { addCelVariables, convertToCel, evaluateCelExpression } from "../../../policy/admission/cel";
import { createStackConfig } from "../../support/model/stack-config";

interface Expression {
  readonly name: string;
  readonly expression: string;
}
type PolicySpec = Partial<Record<"matchConditions" | "variables" | "validations", readonly Expression[]>>;

const base = createStackConfig();
const CONFIG: StackConfig = {
  ...base,
  access: {
    ...base.access,
    singleSignOn: singleSignOnSchema.parse({
      issuerUrl: "https://login.example.com",
      clientId: "palisade",
      groups: { administrators: ["platform", `it's "ops" \\ too`], sre: ["oncall"] },
    }),
  },
  applications: applicationsSchema.parse({
    exposure: "internet",
    pool: "ingress",
    domain: "apps.example.com",
    additionalNames: ["*.example.com", "*.pr.example.com", "*.example.org", "*.pr.example.org", "a.b.example.org"].map(
      (name) => ({
        name,
      }),
    ),
    nodeAgents: [{ namespace: "shop", serviceAccount: "agent" }],
  }),
};

function findPolicy(name: string, config = CONFIG, addOns = ["aws-ebs-csi-driver"]): KubernetesObject | undefined {
  return [
    ...planAdmissionPolicies(config).objects,
    ...planTeamIsolation(config, {}, addOns).objects,
    ...planHelmAdmissionPolicies(config),
  ].find(({ kind, metadata }) => kind === "ValidatingAdmissionPolicy" && metadata.name === name);
}

/** Returns whether a policy admits a request in the namespace `shop`. `inputs` are CEL's variables, such as `object`. */
function isAdmitted(name: string, inputs: object, group = "team", config = CONFIG): boolean {
  const policy = findPolicy(name, config);
  if (policy === undefined) throw new Error(`the plan has no admission policy ${name}`);
  const { matchConditions = [], variables = [], validations = [] } = policy["spec"] as PolicySpec;
  const operation = "oldObject" in inputs ? "UPDATE" : "CREATE";
  const request = { operation, namespace: "shop", userInfo: { username: "someone", groups: [group] } };
  const values = convertToCel(JSON.parse(JSON.stringify({ request, ...inputs })), "inputs") as object;
  const scope = addCelVariables(
    { oldObject: null, ...values },
    variables.map((one) => [one.name, one.expression] as const),
  );
  const isTrue = ({ expression }: Expression): boolean => {
    const result = evaluateCelExpression(expression, scope);
    if ("obstacle" in result) throw new Error(`${result.obstacle}: ${expression}`);
    return result.value === true;
  };
  return !matchConditions.every(isTrue) || validations.every(isTrue);
}

const repeat = <Item>(length: number, build: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => build(index));
const buildPod = (spec: object): object => ({ kind: "Pod", spec });

describe("host names", () => {
  const buildNamespace = (name: string, hostnames: string): object => ({
    metadata: { name, ...(hostnames !== "" && { annotations: { "palisade/hostnames": hostnames } }) },
  });
  const buildRoute = (hostname: string, namespace = "gateway"): object => ({
    spec: { parentRefs: [{ name: "applications", namespace }], ...(hostname !== "" && { hostnames: [hostname] }) },
  });
  const mayUse = (own: string, other: string, routes: object): boolean =>
    isAdmitted("routes-use-their-own-hostnames", {
      namespaceObject: buildNamespace("shop", own),
      params: buildNamespace("blog", other),
      ...routes,
    });

  test.each([
    ["*.pr.example.com", "", "*.pr.example.com", true],
    ["*.pr.example.com", "", "1.pr.example.com", true],
    ["*.pr.example.com", "", "*.1.pr.example.com", true],
    ["*.pr.example.com", "", "pr.example.com", false],
    ["*.pr.example.com", "", "xpr.example.com", false],
    ["*.pr.example.com", "", "", false],
    ["*.pr.example.com", "*.pr.example.com", "1.pr.example.com", true],
    // An exact reservation wins.
    ["*.pr.example.com", "api.pr.example.com", "api.pr.example.com", false],
    ["*.pr.example.com", "api.pr.example.com", "*.pr.example.com", true],
    ["api.pr.example.com", "*.pr.example.com", "api.pr.example.com", true],
    ["api.pr.example.com", "*.pr.example.com", "1.pr.example.com", false],
    // A wildcard doesn't include the gateway's more specific names.
    ["*.example.com", "*.pr.example.com", "www.example.com", true],
    ["*.example.com", "*.pr.example.com", "1.pr.example.com", false],
    ["*.example.org", "*.pr.example.org", "*.example.org", false],
    ["*.example.org,*.pr.example.org", "*.pr.example.org", "*.example.org", true],
    ["*.pr.example.com", "*.example.com", "*.pr.example.com", true],
    ["*.example.org", "", "*.example.org", true],
    ["*.example.com", "", "free.apps.example.com", false],
    ["", "*.example.com", "shop.apps.example.com", true],
    ["*.example.org", "a.b.example.org", "*.example.org", false],
    // A wildcard route must not cover the domain. Without `hostnames`, another policy rejects that.
    ["*.example.com", "", "*.example.com", false],
    ["*.example.com,*.pr.example.com", "*.pr.example.com", "*.example.com", false],
    ["*.example.com", "", "*.www.example.com", true],
    ["", "", "*.example.com", true],
    // Reserved names are also kept from a namespace without `hostnames`.
    ["", "*.pr.example.com", "1.pr.example.com", false],
    ["", "*.pr.example.com", "*.1.pr.example.com", false],
    ["", "*.pr.example.com", "*.pr.example.com", false],
    ["", "*.pr.example.com", "*.com", false],
    ["", "*.pr.example.com", "", false],
    ["", "*.pr.example.com", "*.apps.example.com", true],
    ["", "www,a.b.example.org", "", true],
  ])("with %j reserved, and %j for another namespace, a route for %j is admitted: %s", (own, other, name, expected) => {
    expect(mayUse(own, other, { object: buildRoute(name) })).toBe(expected);
  });

  test.each([
    ["*.example.org", false],
    ["*.eu.example.org", false],
    ["*.u.example.org", true],
  ])("with the second gateway at corp.eu.example.org, a route for %j is admitted: %s", (name, expected) => {
    const applications = applicationsSchema.parse({
      ...CONFIG.applications,
      secondGateway: { domain: "corp.eu.example.org" },
    });
    const namespace = buildNamespace("shop", "*.example.org");
    const inputs = { namespaceObject: namespace, params: namespace, object: buildRoute(name) };
    expect(isAdmitted("routes-use-their-own-hostnames", inputs, "team", { ...CONFIG, applications })).toBe(expected);
  });

  test("a route keeps its names, but can't get a reserved wildcard by an update", () => {
    const update = (oldObject: object, object: object): boolean =>
      mayUse("", "*.pr.example.com", { oldObject, object });
    expect(update(buildRoute("1.pr.example.com"), buildRoute("1.pr.example.com"))).toBe(true);
    expect(update(buildRoute(""), buildRoute(""))).toBe(true);
    expect(update(buildRoute("shop.apps.example.com"), buildRoute(""))).toBe(false);
    expect(update(buildRoute("", "shop"), buildRoute(""))).toBe(false);
    expect(mayUse("", "*.pr.example.com", { object: buildRoute("", "shop") })).toBe(true);
  });
});

describe("administrators", () => {
  const key = "node-role.kubernetes.io/control-plane";
  const taint = { key, effect: "NoSchedule" };
  const source = { metadata: { name: "applications" } };
  const quota = { metadata: { labels: { "app.kubernetes.io/managed-by": "palisade" } } };
  const TAINT_POLICY = "only-administrators-untaint-control-plane-nodes";

  test.each<[string, object]>([
    ["what-palisade-makes-stays-palisades", { oldObject: quota, object: quota }],
    ["only-the-stack-sets-a-repository", { oldObject: source, object: source }],
    ["only-administrators-label-control-plane-nodes", { object: { metadata: { labels: { [key]: "" } } } }],
    [TAINT_POLICY, { oldObject: { spec: { taints: [taint] } }, object: { spec: {} } }],
  ])("of every origin pass %s, and nobody else", (name, inputs) => {
    const administrators = [
      "system:masters",
      "palisade:administrators",
      "palisade:operators:1",
      "sso:platform",
      `sso:it's "ops" \\ too`,
    ];
    const groups = [...administrators, "platform", "sso:oncall", "palisade:sre"];
    expect(groups.filter((group) => isAdmitted(name, inputs, group))).toEqual(administrators);
  });

  const other = { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" };
  test.each<[object[], object[], boolean]>([
    [[taint], [other, taint], true],
    [[other, taint], [taint], true],
    [[other], [], true],
    [[taint], [other], false],
    [[taint], [{ key, effect: "PreferNoSchedule" }], false],
    [[taint], [{ key, effect: "NoExecute" }], false],
  ])("aren't needed to change the taints %j to %j: %s", (before, after, expected) => {
    const nodes = { oldObject: { spec: { taints: before } }, object: { spec: { taints: after } } };
    expect(isAdmitted(TAINT_POLICY, nodes, "sso:oncall")).toBe(expected);
  });
});

describe("the gateway's pool", () => {
  const POLICY = "pods-stay-off-gateway-nodes";
  const ingress = { key: "pool", value: "ingress", effect: "NoSchedule" };
  const arm = { key: "arm", effect: "NoExecute" };
  const withPools = (...taints: readonly object[][]): StackConfig => ({
    ...CONFIG,
    workers: taints.map((list, index) =>
      workerPoolSchema.parse({
        name: index === 0 ? "ingress" : `pool-${index}`,
        instanceType: "m7i.large",
        size: 1,
        min: 1,
        max: 1,
        taints: list,
      }),
    ),
  });

  test.each<[object[], object[], boolean]>([
    [[ingress], [], true],
    [[ingress], [{ key: "pool", value: "batch" }], true],
    [[ingress], [{ operator: "Exists", effect: "NoExecute" }], true],
    [[ingress], [{ key: "pool", operator: "Exists", effect: "NoExecute" }], true],
    [[ingress], [ingress], false],
    [[ingress], [{ key: "pool", operator: "Exists" }], false],
    [[arm], [{ key: "arm" }], false],
    [[arm], [{ operator: "Exists", effect: "NoExecute" }], false],
    [[ingress, arm], [arm], true],
    [[ingress, arm], [arm, ingress], false],
  ])("with the taints %j admits the tolerations %j: %s", (taints, tolerations, expected) => {
    const mayRun = (serviceAccountName: string): boolean =>
      isAdmitted(POLICY, { object: buildPod({ tolerations, serviceAccountName }) }, "team", withPools(taints, []));
    expect([mayRun("web"), mayRun("agent")]).toEqual([expected, true]);
  });

  test("sends a rejected pod to another pool, and not to nodeAgents", () => {
    expect(findPolicy(POLICY, withPools([ingress], []))?.["spec"]).toMatchObject({
      validations: [
        { message: expect.stringMatching(/run the pod on another pool, where the gateway reaches it too$/) },
      ],
    });
  });

  test.each<[string, object[][]]>([
    ["is the only one", [[]]],
    ["only prefers to stay empty", [[{ ...ingress, effect: "PreferNoSchedule" }]]],
    ["has no taint of its own", [[arm], [], [arm, ingress]]],
  ])("is open to applications if it %s", (_, pools) => {
    expect(findPolicy(POLICY, withPools(...pools))).toBeUndefined();
  });
});

test("a Service has at most 100 ports, or no more than before", () => {
  const build = (count: number): object => ({ spec: { ports: repeat(count, (port) => ({ port })) } });
  const mayHave = (count: number, before?: number): boolean =>
    isAdmitted("services-have-a-bounded-number-of-ports", {
      object: build(count),
      ...(before !== undefined && { oldObject: build(before) }),
    });
  expect([mayHave(100), mayHave(101), mayHave(200, 200), mayHave(201, 200)]).toEqual([true, false, true, false]);
});

describe("a route's size", () => {
  const POLICY = "routes-have-a-bounded-size";
  const text = "a".repeat(1024);
  const headers = repeat(4, (index) => ({ name: `x-${index}`, value: text }));
  const filters = [{ responseHeaderModifier: { set: headers } }];
  const build = (rule: object, matches: number, hosts = 1, kind = "HTTPRoute"): object => ({
    kind,
    spec: { hostnames: repeat(hosts, String), rules: [{ matches: repeat(matches, () => ({})), ...rule }] },
  });

  test.each<[string, object]>([
    ["headers", { filters }],
    ["a backend's headers", { backendRefs: [{ filters: [{ requestHeaderModifier: { add: headers } }] }] }],
    ["removed headers", { filters: [{ requestHeaderModifier: { remove: repeat(4, () => text) } }] }],
    ["origins", { filters: [{ cors: { allowOrigins: repeat(16, () => text.slice(0, 200)) } }] }],
  ])("counts %s for each match and host name", (_, rule) => {
    const routes = [build(rule, 0), build(rule, 16, 3), build(rule, 64), build(rule, 16, 4)];
    expect(routes.map((object) => isAdmitted(POLICY, { object }))).toEqual([true, true, false, false]);
  });

  test.each<[string, object]>([
    ["HTTPRoute", { path: { value: text }, method: "GET" }],
    ["HTTPRoute", { queryParams: [{ name: "q", value: text }] }],
    ["GRPCRoute", { method: { service: text } }],
  ])("counts the matches of a %s themselves (%#)", (kind, match) => {
    const routes = [1, 4].map((hosts) => build({ matches: repeat(64, () => match) }, 0, hosts, kind));
    expect(routes.map((object) => isAdmitted(POLICY, { object }))).toEqual([true, false]);
  });

  test("may stay above the limit, but not grow", () => {
    const oldObject = build({ filters }, 63);
    const results = [62, 63, 64].map((count) => isAdmitted(POLICY, { oldObject, object: build({ filters }, count) }));
    expect(results).toEqual([true, true, false]);
  });
});

describe("an ephemeral volume", () => {
  const POLICY = "ephemeral-volumes-are-not-retained";
  const build = (volumeClaimTemplate: object): object =>
    buildPod({ volumes: [{ emptyDir: {} }, { ephemeral: { volumeClaimTemplate } }] });
  const scratch = { spec: { storageClassName: "scratch" } };

  test.each<[object, boolean]>([
    [scratch, true],
    [{ spec: { storageClassName: "local-nvme" } }, true],
    [{ spec: {}, metadata: { annotations: { "volume.beta.kubernetes.io/storage-class": "scratch" } } }, true],
    [{ ...scratch, metadata: { annotations: { team: "shop" } } }, true],
    [{ spec: {} }, false],
    [{ spec: { storageClassName: "" } }, false],
    [{ spec: { storageClassName: "encrypted" } }, false],
    [{ ...scratch, metadata: { annotations: { "volume.beta.kubernetes.io/storage-class": "encrypted" } } }, false],
  ])("with the template %j is admitted: %s", (template, expected) => {
    expect(isAdmitted(POLICY, { object: build(template) })).toBe(expected);
  });

  test("doesn't block the update of a running pod", () => {
    expect(isAdmitted(POLICY, { oldObject: buildPod({}), object: build({ spec: {} }) })).toBe(true);
  });

  test("may have any class without the EBS driver", () => {
    expect(findPolicy(POLICY, CONFIG, [])).toBeUndefined();
  });
});
