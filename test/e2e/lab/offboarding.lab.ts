/**
 * What a member of `groups.edit` leaves behind, on a real API server with RBAC, the planned audit policy and Kubernetes'
 * controllers. Static tokens stand in for single sign-on and client certificates.
 */
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planAdmissionPolicies, TOKEN_SECRET_TYPE } from "../../../model/kubernetes/admission";
import { buildGroupPermissions } from "../../../model/kubernetes/namespace-groups";
import { buildRoleBinding, type KubernetesObject } from "../../../model/kubernetes/object";
import { buildAuditPolicy } from "../../../model/machine/audit-policy";
import { warnOfTokensWithoutExpiry } from "../../../operations/verify/admission";
import { type AdmissionUser, toServiceAccountUser } from "../../../policy/admission/objection";
import { toPluralResourceName } from "../../../policy/admission/requests";
import { type ApiAnswer, BareApiServer } from "../../rigs/lab/bare-api-server";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { createStackConfig } from "../../support/model/stack-config";

const POLICY = "service-account-tokens-expire";
const ACCOUNT_ANNOTATION = "kubernetes.io/service-account.name";
const SECRETS = "/api/v1/namespaces/shop/secrets";
const USERS = {
  member: { username: "sso:alice", groups: ["sso:shop-team"] },
  deployer: { username: "palisade-operator", groups: ["system:masters"] },
  flux: toServiceAccountUser("flux-system", "kustomize-controller"),
  controller: toServiceAccountUser("kube-system", "deployment-controller"),
} satisfies Record<string, AdmissionUser>;
const TOKENS = { member: randomUUID(), deployer: randomUUID(), flux: randomUUID(), controller: randomUUID() };

const server = new BareApiServer();
const folder = mkdtempSync(join(tmpdir(), "palisade-audit-"));
const readLog = (): string => readFileSync(join(folder, "audit.log"), "utf8");

function locate({ apiVersion, kind, metadata }: KubernetesObject): string {
  const namespace = metadata.namespace === undefined ? "" : `/namespaces/${metadata.namespace}`;
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${namespace}/${toPluralResourceName({ kind })}`;
}

async function create(object: KubernetesObject, token: string = TOKENS.deployer, user?: AdmissionUser): Promise<void> {
  expect((await server.sendWithToken(token, "POST", locate(object), object, user)).message).toBe("");
}

function buildObject(apiVersion: string, kind: string, name: string, fields: object = {}): KubernetesObject {
  return { apiVersion, kind, metadata: { name, namespace: "shop" }, ...fields };
}

const sendAsMember = (method: string, path: string, body?: object): Promise<ApiAnswer> =>
  server.sendWithToken(TOKENS.member, method, path, body);

function planTokenPolicy(): readonly KubernetesObject[] {
  const { objects } = planAdmissionPolicies(createStackConfig());
  return objects.filter(({ metadata }) => metadata.name === POLICY);
}

async function requestToken(): Promise<string> {
  const { text } = await sendAsMember("POST", "/api/v1/namespaces/shop/serviceaccounts/flux/token", { spec: {} });
  return JSON.parse(text).status.token;
}

beforeAll(async () => {
  writeFileSync(join(folder, "policy.json"), JSON.stringify(buildAuditPolicy({ auditWrites: true })));
  await server.start(builtProgram("kube-apiserver"), {
    flags: {
      "authorization-mode": "RBAC",
      "audit-policy-file": join(folder, "policy.json"),
      "audit-log-path": join(folder, "audit.log"),
    },
    users: Object.fromEntries(
      Object.entries(TOKENS).map(([name, token]) => [token, USERS[name as keyof typeof USERS]]),
    ),
  });
  server.startControllers();
  const bind = (role: string, metadata: KubernetesObject["metadata"], namespace: string, name: string) =>
    buildRoleBinding(metadata, { kind: "ClusterRole", name: role }, [{ kind: "ServiceAccount", namespace, name }]);
  const objects = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
    buildObject("v1", "ServiceAccount", "flux"),
    ...buildGroupPermissions("shop", { edit: ["shop-team"] }),
    bind("edit", { name: "flux-edit", namespace: "shop" }, "shop", "flux"),
    bind("cluster-admin", { name: "flux" }, "flux-system", "kustomize-controller"),
    bind("cluster-admin", { name: "controller" }, "kube-system", "deployment-controller"),
  ];
  for (const object of objects) await create(object);
  // The role `edit` has no rules until a controller aggregates them.
  expect(await until(async () => (await sendAsMember("GET", SECRETS)).status === 200, 120, 1)).toBe(true);
}, 420_000);

afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe("a token without an expiry", () => {
  const buildSecret = (name: string, account = "flux") => ({
    metadata: { name, annotations: { [ACCOUNT_ANNOTATION]: account } },
    type: TOKEN_SECRET_TYPE,
  });
  const tryToCreate = () => sendAsMember("POST", `${SECRETS}?dryRun=All`, buildSecret("new"));
  const isValid = async (token: string) => (await server.sendWithToken(token, "GET", SECRETS)).status === 200;

  async function readToken(name: string): Promise<string> {
    const read = async () => atob(JSON.parse((await sendAsMember("GET", `${SECRETS}/${name}`)).text).data?.token ?? "");
    await until(async () => (await read()) !== "", 60, 1);
    return read();
  }

  test("is rejected, also for an administrator in kube-system", async () => {
    // The next tests need Secrets that are older than the policy.
    for (const name of ["ci", "other"])
      expect((await sendAsMember("POST", SECRETS, buildSecret(name))).status).toBe(201);
    for (const object of planTokenPolicy()) await create(object);
    await until(async () => (await tryToCreate()).status !== 201, 30, 1);
    expect((await tryToCreate()).message).toContain("use a projected token in a pod, or kubectl create token");
    const system = await server.send("POST", "/api/v1/namespaces/kube-system/secrets", buildSecret("new", "default"));
    expect(system.message).toContain(POLICY);
  });

  test("can't be obtained by editing another Secret", async () => {
    await create(
      buildObject("v1", "Secret", "plain", { metadata: { ...buildSecret("plain").metadata, namespace: "shop" } }),
    );
    expect((await sendAsMember("PATCH", `${SECRETS}/plain`, { type: TOKEN_SECRET_TYPE })).message).toMatch(/immutable/);
    const retargeted = await sendAsMember("PATCH", `${SECRETS}/ci`, { ...buildSecret("ci", "default"), data: null });
    expect(retargeted.message).toContain(POLICY);
  });

  test("that exists can be updated, also by Kubernetes' token controller", async () => {
    await readToken("ci");
    expect(await sendAsMember("PATCH", `${SECRETS}/ci`, { data: null })).toMatchObject({ status: 200, warnings: [] });
    expect(await isValid(await readToken("ci"))).toBe(true);
  });

  test("is named by verify, and ends with its Secret or its account", async () => {
    const warn = () => warnOfTokensWithoutExpiry({ api: server.connection });
    expect(await warn()).toEqual([[true, expect.stringContaining("Secrets shop/ci, shop/other never expire")]]);
    const [first, second, requested] = [await readToken("ci"), await readToken("other"), await requestToken()];
    expect((await sendAsMember("DELETE", `${SECRETS}/ci`)).status).toBe(200);
    expect(await until(async () => !(await isValid(first)), 30, 1)).toBe(true);
    expect([await isValid(second), await isValid(requested)]).toEqual([true, true]);
    await server.send("DELETE", "/api/v1/namespaces/shop/serviceaccounts/flux");
    expect(await until(async () => (await warn()).length === 0, 30, 1)).toBe(true);
    await create(buildObject("v1", "ServiceAccount", "flux"));
    expect(await until(async () => !(await isValid(second)) && !(await isValid(requested)), 30, 1)).toBe(true);
  });
});

describe("the audit log", () => {
  const buildPod = (name: string, word: string) =>
    buildObject("v1", "Pod", name, { spec: { containers: [{ name: "main", image: "web:1", command: [word] }] } });

  /** Runs a write, and returns whether the log has the word that it was given, once it has a later request. */
  async function isLogged(write: (word: string) => Promise<unknown>): Promise<boolean> {
    const [word, marker] = [`word-${randomUUID()}`, randomUUID()];
    await write(word);
    await server.send("GET", `/${marker}`);
    expect(await until(() => readLog().includes(marker), 30)).toBe(true);
    return readLog().includes(word);
  }

  test.each<[string, boolean, keyof typeof USERS, AdmissionUser | undefined]>([
    ["a member", true, "member", undefined],
    [
      "a member who impersonates an account",
      true,
      "member",
      { username: "system:serviceaccount:shop:flux", groups: [] },
    ],
    ["the deployer", true, "deployer", undefined],
    ["an administrator who impersonates a controller", true, "deployer", USERS.controller],
    ["Flux as a repository's account", false, "flux", toServiceAccountUser("shop", "flux")],
    ["a controller", false, "controller", undefined],
  ])("has the command of a pod of %s: %s", async (_, isExpected, caller, user) => {
    expect(await isLogged((word) => create(buildPod(randomUUID(), word), TOKENS[caller], user))).toBe(isExpected);
  });

  test("has what a member writes with an account's token, and not the token", async () => {
    const token = await requestToken();
    expect(await isLogged((word) => create(buildPod("borrowed", word), token))).toBe(true);
    await server.send("POST", "/apis/authentication.k8s.io/v1/tokenreviews", { spec: { token } });
    expect([readLog().includes("/tokenreviews"), readLog().includes(token)]).toEqual([true, false]);
  });

  test("has a network policy's rules, and the change of an admission binding", async () => {
    const buildPolicy = (word: string) =>
      buildObject("networking.k8s.io/v1", "NetworkPolicy", "all", {
        spec: { podSelector: { matchLabels: { word } }, egress: [{}] },
      });
    expect(await isLogged((word) => create(buildPolicy(word), TOKENS.member))).toBe(true);
    const path = `/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/${POLICY}`;
    await isLogged(() => server.send("PATCH", path, { spec: { validationActions: ["Warn"] } }));
    expect(readLog()).toContain('"requestObject":{"spec":{"validationActions":["Warn"]}}');
  });

  test.each([
    ["Secret", "stringData"],
    ["ConfigMap", "data"],
  ])("lacks the content of a %s, however it is written or read", async (kind, field) => {
    let written = "";
    const write = async (word: string): Promise<void> => {
      written = word;
      const object = buildObject("v1", kind, "content", { [field]: { word } });
      await create(object, TOKENS.member);
      for (const [method, body] of [["PUT", object], ["PATCH", object], ["GET"], ["DELETE"]] as const)
        expect((await sendAsMember(method, `${locate(object)}/content`, body)).status).toBe(200);
    };
    expect([await isLogged(write), readLog().includes(btoa(written))]).toEqual([false, false]);
  });

  test("lacks the values of a HelmRelease", async () => {
    const group = "helm.toolkit.fluxcd.io";
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    await create({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `helmreleases.${group}` },
      spec: {
        group,
        scope: "Namespaced",
        names: { kind: "HelmRelease", plural: "helmreleases" },
        versions: [{ name: "v2", served: true, storage: true, schema }],
      },
    });
    await until(async () => (await server.send("GET", `/apis/${group}/v2/helmreleases`)).status === 200, 30, 1);
    const buildRelease = (word: string) =>
      buildObject(`${group}/v2`, "HelmRelease", "web", { spec: { values: { word } } });
    expect(await isLogged((word) => create(buildRelease(word)))).toBe(false);
  });
});
