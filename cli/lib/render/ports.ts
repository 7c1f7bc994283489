/**
 * Formats the port matrix: the open ports of each destination, and the sources that can reach them. The reason for each
 * port is in docs/reference/port-matrix.md and plan.json.
 */

import { grouped } from "../../../model/grouped";
import type { Flow } from "../../../model/network/ports";
import { groupedTable, heading, paint } from "../terminal";

const KUBESPAN = [
  "encryption.kubeSpan: between nodes every port is open. Talos accepts everything",
  "from KubeSpan's interface before it applies the host firewall, and security",
  "groups only see 51820/udp. With encryption.wireGuard the matrix still holds.",
];

/**
 * Formats the port matrix as a table. If KubeSpan is on, it adds a warning that the matrix doesn't apply between nodes.
 */
export function renderPorts(flows: readonly Flow[], kubeSpan: boolean): string {
  return [
    heading(
      `Port matrix (${flows.length} flows; everything else is closed${kubeSpan ? ", but not between nodes" : ""})`,
    ),
    ...(kubeSpan ? KUBESPAN.map((line) => paint.yellow(line)) : []),
    flowTable(flows),
  ].join("\n");
}

function flowTable(flows: readonly Flow[]): string {
  return groupedTable(
    [
      { title: "  PORT", width: 17 },
      { title: "SERVICE", width: 22 },
      { title: "FROM", width: 41, grows: true },
    ],
    [...grouped(flows, ({ to }) => to)].map(([to, own]) => [`to ${to}`, services(own)]),
  );
}

/** Returns one table row for each service of a destination, with all sources that can reach the service. */
function services(flows: readonly Flow[]): readonly (readonly string[])[] {
  return [...grouped(flows, ({ service }) => service)].map(([service, same]) => {
    const { fromPort, toPort, protocol } = same[0];
    const ports = fromPort === toPort ? fromPort : `${fromPort}-${toPort}`;
    return [`  ${ports}/${protocol}`, service, same.map(({ from }) => from).join(", ")];
  });
}
