import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../../cli/lib/root";

/** Generated from the schema. */
const REFERENCE = readFileSync(join(ROOT, "docs", "reference", "configuration.md"), "utf8");

/** Whether a text names a key of the stack file, and nothing that only looks like one. */
export function namesKeys(advice: string): boolean {
  const keys = advice.match(/(?<= )(?:palisade:\w+|\w+(?:\.\w+)+)/g) ?? [];
  return keys.length > 0 && keys.every((key) => REFERENCE.includes(`\`${key}\``) || REFERENCE.includes(`## ${key}\n`));
}
