/**
 * The pattern of `alert-admission` on a real API server's audit log, and the runbook's recipe that stops a certificate.
 * Palisade's own evaluator stands in for CloudWatch.
 */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { buildAuditPolicy } from "../../../model/machine/audit-policy";
import { planLogAlarms } from "../../../model/monitoring/log-alarms";
import { listPlannedAdmissionObjects } from "../../../model/verification";
import { verifyAdmissionMatchesPlan } from "../../../operations/verify/admission";
import { matchesFilterPattern } from "../../../policy/monitoring/filter-patterns";
import { readBlocks } from "../../rigs/drills/runbook";
import { BareApiServer } from "../../rigs/lab/bare-api-server";
import { capture } from "../../rigs/lab/capture";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { createStackConfig } from "../../support/model/stack-config";

const API = "/apis/admissionregistration.k8s.io/v1";
const BINDINGS = `${API}/validatingadmissionpolicybindings`;
const BINDING = `${BINDINGS}/test`;
const config = createStackConfig();
const pattern = planLogAlarms(config).find(({ key }) => key === "alert-admission")?.pattern;

const server = new BareApiServer();
const folder = mkdtempSync(join(tmpdir(), "palisade-admission-"));
const file = (name: string): string => join(folder, name);
const readLog = (): string => readFileSync(file("audit.log"), "utf8");

/** Issues a client certificate of the cluster's CA, and writes it to NAME.crt, and a kubeconfig to NAME. */
function issueCertificate(name: string, subject: string): void {
  const [key, certificate] = [file(`${name}.key`), file(`${name}.crt`)];
  const request = ["req", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-subj", subject];
  const signing = ["x509", "-req", "-CA", file("ca.crt"), "-CAkey", file("ca.key"), "-out", certificate];
  execFileSync("openssl", [...request, "-out", file(`${name}.csr`)], { stdio: "ignore" });
  execFileSync("openssl", [...signing, "-in", file(`${name}.csr`)], { stdio: "ignore" });
  const { server: address, authority } = server.connection;
  const cluster = { server: `https://127.0.0.1:${address.port}`, "certificate-authority-data": btoa(authority) };
  const kubeconfig = {
    clusters: [{ name, cluster }],
    users: [{ name, user: { "client-certificate": certificate, "client-key": key } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
  writeFileSync(file(name), JSON.stringify(kubeconfig));
}

/** Runs a script with the real kubectl as the holder of a certificate. Returns its errors, or "" if it succeeds. */
async function runAs(name: string, script: string, input = ""): Promise<string> {
  const path = [dirname(builtProgram("kubectl")), process.env["PATH"]].join(delimiter);
  const variables = [`PATH=${path}`, `HOME=${folder}`, `KUBECONFIG=${file(name)}`];
  const { code, stderr } = await capture("env", [...variables, "bash", "-euo", "pipefail", "-c", script], { input });
  return code === 0 ? "" : `${code}: ${stderr}`;
}

/** Runs requests, and returns how many of the audit events since then match the alarm's pattern. */
async function countMatches(send: () => Promise<unknown>): Promise<number> {
  const mark = async (): Promise<number> => {
    const marker = randomUUID();
    await server.send("GET", `/${marker}`);
    expect(await until(() => readLog().includes(marker), 30)).toBe(true);
    return readLog().indexOf("\n", readLog().indexOf(marker));
  };
  const start = await mark();
  await send();
  const end = await mark();
  const lines = readLog().slice(start, end).trim().split("\n");
  return lines.filter((line) => matchesFilterPattern(pattern, JSON.parse(line))).length;
}

beforeAll(async () => {
  writeFileSync(file("policy.json"), JSON.stringify(buildAuditPolicy({})));
  const audit = { "audit-policy-file": file("policy.json"), "audit-log-path": file("audit.log") };
  await server.start(builtProgram("kube-apiserver"), { flags: { "authorization-mode": "Node,RBAC", ...audit } });
  writeFileSync(file("ca.crt"), server.connection.client.crt);
  writeFileSync(file("ca.key"), server.connection.client.key);
  for (const name of ["admin", "leaked-admin"]) issueCertificate(name, "/O=system:masters/CN=admin");
  for (const name of ["node", "leaked-node"]) issueCertificate(name, "/O=system:nodes/CN=system:node:worker");
  const objects = listPlannedAdmissionObjects(config).map((object) => JSON.stringify(object));
  expect(await runAs("admin", "kubectl apply --server-side -f -", objects.join("\n"))).toBe("");
}, 420_000);

afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe("alert-admission", () => {
  const binding = { metadata: { name: "test" }, spec: { policyName: "none", validationActions: ["Deny"] } };
  const change = { spec: { validationActions: ["Warn"] } };
  const named = { metadata: { name: "test" } };
  const policy = `${API}/validatingadmissionpolicies/service-account-tokens-expire`;

  test.each<[string, string, string, object | undefined, number, number]>([
    ["a dry run of a creation", "POST", `${BINDINGS}?dryRun=All`, binding, 201, 0],
    ["a new binding", "POST", BINDINGS, binding, 201, 1],
    ["a rejected write", "POST", BINDINGS, binding, 409, 0],
    ["a read", "GET", BINDING, undefined, 200, 0],
    ["a changed binding", "PATCH", BINDING, change, 200, 1],
    ["a write whose manager is named like a dry run", "PATCH", `${BINDING}?fieldManager=?dryRun=All`, change, 200, 1],
    ["a write whose dry run parameter is malformed", "PATCH", `${BINDING}?dryRun=All;`, change, 200, 1],
    ["a deletion whose body overrides the dry run", "DELETE", `${BINDING}?dryRun=All`, {}, 200, 1],
    ["a changed policy", "PATCH", policy, { metadata: { labels: { test: "" } } }, 200, 1],
    ["a policy's status", "PATCH", `${policy}/status`, { status: { observedGeneration: 1 } }, 200, 0],
    ["a validating webhook", "POST", `${API}/validatingwebhookconfigurations`, named, 201, 1],
    ["a mutating webhook", "POST", `${API}/mutatingwebhookconfigurations`, named, 201, 1],
    ["the deletion of all webhooks", "DELETE", `${API}/validatingwebhookconfigurations`, undefined, 200, 1],
    ["another kind", "POST", "/api/v1/namespaces/kube-system/configmaps", named, 201, 0],
  ])("is right for %s", async (_, method, path, body, status, expected) => {
    const send = async () => expect(await server.send(method, path, body)).toMatchObject({ status });
    expect(await countMatches(send)).toBe(expected);
  });

  test("counts a server-side apply, as up sends it, but not its dry run, as a preview does", async () => {
    const [object] = listPlannedAdmissionObjects(config);
    const apply = (flags: string) => async () =>
      expect(await runAs("admin", `kubectl apply --server-side ${flags} -f -`, JSON.stringify(object))).toBe("");
    expect([await countMatches(apply("--dry-run=server")), await countMatches(apply(""))]).toEqual([0, 1]);
  });
});

describe("the recipe that stops one certificate", () => {
  const DENIED = "this client certificate was stopped";
  const findBlock = (text: string): string =>
    readBlocks("leaked-talosconfig", "sh").find((block) => block.includes(text)) ?? "false";
  const stop = (name: string): Promise<string> =>
    runAs("admin", findBlock("-fingerprint").replace("CERTIFICATE", file(`${name}.crt`)) + findBlock("X509SHA256"));

  function renew(name: string): Promise<string> {
    const request = btoa(readFileSync(file(`${name}.csr`), "utf8"));
    const spec = { request, signerName: "kubernetes.io/kube-apiserver-client-kubelet", usages: ["client auth"] };
    const kind = { apiVersion: "certificates.k8s.io/v1", kind: "CertificateSigningRequest" };
    const object = { ...kind, metadata: { generateName: "csr-" }, spec };
    return runAs(name, "kubectl create --validate=false -f -", JSON.stringify(object));
  }

  test("denies a kubelet's renewal, but not its reads, or another certificate of its name", async () => {
    expect(await renew("leaked-node")).toBe("");
    expect(await countMatches(async () => expect(await stop("leaked-node")).toBe(""))).toBe(2);
    await until(async () => (await renew("leaked-node")) !== "", 30, 1);
    expect(await renew("leaked-node")).toContain(DENIED);
    expect([await renew("node"), await runAs("leaked-node", "kubectl get services")]).toEqual(["", ""]);
  });

  test("uses the fingerprint that the audit log has", async () => {
    const { text } = await server.send("GET", `${API}/validatingadmissionpolicies`);
    const [id] = /X509SHA256=[0-9a-f]{64}/.exec(text) ?? [];
    expect(readLog()).toContain(`"authentication.kubernetes.io/credential-id":["${id}"]`);
  });

  test("passes verify", async () => {
    const context = { api: server.connection, config } as Parameters<typeof verifyAdmissionMatchesPlan>[0];
    expect(await verifyAdmissionMatchesPlan(context)).toEqual([true, expect.not.stringContaining("warning")]);
  });

  test("denies an administrator's writes, unless they impersonate somebody or delete the binding", async () => {
    const write = (name: string, flags = "") =>
      runAs(name, `kubectl -n kube-system create cm ${randomUUID()} ${flags}`);
    expect(await stop("leaked-admin")).toBe("");
    await until(async () => (await write("leaked-admin")) !== "", 30, 1);
    expect(await write("leaked-admin")).toContain(DENIED);
    expect(await runAs("leaked-admin", "kubectl -n kube-system delete cm test")).toContain(DENIED);
    expect(await runAs("admin", "kubectl -n kube-system create serviceaccount test")).toBe("");
    expect(await runAs("leaked-admin", "kubectl -n kube-system create token test")).toContain(DENIED);
    expect([await write("admin"), await write("leaked-admin", "--as=x --as-group=system:masters")]).toEqual(["", ""]);
    expect(await runAs("leaked-admin", "kubectl delete validatingadmissionpolicybindings --all")).toBe("");
  });
});
