/** Loads an environment: reads and validates its stack file, and builds the plan. */
import { basename } from "node:path";
import { ConfigError, type Problem } from "../../config/error";
import { checkConfig } from "../../config/read/check";
import { readFileText } from "../../config/read/file-text";
import { PROJECT_FILE_NAME, readProjectFile } from "../../config/read/project-file";
import { formatRedactedValue, isAtOrBelowConfigKey } from "../../config/read/redacted-text";
import { parseStackFile, readStackFile, type StackFile } from "../../config/read/stack-file";
import { addStandbySecretPlaceholders } from "../../config/read/standby-secrets";
import { readPartiallyValidConfig } from "../../config/read/usable-config";
import type { ConfigKeyFormatter } from "../../config/rules/validation-rule";
import type { StackConfig } from "../../config/schema/schema";
import { buildPlan, type Plan, planOnDemand, planProblems } from "../../model/plan";
import { ExpectedError } from "./exit";
import { PROJECT_FOLDER, toAbsolutePathFromUserCwd } from "./root";

/** The environment that a command was asked to work on, and optionally the stack file to read for it. */
export interface EnvironmentSelection {
  /** The name of the Pulumi stack. */
  readonly environment: string;
  /**
   * The path of a stack file to read instead of Pulumi.<environment>.yaml, relative to the folder in which the user ran
   * the command.
   */
  readonly file?: string;
}

/** An environment's stack file, together with the configuration and the plan that were derived from it. */
export interface LoadedEnvironment {
  readonly stackFile: StackFile;
  readonly config: StackConfig;
  readonly plan: Plan;
}

/**
 * Reads and validates an environment's stack file, and builds its plan. Throws `ConfigError` with the problems that it
 * finds.
 */
export function loadEnvironment(selection: EnvironmentSelection): LoadedEnvironment {
  return validateAndPlanEnvironment(readSelectedStackFile(selection));
}

/**
 * Loads an environment even if its stack file has invalid settings, and prints the file's problems as a warning. The
 * commands for access, diagnosis and incidents use this, so that an invalid setting that they don't need can't stop
 * them.
 *
 * The returned `config` and `plan` throw `ConfigError` when an invalid setting is read. So a command must read the
 * values that it needs before it changes anything.
 */
export function loadEnvironmentLeniently(selection: EnvironmentSelection): LoadedEnvironment {
  const stackFile = readSelectedStackFile(selection);
  try {
    return validateAndPlanEnvironment(stackFile);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const config = readPartiallyValidConfig(
      { ...stackFile, isSecret: (key) => stackFile.secretKeys.includes(key) },
      error,
    );
    process.stderr.write(`Warning: up will fail, because the ${error.message}\n`);
    return { stackFile, config, plan: planOnDemand(config) };
  }
}

/** Reads the selected stack file without validating its settings. */
export function readSelectedStackFile({ environment, file }: EnvironmentSelection): StackFile {
  return file === undefined ? readStackFile(PROJECT_FOLDER, environment) : readAlternativeStackFile(environment, file);
}

/**
 * Validates a stack file and builds its plan. Throws `ConfigError` with the problems that it finds. If the environment
 * is a standby, the stack file of its primary environment is read from `folder`.
 *
 * @param formatKey Formats the path of a stack file key that an error message mentions, as in "overlaps PATH". `init
 * --vpc` uses it to show a subnet's ID instead.
 */
export function validateAndPlanEnvironment(
  written: StackFile,
  folder: string = PROJECT_FOLDER,
  formatKey?: ConfigKeyFormatter,
): LoadedEnvironment {
  const stackFile = addStandbySecretPlaceholders(written, folder);
  const { environment, values, secretKeys, inherited = [] } = stackFile;
  try {
    const isSecret = (key: string): boolean => secretKeys.includes(key);
    const { config } = checkConfig(
      { environment, values, isSecret, formatKey, listInheritedPaths: () => inherited },
      planProblems,
    );
    return { stackFile, config, plan: buildPlan(config) };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new ConfigError(
      error.subject,
      error.problems.map((problem) => prefixInheritedPath(problem, inherited)),
    );
  }
}

/**
 * Adds "Pulumi.yaml" in front of the key that a validation error names, if the key's value is inherited from
 * Pulumi.yaml. The user would otherwise look for the value in the stack file.
 */
function prefixInheritedPath(problem: Problem, inherited: readonly string[]): Problem {
  const { path } = problem;
  const isInherited = inherited.some((inheritedPath) => isAtOrBelowConfigKey(path, inheritedPath));
  return isInherited ? { ...problem, path: `${PROJECT_FILE_NAME}: ${path}` } : problem;
}

/**
 * Loads an environment from the given text instead of its stack file, together with the settings of Pulumi.yaml. Throws
 * `ConfigError` if the text is invalid.
 */
export function loadEnvironmentFromText(file: string, environment: string, text: string): LoadedEnvironment {
  return validateAndPlanEnvironment(parseStackFile(file, environment, text, readProjectFile(PROJECT_FOLDER)));
}

/** Reads the stack file that the `--config` option names. */
function readAlternativeStackFile(environment: string, file: string): StackFile {
  const path = toAbsolutePathFromUserCwd(file);
  const read = readFileText(path);
  if ("fault" in read) {
    const { wrong, fix } = read.fault;
    throw new ExpectedError(`--config: the file ${wrong}, got ${formatRedactedValue(file)}`, { next: fix });
  }
  return parseStackFile(basename(path), environment, read.text, readProjectFile(PROJECT_FOLDER));
}
