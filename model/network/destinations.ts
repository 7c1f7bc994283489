/** The destinations of `network.destinations`, as network policies and the port matrix need them. */
import type { StackConfig } from "../../config/schema/schema";
import { defined } from "../defined";
import { mergeCidrs } from "./cidr";
import { listTierCidrs } from "./existing-vpc";
import { locateSegment } from "./network";

export interface DestinationPlan {
  readonly name: string;
  readonly reason: string;
  readonly protocol: "tcp" | "udp";
  readonly ports: readonly number[];
  /** Its addresses: the declared networks, or the whole segment of `subnets`. Empty for hosts. */
  readonly cidrs: readonly string[];
  /** DNS names on the internet, each with an optional "*." or "**." in front. Empty unless `cidrs` is. */
  readonly hosts: readonly string[];
  /** Set if it is in this VPC, and so has a security group. */
  readonly segment?: "database" | "endpoints";
  readonly peeringConnectionId?: string;
}

/** A destination as a peer of the port matrix, and as the role of its security group. */
export type DestinationPeer = `destination:${string}`;

/** Hosts can have any address, so everything below the network policies treats them as the internet. */
export function toPeer({ name, hosts }: DestinationPlan): DestinationPeer | "internet" {
  return hosts.length > 0 ? "internet" : `destination:${name}`;
}

export function planDestinations(config: StackConfig): readonly DestinationPlan[] {
  const { destinations = [], vpcId } = config.network;
  const locate = (segment: "database" | "endpoints"): readonly string[] =>
    vpcId === undefined ? [locateSegment(config, segment)] : listTierCidrs(config, segment);
  return destinations.map(
    ({ name, reason, protocol, ports, subnets, cidrs = [], hosts = [], peeringConnectionId }) => ({
      name,
      reason,
      protocol,
      ports,
      cidrs: subnets === undefined ? mergeCidrs(cidrs) : locate(subnets),
      hosts,
      ...defined({ segment: subnets, peeringConnectionId }),
    }),
  );
}
