/**
 * What the gate assumes about immutable fields and existing objects, on a real API server with Helm, and with Pulumi's
 * engine and Kubernetes provider. There are no nodes, so no pod runs and no volume is bound.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { IMMUTABLE_FIELDS, listImmutableFields } from "../../../cli/review/immutable-fields";
import { toPluralResourceName } from "../../../policy/admission/requests";
import { isClusterScoped } from "../../../policy/kubernetes/kubernetes-objects";
import { StackView } from "../../../policy/stack/stack";
import { writeMockPlugins } from "../../rigs/engine/mock-plugins";
import { BareApiServer } from "../../rigs/lab/bare-api-server";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";

const CHART = join(PALISADE_ROOT, "test", "rigs", "drills", "program", "objects-chart");
const POD = { containers: [{ name: "main", image: "lab.invalid/main:1" }] };
const LABELS = { app: "a", tier: "b" };
const WORKLOAD = { selector: { matchLabels: { app: "a" } }, template: { metadata: { labels: LABELS }, spec: POD } };
const SELECTOR = { "spec.selector": { matchLabels: LABELS } };
const claimOf = (storage: string) => ({ accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } });
const templatesOf = (storage: string) => [{ metadata: { name: "data" }, spec: claimOf(storage) }];
const SOURCE = { kind: "PersistentVolumeClaim", name: "other" };
const ROLE = { roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" } };
const FAILURE_POLICY = { rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }] };
const VOLUME_SOURCES = {
  "spec.awsElasticBlockStore": { volumeID: "vol-1" },
  "spec.csi": { driver: "example.com", volumeHandle: "b" },
  "spec.hostPath": { path: "/b" },
  "spec.local": { path: "/b" },
  "spec.nfs": { server: "b", path: "/b" },
};

/** For each kind: an object, and a new value for each immutable field and for some that can be updated. */
const SAMPLES: Readonly<Record<string, readonly [object, Readonly<Record<string, unknown>>]>> = {
  "apps:DaemonSet": [{ spec: WORKLOAD }, SELECTOR],
  "apps:Deployment": [{ spec: WORKLOAD }, SELECTOR],
  "apps:ReplicaSet": [{ spec: WORKLOAD }, SELECTOR],
  "apps:StatefulSet": [
    { spec: { ...WORKLOAD, serviceName: "a", volumeClaimTemplates: templatesOf("5Gi") } },
    {
      ...SELECTOR,
      "spec.podManagementPolicy": "Parallel",
      "spec.serviceName": "b",
      "spec.volumeClaimTemplates": templatesOf("20Gi"),
      "spec.revisionHistoryLimit": 3,
    },
  ],
  "batch:Job": [
    { spec: { completions: 1, template: { spec: { ...POD, restartPolicy: "Never" } } } },
    {
      ...SELECTOR,
      "spec.backoffLimitPerIndex": 1,
      "spec.completionMode": "Indexed",
      "spec.completions": 2,
      "spec.podFailurePolicy": FAILURE_POLICY,
      "spec.successPolicy": { rules: [{ succeededCount: 1 }] },
      "spec.template": { spec: { containers: [{ name: "main", image: "lab.invalid/main:2" }] } },
      "spec.parallelism": 2,
    },
  ],
  "core:ConfigMap": [{ immutable: true }, { binaryData: { a: "Yg==" }, data: { a: "b" }, immutable: false }],
  "core:PersistentVolume": [
    { spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/a" } } },
    { ...VOLUME_SOURCES, "spec.volumeMode": "Block", "spec.persistentVolumeReclaimPolicy": "Delete" },
  ],
  "core:PersistentVolumeClaim": [
    { spec: { ...claimOf("1Gi"), storageClassName: "a", volumeName: "none" } },
    {
      ...SELECTOR,
      "spec.accessModes": ["ReadWriteMany"],
      "spec.dataSource": SOURCE,
      "spec.dataSourceRef": SOURCE,
      "spec.storageClassName": "b",
      "spec.volumeMode": "Block",
      "spec.volumeName": "b",
    },
  ],
  "core:Pod": [
    { spec: POD },
    {
      "spec.restartPolicy": "Never",
      "spec.securityContext": { runAsUser: 1 },
      "spec.serviceAccountName": "b",
      "spec.volumes": [{ name: "b", emptyDir: {} }],
    },
  ],
  "core:ResourceQuota": [{ spec: { hard: { pods: 99 } } }, { "spec.scopes": ["BestEffort"] }],
  "core:Secret": [{ immutable: true }, { data: { a: "Yg==" }, immutable: false, stringData: { a: "b" }, type: "b" }],
  "core:Service": [{ spec: { ports: [{ port: 80 }] } }, { "spec.clusterIP": "None" }],
  "networking.k8s.io:IngressClass": [{ spec: { controller: "example.com/a" } }, { "spec.controller": "example.com/b" }],
  "node.k8s.io:RuntimeClass": [{ handler: "a" }, { handler: "b" }],
  "rbac.authorization.k8s.io:ClusterRoleBinding": [ROLE, { roleRef: { name: "edit" } }],
  "rbac.authorization.k8s.io:RoleBinding": [ROLE, { roleRef: { name: "edit" } }],
  "scheduling.k8s.io:PriorityClass": [{ value: 1 }, { preemptionPolicy: "Never", value: 2 }],
  "storage.k8s.io:StorageClass": [
    { provisioner: "example.com/a" },
    {
      parameters: { a: "b" },
      provisioner: "example.com/b",
      reclaimPolicy: "Retain",
      volumeBindingMode: "WaitForFirstConsumer",
      allowVolumeExpansion: true,
    },
  ],
};

const PROGRAM = `
const k8s = require("@pulumi/kubernetes");
const provider = new k8s.Provider("cluster", { kubeconfig: process.env.KUBECONFIG });
new k8s.core.v1.ServiceAccountPatch("default", { metadata: { name: "default" }, automountServiceAccountToken: false }, { provider });
new k8s.core.v1.ServiceAccount(process.env.NAME, { metadata: { name: "renamed" } }, { provider });`;

/** The steps of "Move a namespace to Flux" in docs/guides/gitops.md. The server has no CRDs of Flux or Cilium. */
const MOVE_PROGRAM = `
import * as k8s from "@pulumi/kubernetes";
import { createKubernetesObjects } from "./components/kubernetes/add-ons";
import { ApplicationNamespace } from "./components/kubernetes/application-namespace";
import { planRepositoryNamespaces } from "./model/kubernetes/git-ops";
const step = Number(process.env.STEP);
const provider = new k8s.Provider("cluster", { kubeconfig: process.env.KUBECONFIG });
const repositories = [{ namespace: "cards", url: "https://git.example.com/cards", path: "./", groups: { view: [], edit: [] } }];
const [{ objects, adoptedNamespace }] = planRepositoryNamespaces({ gitOps: { repositories }, kubernetes: { version: "1.35.4" } }, {});
const cluster = { kubernetes: { provider }, applications: { surroundings: {} } };
const dependsOn = step === 0
  ? [new ApplicationNamespace("cards", { cluster })]
  : createKubernetesObjects("repository", objects.filter(({ apiVersion }) => !apiVersion.includes("fluxcd")), { provider }, adoptedNamespace);
const metadata = { name: "data", namespace: "cards", annotations: { "pulumi.com/skipAwait": "true" } };
const spec = ${JSON.stringify(claimOf("1Gi"))};
if (step < 2) new k8s.core.v1.PersistentVolumeClaim("data", { metadata, spec }, { provider, dependsOn, retainOnDelete: step === 1 });`;

const server = new BareApiServer();
const folder = mkdtempSync(join(tmpdir(), "palisade-existing-"));
let env: NodeJS.ProcessEnv;

/** Runs a program, and returns its output if it fails and "" otherwise. */
function readFailure(program: string, line: string, variables: NodeJS.ProcessEnv = {}, input = ""): string {
  const options = { cwd: folder, env: { ...env, ...variables }, input, encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync(builtProgram(program), line.split(" "), options);
  return status === 0 ? "" : `${status}: ${stdout}${stderr}`;
}

const deployChart = (release: string, object: object, flags = ""): string =>
  readFailure(
    "helm",
    `upgrade --install --values=-${flags} ${release} ${CHART}`,
    {},
    JSON.stringify({ objects: [object] }),
  );
const exists = async (path: string): Promise<boolean> => (await server.send("GET", path)).status === 200;
const ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts";

beforeAll(async () => {
  await server.start(builtProgram("kube-apiserver"));
  const bin = join(folder, "bin");
  writeMockPlugins(bin, builtProgram("pulumi"));
  const provider = builtProgram("pulumi-resource-kubernetes");
  writeFileSync(join(bin, "pulumi-resource-kubernetes"), `#!/bin/sh\nexec '${provider}' "$@"\n`);
  env = {
    HOME: folder,
    PATH: `${bin}:${process.env["PATH"]}`,
    KUBECONFIG: server.startControllers(),
    PULUMI_BACKEND_URL: `file://${folder}`,
    PULUMI_CONFIG_PASSPHRASE: "test",
    PULUMI_SKIP_UPDATE_CHECK: "true",
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
  };
  writeFileSync(
    join(folder, "Pulumi.yaml"),
    "name: owners\nruntime: { name: nodejs, options: { typescript: false } }\n",
  );
  writeFileSync(join(folder, "index.js"), PROGRAM);
  symlinkSync(join(PALISADE_ROOT, "node_modules"), join(folder, "node_modules"));
  expect(await until(() => exists(`${ACCOUNTS}/default`), 120, 1)).toBe(true);
});

afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
});

it.each(Object.keys(IMMUTABLE_FIELDS))("the API server rejects updates of the listed fields of %s", async (type) => {
  const [group = "", kind = ""] = type.split(":");
  const [object, changes = {}] = SAMPLES[type] ?? [];
  const apiVersion = group === "core" ? "v1" : `${group}/v1`;
  const scope = isClusterScoped(new StackView([]), { apiVersion, kind }) ? "" : "/namespaces/default";
  const path = `/${group === "core" ? "api" : "apis"}/${apiVersion}${scope}/${toPluralResourceName({ kind })}`;
  const name = `sample-${kind.toLowerCase()}`;
  expect(await server.send("POST", path, { apiVersion, kind, metadata: { name }, ...object })).toMatchObject({
    status: 201,
  });
  const rejected: string[] = [];
  for (const [field, value] of Object.entries(changes)) {
    const patch = field.split(".").reduceRight((inner, key) => ({ [key]: inner }), value) as object;
    const { message } = await server.send("PATCH", `${path}/${name}?dryRun=All`, patch);
    if (/immutable|updates to|(?:may not|cannot) (?:be )?change/.test(message)) rejected.push(field);
    else expect(message).toBe("");
  }
  const listed = listImmutableFields(`kubernetes:${group}/v1:${kind}`).map((field) => field.path);
  expect(rejected.sort()).toEqual(listed.sort());
});

it("Helm grows a StatefulSet's template only after a deletion that leaves its pods", async () => {
  // The labels are its own, because the workloads of the other tests would adopt its orphaned pod.
  const labels = { app: "db" };
  const pods = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: POD } };
  const sized = (storage: string) => ({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "db" },
    spec: { ...pods, serviceName: "db", volumeClaimTemplates: templatesOf(storage) },
  });
  const readPod = async () => JSON.parse((await server.send("GET", "/api/v1/namespaces/default/pods/db-0")).text);
  const path = "/apis/apps/v1/namespaces/default/statefulsets/db";
  expect(deployChart("db", sized("5Gi"))).toBe("");
  expect(await until(() => exists("/api/v1/namespaces/default/pods/db-0"), 60, 1)).toBe(true);
  const { uid } = (await readPod()).metadata;
  expect(deployChart("db", sized("5120Mi"))).toBe("");
  expect(deployChart("db", sized("20Gi"))).toMatch(/updates to statefulset spec|immutable/);
  await server.send("DELETE", `${path}?propagationPolicy=Orphan`);
  expect(await until(async () => !(await exists(path)), 120, 1)).toBe(true);
  expect(deployChart("db", sized("20Gi"))).toBe("");
  expect(await until(async () => (await readPod()).metadata.ownerReferences !== undefined, 60, 1)).toBe(true);
  expect((await readPod()).metadata.uid).toBe(uid);
});

it("Helm rejects another owner's object, unless it takes ownership", async () => {
  const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "web" } };
  await server.send("POST", ACCOUNTS, account);
  expect(deployChart("web", account)).toContain("exists and cannot be imported");
  expect(deployChart("web", account, " --take-ownership")).toBe("");
  expect(deployChart("other", account)).toContain("exists and cannot be imported");
});

it("the provider rejects a rename without an alias, and with the upsert variable deletes the object", async () => {
  const up = (variables: NodeJS.ProcessEnv): string => readFailure("pulumi", "up --yes --skip-preview", variables);
  expect(readFailure("pulumi", "stack init dev")).toBe("");
  expect(up({ NAME: "a" })).toBe("");
  expect(up({ NAME: "b" })).toContain("already exists");
  expect(await exists(`${ACCOUNTS}/renamed`)).toBe(true);
  expect(up({ NAME: "b", PULUMI_K8S_UPSERT_EXISTING_OBJECTS: "true" })).toBe("");
  expect(await exists(`${ACCOUNTS}/renamed`)).toBe(false);
});

it("a namespace that moves from the program to Flux keeps its objects and its PVC", async () => {
  const stdin = { contents: MOVE_PROGRAM, resolveDir: PALISADE_ROOT };
  buildSync({ stdin, bundle: true, platform: "node", packages: "external", outfile: join(folder, "index.js") });
  const up = (step: number): string => readFailure("pulumi", "up --yes --skip-preview", { STEP: String(step) });
  const paths = ["", "/resourcequotas/quota", "/persistentvolumeclaims/data"];
  const readIdentities = () =>
    Promise.all(
      paths.map(async (path) => {
        const { metadata } = JSON.parse((await server.send("GET", `/api/v1/namespaces/cards${path}`)).text);
        return { uid: metadata.uid, deletionTimestamp: metadata.deletionTimestamp };
      }),
    );
  expect(readFailure("pulumi", "stack init move")).toBe("");
  expect(up(0)).toBe("");
  const identities = await readIdentities();
  expect(identities).toEqual(paths.map(() => ({ uid: expect.any(String) })));
  expect([up(1), up(2)]).toEqual(["", ""]);
  expect(await exists("/api/v1/namespaces/cards/serviceaccounts/flux")).toBe(true);
  // Flux applies on the server side, with force.
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec: claimOf("1Gi") };
  const apply = "apply --namespace=cards --server-side --force-conflicts --field-manager=kustomize-controller -f -";
  expect(readFailure("kubectl", apply, {}, JSON.stringify(claim))).toBe("");
  expect(await readIdentities()).toEqual(identities);
});
