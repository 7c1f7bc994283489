/** The checks of `verify` that read objects, and the time that the checks may take, with a mock of the API. */
import { validateAndPlanEnvironment } from "../../cli/lib/environment";
import type { StackConfig } from "../../config/schema/schema";
import { isHelmRelease } from "../../model/add-ons/plan";
import { DEFAULT_DENY_POLICY } from "../../model/kubernetes/pod-isolation";
import { describeEnforcement, listPlannedAdmissionObjects } from "../../model/verification";
import { AwsTargetGroups } from "../../operations/reconcile/api-targets";
import { verifyAdmissionMatchesPlan } from "../../operations/verify/admission";
import {
  type VerifyContext,
  verifyAuditLogDelivery,
  verifyDefaultDenyPolicy,
  verifyGatewayHealthAndAccessLogs,
} from "../../operations/verify/checks";
import { readTestStackFile } from "../support/stack/test-environments";

interface StoredObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; labels?: object };
  spec?: object;
  readonly specs?: readonly object[];
}

const KINDS_BY_COLLECTION: Readonly<Record<string, string>> = {
  validatingadmissionpolicies: "ValidatingAdmissionPolicy",
  validatingadmissionpolicybindings: "ValidatingAdmissionPolicyBinding",
  mutatingadmissionpolicies: "MutatingAdmissionPolicy",
  mutatingadmissionpolicybindings: "MutatingAdmissionPolicyBinding",
  namespaces: "Namespace",
  "pods?limit=1": "Pod",
  networkpolicies: "NetworkPolicy",
  ciliumnetworkpolicies: "CiliumNetworkPolicy",
  ciliumclusterwidenetworkpolicies: "CiliumClusterwideNetworkPolicy",
};

let mockStored: StoredObject[] = [];
let mockFailingPod = "";
let mockNow = 0;
/** How long each pod runs, and how long each log line takes to arrive, in milliseconds. */
let mockDelay = 0;
const mockFirstAsked = new Map<string, number>();

function mockHasHappened(what: string): boolean {
  mockFirstAsked.set(what, mockFirstAsked.get(what) ?? mockNow);
  return mockNow >= (mockFirstAsked.get(what) ?? 0) + mockDelay;
}

function mockList(path: string): readonly object[] {
  const end = path.endsWith(`name=${mockFailingPod}`) ? "Failed" : "Succeeded";
  if (path.includes("fieldSelector")) return [{ status: { phase: mockHasHappened(path) ? end : "Pending" } }];
  return mockStored.filter(({ kind }) => kind === KINDS_BY_COLLECTION[path.split("/").at(-1) ?? ""]);
}

jest.mock("../../operations/kubernetes/api", () => ({
  listKubernetesObjects: (_: unknown, path: string) => Promise.resolve(mockList(path)),
  // An empty collection stands for a kind that the API server doesn't serve.
  findKubernetesObject: (_: unknown, path: string) =>
    Promise.resolve(mockList(path).length === 0 ? undefined : { items: mockList(path) }),
  sendKubernetesRequest: () => Promise.resolve({ status: 201, text: "{}" }),
}));
jest.mock("@aws-sdk/client-cloudwatch-logs", () => ({
  paginateFilterLogEvents: (_: unknown, { filterPattern }: { readonly filterPattern: string }) =>
    mockHasHappened(filterPattern) ? [{ events: [{}] }] : [],
}));
jest.mock("../../operations/aws-client", () => ({ createClient: () => ({}) }));
jest.mock("node:timers/promises", () => ({
  setTimeout: (milliseconds: number) => {
    mockNow += milliseconds;
    return Promise.resolve();
  },
}));

const ACCEPTED = { "palisade/verify": "accepted" };
const stackFile = readTestStackFile("prod");
const { config: prod, plan } = validateAndPlanEnvironment({
  ...stackFile,
  values: {
    ...stackFile.values,
    "palisade:applications": JSON.stringify({
      exposure: "internet",
      pool: "general",
      domain: "apps.example.com",
      hostedZoneId: "Z0123456789ABC",
    }),
  },
});

function buildContext(config: StackConfig, seconds = 1): VerifyContext {
  const controlPlanes: VerifyContext["controlPlanes"] = [{ address: "192.0.2.1" }];
  const context: Partial<VerifyContext> = { config, controlPlanes, namespace: "probe", seconds };
  return context as VerifyContext;
}

beforeEach(() => {
  mockStored = [];
  mockFailingPod = "";
  mockDelay = 0;
  mockFirstAsked.clear();
});
afterEach(() => jest.restoreAllMocks());

describe("the comparison of admission with the plan", () => {
  const [POLICY, BINDING] = ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"];
  const NAME = "host-paths-stay-in-kube-system";

  /** Stores the planned objects with the API server's defaults, and without empty lists. */
  function deploy(config: StackConfig): void {
    mockStored = JSON.parse(JSON.stringify(listPlannedAdmissionObjects(config)), (key, value: unknown) => {
      if (key === "resourceRules") return (value as readonly object[]).map((rule) => ({ scope: "*", ...rule }));
      if (key === "matchConstraints" || key === "matchResources")
        return { matchPolicy: "Equivalent", namespaceSelector: {}, objectSelector: {}, ...(value as object) };
      return Array.isArray(value) && value.length === 0 ? undefined : value;
    }) as StoredObject[];
  }

  function find(kind: string): StoredObject {
    const found = mockStored.find((object) => object.kind === kind && object.metadata.name === NAME);
    if (found === undefined) throw new Error(`the plan has no ${kind} ${NAME}`);
    return found;
  }

  function edit(kind: string, fields: object): void {
    const object = find(kind);
    object.spec = { ...object.spec, ...fields };
  }

  const verify = (config: StackConfig) => verifyAdmissionMatchesPlan(buildContext(config));

  /** Expects that a change to the cluster causes a problem that fails the check. */
  async function expectProblem(cause: () => void, problem: string): Promise<void> {
    deploy(prod);
    cause();
    const [hasPassed, seen] = await verify(prod);
    expect([hasPassed, seen.slice(0, problem.length)]).toEqual([false, problem]);
    expect(seen).toMatch(/run .*--refresh/);
  }

  test("passes for the plan", async () => {
    const config: StackConfig = { ...prod, kubernetes: { ...prod.kubernetes, version: "1.36.2" } };
    deploy(config);
    expect(mockStored.map(({ kind }) => kind)).toContain("MutatingAdmissionPolicy");
    expect(await verify(config)).toEqual([
      true,
      expect.stringMatching(new RegExp(`^${mockStored.length} policies and bindings`)),
    ]);
  });

  const outsideSystem = { key: "kubernetes.io/metadata.name", operator: "NotIn", values: ["kube-system"] };
  const selectObjects = (matchLabels: object): object => ({
    matchResources: { namespaceSelector: { matchExpressions: [outsideSystem] }, objectSelector: { matchLabels } },
  });
  const exemptShop = { matchExpressions: [{ ...outsideSystem, values: ["kube-system", "shop"] }] };

  test.each<[string, string, object]>([
    ["validationActions", BINDING, { validationActions: ["Warn"] }],
    ["policyName", BINDING, { policyName: "other" }],
    ["matchResources.namespaceSelector", BINDING, { matchResources: { namespaceSelector: exemptShop } }],
    ["matchResources.objectSelector", BINDING, selectObjects({ checked: "" })],
    ["matchResources.objectSelector", BINDING, selectObjects({ matchPolicy: "Equivalent" })],
    ["failurePolicy", POLICY, { failurePolicy: "Ignore" }],
    ["validations", POLICY, { validations: [{ expression: "true" }] }],
    ["matchConditions", POLICY, { matchConditions: [{ name: "never", expression: "false" }] }],
    ["matchConstraints.resourceRules", POLICY, { matchConstraints: { resourceRules: [] } }],
  ])("finds that %s of a %s was edited", async (field, kind, fields) => {
    const subject = `${kind === POLICY ? "policy" : "binding"} ${NAME}`;
    await expectProblem(() => edit(kind, fields), `changed: ${subject} (${field}); delete any that was edited by hand`);
  });

  test.each<[string, readonly string[]]>([
    [`policy ${NAME}`, [POLICY]],
    [`binding ${NAME}`, [BINDING]],
    [`policy ${NAME}, binding ${NAME}`, [POLICY, BINDING]],
  ])("finds what is missing: %s", async (subjects, kinds) => {
    await expectProblem(() => {
      for (const kind of kinds) mockStored.splice(mockStored.indexOf(find(kind)), 1);
    }, `missing: ${subjects}; run `);
  });

  test("finds that the API server has no admission policies", async () => {
    await expectProblem(() => mockStored.splice(0), "missing: policy ");
  });

  test("says how to accept a program's change, and then still names it, and accepts no other", async () => {
    const config = prod;
    deploy(config);
    edit(BINDING, { matchResources: { namespaceSelector: exemptShop } });
    expect(await verify(config)).toEqual([
      false,
      expect.stringContaining("if your program changes one, label it palisade/verify=accepted"),
    ]);
    find(BINDING).metadata.labels = ACCEPTED;
    const accepted = `accepted: binding ${NAME} (matchResources.namespaceSelector)`;
    expect(await verify(config)).toEqual([true, expect.stringContaining(`policies and bindings; ${accepted}`)]);
    edit(POLICY, { failurePolicy: "Ignore" });
    expect(await verify(config)).toEqual([false, expect.stringContaining(`changed: policy ${NAME} (failurePolicy);`)]);
  });

  test("names what only warns", () => {
    const withSources = (images: readonly string[]) => ({
      ...prod,
      applications: { ...prod.applications, images: [...images] },
    });
    expect(describeEnforcement(withSources([]))).toEqual(["only warn: images-need-a-known-source"]);
    expect(describeEnforcement(withSources(["ghcr.io/example/"]))).toEqual([]);
  });
});

describe("the check of default deny", () => {
  const metadata = { name: "all", namespace: "shop" };
  const verify = () =>
    verifyDefaultDenyPolicy(buildContext({ ...prod, network: { ...prod.network, defaultDeny: false } }));
  const PROBED = "default deny works in a test namespace";
  const ADVICE =
    "limit such rules to peers or ports, or accept them by labeling the Namespace (or cluster-wide policy) with palisade/verify=accepted";
  const allowAll: StoredObject = { kind: "NetworkPolicy", metadata, spec: { egress: [{}] } };
  const FOUND = "everything is allowed by NetworkPolicy shop/all (egress)";
  const buildNamespace = (name: string, labels: object): StoredObject => ({
    kind: "Namespace",
    metadata: { name, labels },
  });

  test.each<[string, StoredObject]>([
    [
      "NetworkPolicy shop/all (ingress, egress)",
      { kind: "NetworkPolicy", metadata, spec: { ingress: [{}], egress: [{}] } },
    ],
    [
      "NetworkPolicy shop/all (egress)",
      { kind: "NetworkPolicy", metadata, spec: { egress: [{ to: [{ ipBlock: { cidr: "0.0.0.0/0" } }] }] } },
    ],
    [
      "CiliumNetworkPolicy shop/all (egress)",
      { kind: "CiliumNetworkPolicy", metadata, specs: [{}, { egress: [{ toEntities: ["all"] }] }] },
    ],
    [
      "CiliumClusterwideNetworkPolicy all (ingress)",
      {
        kind: "CiliumClusterwideNetworkPolicy",
        metadata: { name: "all" },
        spec: { ingress: [{ fromEndpoints: [{}] }] },
      },
    ],
  ])("finds %s, and still runs the probe", async (found, policy) => {
    mockStored = [policy];
    const seen = `everything is allowed by ${found}; ${ADVICE}; ${PROBED}`;
    expect(await verify()).toEqual([false, seen]);
  });

  test("names what a Namespace's label accepts", async () => {
    mockStored = [allowAll, buildNamespace("shop", ACCEPTED)];
    expect(await verify()).toEqual([true, `accepted: ${FOUND}; ${PROBED}`]);
  });

  test("accepts a cluster-wide policy by its own label", async () => {
    const spec = { egress: [{ toEntities: ["all"] }] };
    mockStored = [{ kind: "CiliumClusterwideNetworkPolicy", metadata: { name: "all", labels: ACCEPTED }, spec }];
    expect(await verify()).toEqual([
      true,
      `accepted: everything is allowed by CiliumClusterwideNetworkPolicy all (egress); ${PROBED}`,
    ]);
  });

  test("ignores the label on a team's policy, on another Namespace, and with another value", async () => {
    mockStored = [
      { ...allowAll, metadata: { ...metadata, labels: ACCEPTED } },
      buildNamespace("blog", ACCEPTED),
      buildNamespace("shop", { "palisade/verify": "no" }),
    ];
    expect(await verify()).toEqual([false, `${FOUND}; ${ADVICE}; ${PROBED}`]);
  });

  test("keeps its findings if the probe can't run, and is undecided only if none of them fails", async () => {
    mockStored = [allowAll];
    mockDelay = 60_000;
    jest.spyOn(Date, "now").mockImplementation(() => mockNow);
    const seen = `${FOUND}; ${ADVICE}; the test pod did not finish within 1 s`;
    expect(await verify()).toEqual([false, expect.stringContaining(seen)]);
    mockStored = [];
    expect(await verify()).toEqual(["unknown", expect.stringContaining("the test pod did not finish within 1 s")]);
  });

  describe("with network.defaultDeny", () => {
    const config = prod;
    const manual = [buildNamespace("manual", {}), { kind: "Pod", metadata: { name: "a", namespace: "manual" } }];

    test("lists the namespaces that it would cut off until it is deployed", async () => {
      mockStored = manual;
      expect(await verifyDefaultDenyPolicy(buildContext(config))).toEqual([
        false,
        expect.stringMatching(
          /^no such policy in manual, which network.defaultDeny would cut off; .* lacks the policy/,
        ),
      ]);
    });

    test.each([
      ["", [true, "a new namespace denies traffic until a policy allows it"]],
      ["closed", [false, "a test pod connects in a namespace without network policies"]],
      ["open", ["unknown", expect.stringContaining("cannot be tested")]],
    ])("proves the denial, and notices if the pod %j fails", async (pod, expected) => {
      [mockStored, mockFailingPod] = [[...manual, DEFAULT_DENY_POLICY], pod];
      expect(await verifyDefaultDenyPolicy(buildContext(config))).toEqual(expected);
    });
  });

  test("accepts the planned policies, limited rules, and everything in kube-system", async () => {
    mockStored = [
      ...plan.addOns.parts.flatMap((part) => (isHelmRelease(part) ? [] : (part.objects as readonly StoredObject[]))),
      {
        kind: "NetworkPolicy",
        metadata,
        spec: { ingress: [{ from: [{ podSelector: {} }] }, { ports: [{ port: 80 }] }] },
      },
      { kind: "CiliumNetworkPolicy", metadata, spec: { ingress: [{}, { fromEndpoints: [{}] }] } },
      { kind: "NetworkPolicy", metadata: { ...metadata, namespace: "kube-system" }, spec: { egress: [{}] } },
    ];
    expect(await verify()).toEqual([true, "a new namespace denies traffic until a policy allows it"]);
  });
});

// The checks run at the same time, so the longest one counts.
test.each([verifyDefaultDenyPolicy, verifyAuditLogDelivery, verifyGatewayHealthAndAccessLogs])(
  "%p waits the longest --seconds twice, which ends within the certificate's 15 minutes",
  async (check) => {
    const secondGateway = { ...prod.applications, domain: "second.example.com" };
    const applications = { ...prod.applications, exposure: "networks", secondGateway };
    const config = { ...prod, applications, logs: { ...prod.logs, siem: {} } } as unknown as StackConfig;
    jest.spyOn(AwsTargetGroups.prototype, "list").mockResolvedValue([{ arn: "", states: { a: "healthy" } }]);
    jest.spyOn(Date, "now").mockImplementation(() => mockNow);
    mockDelay = 400_000;
    const start = mockNow;
    await check(buildContext(config, 400));
    expect(Math.round((mockNow - start) / 10_000) * 10).toBe(800);
  },
);
