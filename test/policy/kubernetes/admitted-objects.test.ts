/** What the pack says that admission would answer. test/e2e/lab/admission.lab.ts compares it with real API servers. */
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { POLICIES } from "../../../policy/catalog";
import type { PolicyDefinition } from "../../../policy/definition";
import {
  noAdmissionWarningsPolicy,
  objectsPassAdmissionPolicy,
  routesUseReservedHostnamesPolicy,
  workloadsOffControlPlanePolicy,
} from "../../../policy/kubernetes/admitted-objects";
import { parseSuppressions } from "../../../policy/suppressions";
import { createAdmissionResources, createNamespaceResources } from "../../support/policy/admission-fixture";
import {
  createEnvironmentResource,
  createResource,
  createState,
  type FixtureProperties,
  getPolicyReport,
  UNKNOWN_STRING,
} from "../../support/policy/fixture";
import {
  createContainerSpec,
  createDeploymentResource,
  createObjectResource,
  createPodResource,
  createPodSpec,
} from "../../support/policy/kubernetes-fixture";

const CLUSTER = [
  ...createAdmissionResources({ nodeAgents: [{ namespace: "apps", serviceAccount: "agent" }] }),
  ...createNamespaceResources({ name: "apps", reachable: true }),
  ...createNamespaceResources({ name: "blog", reachable: true, hostnames: ["www"] }),
];
const find = (rule: PolicyDefinition, ...added: readonly UntypedStateResource[]) =>
  getPolicyReport(rule, createEnvironmentResource(), ...CLUSTER, ...added).findings;

const withResources = (resources: FixtureProperties, name?: string) =>
  createDeploymentResource({ containers: [createContainerSpec({ resources })] }, name);
function withReplicas(replicas: unknown, resources: FixtureProperties = {}, name = "web") {
  const template = { spec: createPodSpec({ containers: [createContainerSpec({ resources })] }) };
  return createObjectResource("apps/v1", "Deployment", name, { spec: { replicas, template } });
}
function route(spec: FixtureProperties, namespace = "apps") {
  const parentRefs = [{ name: "applications", namespace: "gateway" }];
  const fields = { spec: { parentRefs, hostnames: ["apps.example.com"], ...spec } };
  return createObjectResource("gateway.networking.k8s.io/v1", "HTTPRoute", "route", fields, { namespace });
}
const service = (spec: FixtureProperties) =>
  createObjectResource("v1", "Service", "service", { spec: { ports: [{ port: 80 }], ...spec } });
const keepApart = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ namespaceSelector: {} }] } };
const header = { responseHeaderModifier: { set: [{ name: "X", value: "a\nb" }] } };

test.each<[UntypedStateResource, RegExp]>([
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
  [createDeploymentResource({ affinity: keepApart }), /anti-affinity-stays-in-its-namespace/],
  [createDeploymentResource({ hostPID: true }), /PodSecurity: spec.template.spec.hostPID/],
])("denies object %#", (added, message) => {
  expect(find(objectsPassAdmissionPolicy, added)).toEqual([expect.stringMatching(message)]);
});

test.each([
  [createDeploymentResource()],
  [withResources({ limits: { memory: "1Gi" } })],
  [withReplicas(32)],
  [withReplicas(0, { requests: { memory: "1Gi" } })],
  [service({})],
  [route({ rules: [{ backendRefs: [{ name: "blue" }] }] })],
])("admits object %#, without a warning", (added) => {
  expect([...find(objectsPassAdmissionPolicy, added), ...find(noAdmissionWarningsPolicy, added)]).toEqual([]);
});

test("adds up the workloads of a namespace, at their autoscalers' minimum, but not its Jobs", () => {
  const limits = { requests: { memory: "1Mi" }, limits: { memory: "6Gi" } };
  const job = createObjectResource("batch/v1", "Job", "job", {
    spec: { template: { spec: createPodSpec({ containers: [createContainerSpec({ resources: limits })] }) } },
  });
  const [first, second] = [withReplicas(1, limits, "a"), withReplicas(undefined, limits, "b")];
  expect(find(objectsPassAdmissionPolicy, first, second, job)).toEqual([]);
  const spec = { minReplicas: 2, scaleTargetRef: { kind: "Deployment", name: "b" } };
  expect(
    find(
      objectsPassAdmissionPolicy,
      first,
      second,
      createObjectResource("autoscaling/v2", "HorizontalPodAutoscaler", "b", { spec }),
    ),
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
    find(objectsPassAdmissionPolicy, { ...scaled, outputs: { ...scaled.outputs, status: { observedGeneration: 2 } } }),
  ).toEqual([]);
});

test("reads the numbers of a manifest", () => {
  const { inputs } = route({ rules: [{ backendRefs: [{ name: "green", weight: 0 }] }] });
  const group = createResource("kubernetes:yaml/v2:ConfigGroup", "group", { yaml: JSON.stringify(inputs) });
  expect(find(objectsPassAdmissionPolicy, group)).toEqual([
    expect.stringMatching(/^fail group: yaml.0: .*weight must be/),
  ]);
});

test("names a field in place of its value, which may be a secret", () => {
  const findings = find(
    objectsPassAdmissionPolicy,
    createDeploymentResource({ containers: [createContainerSpec({ image: "registry.k8s.io/hunter2" })] }),
  );
  expect(findings).toEqual([expect.stringMatching(/or a digest: spec.template.spec.containers.0.image$/)]);
});

test("warns of an emptyDir above the limit, and of what a binding only warns of", () => {
  const volumes = [{ name: "scratch", emptyDir: { sizeLimit: "5Gi" } }];
  expect(find(noAdmissionWarningsPolicy, createDeploymentResource({ volumes }))).toEqual([
    expect.stringContaining("evicted above 1Gi"),
  ]);
  const added = [createEnvironmentResource(), ...createAdmissionResources({ images: [] }), createDeploymentResource()];
  expect(getPolicyReport(objectsPassAdmissionPolicy, ...added).findings).toEqual([]);
  expect(getPolicyReport(noAdmissionWarningsPolicy, ...added).findings).toEqual([
    expect.stringContaining("images-need-a-known-source"),
  ]);
});

describe("an undecided object", () => {
  test.each<[UntypedStateResource, string]>([
    [
      createDeploymentResource({ containers: [createContainerSpec({ image: UNKNOWN_STRING })] }),
      "containers.0.image is not known",
    ],
    [
      createDeploymentResource({ containers: [createContainerSpec({ image: `${UNKNOWN_STRING}:1.0` })] }),
      "containers.0.image is not known",
    ],
    [route({ hostnames: ["mock-1234567.fqdn.invalid"], parentRefs: [] }), "hostnames.0 is not known"],
    [withReplicas(UNKNOWN_STRING), "spec.replicas is not known"],
    [createObjectResource("v1", "Pod", "pod", { spec: createPodSpec() }, {}), "the Kubernetes provider chooses one"],
    [withResources({ requests: { memory: UNKNOWN_STRING } }), "containers.0.resources is not known"],
    [route({ hostnames: ["other.example.com"] }, "other"), "namespaceObject.metadata.annotations is not known"],
    [
      createObjectResource("argoproj.io/v1alpha1", "Rollout", "rollout", {
        spec: { template: { spec: createPodSpec({ hostPID: true }) } },
      }),
      "its operator may change the pod",
    ],
  ])("%# is reported, and not denied", (added, reason) => {
    expect(find(objectsPassAdmissionPolicy, added)).toEqual([]);
    expect(find(noAdmissionWarningsPolicy, added)).toContainEqual(
      expect.stringMatching(new RegExp(`^inconclusive .*${reason}`)),
    );
  });

  const TOO_LARGE = withResources({ requests: { memory: "1Gi" } });
  const rules = [{ apiGroups: [""], resources: ["pods"], operations: ["CREATE"] }];
  const limits = [{ type: "Container", default: { memory: "2Gi" } }];
  const provider = createResource("pulumi:providers:kubernetes", "other");
  test.each<[string, UntypedStateResource[]]>([
    [
      "a patch changes",
      [
        TOO_LARGE,
        createResource("kubernetes:core/v1:LimitRangePatch", "patch", {
          metadata: { name: "defaults", namespace: "apps" },
        }),
      ],
    ],
    ["any one of the LimitRanges", [TOO_LARGE, createObjectResource("v1", "LimitRange", "more", { spec: { limits } })]],
    [
      "admission policy may change",
      [
        TOO_LARGE,
        createObjectResource(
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
    expect(find(objectsPassAdmissionPolicy, ...added)).toEqual([]);
    expect(find(noAdmissionWarningsPolicy, ...added)).toEqual([expect.stringContaining(reason)]);
  });

  test("is still denied for what is known", () => {
    const containers = [createContainerSpec({ image: UNKNOWN_STRING })];
    expect(
      find(objectsPassAdmissionPolicy, createDeploymentResource({ containers, affinity: keepApart })),
    ).toHaveLength(1);
  });
});

describe("a team's own policy", () => {
  function evaluate(expression: string, ...more: readonly UntypedStateResource[]) {
    const api = "admissionregistration.k8s.io/v1";
    const resourceRules = [{ apiGroups: [""], resources: ["pods"], operations: ["CREATE"] }];
    const spec = { matchConstraints: { resourceRules }, validations: [{ expression, message: "no" }] };
    const added = [
      createObjectResource(api, "ValidatingAdmissionPolicy", "own", { spec }, {}),
      createObjectResource(
        api,
        "ValidatingAdmissionPolicyBinding",
        "own",
        { spec: { policyName: "own", validationActions: ["Deny"] } },
        {},
      ),
      withResources({}),
      ...more,
    ];
    return [...find(objectsPassAdmissionPolicy, ...added), ...find(noAdmissionWarningsPolicy, ...added)]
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
    const webhook = createObjectResource(
      "admissionregistration.k8s.io/v1",
      "MutatingWebhookConfiguration",
      "labels",
      { webhooks: [{ rules: [{ apiGroups: ["*"], resources: ["*"], operations: ["*"] }] }] },
      {},
    );
    expect(evaluate("'team' in object.metadata.labels", webhook)).toBe("inconclusive");
  });
});

describe("a denial", () => {
  const denied = withResources({ requests: { memory: "1Gi" } });
  const entry = {
    id: "K8S-25",
    urn: denied.urn,
    reason: "It is accepted for a test",
    owner: "a",
    created: "2027-01-01",
    expires: "2027-02-01",
  };
  const suppressions = parseSuppressions(JSON.stringify({ suppressions: [entry] }), POLICIES, entry.created);

  test("fails, and no suppression accepts it", () => {
    const state = createState(createEnvironmentResource(), ...CLUSTER, denied);
    const { findings } = evaluatePoliciesOnState(state, [objectsPassAdmissionPolicy], suppressions);
    expect(findings.filter(({ id }) => id === "K8S-25").map((one) => [one.level, one.suppression])).toEqual([
      ["mandatory", undefined],
    ]);
  });
});

describe("the released policy for placement", () => {
  test.each<FixtureProperties>([
    { tolerations: [{ operator: "Exists" }] },
    { tolerations: [{ operator: "Exists", effect: "NoSchedule" }] },
    { tolerations: [{ key: "node-role.kubernetes.io/control-plane" }] },
    { nodeName: "a" },
    { priorityClassName: "system-node-critical" },
  ])("rejects %j, except for a node agent", (spec) => {
    expect(find(workloadsOffControlPlanePolicy, createPodResource(spec))).toEqual([
      expect.stringMatching(/^fail pod: .*the pod must not/),
    ]);
    expect(find(workloadsOffControlPlanePolicy, createPodResource({ ...spec, serviceAccountName: "agent" }))).toEqual(
      [],
    );
    const elsewhere = createObjectResource(
      "v1",
      "Pod",
      "pod",
      { spec: createPodSpec({ ...spec, serviceAccountName: "agent" }) },
      { namespace: "blog" },
    );
    expect(find(workloadsOffControlPlanePolicy, elsewhere)).toHaveLength(1);
  });

  test("rejects a team's pod in an add-on's namespace, which the cluster exempts", () => {
    const inSystem = createObjectResource(
      "v1",
      "Pod",
      "pod",
      { spec: createPodSpec({ nodeName: "a" }) },
      { namespace: "kube-system" },
    );
    expect(find(workloadsOffControlPlanePolicy, inSystem)).toEqual([
      expect.stringMatching(/^fail pod: .*must not set nodeName/),
    ]);
  });

  test("accepts other tolerations and priority classes, and the scheduler's nodeName", () => {
    const tolerations = [
      { key: "pool", value: "gpu" },
      { operator: "Exists", effect: "NoExecute" },
    ];
    expect(
      find(workloadsOffControlPlanePolicy, createPodResource({ tolerations, priorityClassName: "important" })),
    ).toEqual([]);
    const outputs = {
      ...createPodResource({ nodeName: "a" }).outputs,
      status: { conditions: [{ type: "PodScheduled" }] },
    };
    expect(find(workloadsOffControlPlanePolicy, { ...createPodResource(), outputs })).toEqual([]);
  });

  test.each([[[{ key: UNKNOWN_STRING }]], [UNKNOWN_STRING]])("doesn't pass the tolerations %j", (tolerations) => {
    expect(find(workloadsOffControlPlanePolicy, createPodResource({ tolerations }))).toEqual([
      expect.stringMatching(/^inconclusive .*is not known/),
    ]);
  });
});

describe("the released policy for host names", () => {
  test("leaves a name that another namespace reserves to the newer policy", () => {
    const added = [...createNamespaceResources({ name: "other", reachable: true, hostnames: ["apps"] }), route({})];
    expect(find(routesUseReservedHostnamesPolicy, ...added)).toEqual([]);
    expect(find(objectsPassAdmissionPolicy, ...added)).toEqual([
      expect.stringContaining("is reserved for the namespace other"),
    ]);
  });

  test.each<[string, string[], boolean]>([
    ["apps", ["apps.example.com"], true],
    ["blog", ["www.example.com"], true],
    ["blog", ["blog.example.com"], false],
    ["apps", [], false],
    ["apps", ["*.example.com"], false],
    ["apps", ["apps.example.com", "www.example.com"], false],
  ])("lets %s use %j: %s", (namespace, hostnames, isAllowed) => {
    expect(find(routesUseReservedHostnamesPolicy, route({ hostnames }, namespace)).length === 0).toBe(isAllowed);
  });
});
