/** A model of instances, disks and etcd that knows where each acknowledged write is stored. It decides nothing. */
import type { NodeObservation, Observation } from "../../operations/reconcile/observation";
import type { EtcdMember } from "../../operations/talos/machine-service";

export type Writes = readonly number[];

export interface SimulatedNode {
  readonly identity: string;
  readonly address: string;
  instance: string;
  /** `broken`: hung, and a reboot doesn't help. */
  power: "on" | "hung" | "broken" | "stopped" | "absent";
  isIsolated: boolean;
  /** `restarted`: etcd answers only once it has had a quorum again. `left`: it is stopped until a reboot. */
  etcd: "unconfigured" | "joining" | "serving" | "restarted" | "left";
  memberId: string | undefined;
  writes: Writes;
}

export class SimulatedCluster {
  readonly nodes: readonly SimulatedNode[];
  /** The first so many nodes are in the plan. */
  planned: number;
  members: readonly EtcdMember[] = [];
  /** Backups, files and forensic snapshots. */
  readonly copies: Writes[] = [];
  readonly violations: string[] = [];
  now = new Date("2030-01-01");
  /** The number of the newest acknowledged write. */
  lastWrite = 0;
  #ids = 0;

  constructor(count: number) {
    this.planned = count;
    this.nodes = [..."abcde".slice(0, count)].map((identity, index) => ({
      identity,
      address: `127.0.0.${index + 1}`,
      instance: `i-${identity}`,
      power: "on",
      isIsolated: false,
      etcd: "joining",
      memberId: undefined,
      writes: [],
    }));
    for (const node of this.nodes) this.addMember(node, []);
  }

  find(name: string): SimulatedNode {
    const node = this.nodes.find(({ identity, address, instance }) => [identity, address, instance].includes(name));
    if (node === undefined) throw new TypeError(`no node ${name}`);
    return node;
  }

  /** Empty without a quorum. */
  get voters(): readonly SimulatedNode[] {
    const live = this.nodes.filter((node) => isReachable(node) && this.members.some(({ id }) => id === node.memberId));
    return live.length > this.members.length / 2 ? live : [];
  }

  /** With a quorum, members catch up and configured nodes join. */
  settle(): void {
    const [leader] = this.voters.toSorted((a, b) => b.writes.length - a.writes.length);
    if (leader === undefined) return;
    for (const node of this.voters) Object.assign(node, { writes: leader.writes, etcd: "serving" });
    for (const node of this.nodes.filter((one) => isReachable(one) && one.etcd === "joining")) {
      if (!this.members.some(({ hostname }) => hostname === node.identity)) this.addMember(node, leader.writes);
    }
  }

  /** Only a bare majority stores it at first, if possible without `slow`. */
  write(slow: SimulatedNode): void {
    this.settle();
    const voters = this.voters.toSorted((a, b) => Number(a === slow) - Number(b === slow));
    if (voters.length > 0) this.lastWrite++;
    for (const node of voters.slice(0, Math.floor(this.members.length / 2) + 1))
      node.writes = [...node.writes, this.lastWrite];
  }

  restart(node: SimulatedNode): void {
    if (node.power === "absent" || node.power === "broken") return;
    node.power = "on";
    if (node.etcd === "serving") node.etcd = "restarted";
    if (node.etcd === "left") node.etcd = "joining";
  }

  launch(node: SimulatedNode): void {
    Object.assign(node, { instance: `i-${++this.#ids}`, power: "on", isIsolated: false });
  }

  addMember(node: SimulatedNode, writes: Writes): void {
    const id = `${++this.#ids}`;
    const peerUrls = [`https://${node.address}:2380`];
    this.members = [...this.members, { id, hostname: node.identity, peerUrls, isLearner: false }];
    Object.assign(node, { memberId: id, etcd: "serving", writes });
  }

  /** Without etcd's own strict reconfiguration check, so that only Palisade's decision protects the quorum. */
  removeMember(id: string | undefined): void {
    if (this.voters.length === 0) throw new Error("etcd has no leader");
    this.settle();
    this.members = this.members.filter((member) => member.id !== id);
    for (const node of this.nodes) if (node.memberId === id) node.etcd = "restarted";
    this.require(this.voters.length > 0, "a removal took the quorum away");
  }

  /** The invariant. `isExcused`: whether a fault, or the user's consent, accounts for the loss of a write. */
  destroyDisk(node: SimulatedNode, by: string, isExcused: (write: number) => boolean = () => false): void {
    const { writes } = node;
    Object.assign(node, { writes: [], etcd: "unconfigured", memberId: undefined });
    const kept = new Set([...this.copies, ...this.nodes.map((one) => one.writes)].flat());
    const lost = writes.filter((write) => !kept.has(write) && !isExcused(write));
    this.require(lost.length === 0, `${by} destroyed the last copy of write ${lost} on ${node.identity}`);
  }

  /** Doesn't throw, because the code under test would catch that. */
  require(condition: boolean, violation: string): void {
    if (!condition) this.violations.push(violation);
  }

  observe(): Observation {
    this.settle();
    const planned = this.nodes.slice(0, this.planned);
    const members = planned.some((node) => this.voters.includes(node)) ? this.members : undefined;
    const extra = (members ?? []).flatMap((member) => {
      const node = this.find(member.hostname);
      if (planned.includes(node)) return [];
      return { member, address: node.address, votes: this.voters.includes(node), isGone: !isReachable(node) };
    });
    const nodes = planned.map((node) => this.#observeNode(node));
    const unplanned = this.nodes.slice(this.planned).flatMap((node) => this.#observeNode(node).instance ?? []);
    return { now: this.now, nodes, extra, unplanned, hadMembers: true, authority: "", ...(members && { members }) };
  }

  #observeNode(node: SimulatedNode): NodeObservation {
    const { identity, address, power, isIsolated, memberId = "" } = node;
    const target = { identity, address, name: identity, configSecret: "" };
    const instance = {
      id: node.instance,
      identity,
      address,
      isIsolated,
      isRunning: power !== "stopped",
      launched: new Date(0),
    };
    const base = { target, isReadyForEtcd: false, ...(power !== "absent" && { instance }) };
    if (!isReachable(node)) return { ...base, talos: "silent" };
    if (node.etcd === "unconfigured") return { ...base, talos: "waiting" };
    if (node.etcd !== "serving") return { ...base, talos: "configured", isReadyForEtcd: node.etcd === "joining" };
    const votes = this.voters.includes(node);
    const sizes = { dbSize: "0", dbSizeInUse: "0", raftAppliedIndex: `${node.writes.length}` };
    const etcd = { ...sizes, memberId, leader: votes ? "1" : "0", isLearner: false, errors: [] };
    return { ...base, talos: "configured", etcd, ...(votes && { apiRelease: "v1.36.2" }) };
  }
}

export function isReachable({ power, isIsolated }: SimulatedNode): boolean {
  return power === "on" && !isIsolated;
}
