/** A model of instances, disks and etcd that knows where each acknowledged write is stored. It decides nothing. */
import type { ControlPlaneInstance } from "../../operations/reconcile/cloud";
import type { EtcdMember } from "../../operations/talos/machine-service";

export type Writes = readonly number[];

export const UNBOOTABLE_IMAGE = "ami-unbootable";
/** A machine configuration is its Kubernetes version. With this one, the API server never gets ready. */
export const NEVER_READY = "1.36.1";
/** With this one, the scheduler is in a crash loop. */
export const NO_SCHEDULER = "1.36.0";

export interface SimulatedNode {
  readonly identity: string;
  readonly address: string;
  instance: { readonly id: string; readonly launched: Date; readonly image: string; readonly configuration: string };
  /** `broken`: hung, and a reboot doesn't help. */
  power: "on" | "hung" | "broken" | "stopped" | "absent";
  isIsolated: boolean;
  /** Only the function can't reach it. */
  isHidden: boolean;
  /** Only the other members can't reach it. */
  isCutOff: boolean;
  /** `restarted`: etcd answers only once it has had a quorum again. `left`: it is stopped until a reboot. */
  etcd: "unconfigured" | "joining" | "serving" | "restarted" | "left";
  memberId: string | undefined;
  writes: Writes;
  /** The machine configuration in its secret, the one that its instance was launched for, and the one that it runs. */
  stored: string | undefined;
  launchedFor: string | undefined;
  running: string | undefined;
  /** When its API server last renewed its Lease. */
  renewed: number;
}

export class SimulatedCluster {
  readonly nodes: readonly SimulatedNode[] = [..."abcde"].map((identity, index) => ({
    identity,
    address: `127.0.0.${index + 1}`,
    instance: { id: "", launched: new Date(0), image: "", configuration: "" },
    power: "absent",
    isIsolated: false,
    isHidden: false,
    isCutOff: false,
    etcd: "unconfigured",
    memberId: undefined,
    writes: [],
    stored: undefined,
    launchedFor: undefined,
    running: undefined,
    renewed: 0,
  }));
  /** The nodes in the function's plan. */
  planned: readonly SimulatedNode[] = [];
  members: readonly EtcdMember[] = [];
  /** Backups, files and forensic snapshots. */
  readonly copies: Writes[] = [];
  /** The Kubernetes versions of whatever may not be newer than an API server. */
  readonly clients = new Map<string, string>();
  readonly violations: string[] = [];
  /** The destructive steps that were taken. */
  readonly reached = new Set<string>();
  isRebuilding = false;
  /** Nodes that were launched at this time or later are NotReady. */
  cniBrokenSince = Infinity;
  /** See `seemsDown`. */
  toleratesKnownGaps = true;
  /** The number of the newest acknowledged write. */
  lastWrite = 0;
  #lastQuorum = 0;
  #stale = { until: 0, instances: [] as readonly ControlPlaneInstance[] };
  #ids = 0;

  find(name: string): SimulatedNode {
    const node = this.nodes.find((one) => one.address === name || one.identity === name || one.instance.id === name);
    if (node === undefined) throw new TypeError(`no node ${name}`);
    return node;
  }

  /** Empty without a quorum. */
  get voters(): readonly SimulatedNode[] {
    const live = this.nodes.filter((node) => isConnected(node) && this.isMember(node));
    return live.length > this.members.length / 2 ? live : [];
  }

  /** The voters with a ready API server. */
  get servers(): readonly SimulatedNode[] {
    return this.voters.filter(({ running }) => running !== NEVER_READY);
  }

  isMember({ memberId }: SimulatedNode): boolean {
    return this.members.some(({ id }) => id === memberId);
  }

  /** A member still names its leader for a moment after the quorum is gone. */
  namesLeader(node: SimulatedNode): boolean {
    return isConnected(node) && this.isMember(node) && this.#lastQuorum === Date.now();
  }

  /** With a quorum, members catch up and configured nodes join. */
  settle(): void {
    const { voters } = this;
    const [leader] = voters.toSorted((a, b) => b.writes.length - a.writes.length);
    if (leader === undefined) return;
    for (const node of voters) Object.assign(node, { writes: leader.writes, etcd: "serving" });
    for (const node of this.nodes.filter((one) => isConnected(one) && one.etcd === "joining")) {
      if (!this.members.some(({ hostname }) => hostname === node.identity)) this.addMember(node, leader.writes);
    }
    this.#lastQuorum = Date.now();
    for (const node of this.servers) node.renewed = this.#lastQuorum;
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

  launch(node: SimulatedNode, image: string, configuration: string, launchedFor: string): void {
    const instance = { id: `i-${++this.#ids}`, launched: new Date(), image, configuration };
    Object.assign(node, { instance, launchedFor, power: "on", isIsolated: false });
  }

  configure(node: SimulatedNode): void {
    Object.assign(node, { etcd: "joining", running: node.stored });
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

  /** Removes a member that is not asked. */
  evict(id: string, by: string): void {
    const node = this.voters.find(({ memberId }) => memberId === id);
    const isExempt = node !== undefined && by !== "heal" && this.seemsDown(node);
    this.require(node === undefined || isExempt, `${by} evicted the live member ${node?.identity}`);
    // Within the known gap, only etcd's own check protects the quorum.
    if (isExempt && this.voters.length - 1 <= (this.members.length - 1) / 2) throw new Error("unhealthy cluster");
    this.reached.add("evict");
    this.removeMember(id);
  }

  /** A known gap: `up` has no second witness for a new instance type, for a node that leaves the plan, or against EC2. */
  seemsDown({ isHidden, identity }: SimulatedNode): boolean {
    if (!this.toleratesKnownGaps) return false;
    return isHidden || !this.listInstances(true).some((one) => one.identity === identity && one.isRunning);
  }

  /** Call it before automation removes or stops a node. */
  requireSpare(node: SimulatedNode, by: string): void {
    const { voters } = this;
    // Counted: in a scale-down, a member that has yet to leave is as good as a planned one.
    const isWhole = voters.length === this.members.length && voters.length >= this.planned.length;
    this.require(isWhole || !voters.includes(node), `${by} took the voter ${node.identity} while another was missing`);
  }

  requireNoSkew(): void {
    const getMinor = (version = ""): number => Number(version.split(".")[1]);
    for (const [client, version] of this.clients) {
      const older = this.nodes.find((node) => this.isMember(node) && getMinor(node.running) < getMinor(version));
      this.require(older === undefined, `${client} is newer than the API server of ${older?.identity}`);
    }
  }

  /** `isExcused`: whether a fault, or the user's consent, accounts for the loss of a write. */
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

  /** For a minute, EC2 reports the instances and their states as they are now. */
  freezeEc2(): void {
    this.#stale = { until: Date.now() + 60_000, instances: this.listInstances(false) };
  }

  /** Tags are never stale, because nothing else could show what they say. */
  listInstances(mayBeStale: boolean): readonly ControlPlaneInstance[] {
    const { isRebuilding } = this;
    if (mayBeStale && Date.now() < this.#stale.until)
      return this.#stale.instances.map((one) => ({
        ...one,
        isRebuilding,
        isIsolated: this.find(one.identity).isIsolated,
      }));
    return this.nodes
      .filter(({ power }) => power !== "absent")
      .map(({ instance, identity, address, isIsolated, power }) => ({
        ...instance,
        identity,
        address,
        isIsolated,
        isRebuilding,
        isRunning: power !== "stopped",
      }));
  }
}

export function isReachable({ power, isIsolated, instance }: SimulatedNode): boolean {
  return power === "on" && !isIsolated && instance.image !== UNBOOTABLE_IMAGE;
}

function isConnected(node: SimulatedNode): boolean {
  return isReachable(node) && !node.isCutOff;
}
