/**
 * Runs `revoke` and `rebuild` on many workers through the real node connector and its relays, on a fake clock. Every
 * tunnel leads to one TLS server of the test. The mocks of Talos and Kubernetes reject expired certificates.
 */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type Server, type TLSSocket } from "node:tls";
import { EC2Client } from "@aws-sdk/client-ec2";
import { SecretsManagerClient } from "@aws-sdk/client-secrets-manager";
import { parse, stringify } from "yaml";
import { ClusterAccessLookups } from "../../operations/access/aws-lookups";
import { connectToNodes } from "../../operations/access/deployed";
import * as bastion from "../../operations/access/session";
import { adaptEnvironmentForRebuild, createRebuildOperations } from "../../operations/incidents/rebuild-operations";
import { planTalosCaRevocation } from "../../operations/incidents/revoke";
import * as kubernetes from "../../operations/kubernetes/api";
import type { HostAndPort } from "../../operations/reach";
import { AwsCloudOperations } from "../../operations/reconcile/aws-cloud";
import { ClusterSession, withTalosClient } from "../../operations/reconcile/session";
import type { RunningEnvironment } from "../../operations/running-environment";
import { TALOS_PORT, TalosClient } from "../../operations/talos/client";
import { connectWithSecretsBundle, verifyCluster } from "../../operations/verify/verify";
import type { CertificateAndKey, SecretsBundle } from "../../pki/bundle";
import { issueClientCertificateAndKey } from "../../pki/client-certificate";
import { issueTestServerCertificate } from "../support/operations/certificates";
import { getCachedSecretsBundle } from "../support/pki/shared-bundle";
import { loadTestEnvironment } from "../support/stack/test-environments";
import { MockEtcd, MockTalosNode } from "./talos-mock";

jest.mock("node:timers/promises", () => ({
  setTimeout: (milliseconds: number) => {
    jest.setSystemTime(Date.now() + milliseconds);
    return new Promise((resolve) => setTimeout(resolve, 1));
  },
}));
// No node has a direct route, so only the relays are dialed.
jest.mock("../../operations/talos/peer", () => {
  const peer = jest.requireActual("../../operations/talos/peer");
  return {
    ...peer,
    fetchServerCertificate: async (server: HostAndPort, milliseconds: number) =>
      server.host === "127.0.0.1" ? peer.fetchServerCertificate(server, milliseconds) : undefined,
  };
});
jest.mock("../../operations/access/session", () => ({
  BastionTunnel: { open: jest.fn() },
  listMissingTunnelTools: () => [],
}));
jest.mock("../../operations/kubernetes/api", () => {
  const names = ["deleteKubernetesObject", "listKubernetesNodes", "listKubernetesObjectPages", "listKubernetesObjects"];
  return {
    ...jest.requireActual("../../operations/kubernetes/api"),
    ...Object.fromEntries([...names, "sendKubernetesRequest"].map((name) => [name, jest.fn()])),
    readApiServerVersionIfReady: async () => "v1.36.0",
  };
});
jest.mock("../../operations/certificates/inspect", () => ({
  inspectClusterCertificates: async () => {
    jest.setSystemTime(Date.now() + 20 * 60_000);
    return [];
  },
}));
jest.mock("../../operations/verify/checks", () => {
  const checks = Object.keys(jest.requireActual("../../operations/verify/checks"));
  return Object.fromEntries(checks.map((name) => [name, async () => [true, ""]]));
});

const { config, plan } = loadTestEnvironment("staging");
const target = plan.reconcile.target as RunningEnvironment["target"];
const MAX_TUNNELS = 10;
const REAL_TIMERS = ["setTimeout", "clearTimeout", "setImmediate", "clearImmediate", "setInterval", "clearInterval"];

let bundle: SecretsBundle;
let server: Server;
let nodes: ReturnType<typeof connectToNodes>;
/** The port to which new tunnels lead. */
let port: number;
/** The hosts of the open tunnels, and the largest number of them. */
let tunnels: string[];
let peak: number;

const listAddresses = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `10.0.${index >> 8}.${index & 255}`);

function spend(seconds: number, { crt }: CertificateAndKey): void {
  if (Date.now() > Date.parse(new X509Certificate(crt).validTo)) throw new Error("the certificate has expired");
  jest.setSystemTime(Date.now() + seconds * 1000);
}

async function dial(endpoint: HostAndPort): Promise<TLSSocket> {
  if (endpoint.host !== "127.0.0.1") throw new Error(`${endpoint.host} has no tunnel`);
  const socket = connect({ ...endpoint, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  return socket;
}

/** Mocks the workers, each of whose Talos calls takes five seconds. `restarted` lists kubelets and API paths. */
function createCluster(count: number) {
  const addresses = listAddresses(count);
  const Instances = addresses.map((address) => ({ InstanceId: `i-${address}`, PrivateIpAddress: address }));
  jest.spyOn(EC2Client.prototype, "send").mockImplementation(async () => ({ Reservations: [{ Instances }] }));
  jest.spyOn(SecretsManagerClient.prototype, "send").mockImplementation(async () => ({ VersionId: "1" }));
  const encode = ({ crt, key }: CertificateAndKey) => ({ crt: btoa(crt), key: btoa(key) });
  const stored = stringify({
    machine: { type: "controlplane", ca: encode(bundle.certs.os) },
    cluster: {
      id: "id",
      clusterName: target.clusterName,
      controlPlane: { endpoint: target.endpoint },
      ca: encode(bundle.certs.k8s),
    },
  });
  jest.spyOn(AwsCloudOperations.prototype, "secret").mockResolvedValue(stored);

  const applied = new Map<string, string>();
  const restarted = new Set<string>();
  jest.spyOn(TalosClient, "configured").mockImplementation((endpoint, address, _, client) => {
    const connection = dial(endpoint);
    const answer = async <T>(work: () => T): Promise<T> => {
      await connection;
      if (!tunnels.includes(address)) throw new Error("the tunnel was closed during the call");
      const { ca, acceptedCAs = [] } = parse(applied.get(address) ?? stored).machine;
      const isSigner = ({ crt }: CertificateAndKey): boolean =>
        new X509Certificate(client.crt).verify(new X509Certificate(atob(crt)).publicKey);
      if (![ca, ...acceptedCAs].some(isSigner)) throw new Error("unknown CA");
      spend(5, client);
      return work();
    };
    const talos = {
      version: () => answer(() => "v1.14.1"),
      configuration: () => answer(() => applied.get(address) ?? stored),
      applyConfiguration: (text: string) => answer(() => applied.set(address, text)),
      restartApi: () => answer(() => restarted.add(address)),
      restartService: () => answer(() => restarted.add(address)),
      listResources: () => answer(() => []),
      close: () => void connection.then((socket) => socket.destroy()),
    };
    return talos as unknown as TalosClient;
  });

  const patched: string[] = [];
  const deleted: string[] = [];
  jest.mocked(kubernetes.listKubernetesNodes).mockImplementation(async ({ client }) => {
    spend(1, client);
    // The last worker registers only after the others have their labels.
    const registered = patched.length < count - 1 ? addresses.slice(0, -1) : addresses;
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    return registered.map((name) => ({ metadata: { name }, spec: { providerID: `/i-${name}` }, status })) as never;
  });
  // Cilium's agents never finish their restart.
  jest.mocked(kubernetes.listKubernetesObjects).mockResolvedValue([]);
  jest.mocked(kubernetes.listKubernetesObjectPages).mockImplementation(async function* ({ client }) {
    spend(1, client);
    const containers = [{ volumeMounts: [{ mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" }] }];
    const items = ["cilium", ...addresses].map((name) => ({
      metadata: { namespace: "kube-system", name, ownerReferences: [{ kind: "DaemonSet", name, controller: true }] },
      spec: { containers },
    }));
    yield { items, next: "" };
  });
  jest.mocked(kubernetes.sendKubernetesRequest).mockImplementation(async ({ client }, _, path) => {
    spend(3, client as CertificateAndKey);
    patched.push(path);
    return { status: 200, text: '{"spec":{}}' };
  });
  jest.mocked(kubernetes.deleteKubernetesObject).mockImplementation(async ({ client }, path) => {
    spend(1, client);
    deleted.push(path);
  });

  const dependencies = { cloud: new AwsCloudOperations(target), reach: nodes.reach, log: () => {} };
  const session = () => ClusterSession.open(target, dependencies);
  const deployed: RunningEnvironment = { config, plan, target, dependencies, session, invoke: async () => ({}) };
  return { deployed, restarted, patched, deleted };
}

beforeAll(async () => {
  bundle = await getCachedSecretsBundle();
  const { crt, key } = await issueTestServerCertificate("127.0.0.1");
  server = createServer({ cert: crt, key }, (client) => client.on("error", () => {}).pipe(client));
  await once(server.listen(0, "127.0.0.1"), "listening");
});
afterAll(() => void server.close());

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: [...REAL_TIMERS, "nextTick", "queueMicrotask", "hrtime", "performance"] as never });
  [port, tunnels, peak] = [(server.address() as AddressInfo).port, [], 0];
  jest.spyOn(ClusterAccessLookups.prototype, "bastions").mockResolvedValue(["i-0bastion"]);
  jest.spyOn(ClusterAccessLookups.prototype, "balancerAddresses").mockResolvedValue([]);
  jest.mocked(bastion.BastionTunnel.open).mockImplementation(async ({ host }) => {
    peak = Math.max(peak, tunnels.push(host));
    const close = async (): Promise<void> => {
      await new Promise((resolve) => setTimeout(resolve, 2));
      tunnels = tunnels.filter((other) => other !== host);
    };
    return { localEndpoint: { host: "127.0.0.1", port }, isOpen: true, close } as bastion.BastionTunnel;
  });
  nodes = connectToNodes({ config, plan }, () => {});
});

afterEach(async () => {
  await nodes.close();
  jest.restoreAllMocks();
  jest.useRealTimers();
  expect(tunnels).toEqual([]);
});

test("revoke replaces the CA of 100 workers through ten tunnels", async () => {
  const { deployed, restarted } = createCluster(100);
  const { steps } = await planTalosCaRevocation(
    { ...deployed, target: { ...target, controlPlanes: [] } },
    { arn: "bundle", bundle },
    { path: "", write: () => {} },
  );
  const failures: string[] = [];
  for (const step of steps.slice(0, 4)) await step.run((problem) => failures.push(problem));
  expect({ failures, restarted: restarted.size, peak }).toEqual({ failures: [], restarted: 100, peak: MAX_TUNNELS });
});

test.each([100, 500])("rebuild restarts %d kubelets and workloads through ten tunnels", async (count) => {
  const { deployed, restarted, patched } = createCluster(count);
  const failures: string[] = [];
  const { restartClients } = createRebuildOperations(adaptEnvironmentForRebuild(deployed), {} as never);
  await restartClients((problem) => failures.push(problem), true);
  const countPatches = (resource: string): number => patched.filter((path) => path.includes(resource)).length;
  expect({
    failures: failures.slice(0, 1),
    kubelets: restarted.size,
    nodes: countPatches("/nodes/"),
    workloads: countPatches("/daemonsets/"),
    peak,
  }).toEqual({ failures: [], kubelets: count, nodes: count, workloads: count + 1, peak: MAX_TUNNELS });
});

test("verify deletes its namespace after it has inspected the nodes for 20 minutes", async () => {
  const { deployed, deleted } = createCluster(1);
  jest.spyOn(ClusterAccessLookups.prototype, "bundle").mockResolvedValue(bundle);
  const access = await connectWithSecretsBundle(deployed);
  await verifyCluster(access, { seconds: 0, tell: () => {}, cleanUpOnSignal: () => {} });
  expect(deleted).toEqual([expect.stringContaining("/namespaces/")]);
});

describe("the limit on tunnels", () => {
  const visit = async (address: string): Promise<TLSSocket> => await dial(await nodes.reach(address, TALOS_PORT));
  const pause = (): Promise<unknown> => new Promise((resolve) => setTimeout(resolve, 200));

  function skip(seconds: number): void {
    const now = performance.now.bind(performance);
    jest.spyOn(performance, "now").mockImplementation(() => now() + seconds * 1000);
  }

  test("lets 100 simultaneous Talos clients take turns", async () => {
    const node = new MockTalosNode("127.0.0.1", bundle.certs.os, new MockEtcd());
    await node.configure();
    port = node.port;
    const client = await issueClientCertificateAndKey({
      authority: bundle.certs.os,
      commonName: "test",
      organizations: [],
      now: new Date(),
      hours: 1,
    });
    const readVersion = async (address: string) => {
      const endpoint = await nodes.reach(address, TALOS_PORT);
      if (endpoint.host !== "127.0.0.1") throw new Error(`${address} has no tunnel`);
      const talos = TalosClient.configured(endpoint, node.address, bundle.certs.os.crt, client);
      return await withTalosClient(talos, () => talos.version());
    };
    const versions = await Promise.all(listAddresses(100).map(readVersion)).finally(() => node.stop());
    expect([new Set(versions), peak]).toEqual([new Set([node.release]), MAX_TUNNELS]);
  });

  test("keeps the API's tunnel, one with a connection, and one whose caller has yet to connect", async () => {
    await nodes
      .reach("api", 6443)
      .then(dial)
      .then((socket) => socket.destroy());
    const busy = await visit("10.1.0.1");
    skip(3_600);
    await nodes.reach("10.1.0.2", TALOS_PORT);
    for (const address of listAddresses(30)) (await visit(address)).destroy();
    expect(tunnels.slice(0, 3)).toEqual([plan.access.kubernetes.serverName, "10.1.0.1", "10.1.0.2"]);
    busy.write("echo");
    expect(String(await once(busy, "data"))).toBe("echo");
  });

  test("closes the tunnel of a caller that never connects", async () => {
    for (const address of listAddresses(MAX_TUNNELS)) await nodes.reach(address, TALOS_PORT);
    skip(11);
    await visit("10.1.0.1");
    expect(peak).toBe(MAX_TUNNELS);
  });

  test("is exceeded only if no tunnel becomes idle for two minutes, and applies again afterwards", async () => {
    const held = await Promise.all(listAddresses(MAX_TUNNELS).map(visit));
    const waiting = visit("10.1.0.1");
    await pause();
    expect(peak).toBe(MAX_TUNNELS);
    skip(121);
    for (const socket of [await waiting, ...held]) socket.destroy();
    await pause();
    await visit("10.1.0.2");
    expect([peak, tunnels.length]).toEqual([MAX_TUNNELS + 1, MAX_TUNNELS]);
  });

  test("opens no tunnel for a caller that waits when the command ends", async () => {
    const held = await Promise.all(listAddresses(MAX_TUNNELS).map(visit));
    const waiting = visit("10.1.0.1").catch(String);
    await pause();
    for (const socket of held) socket.on("error", () => {});
    await nodes.close();
    expect([await waiting, peak]).toEqual([expect.stringContaining("has no tunnel"), MAX_TUNNELS]);
  });
});
