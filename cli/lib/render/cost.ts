/** Formats an environment's cost estimate as one line and as a table. */
import { type Cost, NOT_COUNTED } from "../cost/cost";
import { heading, table, WIDTH, wrapped } from "../terminal";

/**
 * Returns a one-line summary of a cost estimate, such as "about 869 USD a month at list prices of November 2025,
 * without ...". `region` is the environment's region, and the summary says so if another region's prices were used.
 */
export function costLine(
  { monthly, pricesFrom, unpriced, ...cost }: Cost,
  region: string,
  list: (names: readonly string[]) => string = (names) => names.join(", "),
): string {
  const left = `${NOT_COUNTED}${unpriced.length === 0 ? "" : `; no price for ${list(unpriced)}`}`;
  const whose = cost.region === region ? "" : ` for ${cost.region} (prices for ${region} are not known)`;
  return `about ${Math.round(monthly).toLocaleString("en-US")} USD a month at list prices of ${pricesFrom}${whose}, without ${left}`;
}

export function renderCost(cost: Cost, region: string): string {
  const rows = cost.lines.map(({ what, count, monthly }) => [what, count.toLocaleString("en-US"), monthly.toFixed(2)]);
  return [
    heading("Cost"),
    ...wrapped(costLine(cost, region), WIDTH),
    table(
      [
        { title: "WHAT", width: 44, grows: true },
        { title: "COUNT", width: 12 },
        { title: "USD A MONTH", width: 12 },
      ],
      rows,
    ),
  ].join("\n");
}
