/**
 * Formats the results of the reachability analysis: the possible connections, and the path of a packet through the
 * network.
 */

import { grouped } from "../../../model/grouped";
import { listAssumptions } from "../../../policy/assumptions";
import type { Proof } from "../../../policy/reachability/proof";
import { type Step, stepText } from "../../../policy/reachability/survey";
import { trafficText } from "../../../policy/reachability/traffic";
import type { ReachableFlow } from "../../evaluate/flows";
import { groupedTable, heading, paint, WIDTH, wrapped } from "../terminal";

/** Formats the preview's section that says whether the network matches the port matrix, and lists each difference. */
export function renderProof({ network, matrix, differences, pairs }: Proof): string {
  const asked = `${pairs.length} pairs checked, using only the resources`;
  if (matrix === undefined)
    return `${heading("Reachability")}\nnot compared with a port matrix, because the stack has none`;
  let summary: string;
  if (differences.length > 0) {
    summary = paint.red(`${differences.length} differences from the port matrix`);
  } else if (listAssumptions(network.stack).length > 0) {
    summary = paint.yellow("assumed to match the port matrix");
  } else {
    summary = paint.green("exactly as in the port matrix");
  }
  const lines = differences.flatMap(({ kind, certain, from, to, traffic }) =>
    wrapped(`${certain ? kind : `perhaps ${kind}`}: ${from} to ${to}, ${trafficText(traffic)}`, WIDTH - 2),
  );
  return [heading("Reachability"), `${summary} (${asked})`, ...lines.map((line) => `  ${line}`)].join("\n");
}

/** Formats the possible connections as a table that is grouped by destination, with a row for each port and path. */
export function renderFlows(flows: readonly ReachableFlow[]): string {
  const portOf = ({ protocol, ports, certain, assumed }: ReachableFlow) =>
    `  ${ports === "" ? protocol : `${ports}/${protocol}`}${certain ? "" : " ?"}${assumed ? " *" : ""}`;
  const rows = (own: readonly ReachableFlow[]) =>
    [...grouped(own, (flow) => `${portOf(flow)}\n${flow.via.join(", ")}`)].map(([key, same]) => {
      const [port = "", via = ""] = key.split("\n");
      return [port, same.map(({ from }) => from).join(", "), via];
    });
  return groupedTable(
    [
      { title: "  PORT", width: 19 },
      { title: "FROM", width: 31, grows: true },
      { title: "BY", width: 30, grows: true },
    ],
    [...grouped(flows, ({ to }) => to)]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([to, own]) => [`to ${to}`, rows(own)]),
  );
}

const STATES: Readonly<Record<Step["state"], (text: string) => string>> = {
  open: paint.green,
  assumed: paint.yellow,
  closed: paint.red,
  undecided: paint.yellow,
};

/** Formats the steps of a packet's path, each with its state and the resource that decides it. */
export function renderSteps(steps: readonly Step[]): string {
  return steps
    .map((step) => {
      const text = wrapped(stepText(step), WIDTH - 11).join(`\n${" ".repeat(11)}`);
      return `${STATES[step.state](step.state.padEnd(9))}  ${text}`;
    })
    .join("\n");
}
