/**
 * Finds a deployment that evaluates no CrossGuard policy. The engine gives a program no information about policy
 * packs (see `RunRequest` and `DeploymentInfo` of Pulumi 3.259), so this module reads the command line of the Pulumi
 * CLI that started the program.
 */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { SELF_MANAGED_ORGANIZATION } from "../../model/backend";
import { formatCliCommand } from "../../policy/spelling";
import { rejectUnlessAccepted } from "./accidents";

/**
 * The number of ancestor processes to search for the Pulumi CLI. Between the CLI and the program are the language host,
 * and perhaps a version manager's wrappers of Node.js.
 */
const MAX_ANCESTORS = 4;

const PULUMI_CLI_PATTERN = /^(?:\S*\/)?pulumi /;
/**
 * Matches a Pulumi command line whose command is `up`, `update` or `watch`. The command is the first word that is
 * neither a global option nor its value.
 */
const DEPLOY_COMMAND_PATTERN = /^\S+(?: -\S+(?: (?!preview|refresh|destroy)[^-\s]\S*)?)* (?:up|update|watch)(?: |$)/;

/** Returns the reasons to reject the run if it is certain to deploy without a policy pack. */
export async function listMissingPolicyPackErrors(environment: string): Promise<readonly string[]> {
  // Pulumi Cloud can enforce policy packs that don't appear on the command line.
  if (pulumi.getOrganization() !== SELF_MANAGED_ORGANIZATION) return [];
  const commandLine = await findCommandLine();
  if (commandLine === undefined || !isDeployingWithoutPolicyPack(commandLine, process.env)) return [];
  return rejectUnlessAccepted("policies", [
    "No policy is evaluated, because Pulumi was started without --policy-pack. Deploy with:",
    `  ${formatCliCommand("up", environment)}`,
  ]);
}

export function isDeployingWithoutPolicyPack(commandLine: string, variables: NodeJS.ProcessEnv): boolean {
  const hasPack = / --policy-pack[ =]/.test(commandLine) || Boolean(variables["PULUMI_OPTION_POLICY_PACK"]);
  return DEPLOY_COMMAND_PATTERN.test(commandLine) && !hasPack;
}

/**
 * Returns the command line of the Pulumi CLI that started this program. Returns undefined if the CLI isn't among the
 * nearest ancestor processes, or if they can't be read, as on Windows or in a container without `ps`.
 */
async function findCommandLine(): Promise<string | undefined> {
  let id = String(process.ppid);
  for (let level = 0; level < MAX_ANCESTORS; level++) {
    const { stdout } = await promisify(execFile)("ps", ["-ww", "-o", "ppid=", "-o", "args=", "-p", id]).catch(() => ({
      stdout: "",
    }));
    const [, parent, commandLine = ""] = /^(\d+)\s+(.*)$/s.exec(stdout.trim()) ?? [];
    if (parent === undefined) return undefined;
    if (PULUMI_CLI_PATTERN.test(commandLine)) return commandLine;
    id = parent;
  }
  return undefined;
}
