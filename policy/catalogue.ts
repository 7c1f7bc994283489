/** Collects every policy of the pack into one list, in the order of the checklist. */
import type { Rule } from "./rule";
import * as modules from "./rules";

const GROUPS = ["INF", "CRT", "ACC", "K8S", "MON", "BCK", "CMP"];

/** Distinguishes policy definitions from the other exports of their modules, such as helpers and constants. */
function isRule(value: unknown): value is Rule {
  return typeof value === "object" && value !== null && "scope" in value && "remediation" in value;
}

function placeOf({ id, name }: Rule): string {
  return `${GROUPS.indexOf(id.slice(0, 3))} ${id} ${name}`;
}

/** Every policy of the pack, sorted by checklist item and then by name. */
export const RULES: readonly Rule[] = Object.values<unknown>(modules)
  .filter(isRule)
  .sort((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1));
