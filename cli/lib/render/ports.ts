/**
 * Formats the port matrix: the open ports of each destination, and the sources that can reach them. The reason for each
 * port is in docs/reference/port-matrix.md and plan.json.
 */

import { groupByKey } from "../../../model/grouping";
import type { NetworkFlow } from "../../../model/network/ports";
import { formatHeading, renderGroupedTable, terminalColors } from "../terminal";

const KUBESPAN_WARNING = [
  "encryption.kubeSpan: between nodes every port is open. Talos accepts everything",
  "from KubeSpan's interface before it applies the host firewall, and security",
  "groups only see 51820/udp. With encryption.wireGuard the matrix still holds.",
];

/**
 * Formats the port matrix as a table. If KubeSpan is on, it adds a warning that the matrix doesn't apply between nodes.
 */
export function renderPortMatrix(flows: readonly NetworkFlow[], kubeSpan: boolean): string {
  return [
    formatHeading(
      `Port matrix (${flows.length} flows; everything else is closed${kubeSpan ? ", but not between nodes" : ""})`,
    ),
    ...(kubeSpan ? KUBESPAN_WARNING.map((line) => terminalColors.yellow(line)) : []),
    renderFlowTable(flows),
  ].join("\n");
}

function renderFlowTable(flows: readonly NetworkFlow[]): string {
  return renderGroupedTable(
    [
      { title: "  PORT", width: 17 },
      { title: "SERVICE", width: 22 },
      { title: "FROM", width: 41, grows: true },
    ],
    [...groupByKey(flows, ({ to }) => to)].map(([to, destinationFlows]) => [
      `to ${to}`,
      buildServiceRows(destinationFlows),
    ]),
  );
}

/** Returns one table row for each service of a destination, with all sources that can reach the service. */
function buildServiceRows(flows: readonly NetworkFlow[]): readonly (readonly string[])[] {
  return [...groupByKey(flows, ({ service }) => service)].map(([service, serviceFlows]) => {
    const { fromPort, toPort, protocol } = serviceFlows[0];
    const ports = fromPort === toPort ? fromPort : `${fromPort}-${toPort}`;
    return [`  ${ports}/${protocol}`, service, serviceFlows.map(({ from }) => from).join(", ")];
  });
}
