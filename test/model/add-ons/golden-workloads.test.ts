/** The functions get the workloads' names without the add-ons' modules. `UPDATE_GOLDEN=1 npm test -- golden` writes them. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";
import { ADD_ON_WORKLOADS } from "../../../model/add-ons/catalog";

const FILE = join(PALISADE_ROOT, "model", "add-ons", "workload-names.ts");

test("workload-names.ts lists the workloads of every add-on", () => {
  const rows = ADD_ON_WORKLOADS.map(
    ({ addOn, kind, namespace, name }) =>
      `  { addOn: "${addOn}", kind: "${kind}", namespace: "${namespace}", name: "${name}" },`,
  );
  const text = `/** Generated from ADD_ONS by test/model/add-ons/golden-workloads.test.ts: do not edit. */
// biome-ignore format: generated.
export const WORKLOAD_NAMES = [
${rows.join("\n")}
] as const;
`;
  if (process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] === undefined) writeFileSync(FILE, text);
  expect(readFileSync(FILE, "utf8")).toBe(text);
});
