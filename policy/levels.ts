/**
 * Reads the enforcement level of each policy in one environment. The files are CrossGuard's own configuration
 * (`--policy-pack-config`), which the offline preview and the gate read as the engine does. The engine ignores unknown
 * policy names, and also lowers critical policies. Palisade rejects both.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DEFAULT_PIN, isEnforced, type RequirementsVersion } from "./requirements";
import type { Rule, RuleFacts } from "./rule";
import { spellDocs } from "./spelling";
import { isObject, parseJson } from "./stack/value";
import { NO_SUPPRESSIONS, suppressionRule } from "./suppressions";

/** The folder with one file of enforcement levels for each environment, relative to the folder of the stack files. */
export const LEVELS_FOLDER = "policy/config";

const LEVELS = ["advisory", "mandatory", "remediate", "disabled"] as const;
/**
 * A CrossGuard enforcement level. With `remediate`, a resource's inputs are corrected first, and whatever is still
 * wrong fails as with `mandatory`.
 */
export type Level = (typeof LEVELS)[number];

/** The enforcement levels that an environment's file sets. */
export interface Levels {
  /** The level of every policy that has no entry in `policies`. */
  readonly all?: Level;
  readonly policies: ReadonlyMap<string, Level>;
}

/** Levels that override nothing, so that every policy keeps the level of its definition. */
export const OWN_LEVELS: Levels = { policies: new Map() };

/** Returns the level of a policy in an environment: its own entry, else `all`, else the level of its definition. */
export function levelOf({ all, policies }: Levels, { name, level }: Pick<RuleFacts, "name" | "level">): Level {
  return policies.get(name) ?? all ?? level;
}

/**
 * Returns whether a level is less strict than the policy's definition: the policy is disabled, or is mandatory by
 * definition but only advisory here.
 */
export function isLowered({ level: own }: Pick<RuleFacts, "level">, level: Level): boolean {
  return level === "disabled" || (own === "mandatory" && level === "advisory");
}

/**
 * Returns whether a policy only warns because it is newer than the stack's requirements pin. A policy that the levels
 * name or lower is not deferred. A stricter level for `all` doesn't end the deferral.
 */
export function isDeferred(rule: RuleFacts, pin: RequirementsVersion, levels: Levels): boolean {
  if (isEnforced(rule.since, pin) || levels.policies.has(rule.name)) return false;
  return !isLowered(rule, levelOf(levels, rule));
}

export type LevelsOrProblems = Levels | { readonly problems: readonly string[] };

/**
 * Reads the enforcement levels of an environment from a folder such as `policy/config`. If the environment has no file,
 * every policy keeps the level of its definition. Each problem begins with the file's name.
 */
export function levelsIn(
  folder: string,
  environment: string,
  rules: readonly Rule[],
  pin = DEFAULT_PIN,
): LevelsOrProblems {
  const name = `${environment}.json`;
  // The file is looked up in the folder's listing, not by path, because an exported state may give its stack any name.
  if (!existsSync(folder) || !readdirSync(folder).includes(name)) return OWN_LEVELS;
  const read = readLevels(readFileSync(join(folder, name), "utf8"), rules, pin);
  return "problems" in read
    ? { problems: read.problems.map((problem) => `${LEVELS_FOLDER}/${name}: ${problem}`) }
    : read;
}

/**
 * Returns the problems of every levels file in the folder. All files are validated because the engine passes a pack
 * neither the name of the file in use nor that file's errors.
 */
export function problemsIn(folder: string, rules: readonly Rule[]): readonly string[] {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(".json")) : [];
  return names.sort().flatMap((name) => {
    const read = levelsIn(folder, name.slice(0, -".json".length), rules);
    return "problems" in read ? read.problems : [];
  });
}

/**
 * Parses and validates the text of an enforcement levels file.
 *
 * @param text `{"<policy>": "<level>" | {"enforcementLevel": "<level>"}, "all": ...}` in JSON.
 * @param definitions All policies of the pack.
 * @param pin The stack's requirements pin. `all` may lower a critical policy that is newer than the pin.
 * @returns The levels, or every problem, with what is wrong, the given value and what to do.
 */
export function readLevels(text: string, rules: readonly Rule[], pin = DEFAULT_PIN): LevelsOrProblems {
  const json = parseJson(text);
  if (json === undefined) return { problems: ['is not JSON; write {"<policy>": "<level>"}'] };
  if (!isObject(json)) return { problems: ['is no JSON object; write {"<policy>": "<level>"}'] };
  const known = new Map([...rules, suppressionRule(NO_SUPPRESSIONS)].map((rule) => [rule.name, rule]));
  const policies = new Map<string, Level>();
  const problems: string[] = [];
  for (const [name, given] of Object.entries(json)) {
    // Palisade's policies have no setting but `enforcementLevel`, so an object with any other key is a mistake.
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
