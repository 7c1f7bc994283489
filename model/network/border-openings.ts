/**
 * What each segment's border must let through so that the flows of the matrix work: requests and replies, also through
 * gateways and with preserved client addresses.
 */
import type { StackConfig } from "../../config/schema/schema";
import { isPrivateCidr } from "./cidr";
import { isBehindTransitGateway, type NetworkPlan, segmentOf } from "./network";
import { isRole, peerCidrs, preservedClientFlows } from "./peers";
import { type Flow, findPort, ROLE_SEGMENTS, type Role } from "./ports";
import type { SegmentName } from "./segments";

type Outside = Exclude<Flow["to"], Role>;
type Range = readonly [number, number];
type Direction = BorderOpening["direction"];
/** Packets that may cross a segment's border. `cidr` is the far side, and the ports are the destination's. */
export interface BorderOpening {
  readonly direction: "ingress" | "egress";
  readonly protocol: "tcp" | "udp";
  readonly cidr: string;
  readonly fromPort: number;
  readonly toPort: number;
  /** True if ports between this range and another were left out on purpose, so the ranges must not be joined. */
  readonly exact: boolean;
}

/** The client chooses the port that replies go to. NAT gateways, load balancers and clients of any system stay within this range. */
const REPLY_PORTS: readonly Range[] = [[1024, 65535]];

/**
 * Ports for replies from outside the VPC to nodes, without those of etcd, the Kubernetes API, kubelets and Talos. Linux
 * picks ports from 32768 to 60999, and Talos reserves 50000 and 50001 on the host. Pods have a range of their own: a
 * pod that happens to pick 50000 or 50001 gets no reply from outside the VPC and has to connect again (2 of 28,232
 * ports).
 */
const NODE_REPLY_PORTS: readonly Range[] = [
  [1024, 2378],
  [2381, 6442],
  [6444, 10249],
  [10251, 49999],
  [50002, 65535],
];

/** Linux's ephemeral ports. Lower ones would include VXLAN (8472), which has no authentication. */
const NODE_UDP_REPLY_PORTS: readonly Range[] = [[32768, 65535]];

/** Both directions of every flow, at every segment border that its packets cross. */
export function borderOpenings(
  config: StackConfig,
  network: NetworkPlan,
  flows: readonly Flow[],
): ReadonlyMap<SegmentName, BorderOpening[]> {
  const openings = new Map<SegmentName, BorderOpening[]>();

  // etcd's metrics need no credentials, so replies from outside can't use their port either.
  const hasEtcdMetrics = flows.some(({ service }) => service === "etcd-metrics");
  const findNodeReplyPorts = (segment: SegmentName): readonly Range[] =>
    NODE_REPLY_PORTS.map(([from, to]) => [
      hasEtcdMetrics && segment === "control-plane" && from === findPort("etcd-metrics") ? from + 1 : from,
      to,
    ]);

  for (const flow of flows) {
    outgoing(flow);
    incoming(flow);
    betweenMembers(flow);
    for (const [inside, outside, requests] of [
      [flow.from, flow.to, "leave"],
      [flow.to, flow.from, "enter"],
    ] as const) {
      if (!isRole(inside) || isRole(outside)) continue;
      for (const cidr of peerCidrs(config, network, outside)) throughGateway(flow, inside, outside, cidr, requests);
    }
  }
  // Nothing changes between a load balancer and its clients: only the target sees the client's address.
  for (const flow of preservedClientFlows(flows)) incoming(flow);
  return openings;

  function outgoing(flow: Flow): void {
    if (!isRole(flow.from)) return;
    const segment = ROLE_SEGMENTS[flow.from];
    for (const cidr of peerCidrs(config, network, flow.to)) {
      const node = segment === "control-plane" || segment === "worker";
      const toNode = flow.protocol === "udp" ? NODE_UDP_REPLY_PORTS : findNodeReplyPorts(segment);
      open(flow, segment, "egress", cidr, node && !isRole(flow.to) ? toNode : REPLY_PORTS);
    }
  }

  function incoming(flow: Flow): void {
    const segment = isRole(flow.to) ? ROLE_SEGMENTS[flow.to] : flow.destination?.segment;
    if (segment === undefined) return;
    // Only the security group has room for the public gateway's allow-list.
    for (const cidr of peerCidrs(config, network, flow.from === "web-public-client" ? "internet" : flow.from)) {
      open(flow, segment, "ingress", cidr);
    }
  }

  /** Resources with a destination's security group may be in different zones, such as an RDS proxy and its database. */
  function betweenMembers(flow: Flow): void {
    const segment = flow.destination?.segment;
    if (segment === undefined) return;
    for (const cidr of segmentOf(network, segment).cidrs) {
      open(flow, segment, "ingress", cidr);
      open(flow, segment, "egress", cidr);
    }
  }

  /**
   * Gateways have interfaces in subnets too, whose ACLs see the packets: NAT in the public segment, the transit
   * gateway's attachment in its own.
   */
  function throughGateway(flow: Flow, inside: Role, outside: Outside, cidr: string, requests: "leave" | "enter"): void {
    // A peering connection has no interface in a subnet.
    if (flow.destination?.peeringConnectionId !== undefined) return;
    const own = segmentOf(network, ROLE_SEGMENTS[inside]);
    const gateway = gatewayTo(config, outside, cidr, requests);
    if (gateway === "transit" || (gateway === "nat" && config.network.nat === "transit-gateway")) {
      const transit = network.transitGateway;
      if (transit === undefined) return;
      // For an attachment's subnet, AWS applies only these two: ingress by source from the VPC, and egress by destination into the VPC.
      open(flow, transit.segment, requests === "leave" ? "ingress" : "egress", own.cidr);
    } else if (gateway === "nat" && network.natZoneKeys.length > 0) {
      open(flow, "public", "ingress", own.cidr);
      open(flow, "public", "egress", cidr);
    }
  }

  /** Opens `direction` for the requests, and the other one for their replies. */
  function open(flow: Flow, segment: SegmentName, direction: Direction, cidr: string, replies = REPLY_PORTS): void {
    const { protocol, fromPort, toPort } = flow;
    const list = openings.get(segment) ?? [];
    openings.set(segment, list);
    list.push({ direction, protocol, cidr, fromPort, toPort, exact: false });
    // UDP between nodes uses the same ports in both directions (a test checks that), so each direction has a flow of its own.
    if (flow.protocol === "udp" && flow.destination === undefined) return;
    const back = direction === "ingress" ? "egress" : "ingress";
    for (const [from, to] of replies)
      list.push({ direction: back, protocol, cidr, fromPort: from, toPort: to, exact: replies.length > 1 });
  }
}

/** Undefined if packets go through the load balancer or the S3 gateway endpoint, or stay within the VPC. */
function gatewayTo(
  config: StackConfig,
  outside: Outside,
  cidr: string,
  requests: "leave" | "enter",
): "transit" | "nat" | undefined {
  switch (outside) {
    case "admin-network":
    case "web-client":
      return "transit";
    case "internet":
      // What comes from there goes straight to a public address of the load balancer.
      return requests === "leave" ? "nat" : undefined;
    case "api-client":
    case "web-public-client":
    case "s3":
      return undefined;
    default:
      if (isBehindTransitGateway(config, cidr)) return "transit";
      return isPrivateCidr(cidr) ? undefined : "nat";
  }
}
