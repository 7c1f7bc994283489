/**
 * The `refresh` command rewrites a table of AWS or Kubernetes data from its source. It writes nothing if a source
 * fails.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ExitCode } from "../../cli/lib/exit";
import { ROOT } from "../../cli/lib/root";
import { addFamilies, addRegions, listSdkInstanceTypes, listSdkRegions } from "./aws-names";
import { refreshKubernetes } from "./kubernetes";
import { refreshPrices } from "./prices";
import { type Refreshed, TABLES, type Table } from "./tables";

const REFRESH: Readonly<Record<Table, (text: string) => Refreshed | Promise<Refreshed>>> = {
  families: (text) => addFamilies(text, listSdkInstanceTypes()),
  regions: (text) => addRegions(text, listSdkRegions()),
  kubernetes: (text) => refreshKubernetes(text, "https://raw.githubusercontent.com/kubernetes/website/main"),
  prices: (text) => refreshPrices(text, "https://pricing.us-east-1.amazonaws.com"),
};

export async function refresh(table: Table): Promise<number> {
  const file = join(ROOT, TABLES[table]);
  const before = readFileSync(file, "utf8");
  const { text, notes } = await REFRESH[table](before);
  if (text !== before) writeFileSync(file, text);
  process.stdout.write(`${[`${TABLES[table]}: ${text === before ? "is current" : "written"}`, ...notes].join("\n")}\n`);
  return ExitCode.passed;
}
