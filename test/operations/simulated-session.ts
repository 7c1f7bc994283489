/** AWS, Talos and Kubernetes as one command sees them on a SimulatedCluster. The real `observe` runs on top of this. */
import type { ClusterTarget } from "../../model/control-plane/cluster-target";
import type { ClusterSession, ReconcileDependencies } from "../../operations/reconcile/session";
import type { OnEffect } from "./simulated-clock";
import { isReachable, NO_SCHEDULER, type SimulatedCluster, type SimulatedNode } from "./simulated-cluster";

/** Longer than an observation takes. */
const DRAIN_MILLISECONDS = 11_000;

/** What the test's mock of operations/kubernetes/api.ts reads. */
export interface SimulatedApi {
  readonly release: string | undefined;
  readonly leases: readonly object[];
  readonly pods: readonly object[];
  readonly isNodeReady: boolean;
}

export interface SessionOptions {
  /** The command, for messages. */
  readonly by: string;
  readonly onEffect: OnEffect;
  /** False for a command on a workstation, which has its own path to the nodes. */
  readonly isFunction: boolean;
  readonly journal: Map<string, string>;
  readonly backUp: (() => Promise<string>) | undefined;
}

/** A session is its own dependencies, and the test's mock of `Session.open` returns those. */
export type SimulatedSession = ClusterSession & ReconcileDependencies;

export function createSession(cluster: SimulatedCluster, options: SessionOptions): SimulatedSession {
  const { by, onEffect, isFunction, journal, backUp } = options;
  const controlPlanes = cluster.planned.map(({ identity, address }) => ({ identity, address }));
  const target = { controlPlanes, autoHeal: true, markerPrefix: "", ...(backUp && { backupFunction: "backup" }) };
  const answers = (node: SimulatedNode): boolean => isReachable(node) && !(isFunction && node.isHidden);
  /** When each target that was deregistered has no connections left. */
  const drained = new Map<string, number>();
  const isDrained = (address: string): boolean => Date.now() >= (drained.get(address) ?? Infinity);
  let isBackedUp = backUp === undefined;

  const prepareRemoval = async ({ address }: SimulatedNode): Promise<void> => {
    await onEffect("fast");
    cluster.require(isBackedUp, `${by} removed a member without a backup`);
    cluster.require(drained.has(address), `${by} removed a member that is in the load balancer`);
    cluster.require(cluster.voters.length > 0, `${by} tried to remove a member without a quorum`);
  };
  const createTalos = (node: SimulatedNode) => ({
    version: async () => "v1.14.1",
    services: async () => [{ id: "etcd", state: node.etcd === "joining" ? "Preparing" : "Running" }],
    etcdMembers: async () => cluster.members,
    etcdStatus: async () => {
      if (node.etcd !== "serving") throw new Error("etcd does not answer");
      const sizes = { dbSize: "0", dbSizeInUse: "0", raftAppliedIndex: `${node.writes.length}` };
      const leader = cluster.namesLeader(node) ? "1" : "0";
      return { ...sizes, memberId: node.memberId, leader, isLearner: false, errors: [] };
    },
    resource: async () => ({}),
    forfeitEtcdLeadership: () => onEffect("fast"),
    removeEtcdMember: async (id: string) => {
      await prepareRemoval(cluster.find(cluster.members.find((member) => member.id === id)?.hostname ?? id));
      cluster.evict(id, by);
    },
    leaveEtcd: async () => {
      await prepareRemoval(node);
      cluster.require(isDrained(node.address), `${by} stopped a member whose API server has connections`);
      cluster.requireSpare(node, by);
      cluster.removeMember(node.memberId);
      cluster.destroyDisk(node, by);
      cluster.reached.add(`leave in ${by}`);
      node.etcd = "left";
    },
  });
  const cloud = {
    instances: async () => {
      await onEffect("slow");
      cluster.settle();
      return cluster.listInstances(isFunction);
    },
    record: async (key: string) => journal.get(key),
    createRecord: async (key: string, text: string) => !journal.has(key) && Boolean(journal.set(key, text)),
    backUp: async () => {
      await backUp?.();
      isBackedUp = true;
    },
    targets: {
      list: async () => {
        const targets = cluster.nodes.filter(({ address }) => !isDrained(address));
        const states = targets.map(({ address }) => [address, drained.has(address) ? "draining" : "initial"]);
        return [{ states: Object.fromEntries(states) }];
      },
      deregister: async (_: string, address: string) => {
        await onEffect("slow");
        drained.set(address, Date.now() + DRAIN_MILLISECONDS);
      },
    },
  };
  const session = {
    target: target as unknown as ClusterTarget,
    cloud,
    authority: "AB",
    keys: {},
    keyDigests: {},
    records: { hadMembers: async () => cluster.members.length > 0, newest: async () => undefined },
    // Healing and removals turn every error into a line of the log.
    log: ({ reason = "" }: { reason?: string }) => cluster.require(!/not a function|undefined/.test(reason), reason),
    talosPeer: async (address: string) => {
      const node = cluster.find(address);
      return answers(node) ? { isOfCluster: node.etcd !== "unconfigured" } : undefined;
    },
    withTalos: async (address: string, use: (talos: object) => unknown) => {
      const node = cluster.find(address);
      if (!answers(node)) throw new Error("Talos does not answer");
      return await use(createTalos(node));
    },
    readyKubernetes: async () => ({}),
    kubernetes: async (address: string): Promise<SimulatedApi> => {
      const node = cluster.find(address);
      return {
        release: cluster.servers.includes(node) ? `v${node.running}` : undefined,
        isNodeReady: node.instance.launched.getTime() < cluster.cniBrokenSince,
        get pods() {
          // A backup from another region brings the pods of a Node whose name differs only in its domain.
          const restored = {
            ...node,
            identity: `${node.identity}.lost-region`,
            running: "",
            instance: { ...node.instance, launched: new Date(-1) },
          };
          const names = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
          return [restored, node].flatMap((one) => names.map((name) => createPod(name, one)));
        },
        get leases() {
          return cluster.nodes.map(({ identity, renewed }) => ({
            metadata: { labels: { "kubernetes.io/hostname": identity } },
            spec: { renewTime: renewed },
          }));
        },
      };
    },
  };
  return session as unknown as SimulatedSession;
}

/** Every probe sees a crash loop at its best moment. */
function createPod(name: string, { identity, instance, running }: SimulatedNode): object {
  const crashes = name === "kube-scheduler" && running === NO_SCHEDULER;
  const startedAt = (crashes ? new Date() : instance.launched).toISOString();
  return {
    metadata: { name: `${name}-${identity}.internal` },
    spec: { nodeName: `${identity}.internal` },
    status: {
      containerStatuses: [
        { started: true, ready: true, restartCount: Number(crashes), state: { running: { startedAt } } },
      ],
    },
  };
}
