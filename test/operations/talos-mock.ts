/**
 * Mocks of control plane nodes and their etcd, which answer over real TLS as the Talos version in `release` does.
 *
 * The answers about etcd were recorded on nodes with v1.14.9 and v1.15.0. The error texts come from the sources of those
 * releases: v1alpha1_server.go, resources/access.go, and the packages controllers/etcd and internal/pkg/etcd.
 */
import { X509Certificate } from "node:crypto";
import {
  Server,
  ServerCredentials,
  type ServerReadableStream,
  type ServerUnaryCall,
  type sendUnaryData,
  status,
} from "@grpc/grpc-js";
import { getMinorVersion } from "../../config/minor-version";
import {
  type EtcdMember,
  getProtobufMessageTypes,
  getTalosGrpcMethod,
  type TalosRequestAndResponseByMethod,
} from "../../operations/talos/machine-service";
import { computeTalosCertFingerprint } from "../../operations/talos/peer";
import type { CertificateAndKey } from "../../pki/bundle";
import { issueTestServerCertificate } from "../support/operations/certificates";

const MEMBERSHIP_TYPE = "EtcdMembershipStatuses.etcd.talos.dev";
const SNAPSHOT_PATH = "/var/lib/etcd.snapshot";
/** A call that needs the node's own etcd member waits for it until the caller's deadline. The mock doesn't wait. */
const NO_ETCD = { code: status.DEADLINE_EXCEEDED, details: "context deadline exceeded" };
const HAS_DATA = { code: status.ALREADY_EXISTS, details: "etcd data directory is not empty" };

/** The resource EtcdMembershipStatus, which Talos has from 1.15 on. */
interface Membership {
  readonly phase: "preparing" | "joining" | "learner" | "member" | "leaving" | "left";
  readonly memberID?: string;
  readonly error?: string;
}

/** The etcd members of one cluster. Their IDs are too large for a JavaScript number. */
export class MockEtcd {
  members: EtcdMember[] = [];
  #next = 17_000_000_000_000_000_001n;

  add(address: string, isLearner: boolean): EtcdMember {
    const member = {
      id: String(this.#next),
      hostname: `ip-${address}`,
      peerUrls: [`https://${address}:2380`],
      isLearner,
    };
    this.#next += 2n;
    this.members = [...this.members, member];
    return member;
  }

  remove(id: string): boolean {
    const before = this.members.length;
    this.members = this.members.filter((member) => member.id !== id);
    return this.members.length < before;
  }

  promote(id: string): void {
    this.members = this.members.map((member) => (member.id === id ? { ...member, isLearner: false } : member));
  }
}

export class MockTalosNode {
  readonly address: string;
  /** Names of the calls that reached the node. */
  readonly calls: string[] = [];
  readonly configurations: string[] = [];
  /** What it has written to its console. */
  console = "";
  /** Errors for the next call, by name. */
  readonly failures = new Map<string, { readonly code: status; readonly details: string }>();
  member: EtcdMember | undefined;
  /**
   * States of Talos' services. That of etcd applies while the node is no member. Until a test sets it, it is "Preparing"
   * before Talos 1.15, and not listed from then on. Null stands for a service that isn't listed.
   */
  readonly services: { cri: string; etcd?: string | null } = { cri: "Running" };
  /** The membership status while the node is no member. Null stands for a resource that doesn't exist yet. */
  membership: Membership | null = { phase: "joining" };
  /** The requests that the node has denied. Each would raise alert-talos-api. */
  readonly denied: string[] = [];
  /** How long Talos 1.15 takes to act on a Bootstrap call, which is up to 15 seconds on a real node. */
  bootstrapMilliseconds = 150;
  /** The uploaded snapshot. */
  snapshot: Buffer | undefined;
  /** The snapshot from which etcd was started. */
  restored: Buffer | undefined;
  dbSize = 0;
  diskPercent = 0;
  quota: number | undefined;
  etcdErrors: readonly string[] = [];
  port = 0;
  release = "v1.14.1";
  readonly #authority: CertificateAndKey;
  readonly #etcd: MockEtcd;
  #server: Server | undefined;
  #isConfigured = false;
  #bootstrapTimer: NodeJS.Timeout | undefined;

  constructor(address: string, authority: CertificateAndKey, etcd: MockEtcd) {
    this.address = address;
    this.#authority = authority;
    this.#etcd = etcd;
  }

  /** Starts a new instance, which waits for its configuration. */
  async wait(): Promise<void> {
    this.#isConfigured = false;
    this.member = undefined;
    this.membership = { phase: "joining" };
    delete this.services.etcd;
    this.snapshot = undefined;
    const certificate = await issueTestServerCertificate(this.address);
    const fingerprint = computeTalosCertFingerprint(new X509Certificate(certificate.crt));
    this.console += `[talos] server certificate issued {"component": "controller-runtime", "fingerprint": "${fingerprint}"}\n`;
    await this.#serve(certificate);
  }

  /** Gets the cluster's certificate, and joins the cluster if it exists. */
  async configure(): Promise<void> {
    this.#isConfigured = true;
    await this.#serve(await issueTestServerCertificate(this.address, this.#authority));
    this.join();
  }

  join(): void {
    if (this.member !== undefined || this.#etcd.members.length === 0) return;
    if (this.membership?.phase !== "joining") return;
    if (this.#etcd.members.some(({ isLearner }) => isLearner)) return;
    this.member = this.#etcd.add(this.address, true);
  }

  async stop(): Promise<void> {
    clearTimeout(this.#bootstrapTimer);
    this.#server?.forceShutdown();
    this.#server = undefined;
  }

  async #serve({ crt, key }: CertificateAndKey): Promise<void> {
    await this.stop();
    const server = new Server();
    const pair = [{ cert_chain: Buffer.from(crt), private_key: Buffer.from(key) }];
    const authority = this.#isConfigured ? Buffer.from(this.#authority.crt) : null;
    server.addService(
      Object.fromEntries(
        [...CALLS, "EtcdRecover" as const].map((name) => {
          const { path } = getTalosGrpcMethod(name);
          const raw = (bytes: Buffer) => bytes;
          const definition = { path, requestStream: name === "EtcdRecover", responseStream: false } as const;
          return [
            name,
            {
              ...definition,
              requestSerialize: raw,
              requestDeserialize: raw,
              responseSerialize: raw,
              responseDeserialize: raw,
            },
          ];
        }),
      ),
      { ...Object.fromEntries(CALLS.map((name) => [name, this.#handler(name)])), EtcdRecover: this.#receiveSnapshot },
    );
    this.port = await new Promise((resolve, reject) => {
      const credentials = ServerCredentials.createSsl(authority, pair, this.#isConfigured);
      server.bindAsync("127.0.0.1:0", credentials, (error, port) => (error === null ? resolve(port) : reject(error)));
    });
    // Two calls may have configured the node at the same time.
    this.#server?.forceShutdown();
    this.#server = server;
  }

  readonly #receiveSnapshot = (call: ServerReadableStream<Buffer, Buffer>, callback: sendUnaryData<Buffer>): void => {
    const { request } = getProtobufMessageTypes("EtcdRecover");
    const chunks: Buffer[] = [];
    this.calls.push("EtcdRecover");
    call.on("data", (message: Buffer) => chunks.push(request.toObject(request.decode(message))["bytes"]));
    call.on("end", () => {
      this.snapshot = Buffer.concat(chunks);
      callback(null, Buffer.alloc(0));
    });
  };

  get #hasMembershipStatus(): boolean {
    return getMinorVersion(this.release) >= 15;
  }

  #listServices(): object {
    const { cri, etcd = this.#hasMembershipStatus ? null : "Preparing" } = this.services;
    const running = ["apid", "containerd", "kubelet", "machined", "trustd"].map((id) => ({ id, state: "Running" }));
    const state = this.member === undefined ? etcd : "Running";
    const services = [...running, { id: "cri", state: cri }, ...(state === null ? [] : [{ id: "etcd", state }])];
    return { messages: [{ services }] };
  }

  #readMembership(isVoting: boolean): object {
    if (!this.#hasMembershipStatus) {
      this.denied.push(`Get ${MEMBERSHIP_TYPE}`);
      return { code: status.PERMISSION_DENIED, details: `resource type "${MEMBERSHIP_TYPE}" is not supported` };
    }
    const spec =
      this.member === undefined
        ? this.membership
        : { phase: isVoting ? "member" : "learner", memberID: BigInt(this.member.id).toString(16) };
    if (spec !== null) return { resource: { spec: { yamlSpec: JSON.stringify(spec) } } };
    return { code: status.NOT_FOUND, details: `resource ${MEMBERSHIP_TYPE}(etcd/etcd@undefined) doesn't exist` };
  }

  #bootstrap(isRestore: boolean): object {
    if (this.member !== undefined) return HAS_DATA;
    const start = (): void => {
      this.restored = isRestore ? this.snapshot : undefined;
      this.member = this.#etcd.add(this.address, false);
    };
    if (!this.#hasMembershipStatus) {
      start();
      return {};
    }
    const { phase, memberID } = this.membership ?? { phase: "preparing" };
    if (phase === "preparing") return { code: status.FAILED_PRECONDITION, details: "etcd is not ready yet" };
    if (phase === "leaving" || phase === "left") {
      const details = "etcd member left the cluster, the machine should be rebooted to join the cluster back";
      return { code: status.FAILED_PRECONDITION, details };
    }
    if (phase !== "joining" || memberID !== undefined) return HAS_DATA;
    // The call only records a request, which replaces an earlier one. It succeeds even if the restore will fail.
    clearTimeout(this.#bootstrapTimer);
    this.#bootstrapTimer = setTimeout(() => {
      if (!isRestore || this.snapshot !== undefined) return start();
      const error = `failed to recover etcd from the snapshot: error verifying snapshot: stat ${SNAPSHOT_PATH}: no such file or directory`;
      this.membership = { phase: "joining", error };
    }, this.bootstrapMilliseconds);
    return {};
  }

  #handler(name: (typeof CALLS)[number]) {
    return (call: ServerUnaryCall<Buffer, Buffer>, callback: sendUnaryData<Buffer>): void => {
      this.calls.push(name);
      const { request, response } = getProtobufMessageTypes(name);
      const answer =
        this.failures.get(name) ??
        this.#answer(name, request.toObject(request.decode(call.request), { longs: String }));
      if ("code" in answer) callback(answer as { code: status; details: string });
      else callback(null, Buffer.from(response.encode(response.fromObject(answer)).finish()));
    };
  }

  #answer(name: (typeof CALLS)[number], request: Readonly<Record<string, unknown>>): object {
    const isVoting = this.#etcd.members.some(({ id, isLearner }) => id === this.member?.id && !isLearner);
    switch (name) {
      case "ApplyConfiguration":
        this.configurations.push(String(request["data"]));
        // It answers first, and gets its new certificate a moment later.
        setTimeout(() => void this.configure(), 20);
        return {};
      case "ServiceList":
        this.join();
        return this.#listServices();
      case "Bootstrap":
        return this.#bootstrap(request["recoverEtcd"] === true);
      case "Read":
        if (this.member !== undefined) return { bytes: Buffer.from(this.member.id) };
        return { code: status.NOT_FOUND, details: `stat ${request["path"]}: no such file or directory` };
      case "EtcdStatus": {
        if (this.member === undefined) return NO_ETCD;
        const { id: memberId } = this.member;
        // A learner becomes a voter after the first question about it.
        if (!isVoting) setTimeout(() => this.#etcd.promote(memberId), 1);
        return {
          messages: [
            {
              memberStatus: {
                memberId,
                leader: "1",
                isLearner: !isVoting,
                dbSize: this.dbSize,
                errors: this.etcdErrors,
              },
            },
          ],
        };
      }
      case "Get": {
        if (request["type"] === MEMBERSHIP_TYPE) return this.#readMembership(isVoting);
        const extraArgs = this.quota === undefined ? {} : { "quota-backend-bytes": { values: [String(this.quota)] } };
        return { resource: { spec: { yamlSpec: JSON.stringify({ extraArgs }) } } };
      }
      case "Mounts": {
        const root = { mountedOn: "/", size: 100, available: 0 };
        return { messages: [{ stats: [root, { mountedOn: "/var", size: 100, available: 100 - this.diskPercent }] }] };
      }
      case "List":
        return { resource: { spec: { yamlSpec: "[]" } } };
      case "Version":
        return { messages: [{ version: { tag: this.release } }] };
      case "EtcdMemberList":
        return this.member === undefined ? NO_ETCD : { messages: [{ members: this.#etcd.members }] };
      case "EtcdRemoveMemberByID":
        return this.#etcd.remove(String(request["memberId"]))
          ? {}
          : { code: status.NOT_FOUND, details: "member not found" };
      case "EtcdDefragment":
      case "EtcdForfeitLeadership":
      case "ServiceRestart":
        return {};
      case "EtcdLeaveCluster":
        this.#etcd.remove(this.member?.id ?? "");
        this.member = undefined;
        this.services.etcd = "Finished";
        this.membership = { phase: "left" };
        return {};
    }
  }
}

const CALLS = [
  "ApplyConfiguration",
  "Bootstrap",
  "EtcdDefragment",
  "EtcdForfeitLeadership",
  "EtcdLeaveCluster",
  "EtcdMemberList",
  "EtcdRemoveMemberByID",
  "EtcdStatus",
  "Get",
  "Mounts",
  "List",
  "Read",
  "ServiceList",
  "ServiceRestart",
  "Version",
] as const satisfies readonly (keyof TalosRequestAndResponseByMethod)[];
