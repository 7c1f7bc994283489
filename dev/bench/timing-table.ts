import { renderTerminalTable } from "../../cli/lib/terminal";
import { computeMinMedianMax } from "./process-run";

/** Renders a table with the minimum, median and maximum of several runs, with one row for each measurement. */
export function renderTimingTable(rows: readonly (readonly [string, readonly number[]])[]): string {
  return renderTerminalTable(
    [
      { title: "WHAT", width: 38 },
      { title: "MIN", width: 8 },
      { title: "MEDIAN", width: 8 },
      { title: "MAX", width: 8 },
    ],
    rows.map(([title, values]) => {
      const { min, median, max } = computeMinMedianMax(values);
      return [title, ...[min, median, max].map((value) => String(Math.round(value)))];
    }),
  );
}
