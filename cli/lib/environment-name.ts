/** Decides which environment a command works on. */
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { formatRedactedValue } from "../../config/read/redacted-text";
import { ExpectedError } from "./exit";
import { readProjectName } from "./project";
import { PROJECT_FOLDER } from "./root";
import { printNotice } from "./terminal";

/** Matches "organization/stack" and "organization/project/stack". */
const QUALIFIED_NAME_PATTERN = /^([\w-]+)\/(?:([\w.-]+)\/)?([\w-]+)$/;

/** The sorted names of the project's environments, one for each Pulumi.<environment>.yaml. */
export const PROJECT_ENVIRONMENT_NAMES = readdirSync(PROJECT_FOLDER)
  .flatMap((name) => /^Pulumi\.(.+)\.yaml$/.exec(name)?.[1] ?? [])
  .sort();

/**
 * Returns the environment of a command whose argument is optional. The first of these applies: the argument, the
 * environment after which the file of `--config` is named, `PULUMI_STACK`, `staging`, and the first of the project's
 * `names`. The last two get a warning if the project has several environments.
 */
export function resolveEnvironment(
  argument: string | undefined,
  configFile?: string,
  names: readonly string[] = PROJECT_ENVIRONMENT_NAMES,
): string {
  const named = argument ?? names.find((name) => basename(configFile ?? "") === `Pulumi.${name}.yaml`);
  if (named !== undefined) return named;
  const variable = process.env["PULUMI_STACK"];
  const [, , project, stack = variable] = QUALIFIED_NAME_PATTERN.exec(variable ?? "") ?? [];
  if (stack && (project === undefined || project === readProjectName())) {
    if (configFile !== undefined || names.includes(stack)) return stack;
    if (names.length > 1) {
      throw new ExpectedError(
        `PULUMI_STACK: this project has no stack file for that stack, got ${formatRedactedValue(variable)}`,
        {
          next: "name the environment on the command line, or correct the variable",
        },
      );
    }
  }
  const fallback = names.includes("staging") ? "staging" : (names[0] ?? "staging");
  if (variable) {
    // A pipeline may set the variable for another Pulumi project.
    printNotice(
      `PULUMI_STACK is ${formatRedactedValue(variable)}, which is not a stack of this project, so the command uses ${fallback}; name the environment`,
      "Warning: ",
    );
  } else if (names.length > 1) {
    printNotice(
      `no environment is given, so the command uses ${fallback}; name one of ${names.join(", ")}, or set PULUMI_STACK`,
      "Warning: ",
    );
  }
  return fallback;
}

/**
 * Returns a stack's name without its organization and project. Throws `ExpectedError` for a stack of another
 * organization or project. `source` says where the name was given.
 */
export function unqualifyStackName(name: string, source: string): string {
  const [, organization, project, stack] = QUALIFIED_NAME_PATTERN.exec(name) ?? [];
  if (stack === undefined) return name;
  // These modules are loaded late, because every command line loads this file, also for --help.
  const { readTextSetting } =
    require("../../config/read/stack-setting") as typeof import("../../config/read/stack-setting");
  const { SELF_MANAGED_ORGANIZATION } = require("../../model/backend") as typeof import("../../model/backend");
  const own = readTextSetting(PROJECT_FOLDER, stack, "account.backend.organization") ?? SELF_MANAGED_ORGANIZATION;
  if (organization !== own) {
    throw new ExpectedError(
      `${source}: ${name} has the wrong organization: in the backend of ${stack}, the organization is called ${formatRedactedValue(own)}`,
      {
        next: `use ${stack} alone as the name, or set account.backend in Pulumi.${stack}.yaml`,
      },
    );
  }
  if (project === undefined || project === readProjectName()) return stack;
  throw new ExpectedError(`${source}: ${name} is not a stack of this project, ${readProjectName()}`, {
    next: `run the command in that project's folder, or use ${stack}`,
  });
}
