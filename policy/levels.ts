/**
 * How strictly each policy holds in one environment: CrossGuard's own configuration (`--policy-pack-config`), which the preview and the gate read as
 * the engine does. The engine ignores unknown names, and lowers critical policies too. Here both are errors.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DEFAULT_PIN, isEnforced, type RequirementsVersion } from "./requirements";
import type { Rule, RuleFacts } from "./rule";
import { spellDocs } from "./spelling";
import { isObject, parseJson } from "./stack/value";
import { NO_SUPPRESSIONS, suppressionRule } from "./suppressions";

/** Below the folder that holds the team's stack files: one file for each environment. */
export const LEVELS_FOLDER = "policy/config";

const LEVELS = ["advisory", "mandatory", "remediate", "disabled"] as const;
/** `remediate`: inputs are corrected first, and what is still wrong then fails as under `mandatory`. */
export type Level = (typeof LEVELS)[number];

export interface Levels {
  /** Of every policy that is not named. */
  readonly all?: Level;
  readonly policies: ReadonlyMap<string, Level>;
}

/** Every policy at the level of its rule. */
export const OWN_LEVELS: Levels = { policies: new Map() };

export function levelOf({ all, policies }: Levels, { name, level }: Pick<RuleFacts, "name" | "level">): Level {
  return policies.get(name) ?? all ?? level;
}

/** Less strict than the rule itself: it stops nothing, or is not checked at all. */
export function isLowered({ level: own }: Pick<RuleFacts, "level">, level: Level): boolean {
  return level === "disabled" || (own === "mandatory" && level === "advisory");
}

/** A policy that is newer than the pin only warns, unless the levels name it or lower it. `all` doesn't raise it. */
export function isDeferred(rule: RuleFacts, pin: RequirementsVersion, levels: Levels): boolean {
  return !isEnforced(rule.since, pin) && !levels.policies.has(rule.name) && !isLowered(rule, levelOf(levels, rule));
}

export type LevelsOrProblems = Levels | { readonly problems: readonly string[] };

/** Of an environment, from a folder like `policy/config`; without a file every policy is at the level of its rule. Problems name the file. */
export function levelsIn(
  folder: string,
  environment: string,
  rules: readonly Rule[],
  pin = DEFAULT_PIN,
): LevelsOrProblems {
  const name = `${environment}.json`;
  // By the list of the folder: an exported state may give its stack any name.
  if (!existsSync(folder) || !readdirSync(folder).includes(name)) return OWN_LEVELS;
  const read = readLevels(readFileSync(join(folder, name), "utf8"), rules, pin);
  return "problems" in read
    ? { problems: read.problems.map((problem) => `${LEVELS_FOLDER}/${name}: ${problem}`) }
    : read;
}

/** Problems of every file in the folder: the engine tells a pack neither which file it uses nor what is wrong with it. */
export function problemsIn(folder: string, rules: readonly Rule[]): readonly string[] {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(".json")) : [];
  return names.sort().flatMap((name) => {
    const read = levelsIn(folder, name.slice(0, -".json".length), rules);
    return "problems" in read ? read.problems : [];
  });
}

/**
 * @param text `{"<policy>": "<level>" | {"enforcementLevel": "<level>"}, "all": ...}` in JSON.
 * @param rules all that there are.
 * @param pin `all` may lower a critical policy that is newer.
 * @returns the levels, or every problem: what is wrong, the value that was given, what to do.
 */
export function readLevels(text: string, rules: readonly Rule[], pin = DEFAULT_PIN): LevelsOrProblems {
  const json = parseJson(text);
  if (json === undefined) return { problems: ['is not JSON; write {"<policy>": "<level>"}'] };
  if (!isObject(json)) return { problems: ['is no JSON object; write {"<policy>": "<level>"}'] };
  const known = new Map([...rules, suppressionRule(NO_SUPPRESSIONS)].map((rule) => [rule.name, rule]));
  const policies = new Map<string, Level>();
  const problems: string[] = [];
  for (const [name, given] of Object.entries(json)) {
    // Our policies take no other setting: another key is a mistake.
    const stated = isObject(given) && Object.keys(given).length === 1 ? given["enforcementLevel"] : given;
    const level = LEVELS.find((one) => one === stated);
    const rule = known.get(name);
    if (rule === undefined && name !== "all")
      problems.push(
        `${JSON.stringify(name)}: is no policy of the pack; ${spellDocs("docs/reference/checklist.md")} lists their names`,
      );
    else if (level === undefined)
      problems.push(`${name}: must be a level, got ${JSON.stringify(given)}; use ${LEVELS.join(", ")}`);
    else policies.set(name, level);
    if (level !== undefined && rule?.severity === "critical" && isLowered(rule, level))
      problems.push(`${name}: is critical and cannot be lowered, got "${level}"; use mandatory`);
  }
  const all = policies.get("all");
  policies.delete("all");
  const levels: Levels = { policies, ...(all === undefined ? {} : { all }) };
  const lowered = [...known.values()].filter(
    (rule) =>
      isEnforced(rule.since, pin) &&
      !policies.has(rule.name) &&
      rule.severity === "critical" &&
      isLowered(rule, levelOf(levels, rule)),
  );
  if (lowered.length > 0) {
    const names = lowered.map(({ name }) => name).join(", ");
    problems.push(`all: would lower critical policies, got "${all}"; name them as mandatory beside it: ${names}`);
  }
  return problems.length > 0 ? { problems } : levels;
}
