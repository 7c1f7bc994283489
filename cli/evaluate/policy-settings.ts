/** The project's own settings for the policies: how strict each one is in an environment, and which findings are accepted. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { RULES } from "../../policy/catalogue";
import { LEVELS_FOLDER, type Levels, levelsIn } from "../../policy/levels";
import type { RequirementsVersion } from "../../policy/requirements";
import { type Suppressions, suppressionsIn } from "../../policy/suppressions";
import { ExpectedError } from "../lib/exit";
import { PROJECT_FOLDER } from "../lib/root";

/** Reads `policy/config/<environment>.json` in `folder`. Throws ExpectedError with every problem of that file. */
export function environmentLevels(
  environment: string,
  folder: string = PROJECT_FOLDER,
  pin?: RequirementsVersion,
): Levels {
  const read = levelsIn(join(folder, LEVELS_FOLDER), environment, RULES, pin);
  if ("problems" in read) throw new ExpectedError(read.problems.join("\n"));
  return read;
}

/** The same file as a path for the Pulumi engine; undefined if there is none. Throws as above. */
export function levelsFile(
  environment: string,
  folder: string = PROJECT_FOLDER,
  pin?: RequirementsVersion,
): string | undefined {
  environmentLevels(environment, folder, pin);
  const file = join(folder, LEVELS_FOLDER, `${environment}.json`);
  return existsSync(file) ? file : undefined;
}

/** Reads `policy/suppressions.yaml` in `folder`. */
export function acceptedFindings(now: Date = new Date(), folder: string = PROJECT_FOLDER): Suppressions {
  return suppressionsIn(folder, RULES, now);
}
