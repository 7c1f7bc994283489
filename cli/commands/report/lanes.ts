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
    from: same.map(({ from }) => from),
    to: same.slice(0, 1).map(({ to }) => to),
    services: same.slice(0, 1),
  }));
  const services = joined(
    destinations,
    ({ services: [own], from }) => `${own?.service} ${endsOf(from)}`,
    (lane, same) => ({ ...lane, to: same.flatMap(({ to }) => to) }),
  );
  return joined(
    services,
    ({ from, to }) => `${endsOf(from)} > ${endsOf(to)}`,
    (lane, same) => ({ ...lane, services: same.flatMap((own) => own.services) }),
  );
}

/** Combines lanes with the same key. `join` gets the first of them, and all of them. */
function joined(
  lanes: readonly Lane[],
  keyOf: (lane: Lane) => string,
  join: (first: Lane, same: readonly Lane[]) => Lane,
): readonly Lane[] {
  return [...grouped(lanes, keyOf).values()].flatMap((same) => same.slice(0, 1).map((first) => join(first, same)));
}

function endsOf(peers: readonly Peer[]): string {
  return [...peers].sort().join(" ");
}

/** "6443", "2379-2380" or "8472/udp". Without a protocol it is TCP. */
export function portText({ fromPort, toPort, protocol }: Lane["services"][number]): string {
  const ports = fromPort === toPort ? String(fromPort) : `${fromPort}-${toPort}`;
  return protocol === "tcp" ? ports : `${ports}/${protocol}`;
}
