/** Combines flows of the port matrix into lanes. In a lane, every source can reach every destination. */

import { grouped } from "../../../model/grouped";
import type { Flow } from "../../../model/network/ports";

export type Peer = Flow["to"];

export interface Lane {
  readonly from: readonly Peer[];
  readonly to: readonly Peer[];
  readonly services: readonly Pick<Flow, "service" | "protocol" | "fromPort" | "toPort">[];
}

/** Combines flows with the same ends, in the order of the matrix. */
export function lanesOf(flows: readonly Flow[]): readonly Lane[] {
  const destinations = [...grouped(flows, ({ service, to }) => `${service} ${to}`).values()].map((same) => ({
    flow: same[0],
    from: same.map(({ from }) => from),
  }));
  const services = [...grouped(destinations, ({ flow, from }) => `${flow.service} ${endsOf(from)}`).values()].map(
    (same) => ({ ...same[0], to: same.map(({ flow }) => flow.to) }),
  );
  return [...grouped(services, ({ from, to }) => `${endsOf(from)} > ${endsOf(to)}`).values()].map((same) => ({
    from: same[0].from,
    to: same[0].to,
    services: same.map(({ flow }) => flow),
  }));
}

function endsOf(peers: readonly Peer[]): string {
  return [...peers].sort().join(" ");
}

/** "6443", "2379-2380" or "8472/udp". Without a protocol it is TCP. */
export function portText({ fromPort, toPort, protocol }: Lane["services"][number]): string {
  const ports = fromPort === toPort ? String(fromPort) : `${fromPort}-${toPort}`;
  return protocol === "tcp" ? ports : `${ports}/${protocol}`;
}
