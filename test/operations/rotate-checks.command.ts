/**
 * `rotate` with the real function behind it, which reads a rendered machine configuration and calls a mock of the
 * Kubernetes API. Only etcd's status is a fixed answer.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadEnvironment } from "../../cli/lib/environment";
import { PALISADE_ROOT } from "../../cli/lib/root";
import { buildActiveSecretsBundle } from "../../components/nodes/cluster-keys";
import { ROTATION_STAGE_ANNOTATION } from "../../model/control-plane/key-rotation";
import { renderMachineConfig } from "../../model/machine/documents";
import { planCaTrustChanges } from "../../operations/kubernetes/trust";
import type { CloudOperations } from "../../operations/reconcile/cloud";
import { dispatchInvocation } from "../../operations/reconcile/dispatch";
import { ClusterSession } from "../../operations/reconcile/session";
import type { SecretsBundle } from "../../pki/bundle";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { AwsApi, nest, type Reply } from "../rigs/aws-api/aws-api";
import { runCliCommand } from "../support/cli/command";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";
import { MockKubernetesApi } from "./kubernetes-mock";

const folder = mkdtempSync(join(tmpdir(), "palisade-rotate-"));
const file = join(folder, "Pulumi.staging.yaml");
const FIRST = readFileSync(join(PALISADE_ROOT, "test/support/stack/files/Pulumi.staging.yaml"), "utf8");
const controlPlanes = [..."abc"].map((identity) => ({ identity, state: "voting" }));
const STATUS = { version: 1, cluster: "whole", settled: true, apiReady: true, controlPlanes, extraMembers: [] };
const TOKEN_MOUNT = { mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" };

let aws: AwsApi;
let kubernetes: MockKubernetesApi;
let context: Parameters<typeof ClusterSession.open>;

beforeAll(async () => {
  aws = await AwsApi.start({
    sts: () => nest("Response GetCallerIdentityResult Arn", "arn:aws:iam::111122223333:user/me"),
    lambda: ({ body }): Reply => {
      const payload = JSON.parse(String(body)) as { readonly request: string };
      if (payload.request === "look") return STATUS;
      return (response) =>
        void dispatchInvocation(payload, () => context).then(
          (answer) => response.end(JSON.stringify(answer)),
          ({ message: errorMessage }: Error) =>
            response.writeHead(200, { "x-amz-function-error": "Unhandled" }).end(JSON.stringify({ errorMessage })),
        );
    },
  });
  delete process.env["AWS_PROFILE"];
  Object.assign(process.env, aws.variables);
});
afterEach(() => kubernetes.stop());
afterAll(async () => {
  await aws.stop();
  rmSync(folder, { recursive: true });
});

/** The mock of the Kubernetes API needs an Ed25519 CA. TLS tells the CAs of a rotation apart by their subjects. */
async function createKeys(organization: "kubernetes" | "etcd", created?: Date): Promise<SecretsBundle> {
  const bundle = await getCachedSecretsBundle(created);
  const k8s = await createSelfSignedCa({ algorithm: "Ed25519", organization, now: new Date() });
  return { ...bundle, certs: { ...bundle.certs, k8s } };
}

/** Starts a cluster whose nodes all run the stage, and which has just published both CAs. */
async function deploy(rotation: string): Promise<void> {
  writeFileSync(file, `${FIRST}  palisade:keys:\n    rotation: ${rotation}\n`);
  const { machines, reconcile } = loadEnvironment({ environment: "staging", file }).plan;
  const generations = [
    await createKeys("kubernetes"),
    await createKeys("etcd", new Date(new Date().toDateString())),
  ] as const;
  const bundle = await buildActiveSecretsBundle(machines.cluster, generations, "");
  const [configuration] = machines.controlPlanes.map((node) => renderMachineConfig(machines.cluster, node, bundle));
  kubernetes = await MockKubernetesApi.start(new URL(reconcile.target.endpoint).hostname, bundle.certs.k8s);
  const nodes = [..."abc"].map((name, index) => ({
    identity: name,
    name,
    address: `10.0.0.${index}`,
    configSecret: name,
  }));
  const cloud = { secret: async () => configuration, instances: async () => [], workers: async () => [] };
  context = [
    { ...reconcile.target, controlPlanes: nodes },
    {
      cloud: cloud as unknown as CloudOperations,
      reach: async () => ({ host: "127.0.0.1", port: kubernetes.port }),
      log: () => {},
    },
  ];
  kubernetes.lists.set("/api/v1/configmaps", []).set(
    "/api/v1/nodes",
    nodes.map(({ name, address }) => ({
      metadata: { name, annotations: { [ROTATION_STAGE_ANNOTATION]: rotation } },
      status: { addresses: [{ type: "InternalIP", address }] },
    })),
  );
  const session = await ClusterSession.open(...context);
  const api = await session.readyKubernetes();
  if (api === undefined) throw new Error("the mock of the Kubernetes API is not ready");
  const { changes } = await planCaTrustChanges(api, session.keys.trusted, true);
  for (const { path, content } of changes) kubernetes.objects.set(path, content);
}

async function rotate(): Promise<{ code: number | null; stage: string | undefined; said: string }> {
  const { code, stdout, stderr } = await runCliCommand("rotate", "staging", "--config", file);
  const stage = /rotation: (\S+)/.exec(readFileSync(file, "utf8"))?.[1];
  return { code, stage, said: (stdout + stderr).replace(/\s+/g, " ") };
}

function createPod(name: string, minutesFromNow: number, volumeMounts: readonly object[]): object {
  const startedAt = new Date(Date.now() + minutesFromNow * 60_000).toISOString();
  return {
    metadata: { namespace: "shop", name },
    spec: { containers: [{ volumeMounts }] },
    status: { hostIP: "10.0.0.1", containerStatuses: [{ state: { running: { startedAt } } }] },
  };
}

it("writes issue only after every pod that reads the CAs has started with both", async () => {
  await deploy("1-accept");
  const others = [createPod("without-token", -60, []), createPod("restarted", 1, [TOKEN_MOUNT])];
  kubernetes.lists.set("/api/v1/pods", [...others, createPod("web", -60, [TOKEN_MOUNT])]);
  const said = expect.stringContaining("the new CA: shop/web; restart them");
  expect(await rotate()).toEqual({ code: 1, stage: "1-accept", said });
  kubernetes.lists.set("/api/v1/pods", others);
  expect(await rotate()).toMatchObject({ code: 0, stage: "1-issue" });
});

// An admission webhook denies with 400 unless it chooses a code, and one that doesn't answer causes 500.
it.each([400, 403, 500])("writes drop only after a Secret whose update got %i is encrypted again", async (status) => {
  await deploy("1-issue");
  const secrets = ["db", "deleted"].map((name) => ({ metadata: { namespace: "shop", name } }));
  const path = "/api/v1/namespaces/shop/secrets/db";
  kubernetes.lists.set("/api/v1/secrets", secrets);
  kubernetes.statuses.set(path, status);
  const said = expect.stringContaining(`the old key still encrypts shop/db (status ${status}); `);
  expect(await rotate()).toEqual({ code: 1, stage: "1-issue", said });
  kubernetes.statuses.set(path, 200);
  expect(await rotate()).toMatchObject({ code: 0, stage: "1-drop" });
});
