/** What a repository's `edit` groups may change, on a real API server with RBAC and Flux's CRDs, but no controllers. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { gitOpsSchema } from "../../../config/schema/git-ops-schema";
import type { StackConfig } from "../../../config/schema/schema";
import { planSuspensionAdmissionPolicy } from "../../../model/kubernetes/flux-suspension";
import { planRepositoryNamespaces } from "../../../model/kubernetes/git-ops";
import { planHelmAdmissionPolicies } from "../../../model/kubernetes/helm-admission";
import type { KubernetesObject } from "../../../model/kubernetes/object";
import { findKubernetesObject, sendKubernetesRequest } from "../../../operations/kubernetes/api";
import { readFluxStates } from "../../../operations/kubernetes/flux";
import { type AdmissionUser, toServiceAccountUser } from "../../../policy/admission/objection";
import { toPluralResourceName } from "../../../policy/admission/requests";
import { BareApiServer } from "../../rigs/lab/bare-api-server";
import { builtProgram, moduleSources } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { createStackConfig } from "../../support/model/stack-config";

const MEMBER: AdmissionUser = { username: "sso:alice", groups: ["sso:shop-team"] };
const KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/shop/kustomizations/applications";
const SOURCE = "/apis/source.toolkit.fluxcd.io/v1/namespaces/shop/gitrepositories/applications";
const ONLY_SUSPEND = "a team may change only spec.suspend";
const CRDS = {
  "kustomize-controller": ["kustomize.toolkit.fluxcd.io_kustomizations"],
  "source-controller": ["source.toolkit.fluxcd.io_gitrepositories", "source.toolkit.fluxcd.io_ocirepositories"],
};
const repositories = ["shop", "blog"].map((namespace) => ({
  namespace,
  url: `https://git.example.com/${namespace}`,
  groups: { edit: [`${namespace}-team`], view: ["support"] },
}));
const CONFIG: StackConfig = {
  ...createStackConfig(),
  gitOps: gitOpsSchema.parse({ repositories, helmController: true }),
};
const planned = planRepositoryNamespaces(CONFIG, {}).flatMap(({ objects }) => objects);
const server = new BareApiServer();

/** Applies an object on the server side without force, as Pulumi does. Returns the API's error, if any. */
async function apply(object: KubernetesObject): Promise<string> {
  const { apiVersion, kind, metadata } = object;
  const scope = metadata.namespace === undefined ? "" : `/namespaces/${metadata.namespace}`;
  const path = `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${scope}/${toPluralResourceName({ kind })}/${metadata.name}`;
  const body = { type: "application/apply-patch+yaml", content: object };
  const { status, text } = await sendKubernetesRequest(
    server.connection,
    "PATCH",
    `${path}?fieldManager=pulumi-kubernetes-1`,
    body,
  );
  return status < 300 ? "" : text;
}

async function patch(path: string, body: object, user = MEMBER, manager = "flux"): Promise<string> {
  return (await server.send("PATCH", `${path}?fieldManager=${manager}`, body, user)).message;
}

const read = async (path: string) => JSON.parse((await server.send("GET", path)).text);

beforeAll(async () => {
  await server.start(builtProgram("kube-apiserver"), { flags: { "authorization-mode": "RBAC" } });
  const crds = Object.entries(CRDS).flatMap(([module, names]) => {
    const folder = join(moduleSources("add-ons", `github.com/fluxcd/${module}`), "config/crd/bases");
    return names.map((name) => parse(readFileSync(join(folder, `${name}.yaml`), "utf8")) as KubernetesObject);
  });
  for (const object of crds) expect(await apply(object)).toBe("");
  for (const object of [...planHelmAdmissionPolicies(CONFIG), ...planSuspensionAdmissionPolicy(CONFIG), ...planned]) {
    if (!object.kind.startsWith("Cilium"))
      expect(await until(async () => (await apply(object)) === "", 30, 1)).toBe(true);
  }
  const tryChange = () => server.send("PATCH", `${KUSTOMIZATION}?dryRun=All`, { spec: { path: "./x" } }, MEMBER);
  expect(await until(async () => (await tryChange()).message.includes(ONLY_SUSPEND), 60, 1)).toBe(true);
}, 420_000);

afterAll(() => server.stop());

test.each([KUSTOMIZATION, SOURCE])("a member suspends, reconciles and resumes %s", async (path) => {
  expect(await patch(path, { spec: { suspend: true } })).toBe("");
  expect((await read(path)).spec.suspend).toBe(true);
  expect(await patch(path, { metadata: { annotations: { "reconcile.fluxcd.io/requestedAt": "now" } } })).toBe("");
  expect(await patch(path, { spec: { suspend: false } }, MEMBER, "kubectl-patch")).toBe("");
  expect(await patch(path, { spec: { suspend: null } })).toBe("");
});

test.each<[string, object]>([
  [KUSTOMIZATION, { spec: { serviceAccountName: "default" } }],
  [KUSTOMIZATION, { spec: { suspend: true, path: "./other" } }],
  [KUSTOMIZATION, { spec: { patches: null } }],
  [KUSTOMIZATION, { spec: { kubeConfig: { secretRef: { name: "other" } } } }],
  [KUSTOMIZATION, { metadata: { labels: { "app.kubernetes.io/managed-by": null } } }],
  [KUSTOMIZATION, { metadata: { annotations: { "pulumi.com/patchForce": "true" } } }],
  [KUSTOMIZATION, { metadata: { finalizers: ["example.com/stay"] } }],
  [KUSTOMIZATION, { metadata: { ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "gone", uid: "1" }] } }],
  [SOURCE, { spec: { url: "https://git.example.com/other" } }],
  [SOURCE, { spec: { ref: { branch: "other" } } }],
])("a member can't patch %s with %j", async (path, body) => {
  expect(await patch(path, body)).toContain(ONLY_SUSPEND);
});

test("a member can neither remove Pulumi as a field manager nor share its fields", async () => {
  const { managedFields } = (await read(KUSTOMIZATION)).metadata;
  const shared = { ...managedFields[0], manager: "other", fieldsV1: { "f:spec": { "f:path": {} } } };
  for (const entries of [[{}], [...managedFields, shared]])
    expect(await patch(KUSTOMIZATION, { metadata: { managedFields: entries } })).toContain("keep their field managers");
});

test("a suspension that Pulumi would take over is rejected, with the flag that prevents it", async () => {
  expect(await patch(KUSTOMIZATION, { spec: { suspend: true } }, MEMBER, "kubectl-patch")).toContain(
    "--field-manager=flux",
  );
});

test.each<[string, string, AdmissionUser]>([
  ["another team's repository", KUSTOMIZATION.replace("shop", "blog"), MEMBER],
  ["the status", `${KUSTOMIZATION}/status`, MEMBER],
  ["a viewer's patch", KUSTOMIZATION, { username: "sso:bob", groups: ["sso:support"] }],
  ["a patch by the repository's own account", KUSTOMIZATION, toServiceAccountUser("shop", "flux")],
])("RBAC forbids %s", async (_, path, user) => {
  expect(await patch(path, { spec: { suspend: true } }, user)).toContain("cannot patch resource");
});

test("the repository's own account still can't change its source, and an administrator can", async () => {
  const change = { spec: { interval: "2m" } };
  expect(await patch(SOURCE, change, toServiceAccountUser("shop", "flux"))).toContain("comes from gitOps.repositories");
  expect(await patch(SOURCE, change, { username: "sso:carol", groups: ["sso:shop-team", "system:masters"] })).toBe("");
});

test("a suspension outlasts a change of the stack file, without a conflict, and is reported", async () => {
  expect(await patch(KUSTOMIZATION, { spec: { suspend: true } })).toBe("");
  const own = planned.find(({ kind }) => kind === "Kustomization") as KubernetesObject;
  expect(await apply({ ...own, spec: { ...(own["spec"] as object), path: "./next" } })).toBe("");
  expect((await read(KUSTOMIZATION)).spec).toMatchObject({ path: "./next", suspend: true });
  const states = await readFluxStates((path) => findKubernetesObject(server.connection, path), new Date(), {
    namespace: "shop",
  });
  expect(states?.map(({ kind, state }) => `${kind} ${state}`)).toEqual([
    "GitRepository idle",
    "Kustomization suspended",
  ]);
});

test("in a standby, a member can't leave a value that would conflict with the stage waiting", async () => {
  const standby = { ...CONFIG, standby: {} as NonNullable<StackConfig["standby"]> };
  for (const object of planSuspensionAdmissionPolicy(standby)) expect(await apply(object)).toBe("");
  const tryFalse = () => server.send("PATCH", `${KUSTOMIZATION}?dryRun=All`, { spec: { suspend: false } }, MEMBER);
  expect(await until(async () => (await tryFalse()).message.includes("set spec.suspend to null"), 30, 1)).toBe(true);
  expect(await patch(KUSTOMIZATION, { spec: { suspend: null } })).toBe("");
});
