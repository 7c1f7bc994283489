/** The destinations of `network.destinations`, as network policies and the port matrix need them. */
import type { StackConfig } from "../../config/schema";
import { defined } from "../defined";
import { mergeCidrs } from "./cidr";
import { locateSegment } from "./network";

export interface DestinationPlan {
  readonly name: string;
  readonly reason: string;
  readonly protocol: "tcp" | "udp";
  readonly ports: readonly number[];
  /** Its addresses: the declared networks, or the whole segment of `subnets`. Empty for hosts. */
  readonly cidrs: readonly string[];
  /** DNS names on the internet, each with an optional "*." in front. Empty unless `cidrs` is. */
  readonly hosts: readonly string[];
  /** Set if it is in this VPC, and so has a security group. */
  readonly segment?: "database" | "endpoints";
}

export function planDestinations(config: StackConfig): readonly DestinationPlan[] {
  const { destinations = [] } = config.network;
  return destinations.map(({ name, reason, protocol, ports, subnets, cidrs = [], hosts = [] }) => ({
    name,
    reason,
    protocol,
    ports,
    cidrs: subnets === undefined ? mergeCidrs(cidrs) : [locateSegment(config, subnets)],
    hosts,
    ...defined({ segment: subnets }),
  }));
}

/** What an `allow` asks for. Without ports: all those of the destination. */
export interface EgressRequest {
  readonly destination: string;
  readonly ports?: readonly number[] | undefined;
}

/**
 * Why a layer below the network policies would drop this traffic, with the hop and the fix; undefined if none would.
 * Security groups, network ACLs and routes are derived from the same list, so the first hop decides. The reachability
 * policy reports resources of the program that block a declared destination.
 */
export function findBlockedHop(
  destinations: readonly DestinationPlan[],
  { destination: name, ports = [] }: EgressRequest,
): string | undefined {
  const hop = "the egress rules of the workers' security group would block";
  const destination = destinations.find((candidate) => candidate.name === name);
  if (destination === undefined) {
    const declared = destinations.map((other) => other.name).join(", ") || "none";
    return `${hop} ${JSON.stringify(name)}, which is not a destination (declared: ${declared}). Add it to palisade:network.destinations`;
  }
  const closed = ports.filter((port) => !destination.ports.includes(port));
  if (closed.length === 0) return undefined;
  const key = `palisade:network.destinations[${destinations.indexOf(destination)}].ports`;
  return `${hop} port ${closed.join(", ")} of ${name} (open: ${destination.ports.join(", ")}). Add it to ${key}`;
}
