/** An environment of stand-ins for nodes, AWS and the Kubernetes API, with planned addresses. */
import { randomBytes } from "node:crypto";
import { stringify } from "yaml";
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import type { LogEntry } from "../../operations/log";
import type { CloudOperations, ControlPlaneInstance } from "../../operations/reconcile/cloud";
import type { ReconcileDependencies } from "../../operations/reconcile/session";
import type { CertificateAndKey } from "../../pki/bundle";
import { createSelfSignedCa } from "../../pki/certificate-authority";
import { MockKubernetesApi } from "./kubernetes-mock";
import { MockEtcd, MockTalosNode } from "./talos-mock";

const CLUSTER = "palisade-test";
const ENDPOINT = "https://api.test.palisade.internal:6443";
const MINUTE = 60_000;

export class Environment {
  readonly etcd = new MockEtcd();
  readonly nodes = new Map<string, MockTalosNode>();
  instances: ControlPlaneInstance[] = [];
  readonly secrets = new Map<string, string>();
  readonly objects = new Map<string, string>();
  readonly log: LogEntry[] = [];
  /** Addresses of nodes whose API server is down. */
  readonly withoutApi = new Set<string>();
  readonly #talos: CertificateAndKey;
  readonly #kubernetes: CertificateAndKey;
  readonly #id = randomBytes(32).toString("base64");

  readonly kubernetes: MockKubernetesApi;

  private constructor(talos: CertificateAndKey, kubernetes: CertificateAndKey, api: MockKubernetesApi) {
    this.#talos = talos;
    this.#kubernetes = kubernetes;
    this.kubernetes = api;
  }

  static async make(identities: string): Promise<Environment> {
    const now = new Date();
    const [talos, kubernetes] = await Promise.all([
      createSelfSignedCa({ algorithm: "Ed25519", organization: "talos", now }),
      createSelfSignedCa({ algorithm: "Ed25519", organization: "kubernetes", now }),
    ]);
    const api = await MockKubernetesApi.start(new URL(ENDPOINT).hostname, kubernetes);
    const environment = new Environment(talos, kubernetes, api);
    for (const identity of identities) await environment.launch(identity);
    return environment;
  }

  /** Replaces the instance with this identity. */
  async launch(identity: string, minutesAgo = 0): Promise<MockTalosNode> {
    const address = addressOf(identity);
    const node = this.nodes.get(identity) ?? new MockTalosNode(address, this.#talos, this.etcd);
    this.nodes.set(identity, node);
    this.instances = this.instances.filter((instance) => instance.identity !== identity);
    this.instances.push({
      id: `i-${randomBytes(4).toString("hex")}`,
      identity,
      isRunning: true,
      launched: new Date(Date.now() - minutesAgo * MINUTE),
    });
    this.secrets.set(secretOf(identity), this.configuration());
    node.console = "";
    await node.wait();
    return node;
  }

  node(identity: string): MockTalosNode {
    const node = this.nodes.get(identity);
    if (node === undefined) throw new Error(`no node ${identity}`);
    return node;
  }

  target(identities: string): ClusterTarget {
    return {
      version: 1,
      environment: "test",
      region: "eu-central-1",
      clusterName: CLUSTER,
      endpoint: ENDPOINT,
      controlPlanes: [...identities].map((identity) => ({
        identity,
        name: `${CLUSTER}-control-plane-${identity}`,
        address: addressOf(identity),
        configSecret: secretOf(identity),
      })),
      markerBucket: "backups",
      markerPrefix: "cluster/",
    };
  }

  /** What the function reads of a configuration, in the form of contract 1.13. */
  configuration(change: { readonly clusterName?: string; readonly id?: string } = {}): string {
    const pair = ({ crt, key }: CertificateAndKey) => ({ crt: base64(crt), key: base64(key) });
    return stringify({
      version: "v1alpha1",
      machine: { type: "controlplane", ca: pair(this.#talos) },
      cluster: {
        id: this.#id,
        clusterName: CLUSTER,
        controlPlane: { endpoint: ENDPOINT },
        ca: pair(this.#kubernetes),
        ...change,
      },
    });
  }

  get dependencies(): ReconcileDependencies {
    return {
      cloud: this.#cloud,
      reach: async (address, port) => {
        const node = [...this.nodes.values()].find((candidate) => candidate.address === address);
        const api = this.withoutApi.has(address) ? undefined : this.kubernetes;
        // Port 9 is closed.
        return { host: "127.0.0.1", port: (port === 6443 ? api : node)?.port ?? 9 };
      },
      log: (entry) => void this.log.push(entry),
      pause: 20,
    };
  }

  /** Completed steps in order, such as "configure a". */
  get done(): readonly string[] {
    return this.log
      .filter(({ what }) => what === "done")
      .map(({ step, node }) => [step, node].filter(Boolean).join(" "));
  }

  /** Stops the servers. Rejects if a node has denied a request, because Palisade must not raise its own alarm. */
  async stop(): Promise<void> {
    await Promise.all([this.kubernetes, ...this.nodes.values()].map((server) => server.stop()));
    const denied = [...this.nodes.values()].flatMap((node) => node.denied);
    if (denied.length > 0) throw new Error(`these requests would raise alert-talos-api: ${denied.join(", ")}`);
  }

  readonly #cloud: CloudOperations = {
    targets: { list: async () => [], register: async () => {}, deregister: async () => {} },
    backUp: async () => {},
    instances: async () => this.instances,
    claimedVolumes: async () => [],
    workers: async () => [],
    admit: async () => {
      throw new Error("there are no workers");
    },
    finishTermination: async () => {
      throw new Error("there are no workers");
    },
    console: async ({ identity }) => this.node(identity).console,
    secret: async (arn) => this.secrets.get(arn) ?? "",
    record: async (key) => this.objects.get(key),
    createRecord: async (key, text) => {
      if (this.objects.has(key)) return false;
      this.objects.set(key, text);
      return true;
    },
  };
}

export function addressOf(identity: string): string {
  return `10.20.16.${identity.charCodeAt(0) - 87}`;
}

function secretOf(identity: string): string {
  return `arn:aws:secretsmanager:eu-central-1:111122223333:secret:/palisade/test/machine-config-${identity}-AbCdEf`;
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
