/**
 * Builds the network paths between two hosts. A path lists the filters, such as security groups, network ACLs and
 * routes, that requests and their replies must pass.
 */
import type { Hop } from "../network/routes";
import { FUNCTION, SUBNET } from "../stack/aws-types";
import type { ResourceView } from "../stack/stack";
import { type Known, UNKNOWN } from "../stack/value";
import type { Kind } from "./addresses";
import type { Forward } from "./balancers";
import { cidrOf, type Network, type Outsider, type Place, type Spot } from "./network";
import type { Far } from "./security-groups";
import {
  assume,
  CLIENT_PORTS,
  CLOSED,
  either,
  fixed,
  type Gate,
  isEmpty,
  NODE_PORTS,
  OPEN,
  type Opener,
  type Passage,
  type Path,
  summed,
  UNDECIDED,
} from "./traffic";

export const TRANSIT_ATTACHMENT = "aws:ec2transitgateway/vpcAttachment:VpcAttachment";
const INTERNET_GATEWAYS = [
  "aws:ec2/internetGateway:InternetGateway",
  "aws:ec2/internetGatewayAttachment:InternetGatewayAttachment",
];
/** The resource types that bring packets from other networks into a VPC, each with the property that names the VPC. */
const ENTRANCES = [
  [TRANSIT_ATTACHMENT, "vpcId"],
  ["aws:ec2/vpnGateway:VpnGateway", "vpcId"],
  ["aws:ec2/vpnGatewayAttachment:VpnGatewayAttachment", "vpcId"],
  ["aws:ec2/vpcPeeringConnection:VpcPeeringConnection", "vpcId"],
  ["aws:ec2/vpcPeeringConnection:VpcPeeringConnection", "peerVpcId"],
] as const;

/** The name in messages of the gateway for each kind of route target. It is empty if there is no gateway to name. */
const EXITS: Readonly<Record<Hop["exit"], string>> = {
  internet: "internet gateway",
  nat: "NAT gateway",
  network: "VPN gateway",
  local: "",
  anywhere: "",
  nowhere: "",
  unknown: "route that is not known",
};
const NETWORK_EXITS: Readonly<Record<string, string>> = {
  transitGatewayId: "transit gateway",
  vpcPeeringConnectionId: "VPC peering",
};

/** Returns the name in messages of the gateway that a route leads to, such as "NAT gateway". */
function viaOf({ exit, by }: Hop): string {
  return NETWORK_EXITS[by] ?? EXITS[exit];
}

/** A request that a load balancer forwards to a target. */
interface Errand {
  readonly targets: Gate;
  /** The original client, if the target sees the client's address instead of the load balancer's. */
  readonly client?: Far;
}

/** Builds the network path between two network interfaces of the stack. */
export function insidePath(network: Network, from: Spot, to: Spot, errand?: Errand): Path {
  const { groups } = network;
  const { place: caller } = from;
  const { place: called } = to;
  // A packet that a load balancer forwards matches both rules for the load balancer's security group and rules for the
  // client's address.
  const seen = errand?.client === undefined ? from.far : { ...from.far, address: errand.client.address };
  const border = cross(network, { ...from, subnet: caller.subnet }, { ...to, subnet: called.subnet }, seen.address);
  return {
    via: [],
    requests: [
      ...leaving(network, from, to.address),
      groups.gate(caller, "egress", to.far),
      ...(caller.kind === "balancer" ? [errand?.targets ?? forwarding(network, from, to)] : []),
      ...border.requests,
      groups.gate(called, "ingress", seen),
      ...listening(network, to),
    ],
    answers: border.answers,
    clientPorts: clientPortsOf(caller),
  };
}

type Host = Pick<Outsider, "subnet" | "address">;

/**
 * Returns the network ACLs and routes that packets pass between two subnets of a VPC. `seen` is the source address as
 * the destination's network ACL sees it.
 */
function cross(network: Network, from: Host, to: Host, seen: Kind = from.address): Pick<Path, "requests" | "answers"> {
  // Network ACLs don't apply to packets that stay inside one subnet.
  if (from.subnet !== undefined && from.subnet === to.subnet) return { requests: [], answers: [] };
  const acl = ({ subnet }: Host, direction: "ingress" | "egress", far: Kind) =>
    network.acls.gate(subnet, direction, network.addresses, far);
  return {
    requests: [acl(from, "egress", to.address), ...routeLocally(network, from, to.address), acl(to, "ingress", seen)],
    answers: [acl(to, "egress", seen), ...routeLocally(network, to, from.address), acl(from, "ingress", to.address)],
  };
}

/**
 * Returns the route filter for traffic between the subnets of an existing VPC, whose owner may send that traffic
 * through a firewall. The stack's own VPC needs no such filter.
 */
function routeLocally({ routes, addresses }: Network, { subnet }: Host, to: Kind): readonly Gate[] {
  if (subnet?.isExisting !== true) return [];
  // Only the first route counts. Any further one is to a prefix list that could not be read, and such a route doesn't
  // replace the local route.
  return routes
    .from(subnet, addresses, to)
    .slice(0, 1)
    .map((hop) => routeGate(hop, subnet, leads(hop, false), to));
}

/**
 * Returns the ephemeral ports that a client connects from. Nodes use the range of Linux. Lambda functions, load
 * balancers and VPN clients use a wider range (AWS documentation: "Ephemeral ports").
 */
function clientPortsOf({ kind, resources }: Place) {
  return kind === "node" || (kind === "caller" && resources[0]?.type !== FUNCTION) ? NODE_PORTS : CLIENT_PORTS;
}

/**
 * Returns the filter for a Client VPN's authorization rules, which limit the networks that its clients may reach.
 * Returns no filter for any other source.
 */
function leaving(network: Network, { place }: Spot, to: Kind): readonly Gate[] {
  if (place.kind !== "vpn-clients") return [];
  const openers = network.authorizations.flatMap(({ resource, vpns, block }): readonly Opener[] => {
    if (!vpns.some((vpn) => place.resources.includes(vpn))) return [];
    if (block === undefined) return [{ resource, passes: UNDECIDED }];
    return network.addresses.has(block, to) ? [{ resource, passes: OPEN }] : [];
  });
  return [summed("authorization rules of VPN", place.resources[0], openers)];
}

/**
 * Returns the filter for a load balancer's listeners, because it receives packets only on their ports. Returns no
 * filter for any other destination.
 */
function listening(network: Network, { place }: Spot): readonly Gate[] {
  if (place.kind !== "balancer") return [];
  const openers = network.forwards
    .filter(({ balancer }) => place.resources.includes(balancer))
    .map(({ listener, listens }) => ({ resource: listener, passes: listens }));
  return [summed("listeners of load balancer", place.resources[0], openers)];
}

/**
 * Returns the filter for a load balancer's outgoing traffic, which goes only to its targets, as forwarded requests or
 * health checks.
 */
function forwarding(network: Network, { place }: Spot, to: Spot): Gate {
  const own = network.forwards.flatMap(({ balancer, targets }) =>
    targets !== undefined && place.resources.includes(balancer) ? [targets] : [],
  );
  const openers = own.map((targets) => ({
    resource: targets.resource,
    passes: either(targets.to(to.place), targets.checks(to.place)),
  }));
  const serves = own.reduce<Passage>((all, targets) => either(all, targets.to(to.place)), CLOSED);
  return { ...summed("targets of load balancer", place.resources[0], openers), serves };
}

/**
 * Builds the paths on which a load balancer forwards a client's request to a target. There is none if the host is not a
 * target, and there are two if it is not known whether the target sees the client's address.
 */
export function forwardedPaths(network: Network, client: Far, balancer: Spot, { targets }: Forward, target: Spot) {
  if (targets === undefined || target.place === balancer.place) return [];
  const passes = targets.to(target.place);
  if (isEmpty(passes.maybe)) return [];
  const gate: Gate = { what: "targets of load balancer", resource: targets.resource, passes, openers: [] };
  const errands: readonly Errand[] = [
    ...(targets.preserves === true ? [] : [{ targets: gate }]),
    ...(targets.preserves === false ? [] : [{ targets: gate, client }]),
  ];
  const via = [`load balancer ${balancer.place.resources[0]?.name}`];
  return errands.map((errand): Path => ({ ...insidePath(network, balancer, target, errand), via }));
}

/** The filters that a transit gateway attachment adds to a network path. */
interface Transit {
  /** The filters on the way to the transit gateway. `into` has those on the way from it. */
  readonly out: readonly Gate[];
  readonly into: readonly Gate[];
  /**
   * True if the attachment is in the interface's own subnet, so that packets from the transit gateway bypass its
   * network ACL.
   */
  readonly shared: boolean;
}

const NO_TRANSIT: Transit = { out: [], into: [], shared: false };

/**
 * Returns the filters that a transit gateway attachment adds for an interface. The network ACL of the attachment's
 * subnet treats packets to the transit gateway as ingress, and packets from it as egress. If the attachment shares the
 * interface's subnet, no rule applies to packets from the transit gateway (AWS documentation: "Network ACLs for transit
 * gateways"). An attachment that another stack created adds no filter.
 */
function transitOf({ acls, addresses, stack }: Network, { subnet, vpc }: Pick<Place, "subnet" | "vpc">, address: Kind) {
  const attachments = vpc === undefined ? [] : stack.referrers(vpc, TRANSIT_ATTACHMENT, "vpcId").resources;
  const attached = attachments.flatMap((one) => stack.refer(one, ["subnetIds"], SUBNET).resources);
  const zoneOf = (one: ResourceView | undefined) => one?.props["availabilityZone"];
  // Packets use the transit gateway attachment in their own zone, and are dropped if that zone has none.
  const same = attached.filter((one) => one === subnet || zoneOf(one) === zoneOf(subnet));
  if (same.length === 0 && attached.length > 0) {
    const isKnown = [subnet, ...attached].every((one) => typeof zoneOf(one) === "string");
    const gate = fixed(
      "attachment to the transit gateway",
      subnet,
      isKnown ? false : UNKNOWN,
      "there is none in its zone",
    );
    return { out: [gate], into: [gate], shared: false };
  }
  const shared = same.some((one) => one === subnet);
  return {
    out: same.map((one) => acls.gate(one, "ingress", addresses, address)),
    into: shared ? [] : same.map((one) => acls.gate(one, "egress", addresses, address)),
    shared,
  };
}

/** Builds the paths from a network interface to a host outside the stack, one for each route that may be taken. */
export function outwardPaths(network: Network, from: Spot, to: Outsider): readonly Path[] {
  const { groups, acls, addresses, routes } = network;
  const { place } = from;
  if (to.subnet !== undefined) {
    const { requests, answers } = cross(network, { ...from, subnet: place.subnet }, to);
    const group = groups.gate(place, "egress", to.far);
    return [{ via: [], requests: [group, ...requests], answers, clientPorts: clientPortsOf(place) }];
  }
  return routes.from(place.subnet, addresses, to.address).map((hop): Path => {
    const transit = hop.by === "transitGatewayId" ? transitOf(network, place, from.address) : NO_TRANSIT;
    const nat = hop.exit === "nat" ? translated(network, from, to, hop) : { requests: [], answers: [] };
    return {
      via: hop.exit === "nowhere" || viaOf(hop) === "" ? [] : [viaOf(hop)],
      requests: [
        ...leaving(network, from, to.address),
        groups.gate(place, "egress", to.far),
        acls.gate(place.subnet, "egress", addresses, to.address),
        routeGate(hop, place.subnet, leads(hop, to.isPublic), to.address),
        ...(hop.exit === "internet" ? [publicAddress(place)] : []),
        ...nat.requests,
        ...transit.out,
      ],
      answers: [
        ...(transit.shared ? [] : [acls.gate(place.subnet, "ingress", addresses, to.address)]),
        ...transit.into,
        ...nat.answers,
      ],
      clientPorts: clientPortsOf(place),
    };
  });
}

/**
 * Returns the filter for a subnet's route to a remote address. `isOpen` is whether the route's target carries the
 * packets.
 */
function routeGate(hop: Hop, subnet: ResourceView | undefined, isOpen: Known<boolean>, far: Kind): Gate {
  const what = "routes of subnet";
  const isBlackhole = hop.route?.isExisting === true && hop.by !== "";
  if (hop.exit === "nowhere")
    return { ...fixed(what, subnet, false, isBlackhole ? "the route is a blackhole" : "none leads there"), far };
  const assumedPart = hop.exit === "network" ? "network behind the transit gateway of subnet" : what;
  const gate =
    hop.isAssumed && isOpen === true
      ? assume(assumedPart, subnet)
      : { ...fixed(what, subnet, isOpen, `the route leads to ${viaOf(hop)}`), far };
  return hop.route === undefined ? gate : { ...gate, openers: [{ resource: hop.route, passes: gate.passes }] };
}

/** Returns whether a route's target carries packets to an address, which depends on whether that address is public. */
function leads({ exit, isAssumed }: Hop, isPublic: boolean): Known<boolean> {
  if (isAssumed || exit === "local") return true;
  if (exit === "internet") return isPublic;
  if (exit === "network") return isPublic ? UNKNOWN : true;
  if (exit === "nat") return true;
  return exit === "nowhere" ? false : UNKNOWN;
}

/**
 * Returns the filters that a NAT gateway adds to a path. The network ACL of its subnet applies to each packet twice: as
 * the client sends it, and as the NAT gateway sends it on.
 */
function translated(network: Network, from: Spot, to: Outsider, { gateway }: Hop): Pick<Path, "requests" | "answers"> {
  const { acls, addresses, routes, stack } = network;
  const [subnet] = gateway === undefined ? [] : stack.refer(gateway, ["subnetId"], SUBNET).resources;
  if (gateway === undefined || subnet === undefined)
    return { requests: [fixed("NAT gateway", gateway, UNKNOWN, "the stack does not show its subnet")], answers: [] };
  const isOpen = gateway.props["connectivityType"] !== "private";
  const hops = routes.from(subnet, addresses, to.address);
  const [own = from.address] = cidrOf(subnet).flatMap((block) => addresses.in(block));
  const isTransit = hops.some(({ by }) => by === "transitGatewayId");
  const transit = isTransit ? transitOf(network, { subnet, vpc: from.place.vpc }, own) : NO_TRANSIT;
  const next = hops.map((hop): Known<boolean> => {
    if (hop.exit === "internet") return isOpen && to.isPublic;
    return hop.exit === "nat" ? false : leads(hop, to.isPublic);
  });
  const [first = false] = next;
  const onward = next.every((answer) => answer === first) ? first : UNKNOWN;
  const crosses = from.place.subnet !== subnet;
  return {
    requests: [
      ...(crosses ? [acls.gate(subnet, "ingress", addresses, from.address)] : []),
      {
        ...fixed("routes of the NAT gateway's subnet", subnet, onward, "none leads there from the NAT gateway"),
        far: to.address,
      },
      acls.gate(subnet, "egress", addresses, to.address),
      ...transit.out,
    ],
    answers: [
      // Replies to a NAT gateway arrive on the source ports that the gateway chose, and not on the client's.
      ...[...transit.into, ...(transit.shared ? [] : [acls.gate(subnet, "ingress", addresses, to.address)])].map(
        (gate) => ({ ...gate, clientPorts: CLIENT_PORTS }),
      ),
      ...(crosses ? [acls.gate(subnet, "egress", addresses, from.address)] : []),
    ],
  };
}

/** Returns a filter that is open only if the network interface has a public IP address. */
function publicAddress({ resources, publicAddress: has }: Place): Gate {
  const reason = has === UNKNOWN ? "it is not known whether it has one" : "it has none";
  return fixed("public address", resources[0], has, reason);
}

/**
 * Builds the paths from a host outside the stack to a network interface, one for each route that the replies may take.
 */
export function inwardPaths(network: Network, from: Outsider, to: Spot): readonly Path[] {
  const { groups, acls, addresses, routes } = network;
  const { place } = to;
  if (from.subnet !== undefined) {
    const { requests, answers } = cross(network, from, { ...to, subnet: place.subnet });
    const last = [groups.gate(place, "ingress", from.far), ...listening(network, to)];
    return [{ via: [], requests: [...requests, ...last], answers, clientPorts: CLIENT_PORTS }];
  }
  return routes.from(place.subnet, addresses, from.address).map((hop): Path => {
    // Replies to packets from the internet gateway must go back through it. A route to a NAT gateway can't carry them,
    // because it handles only connections that its clients opened.
    const returns = hop.exit === "nat" ? false : leads(hop, from.isPublic);
    // A packet from another private network arrives through the transit gateway attachment even if no route leads back.
    const isTransit = hop.by === "transitGatewayId" || (!from.isPublic && hop.exit !== "network");
    const transit = isTransit ? transitOf(network, place, to.address) : NO_TRANSIT;
    const isFromInternetGateway = from.isPublic && hop.exit !== "network" && hop.exit !== "anywhere";
    const gatewayName = isFromInternetGateway ? EXITS.internet : viaOf(hop);
    return {
      via: gatewayName === "" ? [] : [gatewayName],
      requests: [
        ...arriving(network, place, from.isPublic, hop),
        ...transit.into,
        ...(transit.shared ? [] : [acls.gate(place.subnet, "ingress", addresses, from.address)]),
        groups.gate(place, "ingress", from.far),
        ...listening(network, to),
      ],
      answers: [
        routeGate(hop, place.subnet, returns, from.address),
        acls.gate(place.subnet, "egress", addresses, from.address),
        ...transit.out,
      ],
      clientPorts: CLIENT_PORTS,
    };
  });
}

/**
 * Returns the filters that decide whether a packet from outside can enter the VPC at all, such as an internet gateway
 * and a public address. `hop` is the route back to the sender.
 */
function arriving({ stack, routes }: Network, place: Place, isPublic: boolean, hop: Hop): readonly Gate[] {
  const { exit, isAssumed } = hop;
  // A network that somebody else manages adds no filter, because it may forward anything, even from the internet to a
  // private address.
  if (exit !== "internet" && (isAssumed || place.subnet?.isExisting)) return [];
  const { vpc } = place;
  const other = "gateway to other networks";
  if (exit === "network")
    return isPublic ? [fixed(other, vpc, UNKNOWN, "the stack does not show whom it lets in")] : [];
  if (isPublic) {
    const isAttached =
      vpc === undefined
        ? UNKNOWN
        : INTERNET_GATEWAYS.some((type) => stack.referrers(vpc, type, "vpcId").resources.length > 0);
    const gateway = exit === "internet" || isAttached;
    return [fixed("internet gateway", vpc, gateway, "the VPC has none"), publicAddress(place)];
  }
  // A route to another network shows that the VPC has an entrance, because a route can only name an attached gateway.
  const hasEntrance =
    vpc === undefined ||
    routes.leadToNetworks ||
    ENTRANCES.some(([type, property]) => stack.referrers(vpc, type, property).resources.length > 0);
  return [fixed(other, vpc, hasEntrance ? UNKNOWN : false, hasEntrance ? "no route leads back" : "the VPC has none")];
}

/** Builds the path from a network interface to an AWS service, through the route of the service's gateway endpoint. */
export function servicePath(network: Network, from: Spot, { address, far }: Outsider): Path {
  const { groups, acls, addresses, routes } = network;
  const { place } = from;
  const leadsThere = (far.service && routes.leadsTo(far.service, place.subnet)) ?? UNKNOWN;
  return {
    via: ["gateway endpoint"],
    requests: [
      ...leaving(network, from, address),
      groups.gate(place, "egress", far),
      acls.gate(place.subnet, "egress", addresses, address),
      routes.isAssumed(place.subnet)
        ? assume("routes of subnet", place.subnet)
        : fixed("routes of subnet", place.subnet, leadsThere, "none leads there"),
    ],
    answers: [acls.gate(place.subnet, "ingress", addresses, address)],
    clientPorts: clientPortsOf(place),
  };
}
