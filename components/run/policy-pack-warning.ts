/**
 * Warns about a deployment that evaluates no CrossGuard policy. The engine gives a program no information about policy
 * packs (see `RunRequest` and `DeploymentInfo` of Pulumi 3.259), so this module reads the command line of the Pulumi
 * CLI that started the program.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { spellCommand } from "../../policy/spelling";

/**
 * The number of ancestor processes to search for the Pulumi CLI. Between the CLI and the program are the language host,
 * and perhaps a version manager's wrappers of Node.js.
 */
const MOST_ANCESTORS = 4;
/**
 * The organization name of every stack in a self-managed backend. Only those stacks are checked, because Pulumi Cloud
 * can require policy packs that no command line option names.
 */
const OWN_BACKEND = "organization";

const CLI = /^(?:\S*\/)?pulumi /;
/**
 * Matches a Pulumi command line whose command is `up`, `update` or `watch`. The command is the first word that is
 * neither a global option nor its value.
 */
const DEPLOYS = /^\S+(?: -\S+(?: (?!preview|refresh|destroy)[^-\s]\S*)?)* (?:up|update|watch)(?: |$)/;

export async function warnWithoutPolicyPack(environment: string): Promise<void> {
  if (pulumi.getOrganization() !== OWN_BACKEND) return;
  const commandLine = await findCommandLine();
  if (commandLine === undefined || !deploysWithoutPack(commandLine, process.env)) return;
  await pulumi.log.warn(
    `No policy is evaluated, because Pulumi was started without --policy-pack. Deploy with ${spellCommand("up", environment)}`,
  );
}

export function deploysWithoutPack(commandLine: string, variables: NodeJS.ProcessEnv): boolean {
  const hasPack = / --policy-pack[ =]/.test(commandLine) || Boolean(variables["PULUMI_OPTION_POLICY_PACK"]);
  return DEPLOYS.test(commandLine) && !hasPack;
}

/**
 * Returns the command line of the Pulumi CLI that started this program, or undefined if it can't be read, as on Windows
 * or in a container without `ps`.
 */
async function findCommandLine(): Promise<string | undefined> {
  let id = String(process.ppid);
  for (let level = 0; level < MOST_ANCESTORS; level++) {
    const { stdout } = await promisify(execFile)("ps", ["-ww", "-o", "ppid=", "-o", "args=", "-p", id]).catch(() => ({
      stdout: "",
    }));
    const [, parent, commandLine = ""] = /^(\d+)\s+(.*)$/s.exec(stdout.trim()) ?? [];
    if (parent === undefined) return undefined;
    if (CLI.test(commandLine)) return commandLine;
    id = parent;
  }
  return undefined;
}
