/**
 * Reads the project's own settings for the policies: the enforcement levels of each environment, and the suppressions.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { RULES } from "../../policy/catalogue";
import { LEVELS_FOLDER, type Levels, levelsIn } from "../../policy/levels";
import type { RequirementsVersion } from "../../policy/requirements";
import { type Suppressions, suppressionsIn } from "../../policy/suppressions";
import { ExpectedError } from "../lib/exit";
import { PROJECT_FOLDER } from "../lib/root";

/**
 * Reads the enforcement levels from `policy/config/<environment>.json` in `folder`. Throws an ExpectedError that lists
 * every problem of that file.
 */
export function environmentLevels(
  environment: string,
  folder: string = PROJECT_FOLDER,
  pin?: RequirementsVersion,
): Levels {
  const read = levelsIn(join(folder, LEVELS_FOLDER), environment, RULES, pin);
  if ("problems" in read) throw new ExpectedError(read.problems.join("\n"));
  return read;
}

/**
 * Returns the path of an environment's levels file for the Pulumi engine, or undefined if there is none. Throws an
 * ExpectedError if the file is invalid.
 */
export function levelsFile(
  environment: string,
  folder: string = PROJECT_FOLDER,
  pin?: RequirementsVersion,
): string | undefined {
  environmentLevels(environment, folder, pin);
  const file = join(folder, LEVELS_FOLDER, `${environment}.json`);
  return existsSync(file) ? file : undefined;
}

/** Reads the suppressions from `policy/suppressions.yaml` in `folder`. */
export function acceptedFindings(now: Date = new Date(), folder: string = PROJECT_FOLDER): Suppressions {
  return suppressionsIn(folder, RULES, now);
}
