/**
 * Says for each input of an AWS resource whether a change replaces the resource or updates it in place, as measured with
 * the real provider. Where that depends on the value, `SOMETIMES` in `aws-changes.ts` decides.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PALISADE_ROOT } from "../../../cli/lib/root";

/** A line has a type, an effect and an input. */
export const CHANGES_FILE = "test/golden/aws-changes.txt";
export const MEASURE_CHANGES = "UPDATE_GOLDEN=1 npm run test:providers -- change-tables";

const ROWS = readFileSync(join(PALISADE_ROOT, CHANGES_FILE), "utf8")
  .split("\n")
  .filter((line) => line.startsWith("aws:"))
  .map((line) => line.split(" "));

function listInputs(wanted: "replaces" | "updates"): Readonly<Record<string, readonly string[]>> {
  const table: Record<string, string[]> = {};
  for (const [type = "", effect, input = ""] of ROWS) {
    table[type] ??= [];
    if (effect === wanted) table[type].push(input);
  }
  return table;
}

/** Inputs whose change replaces the resource. A dot leads into an object, or into each item of a list. An entry covers everything below it. */
export const REPLACED_BY = listInputs("replaces");

/** Inputs whose change updates the resource in place. Inputs in neither table were not measured. */
export const UPDATED_BY = listInputs("updates");
