/**
 * What a worker's credentials obtain from the lab's own cluster, and what `revoke` ends. No mock approves CSRs here.
 * Each test continues from the one before.
 */

import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { parse } from "protobufjs";
import { planAdmissionPolicies } from "../../../model/kubernetes/admission";
import { signOperatorCertificate } from "../../../operations/access/operator";
import {
  getNodeApiPath,
  type KubernetesApiConnection,
  sendKubernetesRequest,
} from "../../../operations/kubernetes/api";
import { KUBELET_CLIENT_SIGNER, KUBELET_SERVING_SIGNER } from "../../../operations/reconcile/csr-decision";
import { withTalosClient } from "../../../operations/reconcile/session";
import { TalosClient } from "../../../operations/talos/client";
import type { CertificateAndKey } from "../../../pki/bundle";
import { parseCaCertificateAndKey } from "../../../pki/ca-text";
import { issueClientCertificateAndKey } from "../../../pki/client-certificate";
import { deriveControlPlaneJoinToken, parseJoinTokens } from "../../../pki/join-tokens";
import { Site } from "../../rigs/drills/site";
import type { Captured } from "../../rigs/lab/capture";
import { builtProgram } from "../../rigs/lab/programs";
import { until } from "../../rigs/lab/until";
import { stagingConfig } from "../../support/model/environments";
import { createCsr } from "../../support/operations/csr";

const [CONTROL_PLANE, WORKER] = ["control-plane-a", "worker-general"];
const ROLE = "node-role.kubernetes.io/control-plane";
const DONE = { code: 0, said: expect.stringContaining("Done.") };

let site: Site;
let api: Omit<KubernetesApiConnection, "client">;
let old: Site["secrets"];
let operator: CertificateAndKey;

beforeAll(async () => {
  site = await Site.start("identity", {
    "controlPlane.count": 1,
    protection: { disposable: true, deletionProtection: false },
  });
  old = { ...site.secrets };
  for (const name of [CONTROL_PLANE, WORKER]) await site.launch(name);
  await site.reconcile();
  const server = await site.cluster.lab.reach(getAddress(CONTROL_PLANE), 6443);
  api = { server, name: site.plan.dns.apiName, authority: old.certs.k8s.crt };
  writeFileSync(site.file("ca.crt"), api.authority);
  // Only nodes reach trustd, so its calls leave from the worker.
  const worker = ["--net", `--target=${readFileSync(site.file(`nodes/${WORKER}/pid`), "utf8").trim()}`];
  const relay =
    "net.createServer((one) => stream.pipeline(one, net.connect(50001, process.argv[1]), one, () => {})).listen(process.argv[2])";
  site.cluster.lab.startService("trustd", "nsenter", [
    ...worker,
    process.execPath,
    "-e",
    relay,
    getAddress(CONTROL_PLANE),
    site.file("trustd"),
  ]);
});
afterAll(() => site?.stop());

function getAddress(node: string): string {
  return site.cluster.lab.nodes[node]?.address.split("/")[0] ?? "";
}

function getName(node: string): string {
  return `ip-${getAddress(node).replaceAll(".", "-")}.${site.cluster.planned.network.domain}`;
}

async function kubectl(...args: readonly string[]): Promise<string> {
  return (await site.cluster.kubectl(args)).stdout;
}

/** What EventBridge does every minute. */
async function tick(): Promise<void> {
  expect((await site.call("reconcile", { request: "health" })).answer).toMatchObject({ errors: [] });
}

async function waitForKubelet(node: string): Promise<void> {
  const since = Date.now();
  await until(
    async () => {
      await site.call("reconcile", { request: "health" });
      return (
        Date.parse(
          await kubectl("get", "lease", "-n", "kube-node-lease", getName(node), "-o=jsonpath={.spec.renewTime}"),
        ) > since
      );
    },
    180,
    5,
  ).then((hasJoined) => expect([node, hasJoined]).toEqual([node, true]));
}

function runWithToken(token: string, args: readonly string[], input = ""): Promise<Captured> {
  const server = [
    "--kubeconfig=/dev/null",
    `--server=${site.cluster.planned.target.endpoint}`,
    `--certificate-authority=${site.file("ca.crt")}`,
  ];
  return site.cluster.lab.run(builtProgram("kubectl"), [...server, `--token=${token}`, ...args], { input });
}

async function describeCsr(node: string, signerName: string): Promise<object> {
  const isServing = signerName === KUBELET_SERVING_SIGNER;
  const { pem } = await createCsr(
    `O=system:nodes, CN=system:node:${node}`,
    isServing ? getAddress(CONTROL_PLANE) : undefined,
  );
  return {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { generateName: "test-" },
    spec: { signerName, request: btoa(pem), usages: ["digital signature", isServing ? "server auth" : "client auth"] },
  };
}

/** Returns the CSR's name. */
async function submit(token: string, node: string, signer = KUBELET_CLIENT_SIGNER): Promise<string> {
  const csr = JSON.stringify(await describeCsr(node, signer));
  const { stdout, stderr } = await runWithToken(
    token,
    ["create", "--validate=false", "-f", "-", "-o=jsonpath={.metadata.name}"],
    csr,
  );
  expect(stderr).toBe("");
  return stdout;
}

async function expectIssued(csr: string): Promise<void> {
  expect(await until(async () => (await kubectl("get", "csr", csr)).includes("Issued"), 90, 1)).toBe(true);
}

/** A later CSR that is issued shows that kube-controller-manager has seen these. */
async function expectPending(csrs: readonly string[]): Promise<void> {
  await tick();
  await expectIssued(await submit(deriveControlPlaneJoinToken(site.secrets), getName(CONTROL_PLANE)));
  for (const csr of csrs) expect(await kubectl("get", "csr", csr)).toContain("Pending");
}

/** The API server caches a token for 10 s. */
async function expectIdentity(token: string, text: string): Promise<void> {
  const read = async (): Promise<string> => JSON.stringify(await runWithToken(token, ["auth", "whoami"]));
  await until(async () => (await read()).includes(text), 30, 2);
  expect(await read()).toContain(text);
}

/** api/security/security.proto of Talos. */
async function callTrustd(token: string): Promise<CertificateAndKey> {
  const message = parse('syntax = "proto3"; message Pair { string csr = 1; string crt = 2; }').root.lookupType("Pair");
  const { pem, key } = await createCsr("O=os:admin, CN=test", getAddress(CONTROL_PLANE), { name: "Ed25519" });
  const trust = credentials.createSsl(Buffer.from(site.secrets.certs.os.crt));
  const client = new Client(`unix://${site.file("trustd")}`, trust, {
    "grpc.ssl_target_name_override": getName(CONTROL_PLANE),
    "grpc.enable_http_proxy": 0,
  });
  return await new Promise<CertificateAndKey>((resolve, reject) => {
    client.makeUnaryRequest(
      "/securityapi.SecurityService/Certificate",
      (csr: string) => Buffer.from(message.encode({ csr }).finish()),
      (bytes) => String(message.toObject(message.decode(bytes))["crt"]),
      pem,
      Metadata.fromHttp2Headers({ token }),
      { deadline: Date.now() + 20_000 },
      (error, crt = "") => (error === null ? resolve({ crt, key }) : reject(error)),
    );
  }).finally(() => client.close());
}

async function readSecrets(client: CertificateAndKey): Promise<number> {
  return (await sendKubernetesRequest({ ...api, client }, "GET", "/api/v1/secrets")).status;
}

test("the reconcile function admits a new worker, and a control plane node's serving certificate", async () => {
  for (const node of [CONTROL_PLANE, WORKER]) await waitForKubelet(node);
  await tick();
  const path = `${getNodeApiPath(getName(CONTROL_PLANE))}/proxy/healthz`;
  expect(await until(async () => (await kubectl("get", "--raw", path)) === "ok", 60, 2)).toBe(true);
});

test("the workers' token gets no certificate of a control plane node, a joined worker or an unknown node", async () => {
  const names = [getName(CONTROL_PLANE), getName(WORKER), "unknown"];
  const csrs = await Promise.all(names.map((name) => submit(old.bootstrapToken, name)));
  await expectPending([...csrs, await submit(old.bootstrapToken, getName(CONTROL_PLANE), KUBELET_SERVING_SIGNER)]);
  expect((await runWithToken(old.bootstrapToken, ["get", "secrets", "-n", "kube-system"])).stderr).toContain(
    "Forbidden",
  );
});

test("a worker's kubelet gets no control plane label, certificate or Secret", async () => {
  const client = await issueClientCertificateAndKey({
    authority: old.certs.k8s,
    commonName: `system:node:${getName(WORKER)}`,
    organizations: ["system:nodes"],
    now: new Date(),
    hours: 1,
  });
  const label = async (key: string): Promise<number> => {
    const body = { type: "application/merge-patch+json", content: { metadata: { labels: { [key]: "" } } } };
    return (await sendKubernetesRequest({ ...api, client }, "PATCH", getNodeApiPath(getName(WORKER)), body)).status;
  };
  expect([await label("harmless"), await label(ROLE)]).toEqual([200, 403]);
  const post = async (node: string, signer: string): ReturnType<typeof sendKubernetesRequest> =>
    sendKubernetesRequest({ ...api, client }, "POST", "/apis/certificates.k8s.io/v1/certificatesigningrequests", {
      type: "application/json",
      content: await describeCsr(getName(node), signer),
    });
  for (const signer of [KUBELET_CLIENT_SIGNER, KUBELET_SERVING_SIGNER])
    expect((await post(CONTROL_PLANE, signer)).status).toBe(403);
  await expectPending([JSON.parse((await post(WORKER, KUBELET_SERVING_SIGNER)).text).metadata.name]);
  // Its own renewal still needs no Lambda function.
  await expectIssued(JSON.parse((await post(WORKER, KUBELET_CLIENT_SIGNER)).text).metadata.name);
  expect(await readSecrets(client)).toBe(403);
});

test("a permission to patch nodes does not add the control plane label", async () => {
  const items = planAdmissionPolicies(stagingConfig).objects.filter(({ metadata }) =>
    metadata.name.startsWith("only-administrators"),
  );
  await site.cluster.kubectl(["create", "--validate=false", "-f", "-"], {
    input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  });
  await kubectl("create", "clusterrolebinding", "other", "--clusterrole=cluster-admin", "--user=other");
  const label = async (node: string, key: string, ...more: readonly string[]): Promise<string> => {
    const patch = JSON.stringify({ metadata: { labels: { [key]: "" } } });
    return (
      await site.cluster.kubectl([
        "patch",
        "node",
        getName(node),
        "-p",
        patch,
        "--as=other",
        "--dry-run=server",
        ...more,
      ])
    ).stderr;
  };
  expect(await until(async () => (await label(WORKER, ROLE)).includes("only administrators may"), 30, 1)).toBe(true);
  expect(await label(WORKER, ROLE, "--subresource=status")).toContain("only administrators may");
  for (const node of [CONTROL_PLANE, WORKER]) expect(await label(node, "other")).toBe("");
  // The last test shows that Talos can still add it.
  await kubectl("label", "node", getName(CONTROL_PLANE), `${ROLE}-`);
});

test("the trustd token gets no certificate that the Talos API accepts from a client", async () => {
  const address = getAddress(CONTROL_PLANE);
  const server = await site.cluster.lab.reach(address, 50000);
  const call = (client: CertificateAndKey): Promise<unknown> =>
    withTalosClient(TalosClient.configured(server, address, old.certs.os.crt, client), (talos) => talos.version());
  const issued = await callTrustd(old.trustdToken);
  // The limit in docs/design/threat-model.md: Talos signs a server certificate for any address.
  expect(new X509Certificate(issued.crt)).toMatchObject({
    subject: "CN=test",
    subjectAltName: `IP Address:${address}`,
  });
  await expect(call(issued)).rejects.toThrow("UNAVAILABLE");
  await call(
    await issueClientCertificateAndKey({
      authority: old.certs.os,
      commonName: "test",
      organizations: ["os:reader"],
      now: new Date(),
      hours: 1,
    }),
  );
});

test("the token that all nodes of an older cluster shared loses its automatic approval", async () => {
  const patch = JSON.stringify({ stringData: { "auth-extra-groups": "system:bootstrappers:nodes" } });
  await kubectl(
    "patch",
    "secret",
    "-n",
    "kube-system",
    `bootstrap-token-${old.bootstrapToken.slice(0, 6)}`,
    "-p",
    patch,
  );
  await expectIdentity(old.bootstrapToken, "system:bootstrappers:nodes");
  await expectIssued(await submit(old.bootstrapToken, getName(CONTROL_PLANE)));
  // The last test restores this state.
  expect((await site.call("etcd-backup")).error).toBeUndefined();
  await tick();
  await expectIdentity(old.bootstrapToken, "palisade-workers");
  await expectPending([await submit(old.bootstrapToken, getName(CONTROL_PLANE))]);
});

test("operators are system:masters only until the admission policies exist", async () => {
  const sign = async (): Promise<string> => {
    operator = await signOperatorCertificate(old, api, new Date());
    return new X509Certificate(operator.crt).subject;
  };
  expect(await sign()).toContain("system:masters");
  const items = planAdmissionPolicies(stagingConfig).objects.filter(({ metadata }) =>
    metadata.name.startsWith("what-palisade"),
  );
  const quota = { apiVersion: "v1", kind: "ResourceQuota", metadata: { ...items[0]?.metadata, name: "own" } };
  const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: [...items, quota] });
  expect((await site.cluster.kubectl(["create", "--validate=false", "-f", "-"], { input })).stderr).toBe("");
  expect(await sign()).not.toContain("system:masters");
  const isEnforced = async (): Promise<boolean> =>
    (await site.cluster.kubectl(["delete", "quota", "own", "--as=other", "--dry-run=server"])).stderr.includes(
      "only administrators",
    );
  expect(await until(isEnforced, 30, 1)).toBe(true);
  expect(
    (
      await sendKubernetesRequest(
        { ...api, client: operator },
        "DELETE",
        "/api/v1/namespaces/default/resourcequotas/own",
      )
    ).status,
  ).toBe(200);
  expect(await readSecrets(operator)).toBe(200);
});

test("revoke closes open connections to the Talos API", async () => {
  const streams = [CONTROL_PLANE, WORKER].map(getAddress).map((address) => {
    const args = [
      ...site.cluster.credentials("talosctl"),
      "-e",
      address,
      "-n",
      address,
      "logs",
      "--follow",
      "machined",
    ];
    return spawn(...site.cluster.lab.inside(builtProgram("talosctl"), args), { stdio: ["ignore", "pipe", "ignore"] });
  });
  const countOpen = (): number => streams.filter(({ exitCode }) => exitCode === null).length;
  try {
    await Promise.all(
      streams.map(({ stdout }) => new Promise((resolve) => stdout.on("data", resolve).on("end", resolve))),
    );
    let beforeDrop = 0;
    const result = await site.command(["revoke", "--yes"], (text) => {
      if (text.includes("[4/")) beforeDrop = countOpen();
    });
    expect(result).toMatchObject(DONE);
    expect([beforeDrop, countOpen()]).toEqual([2, 0]);
  } finally {
    for (const stream of streams) stream.kill();
  }
});

test("after revoke, the old join tokens and kubectl certificates are rejected", async () => {
  // What pulumi up does with this value.
  const { stdout } = await site.command(["revoke", "--print-authority"]);
  Object.assign(site.secrets, parseJoinTokens(stdout), {
    certs: { ...old.certs, os: parseCaCertificateAndKey(stdout) },
  });
  for (const token of [old.bootstrapToken, deriveControlPlaneJoinToken(old)])
    await expectIdentity(token, "Unauthorized");
  await expect(callTrustd(old.trustdToken)).rejects.toThrow(/unauthenticated/i);
  await callTrustd(site.secrets.trustdToken);
  expect(await readSecrets(operator)).toBe(403);
  const next = await signOperatorCertificate(site.secrets, api, new Date());
  expect(new X509Certificate(next.crt).subject).not.toContain("system:masters");
  await waitForKubelet(WORKER);
});

test("a restored backup brings no revoked credential back, and new nodes join", async () => {
  await site.terminate(WORKER);
  await site.launch(CONTROL_PLANE);
  await site.reconcile(({ controlPlanes }) => controlPlanes[0]?.state === "waiting");
  expect(await site.command(["rebuild", "--identity", site.file("snapshots.txt"), "--yes"])).toMatchObject(DONE);
  await expectIdentity(old.bootstrapToken, "Unauthorized");
  expect(await readSecrets(operator)).toBe(403);
  await site.launch(WORKER);
  for (const node of [CONTROL_PLANE, WORKER]) await waitForKubelet(node);
  expect(
    await until(async () => (await kubectl("get", "nodes", "-l", ROLE)).includes(getName(CONTROL_PLANE)), 90, 2),
  ).toBe(true);
});
