import { table } from "../../cli/lib/terminal";
import { spreadOf } from "./process-run";

/** Renders a table with the minimum, median and maximum of several runs, with one row for each measurement. */
export function spreads(rows: readonly (readonly [string, readonly number[]])[]): string {
  return table(
    [
      { title: "WHAT", width: 38 },
      { title: "MIN", width: 8 },
      { title: "MEDIAN", width: 8 },
      { title: "MAX", width: 8 },
    ],
    rows.map(([title, values]) => {
      const { min, median, max } = spreadOf(values);
      return [title, ...[min, median, max].map((value) => String(Math.round(value)))];
    }),
  );
}
