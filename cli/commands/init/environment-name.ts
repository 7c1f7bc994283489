/** Checks the name of a new environment, and tells the user what follows from it. */
import { ConfigError } from "../../../config/error";
import { validateEnvironmentName } from "../../../config/read/check";
import { listEnvironmentsInFolder } from "../../../config/read/stack-file";
import { getShortName } from "../../../config/short-name";
import { getPhysicalName } from "../../../model/names";
import { ExpectedError } from "../../lib/exit";
import type { InitOptions } from "./options";

/** Throws if the name is invalid, or if another environment of the project has the same names in AWS. */
export function checkNewEnvironmentName(environment: string, folder: string): void {
  const problems = validateEnvironmentName(environment);
  if (problems.length > 0) throw new ConfigError("init", problems);
  const other = listEnvironmentsInFolder(folder).find(
    (name) => name !== environment && getShortName(name) === getShortName(environment),
  );
  if (other === undefined) return;
  throw new ExpectedError(
    `init: ${environment} would get the same AWS resource names (${getPhysicalName({ environment }, "*")}) as the existing environment ${other}, because those names use a shortened environment name`,
    {
      next: "use another name",
    },
  );
}

/** Says whether `init` wrote a production environment or a disposable one, and why. */
export function describeKind(options: InitOptions, production: boolean): string {
  if (!production)
    return "It is a disposable environment: it has one control plane node, and deleting a PVC deletes its data. For a production environment, use init --production.";
  const reason = options.production === true ? "--production" : "its name implies --production";
  return `It is a production environment (${reason}): it has three control plane nodes, and its data is protected from deletion.`;
}

/** Returns a note with the prefix of the AWS resources' names, if it doesn't contain the environment's full name. */
export function describeShortName(environment: string): readonly string[] {
  if (getShortName(environment) === environment) return [];
  return [`Names in AWS begin with ${getPhysicalName({ environment })}, because AWS limits their length.`];
}
