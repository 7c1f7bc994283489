/** Sends single packets through a small network, hop by hop, and looks whether an answer comes back. Written apart from the prover. */
import {
  type AclEntry,
  balancerAddress,
  type GroupRule,
  natAddress,
  nodeAddress,
  type Protocol,
  type SmallNetwork,
} from "./small-network";

export interface Packet {
  readonly protocol: Exclude<Protocol, "-1">;
  /** Of the destination; 0 for ICMP. */
  readonly port: number;
}

interface Side {
  readonly address: string;
  /** Undefined: outside. */
  readonly subnet?: number;
  /** Undefined: none that filters. */
  readonly groups?: readonly number[];
  readonly isPublic?: boolean;
}

/** A number of a node, "balancer", or an address outside. */
export type Party = number | string;

export class PacketWalk {
  private readonly network: SmallNetwork;
  private readonly sides = new Map<Party, Side>();
  /** Ports from which clients call: one of every range between two edges of ACLs. */
  private readonly clientPorts: readonly number[];

  constructor(network: SmallNetwork) {
    this.network = network;
    const edges = network.subnets.flatMap(({ acl }) => (acl ?? []).flatMap(({ from, to }) => [from, to + 1]));
    this.clientPorts = [...new Set([0, ...edges])].filter((port) => port <= 65535);
  }

  /** Whether somebody who chooses his port can use it; "perhaps": others' networks decide. */
  arrives(from: Party, to: Party, packet: Packet): boolean | "perhaps" {
    const [a, b] = [this.side(from), this.side(to)];
    if (from === "balancer" && !this.sends(to, packet)) return false;
    if (to === "balancer" && !(packet.protocol === "tcp" && packet.port === this.network.balancer?.listens))
      return false;
    if (a.groups !== undefined && !this.groupsLet(a.groups, "egress", b, packet)) return false;
    if (b.groups !== undefined && !this.groupsLet(b.groups, "ingress", a, packet)) return false;
    const sent = this.travels(a, b, packet, "request");
    if (sent === false || packet.protocol !== "tcp") return sent;
    return this.clientPorts.some((port) => this.travels(b, a, { protocol: "tcp", port }, "answer") === true) && sent;
  }

  /** Whether a caller reaches the target by the balancer. */
  arrivesBehind(from: Party): boolean {
    const { balancer } = this.network;
    if (balancer === undefined || this.arrives(from, "balancer", { protocol: "tcp", port: balancer.listens }) !== true)
      return false;
    const [client, front, target] = [this.side(from), this.side("balancer"), this.side(balancer.target)];
    const packet = { protocol: "tcp", port: balancer.port } as const;
    if (front.groups !== undefined && !this.groupsLet(front.groups, "egress", target, packet)) return false;
    // The target sees the client's address and, in its groups, the balancer.
    const seen: Side = balancer.preserves ? { ...front, address: client.address } : front;
    if (!this.groupsLet(target.groups ?? [], "ingress", seen, packet)) return false;
    if (front.subnet === target.subnet) return true;
    const passes = (subnet: number | undefined, direction: "ingress" | "egress", far: string, port: number) =>
      this.aclLets(subnet, direction, far, { protocol: "tcp", port });
    return (
      passes(front.subnet, "egress", target.address, packet.port) &&
      passes(target.subnet, "ingress", seen.address, packet.port) &&
      this.clientPorts.some(
        (port) =>
          passes(target.subnet, "egress", seen.address, port) && passes(front.subnet, "ingress", target.address, port),
      )
    );
  }

  private sends(to: Party, { protocol, port }: Packet): boolean {
    const { balancer } = this.network;
    return protocol === "tcp" && to === balancer?.target && port === balancer.port;
  }

  private side(party: Party): Side {
    const known = this.sides.get(party) ?? this.sideOf(party);
    this.sides.set(party, known);
    return known;
  }

  private sideOf(party: Party): Side {
    if (typeof party === "number") {
      const node = this.network.nodes[party];
      if (node === undefined) throw new Error(`no node ${party}`);
      return { ...node, address: nodeAddress(this.network, party) };
    }
    const { balancer } = this.network;
    if (party !== "balancer" || balancer === undefined) return { address: party };
    const { subnet, group, internal } = balancer;
    const groups = group === undefined ? {} : { groups: [group] };
    return { address: balancerAddress(this.network), subnet, isPublic: !internal, ...groups };
  }

  private groupsLet(groups: readonly number[], direction: GroupRule["direction"], far: Side, packet: Packet): boolean {
    const meets = ({ peer }: GroupRule) =>
      typeof peer === "string" ? cidrContainsAddress(peer, far.address) : far.groups?.includes(peer) === true;
    return groups.some((group) =>
      this.network.groups[group]?.rules.some(
        (rule) => rule.direction === direction && covers(rule, packet) && meets(rule),
      ),
    );
  }

  private aclLets(subnet: number | undefined, direction: AclEntry["direction"], far: string, packet: Packet): boolean {
    const acl = this.network.subnets[subnet ?? -1]?.acl;
    if (acl === undefined) return true;
    const first = acl
      .filter(
        (entry) => entry.direction === direction && covers(entry, packet) && cidrContainsAddress(entry.block, far),
      )
      .toSorted((a, b) => a.number - b.number)[0];
    return first?.allows === true;
  }

  private travels(from: Side, to: Side, packet: Packet, what: "request" | "answer"): boolean | "perhaps" {
    if (from.subnet !== undefined && to.subnet !== undefined) {
      if (from.subnet === to.subnet) return true;
      return (
        this.aclLets(from.subnet, "egress", to.address, packet) &&
        this.aclLets(to.subnet, "ingress", from.address, packet)
      );
    }
    return from.subnet === undefined ? this.enters(from, to, packet, what) : this.leaves(from, to, packet, what);
  }

  private leaves(from: Side, to: Side, packet: Packet, what: "request" | "answer"): boolean {
    if (!this.aclLets(from.subnet, "egress", to.address, packet)) return false;
    const way = this.routeOf(from.subnet, to.address);
    if (way === "internet") return isPublic(to.address) && from.isPublic === true;
    if (way === "site") return this.toSite(from.address, packet);
    // A NAT gateway takes no answers to calls that it has not made.
    if (way !== "nat" || what === "answer") return false;
    const { nat } = this.network;
    const before = nat === from.subnet || this.aclLets(nat, "ingress", from.address, packet);
    if (!before || !this.aclLets(nat, "egress", to.address, packet)) return false;
    const beyond = this.routeOf(nat, to.address);
    return beyond === "internet"
      ? isPublic(to.address)
      : beyond === "site" && this.toSite(natAddress(this.network), packet);
  }

  /** The attachment's subnet sees what goes to the transit gateway come in. */
  private toSite(source: string, packet: Packet): boolean {
    const { attachment } = this.network;
    return attachment === undefined || this.aclLets(attachment, "ingress", source, packet);
  }

  /** What comes from there goes out of the attachment's subnet and into the other; inside one subnet nobody looks. */
  private fromSite(source: string, subnet: number | undefined, address: string, packet: Packet): boolean {
    const { attachment } = this.network;
    if (attachment === subnet) return true;
    const out = attachment === undefined || this.aclLets(attachment, "egress", address, packet);
    return out && this.aclLets(subnet, "ingress", source, packet);
  }

  private enters(from: Side, to: Side, packet: Packet, what: "request" | "answer"): boolean | "perhaps" {
    const way = this.routeOf(to.subnet, from.address);
    if (what === "answer" && way === "nat") return this.answersNat(from, to, packet);
    if (!isPublic(from.address) && (way === "site" || what === "request")) {
      if (!this.fromSite(from.address, to.subnet, to.address, packet)) return false;
      // Without a route back a packet arrives all the same, if the site sends it.
      const attached = this.network.attachment !== undefined || this.network.subnets.some(({ site }) => site);
      return way === "site" ? true : attached ? "perhaps" : false;
    }
    if (!this.aclLets(to.subnet, "ingress", from.address, packet)) return false;
    return what === "answer" || (to.isPublic === true && (way === "internet" || this.network.internetGateway));
  }

  /** The gateway calls from a port of its own: any that lets answers back to it. */
  private answersNat(from: Side, to: Side, packet: Packet): boolean {
    const { nat } = this.network;
    const site = this.routeOf(nat, from.address) === "site";
    const back = this.clientPorts.some((port) =>
      site
        ? this.fromSite(from.address, nat, natAddress(this.network), { ...packet, port })
        : this.aclLets(nat, "ingress", from.address, { ...packet, port }),
    );
    const inside = nat === to.subnet || this.aclLets(nat, "egress", to.address, packet);
    return back && inside && this.aclLets(to.subnet, "ingress", from.address, packet);
  }

  private routeOf(subnet: number | undefined, address: string): "internet" | "nat" | "nowhere" | "site" {
    const found = this.network.subnets[subnet ?? -1];
    if (found === undefined) return "nowhere";
    return found.site && cidrContainsAddress("192.168.0.0/16", address) ? "site" : found.outside;
  }
}

function covers({ protocol, from, to }: GroupRule | AclEntry, packet: Packet): boolean {
  if (protocol === "-1") return true;
  return protocol === packet.protocol && (protocol === "icmp" || (from <= packet.port && packet.port <= to));
}

const numbers = new Map<string, number>();

function numberOf(address: string): number {
  const known = numbers.get(address) ?? address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  numbers.set(address, known);
  return known;
}

export function cidrContainsAddress(block: string, address: string): boolean {
  const slash = block.indexOf("/");
  const size = 2 ** (32 - Number(block.slice(slash + 1)));
  return Math.floor(numberOf(block.slice(0, slash)) / size) === Math.floor(numberOf(address) / size);
}

function isPublic(address: string): boolean {
  return !["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"].some((block) => cidrContainsAddress(block, address));
}
