/** The suppression of a rendered Helm chart: what it accepts, what ends it, and where it is printed. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listBlockingFindings, type ProposedSuppression, type StackEvaluation } from "../../../cli/evaluate/evaluation";
import { evaluatePoliciesOnState } from "../../../cli/evaluate/evaluator";
import type { UntypedStateResource } from "../../../cli/evaluate/state-view";
import { renderPolicyEvaluation } from "../../../cli/lib/render/evaluation";
import { formatProposedSuppression } from "../../../cli/lib/render/proposed-suppressions";
import { compareWithBaseline } from "../../../cli/review/baseline";
import { renderJunitReport } from "../../../cli/review/junit";
import { renderPullRequestComment } from "../../../cli/review/markdown";
import { buildGateReport, type GateReport } from "../../../cli/review/report";
import { buildSarifLog } from "../../../cli/review/sarif";
import { POLICIES } from "../../../policy/catalog";
import { HELM_CHART_TYPE, HELM_RELEASE_TYPE } from "../../../policy/kubernetes/helm-render";
import { toCrossGuardPolicies } from "../../../policy/pack";
import { addInheritedSuppressions, parseSuppressions, type Suppressions } from "../../../policy/suppressions";
import { createResource, createState, type FixtureProperties, UNKNOWN_STRING } from "../../support/policy/fixture";
import { createHelmResource } from "../../support/policy/kubernetes/helm-fixture";
import { createContainerSpec, createPodSpec, toPulumiType } from "../../support/policy/kubernetes-fixture";
import { callSdkHandler, policySdkServer, toAnalyzeStackRequest } from "../../support/policy/sdk-handlers";

// The charts of these tests render the value `objects`. test/e2e/review/team-charts.review.ts uses the real Helm.
jest.mock("../../../policy/kubernetes/helm-render", () => ({
  ...jest.requireActual<object>("../../../policy/kubernetes/helm-render"),
  renderLocalChart: ({ props }: { props: { values?: { objects: unknown } } }) =>
    props.values === undefined
      ? { problem: "helm was not found" }
      : { documents: props.values.objects, namespace: "shop" },
}));

interface Manifest extends FixtureProperties {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: FixtureProperties & { readonly name: string };
}

const ROOT = createResource("pulumi:pulumi:Stack", "palisade-test");
const RBAC = "rbac.authorization.k8s.io/v1";
const SECRETS = { apiGroups: [""], resources: ["secrets"], verbs: ["get", "create"] };
const WILDCARD = { apiGroups: ["example.com"], resources: ["*"], verbs: ["get"] };
const HARMLESS = { apiGroups: [""], resources: ["services"], verbs: ["get"] };
const ACCOUNT = { kind: "ServiceAccount", name: "shop", namespace: "shop" };
const LOGS = { name: "logs", hostPath: { path: "/var/log" } };

function createRole(rules: readonly object[] = [SECRETS, WILDCARD], name = "shop"): Manifest {
  return { apiVersion: RBAC, kind: "ClusterRole", metadata: { name, labels: { "example.com/part": "a" } }, rules };
}

function createBinding(subjects: readonly object[] = [ACCOUNT], role = "shop"): Manifest {
  const roleRef = { kind: "ClusterRole", name: role };
  return { apiVersion: RBAC, kind: "ClusterRoleBinding", metadata: { name: role }, roleRef, subjects };
}

function createAgent(spec: FixtureProperties = {}, container: FixtureProperties = {}, name = "shop"): Manifest {
  const containers = [createContainerSpec({ volumeMounts: [{ name: "logs", readOnly: true }], ...container })];
  const pod = createPodSpec({ hostPID: true, volumes: [LOGS], containers, ...spec });
  return { apiVersion: "v1", kind: "Pod", metadata: { name, namespace: "kube-system" }, spec: pod };
}

function createChart(
  { role = createRole(), binding = createBinding(), agent = createAgent() } = {},
  more: readonly Manifest[] = [],
  type = HELM_RELEASE_TYPE,
): UntypedStateResource {
  return createHelmResource({ values: { objects: [role, binding, agent, ...more] } }, type);
}

/** Returns an object as a child of a deployed Chart. `outputs` has what the cluster has changed. */
function deploy(chart: UntypedStateResource, object: Manifest, outputs: FixtureProperties = {}): UntypedStateResource {
  const type = toPulumiType(object.apiVersion, object.kind);
  const child = createResource(type, `shop:${object.metadata.name}`, object, { outputs });
  return { ...child, urn: child.urn.replace(type, `${chart.type}$${type}`), parent: chart.urn };
}

function parse(text: string, today = "2026-12-02"): Suppressions {
  return parseSuppressions(`suppressions:\n${text}`, POLICIES, today);
}

function evaluate(resources: readonly UntypedStateResource[], text = "", today?: string): StackEvaluation {
  return evaluatePoliciesOnState(createState(ROOT, ...resources), POLICIES, parse(text, today));
}

function propose(resources: readonly UntypedStateResource[], text = ""): ProposedSuppression {
  const proposal = evaluate(resources, text).proposedSuppressions?.find(({ urn }) => urn.includes("helm.sh"));
  if (proposal === undefined) throw new Error("no entry was proposed");
  return proposal;
}

function print(...resources: readonly UntypedStateResource[]): string {
  return `${formatProposedSuppression(propose(resources), new Date("2026-12-01")).join("\n")}\n`;
}

/** Returns the printed entry, with a reason and an owner. */
function accept(...resources: readonly UntypedStateResource[]): string {
  return print(...resources)
    .replace('reason: ""', "reason: the operator needs these permissions")
    .replace('owner: ""', "owner: platform");
}

function listOpen(resources: readonly UntypedStateResource[], text: string, today?: string): readonly string[] {
  return [...new Set(listBlockingFindings(evaluate(resources, text, today)).map(({ policy }) => policy))];
}

async function runPack(resources: readonly UntypedStateResource[], text: string): Promise<readonly string[]> {
  const policies = toCrossGuardPolicies(POLICIES, parse(text));
  const handler = policySdkServer.makeAnalyzeStackRpcFun("palisade", "0.1.0", "advisory", policies);
  const request = toAnalyzeStackRequest(createState(ROOT, ...resources));
  for (const [index, { parent = "" }] of resources.entries()) request.getResourcesList()[index + 1]?.setParent(parent);
  const response = await callSdkHandler(handler, request);
  return response.getDiagnosticsList().map((diagnostic) => diagnostic.getPolicyname());
}

const ROLES = "kubernetes-roles-must-not-lead-to-more-rights";
const ENTRY = accept(createChart());

test("the printed entry accepts the chart without an expiry date, once it has a reason and an owner", () => {
  expect(listOpen([createChart()], "")).toEqual([ROLES, "workloads-must-meet-the-restricted-standard"]);
  expect(listOpen([createChart()], ENTRY, "2036-01-01")).toEqual([]);
  expect(evaluate([createChart()], ENTRY)).toMatchObject({ passed: true, warnings: [] });
  expect(evaluate([createChart()], ENTRY).proposedSuppressions).toBeUndefined();
  expect(parse(print(createChart())).problems).toHaveLength(2);
});

test("the IDs stay as they were released, because users' entries list them", () => {
  expect(propose([createChart()]).findings).toEqual([
    "bdd669e284522663 ACC-09 ClusterRole shop: rules.1.resources must have no wildcard",
    "1a85a596065065d9 ACC-09 ClusterRole shop: rules.0 must not give permission to read Secrets across the cluster, where ClusterRoleBinding shop grants it",
    "3df4ffe7239f52a5 ACC-09 ClusterRole shop: rules.0 must not give permission to write Secrets across the cluster, where ClusterRoleBinding shop grants it",
    "cebb15668a3dcbb3 K8S-10 Pod kube-system/shop: spec.hostPID must be false",
    "ee62b237c99d123c K8S-10 Pod kube-system/shop: spec.volumes.0.hostPath must be absent",
  ]);
  const sidecar = createContainerSpec(
    { resources: {}, env: [{ name: "TOKEN", valueFrom: { secretKeyRef: { name: "shop", key: "token" } } }] },
    { readOnlyRootFilesystem: false, capabilities: { drop: ["ALL"], add: ["SYS_ADMIN"] } },
  );
  const rules = [
    { apiGroups: ["*"], resources: ["roles"], verbs: ["get"] },
    { apiGroups: [""], resources: ["users"], verbs: ["bind", "escalate", "impersonate"] },
    {
      apiGroups: [
        "",
        "admissionregistration.k8s.io",
        "apiregistration.k8s.io",
        "certificates.k8s.io",
        "cilium.io",
        "helm.toolkit.fluxcd.io",
      ],
      resources:
        `apiservices certificatesigningrequests/approval ciliumclusterwidenetworkpolicies ciliumnodeconfigs configmaps
        helmreleases mutatingwebhookconfigurations namespaces nodes nodes/proxy persistentvolumes pods
        pods/ephemeralcontainers pods/exec serviceaccounts/token`.split(/\s+/),
      verbs: ["create", "update"],
    },
  ];
  const agent = createAgent({ automountServiceAccountToken: true, containers: [sidecar] });
  const everything = createChart({ role: createRole(rules), agent }, [createBinding([ACCOUNT], "cluster-admin")]);
  expect(propose([everything]).digest).toBe("sha256:a3d6842bfad20380da7227237aabff8e");
});

test.each([
  ["reordered rules", { role: createRole([HARMLESS, WILDCARD, { ...SECRETS, verbs: ["create", "get"] }]) }],
  ["a harmless resource in a rule", { role: createRole([{ ...SECRETS, resources: ["secrets", "events"] }, WILDCARD]) }],
  ["a permission less", { role: createRole([{ ...SECRETS, verbs: ["get"] }]) }],
  ["another volume", { agent: createAgent({ volumes: [{ name: "tmp", emptyDir: {} }, LOGS] }) }],
  ["other arguments", { agent: createAgent({}, { args: ["--verbose", UNKNOWN_STRING] }) }],
  ["a privilege less", { agent: createAgent({ hostPID: false }) }],
])("an upgrade with %s keeps the entry", (_, change) => {
  expect(listOpen([createChart(change)], ENTRY)).toEqual([]);
});

test.each([
  ["another permission", { role: createRole([{ ...SECRETS, resources: ["secrets", "pods"] }]) }, /change workloads/],
  ["a wider wildcard", { role: createRole([{ ...WILDCARD, apiGroups: [""] }]) }, /must have no wildcard/],
  ["another subject", { binding: createBinding([ACCOUNT, { kind: "Group", name: "team" }]) }, /ClusterRole shop/],
  ["another privilege", { agent: createAgent({ hostIPC: true }) }, /hostIPC/],
  ["another host path", { agent: createAgent({ volumes: [{ ...LOGS, hostPath: { path: "/" } }] }) }, /hostPath/],
  ["a writable host path", { agent: createAgent({}, { volumeMounts: [{ name: "logs" }] }) }, /hostPath/],
  ["another workload", { agent: createAgent({}, {}, "web") }, /Pod kube-system\/web/],
])("%s ends the entry, and is named as new", (_, change, expected) => {
  const chart = createChart(change);
  const { replaces } = propose([chart], ENTRY);
  expect(replaces?.line).toBe(2);
  expect(new Set(replaces?.newFindings.map((finding) => expected.test(finding)))).toEqual(new Set([true]));
  expect(evaluate([chart], ENTRY).passed).toBe(false);
  expect(listOpen([chart], accept(chart))).toEqual([]);
});

test("a binding outside the chart ends the entry too", () => {
  const binding = { ...createBinding([{ kind: "Group", name: "team" }]), metadata: { name: "team" } };
  const resource = createResource(toPulumiType(RBAC, binding.kind), "team", binding);
  expect(listOpen([createChart(), resource], ENTRY)).toEqual([ROLES]);
});

test("the combined finding of a pod in a privileged namespace is accepted field by field", () => {
  const metadata = { name: "kube-system", labels: { "pod-security.kubernetes.io/enforce": "privileged" } };
  const namespace = createResource("kubernetes:core/v1:Namespace", "system", { metadata });
  expect(propose([namespace, createChart()]).digest).toBe(propose([createChart()]).digest);
  const { replaces } = propose([namespace, createChart({ agent: createAgent({ hostIPC: true }) })], ENTRY);
  expect(replaces?.newFindings).toEqual([expect.stringContaining("hostIPC")]);
});

test("in a baseline namespace, the entry lists only what baseline forbids", () => {
  const labels = { "pod-security.kubernetes.io/enforce": "baseline", "app.kubernetes.io/managed-by": "palisade" };
  const namespace = createResource("kubernetes:core/v1:Namespace", "system", {
    metadata: { name: "kube-system", labels },
  });
  const container = { securityContext: { readOnlyRootFilesystem: true, capabilities: { add: ["SYS_ADMIN"] } } };
  const chart = createChart({ role: createRole([]), agent: createAgent({ hostPID: false, volumes: [] }, container) });
  expect(propose([namespace, chart]).findings).toEqual([expect.stringContaining("capabilities.add")]);
});

describe("the limits of an entry", () => {
  const service = { apiVersion: "v1", kind: "Service", metadata: { name: "web" }, spec: { type: "LoadBalancer" } };
  const everybody = { kind: "Group", name: "system:authenticated" };

  it.each([
    ["images-must-be-pinned-and-from-listed-registries", createAgent({}, { image: "nginx:1" }, "web")],
    ["kubelets-must-be-verified", createAgent({}, { args: ["--kubelet-insecure-tls"] }, "web")],
    ["cluster-rights-must-not-be-for-everybody", createBinding([everybody], "view")],
    ["cluster-administrators-must-be-listed", createBinding([{ kind: "User", name: "a" }], "cluster-admin")],
    ["workloads-must-meet-the-restricted-standard", createAgent({ hostIPC: UNKNOWN_STRING }, {}, "web")],
    [ROLES, createRole([{ ...WILDCARD, resourceNames: [UNKNOWN_STRING] }], "other")],
  ])("a finding of %s stays open", (policy, object) => {
    const chart = createChart({}, [object]);
    expect(propose([chart]).remainingPolicies).toEqual([policy]);
    expect(listOpen([chart], accept(chart))).toEqual([policy]);
  });

  it.each([
    ["cluster-admin for a service account", createBinding([ACCOUNT], "cluster-admin")],
    ["a public Service", service],
  ])("does accept %s, but only if it lists it", (_, object) => {
    const chart = createChart({}, [object]);
    expect(listOpen([chart], ENTRY)).toHaveLength(1);
    expect(listOpen([chart], accept(chart))).toEqual([]);
  });

  it("doesn't accept the same object outside the chart", () => {
    const pod = createResource("kubernetes:core/v1:Pod", "shop", createAgent());
    expect(listOpen([createChart(), pod], ENTRY)).toEqual(["workloads-must-meet-the-restricted-standard"]);
  });
});

describe("the digest", () => {
  const { digest } = propose([createChart()]);
  const chart = createChart({}, [], HELM_CHART_TYPE);

  it("is the same for a Chart, before and after the API server has filled in defaults", async () => {
    const deployed = [
      chart,
      deploy(chart, createAgent(), createAgent({ volumes: [{ ...LOGS, hostPath: { path: "/var/log", type: "" } }] })),
      deploy(chart, createBinding(), { subjects: [{ ...ACCOUNT, apiGroup: "" }] }),
      deploy(chart, createRole()),
    ];
    expect([propose([chart]).digest, propose(deployed).digest]).toEqual([digest, digest]);
    expect(await runPack(deployed, "")).toContain(ROLES);
    expect(await runPack(deployed, accept(chart))).toEqual([]);
  });

  it("is the same once Kubernetes has copied rules into an aggregated role", () => {
    const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { "example.com/part": "a" } }] };
    const all = { apiVersion: RBAC, kind: "ClusterRole", metadata: { name: "all" }, aggregationRule };
    const objects = [createRole(), createBinding([ACCOUNT], "all")].map((object) => deploy(chart, object));
    const entry = accept(chart, ...objects, deploy(chart, all));
    const withRules = (...rules: readonly object[]) => [chart, ...objects, deploy(chart, all, { rules })];
    expect(accept(...withRules(WILDCARD, SECRETS)).match(/digest: .*/)?.[0]).toBe(entry.match(/digest: .*/)?.[0]);
    expect(listOpen(withRules(WILDCARD, SECRETS), entry)).toEqual([]);
    expect(listOpen(withRules({ ...WILDCARD, verbs: ["delete"] }), entry)).toEqual([ROLES]);
  });

  it("is the same once Pulumi has named the release", async () => {
    const name = "shop-1a2b3c4d";
    const objects = [
      createRole(undefined, name),
      createBinding([{ ...ACCOUNT, name }], name),
      createAgent({}, {}, name),
    ];
    const release = createHelmResource({ name, values: { objects } });
    expect(propose([release]).digest).toBe(digest);
    expect(await runPack([release], ENTRY)).toEqual([]);
    expect(await runPack([createChart({ agent: createAgent({ hostIPC: true }) })], ENTRY)).toHaveLength(1);
  });

  it("is the same in another stack, which the entry covers with * or as a standby", () => {
    const other = { ...createChart(), urn: createChart().urn.replace(":test::", ":other::") };
    expect(propose([other]).digest).toBe(digest);
    expect(listOpen([other], ENTRY)).toContain(ROLES);
    expect(listOpen([other], ENTRY.replace(":test::", ":*::"))).toEqual([]);
    const project = mkdtempSync(join(tmpdir(), "palisade-project-"));
    writeFileSync(join(project, "Pulumi.other.yaml"), "config: { palisade:standby: { of: test } }");
    const inherited = addInheritedSuppressions(parse(ENTRY), project);
    rmSync(project, { recursive: true });
    expect(evaluatePoliciesOnState(createState(other), POLICIES, inherited).passed).toBe(true);
  });

  it("is the same if the environment lowers a policy", () => {
    const levels = { policies: new Map([[ROLES, "advisory"]] as const) };
    const { proposedSuppressions } = evaluatePoliciesOnState(createState(createChart()), POLICIES, undefined, levels);
    expect(proposedSuppressions).toMatchObject([{ digest }]);
  });
});

test("a finding with a suppression of its own is left out of the entry", () => {
  const own = `  - { id: ACC-09, urn: "urn:pulumi:test::*::shop:shop", reason: until the next version is out, owner: a, created: 2026-12-01, expires: 2027-01-01 }\n`;
  expect(propose([createChart()], own).findings.map((finding) => finding.split(" ")[1])).toEqual(["K8S-10", "K8S-10"]);
});

test.each([
  [`${ENTRY}      - "0123456789abcdef added later"\n`, /^digest: must cover the listed findings, got sha256:/],
  [`${ENTRY}      - 7\n`, /^findings: must be the list that the preview prints, got/],
  [`${ENTRY}    expires: 2027-01-01\n`, /^expires: must be left out with findings/],
  [ENTRY.replace(/.*digest.*\n/, ""), /^digest: is missing/],
  [ENTRY.replace("2026-12-01", "2026-12-03"), /^created: 2026-12-03 is in the future/],
])("a malformed entry is reported, and accepts nothing (%#)", (text, message) => {
  expect(parse(text)).toEqual({ entries: [], problems: [{ line: 2, message: expect.stringMatching(message) }] });
});

test("an entry that accepts nothing gets a warning, unless its chart wasn't rendered", () => {
  expect(evaluate([createHelmResource({ values: { objects: [] } })], ENTRY).warnings).toEqual([
    "policy/suppressions.yaml:2: the resource has no finding that this entry lists; remove it",
  ]);
  expect(evaluate([createHelmResource({})], ENTRY).warnings).toEqual([]);
});

describe("the gate", () => {
  const wider = createChart({ role: createRole([SECRETS, { ...WILDCARD, apiGroups: [""] }]) });
  const buildReport = (chart: UntypedStateResource, text: string): GateReport =>
    buildGateReport("test", "Pulumi.test.yaml", createState(ROOT, chart), evaluate([chart], text));
  const compare = (head: GateReport) =>
    compareWithBaseline(head, JSON.parse(JSON.stringify(buildReport(createChart(), ENTRY))));

  it("prints the entry, and says what has ended the present one", () => {
    const report = buildReport(wider, ENTRY);
    for (const output of [renderPolicyEvaluation(report, "all"), renderPullRequestComment(report, undefined, false)]) {
      expect(output.replace(/\s+/g, " ")).toMatch(/has ended.* 1 finding is new or changed: - \w{16} ACC-09/);
      expect(output).toContain(
        formatProposedSuppression(propose([wider]))
          .slice(4)
          .join("\n"),
      );
    }
  });

  it("shows the findings as suppressed", () => {
    const report = buildReport(createChart(), ENTRY);
    const decision = "until the chart has a new finding by platform";
    expect(report.findings[0]?.suppression).toEqual({
      reason: "the operator needs these permissions",
      owner: "platform",
      digest: propose([createChart()]).digest,
      chartDigest: propose([createChart()]).digest,
    });
    expect(renderPolicyEvaluation(report, "all")).toContain(decision);
    expect(renderJunitReport(report)).toContain(decision);
    const [run] = buildSarifLog(report, "1.2.3").runs;
    expect(run?.results).toEqual([]);
    expect(JSON.stringify(run?.invocations)).toContain(`Suppressed ${decision}. (ACC-09 ${ROLES})`);
  });

  it("tells a reviewer of a replaced entry, but not of reordered rules", () => {
    expect(compare(buildReport(wider, ENTRY)).fresh).toHaveLength(1);
    expect(compare(buildReport(wider, accept(wider))).accepted).not.toEqual([]);
    const reordered = createChart({ role: createRole([WILDCARD, SECRETS]) });
    expect(compare(buildReport(reordered, ENTRY))).toMatchObject({ fresh: [], accepted: [] });
  });
});
