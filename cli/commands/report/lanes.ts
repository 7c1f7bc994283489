/**
 * Groups the flows of the port matrix into lanes, which the network diagram draws as vertical lines. In a lane, every
 * source can reach every destination.
 */

import { grouped } from "../../../model/grouped";
import type { Flow } from "../../../model/network/ports";

/** A source or destination of a flow in the port matrix. */
export type Peer = Flow["to"];

/** A group of port matrix flows in which every source can reach every destination on every listed service. */
export interface Lane {
  readonly from: readonly Peer[];
  readonly to: readonly Peer[];
  readonly services: readonly Pick<Flow, "service" | "protocol" | "fromPort" | "toPort">[];
}

/** Groups flows with the same sources and destinations into lanes, in the order of the port matrix. */
export function lanesOf(flows: readonly Flow[]): readonly Lane[] {
  const byDestination = grouped(flows, ({ service, to }) => `${service} ${to}`);
  const destinations = [...byDestination.values()].map((same) => ({
    flow: same[0],
    from: same.map(({ from }) => from),
  }));
  const bySources = grouped(destinations, ({ flow, from }) => `${flow.service} ${endsOf(from)}`);
  const services = [...bySources.values()].map((same) => ({ ...same[0], to: same.map(({ flow }) => flow.to) }));
  const bySourcesAndDestinations = grouped(services, ({ from, to }) => `${endsOf(from)} > ${endsOf(to)}`);
  return [...bySourcesAndDestinations.values()].map((same) => ({
    from: same[0].from,
    to: same[0].to,
    services: same.map(({ flow }) => flow),
  }));
}

function endsOf(peers: readonly Peer[]): string {
  return [...peers].sort().join(" ");
}

/** Formats a flow's ports, such as "6443", "2379-2380" or "8472/udp". The protocol is left out for TCP. */
export function portText({ fromPort, toPort, protocol }: Lane["services"][number]): string {
  const ports = fromPort === toPort ? String(fromPort) : `${fromPort}-${toPort}`;
  return protocol === "tcp" ? ports : `${ports}/${protocol}`;
}
