/**
 * Daily work with `--role`, with real kubectl on a real node. moto emulates AWS, and iam-simulate evaluates each request
 * of a role's session. The user's ARN and CloudWatch Logs are mocks.
 */

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { loadEnvironment } from "../../../cli/lib/environment";
import { getClusterAccessFilePath } from "../../../cli/session/credential-log";
import { buildPermissionsBoundary } from "../../../model/deploy-role/boundary";
import { buildPodPermissionsBoundary } from "../../../model/deploy-role/pod-boundary";
import { planUserPermissions } from "../../../model/kubernetes/user-permissions";
import { TALOS_ROLE_NAMES, type TalosRole } from "../../../model/talos-roles";
import { sendKubernetesRequest } from "../../../operations/kubernetes/api";
import type { StatusRow } from "../../../operations/status";
import type { VerifyResultRow } from "../../../operations/verify/verify";
import { createSelfSignedCa } from "../../../pki/certificate-authority";
import { createIntermediateCaCertificate, extractCaPublicData, getCaFingerprints } from "../../../pki/issuer";
import { Audit } from "../../iam/audit";
import { awsVariables } from "../../rigs/aws-api/aws-api";
import type { AwsCall, Observer, Reply } from "../../rigs/drills/moto";
import { AWS_PORT, Site } from "../../rigs/drills/site";
import { BUSYBOX } from "../../rigs/lab/images";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { sendPlannedAdmission } from "./planned-admission";

const NODE = "control-plane-a";
/** Longer than the 64 characters that X.509 has for a common name. */
const USER = "arn:aws:sts::111122223333:assumed-role/AWSReservedSSO_Platform_0123456789abcdef/alice+ops@example.com";
const USER_ROLES = "arn:aws:iam::111122223333:role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_Platform_*";

let site: Site;
let audit: Audit;
const requests: Parameters<Observer>[] = [];

function readAuditLog(word: string): readonly string[] {
  const text = readFileSync(site.file(`nodes/${NODE}/disk/var/log/audit/kube/kube-apiserver.log`), "utf8");
  return text
    .split("\n")
    .slice(0, -1)
    .filter((line) => line.includes(word));
}

function intercept(call: AwsCall): Reply | undefined {
  const name = call.action.split(":")[1];
  const wrap = (xml: string) => ({ text: `<${name}Response><${name}Result>${xml}</${name}Result></${name}Response>` });
  if (call.headers["x-amz-security-token"] === undefined)
    return name === "GetCallerIdentity" ? wrap(`<Arn>${USER}</Arn>`) : undefined;
  requests.push([call, { status: 200, body: Buffer.of() }]);
  if (name === "DescribeInstanceRefreshes") return wrap("");
  if (name !== "FilterLogEvents") return undefined;
  const [namespace = "none"] = /palisade-verify-\w+/.exec(String(call.body)) ?? [];
  return { text: JSON.stringify({ events: readAuditLog(namespace).map((message) => ({ message })) }) };
}

function expectAllowed(role: TalosRole, ...some: string[]): void {
  const { problems, operations } = audit.review(`talos-${role}`, requests.splice(0));
  expect(problems).toEqual([]);
  expect([...operations]).toEqual(expect.arrayContaining(some));
}

function runAsUser(program: string, ...args: string[]) {
  const variables = {
    ...awsVariables(`http://127.0.0.1:${AWS_PORT}`),
    HOME: site.cluster.lab.folder,
    PATH: dirname(process.execPath),
  };
  return site.cluster.lab.run("env", [
    "-i",
    ...Object.entries(variables).map((pair) => pair.join("=")),
    program,
    ...args,
  ]);
}

const kubectl = (role: TalosRole, words: string) =>
  runAsUser(builtProgram("kubectl"), "--kubeconfig", site.file(role), ...words.split(" "));

beforeAll(async () => {
  site = await Site.start("users", {
    "controlPlane.count": 1,
    // The cluster-wide default deny needs Cilium, which this lab lacks.
    "network.defaultDeny": false,
    protection: { disposable: true },
    "access.talos.kubectl": true,
    ...Object.fromEntries(TALOS_ROLE_NAMES.map((role) => [`access.talos.${role}`, [USER_ROLES]])),
  });
  await site.launch(NODE);
  site.cluster.startAddOns();
  await site.reconcile();
  const { config, plan } = loadEnvironment({ environment: site.plan.environment, file: site.file("stack.yaml") });
  const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: planUserPermissions(config).objects });
  expect((await site.cluster.kubectl(["create", "--validate=false", "-f", "-"], { input })).stderr).toBe("");
  await until(async () => (await site.cluster.kubectl(["get", "nodes"])).stdout.includes(" Ready"), 180, 2);
  await site.call("reconcile", { request: "health" });
  expect((await site.call("etcd-backup")).error).toBeUndefined();
  audit = new Audit({
    plan,
    documents: {
      policies: [],
      boundary: buildPermissionsBoundary(config),
      podBoundary: buildPodPermissionsBoundary(config),
    },
  });
  for (const { alias, policy } of plan.keys) {
    const Name = alias.replace("alias/", "");
    Object.assign(audit.state.get(audit.state.resolveKey(plan.account.region, Name)), {
      policy,
      tags: { ...plan.tags, Name },
    });
  }
  site.fault = intercept;
});
afterAll(async () => {
  for (const role of TALOS_ROLE_NAMES) rmSync(getClusterAccessFilePath("drill", role, "refusal"), { force: true });
  await site?.stop();
});

test.each([
  ["reader", "yes yes no no"],
  ["operator", "yes yes yes no"],
  ["admin", "yes yes yes yes"],
] as const)("%s may list pods and nodes, delete pods, read Secrets: %s", async (role, wanted) => {
  expect(await site.command(["kubeconfig", "--role", role, "--out", site.file(role)])).toMatchObject({
    code: 0,
    said: "",
  });
  const answers: string[] = [];
  for (const action of ["list pods", "list nodes", "delete pods", "get secrets"]) {
    const { stdout, stderr } = await kubectl(role, `auth can-i -A ${action}`);
    answers.push((stdout + stderr).trim());
  }
  expect(answers.join(" ")).toBe(wanted);
  expectAllowed(role, "lambda:Invoke");
});

test("the audit log has the user's whole name", async () => {
  expect(await kubectl("admin", "create configmap by-a-user")).toMatchObject({ code: 0, stderr: "" });
  await until(() => readAuditLog("by-a-user").length > 0, 30);
  expect(JSON.parse(readAuditLog("by-a-user")[0] ?? "{}")).toMatchObject({
    verb: "create",
    user: { username: USER, groups: [expect.stringMatching(/^palisade:operators:\w{12}$/), "system:authenticated"] },
  });
  expectAllowed("admin", "lambda:Invoke");
});

test("a reader runs status", async () => {
  const { stdout } = await site.command(["status", "--role", "reader", "--json"]);
  const { checks } = JSON.parse(stdout) as { readonly checks: readonly StatusRow[] };
  for (const name of ["control plane", "api", "nodes", "backup", "rollouts"])
    expect(checks).toContainEqual(expect.objectContaining({ name, state: "ok" }));
  expectAllowed("reader", "s3:GetObject", "autoscaling:DescribeInstanceRefreshes", "cloudwatch:DescribeAlarms");
});

test("an administrator runs verify, which finds only that the lab's network ignores policies and that no sensor runs", async () => {
  await sendPlannedAdmission(site, "apply");
  const { stdout, said } = await site.command(["verify", "--role", "admin", "--image", BUSYBOX, "--json"]);
  expect((JSON.parse(stdout || said) as VerifyResultRow[]).filter(({ result }) => result !== "pass")).toMatchObject([
    { id: "INF-20", seen: "a test pod connects in spite of the policy" },
    { id: "MON-08", seen: expect.stringContaining("kube-system/falco is not installed") },
  ]);
  expectAllowed("admin", "logs:FilterLogEvents", "ec2:DescribeInstances", "ec2:DescribeNetworkInterfaces");
});

test("the daily check accepts nodes that still have the former CAs", async () => {
  const { secrets } = site;
  const { talosAccess } = site.plan;
  const signer = await site.account.signingKey();
  // Any other subject than that of the former CAs.
  const next = { organization: "etcd", now: new Date() } as const;
  const os = await createSelfSignedCa({ ...next, algorithm: "Ed25519" });
  const k8s = await createSelfSignedCa({ ...next, algorithm: "ECDSA-P256" });
  const authorities = extractCaPublicData({ ...secrets, certs: { ...secrets.certs, os, k8s }, accepted: secrets });
  const variables = {
    ...talosAccess.monitor.variables,
    SIGNER_ARN: signer.arn,
    // This node doesn't accept the new CA for clients.
    ISSUER: await createIntermediateCaCertificate(secrets.certs.os, signer.publicKey),
    AUTHORITIES: JSON.stringify(authorities),
    CA_FINGERPRINTS: Object.values(getCaFingerprints(authorities)).join(),
  };
  // Lambda's limit is 4 KB. An imported Kubernetes CA with RSA 4096 adds 612 characters.
  expect(JSON.stringify(variables).length + 612).toBeLessThan(4096);
  site.setVariables(talosAccess.monitor.name, variables);
  const { answer, error } = await site.call("certificate-monitor");
  expect(error).toBeUndefined();
  expect(answer).toHaveLength(9);
});

test("kubectl says to write a kubeconfig with another CA again", async () => {
  const outdated = JSON.parse(readFileSync(site.file("operator"), "utf8"));
  outdated.clusters[0].cluster["certificate-authority-data"] = btoa(site.secrets.certs.etcd.crt);
  writeFileSync(site.file("operator"), JSON.stringify(outdated));
  expect((await kubectl("operator", "get nodes")).stderr).toMatch(/^The CAs of drill have changed; write this/);
});

test("revoke ends the certificates of all roles, and the next kubectl works", async () => {
  const server = await site.cluster.lab.reach(site.plan.controlPlane.nodes[0]?.address ?? "", 6443);
  const api = { server, name: site.plan.access.kubernetes.serverName, authority: site.secrets.certs.k8s.crt };
  const clients: { crt: string; key: string }[] = [];
  for (const role of TALOS_ROLE_NAMES) {
    const { command, args } = JSON.parse(readFileSync(site.file(role), "utf8")).users[0].user.exec;
    const { status } = JSON.parse((await runAsUser(command, ...args)).stdout);
    clients.push({ crt: status.clientCertificateData, key: status.clientKeyData });
  }
  const tryAll = () =>
    Promise.all(
      clients.flatMap((client) =>
        ["pods", "nodes"].map(
          async (kind) => (await sendKubernetesRequest({ ...api, client }, "GET", `/api/v1/${kind}`)).status,
        ),
      ),
    );
  expect(await tryAll()).toEqual(Array(6).fill(200));
  expect(await site.command(["revoke", "--yes"])).toMatchObject({ code: 0 });
  expect(await tryAll()).toEqual(Array(6).fill(403));
  expect(await kubectl("reader", "get nodes")).toMatchObject({ code: 0, stderr: "" });
});
