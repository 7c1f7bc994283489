/** What the pack says that admission would answer. test/e2e/lab/admission.lab.ts compares it with real API servers. */
import { judge } from "../../../cli/evaluate/judge";
import type { StateResource } from "../../../cli/evaluate/state-view";
import { RULES } from "../../../policy/catalogue";
import {
  admissionWarnings,
  admittedObjects,
  podPlacement,
  reservedRoutes,
} from "../../../policy/kubernetes/admitted-objects";
import type { Rule } from "../../../policy/rule";
import { readSuppressions } from "../../../policy/suppressions";
import { planAdmission, planNamespace } from "../../support/policy/admission-fixture";
import { environment, type Inputs, resource, stateOf, told, UNKNOWN } from "../../support/policy/fixture";
import { container, deployment, object, pod, podSpec } from "../../support/policy/kubernetes-fixture";

const CLUSTER = [
  ...planAdmission({ nodeAgents: [{ namespace: "apps", serviceAccount: "agent" }] }),
  ...planNamespace({ name: "apps", reachable: true }),
  ...planNamespace({ name: "blog", reachable: true, hostnames: ["www"] }),
];
const find = (rule: Rule, ...added: readonly StateResource[]) =>
  told(rule, environment(), ...CLUSTER, ...added).findings;

const withResources = (resources: Inputs, name?: string) =>
  deployment({ containers: [container({ resources })] }, name);
function withReplicas(replicas: unknown, resources: Inputs = {}, name = "web") {
  const template = { spec: podSpec({ containers: [container({ resources })] }) };
  return object("apps/v1", "Deployment", name, { spec: { replicas, template } });
}
function route(spec: Inputs, namespace = "apps") {
  const parentRefs = [{ name: "applications", namespace: "gateway" }];
  const fields = { spec: { parentRefs, hostnames: ["apps.example.com"], ...spec } };
  return object("gateway.networking.k8s.io/v1", "HTTPRoute", "route", fields, { namespace });
}
const service = (spec: Inputs) => object("v1", "Service", "service", { spec: { ports: [{ port: 80 }], ...spec } });
const keepApart = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ namespaceSelector: {} }] } };
const header = { responseHeaderModifier: { set: [{ name: "X", value: "a\nb" }] } };

test.each<[StateResource, RegExp]>([
  [
    withResources({ requests: { memory: "1Gi" } }),
    /LimitRange: spec.template.spec.containers.0 requests 1Gi of memory, above its limit of 512Mi/,
  ],
  [withResources({ requests: { "ephemeral-storage": "2Gi" } }), /2Gi of ephemeral-storage, above its limit of 1Gi/],
  [
    withResources({ requests: { memory: "1Gi" }, limits: { memory: "32Gi" } }),
    /32Gi of limits.memory, above the quota of 16Gi/,
  ],
  [withReplicas(33), /16896Mi of limits.memory/],
  [service({ type: "NodePort" }), /1 of services.nodeports, above the quota of 0/],
  [service({ externalIPs: ["203.0.113.1"] }), /services-have-no-external-ips/],
  [route({ rules: [{ backendRefs: [{ name: "blue" }, { name: "green", weight: 0 }] }] }), /weight must be from 1/],
  [route({ rules: [{ filters: [header] }] }), /header value must be one line/],
  [deployment({ affinity: keepApart }), /anti-affinity-stays-in-its-namespace/],
  [deployment({ hostPID: true }), /PodSecurity: spec.template.spec.hostPID/],
])("denies object %#", (added, message) => {
  expect(find(admittedObjects, added)).toEqual([expect.stringMatching(message)]);
});

test.each([
  [deployment()],
  [withResources({ limits: { memory: "1Gi" } })],
  [withReplicas(32)],
  [withReplicas(0, { requests: { memory: "1Gi" } })],
  [service({})],
  [route({ rules: [{ backendRefs: [{ name: "blue" }] }] })],
])("admits object %#, without a warning", (added) => {
  expect([...find(admittedObjects, added), ...find(admissionWarnings, added)]).toEqual([]);
});

test("adds up the workloads of a namespace, at their autoscalers' minimum, but not its Jobs", () => {
  const limits = { requests: { memory: "1Mi" }, limits: { memory: "6Gi" } };
  const job = object("batch/v1", "Job", "job", {
    spec: { template: { spec: podSpec({ containers: [container({ resources: limits })] }) } },
  });
  const [first, second] = [withReplicas(1, limits, "a"), withReplicas(undefined, limits, "b")];
  expect(find(admittedObjects, first, second, job)).toEqual([]);
  const spec = { minReplicas: 2, scaleTargetRef: { kind: "Deployment", name: "b" } };
  expect(
    find(admittedObjects, first, second, object("autoscaling/v2", "HorizontalPodAutoscaler", "b", { spec })),
  ).toEqual(
    ["a", "b"].map(
      (name) =>
        `fail ${name}: ResourceQuota: the namespace's objects together need 18Gi of limits.memory, above the quota of 16Gi`,
    ),
  );
});

test("doesn't count the replicas that a deployed workload was scaled to", () => {
  const scaled = withReplicas(100);
  expect(
    find(admittedObjects, { ...scaled, outputs: { ...scaled.outputs, status: { observedGeneration: 2 } } }),
  ).toEqual([]);
});

test("reads the numbers of a manifest", () => {
  const { inputs } = route({ rules: [{ backendRefs: [{ name: "green", weight: 0 }] }] });
  const group = resource("kubernetes:yaml/v2:ConfigGroup", "group", { yaml: JSON.stringify(inputs) });
  expect(find(admittedObjects, group)).toEqual([expect.stringMatching(/^fail group: yaml.0: .*weight must be/)]);
});

test("names a field in place of its value, which may be a secret", () => {
  const findings = find(admittedObjects, deployment({ containers: [container({ image: "registry.k8s.io/hunter2" })] }));
  expect(findings).toEqual([expect.stringMatching(/or a digest: spec.template.spec.containers.0.image$/)]);
});

test("warns of an emptyDir above the limit, and of what a binding only warns of", () => {
  const volumes = [{ name: "scratch", emptyDir: { sizeLimit: "5Gi" } }];
  expect(find(admissionWarnings, deployment({ volumes }))).toEqual([expect.stringContaining("evicted above 1Gi")]);
  const added = [environment(), ...planAdmission({ images: [] }), deployment()];
  expect(told(admittedObjects, ...added).findings).toEqual([]);
  expect(told(admissionWarnings, ...added).findings).toEqual([expect.stringContaining("images-need-a-known-source")]);
});

describe("an undecided object", () => {
  test.each<[StateResource, string]>([
    [deployment({ containers: [container({ image: UNKNOWN })] }), "containers.0.image is not known"],
    [deployment({ containers: [container({ image: `${UNKNOWN}:1.0` })] }), "containers.0.image is not known"],
    [route({ hostnames: ["mock-1234567.fqdn.invalid"], parentRefs: [] }), "hostnames.0 is not known"],
    [withReplicas(UNKNOWN), "spec.replicas is not known"],
    [object("v1", "Pod", "pod", { spec: podSpec() }, {}), "its provider chooses one"],
    [withResources({ requests: { memory: UNKNOWN } }), "containers.0.resources is not known"],
    [route({ hostnames: ["other.example.com"] }, "other"), "namespaceObject.metadata.annotations is not known"],
    [
      object("argoproj.io/v1alpha1", "Rollout", "rollout", {
        spec: { template: { spec: podSpec({ hostPID: true }) } },
      }),
      "its operator may change the pod",
    ],
  ])("%# is reported, and not denied", (added, reason) => {
    expect(find(admittedObjects, added)).toEqual([]);
    expect(find(admissionWarnings, added)).toContainEqual(
      expect.stringMatching(new RegExp(`^inconclusive .*${reason}`)),
    );
  });

  const TOO_LARGE = withResources({ requests: { memory: "1Gi" } });
  const rules = [{ apiGroups: [""], resources: ["pods"], operations: ["CREATE"] }];
  const limits = [{ type: "Container", default: { memory: "2Gi" } }];
  const provider = resource("pulumi:providers:kubernetes", "other");
  test.each<[string, StateResource[]]>([
    [
      "a patch changes",
      [
        TOO_LARGE,
        resource("kubernetes:core/v1:LimitRangePatch", "patch", { metadata: { name: "defaults", namespace: "apps" } }),
      ],
    ],
    ["any one of the LimitRanges", [TOO_LARGE, object("v1", "LimitRange", "more", { spec: { limits } })]],
    [
      "a mutation may change",
      [
        TOO_LARGE,
        object(
          "admissionregistration.k8s.io/v1",
          "MutatingWebhookConfiguration",
          "limits",
          { webhooks: [{ rules }] },
          {},
        ),
      ],
    ],
    ["another cluster", [provider, { ...TOO_LARGE, provider: `${provider.urn}::id` }]],
  ])("is not denied if %s", (reason, added) => {
    expect(find(admittedObjects, ...added)).toEqual([]);
    expect(find(admissionWarnings, ...added)).toEqual([expect.stringContaining(reason)]);
  });

  test("is still denied for what is known", () => {
    const containers = [container({ image: UNKNOWN })];
    expect(find(admittedObjects, deployment({ containers, affinity: keepApart }))).toHaveLength(1);
  });
});

describe("a team's own policy", () => {
  function evaluate(expression: string, ...more: readonly StateResource[]) {
    const api = "admissionregistration.k8s.io/v1";
    const resourceRules = [{ apiGroups: [""], resources: ["pods"], operations: ["CREATE"] }];
    const spec = { matchConstraints: { resourceRules }, validations: [{ expression, message: "no" }] };
    const added = [
      object(api, "ValidatingAdmissionPolicy", "own", { spec }, {}),
      object(
        api,
        "ValidatingAdmissionPolicyBinding",
        "own",
        { spec: { policyName: "own", validationActions: ["Deny"] } },
        {},
      ),
      withResources({}),
      ...more,
    ];
    return [...find(admittedObjects, ...added), ...find(admissionWarnings, ...added)]
      .map((one) => one.split(" ")[0])
      .join();
  }

  test.each([
    ["'team' in object.metadata.labels", "fail"],
    ["object.spec.containers.all(c, has(c.resources.limits.memory))", ""],
    ["object.spec.containers.all(c, c.?imagePullPolicy.orValue('') != '')", "inconclusive"],
    ["has(object.metadata.ownerReferences)", "inconclusive"],
    ["authorizer.group('').resource('pods').check('get').allowed()", "inconclusive"],
    ["object.spec.containers[0].name.matches('^[[:alpha:]]+$')", "inconclusive"],
  ])("%s: %j", (expression, expected) => expect(evaluate(expression)).toBe(expected));

  test("is undecided beside a mutating webhook", () => {
    const webhook = object(
      "admissionregistration.k8s.io/v1",
      "MutatingWebhookConfiguration",
      "labels",
      { webhooks: [{ rules: [{ apiGroups: ["*"], resources: ["*"], operations: ["*"] }] }] },
      {},
    );
    expect(evaluate("'team' in object.metadata.labels", webhook)).toBe("inconclusive");
  });
});

describe("the pin", () => {
  const denied = withResources({ requests: { memory: "1Gi" } });
  const entry = {
    id: "K8S-25",
    urn: denied.urn,
    reason: "It is accepted for a test",
    owner: "a",
    created: "2027-01-01",
    expires: "2027-02-01",
  };
  const suppressions = readSuppressions(JSON.stringify({ suppressions: [entry] }), RULES, entry.created);

  test.each([
    ["0.5.0", "mandatory"],
    ["0.4.0", "advisory"],
  ])("%s gives a denial the level %s, which no suppression accepts", (requirements, level) => {
    const state = stateOf(environment({ requirements }), ...CLUSTER, denied);
    const { findings } = judge(state, [admittedObjects], suppressions);
    expect(findings.filter(({ id }) => id === "K8S-25").map((one) => [one.level, one.suppression])).toEqual([
      [level, undefined],
    ]);
  });
});

describe("the released policy for placement", () => {
  test.each<Inputs>([
    { tolerations: [{ operator: "Exists" }] },
    { tolerations: [{ operator: "Exists", effect: "NoSchedule" }] },
    { tolerations: [{ key: "node-role.kubernetes.io/control-plane" }] },
    { nodeName: "a" },
    { priorityClassName: "system-node-critical" },
  ])("rejects %j, except for a node agent", (spec) => {
    expect(find(podPlacement, pod(spec))).toEqual([expect.stringMatching(/^fail pod: .*the pod must not/)]);
    expect(find(podPlacement, pod({ ...spec, serviceAccountName: "agent" }))).toEqual([]);
    const elsewhere = object(
      "v1",
      "Pod",
      "pod",
      { spec: podSpec({ ...spec, serviceAccountName: "agent" }) },
      { namespace: "blog" },
    );
    expect(find(podPlacement, elsewhere)).toHaveLength(1);
  });

  test("rejects a team's pod in an add-on's namespace, which the cluster exempts", () => {
    const inSystem = object("v1", "Pod", "pod", { spec: podSpec({ nodeName: "a" }) }, { namespace: "kube-system" });
    expect(find(podPlacement, inSystem)).toEqual([expect.stringMatching(/^fail pod: .*must not set nodeName/)]);
  });

  test("accepts other tolerations and priority classes, and the scheduler's nodeName", () => {
    const tolerations = [
      { key: "pool", value: "gpu" },
      { operator: "Exists", effect: "NoExecute" },
    ];
    expect(find(podPlacement, pod({ tolerations, priorityClassName: "important" }))).toEqual([]);
    const outputs = { ...pod({ nodeName: "a" }).outputs, status: { conditions: [{ type: "PodScheduled" }] } };
    expect(find(podPlacement, { ...pod(), outputs })).toEqual([]);
  });

  test.each([[[{ key: UNKNOWN }]], [UNKNOWN]])("doesn't pass the tolerations %j", (tolerations) => {
    expect(find(podPlacement, pod({ tolerations }))).toEqual([expect.stringMatching(/^inconclusive .*is not known/)]);
  });
});

describe("the released policy for host names", () => {
  test("leaves a name that another namespace reserves to the newer policy", () => {
    const added = [...planNamespace({ name: "other", reachable: true, hostnames: ["apps"] }), route({})];
    expect(find(reservedRoutes, ...added)).toEqual([]);
    expect(find(admittedObjects, ...added)).toEqual([expect.stringContaining("is reserved for the namespace other")]);
  });

  test.each<[string, string[], boolean]>([
    ["apps", ["apps.example.com"], true],
    ["blog", ["www.example.com"], true],
    ["blog", ["blog.example.com"], false],
    ["apps", [], false],
    ["apps", ["*.example.com"], false],
    ["apps", ["apps.example.com", "www.example.com"], false],
  ])("lets %s use %j: %s", (namespace, hostnames, isAllowed) => {
    expect(find(reservedRoutes, route({ hostnames }, namespace)).length === 0).toBe(isAllowed);
  });
});
