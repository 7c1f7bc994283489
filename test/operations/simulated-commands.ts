/** Runs the real decisions and procedures on a SimulatedCluster. The test file has the mocks that lead them there. */
import type { ClusterStatus } from "../../model/control-plane/cluster-target";
import { NoBackupError } from "../../operations/backup/source";
import { hasQuorumWithoutNode } from "../../operations/incidents/isolate";
import { planRebuild, type RebuildOperations } from "../../operations/incidents/rebuild";
import type { RebuildProgress } from "../../operations/incidents/rebuild-progress";
import type { RebuildOptions, RestorableSnapshot } from "../../operations/incidents/rebuild-source";
import { toClusterStatus } from "../../operations/reconcile/cluster-status";
import { decideNextActions, type ReconcileAction } from "../../operations/reconcile/decision";
import { runAutomaticHealing } from "../../operations/reconcile/healing";
import { pauseHealing } from "../../operations/reconcile/healing-journal";
import { observeControlPlane } from "../../operations/reconcile/observe";
import { findPersistentControlPlaneError } from "../../operations/reconcile/persistent-problems";
import { observeControlPlaneReadiness } from "../../operations/reconcile/readiness";
import { prepareInstanceDeletion, removeNodeFromEtcd } from "../../operations/reconcile/removal";
import { healWorkers } from "../../operations/reconcile/worker-healing";
import type { RunningEnvironment } from "../../operations/running-environment";
import { MINUTE, type OnEffect, sleep } from "./simulated-clock";
import { isReachable, NO_SCHEDULER, type SimulatedCluster, type SimulatedNode, type Writes } from "./simulated-cluster";
import { createSession, type SimulatedSession } from "./simulated-session";
import { SimulatedStack, type StackFile } from "./simulated-stack";
import { SimulatedWorkers } from "./simulated-workers";

type Copy = RestorableSnapshot & { readonly writes: Writes };

export class SimulatedCommands {
  isBucketDown = false;
  readonly stack: SimulatedStack;
  readonly workers: SimulatedWorkers;
  readonly #cluster: SimulatedCluster;
  readonly #hasBackups: boolean;
  /** Newest first. Only backups have a time. */
  readonly #stored: Copy[] = [];
  readonly #journal = new Map<string, string>();
  #pausedUntil = 0;
  #progress: RebuildProgress | undefined;
  /** The newest write when a rebuild last saved a member. */
  #savedAt = -1;
  #copies = 0;

  constructor(cluster: SimulatedCluster, hasBackups: boolean) {
    this.#cluster = cluster;
    this.#hasBackups = hasBackups;
    this.stack = new SimulatedStack(cluster);
    this.workers = new SimulatedWorkers(cluster);
  }

  async backUp(onEffect: OnEffect, survivor?: SimulatedNode): Promise<string> {
    const copy = await this.#copy(onEffect, survivor);
    if (!this.#hasBackups || this.isBucketDown) throw new Error("no bucket");
    return await this.#store(onEffect, { ...copy, taken: new Date() });
  }

  /** Without rounds it only looks. */
  async reconcile(onEffect: OnEffect, rounds = 5, scaleDown = false): Promise<ClusterStatus> {
    for (let round = 0; ; round++) {
      const session = this.#open("reconcile", onEffect);
      const seen = await observeControlPlaneReadiness(session);
      const actions = round < rounds ? decideNextActions(seen, scaleDown) : [];
      this.#cluster.require(scaleDown || actions.every((one) => one.do !== "leave"), "a live member left without up");
      if (actions.length === 0) return toClusterStatus(seen, findPersistentControlPlaneError(seen, "test"));
      await onEffect("fast");
      // A step that fails is tried again, and a kill shows at the next effect.
      for (const action of actions) await this.#take(action, session).catch(rethrowCrash);
    }
  }

  up(onEffect: OnEffect, file: StackFile, replaced?: SimulatedNode): Promise<void> {
    const release = ({ identity }: SimulatedNode): Promise<void> => {
      const session = this.#open("up", onEffect);
      return prepareInstanceDeletion(identity, session.target, session);
    };
    let last = "";
    const invoke = async (input: string): Promise<string> => {
      const { request, minutes, scaleDown } = JSON.parse(input);
      if (request === "pause") await this.pause(onEffect, minutes);
      // Longer than a real call, so that a wait takes few of them.
      if (request === "reconcile" && last === "reconcile") await sleep(5 * MINUTE);
      last = request;
      // A pause is part of the moment between a turn's last check and the stop of its node.
      const effect: OnEffect = request === "pause" ? () => onEffect("fast") : onEffect;
      const status = await this.reconcile(effect, request === "reconcile" ? 5 : 0, scaleDown);
      return JSON.stringify({ ...status, guardsMembers: true });
    };
    return this.stack.up(file, { onEffect, invoke, release }, replaced);
  }

  async pause(onEffect: OnEffect, minutes: number): Promise<void> {
    await pauseHealing(this.#open("pause", onEffect), "test", minutes);
    this.#pausedUntil = Math.max(this.#pausedUntil, Date.now() + minutes * MINUTE);
  }

  /** Half an hour of scheduled checks. */
  async heal(onEffect: OnEffect): Promise<void> {
    const cluster = this.#cluster;
    const repair = (action: "start" | "reboot") => async (id: string) => {
      await onEffect("fast");
      const node = cluster.nodes.find(({ instance }) => instance.id === id);
      // EC2 starts only a stopped instance, and reboots only a running one.
      if (node === undefined || (node.power === "stopped") !== (action === "start")) return;
      cluster.require(!cluster.servers.includes(node), `heal restarted ${node.identity}, which serves`);
      cluster.require(!node.isIsolated, "heal restarted evidence");
      cluster.require(Date.now() >= this.#pausedUntil, "heal acted during a pause");
      cluster.require(!cluster.isRebuilding, "heal acted during a rebuild");
      cluster.require(cluster.voters.length > 0, "heal acted without a quorum");
      cluster.reached.add(action);
      cluster.restart(node);
    };
    for (let check = 0; check < 5; check++) {
      if (check > 0) await sleep(6 * MINUTE);
      const session = this.#open("heal", onEffect);
      await runAutomaticHealing(session.target, session, { start: repair("start"), reboot: repair("reboot") });
    }
  }

  /** An hour of scheduled checks of the workers. */
  async healWorkers(onEffect: OnEffect): Promise<void> {
    const { workers } = this;
    const cluster = this.#cluster;
    for (let check = 0; check < 12; check++) {
      if (check > 0) await sleep(5 * MINUTE);
      const { planned } = cluster;
      const markUnhealthy = async (id: string): Promise<void> => {
        await onEffect("fast");
        const isWhole = planned.every((node) => cluster.servers.includes(node) && node.running !== NO_SCHEDULER);
        cluster.require(isWhole, "heal replaced a worker while the control plane was unhealthy");
        cluster.require(Date.now() >= this.#pausedUntil, "heal replaced a worker during a pause");
        cluster.require(!cluster.isRebuilding, "heal replaced a worker during a rebuild");
        workers.replace(id);
      };
      const session = this.#open("heal", onEffect);
      // The lists are copies, so that they can become outdated.
      Object.assign(session.cloud, { workers: async () => workers.listInstances().map((worker) => ({ ...worker })) });
      Object.assign(session, { readyKubernetes: async () => ({ nodes: workers.listNodes() }) });
      await healWorkers({ ...session.target, autoHealPools: ["general"] }, session, {
        list: async () => workers.listGroups(),
        readRefresh: async () => ({ status: workers.isRefreshing ? "InProgress" : "Successful", startedAt: 0 }),
        markUnhealthy,
      });
    }
  }

  /** For a node that is isolated already, this is `isolate --end`. */
  async isolate(onEffect: OnEffect, node: SimulatedNode, loseQuorum: boolean): Promise<void> {
    const cluster = this.#cluster;
    if (node.isIsolated && node.power !== "absent") {
      cluster.copies.push(node.writes);
      cluster.destroyDisk(node, "isolate --end");
      Object.assign(node, { power: "absent", isIsolated: false });
      return;
    }
    const session = async () => this.#open("isolate", onEffect, false);
    // The second view, at the same moment as the first.
    const invoke = async () => toClusterStatus(await observeControlPlane(this.#open("isolate", async () => {})));
    const deployed = { plan: { reconcile: {} }, session, invoke } as unknown as RunningEnvironment;
    const keepsQuorum = await hasQuorumWithoutNode(deployed, node as never);
    if (node.power === "absent" || (!keepsQuorum && !loseQuorum)) return;
    node.isIsolated = true;
    cluster.reached.add("isolate");
    cluster.require(loseQuorum || cluster.voters.length > 0, "isolate took the quorum away");
    await onEffect("slow");
    if (keepsQuorum && node.memberId !== undefined) cluster.removeMember(node.memberId);
  }

  async rebuild(onEffect: OnEffect, options: RebuildOptions): Promise<void> {
    const { steps } = await planRebuild(this.#createRebuildEffects(options, onEffect), options);
    for (const { run } of steps) await run(() => {});
  }

  #open(by: string, onEffect: OnEffect, isFunction = true): SimulatedSession {
    const backUp = this.#hasBackups ? () => this.backUp(onEffect) : undefined;
    return createSession(this.#cluster, { by, onEffect, isFunction, journal: this.#journal, backUp });
  }

  async #take(action: ReconcileAction, session: SimulatedSession): Promise<void> {
    const cluster = this.#cluster;
    if (action.do === "configure") cluster.configure(cluster.find(action.node.target.identity));
    if (action.do === "remove-member") cluster.evict(action.member.id, "reconcile");
    if (action.do === "leave") await removeNodeFromEtcd(session, action.extra);
    if (action.do === "bootstrap") {
      cluster.require(cluster.members.length === 0, "reconcile started an empty etcd");
      cluster.addMember(cluster.find(action.node.target.identity), []);
    }
  }

  #createRebuildEffects({ discardUnsaved, replaceRunning }: RebuildOptions, onEffect: OnEffect): RebuildOperations {
    const cluster = this.#cluster;
    const begun = cluster.lastWrite;
    let uploaded: Writes = [];
    const markSaved = (id: string): string => {
      this.#savedAt = cluster.lastWrite;
      return id;
    };
    const load: RebuildOperations["load"] = async (wanted, since) => {
      const found = this.#stored.find(
        ({ id, taken }) => id === wanted || (taken && (wanted === undefined || (since && taken > since))),
      );
      if (found === undefined) throw new NoBackupError("no backup");
      return found;
    };
    return {
      environment: "prod",
      hasBackups: this.#hasBackups,
      log: () => {},
      observe: () => observeControlPlane(this.#open("rebuild", onEffect, false)),
      readProgress: async () => this.#progress,
      recordProgress: async (stage, backup) => {
        await onEffect("fast");
        this.#progress = { at: new Date(), stage, backup };
        cluster.isRebuilding = true;
      },
      clearProgress: async () => {
        await onEffect("fast");
        this.#progress = undefined;
        cluster.isRebuilding = false;
      },
      load,
      describeNewest: load,
      moveDns: async () => {},
      takeBackup: async (node) => markSaved(await this.backUp(onEffect, node && cluster.find(node.target.identity))),
      verifyNewBackup: async (id) => void (await load(id)),
      copyData: async ({ target }) => this.#copy(onEffect, cluster.find(target.identity)),
      keep: async (copy) => markSaved(await this.#store(onEffect, copy as Copy)),
      readStamp: async ({ target }) => {
        const { memberId, writes } = cluster.find(target.identity);
        return memberId && `${memberId} ${writes}`;
      },
      ensureMarker: () => onEffect("slow"),
      wipe: async (instance) => {
        await onEffect("fast");
        const node = cluster.nodes.find((one) => one.instance.id === instance && one.power !== "absent");
        if (node === undefined) throw new Error("the instance is gone");
        cluster.reached.add("wipe");
        cluster.require(!node.isIsolated, "rebuild destroyed evidence");
        // The plan that the user confirms gives up what had not reached the saved member. EC2 keeps that disk.
        const isGivenUp = !isReachable(node) && this.#savedAt >= begun;
        cluster.destroyDisk(
          node,
          "rebuild",
          (write) => discardUnsaved ?? (isGivenUp || (replaceRunning === true && write > begun)),
        );
        node.power = "on";
      },
      upload: async (snapshot) => {
        await onEffect("slow");
        const node = cluster.nodes.find((one) => isReachable(one) && one.memberId === undefined);
        if (node === undefined) throw new Error("no empty node");
        cluster.configure(node);
        uploaded = (snapshot as Copy).writes;
        return node.address;
      },
      bootstrap: async (address) => {
        await onEffect("fast");
        cluster.members = [];
        cluster.addMember(cluster.find(address), uploaded);
      },
      joinOthers: () => this.reconcile(onEffect).then(() => {}),
      restartClients: async () => [],
      repairVolumes: async () => [],
      proveWrite: () => onEffect("slow"),
      awaitApiServers: async () => {},
    };
  }

  async #copy(onEffect: OnEffect, from: SimulatedNode | undefined): Promise<Copy> {
    await onEffect("slow");
    this.#cluster.settle();
    const node = from ?? this.#cluster.voters[0];
    if (node === undefined || !isReachable(node)) throw new Error("no member answers");
    return { id: `copy-${++this.#copies}`, writes: node.writes, raftIndex: node.writes.length } as Copy;
  }

  async #store(onEffect: OnEffect, copy: Copy): Promise<string> {
    await onEffect("slow");
    this.#stored.unshift(copy);
    this.#cluster.copies.push(copy.writes);
    return copy.id;
  }
}

/** A command may be rejected or fail, but not crash. */
export function rethrowCrash(error: unknown): void {
  if (String(error).includes("TypeError")) throw error;
}
